"""Replace a wanted Machine: its spec was corrected, its provider keeps failing, or a health check asks for it."""

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import Provisioning
from fivespot.core.decision import messages
from fivespot.core.decision.actions import Delete, Role
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Present, Unknown, value_of
from fivespot.core.decision.manifest import drift
from fivespot.core.decision.observation import CapiMachineView
from fivespot.core.decision.ownership import reference
from fivespot.core.decision.phase import State
from fivespot.core.decision.plan import Plan, required
from fivespot.core.decision.provider_errors import failure_of
from fivespot.core.decision.up.existing import had_node, keep_machine
from fivespot.core.instant import later
from fivespot.core.names import SKIP_REMEDIATION


def replace_unhealthy(context: ReconcileContext, capi: CapiMachineView) -> Plan | None:
    """Replace a Machine whose health check leaves that to its controller. Cluster API drains the Node."""
    if not capi.unhealthy or context.paused_by is not None or SKIP_REMEDIATION in capi.metadata.annotations:
        return None
    text = messages.replacing_unhealthy(capi.metadata.name, capi.unhealthy)
    return _replace_now(context, capi, reasons.MACHINE_UNHEALTHY, text)


def replace_outdated(context: ReconcileContext, capi: CapiMachineView) -> Plan | None:
    """Replace a Machine that was created from another spec, unless its host has joined.

    The user has corrected an address or a version: without this, the wrong host would join.
    """
    fields = drift(context.machine.made_of, capi.metadata.annotations)
    if not fields or _may_have_joined(context, capi) or context.paused_by is not None:
        return None
    return _replace_now(
        context, capi, reasons.PROVISIONING, messages.replacing_machine(capi.metadata.name, fields)
    )


def replace_failed(context: ReconcileContext, capi: CapiMachineView) -> Plan | None:
    """Report a failing Machine. If its host never joined, replace it; the wait doubles each time.

    k0smotron cannot install a host that missed its reset, and resets it only when the Machine is deleted.
    """
    failure = failure_of(context, capi)
    if not failure or isinstance(context.obs.node, Unknown):
        return None
    message = messages.machine_failed(capi.metadata.name, failure)
    plan = keep_machine(
        context, capi, value_of(context.node), State.FAILING, reasons.MACHINE_CREATION_FAILED, message
    )
    if _may_have_joined(context, capi) or context.paused_by is not None:
        return plan
    stored, uid = context.status.provisioning or Provisioning(), capi.metadata.uid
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
    return _with_deletion(plan, capi)


def _may_have_joined(context: ReconcileContext, capi: CapiMachineView) -> bool:
    created = capi.metadata.created_at or context.now
    stalled = context.now >= later(created, context.policy.stalled_after)
    if not capi.provider_id and not capi.node_name and (stalled or failure_of(context, capi)):
        # If there is a Node, the kubelet of an earlier Machine has registered it.
        return False
    # A Node that cannot be read may exist once the Machine has a provider id. One without a provider id does exist.
    exists = isinstance(context.obs.node, Present) or bool(capi.provider_id)
    return had_node(context, capi) or (isinstance(context.node, Unknown) and exists)


def _replace_now(context: ReconcileContext, capi: CapiMachineView, reason: str, message: str) -> Plan:
    """Store the intent to replace the Machine, or delete it once that is stored."""
    plan = keep_machine(context, capi, value_of(context.node), State.JOINING, reason, message)
    stored = context.status.provisioning or Provisioning()
    if stored.replacing == capi.metadata.uid:
        return _with_deletion(attrs.evolve(plan, provisioning=stored), capi)
    intent = Provisioning(attempt=stored.attempt, replacing=capi.metadata.uid, not_before=context.now)
    return attrs.evolve(plan, provisioning=intent)


def _with_deletion(plan: Plan, capi: CapiMachineView) -> Plan:
    deletion = required(Delete(role=Role.MACHINE, target=reference(capi)))
    return attrs.evolve(plan, groups=(*plan.groups, deletion))
