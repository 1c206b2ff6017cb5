"""Create a machine that is wanted, and report its state.

The first function of `_WITHOUT_MACHINE` or `_WITH_MACHINE` that returns a plan decides. Nothing is created while objects of the previous Machine
exist, while the Cluster cannot be read, or while an orphaned Node could be mistaken for the new one.
"""

from collections.abc import Callable
from datetime import datetime
from typing import Any

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import Decider, Provisioning
from fivespot.core.decision import messages
from fivespot.core.decision.actions import Delete, Event, Group, Role, Severity
from fivespot.core.decision.context import (
    ReconcileContext,
    decided_by_override,
    has_capi_owner,
    last_node,
    node_reference,
    reclaim_record,
    reference,
)
from fivespot.core.decision.knowledge import Absent, Present, Unknown, value_of
from fivespot.core.decision.leftovers import orphaned_node
from fivespot.core.decision.leftovers.orphaned_dependents import remains
from fivespot.core.decision.manifest import creations, drift
from fivespot.core.decision.observation import CapiMachineView, DependentView, NodeView, Slot
from fivespot.core.decision.phase import RESTING_VALUES, Phase
from fivespot.core.decision.plan import Plan, ask, best_effort, groups_of, required
from fivespot.core.decision.up.sync import (
    machine_actions,
    node_upkeep,
    stale_request,
    unpause,
)
from fivespot.core.deprecated.removal import cancelled_shutdown
from fivespot.core.instant import later


def plan_up(context: ReconcileContext) -> Plan:
    """Return the plan for a machine that should exist."""
    capi = context.capi.value if isinstance(context.capi, Present) else None
    if capi is None or capi.metadata.deleting:
        return next(plan for row in _WITHOUT_MACHINE if (plan := row(context)) is not None)
    return next(plan for row in _WITH_MACHINE if (plan := row(context, capi)) is not None)


def _pending(context: ReconcileContext, reason: str, message: str, **more: Any) -> Plan:
    """Return a plan for a machine that does not exist yet."""
    plan = Plan(
        phase=Phase.PENDING,
        reason=reason,
        message=message,
        reclaim=reclaim_record(context),
        shutdown=context.status.shutdown,
        provisioning=context.status.provisioning,
        last_node=context.status.last_node,
        node_ref=context.status.node_ref,
    )
    return attrs.evolve(plan, **more) if more else plan


# Without a Machine, or with one that is being deleted


def _unreadable(context: ReconcileContext) -> Plan | None:
    unknown = context.unknown
    if unknown is None or isinstance(context.capi, Present):
        return None
    text = messages.unreadable(unknown.why)
    # In a resting phase, no object existed.
    phase = Phase.PENDING if context.status.phase in RESTING_VALUES else None
    return _pending(
        context, unknown.reason, text, phase=phase, machine_ready=("Unknown", unknown.reason, unknown.why)
    )


def _previous_machine(context: ReconcileContext) -> Plan | None:
    """Wait for the deletion of the previous Machine, and delete what Cluster API left of it."""
    capi = value_of(context.capi)
    if capi is not None:
        text = messages.waiting_for_deletion(f"the previous Machine {capi.metadata.name}")
        return _pending(
            context,
            reasons.WAITING_FOR_PREVIOUS,
            text + _during_pause(context),
            groups=groups_of(best_effort(*unpause(context, capi))),
        )
    left = remains(
        context,
        lambda role, view: _is_left_over(context, role, view),
        hands_off=context.paused_by is not None,
    )
    if left is None:
        return None
    if left.confirm:
        return ask(*left.confirm)
    text = messages.waiting_for_deletion(f"the previous {left.what}") + _during_pause(context)
    return _pending(context, reasons.WAITING_FOR_PREVIOUS, text, groups=left.groups)


def _during_pause(context: ReconcileContext) -> str:
    return f"; {messages.paused(context.paused_by)}" if context.paused_by else ""


def _is_left_over(context: ReconcileContext, role: Role, view: DependentView) -> bool:
    """Whether an object is left from the previous Machine, and not from an unfinished create."""
    return (
        view.metadata.deleting
        or has_capi_owner(view)
        or view.kind != _wanted_kind(context, role, view)
        or bool(drift(context.machine.made_of, view.metadata.annotations))
    )


def _wanted_kind(context: ReconcileContext, role: Role, view: DependentView) -> str:
    spec = context.machine.spec
    if spec is None:
        return view.kind
    return spec.bootstrap_spec.kind if role is Role.BOOTSTRAP else spec.infrastructure_spec.kind


