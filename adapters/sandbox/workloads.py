"""Stand-ins for the controllers that pods need: the scheduler, the disruption and the node controller.

They change the store of the API server directly, because they exist only where that is in this process.
"""

from __future__ import annotations

import asyncio
import math
from collections import Counter, deque
from collections.abc import Iterable
from typing import Any, Final

from fivespot.adapters.apiserver.errors import Object
from fivespot.adapters.apiserver.evicting import is_ready
from fivespot.adapters.apiserver.kinds import BUDGET, NODE, POD
from fivespot.adapters.apiserver.selectors import matches_label_selector
from fivespot.adapters.apiserver.store import Key, ObjectStore, Revision

_NOT_READY: Final = "node.kubernetes.io/not-ready"
EVENTS: Final = "events.events.k8s.io"
_EVENTS_KEPT: Final = 5_000
_ENDED: Final = ("Succeeded", "Failed")


class Workloads:
    """Binds new pods to Ready Nodes, deletes those of deleted Nodes, and updates disruption budgets.

    It also deletes the oldest Events, as the API server does after an hour.
    """

    def __init__(self, store: ObjectStore) -> None:
        """Listen to the store's changes, to act as the scheduler, the node and the disruption controller.

        `_planned` says that a pass is scheduled. `_events` has the keys of the Events, oldest first.
        """
        self._store = store
        self._planned = False
        self._events: deque[Key] = deque()
        store.listen(self._changed)

    def _changed(self, change: Revision) -> None:
        """Schedule one pass over pods, Nodes and disruption budgets after one of them has changed.

        A new Event beyond the limit schedules the deletion of the oldest one. Both run later, because the
        store calls this in the middle of a write.
        """
        if change.resource == EVENTS and change.old is None:
            self._events.append(change.key)
            if len(self._events) > _EVENTS_KEPT:
                asyncio.get_running_loop().call_soon(self._forget, self._events.popleft())
        if change.resource in (POD.label, NODE.label, BUDGET.label) and not self._planned:
            self._planned = True
            asyncio.get_running_loop().call_soon(self._settle)

    def _forget(self, event: Key) -> None:
        """Delete an old Event if it still exists, so that Events do not fill the sandbox's memory."""
        if self._store.get(EVENTS, event) is not None:
            self._store.remove(EVENTS, event)

    def _settle(self) -> None:
        """Remove the not-ready taint from Ready Nodes, schedule pods, and update the disruption budgets."""
        self._planned = False
        nodes = {key[1]: node for key, node in self._store.items(NODE.label)}
        for name, node in nodes.items():
            taints = node["spec"].get("taints") or []
            left = [taint for taint in taints if taint["key"] != _NOT_READY]
            if is_ready(node) and left != taints:
                spec = {**node["spec"], "taints": left}
                nodes[name] = self._store.put(NODE.label, ("", name), {**node, "spec": spec})
        self._place_pods(nodes)
        pods = [(key[0], pod) for key, pod in self._store.items(POD.label)]
        for key, budget in self._store.items(BUDGET.label):
            status = {**budget["status"], **_counts(budget, (pod for home, pod in pods if home == key[0]))}
            if status != budget["status"]:
                self._store.put(BUDGET.label, key, {**budget, "status": status})

    def _place_pods(self, nodes: dict[str, Object]) -> None:
        """Bind each unbound pod to the fitting Ready Node with the fewest pods. Delete pods of gone Nodes."""
        pods = self._store.items(POD.label)
        load = Counter(pod["spec"].get("nodeName") for _, pod in pods)
        for key, pod in pods:
            bound = pod["spec"].get("nodeName")
            if bound:
                if bound not in nodes:
                    self._store.remove(POD.label, key)
                continue
            fitting = [name for name, node in nodes.items() if is_ready(node) and _fits(pod, node)]
            if fitting and not pod["metadata"].get("deletionTimestamp"):
                name = min(fitting, key=lambda name: (load[name], name))
                load[name] += 1
                self._store.put(POD.label, key, {**pod, "spec": {**pod["spec"], "nodeName": name}})


def _fits(pod: Object, node: Object) -> bool:
    """Whether a Node takes new pods, has the labels that the pod selects, and only taints it tolerates."""
    spec = pod["spec"]
    labels = node["metadata"].get("labels") or {}
    taints = [taint for taint in node["spec"].get("taints") or [] if taint["effect"] != "PreferNoSchedule"]
    return (
        not node["spec"].get("unschedulable")
        and (spec.get("nodeSelector") or {}).items() <= labels.items()
        and all(any(_tolerates(entry, taint) for entry in spec.get("tolerations") or []) for taint in taints)
    )


def _tolerates(toleration: Object, taint: Object) -> bool:
    same = toleration.get("operator") == "Exists" or toleration.get("value", "") == taint.get("value", "")
    return same and all(not toleration.get(key) or toleration[key] == taint[key] for key in ("key", "effect"))


def _counts(budget: Object, pods: Iterable[Object]) -> Object:
    """Return the numbers in the status of a disruption budget."""
    spec = budget["spec"]
    selected = [
        pod
        for pod in pods
        if matches_label_selector(spec.get("selector"), pod) and pod["status"].get("phase") not in _ENDED
    ]
    expected = len(selected)
    healthy = sum(is_ready(pod) and not pod["metadata"].get("deletionTimestamp") for pod in selected)
    if (most := spec.get("maxUnavailable")) is not None:
        desired = expected - _share(most, expected)
    else:
        desired = _share(spec.get("minAvailable", 1), expected)
    return {
        "expectedPods": expected,
        "currentHealthy": healthy,
        "desiredHealthy": max(0, desired),
        "disruptionsAllowed": max(0, healthy - max(0, desired)),
        "observedGeneration": budget["metadata"]["generation"],
    }


def _share(value: Any, of: int) -> int:
    """Return a number of pods that is written as a number or as a percentage."""
    return math.ceil(int(value.rstrip("%")) * of / 100) if isinstance(value, str) else int(value)
