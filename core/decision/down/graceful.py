"""A graceful removal: cordon and drain the Node, then delete the Machine."""

from datetime import datetime, timedelta
from enum import Enum
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import DrainTimeout, Shutdown
from fivespot.core.decision import messages
from fivespot.core.decision.actions import Event, Part, Severity
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.down.common import (
    annotate,
    cordon,
    delete_machine,
    leaving,
    unreadable,
    until_gone,
    waiting_message,
    without_drain,
)
from fivespot.core.decision.drain import Drain, drain_of
from fivespot.core.decision.knowledge import Absent, Present, Unknown, gone, value_of
from fivespot.core.decision.nodes import cordoned_by_us
from fivespot.core.decision.observation import CapiMachineView, NodeView, PodView
from fivespot.core.decision.ownership import is_elsewhere
from fivespot.core.decision.plan import Plan, ask, best_effort, groups_of, required
from fivespot.core.deprecated.removal import WAITING_FOR_AGENT, agent_wait_ends
from fivespot.core.instant import later
from fivespot.core.names import SKIP_REMEDIATION

_DETACHING: Final = timedelta(seconds=5)


def graceful(context: ReconcileContext, shutdown: Shutdown) -> Plan:
    """Return the next step of a graceful removal whose intent is stored."""
    if isinstance(context.capi, Unknown):
        return unreadable(context, shutdown, context.capi)
    capi = value_of(context.capi)
    if capi is None or capi.metadata.deleting:
        return _await_cluster_api(context, shutdown, capi)
    if shutdown.started_at is None or context.paused_by is not None:
        reason = reasons.PAUSED if context.paused_by else reasons.WAITING_FOR_SLOT
        return leaving(context, shutdown, reason, waiting_message(context))
    return _node_steps(context, shutdown, capi)


def _await_cluster_api(context: ReconcileContext, shutdown: Shutdown, capi: CapiMachineView | None) -> Plan:
    """Wait for a deleted Machine. If it lacks our annotations, Cluster API drains its Node: end that at our deadline."""
    plan, deadline = until_gone(context, shutdown), shutdown.drain_deadline
    marks = without_drain(capi) if capi is not None and not isinstance(context.node, Absent) else None
    if marks is None or deadline is None or context.paused_by is not None or _holds(context, shutdown):
        return plan
    if context.removal_time < deadline:
        return attrs.evolve(plan, wakes=(*plan.wakes, later(deadline, context.obs.clock_set_by)))
    return attrs.evolve(plan, groups=groups_of(marks, *plan.groups))


def _node_steps(context: ReconcileContext, shutdown: Shutdown, capi: CapiMachineView) -> Plan:
    reach = node_reach(context)
    if isinstance(context.obs.cluster, Absent) and not gone(context.obs.cluster):
        return ask(Part.CLUSTER)
    if reach is Reachable.CLUSTER_GONE:
        why = messages.cluster_going(context.machine.intent.cluster_name)
        return delete_machine(context, shutdown, capi, why, reasons.CHILD_CLUSTER_UNREACHABLE)
    if reach is Reachable.NOTHING_THERE:
        if not gone(context.node):
            return ask(Part.NODE)
        return delete_machine(context, shutdown, capi, messages.NO_NODE_TO_DRAIN, reasons.GRACE_PERIOD_ACTIVE)
    node = value_of(context.node)
    if reach is Reachable.UNKNOWN or node is None:
        return _wait_for_node(context, shutdown, capi)
    return _drain(context, shutdown, capi, node)


def _wait_for_node(context: ReconcileContext, shutdown: Shutdown, capi: CapiMachineView) -> Plan:
    """Wait for a Node that cannot be read. Delete the Machine at the removal's deadline, but not under Hold."""
    why = context.node if isinstance(context.node, Unknown) else context.obs.pods
    if isinstance(context.node, Absent):
        why = Unknown(
            reasons.NODE_NOT_FOUND, messages.node_not_in_cluster(capi.metadata.name, capi.node_name)
        )
    text = why.why if isinstance(why, Unknown) else "its pods have not been listed"
    over = shutdown.deadline is not None and context.removal_time >= shutdown.deadline
    if over and not _holds(context, shutdown):
        why_now = messages.removal_timed_out(text)
        return delete_machine(context, shutdown, capi, why_now, reasons.NODE_DRAIN_TIMED_OUT)
    reason = why.reason if isinstance(why, Unknown) else reasons.NODE_DRAINING
    return leaving(
        context,
        shutdown,
        reason,
        messages.waiting_to_drain(text),
        wakes=(_hold_ends(context, shutdown),),
        remedy=messages.HELD_AFTER_TIMEOUT if over else "",
    )


def _holds(context: ReconcileContext, shutdown: Shutdown) -> bool:
    """Whether no deadline deletes the Machine: only an empty Node, the kill switch, a reclaim or a new target ends the wait."""
    ends = _hold_ends(context, shutdown)
    held = context.machine.intent.on_drain_timeout is DrainTimeout.HOLD
    return held and (ends is None or context.removal_time < ends)


