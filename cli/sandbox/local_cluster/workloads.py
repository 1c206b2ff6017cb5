"""Stand-ins for the controllers that pods need: the scheduler, the disruption and the node controller.

They change the store of the API server directly, because they exist only where that is in this process.
"""

import asyncio
import math
from collections import Counter, deque
from collections.abc import Iterable
from typing import Any, Final

from fivespot.cli.sandbox.apiserver.errors import Object
from fivespot.cli.sandbox.apiserver.evicting import is_ready
from fivespot.cli.sandbox.apiserver.kinds import BUDGET, NODE, POD
from fivespot.cli.sandbox.apiserver.selectors import matches_label_selector
from fivespot.cli.sandbox.apiserver.store import Key, ObjectStore, Revision
from fivespot.core.kubernetes.tolerations import toleration_for
from fivespot.core.names import NOT_READY_TAINT

EVENTS: Final = "events.events.k8s.io"
_EVENTS_KEPT: Final = 5_000
_ENDED: Final = ("Succeeded", "Failed")


class Workloads:
    """Binds new pods to Ready Nodes, deletes those of deleted Nodes, and updates disruption budgets.

    It also deletes the oldest Events, so that they do not fill the memory. A real API server does so after an
    hour.
    """

    def __init__(self, store: ObjectStore) -> None:
        self._store = store
        self._is_pass_scheduled = False
        self._events: deque[Key] = deque()
        store.listen(self._changed)

    def _changed(self, change: Revision) -> None:
        """Only schedule the work, because the store calls this in the middle of a write."""
        if change.resource == EVENTS and change.old is None:
            self._events.append(change.key)
            if len(self._events) > _EVENTS_KEPT:
                asyncio.get_running_loop().call_soon(self._delete_event, self._events.popleft())
        if change.resource in (POD.label, NODE.label, BUDGET.label) and not self._is_pass_scheduled:
            self._is_pass_scheduled = True
            asyncio.get_running_loop().call_soon(self._run_pass)

    def _delete_event(self, event: Key) -> None:
        if self._store.get(EVENTS, event) is not None:
            self._store.remove(EVENTS, event)

    def _run_pass(self) -> None:
        self._is_pass_scheduled = False
        nodes = {
            name: self._untaint_if_ready(name, node) for (_, name), node in self._store.items(NODE.label)
        }
        self._place_pods(nodes)
        self._update_budgets()

    def _untaint_if_ready(self, name: str, node: Object) -> Object:
        """Remove the not-ready taint from a Ready Node. Return the Node as it is stored now."""
        taints = node["spec"].get("taints") or []
        other_taints = [taint for taint in taints if taint["key"] != NOT_READY_TAINT]
        if not is_ready(node) or other_taints == taints:
            return node
        spec = {**node["spec"], "taints": other_taints}
        return self._store.put(NODE.label, ("", name), {**node, "spec": spec})

    def _update_budgets(self) -> None:
        pods = self._store.items(POD.label)
        for key, budget in self._store.items(BUDGET.label):
            namespace, _ = key
            pods_in_namespace = (pod for (pod_namespace, _), pod in pods if pod_namespace == namespace)
            status = {**budget["status"], **_budget_status(budget, pods_in_namespace)}
            if status != budget["status"]:
                self._store.put(BUDGET.label, key, {**budget, "status": status})

    def _place_pods(self, nodes: dict[str, Object]) -> None:
        """Bind each unbound pod to the fitting Ready Node with the fewest pods. Delete pods of gone Nodes."""
        pods = self._store.items(POD.label)
        pods_per_node = Counter(pod["spec"].get("nodeName") for _, pod in pods)
        for key, pod in pods:
            bound_node = pod["spec"].get("nodeName")
            if bound_node:
                if bound_node not in nodes:
                    self._store.remove(POD.label, key)
                continue
            fitting = [name for name, node in nodes.items() if is_ready(node) and _fits(pod, node)]
            if fitting and not pod["metadata"].get("deletionTimestamp"):
                name = min(fitting, key=lambda name: (pods_per_node[name], name))
                pods_per_node[name] += 1
                self._store.put(POD.label, key, {**pod, "spec": {**pod["spec"], "nodeName": name}})


def _fits(pod: Object, node: Object) -> bool:
    spec = pod["spec"]
    labels = node["metadata"].get("labels") or {}
    taints = [taint for taint in node["spec"].get("taints") or [] if taint["effect"] != "PreferNoSchedule"]
    if node["spec"].get("unschedulable"):
        return False
    node_selector = spec.get("nodeSelector") or {}
    has_selected_labels = node_selector.items() <= labels.items()
    return has_selected_labels and all(_is_tolerated(taint, spec) for taint in taints)


def _is_tolerated(taint: Object, pod_spec: Object) -> bool:
    tolerations = pod_spec.get("tolerations") or []
    return toleration_for(tolerations, taint["key"], taint.get("value", ""), taint["effect"]) is not None


def _budget_status(budget: Object, pods: Iterable[Object]) -> Object:
    """Return the numbers in the status of a disruption budget."""
    spec = budget["spec"]
    selected = [
        pod
        for pod in pods
        if matches_label_selector(spec.get("selector"), pod) and pod["status"].get("phase") not in _ENDED
    ]
    expected = len(selected)
    healthy = sum(is_ready(pod) and not pod["metadata"].get("deletionTimestamp") for pod in selected)
    if (max_unavailable := spec.get("maxUnavailable")) is not None:
        desired = expected - _pod_count(max_unavailable, expected)
    else:
        desired = _pod_count(spec.get("minAvailable", 1), expected)
    return {
        "expectedPods": expected,
        "currentHealthy": healthy,
        "desiredHealthy": max(0, desired),
        "disruptionsAllowed": max(0, healthy - max(0, desired)),
        "observedGeneration": budget["metadata"]["generation"],
    }


def _pod_count(value: Any, total: int) -> int:
    """Return a number of pods that is written as a number or as a percentage."""
    return math.ceil(int(value.rstrip("%")) * total / 100) if isinstance(value, str) else int(value)
