"""Replace a wanted Machine that is outdated, incomplete, unhealthy or failing, or whose host is taken.

Its Node is drained as at the end of a window: even the Node of a failed installation may have pods.
"""

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Provisioning
from fivespot.core.decision.actions import Delete, Role
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.host_users import UNKNOWN_USER, other_installer_name
from fivespot.core.decision.cluster_api.ownership import reference
from fivespot.core.decision.cluster_api.provider_errors import failure_of, with_provider_error
from fivespot.core.decision.cluster_api.up.existing import had_node, keep_machine
from fivespot.core.decision.digests import changed_spec_fields
from fivespot.core.decision.knowledge import Absent, Present, Unknown, gone, value_of
from fivespot.core.decision.messages import RUN_DOCTOR
from fivespot.core.decision.observation import CapiMachineView
from fivespot.core.decision.phase import Existence
from fivespot.core.decision.plan import Plan, read_live_first, required
from fivespot.core.names import FIELD_MANAGER, SKIP_REMEDIATION
from fivespot.core.times.instant import add_clamped


def replace_displaced(context: CapiContext, capi: CapiMachineView) -> Plan | None:
    """Replace a Machine whose host has been installed by a RemoteMachine other than ours; else return None.

    The Machine that replaces it waits until the host is free.
    """
    if not (other_remote_machine := other_installer_name(context)):
        return None
    name = capi.metadata.name
    if other_remote_machine == UNKNOWN_USER:
        reason, text = reasons.MACHINE_CREATION_FAILED, messages.replacing_without_reset(name)
    else:
        reason, text = reasons.HOST_SHARED, messages.replacing_displaced(name, other_remote_machine)
    return _replace(context, capi, _keep_and_report(context, capi, reason, text), at_once=True)


def replace_outdated(context: CapiContext, capi: CapiMachineView) -> Plan | None:
    """Replace a Machine that was created from another spec, unless its host has joined.

    The user has corrected an address or a version: without this, the wrong host would join.
    """
    fields = changed_spec_fields(context.machine.made_of, capi.metadata.annotations)
    if not fields or _may_have_joined(context, capi) or context.paused_by is not None:
        return None
    text = messages.replacing_machine(capi.metadata.name, fields)
    return _replace(context, capi, _keep_and_report(context, capi, reasons.PROVISIONING, text), at_once=True)


def replace_incomplete(context: CapiContext, capi: CapiMachineView) -> Plan | None:
    """Replace a Machine that lacks its bootstrap or infrastructure object, unless its host has joined.

    Cluster API would wait for the missing object for ever. An object can be missing because the controller
    did not create it: a stale cache still showed the previous object of that name.
    """
    missing = {part: seen for part, seen in context.parts if isinstance(seen, Absent)}
    if not missing or _may_have_joined(context, capi) or context.paused_by is not None:
        return None
    if context.foreign_roles or context.machine.spec is None:
        return None  # no new Machine could be created: a name is taken, or the spec is invalid
    proven_missing = [part for part, absence in missing.items() if absence.live]
    if not proven_missing:
        return read_live_first(*missing)
    role = Role[proven_missing[0].name]  # BOOTSTRAP or INFRASTRUCTURE: `Part` and `Role` share these names
    text = messages.replacing_incomplete(capi.metadata.name, role.value)
    return _replace(context, capi, _keep_and_report(context, capi, reasons.PROVISIONING, text), at_once=True)


def replace_unhealthy(context: CapiContext, capi: CapiMachineView) -> Plan | None:
    """Replace a Machine that has failed a MachineHealthCheck which leaves remediation to us.

    If its Node was never Ready, this counts as a failed join, and the replacement has a back-off.
    """
    # The controller also sets this annotation in a removal, with the value FIELD_MANAGER.
    # Any other value is a user's request to leave the Machine alone.
    user_skips_remediation = capi.metadata.annotations.get(SKIP_REMEDIATION, FIELD_MANAGER) != FIELD_MANAGER
    if not capi.unhealthy or context.paused_by is not None or user_skips_remediation:
        return None
    name = capi.metadata.name
    stored = context.status.provisioning
    # `provisioning.startedAt` is set only for a Machine whose Node was never Ready.
    is_still_joining = stored is not None and stored.started_at is not None
    if had_node(context, capi) and not is_still_joining:
        text = messages.replacing_unhealthy(name, capi.unhealthy)
        return _replace(
            context, capi, _keep_and_report(context, capi, reasons.MACHINE_UNHEALTHY, text), at_once=True
        )
    text = with_provider_error(context, messages.health_check_failed(name, capi.unhealthy))
    return _replace(
        context, capi, _keep_and_report(context, capi, reasons.PROVISIONING_TIMED_OUT, text), at_once=False
    )