def _shutdown_is_over(context: ReconcileContext) -> Plan | None:
    """Create the machine again, if its removal finished after it was wanted again."""
    if context.status.shutdown is None or not context.nothing_exists:
        return None
    return _clear_missing(context, messages.CREATING_AGAIN, ())


def _vanished(context: ReconcileContext) -> Plan | None:
    """Create the machine again, if the Machine in status is gone and no removal deleted it."""
    recorded = context.status.machine_ref
    if recorded is None:
        return None
    stored = context.status.provisioning
    if stored is not None and stored.replacing is not None and stored.replacing == recorded.uid:
        return _clear_missing(context, messages.CREATING_REPLACEMENT, ())
    lost = messages.machine_taken_over if Role.MACHINE in context.foreign else messages.machine_vanished
    text = lost(recorded.name or "")
    event = Event(severity=Severity.WARNING, reason=reasons.MACHINE_MISSING, message=text)
    return _clear_missing(context, text, (event,))


def _clear_missing(context: ReconcileContext, message: str, events: tuple[Event, ...]) -> Plan:
    """Clear a missing Machine from status. The next reconcile creates a new one."""
    confirm = tuple(part for part, seen in context.parts if isinstance(seen, Absent) and not seen.live)
    if confirm:
        return ask(*confirm)
    return _pending(
        context,
        reasons.MACHINE_MISSING if events else reasons.PROVISIONING,
        message,
        clear=True,
        shutdown=None,
        node_ref=None,
        provisioning=_next_attempt(context),
        events=events,
    )


def _paused(context: ReconcileContext) -> Plan | None:
    if context.paused_by is None:
        return None
    return _pending(context, reasons.PAUSED, messages.paused(context.paused_by))


def _invalid(context: ReconcileContext) -> Plan | None:
    """Create nothing from an invalid spec. A Machine that exists stays."""
    if context.machine.spec is not None:
        return None
    problems = context.machine.problems
    return _pending(
        context, reasons.REFERENCES_INVALID, str(problems[0]) if problems else messages.INVALID_SPEC
    )


def _conflict(context: ReconcileContext) -> Plan | None:
    """Report an object that has our name and is not ours. It is never adopted."""
    if not context.foreign:
        return None
    what = " and ".join(role.value for role in context.foreign)
    return _pending(
        context, reasons.NAME_CONFLICT, messages.name_conflict(what, context.machine.metadata.name)
    )


def _no_cluster(context: ReconcileContext) -> Plan | None:
    if context.cluster is not None:
        return None
    name = context.machine.intent.cluster_name
    if isinstance(context.obs.cluster, Unknown):
        why = context.obs.cluster
        return _pending(context, why.reason, messages.cluster_unreadable(name, why.why))
    return _pending(context, reasons.PROVISIONING, messages.cluster_missing(name))


def _orphaned_node(context: ReconcileContext) -> Plan | None:
    settled = orphaned_node.settle(context)
    if settled.confirm:
        return ask(*settled.confirm)
    if settled.elsewhere or settled.unknown is not None:
        # A create does not need the child cluster, so an expired kubeconfig must not prevent it.
        settled = orphaned_node.Settlement(last_node=context.status.last_node)
    if settled.pending:
        return _pending(
            context,
            reasons.WAITING_FOR_PREVIOUS,
            settled.message,
            groups=settled.groups,
            events=settled.events,
            last_node=settled.last_node,
            node_ref=settled.node_ref,
        )
    if (settled.last_node, settled.node_ref) != (context.status.last_node, context.status.node_ref):
        # Clear the previous Machine's Node from status before a new Machine exists.
        return _pending(
            context, reasons.PROVISIONING, messages.CREATING, last_node=settled.last_node, node_ref=None
        )
    return None


def _waits_for_slot(context: ReconcileContext) -> Plan | None:
    if context.obs.slot is Slot.GRANTED:
        return None
    return _pending(context, reasons.WAITING_FOR_SLOT, messages.WAITING_FOR_PROVISIONING_SLOT)


