"""The states of a plain Node, as the laws see them. The controller has its own functions."""

from collections.abc import Iterable
from typing import Final

from fivespot.core import names
from fivespot.core.api.machine_status import ScheduledMachineStatus
from fivespot.core.decision import actions as act
from fivespot.core.decision.observation import FoundTaint, NodeView, PodView
from fivespot.core.protocol.keys import NodeStep

NODE: Final = "desk-7"
NAMESPACE: Final = "desks"
CLOSED: Final = FoundTaint(key=names.CLOSED_TAINT, effect="NoSchedule")
CONTROL_PLANE: Final = "node-role.kubernetes.io/control-plane"
RIVAL: Final = f"{NAMESPACE}/rival"
"""Another machine that names the same Node."""
OTHERS: Final = "labs"
"""Another namespace."""
COMPUTER: Final = "uuid-desk"
"""The system UUID of the desk."""
OUT_OF_SERVICE: Final = FoundTaint(key="node.kubernetes.io/out-of-service", value="off", effect="NoExecute")
ADMINISTRATORS: Final = FoundTaint(key="example.com/desk", effect="NoSchedule")
"""A taint that 5-Spot has not set."""


def registered(
    uid: str = "uid-node", *, closed: bool = True, consent: bool = True, computer: str = COMPUTER
) -> NodeView:
    """Return a Node that no machine has touched yet."""
    return NodeView(
        name=NODE,
        uid=uid,
        resource_version="1",
        system_uuid=computer,
        ready=True,
        taints=(ADMINISTRATORS, CLOSED) if closed else (ADMINISTRATORS,),
        labels={names.CONSENT_LABEL: NAMESPACE} if consent else {},
    )


def is_open(node: NodeView | None) -> bool:
    return node is not None and CLOSED not in node.taints


def is_closed(node: NodeView | None) -> bool:
    return node is not None and CLOSED in node.taints and names.LENT_SINCE not in node.annotations


def is_stripped(node: NodeView | None) -> bool:
    """Whether another program has removed our taint from a claimed Node that was not lent."""
    return (
        is_open(node)
        and names.CLAIMED_BY_ANNOTATION in node.annotations
        and names.LENT_SINCE not in node.annotations
    )


def is_asked_back(node: NodeView) -> bool:
    return names.RECLAIM_REQUESTED in node.annotations


def _is_out_of_bounds(node: NodeView | None) -> bool:
    return node is None or CONTROL_PLANE in node.labels or names.NODE_MACHINE_ANNOTATION in node.annotations


def may_lend(node: NodeView | None) -> bool:
    """Whether the Node exists, consents, and belongs to nothing else."""
    if _is_out_of_bounds(node):
        return False
    return (
        node.labels.get(names.CONSENT_LABEL) == NAMESPACE
        and node.annotations.get(names.CLAIMED_BY_ANNOTATION) != RIVAL
    )


def has_just_returned(node: NodeView | None, status: ScheduledMachineStatus) -> bool:
    """Whether the computer that status records has a new Node, without a label and without a claim."""
    return _is_successor(node, status) and names.CLAIMED_BY_ANNOTATION not in node.annotations


def _is_successor(node: NodeView | None, status: ScheduledMachineStatus) -> bool:
    last = status.last_node
    if _is_out_of_bounds(node) or names.CONSENT_LABEL in node.labels or last is None:
        return False
    return last.uid != node.uid and last.system_uuid == node.system_uuid


def must_finish(node: NodeView | None, status: ScheduledMachineStatus) -> bool:
    """Whether the computer that status records has lost its consent during a loan, or with its Node."""
    if _is_out_of_bounds(node) or node.labels.get(names.CONSENT_LABEL) == NAMESPACE:
        return False
    claim = node.annotations.get(names.CLAIMED_BY_ANNOTATION, "")
    is_ours = claim.startswith(f"{NAMESPACE}/") and claim != RIVAL
    is_recorded = status.last_node is not None and status.last_node.uid == node.uid
    has_loan = is_ours and names.LENT_SINCE in node.annotations
    return has_just_returned(node, status) or (has_loan and (is_recorded or _is_successor(node, status)))


def may_touch(node: NodeView | None, status: ScheduledMachineStatus) -> bool:
    return may_lend(node) or must_finish(node, status)


def is_lent(node: NodeView | None, status: ScheduledMachineStatus) -> bool:
    is_back = (is_closed(node) or is_stripped(node)) and not has_just_returned(node, status)
    return may_touch(node, status) and not is_back


def works(pod: PodView) -> bool:
    """Whether a pod runs, and 5-Spot could end it."""
    return not (pod.daemon or pod.deleting)


def ended_by(pods: Iterable[PodView], action: act.Action) -> PodView | None:
    """Return the running pod that an action ends. One that terminates already can only be hurried."""
    uid = action.uid if isinstance(action, act.EvictPod | act.DeletePod) else None
    return next((pod for pod in pods if pod.uid == uid and not pod.deleting), None)


def begins_loan(action: act.Action) -> bool:
    return isinstance(action, act.ChangeNode) and action.step is NodeStep.LEND


def only_tells_of_pods(action: act.Action) -> bool:
    """Whether an action changes `has-pods`, and at most removes a request with it."""
    if not isinstance(action, act.ChangeNode) or action.step is not NodeStep.CLAIM or action.labels:
        return False
    return action.annotations.keys() - act.REQUEST_REMOVAL_PATCH.keys() == {names.HAS_PODS_ANNOTATION}


def records_loan(action: act.Action) -> bool:
    """Whether an action writes the annotation or the label of a loan."""
    marks = {**getattr(action, "annotations", {}), **getattr(action, "labels", {})}
    return any(marks.get(key) is not None for key in (names.LENT_SINCE, names.LENT_LABEL_AND_TAINT))


def ends_loan(action: act.Action) -> bool:
    return isinstance(action, act.ChangeNode) and action.annotations.get(names.LENT_SINCE, "") is None


def opens(node: NodeView | None, action: act.Action) -> bool:
    """Whether an action removes our taint."""
    taints = getattr(action, "taints", None)
    return taints is not None and node is not None and CLOSED in node.taints and CLOSED not in taints


def host_stops(node: NodeView | None) -> bool:
    """Whether the agent has announced a suspend or a shutdown. This holds for both ways."""
    return node is not None and "host-stops" in node.annotations.get(names.AGENT_HEARTBEAT, "").split()
