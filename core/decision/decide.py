"""`decide` returns what to do about one machine. It is deterministic, does no I/O, and accepts every observation."""

from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api.common import Metadata
from fivespot.core.api.reasons import LENT_TOO_LONG
from fivespot.core.api.scheduled_machine import Manner, ScheduledMachineStatus, Shutdown
from fivespot.core.decision import verdict as verdicts
from fivespot.core.decision.actions import (
    UPKEEP,
    AddFinalizer,
    AdoptOwner,
    Decision,
    Event,
    Group,
    Role,
    Severity,
)
from fivespot.core.decision.context import ReconcileContext, context_of
from fivespot.core.decision.down.finalize import is_orphaned
from fivespot.core.decision.down.removal import plan_down, reclaim_without_machine
from fivespot.core.decision.hold_copy import copy_hold, restored_hold
from fivespot.core.decision.knowledge import Absent, Present
from fivespot.core.decision.leftovers.stray_nodes import with_stray_nodes_cordoned
from fivespot.core.decision.observation import Observation, owned_by
from fivespot.core.decision.ownership import has_no_controller, reference
from fivespot.core.decision.plan import Plan, best_effort, required
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.decision.reclaim import hold_until
from fivespot.core.decision.spec_check import next_check
from fivespot.core.decision.status.report import report
from fivespot.core.decision.up.provisioning import plan_up
from fivespot.core.instant import later, require_aware
from fivespot.core.names import FINALIZER

_REPORTS: Final = frozenset(
    {"phase", "ready", "in_schedule", "message", "observed_generation", "conditions"}
    | {"next_activation", "next_cleanup", "next_transition", "last_join", "failed_joins", "spec_check"}
    | {"return_deadline"}
)
"""Status fields that only report. Their new values need not be stored before the actions."""
_RELIED_ON: Final = tuple(
    field.name for field in attrs.fields(ScheduledMachineStatus) if field.name not in {*_REPORTS, "shutdown"}
)

_OF_THE_MACHINE: Final = (
    "machine_ref", "bootstrap_ref", "infrastructure_ref", "node_ref", "last_node", "provider_id", "reclaim",
)  # fmt: skip
"""Status fields that cannot be derived again once the Machine and its Node are gone."""


def decide(observation: Observation, now: datetime, policy: Policy = DEFAULT_POLICY) -> Decision:
    """Return the new status of one machine, the actions to perform, and when to requeue it.

    Args:
        observation: everything that was read about the machine.
        now: the instant of the observation, with a time zone.
        policy: the operator's settings.

    Raises:
        TypeError: `now` has no time zone.
    """
    context = context_of(observation, require_aware(now), policy)
    meta, status = context.machine.metadata, context.status
    if meta.deleting and FINALIZER not in meta.finalizers:
        return Decision(status=status)
    first = _ownership_groups(context)
    if first and observation.failure is None:
        # Correct owner references first: the garbage collector deletes an object if no owner has the uid that it names.
        return Decision(status=status, groups=first)
    copy = None if meta.deleting or _frees_host_now(context) else copy_hold(context)
    if copy is not None and copy.text is None:
        # Only the annotation has a hold: status has lost it, or it is released.
        if (hold := restored_hold(context)) is not None:
            return Decision(status=attrs.evolve(status, reclaim=hold))
        if observation.failure is None:
            return Decision(status=status, groups=(best_effort(copy),))
    if (begun := reclaim_without_machine(context)) is not None:
        return begun
    plan = plan_up(context) if context.target.up else plan_down(context)
    if not is_orphaned(context):
        plan = with_stray_nodes_cordoned(context, plan)
    if plan.confirm:
        return Decision(status=status, confirm=plan.confirm)
    decision = _to_decision(context, plan, first)
    # The copy waits for a step that writes no status: each of the two writes needs the present resourceVersion.
    if copy is None or decision.status != status:
        return decision
    return attrs.evolve(decision, groups=(*decision.groups, best_effort(copy)))


def _frees_host_now(context: ReconcileContext) -> bool:
    """Whether an urgent removal has yet to delete the Machine. No bookkeeping may delay that."""
    if context.target.manner is not Manner.NOW or isinstance(context.capi, Absent):
        return False
    return not isinstance(context.capi, Present) or not context.capi.value.metadata.deleting