def _create(context: ReconcileContext) -> Plan | None:
    """Create the missing objects by POST, bootstrap first.

    Usually status is written only after all three were seen, to save a write. It is written first if the next reconcile would otherwise
    misread the objects: a hold was just released, or an override decides, or did so until now.
    """
    spec = context.machine.spec
    if spec is None:
        return None
    present = {
        Role.BOOTSTRAP: value_of(context.bootstrap) is not None,
        Role.INFRASTRUCTURE: value_of(context.infrastructure) is not None,
        Role.MACHINE: False,
    }
    machine = context.machine
    wanted = creations(machine.metadata, spec, machine.made_of, context.obs.capi_version)
    elsewhere = orphaned_node.settle(context)
    overridden = context.target.decider is Decider.OVERRIDE or decided_by_override(context.status)
    released = reclaim_record(context) is not context.status.reclaim
    return _pending(
        context,
        reasons.PROVISIONING,
        messages.CREATING,
        groups=(
            *(elsewhere.groups if elsewhere.elsewhere else ()),
            *(required(action) for action in wanted if not present[action.role]),
        ),
        # Status may name a Node that a user has taken over. It is not the new Machine's.
        node_ref=None,
        write_status=context.obs.failure is not None
        or released
        or overridden
        or context.status.node_ref is not None,
        provisioning=_next_attempt(context),
    )


def _next_attempt(context: ReconcileContext) -> Provisioning | None:
    """Keep the count of replacements after the failed Machine is gone."""
    stored = context.status.provisioning
    if stored is None or not stored.attempt:
        return None
    return Provisioning(attempt=stored.attempt)


_WITHOUT_MACHINE: tuple[Callable[[ReconcileContext], Plan | None], ...] = (
    _unreadable,
    _previous_machine,
    _shutdown_is_over,
    _vanished,
    _paused,
    _invalid,
    _conflict,
    _no_cluster,
    _orphaned_node,
    _waits_for_slot,
    _create,
)


# With a Machine that is not being deleted


def _active(context: ReconcileContext, capi: CapiMachineView) -> Plan | None:
    node = context.node.value if isinstance(context.node, Present) else None
    if node is None or not node.ready:
        return None
    return _existing(
        context, capi, node, Phase.ACTIVE, reasons.RECONCILE_SUCCEEDED, messages.node_ready(node.name)
    )


def _node_unknown(context: ReconcileContext, capi: CapiMachineView) -> Plan | None:
    """Report a Node that could not be read. Change the phase only if the stored one cannot be right."""
    if not isinstance(context.node, Unknown):
        return None
    why = context.node
    text = (
        f"{messages.machine_failed(capi.metadata.name, capi.failure)}; {why.why}" if capi.failure else why.why
    )
    possible = {Phase.PENDING.value, Phase.ACTIVE.value, *((Phase.ERROR.value,) if capi.failure else ())}
    phase = Phase.ACTIVE if _was_ready(context) else Phase.PENDING
    plan = _existing(
        context, capi, None, None if context.status.phase in possible else phase, why.reason, text
    )
    return attrs.evolve(plan, machine_ready=("Unknown", why.reason, why.why))


def _outdated(context: ReconcileContext, capi: CapiMachineView) -> Plan | None:
    """Replace a Machine that was created from another spec, unless it has had a Node.

    The user has corrected an address or a version: without this, the wrong host would join.
    """
    fields = drift(context.machine.made_of, capi.metadata.annotations)
    # A Node that cannot be read may exist once the Machine has a provider id. One without a provider id does exist.
    joined = isinstance(context.obs.node, Present)
    unseen = isinstance(context.node, Unknown) and (joined or capi.provider_id)
    if not fields or unseen or _had_node(context, capi) or context.paused_by is not None:
        return None
    text = messages.replacing_machine(capi.metadata.name, fields)
    plan = _existing(context, capi, None, Phase.PENDING, reasons.PROVISIONING, text)
    stored = context.status.provisioning or Provisioning()
    if stored.replacing != capi.metadata.uid:
        stored = Provisioning(attempt=stored.attempt, replacing=capi.metadata.uid, not_before=context.now)
        return attrs.evolve(plan, provisioning=stored)
    return attrs.evolve(plan, provisioning=stored, groups=(*plan.groups, _deletion(capi)))


def _had_node(context: ReconcileContext, capi: CapiMachineView) -> bool:
    return context.status.node_ref is not None or bool(capi.node_name) or value_of(context.node) is not None


def _deletion(capi: CapiMachineView) -> Group:
    return required(Delete(role=Role.MACHINE, target=reference(capi)))


def _terminal_failure(context: ReconcileContext, capi: CapiMachineView) -> Plan | None:
    if not capi.failure:
        return None
    message = messages.machine_failed(capi.metadata.name, capi.failure)
    plan = _existing(
        context, capi, value_of(context.node), Phase.ERROR, reasons.MACHINE_CREATION_FAILED, message
    )
    return plan if _had_node(context, capi) or context.paused_by else _replace(context, capi, plan)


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


