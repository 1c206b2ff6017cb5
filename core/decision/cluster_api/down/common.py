"""What all removals share: the deletion of the Machine, and the wait for what is left."""

from datetime import datetime

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Manner, Shutdown
from fivespot.core.decision import messages as shared
from fivespot.core.decision.actions import AnnotateMachine, Delete, Group, Role
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.down.finalize import finish_removal
from fivespot.core.decision.cluster_api.leftovers.orphaned_dependents import next_leftover
from fivespot.core.decision.cluster_api.leftovers.stuck_deletion import await_deletion
from fivespot.core.decision.cluster_api.machine_annotations import REMOVAL_ANNOTATIONS, unpause
from fivespot.core.decision.cluster_api.ownership import reference
from fivespot.core.decision.knowledge import Absent, Unknown, value_of
from fivespot.core.decision.node.leaving import leaving
from fivespot.core.decision.observation import CapiMachineView, StepKind
from fivespot.core.decision.phase import PHASES_WITHOUT_OBJECTS
from fivespot.core.decision.plan import Plan, best_effort, read_live_first, required
from fivespot.core.decision.reclaim.messages import running_until_reset
from fivespot.core.decision.returned import drop_finalizer
from fivespot.core.names import EXCLUDE_NODE_DRAINING, EXCLUDE_VOLUME_DETACH, FIELD_MANAGER
from fivespot.core.texts.commands import with_ending
from fivespot.core.times.instant import add_clamped


def annotate(capi: CapiMachineView, *keys: str) -> Group | None:
    """Return the group that adds these annotations to the Machine; None if it has them all.

    Cluster API reads only their keys. The value marks them as ours.
    """
    present = capi.metadata.annotations
    missing: dict[str, str | None] = {key: FIELD_MANAGER for key in keys if key not in present}
    return best_effort(AnnotateMachine(target=reference(capi), annotations=missing)) if missing else None


def annotate_to_skip_drain(context: CapiContext, capi: CapiMachineView) -> Group | None:
    """Return the group that makes Cluster API neither drain nor replace the Machine; None if that is done.

    The wait for volumes to detach is skipped, too, unless `unmount_wait_deadline` needs it.
    """
    keys = list(REMOVAL_ANNOTATIONS)
    if unmount_wait_deadline(context, capi) is not None:
        keys.remove(EXCLUDE_VOLUME_DETACH)
    return annotate(capi, *keys)


def unmount_wait_deadline(context: CapiContext, capi: CapiMachineView) -> datetime | None:
    """Return until when Cluster API should wait for the kubelet to report its unmounts; None for no wait.

    Without that report, Kubernetes leaves the volumes attached for six minutes. The wait is
    limited to `unmount_wait`, because the owner needs the host.
    """
    node = value_of(context.node)
    shutdown = context.status.shutdown
    if node is None or not node.reachable or not node.volumes_attached:
        return None
    if shutdown and shutdown.drained_at:
        return None  # the drain has already waited for the volumes
    deleted_at = capi.metadata.deleting_since or context.now
    limit = context.policy.unmount_wait
    deadline = add_clamped(deleted_at, limit)
    is_over = context.now - deleted_at >= limit
    # The API server's clock sets `deleted_at`. If that clock is far ahead, the wait would last too long.
    is_server_clock_far_ahead = deleted_at - context.now >= limit
    return None if is_over or is_server_clock_far_ahead else deadline


def with_unmounts_limited(context: CapiContext, plan: Plan) -> Plan:
    """Extend a plan, so that Cluster API waits for a deleted Machine's volumes only until their deadline.

    The deadline applies even if the ScheduledMachine should be lent again by now.
    """
    capi = value_of(context.capi)
    if capi is None or not capi.metadata.deleting or context.paused_by is not None:
        return plan
    skip_volume_wait = annotate(capi, EXCLUDE_VOLUME_DETACH)
    # Before we delete a Machine, we give it this annotation with the value `FIELD_MANAGER`.
    is_our_deletion = capi.metadata.annotations.get(EXCLUDE_NODE_DRAINING) == FIELD_MANAGER
    if skip_volume_wait is None or not is_our_deletion or isinstance(context.node, Absent):
        return plan
    if (until := unmount_wait_deadline(context, capi)) is not None:
        return attrs.evolve(plan, requeue_times=(*plan.requeue_times, until))
    if skip_volume_wait in plan.groups:
        return plan
    return attrs.evolve(plan, groups=(skip_volume_wait, *plan.groups))


def delete_machine(
    context: CapiContext,
    shutdown: Shutdown,
    capi: CapiMachineView,
    why: str,
    reason: str,
    after: Group | None = None,
) -> Plan:
    """Return the plan that deletes the Machine. Cluster API then deletes infrastructure, bootstrap and Node.

    `reason` is the reason of the Ready condition, and `why` the cause that its message names. `after` has
    actions that follow the deletion.
    """
    delete = required(Delete(role=Role.MACHINE, target=reference(capi)))
    text = messages.deleting_machine(capi.metadata.name, why)
    if shutdown.drained_at:
        # The drain has waited for the volumes, so Cluster API skips both its drain and its wait for volumes.
        # `annotate_to_skip_drain` decides this by the stored status, which may not have `drained_at` yet.
        annotating = annotate(capi, *REMOVAL_ANNOTATIONS)
    else:
        annotating = annotate_to_skip_drain(context, capi)
    plan = leaving(context, shutdown, reason, text, annotating, delete, after)
    failure = context.obs.failure
    refused = failure is not None and failure.kind is StepKind.DELETE_MACHINE
    return with_removal_timeout(context, plan, shutdown.deadline) if refused else plan