def _hold_ends(context: ReconcileContext, shutdown: Shutdown) -> datetime | None:
    """Return when `--force-finalizer-on-timeout` ends the hold of a deleted machine; None for never."""
    forced = context.policy.force_finalizer_on_timeout and context.machine.metadata.deleting
    return later(shutdown.deadline, context.policy.cleanup_grace) if forced and shutdown.deadline else None


def _drain(context: ReconcileContext, shutdown: Shutdown, capi: CapiMachineView, node: NodeView) -> Plan:
    """Evict the pods of the Node, and delete the Machine when they are gone or the drain has timed out.

    Each reconcile checks all pods again, and evicts those that came back.
    """
    pods: tuple[PodView, ...] = value_of(context.obs.pods) or ()
    holds = _holds(context, shutdown)
    drain = drain_of(
        node,
        pods,
        context.obs.blocked,
        deadline=None if holds else shutdown.drain_deadline,
        now=context.removal_time,
        known_blocked=shutdown.blocked_by,
        returning=context.obs.returning,
    )
    if (
        not drain.remaining
        and node.unschedulable
        and node.reachable
        and (drain.volumes or context.obs.had_volumes)
    ):
        if context.obs.volumes is None:
            return ask(Part.VOLUMES)
        if isinstance(context.obs.volumes, Present):
            drain = attrs.evolve(drain, volumes=context.obs.volumes.value)
    empty = drain.done and node.unschedulable
    shutdown = attrs.evolve(
        shutdown,
        cordoned=cordoned_by_us(node, context.mark),
        remaining_pods=len(drain.remaining),
        blocked_by=drain.blocked_by,
        drained_at=(shutdown.drained_at or context.removal_time) if empty else None,
    )
    if until := agent_wait_ends(context, shutdown):
        return leaving(context, shutdown, reasons.NODE_DRAINED, WAITING_FOR_AGENT, wakes=(until,))
    if empty:
        return delete_machine(context, shutdown, capi, messages.NODE_EMPTY)
    over = shutdown.drain_deadline is not None and context.removal_time >= shutdown.drain_deadline
    if over and not holds:
        why = messages.drain_timed_out(_left_on_node(drain))
        return delete_machine(context, shutdown, capi, why, reasons.NODE_DRAIN_TIMED_OUT)
    return _evict(
        context, shutdown, capi, node, drain, reasons.NODE_DRAIN_TIMED_OUT if over else reasons.NODE_DRAINING
    )


def _evict(
    context: ReconcileContext,
    shutdown: Shutdown,
    capi: CapiMachineView,
    node: NodeView,
    drain: Drain,
    reason: str,
) -> Plan:
    message = messages.draining(
        node.name,
        _left_on_node(drain),
        protected=drain.blocked_by,
        recreated=[entry.owner for entry in drain.returning if entry.times > 1],
        volumes_unreadable=context.obs.volumes.why if isinstance(context.obs.volumes, Unknown) else None,
    )
    return leaving(
        context,
        shutdown,
        reason,
        message,
        required(*cordon(context, node)),
        # Without pods, the deletion follows soon and sets all annotations together.
        annotate(capi, SKIP_REMEDIATION) if drain.remaining else None,
        best_effort(*drain.evictions),
        wakes=(
            shutdown.drain_deadline,
            _hold_ends(context, shutdown),
            # No watch reports that a volume was detached.
            later(context.removal_time, _DETACHING) if drain.volumes else None,
        ),
        events=_blocked_events(context, drain),
        remedy=messages.HELD_AFTER_TIMEOUT if reason == reasons.NODE_DRAIN_TIMED_OUT else "",
    )


def _blocked_events(context: ReconcileContext, drain: Drain) -> tuple[Event, ...]:
    before = context.status.shutdown.blocked_by if context.status.shutdown else ()
    if not drain.blocked_by or before:
        return ()
    text = messages.drain_blocked(drain.blocked_by)
    return (Event(severity=Severity.WARNING, reason=reasons.DRAIN_BLOCKED, message=text),)


def _left_on_node(drain: Drain) -> str:
    return messages.left_on_node(
        [f"{pod.namespace}/{pod.name}" for pod in drain.remaining], len(drain.volumes)
    )


class Reachable(Enum):
    """Whether the Node can and must be drained."""

    YES = "yes"
    UNKNOWN = "unknown"
    NOTHING_THERE = "nothing there"
    CLUSTER_GONE = "cluster gone"


def node_reach(context: ReconcileContext) -> Reachable:
    """Return whether the Node can and must be drained."""
    capi = value_of(context.capi)
    cluster_gone = gone(context.obs.cluster) or (context.cluster is not None and context.cluster.deleting)
    if cluster_gone and not (capi is not None and is_elsewhere(capi, context.machine)):
        return Reachable.CLUSTER_GONE
    if isinstance(context.node, Unknown):
        return Reachable.UNKNOWN
    if isinstance(context.node, Absent):
        # If Cluster API has found a Node and we have not, we read another cluster, or our cache is incomplete.
        named = capi is not None and capi.node_name and not gone(context.node)
        return Reachable.UNKNOWN if named else Reachable.NOTHING_THERE
    # A Node whose pods are not listed yet may not be empty.
    return Reachable.YES if isinstance(context.obs.pods, Present) else Reachable.UNKNOWN
