"""The borrowers' pods that only the host's reset ends, because their Machine is deleted first (ADR/0079).

A forced deletion removes a pod from each list at once, so the controller remembers its own deletions. The
Warning needs no read and no stored status, and so delays no removal.
"""

import math
from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.decision.actions import Action, AnnotateMachine, Delete, DeletePod, Event, Role
from fivespot.core.decision.knowledge import Absent, Known, Present, value_of
from fivespot.core.decision.node.drain import has_to_go
from fivespot.core.decision.observation import Observation, PodView
from fivespot.core.names import EXCLUDE_NODE_DRAINING
from fivespot.core.reconcile.urgency import leaves_without_drain
from fivespot.core.texts.phrases import join_first_names

_ENOUGH_OF_THE_WAIT: Final = 0.9
"""The share of `pod_stop_wait` that a kubelet needs. The rest allows for a deletion that is seen late."""
_MAX_NAMES: Final = 5


@attrs.define
class _Deletion:
    request: DeletePod
    accepted_at: float = math.inf


@attrs.define
class LeavingPods:
    """What the controller knows of a Node's pods during one removal. Times are monotonic."""

    _listed: Mapping[str, PodView] = attrs.field(factory=dict)
    _deletions: dict[str, _Deletion] = attrs.field(factory=dict)
    _left: frozenset[str] | None = None
    """The pods that the last attempt to delete the Machine has left; None before the first."""
    _is_reported: bool = False

    def note_list(self, pods: Known[tuple[PodView, ...]], now: float) -> None:
        """Remember the last list. It also confirms the deletions whose response is missing."""
        if isinstance(pods, Present):
            self._listed = {pod.uid: pod for pod in pods.value}
            running = {pod.uid for pod in pods.value if not pod.deleting}
            self.note_accepted(dict.fromkeys(self._deletions.keys() - running, now))

    def note_sent(self, actions: Iterable[Action]) -> None:
        """Remember the deletions of pods among these actions."""
        for action in actions:
            if isinstance(action, DeletePod):
                self._deletions.setdefault(action.uid, _Deletion(action))

    def note_accepted(self, times: Mapping[str, float]) -> None:
        """Remember when the cluster has accepted deletions, by the pod's uid."""
        for uid, at in times.items():
            if (deletion := self._deletions.get(uid)) is not None:
                deletion.accepted_at = min(deletion.accepted_at, at)

    def note_machine_deletion(self, obs: Observation, now: float, pod_stop_wait: timedelta) -> None:
        """Remember which pods may run on if the Machine is deleted now."""
        node = value_of(obs.node)
        has_kubelet = node is None or node.reachable
        in_time = now - _ENOUGH_OF_THE_WAIT * pod_stop_wait.total_seconds()
        left = {pod.key for pod in self._listed.values() if self._runs_on(pod, has_kubelet=has_kubelet)}
        for uid, deletion in self._deletions.items():
            # With a grace period, only its kubelet removes a pod from the list.
            has_ended = (
                self._listed[uid].finished if uid in self._listed else deletion.request.grace_seconds > 0
            )
            had_time = has_kubelet and deletion.accepted_at <= in_time
            if not (has_ended or had_time):
                left.add(f"{deletion.request.namespace}/{deletion.request.name}")
        self._left = frozenset(left)

    def _runs_on(self, pod: PodView, *, has_kubelet: bool) -> bool:
        if not has_to_go(pod) or pod.kept_by_finalizer:
            return False
        return not (pod.forced and has_kubelet) if pod.deleting else pod.uid not in self._deletions

    def due_warning(self, obs: Observation, now: float, pod_stop_wait: timedelta) -> Event | None:
        """Return the Warning for a deletion that only `obs` shows: another client's, or an unanswered one."""
        capi = value_of(obs.capi_machine)
        is_deleting = capi is not None and capi.metadata.deleting
        cluster = value_of(obs.cluster)
        # Cluster API drains no Node of a Cluster that is being deleted.
        skips_drain = (capi and leaves_without_drain(capi)) or (is_deleting and cluster and cluster.deleting)
        if self._left is None and skips_drain and self._listed:
            self.note_machine_deletion(obs, now, pod_stop_wait)
        return self.take_warning() if is_deleting or isinstance(obs.capi_machine, Absent) else None

    def take_warning(self) -> Event | None:
        """Return the one Warning of this removal, now that its Machine is deleted; None if it needs none."""
        if self._left is None or self._is_reported:
            return None
        self._is_reported = True
        text = "the Machine is deleted, and these pods may run until the host is reset"
        return (
            Event(reasons.PODS_LEFT_TO_RESET, f"{text}: {join_first_names(self._left, _MAX_NAMES)}")
            if self._left
            else None
        )


def begins_reset(obs: Observation, actions: Iterable[Action]) -> bool:
    """Whether the actions delete the Machine, or end Cluster API's own drain of a deleted one."""
    capi = value_of(obs.capi_machine)
    if capi is not None and capi.metadata.deleting:
        return any(
            isinstance(it, AnnotateMachine) and it.annotations.get(EXCLUDE_NODE_DRAINING) for it in actions
        )
    return any(isinstance(it, Delete) and it.role is Role.MACHINE for it in actions)