def replace_failed(context: CapiContext, capi: CapiMachineView) -> Plan | None:
    """Report a failing Machine. If its host never joined, replace it.

    A replacement can help: k0smotron cannot install a host that still has an earlier installation, and it
    removes that installation only when the Machine is deleted. `host_users.py` spares an unknown host.
    """
    failure = failure_of(context, capi)
    if not failure or isinstance(context.obs.node, Unknown):
        return None
    text = messages.machine_failed(capi.metadata.name, failure)
    plan = _keep_and_report(context, capi, reasons.MACHINE_CREATION_FAILED, text, Existence.FAILING)
    return plan if _may_have_joined(context, capi) else _replace(context, capi, plan, at_once=False)


def _may_have_joined(context: CapiContext, capi: CapiMachineView) -> bool:
    """Whether the Machine's host has, or may have, registered a Node for this Machine.

    Such a host may run pods, so an edit of the spec or a provider's failure does not replace its Machine.
    """
    created = capi.metadata.created_at or context.now
    stalled = context.now >= add_clamped(created, context.policy.stalled_after)
    if not capi.provider_id and not capi.node_name and (stalled or failure_of(context, capi)):
        # This Machine is stuck before its host was set up. Any Node is left over from an earlier Machine.
        return False
    return had_node(context, capi) or _may_have_unidentified_node(context, capi)


def _may_have_unidentified_node(context: CapiContext, capi: CapiMachineView) -> bool:
    """Whether the Machine may have a Node that the controller cannot identify now.

    There are two cases. The controller has read a Node, but lacks a provider id to match that Node with the
    Machine. Or the read has failed, and the Machine's provider id shows that its host was set up.
    """
    machines_node_is_unknown = isinstance(context.node, Unknown)
    some_node_was_read = isinstance(context.obs.node, Present)
    return machines_node_is_unknown and (some_node_was_read or bool(capi.provider_id))


def _keep_and_report(
    context: CapiContext,
    capi: CapiMachineView,
    reason: str,
    message: str,
    state: Existence = Existence.JOINING,
) -> Plan:
    return keep_machine(context, capi, value_of(context.node), state, reason, message)


def _replace(context: CapiContext, capi: CapiMachineView, plan: Plan, *, at_once: bool) -> Plan:
    """Extend a plan by the next step of a replacement: record it in status, wait, then remove the Machine.

    Without `at_once`, the replacement counts as another attempt, and the wait doubles with each attempt.
    """
    stored = context.status.provisioning or Provisioning()
    if context.paused_by is not None:
        return plan
    if stored.replacing != capi.metadata.uid or stored.not_before is None:  # not recorded in status yet
        return _record_replacement(context, capi, plan, stored, at_once=at_once)
    plan = attrs.evolve(plan, provisioning=stored)
    if not at_once and context.now < stored.not_before:
        return attrs.evolve(plan, requeue_times=(stored.not_before,))
    return _with_machine_removal(context, capi, plan)


def _with_machine_removal(context: CapiContext, capi: CapiMachineView, plan: Plan) -> Plan:
    if isinstance(context.obs.host_users, Unknown):
        # Wait: the deletion resets the host, and it is unknown whether another machine uses that host.
        return attrs.evolve(plan, remedy_if_stalled=RUN_DOCTOR)
    live_read_found_no_node = gone(context.node)
    # For an unhealthy Machine, trust the cache too: if the Node does exist, Cluster API drains it.
    is_unhealthy_without_node = capi.unhealthy and isinstance(context.node, Absent)
    if live_read_found_no_node or is_unhealthy_without_node:
        deletion = required(Delete(role=Role.MACHINE, target=reference(capi)))
        return attrs.evolve(plan, groups=(*plan.groups, deletion))
    # `replace` hands the Machine to `plan_replacement`, which drains the Node and then deletes the Machine.
    return attrs.evolve(plan, replace=True)


def _record_replacement(
    context: CapiContext, capi: CapiMachineView, plan: Plan, stored: Provisioning, *, at_once: bool
) -> Plan:
    entry = Provisioning(attempt=stored.attempt, replacing=capi.metadata.uid, not_before=context.now)
    if at_once:
        return attrs.evolve(plan, provisioning=entry)
    earlier_attempts = max(0, stored.attempt or 0)
    doublings = min(earlier_attempts, 16)  # limited, so that the timedelta cannot overflow
    delay = min(context.policy.replace_after * 2**doublings, context.policy.replace_at_most)
    replace_at = add_clamped(context.now, delay)
    entry = attrs.evolve(
        entry, started_at=capi.metadata.created_at, attempt=earlier_attempts + 1, not_before=replace_at
    )
    return attrs.evolve(plan, provisioning=entry, requeue_times=(replace_at,))
