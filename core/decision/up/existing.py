"""What all plans for a wanted Machine share."""

from datetime import datetime

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import Provisioning
from fivespot.core.decision import messages
from fivespot.core.decision.actions import Event, Severity
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.leftovers.stale_request import stale_request
from fivespot.core.decision.manifest import drift
from fivespot.core.decision.observation import CapiMachineView, NodeView
from fivespot.core.decision.phase import RESTING_VALUES, State
from fivespot.core.decision.plan import Plan, best_effort
from fivespot.core.decision.provider_errors import failure_of
from fivespot.core.decision.records import last_node, node_reference
from fivespot.core.decision.up.sync import machine_actions, node_upkeep
from fivespot.core.deprecated.removal import cancelled_shutdown


def keep_machine(
    context: ReconcileContext,
    capi: CapiMachineView,
    node: NodeView | None,
    state: State | None,
    reason: str,
    message: str,
    wakes: tuple[datetime, ...] = (),
) -> Plan:
    """Return the plan for a Machine that is not being deleted. It keeps the Machine and its Node up to date."""
    ready = node is not None and node.ready
    upkeep = node_upkeep(context, context.joined, capi)
    if context.paused_by is not None:
        message = f"{message}; {messages.paused(context.paused_by)}"
    record, events = stale_request(context, capi)
    if _is_orphan(context, capi):
        text = messages.adopted(capi.metadata.name)
        events = (*events, Event(severity=Severity.NORMAL, reason=reasons.ORPHAN_ADOPTED, message=text))
    actions = machine_actions(context, capi) + upkeep.actions
    return Plan(
        state=state,
        reason=reason,
        message=message + _changed_spec(context, capi),
        groups=tuple([best_effort(action) for action in actions]),
        events=events + upkeep.events,
        reclaim=record,
        shutdown=cancelled_shutdown(context, capi),
        provisioning=None if ready or was_ready(context) else _provisioning_status(context, capi, node),
        last_node=last_node(context, node),
        node_ref=node_reference(context, node),
        machine_ready=("True" if ready else "False", reasons.MACHINE_READY if ready else reason, message),
        taints=upkeep.taints,
        wakes=wakes + upkeep.wakes,
    )


def had_node(context: ReconcileContext, capi: CapiMachineView) -> bool:
    """Whether the Machine has a Node, or has had one."""
    return context.status.node_ref is not None or bool(capi.node_name) or value_of(context.node) is not None


def was_ready(context: ReconcileContext) -> bool:
    """Whether the Node was Ready before. Status has `provisioning` until then."""
    return context.status.node_ref is not None and context.status.provisioning is None


def _changed_spec(context: ReconcileContext, capi: CapiMachineView) -> str:
    """Return how the spec differs from the running Machine, as the end of a sentence."""
    fields = drift(context.machine.made_of, capi.metadata.annotations)
    if not fields or not had_node(context, capi):
        return ""
    return f"; {messages.spec_differs(fields)}"


def _provisioning_status(
    context: ReconcileContext, capi: CapiMachineView, node: NodeView | None
) -> Provisioning:
    """Return the new `status.provisioning`. The first Node resets the count of replacements."""
    stored = context.status.provisioning
    if stored is None or node is not None:
        return Provisioning(started_at=capi.metadata.created_at)
    if failure_of(context, capi) and stored.replacing == capi.metadata.uid:
        return stored
    return Provisioning(started_at=capi.metadata.created_at, attempt=stored.attempt)


def _is_orphan(context: ReconcileContext, capi: CapiMachineView) -> bool:
    """Whether status lacks a Machine that has a Node. Without a Node, it may have just been created."""
    status = context.status
    if status.machine_ref is not None or not capi.node_name:
        return False
    return status.phase is None or status.phase in RESTING_VALUES
