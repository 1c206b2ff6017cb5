"""The end of a removal, and the state after it: no object of the machine exists any more.

Live reads must confirm this before references are cleared, a hold begins, or the finalizer is removed.
"""

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider, Manner
from fivespot.core.decision.actions import Action, AnnotateMachine, ClearReclaimRequest, Group, Part, Role
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.leftovers.orphaned_node import Settlement, is_left_behind, settle
from fivespot.core.decision.cluster_api.machine_annotations import removal_annotations
from fivespot.core.decision.cluster_api.ownership import adoptions, reference
from fivespot.core.decision.knowledge import Unknown, gone, value_of
from fivespot.core.decision.node.agent_setup import withdraw_list
from fivespot.core.decision.node.cordon import uncordon
from fivespot.core.decision.node.labels import withdraw_labels
from fivespot.core.decision.node.notice import withdraw_notice
from fivespot.core.decision.observation import owned_by
from fivespot.core.decision.phase import Existence, Phase
from fivespot.core.decision.plan import ConditionState, Plan, ask, best_effort, groups_of, required
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.returned import awaits_finalizer, drop_finalizer, hold_after_reclaim, why_not_lent
from fivespot.core.names import ORPHAN


def finish(context: CapiContext) -> Plan:
    """Return the plan for an unwanted machine of which no object was found.

    Once live reads confirm that, the plan clears the references in status, and turns a reclaim into a hold.
    It also removes a Node that is left behind, and the finalizer of a deleted ScheduledMachine.
    """
    settled = settle(context)
    confirm = (*_unconfirmed(context), *settled.confirm)
    if confirm:
        return ask(*confirm)
    record, events = hold_after_reclaim(context)
    reason, message = (
        (reasons.MACHINE_DELETED, messages.REMOVED_FOR_DELETION)
        if context.target.decider is Decider.DELETED
        else why_not_lent(context)
    )
    until = record.hold_until if record is not None else None
    doubt = f"; {settled.doubt}" if settled.doubt else ""
    state = None if context.target.decider is Decider.DELETED else Existence.GONE
    if context.target.decider is Decider.KILL_SWITCH and Role.MACHINE in context.foreign:
        meta = context.machine.metadata
        state = Existence.FAILING
        reason = reasons.NAME_CONFLICT
        message = messages.not_ours_to_kill(meta.namespace, meta.name)
    return Plan(
        state=state,
        reason=reason,
        message=f"{settled.message or message}{_unreadable_node(context, settled)}{doubt}",
        groups=groups_of(*settled.groups, _clear_request(context), drop_finalizer(context)),
        events=events + settled.events,
        if_stalled=settled.if_stalled,
        clear=True,
        reclaim=record,
        last_node=settled.last_node,
        node_ref=settled.node_ref,
        machine_ready=ConditionState("False", reasons.MACHINE_DELETED, messages.NO_MACHINE),
        node_removed=settled.condition,
        scheduled=message if reason == reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE else "",
        wakes=(until, *settled.wakes) if until is not None else settled.wakes,
    )


def leave_machine(context: CapiContext) -> Plan:
    """Return the plan for `--cascade=orphan`: the ScheduledMachine is deleted, and its CAPI Machine stays.

    The plan undoes what a removal has begun, and removes our owner references and our finalizer.
    """
    capi = value_of(context.capi)
    node = value_of(context.node)
    undo: list[Action] = list(uncordon(context, node)) if node is not None else []
    if capi is not None and (annotations := removal_annotations(context, capi)):
        undo.insert(0, AnnotateMachine(target=reference(capi), annotations=annotations))
    # A Node that cannot be changed must not keep the finalizer.
    node = node if context.obs.failure is None else None
    # The labels go last: their patch changes the resourceVersion that the uncordon needs.
    labels = best_effort(*withdraw_labels(node), *withdraw_list(node)) if node is not None else None
    groups = groups_of(best_effort(*undo), labels, drop_finalizer(context))
    # The garbage collector orphans only kinds that it has discovered, and deletes the others later.
    parts = (context.capi, context.infrastructure, context.bootstrap)
    owners = adoptions(context.machine.metadata, *parts, undo=True)
    # Each is a step of its own. The taints change the Node's resourceVersion.
    if first := owners or (withdraw_notice(node) if node is not None else ()):
        groups = (required(*first),)
    return Plan(
        state=None,
        reason=reasons.MACHINE_DELETED,
        message=messages.DELETED_WITHOUT_MACHINE,
        groups=groups,
        clear=True,
    )


def machine_stays(context: CapiContext) -> bool:
    """Whether the object was deleted with `--cascade=orphan`, as people do to uninstall 5-Spot.

    Kubernetes removes the finalizer `orphan` once the dependents have no owner. Then only a Machine without
    an owner shows it. The kill switch and a reclaim have precedence, and a Machine that is being deleted
    cannot stay.
    """
    if not awaits_finalizer(context) or context.target.manner is Manner.NOW:
        return False
    meta = context.machine.metadata
    capi = value_of(context.capi)
    if capi is not None and capi.metadata.deleting:
        return False
    return ORPHAN in meta.finalizers or (capi is not None and owned_by(capi.metadata, meta) is None)


def _unreadable_node(context: CapiContext, settled: Settlement) -> str:
    """Return a suffix for the message if we lack the permission to read the last Node; else empty.

    Other read errors are not reported, because they end without the user's help.
    """
    unknown: object = settled.unknown or (
        context.obs.cluster if context.status.last_node is not None else None
    )
    if not isinstance(unknown, Unknown) or unknown.reason != reasons.PERMISSION_DENIED:
        return ""
    return f"; {messages.last_node_unreadable(unknown.why)}"


def _unconfirmed(context: CapiContext) -> tuple[Part, ...]:
    """Return the parts that need a live read to confirm that they are gone.

    A lagging cache must not clear references, begin a hold or remove the finalizer. A machine that was
    already out needs no such reads, except one of its Machine when the kill switch is new.
    """
    status = context.status
    recorded = status.machine_ref or status.bootstrap_ref or status.infrastructure_ref or status.shutdown
    if not recorded and not reclaims.in_progress(status.reclaim) and not awaits_finalizer(context):
        # The cache lacks a Machine that a user has taken over.
        unproven = context.machine.intent.kill_switch and status.phase != Phase.TERMINATED.value
        return (Part.MACHINE,) if unproven and not gone(context.capi) else ()
    return tuple(part for part, seen in context.parts if not gone(seen))


def _clear_request(context: CapiContext) -> Group | None:
    """Return the group that removes the handled reclaim request from a Node that is left behind; else None.

    It waits until the hold is stored, or until the ScheduledMachine is about to be deleted: before that, the
    request must not be lost.
    """
    record = context.status.reclaim
    if record is None or record.node is None:
        return None
    if not reclaims.held(record) and not (reclaims.in_progress(record) and awaits_finalizer(context)):
        return None
    node = value_of(context.obs.last_node)
    if node is None or not is_left_behind(context, node) or not reclaims.has_request_of(record, node):
        return None
    return best_effort(ClearReclaimRequest(node=record.node, requested_at=record.requested_at))
