"""Stop the work on a host whose owner waits: cordon its Node, and delete the pods.

This needs only the child cluster, and no stored status: the kill switch and the request on the Node are durable. So if the removal
has not done it within `HEAD_START`, the controller does it apart from the removal, whatever that waits for.
"""

from typing import Final

from fivespot.core.api.scheduled_machine import Decider, Manner
from fivespot.core.decision.actions import Group
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.down.common import cordon
from fivespot.core.decision.drain import forced_deletions
from fivespot.core.decision.knowledge import gone, value_of
from fivespot.core.decision.leftovers import orphaned_node
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plan import best_effort

HEAD_START: Final = 1.0
"""Seconds."""


def node_to_stop(context: ReconcileContext) -> NodeView | None:
    """Return the Node on which no work may run any more; None if there is none, or if it may be a user's."""
    if context.joined is not None:
        return (
            context.joined
            if context.target.manner is Manner.NOW or context.target.decider is Decider.RECLAIM
            else None
        )
    # A Machine that is only missing in the cache may have been taken over.
    left = value_of(context.obs.last_node) if gone(context.capi) else None
    ours = (
        left is not None
        and orphaned_node.is_ours(context, left)
        and orphaned_node.is_wanted_back(context, left)
    )
    return left if ours else None


def stop_work(context: ReconcileContext, node: NodeView) -> Group:
    """Return the actions that are still missing. A refused cordon does not save the pods."""
    pods = value_of(context.obs.pods)
    return best_effort(
        *cordon(context, node),
        *forced_deletions(node, pods or (), context.obs.returning, context.removal_time),
    )