def _to_decision(context: ReconcileContext, plan: Plan, first: tuple[Group, ...]) -> Decision:
    """Return the decision for a plan. `first` is empty unless the last reconcile failed: then retry it before the plan."""
    if not plan.write_status:
        # The plan creates objects. The next reconcile sees them, and reports.
        wake_at = _earliest(context, plan, (verdicts.stale_until(context.verdict, context.now),))
        return Decision(status=context.status, intent=False, groups=plan.groups, wake_at=wake_at)
    made = report(context, plan)
    # Save a write if the object is about to be deleted.
    quiet = plan.clear and context.machine.metadata.deleting and context.obs.failure is None
    status = context.status if quiet else made.status
    check_at = next_check(context.obs, context.spec_check, context.now, wanted=context.target.up)
    return Decision(
        status=status,
        intent=_store_status_first(context, plan, status, made.events),
        groups=first + plan.groups if first else plan.groups,
        events=() if quiet else made.events,
        wake_at=_earliest(context, plan, (*made.wakes, check_at)),
        late_at=made.late_at,
        check_spec=check_at is not None and check_at <= context.now,
    )


def _store_status_first(
    context: ReconcileContext, plan: Plan, status: ScheduledMachineStatus, events: tuple[Event, ...]
) -> bool:
    """Whether the new status must be stored before the plan's actions; see `Decision.intent`."""
    if not plan.groups or context.obs.failure is not None:
        return True
    if context.machine.intent.kill_switch:
        # A controller that takes over reads the kill switch again, and emits its Event.
        return any(getattr(context.status, name) != getattr(status, name) for name in _OF_THE_MACHINE)
    # The report of a late removal must not delay it further.
    if any(event.severity is Severity.WARNING and event.reason != LENT_TOO_LONG for event in events):
        return True
    lasting = any(not isinstance(action, UPKEEP) for group in plan.groups for action in group.actions)
    return lasting and status is not context.status and _is_relied_on(context.status, status)


def _is_relied_on(stored: ScheduledMachineStatus, new: ScheduledMachineStatus) -> bool:
    """Whether a controller that takes over after a crash needs the new status to decide correctly."""
    return _removal(stored.shutdown) != _removal(new.shutdown) or any(
        getattr(stored, name) != getattr(new, name) for name in _RELIED_ON
    )


def _removal(shutdown: Shutdown | None) -> Shutdown | None:
    """Drop the fields that only report. Whether there were pods to stop matters; how many are left does not."""
    if shutdown is None:
        return None
    pods = min(shutdown.remaining_pods or 0, 1)
    return attrs.evolve(shutdown, remaining_pods=pods, blocked_by=(), cordoned=False)


def _earliest(context: ReconcileContext, plan: Plan, more: tuple[datetime | None, ...]) -> datetime | None:
    """Return the next instant at which time alone could change the decision; None for never."""
    overdue = verdicts.overdue_at(context.verdict)
    steady = verdicts.steady_at(context.spot, context.policy.unsteady_window)
    hold = hold_until(context.machine) if context.status.reclaim is not None else None
    evictions = [later(entry.evicted_at, context.obs.clock_set_by) for entry in context.obs.returning]
    now, found = context.now, None
    for at in (*plan.wakes, *more, *evictions, overdue, steady, hold, context.target.until):
        if at is not None and at > now and (found is None or at < found):
            found = at
    return found


def _ownership_groups(context: ReconcileContext) -> tuple[Group, ...]:
    """Return the groups that add a missing finalizer and correct owner references."""
    meta = context.machine.metadata
    adoptions = _adoptions(context)
    groups = (best_effort(*adoptions),) if adoptions else ()
    if meta.deleting or FINALIZER in meta.finalizers:
        return groups
    return (*groups, required(AddFinalizer(resource_version=meta.resource_version)))


def _adoptions(context: ReconcileContext) -> tuple[AdoptOwner, ...]:
    meta = context.machine.metadata
    found: list[AdoptOwner] = []
    for role, known in (
        (Role.MACHINE, context.capi),
        (Role.INFRASTRUCTURE, context.infrastructure),
        (Role.BOOTSTRAP, context.bootstrap),
    ):
        if isinstance(known, Present) and _needs_owner(known.value.metadata, meta):
            version = known.value.metadata.resource_version
            found.append(AdoptOwner(role=role, target=reference(known.value), resource_version=version))
    return tuple(found)


def _needs_owner(metadata: Metadata, machine: Metadata) -> bool:
    """Whether an object needs the ScheduledMachine as its owner, or the owner's new uid after a restore."""
    owner = owned_by(metadata, machine)
    if owner is None:
        # During a deletion, a missing owner means `--cascade=orphan`: Kubernetes must not delete the object.
        return has_no_controller(metadata) and not machine.deleting
    return owner.uid != machine.uid and bool(machine.uid)