def _provisioning(context: ReconcileContext, capi: CapiMachineView) -> Plan:
    node, name = value_of(context.node), capi.metadata.name
    if _was_ready(context) and node is not None:
        message = messages.node_not_ready(node.name)
        return _existing(context, capi, node, Phase.ACTIVE, reasons.NODE_NOT_READY, message)
    if _was_ready(context):
        return _node_not_found(context, capi, Phase.ACTIVE)
    if node is not None or context.status.node_ref is not None:
        text = messages.waiting_for_ready(node.name) if node else messages.waiting_for_node(name)
        return _existing(context, capi, node, Phase.PENDING, reasons.PROVISIONING, text)
    started = capi.metadata.created_at
    due = later(started, context.policy.provisioning_timeout) if started is not None else None
    if due is not None and context.now >= due:
        if capi.node_name:
            return _node_not_found(context, capi, Phase.PENDING)
        minutes = int(context.policy.provisioning_timeout.total_seconds() // 60)
        text = messages.no_node(name, minutes, capi.provider_id)
        return _existing(context, capi, node, Phase.PENDING, reasons.PROVISIONING_TIMED_OUT, text)
    wakes = (due,) if due is not None else ()
    text = messages.waiting_for_node(name)
    return _existing(context, capi, node, Phase.PENDING, reasons.PROVISIONING, text, wakes)


def _node_not_found(context: ReconcileContext, capi: CapiMachineView, phase: Phase) -> Plan:
    recorded = context.status.node_ref
    name = capi.node_name or (recorded.name if recorded is not None else "")
    text = messages.node_not_in_cluster(capi.metadata.name, name)
    return _existing(context, capi, None, phase, reasons.NODE_NOT_FOUND, text)


def _was_ready(context: ReconcileContext) -> bool:
    """Whether the Node was Ready before. Status has `provisioning` until then."""
    return context.status.node_ref is not None and context.status.provisioning is None


_WITH_MACHINE: tuple[Callable[[ReconcileContext, CapiMachineView], Plan | None], ...] = (
    _active,
    _outdated,
    _node_unknown,
    _terminal_failure,
    _provisioning,
)


def _existing(
    context: ReconcileContext,
    capi: CapiMachineView,
    node: NodeView | None,
    phase: Phase | None,
    reason: str,
    message: str,
    wakes: tuple[datetime, ...] = (),
) -> Plan:
    """Return the plan for a Machine that is not being deleted. It keeps the Machine and its Node up to date."""
    ready = node is not None and node.ready
    upkeep = node_upkeep(context, node, capi)
    if context.paused_by is not None:
        message = f"{message}; {messages.paused(context.paused_by)}"
    record, events = stale_request(context, capi)
    if _is_orphan(context, capi):
        text = messages.adopted(capi.metadata.name)
        events = (*events, Event(severity=Severity.NORMAL, reason=reasons.ORPHAN_ADOPTED, message=text))
    actions = machine_actions(context, capi) + upkeep.actions
    return Plan(
        phase=phase,
        reason=reason,
        message=message + _changed_spec(context, capi),
        groups=tuple([best_effort(action) for action in actions]),
        events=events,
        shutdown=cancelled_shutdown(context, capi),
        reclaim=record,
        provisioning=None if ready or _was_ready(context) else _provisioning_status(context, capi, node),
        last_node=last_node(context, node),
        node_ref=node_reference(context, node),
        machine_ready=("True" if ready else "False", reasons.MACHINE_READY if ready else reason, message),
        taints=upkeep.taints,
        wakes=wakes,
    )


def _changed_spec(context: ReconcileContext, capi: CapiMachineView) -> str:
    """Return how the spec differs from the running Machine, as the end of a sentence."""
    fields = drift(context.machine.made_of, capi.metadata.annotations)
    if not fields or not _had_node(context, capi):
        return ""
    return f"; {messages.spec_differs(fields)}"


def _provisioning_status(
    context: ReconcileContext, capi: CapiMachineView, node: NodeView | None
) -> Provisioning:
    """Return the new `status.provisioning`. The first Node resets the count of replacements."""
    stored = context.status.provisioning
    if stored is None or node is not None:
        return Provisioning(started_at=capi.metadata.created_at)
    if capi.failure and stored.replacing == capi.metadata.uid:
        return stored
    return Provisioning(started_at=capi.metadata.created_at, attempt=stored.attempt)


def _is_orphan(context: ReconcileContext, capi: CapiMachineView) -> bool:
    """Whether status lacks a Machine that has a Node. Without a Node, it may have just been created."""
    status = context.status
    if status.machine_ref is not None or not capi.node_name:
        return False
    return status.phase is None or status.phase in RESTING_VALUES
