"""Replace a wanted Machine: its spec was corrected, its provider keeps failing, or a health check asks for it."""

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import Provisioning
from fivespot.core.decision import messages
from fivespot.core.decision.actions import Delete, Group, Role
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Present, Unknown, value_of
from fivespot.core.decision.manifest import drift
from fivespot.core.decision.observation import CapiMachineView
from fivespot.core.decision.ownership import reference
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.plan import Plan, required
from fivespot.core.decision.up.existing import had_node, keep_machine
from fivespot.core.instant import later


def replace_outdated(context: ReconcileContext, capi: CapiMachineView) -> Plan | None:
    """Replace a Machine that was created from another spec, unless it has had a Node.

    The user has corrected an address or a version: without this, the wrong host would join.
    """
    fields = drift(context.machine.made_of, capi.metadata.annotations)
    # A Node that cannot be read may exist once the Machine has a provider id. One without a provider id does exist.
    joined = isinstance(context.obs.node, Present)
    unseen = isinstance(context.node, Unknown) and (joined or capi.provider_id)
    if not fields or unseen or had_node(context, capi) or context.paused_by is not None:
        return None
    text = messages.replacing_machine(capi.metadata.name, fields)
    plan = keep_machine(context, capi, None, Phase.PENDING, reasons.PROVISIONING, text)
    stored = context.status.provisioning or Provisioning()
    if stored.replacing != capi.metadata.uid:
        stored = Provisioning(attempt=stored.attempt, replacing=capi.metadata.uid, not_before=context.now)
        return attrs.evolve(plan, provisioning=stored)
    return attrs.evolve(plan, provisioning=stored, groups=(*plan.groups, _deletion(capi)))


def _deletion(capi: CapiMachineView) -> Group:
    return required(Delete(role=Role.MACHINE, target=reference(capi)))


def replace_failed(context: ReconcileContext, capi: CapiMachineView) -> Plan | None:
    """Report a failed Machine, and replace it unless it has had a Node."""
    if not capi.failure:
        return None
    message = messages.machine_failed(capi.metadata.name, capi.failure)
    plan = keep_machine(
        context, capi, value_of(context.node), Phase.ERROR, reasons.MACHINE_CREATION_FAILED, message
    )
    return plan if had_node(context, capi) or context.paused_by else _replace(context, capi, plan)


def _replace(context: ReconcileContext, capi: CapiMachineView, plan: Plan) -> Plan:
    """Replace a Machine that failed terminally without a Node. The wait doubles each time."""
    stored = context.status.provisioning or Provisioning()
    uid = capi.metadata.uid
    if stored.replacing != uid or stored.not_before is None:
        attempt = max(0, stored.attempt or 0) + 1
        delay = min(context.policy.replace_after * 2 ** min(attempt - 1, 16), context.policy.replace_at_most)
        due = later(context.now, delay)
        entry = Provisioning(
            started_at=capi.metadata.created_at, attempt=attempt, replacing=uid, not_before=due
        )
        return attrs.evolve(plan, provisioning=entry, wakes=(due,))
    if context.now < stored.not_before:
        return attrs.evolve(plan, wakes=(stored.not_before,))
    return attrs.evolve(plan, groups=(*plan.groups, _deletion(capi)))
