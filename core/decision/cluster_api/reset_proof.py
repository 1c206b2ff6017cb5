"""The proof that a reset has failed: a Node that was created after the infrastructure object was gone.

Only a running kubelet registers a Node, and the provider lets its object go only after its one try to reset
the host. An earlier Node proves nothing: the reset may have followed it. No object records when another was
deleted, so the controller remembers since when it has missed the infrastructure object.
"""

from datetime import datetime, timedelta

from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.leftovers.orphaned_node import is_left_behind
from fivespot.core.decision.knowledge import Absent, Present, value_of
from fivespot.core.decision.observation import InfrastructureGone, NodeView, Observation
from fivespot.core.times.instant import add_clamped


def infrastructure_gone(
    known: InfrastructureGone | None, obs: Observation, now: datetime, *, has_written_status: bool
) -> InfrastructureGone | None:
    """Return the next `Observation.infrastructure_gone`, from the last one."""
    if isinstance(obs.infrastructure, Present) or obs.machine.intent.node_name:
        return None
    if known is not None or not isinstance(obs.infrastructure, Absent):
        return known
    stored_at = obs.machine.status_stored_at
    if stored_at is not None and obs.machine.status.infrastructure_ref is None and not has_written_status:
        # An earlier controller has seen the object go. The API server's times are rounded down to seconds.
        return InfrastructureGone(add_clamped(stored_at, timedelta(seconds=1)))
    nodes = (value_of(obs.node), value_of(obs.last_node), *obs.unclaimed_nodes)
    return InfrastructureGone(now.replace(microsecond=0), tuple(node.uid for node in nodes if node))


def node_registered_after_reset(context: CapiContext) -> NodeView | None:
    """Return the Node that proves a failed reset; None without one."""
    gone = context.obs.infrastructure_gone
    if gone is None:
        return None
    if context.machine_is_proven_gone:
        node = value_of(context.obs.last_node)
        node = node if node is not None and is_left_behind(context, node) else None
    else:
        node = None if context.may_keep_host else context.joined_node
    if node is None or node.created_at is None or node.uid in gone.earlier_nodes:
        return None
    last = context.status.last_node
    is_node_of_loan = last is not None and last.uid == node.uid
    return node if node.created_at >= gone.since and not is_node_of_loan else None
