"""The verbs of `way.py` for plain Nodes, and the invariants of a loan that no reset ends."""

from typing import Any

from fivespot.cli.sandbox.apiserver.store import Revision
from fivespot.core.names import CAPI_PAUSED_ANNOTATION, FINALIZER
from tests.support.site import plain_node
from tests.support.site.lab import RESTING, awaited_pods, is_working
from tests.support.site.plain_node import PlainNode
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import MACHINES, Site
from tests.support.site.way import Way


class PlainNodeWay(Way):
    """A loan is recorded on a Node. The Nodes are in the child cluster, where those of Machines are, too."""

    name, resets = "plain-node", False

    def __init__(self, here: Site) -> None:
        super().__init__(here)
        self.nodes: dict[str, PlainNode] = {}
        self._paused, self._join = False, True
        for server in (here.management, here.child):
            server.world.store.listen(self._look)

    def add_machine(self, name: str, host: str, **spec: Any) -> None:
        if host not in self.nodes:
            node = self.nodes[host] = PlainNode(self.here, host, own=False)
            node.employs = False
            self._set_ready(node)
        self.nodes[host].add_machine(name, **spec)
        if self._paused:
            self.pause(paused=True)

    def pause(self, *, paused: bool) -> None:
        self._paused = paused
        for (_, name), found in self.here.management.world.store.items(MACHINES):
            before = found["metadata"].get("annotations") or {}
            if (CAPI_PAUSED_ANNOTATION in before) != paused:
                others = {key: value for key, value in before.items() if key != CAPI_PAUSED_ANNOTATION}
                meta = found["metadata"] | {
                    "annotations": others | ({CAPI_PAUSED_ANNOTATION: ""} if paused else {})
                }
                self._store(MACHINES, name, found | {"metadata": meta})

    def let_hosts_join(self, *, join: bool) -> None:
        self._join = join
        for node in self.nodes.values() if join else ():
            self._set_ready(node)

    def _set_ready(self, node: PlainNode) -> None:
        status = node.body["status"] | {"conditions": [{"type": "Ready", "status": str(self._join)}]}
        if status != node.body["status"]:
            node.server.world.store.put("nodes", ("", node.name), node.body | {"status": status})

    def lent(self) -> list[str]:
        return sorted(
            name for name, node in self.nodes.items() if node.is_lent and name in self.here.there("nodes")
        )

    def is_taken_back(self, name: str = DESK) -> bool:
        return not self.nodes[name].is_open

    def is_back(self, name: str = DESK) -> bool:
        return name not in self.lent() and not self._working_pods(name)

    def begins_a_loan(self, change: Revision) -> bool:
        return plain_node.begins_a_loan(change)

    def ends_a_loan(self, change: Revision) -> bool:
        return plain_node.ends_a_loan(change)

    def _working_pods(self, node: str) -> list[str]:
        return [key[1] for key, pod in self.here.child.world.store.items("pods") if is_working(pod, node)]

    # Invariants, checked at every change

    def _look(self, change: Revision) -> None:
        name, wrong = change.key[1], self.here.broken.append
        if self.ends_a_loan(change) and name in self.nodes:
            machine = self.here.management.world.store.get(MACHINES, (NAMESPACE, name)) or {"spec": {}}
            awaited = awaited_pods(self.here.child, name, is_killed=bool(machine["spec"].get("killSwitch")))
            if left := set(awaited) & set(self.nodes[name].pods()):
                wrong(f"drain first: the loan of {name} has ended with {sorted(left)} on its Node")
        elif change.resource == MACHINES and name in self.lent():
            old, new = (item or {"metadata": {}} for item in (change.old, change.new))
            had, has = (FINALIZER in (item["metadata"].get("finalizers") or ()) for item in (old, new))
            was, phase = ((item.get("status") or {}).get("phase") for item in (old, new))
            if had and not has:
                wrong(f"finalizer last: the finalizer of {name} went before its loan")
            if phase != was and phase in RESTING:
                wrong(f"true phase: {name} is {phase}, and its Node is lent")
        elif change.resource == "pods" and change.old and not change.new:
            node = change.old["spec"].get("nodeName")
            if node in self.nodes and node in self.here.others.asleep:
                wrong(f"confirmed end: pod {name} has vanished, and its kubelet has not confirmed that")
