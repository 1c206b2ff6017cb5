"""What all removals share: the plan of a step, the deletion of the Machine, and the wait for what is left."""

from datetime import datetime

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import Manner, Reclaim, Shutdown
from fivespot.core.decision import messages
from fivespot.core.decision.actions import AnnotateMachine, Cordon, Delete, Event, Group, Role
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.down.finalize import drop_finalizer, finish
from fivespot.core.decision.knowledge import Unknown, value_of
from fivespot.core.decision.leftovers.orphaned_dependents import remains
from fivespot.core.decision.leftovers.stuck_deletion import await_deletion
from fivespot.core.decision.machine_annotations import MARKS_OF_REMOVAL, unpause
from fivespot.core.decision.observation import CapiMachineView, NodeView, StepKind
from fivespot.core.decision.ownership import reference
from fivespot.core.decision.phase import RESTING_VALUES, Goal, State
from fivespot.core.decision.plan import Plan, ask, best_effort, groups_of, required
from fivespot.core.decision.records import last_node, node_reference, reclaim_record
from fivespot.core.instant import later
from fivespot.core.names import FIELD_MANAGER


def leaving(
    context: ReconcileContext,
    shutdown: Shutdown,
    reason: str,
    message: str,
    *groups: Group | None,
    wakes: tuple[datetime | None, ...] = (),
    events: tuple[Event, ...] = (),
    reclaim: Reclaim | None = None,
    remedy: str = "",
) -> Plan:
    """Return the plan of one step of a removal. In an urgent removal, the reason is its cause."""
    if context.target.manner is Manner.NOW:
        reason = (
            reasons.EMERGENCY_RECLAIM if context.goal is Goal.RECLAIMED else reasons.KILL_SWITCH_ACTIVATED
        )
    node = value_of(context.node)
    return Plan(
        state=State.LEAVING,
        reason=reason,
        message=message,
        remedy=remedy,
        groups=groups_of(*groups),
        events=events,
        shutdown=shutdown,
        reclaim=reclaim if reclaim is not None else reclaim_record(context),
        last_node=last_node(context, node),
        node_ref=node_reference(context, node),
        wakes=tuple(
            [later(at, context.obs.clock_set_by) for at in (shutdown.deadline, *wakes) if at is not None]
        ),
    )


def waiting_message(context: ReconcileContext) -> str:
    """Return what a removal that may not begin yet waits for."""
    if context.paused_by:
        return messages.paused(context.paused_by)
    return messages.WAITING_FOR_DRAINING_SLOT


def annotate(capi: CapiMachineView, *keys: str) -> Group | None:
    """Add the missing annotations. Only their keys matter to Cluster API. The value shows that they are ours."""
    found = capi.metadata.annotations
    missing: dict[str, str | None] = {key: FIELD_MANAGER for key in keys if key not in found}
    return best_effort(AnnotateMachine(target=reference(capi), annotations=missing)) if missing else None


def without_drain(capi: CapiMachineView) -> Group | None:
    """Let Cluster API delete the Machine without draining its Node, and not replace it meanwhile."""
    return annotate(capi, *MARKS_OF_REMOVAL)


def deletion(capi: CapiMachineView) -> tuple[Group | None, Group]:
    """Delete only the Machine: Cluster API then deletes infrastructure, bootstrap and Node."""
    return (
        without_drain(capi),
        required(Delete(role=Role.MACHINE, target=reference(capi))),
    )


def delete_machine(
    context: ReconcileContext,
    shutdown: Shutdown,
    capi: CapiMachineView,
    why: str,
    reason: str = reasons.NODE_DRAINED,
    *after: Group | None,
) -> Plan:
    """Delete a Machine whose drain has ended or is skipped. If the API server keeps refusing that, the removal is overdue."""
    text = messages.deleting_machine(capi.metadata.name, why)
    plan = leaving(context, shutdown, reason, text, *deletion(capi), *after)
    failure = context.obs.failure
    refused = failure is not None and failure.kind is StepKind.DELETE_MACHINE
    return overdue(context, plan, shutdown.deadline) if refused else plan


