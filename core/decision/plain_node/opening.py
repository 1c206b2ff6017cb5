"""Plan for a wanted Node: begin the loan, let the agent scan the host, and remove the taint."""

from datetime import datetime

import attrs

from fivespot.core.api import reasons
from fivespot.core.decision import messages as shared
from fivespot.core.decision.gate import Obstacle, obstacle_to_loan
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.decision.node.agent_taint import lacks_required_agent
from fivespot.core.decision.node.cordon import cordon_lifted
from fivespot.core.decision.node.upkeep import lacks_taints
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.phase import Existence
from fivespot.core.decision.plain_node import messages, pods, steps
from fivespot.core.decision.plain_node.closed import keep, keep_closed
from fivespot.core.decision.plain_node.context import PlainContext
from fivespot.core.decision.plan import ConditionState, Plan, groups_of, required
from fivespot.core.decision.status_fields import node_reference
from fivespot.core.names import AGENT_HEARTBEAT, LENT_SINCE, OUT_OF_SERVICE
from fivespot.core.times.instant import add_clamped


def begin_loan(context: PlainContext, node: NodeView) -> Plan:
    """Return the plan for a wanted Node that is closed.

    Unless an obstacle keeps it closed, the plan records the loan on the Node. The same patch opens the Node,
    unless the Node must wait for its agent's scan or for the taints of the upkeep.
    """
    if (obstacle := _obstacle(context, node)) is not None:
        plan = keep_closed(context, node, Existence.JOINING, obstacle.reason, obstacle.message)
        return attrs.evolve(plan, remedy_if_stalled=obstacle.remedy_if_stalled or plan.remedy_if_stalled)
    opens_later = _has_agent(context) or lacks_taints(context, node)
    plan = keep(context, node, Existence.JOINING, reasons.PROVISIONING, messages.opening(node.name))
    status = context.status
    status_is_outdated = (
        status.last_node != plan.last_node or status.reclaim != plan.reclaim or status.shutdown is not None
    )
    events = (cordon_lifted(context, node),) if steps.has_our_cordon(node) else ()
    # A closed Node can have pods, and a reclaim request that demands their end at once. The patch that begins
    # the loan (`steps.lend`) removes that request, so the pods are deleted first.
    pod_endings = (
        pods.next_pod_endings(context, node, urgent=True).actions if pods.must_end_now(context, node) else ()
    )
    return attrs.evolve(
        plan,
        groups=groups_of(
            required(*pod_endings), required(*steps.lend(context, node, and_open=not opens_later))
        ),
        events=events,
        # Usually skip the write of status: the Node records the loan, and the next reconcile copies it from
        # there. Write status only for an Event, after a failed action, or to correct its other fields.
        write_status=bool(events) or context.obs.failure is not None or status_is_outdated,
    )


def keep_lent(context: PlainContext, node: NodeView) -> Plan:
    """Return the plan for a wanted Node that is lent: about to open, open, or still in a drain."""
    is_found_open = LENT_SINCE not in node.annotations and context.paused_by is None
    if steps.has_closed_taint(node):
        plan = _open_when_ready(context, node)
    elif is_found_open and lacks_required_agent(context):
        patch = required(*steps.claim_and_await_agent(context, node))
        plan = attrs.evolve(_await_agent(context, node), groups=(patch,))
    else:
        plan = _keep_open(context, node)
    return attrs.evolve(plan, node_ref=node_reference(context, node))


def is_out_of_service(node: NodeView) -> bool:
    """Whether a Node is Ready again, but still has the taint `out-of-service` that a person has set."""
    return node.ready and any(taint.key == OUT_OF_SERVICE for taint in node.taints)


def _obstacle(context: PlainContext, node: NodeView) -> Obstacle | None:
    if (obstacle := obstacle_to_loan(context)) is not None:
        return obstacle
    # If the controller cannot read the pods, it could not drain the Node at the end of the loan.
    if isinstance(unread := context.obs.pods, Unknown):
        return Obstacle(unread.reason, messages.pods_unreadable(node.name, unread.why))
    if is_out_of_service(node):
        return Obstacle(reasons.NODE_OUT_OF_SERVICE, messages.out_of_service(node.name))
    return None if node.ready else Obstacle(reasons.NODE_NOT_READY, messages.closed_until_ready(node.name))


def _open_when_ready(context: PlainContext, node: NodeView) -> Plan:
    if (obstacle := _obstacle(context, node)) is not None:
        plan = keep(context, node, Existence.JOINING, obstacle.reason, obstacle.message)
        return attrs.evolve(plan, remedy_if_stalled=obstacle.remedy_if_stalled)
    if lacks_required_agent(context):
        return _await_agent(context, node)
    if (until := _first_heartbeat_deadline(context, node)) is not None:
        needs_report = context.machine.intent.away_for is not None
        text = messages.awaits_first_scan(node.name, None if needs_report else context.policy.scan_wait)
        plan = keep(context, node, Existence.JOINING, reasons.PROVISIONING, text)
        return attrs.evolve(plan, requeue_times=(*plan.requeue_times, until))
    plan = keep(context, node, Existence.JOINING, reasons.PROVISIONING, messages.opening(node.name))
    if lacks_taints(context, node):
        # The upkeep sets the Node's other taints first. A later reconcile opens the Node.
        return plan
    return attrs.evolve(plan, groups=(required(*steps.open_(context, node)),))


def _await_agent(context: PlainContext, node: NodeView) -> Plan:
    text = messages.awaits_first_scan(node.name, opens_anyway_after=None)
    return keep(context, node, Existence.JOINING, reasons.PROVISIONING, text)


def _first_heartbeat_deadline(context: PlainContext, node: NodeView) -> datetime | None:
    """Return until when the opening waits for an agent that is not required; None for no wait."""
    since = context.lent_since
    if since is None or not _has_agent(context) or AGENT_HEARTBEAT in node.annotations:
        return None
    until = add_clamped(since, context.policy.scan_wait)
    # Do not wait if the loan's start is in the future, as after the clock was set back.
    return until if since <= context.now < until else None


def _keep_open(context: PlainContext, node: NodeView) -> Plan:
    if node.ready:
        reason = reasons.RECONCILE_SUCCEEDED
        message = shared.node_ready(node.name)
    else:
        reason = reasons.NODE_NOT_READY
        message = shared.node_not_ready(node.name)
    if context.paused_by is not None:
        message = f"{message}; {shared.paused(context.paused_by)}"
    plan = keep(context, node, Existence.JOINED, reason, message)
    return attrs.evolve(
        plan,
        machine_ready=ConditionState(
            str(node.ready), reasons.MACHINE_READY if node.ready else reason, message
        ),
    )


def _has_agent(context: PlainContext) -> bool:
    return context.machine.spec is not None and context.machine.spec.has_agent
