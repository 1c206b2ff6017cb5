"""The end of a removal, and the state after it: no object of the machine exists any more.

Live reads must confirm this before references are cleared, a hold begins, or the finalizer is removed.
"""

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider, Manner
from fivespot.core.decision.actions import Action, AnnotateMachine, ClearReclaimRequest, Group, Part, Role
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.leftovers.orphaned_node import (
    Settlement,
    is_left_behind,
    settle_orphaned_node,
)
from fivespot.core.decision.cluster_api.machine_annotations import removal_annotations
from fivespot.core.decision.cluster_api.ownership import adoptions, is_deleted_as_orphan, reference
from fivespot.core.decision.knowledge import Unknown, gone, value_of
from fivespot.core.decision.node.agent_setup import withdraw_agent_config
from fivespot.core.decision.node.cordon import uncordon
from fivespot.core.decision.node.labels import withdraw_labels
from fivespot.core.decision.node.notice import withdraw_notice
from fivespot.core.decision.phase import Existence, Phase
from fivespot.core.decision.plan import (
    ConditionState,
    Plan,
    best_effort,
    groups_of,
    read_live_first,
    required,
)
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.returned import awaits_finalizer, drop_finalizer, hold_after_reclaim, why_not_lent


def finish_removal(context: CapiContext) -> Plan:
    """Return the plan for an unwanted machine whose Cluster API objects seem to be gone.

    It clears the references in status, and turns a reclaim into a hold. It also removes an orphaned Node, and
    the finalizer of a deleted ScheduledMachine.
    """
    orphan = settle_orphaned_node(context)
    parts_to_read = (*_parts_to_read_live(context), *orphan.parts_to_read)
    if parts_to_read:
        return read_live_first(*parts_to_read)
    reclaim, events = hold_after_reclaim(context)
    hold_until = reclaim.hold_until if reclaim is not None else None
    state, reason, message = _state_reason_and_message(context)
    doubt = f"; {orphan.doubt_text}" if orphan.doubt_text else ""
    is_out_after_reclaim = reason == reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE
    return Plan(
        state=state,
        reason=reason,
        message=f"{orphan.message or message}{_forbidden_node_suffix(context, orphan)}{doubt}",
        groups=groups_of(*orphan.groups, _clear_handled_request(context), drop_finalizer(context)),
        events=events + orphan.events,
        remedy_if_stalled=orphan.remedy_if_stalled,
        nothing_exists=True,
        reclaim=reclaim,
        last_node=orphan.last_node,
        node_ref=orphan.node_ref,
        machine_ready=ConditionState("False", reasons.MACHINE_DELETED, messages.NO_MACHINE),
        node_removed=orphan.condition,
        # The message of the condition Scheduled; "" selects its usual message.
        scheduled=message if is_out_after_reclaim else "",
        requeue_times=(hold_until, *orphan.requeue_times) if hold_until is not None else orphan.requeue_times,
    )


def _state_reason_and_message(context: CapiContext) -> tuple[Existence | None, str, str]:
    if context.target.decider is Decider.DELETED:
        return None, reasons.MACHINE_DELETED, messages.REMOVED_FOR_DELETION
    if context.target.decider is Decider.KILL_SWITCH and Role.MACHINE in context.foreign_roles:
        # A Machine of this name exists, but is not ours, so the kill switch cannot free the host.
        meta = context.machine.metadata
        return Existence.FAILING, reasons.NAME_CONFLICT, messages.not_ours_to_kill(meta.namespace, meta.name)
    reason, message = why_not_lent(context)
    return Existence.GONE, reason, message


def leave_machine(context: CapiContext) -> Plan:
    """Return the plan for `--cascade=orphan`: the ScheduledMachine is deleted, and its CAPI Machine stays."""
    return Plan(
        state=None,
        reason=reasons.MACHINE_DELETED,
        message=messages.DELETED_WITHOUT_MACHINE,
        groups=next_orphaning_step(context, may_finish=True),
        nothing_exists=True,
    )