def wait_until_readable(context: CapiContext, shutdown: Shutdown, unknown: Unknown) -> Plan:
    """Return the plan that waits during a removal, because an object could not be read.

    Status keeps its references to the objects. It also keeps its phase, unless that phase says that no object
    exists: the unreadable object may exist.
    """
    plan = leaving(context, shutdown, unknown.reason, messages.unreadable(unknown.why))
    if context.status.phase not in PHASES_WITHOUT_OBJECTS:
        plan = attrs.evolve(plan, state=None)  # keeps the stored phase
    return with_removal_timeout(context, plan, shutdown.deadline, unknown)


def wait_until_gone(context: CapiContext, shutdown: Shutdown) -> Plan:
    """Wait until the Machine is gone, then delete its leftover dependents, then end the removal."""
    capi = value_of(context.capi)
    if capi is not None:
        return _wait_for_machine(context, shutdown, capi)
    must_not_delete = context.paused_by is not None and shutdown.manner is Manner.GRACEFUL
    # The Machine is gone, so each remaining object is a leftover.
    leftover = next_leftover(context, is_leftover=lambda _role, _view: True, must_not_delete=must_not_delete)
    if leftover is None:
        return finish_removal(context)
    if leftover.unknown is not None:
        return wait_until_readable(context, shutdown, leftover.unknown)
    if leftover.parts_to_read:
        return read_live_first(*leftover.parts_to_read)
    return _waiting_for(context, shutdown, leftover.what, *leftover.groups)


def _wait_for_machine(context: CapiContext, shutdown: Shutdown, capi: CapiMachineView) -> Plan:
    unpausing = best_effort(*unpause(context, capi))
    plan = _waiting_for(context, shutdown, f"Machine {capi.metadata.name}", unpausing)
    until = unmount_wait_deadline(context, capi)
    skips_volume_wait = EXCLUDE_VOLUME_DETACH in capi.metadata.annotations
    if until is None or skips_volume_wait:
        return plan
    return attrs.evolve(
        plan, message=f"{plan.message}; {messages.UNMOUNTING}", requeue_times=(*plan.requeue_times, until)
    )


def _waiting_for(context: CapiContext, shutdown: Shutdown, what: str, *groups: Group) -> Plan:
    plan = leaving(context, shutdown, reasons.MACHINE_DELETED, messages.waiting_for_deletion(what), *groups)
    if plan.reclaim is not None and plan.reclaim.running_pods:
        plan = attrs.evolve(plan, message=f"{plan.message}; {running_until_reset(plan.reclaim.running_pods)}")
    return with_removal_timeout(context, await_deletion(context, plan), shutdown.deadline)


def with_removal_timeout(
    context: CapiContext, plan: Plan, deadline: datetime | None, unknown: Unknown | None = None
) -> Plan:
    """Add the time-out of a removal, `deadline` plus `cleanup_grace`, to a plan that waits.

    `deadline` is None if the removal has none yet. `unknown` says why an object could not be read, if the
    plan waits for that.
    """
    times_out_at = None if deadline is None else add_clamped(deadline, context.policy.cleanup_grace)
    is_late = times_out_at is not None and context.now_without_clock_jumps >= times_out_at
    if is_late:
        plan = _with_timeout_reported(plan)
    elif times_out_at is not None:
        plan = _with_requeue_at_timeout(context, plan, times_out_at)
    return _with_blocking_finalizer_handled(context, plan, unknown, is_late=is_late)


def _with_timeout_reported(plan: Plan) -> Plan:
    remedy = f". {plan.remedy_if_stalled}" if plan.remedy_if_stalled else ""
    return attrs.evolve(plan, reason=reasons.FINALIZER_CLEANUP_TIMED_OUT, remedy=remedy, remedy_if_stalled="")


def _with_requeue_at_timeout(context: CapiContext, plan: Plan, times_out_at: datetime) -> Plan:
    # `times_out_at` ignores jumps of the wall clock, but requeue times do not.
    wall_clock_time = add_clamped(times_out_at, context.obs.clock_set_by)
    return attrs.evolve(plan, requeue_times=(*plan.requeue_times, wall_clock_time), remedy_if_stalled="")


def _with_blocking_finalizer_handled(
    context: CapiContext, plan: Plan, unknown: Unknown | None, *, is_late: bool
) -> Plan:
    """If a stuck removal blocks the ScheduledMachine's deletion, remove our finalizer, or advise the user."""
    finalizer_removal = drop_finalizer(context)  # None unless the ScheduledMachine is being deleted
    kind_is_unserved = unknown is not None and not unknown.served
    is_stuck = is_late or kind_is_unserved
    if finalizer_removal is None or context.paused_by is not None or not is_stuck:
        return plan
    # Without our finalizer, Kubernetes garbage-collects the remaining objects. A brief read error must not
    # cause that, so the finalizer stays while an object of a served kind cannot be read.
    may_be_readable_soon = unknown is not None and unknown.served
    if is_late and context.policy.force_finalizer_on_timeout and not may_be_readable_soon:
        # Remove the finalizer first, so that a failure of the other actions cannot prevent this.
        return attrs.evolve(plan, groups=(finalizer_removal, *plan.groups))
    meta = context.machine.metadata
    command = shared.remove_finalizers("sm", meta.namespace, meta.name)
    return attrs.evolve(plan, remedy=with_ending(shared.stuck_deletion_remedy(command), plan.remedy))