def unreadable(context: ReconcileContext, shutdown: Shutdown, unknown: Unknown) -> Plan:
    """Wait for an object that could not be read. Phase and references stay as stored, but a removal is no resting phase."""
    plan = leaving(context, shutdown, unknown.reason, messages.unreadable(unknown.why))
    if context.status.phase not in RESTING_VALUES:
        plan = attrs.evolve(plan, state=None)
    return overdue(context, plan, shutdown.deadline, unknown)


def until_gone(context: ReconcileContext, shutdown: Shutdown) -> Plan:
    """Wait for the deletion of the Machine. Then delete what Cluster API left, in its order."""
    capi = value_of(context.capi)
    if capi is not None:
        wake = best_effort(*unpause(context, capi))
        return _waiting_for(context, shutdown, f"Machine {capi.metadata.name}", wake)
    hands_off = context.paused_by is not None and shutdown.manner is Manner.GRACEFUL
    left = remains(context, lambda _role, _view: True, hands_off=hands_off)
    if left is None:
        return finish(context)
    if left.unknown is not None:
        return unreadable(context, shutdown, left.unknown)
    return ask(*left.confirm) if left.confirm else _waiting_for(context, shutdown, left.what, *left.groups)


def _waiting_for(context: ReconcileContext, shutdown: Shutdown, what: str, *groups: Group) -> Plan:
    plan = leaving(context, shutdown, reasons.MACHINE_DELETED, messages.waiting_for_deletion(what), *groups)
    if plan.reclaim is not None and plan.reclaim.running_pods:
        plan = attrs.evolve(
            plan, message=f"{plan.message}; {messages.running_until_reset(plan.reclaim.running_pods)}"
        )
    return overdue(context, await_deletion(context, plan), shutdown.deadline)


def overdue(
    context: ReconcileContext, plan: Plan, deadline: datetime | None, unknown: Unknown | None = None
) -> Plan:
    """Return `plan`, which waits. If it waits for too long, remove the finalizer of a deleted object, or tell the user how.

    Args:
        context: the machine.
        plan: the wait.
        deadline: the end of the removal; None while it does not run.
        unknown: what could not be read. Without the finalizer, Kubernetes garbage-collects what is left. So the finalizer is removed only if
            the kind is not served, and not if the object may be readable in a moment.
    """
    due = later(deadline, context.policy.cleanup_grace) if deadline is not None else None
    late = due is not None and context.removal_time >= due
    unserved = unknown is not None and not unknown.served
    if late:
        remedy = f". {plan.if_stalled}" if plan.if_stalled else ""
        plan = attrs.evolve(plan, reason=reasons.FINALIZER_CLEANUP_TIMED_OUT, remedy=remedy, if_stalled="")
    elif due is not None:
        plan = attrs.evolve(plan, wakes=(*plan.wakes, later(due, context.obs.clock_set_by)), if_stalled="")
    drop = drop_finalizer(context)
    if drop is None or context.paused_by is not None or not (late or unserved):
        return plan
    if late and context.policy.force_finalizer_on_timeout and (unknown is None or unserved):
        # First, because the API server may refuse the other actions again.
        return attrs.evolve(plan, groups=(drop, *plan.groups))
    meta = context.machine.metadata
    command = messages.remove_finalizers("sm", meta.namespace, meta.name)
    return attrs.evolve(plan, remedy=messages.stuck(command) + plan.remedy)


def cordon(context: ReconcileContext, node: NodeView) -> tuple[Cordon, ...]:
    """Cordon the Node with our mark. If it is cordoned already, that cordon belongs to somebody else and stays.

    Do not use a NoExecute taint: it starts graceful deletions that nothing can shorten.
    """
    if node.unschedulable:
        return ()
    return (Cordon(node=node.name, resource_version=node.resource_version, mark=context.mark),)
