"""The states of a plain Node, as the laws see them. The controller has its own functions."""

from typing import Final

from fivespot.core import names
from fivespot.core.decision import actions as act
from fivespot.core.decision.observation import FoundTaint, NodeView, PodView

NODE: Final = "desk-7"
NAMESPACE: Final = "desks"
CLOSED: Final = FoundTaint(key=names.CLOSED_TAINT, effect="NoSchedule")
CONTROL_PLANE: Final = "node-role.kubernetes.io/control-plane"
RIVAL: Final = f"{NAMESPACE}/rival"
"""Another machine that names the same Node."""
ADMINISTRATORS: Final = FoundTaint(key="example.com/desk", effect="NoSchedule")
"""A taint that 5-Spot has not set."""


def registered(uid: str = "uid-node", *, closed: bool = True, consent: bool = True) -> NodeView:
    """Return a Node that no machine has touched yet."""
    return NodeView(
        name=NODE,
        uid=uid,
        resource_version="1",
        ready=True,
        taints=(ADMINISTRATORS, CLOSED) if closed else (ADMINISTRATORS,),
        labels={names.CONSENT: NAMESPACE} if consent else {},
    )


def is_open(node: NodeView | None) -> bool:
    return node is not None and CLOSED not in node.taints


def is_closed(node: NodeView | None) -> bool:
    return node is not None and CLOSED in node.taints and names.LENT_SINCE not in node.annotations


def may_touch(node: NodeView | None) -> bool:
    """Whether the Node exists, consents, and belongs to nothing else."""
    if node is None or CONTROL_PLANE in node.labels or names.NODE_MACHINE in node.annotations:
        return False
    return node.labels.get(names.CONSENT) == NAMESPACE and node.annotations.get(names.CLAIMED_BY) != RIVAL


def is_lent(node: NodeView | None) -> bool:
    return may_touch(node) and not is_closed(node)


def works(pod: PodView) -> bool:
    """Whether a pod runs, and 5-Spot could end it."""
    return not (pod.daemon or pod.deleting)


def begins_loan(action: act.Action) -> bool:
    return isinstance(action, act.ChangeNode) and action.step is act.NodeStep.LEND


def ends_loan(action: act.Action) -> bool:
    return isinstance(action, act.ChangeNode) and action.annotations.get(names.LENT_SINCE, "") is None


def opens(node: NodeView, action: act.Action) -> bool:
    """Whether an action removes our taint."""
    taints = getattr(action, "taints", None)
    return taints is not None and CLOSED in node.taints and CLOSED not in taints
