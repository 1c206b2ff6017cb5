"""What all plans for a wanted Machine share."""

from datetime import datetime

from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Provisioning
from fivespot.core.decision.actions import Event
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.empty_annotations import cancelled_shutdown
from fivespot.core.decision.cluster_api.machine_annotations import machine_actions
from fivespot.core.decision.cluster_api.provider_errors import failure_of
from fivespot.core.decision.cluster_api.stale_request import clear_stale, stale_request
from fivespot.core.decision.digests import changed_spec_fields
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.messages import paused
from fivespot.core.decision.observation import CapiMachineView, NodeView
from fivespot.core.decision.phase import PHASES_WITHOUT_OBJECTS, Existence
from fivespot.core.decision.plan import ConditionState, Plan, best_effort
from fivespot.core.decision.status_fields import last_node, node_reference


def keep_machine(
    context: CapiContext,
    capi: CapiMachineView,
    node: NodeView | None,
    state: Existence | None,
    reason: str,
    message: str,
    wakes: tuple[datetime, ...] = (),
) -> Plan:
    """Return the plan that keeps a running Machine up to date, and clears a stale reclaim request.

    `node` is the Node with the Machine's provider id. The state None keeps the phase. `wakes` are times to
    requeue.
    """
    ready = node is not None and node.ready
    node_is_stray = _has_stray_node(context, capi)
    if context.paused_by is not None:
        message = f"{message}; {paused(context.paused_by)}"
    reclaim_status, events = stale_request(context, capi.metadata.uid)
    if _is_unrecorded(context, capi):
        events = (*events, Event(reasons.ORPHAN_ADOPTED, messages.adopted(capi.metadata.name)))
    stale_request_removal = (
        clear_stale(context, context.joined_node, capi.metadata.uid)
        if context.joined_node is not None
        else ()
    )
    actions = machine_actions(context, capi) + stale_request_removal
    return Plan(
        state=state,
        reason=reason,
        message=message + _edited_fields_suffix(context, capi),
        groups=tuple([best_effort(action) for action in actions]),
        events=events,
        reclaim=reclaim_status,
        shutdown=cancelled_shutdown(context, capi),
        provisioning=None if ready or was_ready(context) else _provisioning_status(context, capi),
        last_node=last_node(context, node),
        node_ref=node_reference(context, node),
        machine_ready=ConditionState(str(ready), reasons.MACHINE_READY if ready else reason, message),
        closes_node=node_is_stray,  # a stray Node has to stay cordoned
        requeue_times=wakes,
    )


def _has_stray_node(context: CapiContext, capi: CapiMachineView) -> bool:
    """Whether the Machine has failed, but its installation has left a Node without a provider id.

    `stray_nodes.py` cordons such a Node.
    """
    node = context.joined_node
    return node is not None and not node.provider_id and bool(failure_of(context, capi))


def had_node(context: CapiContext, capi: CapiMachineView) -> bool:
    """Whether the Machine has a Node, or has had one."""
    return context.status.node_ref is not None or bool(capi.node_name) or value_of(context.node) is not None


def was_ready(context: CapiContext) -> bool:
    """Whether the Node has been Ready. The controller removes `status.provisioning` when it first is."""
    return context.status.node_ref is not None and context.status.provisioning is None


def _edited_fields_suffix(context: CapiContext, capi: CapiMachineView) -> str:
    present_digests = context.machine.made_of
    fields = changed_spec_fields(present_digests, capi.metadata.annotations)
    if not fields or not had_node(context, capi):
        return ""
    return f"; {messages.spec_differs(fields)}"


def _provisioning_status(context: CapiContext, capi: CapiMachineView) -> Provisioning:
    stored = context.status.provisioning or Provisioning()
    is_failing = capi.unhealthy or failure_of(context, capi)
    is_replacement_planned = stored.replacing == capi.metadata.uid
    if is_failing and is_replacement_planned:
        return stored
    return Provisioning(started_at=capi.metadata.created_at, attempt=stored.attempt)


def _is_unrecorded(context: CapiContext, capi: CapiMachineView) -> bool:
    """Whether the Machine has a Node, but is missing from status.

    A Machine without a Node does not count, because it may have just been created.
    """
    status = context.status
    if is_lent(status) or not capi.node_name:
        return False
    return status.phase is None or status.phase in PHASES_WITHOUT_OBJECTS
