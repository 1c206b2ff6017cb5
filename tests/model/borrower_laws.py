"""Laws about the borrower's pods and volumes, and the hours that a Node promises.

Each returns whether it is broken. Like `rules.py`, they know the world and its history.
"""

from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Final

from fivespot.core.decision import actions as act
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.observation import NodeView
from fivespot.core.names import (
    EXCLUDE_NODE_DRAINING,
    EXCLUDE_VOLUME_DETACH,
    HOURS_BY_STAYS_LABEL,
    HOURS_LEFT_LABEL,
)
from tests.model import model
from tests.model.effects import node_of

if TYPE_CHECKING:
    from tests.model.life import Life

UNMOUNT: Final = timedelta(seconds=30)
_FORCE: Final = (
    act.PodEndCause.RECLAIM,
    act.PodEndCause.KILL_SWITCH,
    act.PodEndCause.DRAIN_TIMEOUT,
    act.PodEndCause.HOST_STOPS,
)
"""The causes of deletions. All others are causes of evictions, unless the Cluster is deleted."""


# The author learns why


def every_ended_pod_has_its_true_cause(life: Life, action: act.Action) -> bool:
    if not isinstance(action, act.EvictPod | act.DeletePod):
        return False
    why = action.why
    if why is None and any(pod.uid == action.uid and pod.deleting for pod in life.fake.pods):
        return (
            life.fake.node.reachable and not life.cache
        )  # only a sleeping desk needs a shorter grace period
    if why is None or why.about.uid != action.uid:
        return True
    cluster, deletes = value_of(life.fake.cluster), isinstance(action, act.DeletePod)
    if deletes and why.cause is act.PodEndCause.OPERATOR:
        return action.grace_seconds < 1 or (cluster is not None and not cluster.deleting)
    if (why.cause in _FORCE) != deletes:
        return True
    if why.cause is act.PodEndCause.DRAIN_TIMEOUT and action.grace_seconds < 1:
        return True  # a successor could run beside the pod
    return why.cause not in life.history.causes


def no_author_learns_the_owners_program(_life: Life, action: act.Action) -> bool:
    why = getattr(action, "why", None)
    return why is not None and any(word in why.message for word in model.REQUEST_REASON.split(": "))


# A Node promises no more than it has


def _leaves_at(life: Life) -> datetime | None:
    """Return when the machine stops being wanted, by all that was announced; None for no known end."""
    if life.wanted != "Active" or not life.lent:
        return life.now
    # An unreadable provider has no other end than the last one that was read.
    end = life.ends_at if life.says in model.RESOLVED else life.view.status.next_cleanup
    if (override := life.override) is None:
        return end
    if override.until is None or (end is None and life.says != "inactive"):
        return None
    return override.until if end is None else max(end, override.until)


def no_node_promises_more_hours_than_it_has(life: Life) -> bool:
    node, capi = life.fake.node, life.fake.capi
    if node is None or node.unschedulable or HOURS_LEFT_LABEL not in node.labels:
        return False
    if not life.sees_everything or life.memory.failure is not None:
        return False
    if life.plain and not life.may_touch_node:
        return False
    if capi is not None and capi.metadata.deleting and not life.paused:
        return False  # Cluster API is about to cordon or delete the Node
    end, promised = _leaves_at(life), timedelta(hours=int(node.labels[HOURS_LEFT_LABEL]))
    return end is not None and promised > max(end - life.now, timedelta())


def the_labels_of_hours_agree(life: Life) -> bool:
    labels = life.fake.node.labels if life.fake.node is not None else {}
    hours = int(labels.get(HOURS_LEFT_LABEL, 0))
    return any((name in labels) != (hours >= least) for name, least in HOURS_BY_STAYS_LABEL.items())


# A kubelet reports its unmounts


def _unmounts(life: Life, node: NodeView | None) -> bool:
    """Return whether the kubelet may still report that it has unmounted a volume."""
    if node is None or not node.reachable or not node.volumes_attached:
        return False
    since = life.history.deleted_at
    return since is None or abs(life.now - since) < UNMOUNT


def no_node_is_deleted_before_its_unmounts(life: Life, action: act.Action) -> bool:
    if not isinstance(action, act.DeleteNode) or not _unmounts(life, node_of(life, action)):
        return False
    return life.fake.capi is not None or act.PodEndCause.DRAIN_TIMEOUT not in life.history.causes


def no_kubelet_is_given_up_before_its_unmounts(life: Life, action: act.Action) -> bool:
    gives_up = isinstance(action, act.AnnotateMachine) and action.annotations.get(EXCLUDE_VOLUME_DETACH)
    return bool(gives_up) and life.sees_everything and _unmounts(life, life.fake.node)


def no_volume_keeps_the_host_longer(life: Life) -> bool:
    """Without the annotation, Cluster API does not stop waiting for volumes. In a pause, it does nothing."""
    capi, node = life.fake.capi, life.fake.node
    if capi is None or not capi.metadata.deleting or node is None or not node.volumes_attached:
        return False
    marks = capi.metadata.annotations
    if EXCLUDE_VOLUME_DETACH in marks or EXCLUDE_NODE_DRAINING not in marks:
        return False  # without the latter, Cluster API has a drain of its own
    if life.paused or not life.sees_objects or life.memory.failure is not None:
        return False
    due = capi.metadata.deleting_since + UNMOUNT
    return not (_unmounts(life, node) and life.wake is not None and life.wake <= due)


OF_ACTIONS: Final = (
    every_ended_pod_has_its_true_cause,
    no_author_learns_the_owners_program,
    no_node_is_deleted_before_its_unmounts,
    no_kubelet_is_given_up_before_its_unmounts,
)
AT_REST: Final = (
    no_node_promises_more_hours_than_it_has,
    the_labels_of_hours_agree,
    no_volume_keeps_the_host_longer,
)