def next_orphaning_step(context: CapiContext, *, may_finish: bool) -> tuple[Group, ...]:
    """Return the actions of the first unfinished step of a deletion with `--cascade=orphan`.

    1. Remove our owner references.
    2. Remove our temporary taints from the Node.
    3. Undo a removal that has begun. With `may_finish`, also remove our labels, the agent's configuration and
       our finalizer.
    """
    # Do not leave step 1 to the garbage collector: it skips kinds that it has not discovered yet, and would
    # later delete their objects.
    parts = (context.capi, context.infrastructure, context.bootstrap)
    if owner_removals := adoptions(context.machine.metadata, *parts, undo=True):
        return (required(*owner_removals),)
    node = value_of(context.node)
    label_removals = None
    # After a failed action, skip the Node's taints and labels: they must not block the finalizer's removal.
    if node is not None and context.obs.failure is None:
        # The taints are a step of their own, because they change the Node's resourceVersion.
        if taint_removals := withdraw_notice(node):
            return (required(*taint_removals),)
        label_removals = best_effort(*withdraw_labels(node), *withdraw_agent_config(node))
    if not may_finish:
        return groups_of(_undo_removal(context))
    # `_undo_removal` comes before the labels, whose patch changes the resourceVersion that an uncordon needs.
    return groups_of(_undo_removal(context), label_removals, drop_finalizer(context))


def _undo_removal(context: CapiContext) -> Group:
    capi = value_of(context.capi)
    node = value_of(context.node)
    actions: list[Action] = []
    if capi is not None and (annotations := removal_annotations(context, capi)):
        actions.append(AnnotateMachine(target=reference(capi), annotations=annotations))
    if node is not None:
        actions.extend(uncordon(context, node))
    return best_effort(*actions)


def is_orphaning_machine(context: CapiContext) -> bool:
    """Whether the CAPI Machine stays, because its ScheduledMachine was deleted with `--cascade=orphan`.

    The result is False during a kill switch or a reclaim (`Manner.NOW`), and if the Machine is already being
    deleted.
    """
    capi = value_of(context.capi)
    is_capi_machine_deleted = capi is not None and capi.metadata.deleting
    is_orphaned = is_deleted_as_orphan(context.machine, capi)
    return _is_scheduled_machine_deleted_gracefully(context) and is_orphaned and not is_capi_machine_deleted


def cache_may_hide_orphaning(context: CapiContext) -> bool:
    """Whether a removal would begin because of an owner reference that only the cached CAPI Machine shows.

    Once `status.shutdown` is set, the result is False, so that a failing read cannot keep the host from its
    owner.
    """
    would_begin_removal = context.loan_goes_on and context.status.shutdown is None
    is_deleted = _is_scheduled_machine_deleted_gracefully(context)
    return context.obs.machine_cached and is_deleted and would_begin_removal


def _is_scheduled_machine_deleted_gracefully(context: CapiContext) -> bool:
    return awaits_finalizer(context) and context.target.manner is not Manner.NOW


def _forbidden_node_suffix(context: CapiContext, settled: Settlement) -> str:
    """Report only a missing permission to read the last Node: other read errors need no help from a user."""
    lookup: object = settled.unknown
    if lookup is None and context.status.last_node is not None:
        # To find the Node, we also have to read its Cluster. `settled` does not report if that has failed.
        lookup = context.obs.cluster
    if not isinstance(lookup, Unknown) or lookup.reason != reasons.PERMISSION_DENIED:
        return ""
    return f"; {messages.last_node_unreadable(lookup.why)}"


def _parts_to_read_live(context: CapiContext) -> tuple[Part, ...]:
    status = context.status
    status_to_clear = (
        status.machine_ref or status.bootstrap_ref or status.infrastructure_ref or status.shutdown
    )
    if status_to_clear or reclaims.in_progress(status.reclaim) or awaits_finalizer(context):
        return tuple(part for part, seen in context.parts if not gone(seen))
    # A user may have taken over the Machine, which removes it from our cache. Its host would still run, and
    # the status must say so after a kill switch. So look for the Machine when the kill switch is new.
    kill_switch_is_new = context.machine.intent.kill_switch and status.phase != Phase.TERMINATED.value
    return (Part.MACHINE,) if kill_switch_is_new and not gone(context.capi) else ()


def _clear_handled_request(context: CapiContext) -> Group | None:
    """Remove a handled reclaim request from an orphaned Node.

    Until its hold is stored, or the ScheduledMachine is being deleted, the request stays on the Node, so that
    it cannot be lost.
    """
    record = context.status.reclaim
    if record is None or record.node is None:
        return None
    is_handled = reclaims.held(record) or (reclaims.in_progress(record) and awaits_finalizer(context))
    if not is_handled:
        return None
    node = value_of(context.obs.last_node)
    if node is None or not is_left_behind(context, node) or not reclaims.has_request_of(record, node):
        return None
    return best_effort(ClearReclaimRequest(node=record.node, requested_at=record.requested_at))
