"""The further laws of `spec.node`, checked from outside. No reset cleans a plain Node, so its pods count.

| law     | statement                                                                             |
| ------- | ------------------------------------------------------------------------------------- |
| goal    | a Node without a fault is open if it is wanted, and else closed and empty             |
| proof   | only the kubelet ends a pod; no loan and no machine leaves a pod with time to run     |
| truth   | status is healthy only if the Node is; it names each pod, and blames none wrongly     |
| subject | a deadline belongs to its pod, and a Node that was let go to its administrator        |
| peace   | a controller that heeds a cordon loses its pod once; a stripped taint has its Warning |
"""

import asyncio
from collections import Counter

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.core.names import CLAIMED_BY_ANNOTATION, FINALIZER
from tests.faults.seeded.night import ALL, DRAIN, SHUTDOWN, Night
from tests.faults.seeded.office import annotations_of
from tests.faults.seeded.referee import SLACK, SOON, Referee, seconds_of
from tests.support.site.plain_node import CLOSED, PlainNode, ends_a_loan
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import MACHINES

OUT_OF_SERVICE = {"key": "node.kubernetes.io/out-of-service", "value": "nodeshutdown", "effect": "NoExecute"}
_AT_ONCE = 2.5
"""Seconds in which a pod that arrives under a hold or a kill switch is deleted, however often it returns."""


class PlainNodeLaws:
    """Watches the plain Nodes of a night, and reports to its referee."""

    def __init__(self, night: Night, referee: Referee) -> None:
        self._night, self._here, self._referee = night, night.here, referee
        self._arrivals: dict[str, float] = {}
        """When each pod has arrived on a closed Node."""
        self._innocent: set[str] = set()
        """The pods that were terminating at the end of their loan."""
        self._ended: Counter[str] = Counter()
        """How many pods with an owner each Node has lost since it was last wanted."""
        for server in (self._here.management, self._here.child):
            server.world.store.listen(self._changed)

    # What must happen in time

    def check(self) -> None:
        """Check the laws that have a time limit. Call this once in each tick."""
        night, lasts = self._night, self._referee.lasts
        for name, node in night.plain.items():
            lasts(f"{name} is silent", holds=node.is_silent)
            lasts(f"{name} is out of service", holds=OUT_OF_SERVICE in _taints(node.body))
            lasts(f"{name} is let go", holds=self._is_let_go(node))
            for pod in night.pods_on(name):
                lasts(f"{_name(pod)} exists", holds=True)
            machine = self._here.get(MACHINES, name)
            if machine and not is_let_go(machine):
                self._check_goal(node, wanted=night.is_wanted(machine))
                if night.is_in_reach(name, machine) and not night.is_cut_off(machine):
                    self._check_truth(node, machine)

    def _check_goal(self, node: PlainNode, *, wanted: bool) -> None:
        name, at_goal, limit = node.name, node.is_at(wanted=wanted), self._referee.limit
        healthy = not (self._night.faulty[name] or self._night.faulty[ALL])
        limit(f"goal: {name} misses its goal", SHUTDOWN + SOON, wrong=healthy and not at_goal)
        untrue = node.untrue() if healthy and at_goal else ""
        limit(f"truth: the status of {name} has {untrue}", SOON, wrong=bool(untrue))
        for pod in () if node.is_lent else self._pods(node):
            stays = is_running(pod) or (node.is_silent and not _is_forced(pod))
            limit(f"goal: pod {_name(pod)} stays on a closed Node", DRAIN + SOON, wrong=stays)
        if wanted:
            self._ended.pop(name, None)

    def _check_truth(self, node: PlainNode, machine: Object) -> None:
        name, limit, status = node.name, self._referee.limit, machine.get("status", {})
        as_wanted = self._here.condition("AsWanted", name)
        if OUT_OF_SERVICE in _taints(node.body) and not node.is_silent:
            # AsWanted has room for one fault only.
            report = self._here.condition("NodeUndisturbed", name).get("message", "")
            told = as_wanted.get("status") == "False" and OUT_OF_SERVICE["key"] in report
            limit(f"truth: {name} does not report that it is out of service", SOON, wrong=not told)
        if node.is_lent:
            return
        named = self._here.condition("NodeUndisturbed", name).get("message", "")
        for pod in map(_name, self._pods(node)):
            hidden = as_wanted.get("status") == "True" or pod not in named
            limit(f"truth: status hides pod {pod} on a closed Node", SOON, wrong=hidden)
        if (reclaim := status.get("reclaim") or {}).get("state") == "Held":
            left = {f"default/{_name(pod)}" for pod in self._night.pods_on(name) if not _is_forced(pod)}
            listed = set(reclaim.get("runningPods") or ())
            for pod in left | listed:
                true = pod in left & listed and pod in status["message"]
                limit(f"truth: the hold of {name} is wrong about pod {pod}", SOON, wrong=not true)

    # What must never happen

    def _changed(self, change: Revision) -> None:
        old, new, plain = change.old, change.new, self._night.plain
        if change.resource == "pods":
            if new and (node := plain.get(new["spec"]["nodeName"])):
                self._check_pod(node, old, new)
        elif old and (node := plain.get(change.key[1])):
            if change.resource == "nodes" and new:
                (self._check_strip if node.by_user else self._check_write)(node, change)
            elif (change.resource, change.key[0]) == (MACHINES, NAMESPACE):
                self._check_machine(node, old, new)

    def _check_write(self, node: PlainNode, change: Revision) -> None:
        name, report, known = node.name, self._referee.report, self._referee.is_known
        before, after = _taints(change.old), _taints(change.new)
        self._check_ours(node)
        if OUT_OF_SERVICE in before and OUT_OF_SERVICE not in after:
            report(f"subject: the administrator's taint of {name} is removed")
        if (
            OUT_OF_SERVICE in after
            and known(f"{name} is out of service")
            and CLOSED in before
            and node.is_open
        ):
            report(f"truth: {name} opens while it is out of service")
        if ends_a_loan(change):
            pods = self._pods(node)
            self._innocent |= {_name(pod) for pod in pods if not is_running(pod)}
            slow = any(known(f"{_name(pod)} exists") and not _is_forced(pod) for pod in pods)
            if slow and node.is_silent and known(f"{name} is silent"):
                report(f"proof: the loan of {name} ends, and a pod gets its grace period when the host wakes")

    def _check_strip(self, node: PlainNode, change: Revision) -> None:
        stripped = (
            CLOSED in _taints(change.old)
            and node.is_open
            and CLAIMED_BY_ANNOTATION in annotations_of(node.body)
        )
        if stripped and self._referee.calm_since(0):
            self._referee.owe(
                f"peace: no Warning says that the taint of {node.name} is removed",
                lambda: self._night.has_event(
                    node.name,
                    lambda event: (event["type"], event["reason"]) == ("Warning", "ClosedTaintRemoved"),
                ),
            )

    def _check_pod(self, node: PlainNode, old: Object | None, pod: Object) -> None:
        name, referee = _name(pod), self._referee
        machine = self._here.get(MACHINES, node.name)
        urgent = bool(machine and self._night.owner_waits(machine))
        if old is None and not node.is_lent:
            self._arrivals[name] = referee.now()
            if urgent and referee.is_known(f"the owner of {node.name} waits"):
                asyncio.get_running_loop().call_later(_AT_ONCE, self._check_stopped, node, name)
        if skips_the_kubelet(pod):
            referee.report(f"proof: a pod of {node.name} vanishes before its kubelet confirms")
        if not (old and is_running(old)) or is_running(pod):
            return
        self._check_ours(node)
        if urgent or node.is_silent or node.is_requested:
            return
        if name in self._arrivals and not node.is_lent:
            due = self._arrivals[name] + DRAIN
            if pod["metadata"].get("labels", {}).get("app") != "protected":
                due = min(due, referee.now() + pod["spec"].get("terminationGracePeriodSeconds", 30))
            if seconds_of(pod["metadata"]["deletionTimestamp"]) < due - SLACK:
                referee.report(f"subject: pod {name} is ended before its own deadline")
        self._ended[node.name] += bool(pod["metadata"].get("ownerReferences"))
        # A random fault can make the controller forget the pod, or delay the cordon.
        if self._ended[node.name] > 1 + len(self._night.weather.ends):
            referee.report(f"peace: the pod of one controller on {node.name} is ended again and again")

    def _check_stopped(self, node: PlainNode, pod: str) -> None:
        runs = any(_name(each) == pod and is_running(each) for each in self._pods(node))
        if runs and self._referee.calm_since(self._arrivals[pod]):
            self._referee.report(f"proof: a pod that returns to {node.name} runs while the owner waits")

    def _check_ours(self, node: PlainNode) -> None:
        if self._referee.is_known(f"{node.name} is let go") and self._is_let_go(node):
            self._referee.report(f"subject: {node.name} is touched after it was let go")

    def _check_machine(self, node: PlainNode, old: Object, new: Object | None) -> None:
        name, referee = node.name, self._referee
        said = self._here.condition("NodeUndisturbed", name).get("message", "") if new else ""
        blamed = [pod for pod in map(_name, self._night.pods_on(name)) if pod in said]
        if "toleration" in said and blamed and self._innocent.issuperset(blamed):
            referee.report(f"truth: {name} blames a pod of the last loan for a toleration")
        if is_let_go(old) or not (new is None or is_let_go(new)):
            return
        if node.is_lent:
            referee.report(f"proof: {name} is gone, and its Node is lent for ever")
        for pod in self._pods(node):
            over = (
                not is_running(pod)
                and seconds_of(pod["metadata"]["deletionTimestamp"]) < referee.now() + SLACK
            )
            if referee.is_known(f"{_name(pod)} exists") and not over:
                referee.report(f"proof: {name} is gone, and leaves a pod on its closed Node")
        if referee.calm_since(0):
            referee.owe(
                f"truth: {name} is gone, and no Event says how to open its Node",
                lambda: self._night.has_event(name, lambda event: "kubectl taint node" in event["note"]),
            )

    # Facts

    def _pods(self, node: PlainNode) -> list[Object]:
        """Return the pods that have to go from a closed Node, terminating or not."""
        return [pod for pod in self._night.pods_on(node.name) if not _is_daemon(pod)]

    def _is_let_go(self, node: PlainNode) -> bool:
        machines = (machine for _, machine in self._here.management.world.store.items(MACHINES))
        return all(is_let_go(each) for each in machines if each["spec"].get("node") == {"name": node.name})


def is_let_go(machine: Object) -> bool:
    """Whether a machine is deleted, and only the finalizers of others keep it."""
    meta = machine["metadata"]
    return "deletionTimestamp" in meta and FINALIZER not in (meta.get("finalizers") or ())


def is_running(pod: Object) -> bool:
    """Whether a pod has to go, and is not terminating."""
    return "deletionTimestamp" not in pod["metadata"] and not _is_daemon(pod)


def skips_the_kubelet(pod: Object) -> bool:
    """Whether the API server removes a pod without waiting for its kubelet."""
    return pod["metadata"].get("deletionGracePeriodSeconds") == 0


def _is_forced(pod: Object) -> bool:
    return pod["metadata"].get("deletionGracePeriodSeconds") in (0, 1)


def _is_daemon(pod: Object) -> bool:
    return any(owner["kind"] == "DaemonSet" for owner in pod["metadata"].get("ownerReferences") or ())


def _name(pod: Object) -> str:
    return pod["metadata"]["name"]


def _taints(node: Object) -> list[Object]:
    return node["spec"].get("taints") or []
