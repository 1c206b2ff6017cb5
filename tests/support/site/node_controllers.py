"""Stand-ins for the node lifecycle controller and the taint eviction of Kubernetes.

They change the store directly, as the stand-ins of `standins.py` do.
"""

import asyncio

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.deleting import delete
from fivespot.cli.sandbox.apiserver.kinds import POD
from fivespot.cli.sandbox.apiserver.store import Key, Revision
from fivespot.cli.sandbox.apiserver.world import ApiTarget
from tests.support.faultyapi import FakeApi

NOT_READY, UNREACHABLE = "node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"
_TAINT_BY_READY = {"False": NOT_READY, "Unknown": UNREACHABLE}


def tolerations(*, unreachable: int | None, not_ready: int | None = 300) -> list[Object]:
    """Return a pod's tolerations of both taints. Each argument is in seconds; None sets no limit."""
    return [
        {"key": key, "operator": "Exists", "effect": "NoExecute"}
        | ({} if seconds is None else {"tolerationSeconds": seconds})
        for key, seconds in ((UNREACHABLE, unreachable), (NOT_READY, not_ready))
    ]


def tolerated_seconds(pod: Object, key: str) -> int | None:
    found = (it for it in pod["spec"].get("tolerations", ()) if it["key"] == key)
    return next(found, {"tolerationSeconds": 0}).get("tolerationSeconds")


class NodeControllers:
    """Taint each Node that is not Ready, and delete its pods when their tolerations end.

    Attributes:
        withholds: whether the NoExecute taint is left out, as when most Nodes of a zone are silent.
        timers: when each pod will be deleted, by the event loop's clock.
        deleted: the pods whose first deletion came from here.
        tainted_at: when the last NoExecute taint was added, apart from repetitions.
    """

    def __init__(self, server: FakeApi) -> None:
        self.is_running = True
        self.withholds = False
        self.timers: dict[Key, asyncio.TimerHandle] = {}
        self.deleted: set[Key] = set()
        self.tainted_at = ""
        self._world = server.world
        self._world.store.listen(self._changed)

    def stop(self) -> None:
        """The taints stay, and the timers are lost."""
        self.is_running = False
        for key in [*self.timers]:
            self.timers.pop(key).cancel()

    def start(self) -> None:
        """A new controller manager takes each Node for reachable, and then looks at it."""
        self.is_running = True
        for _, node in self._world.store.items("nodes"):
            self._set_taints(node, ("NoSchedule",))
        asyncio.get_running_loop().call_soon(self._reconcile)

    def repeat_taints(self) -> None:
        """Give each NoExecute taint the present time, as in a zone of excluded Nodes. The timers run on."""
        for _, node in self._world.store.items("nodes"):
            taints = [
                it | {"timeAdded": self._world.now()} if it["effect"] == "NoExecute" else it
                for it in node["spec"].get("taints") or ()
            ]
            self._put(node, taints)

    def _changed(self, change: Revision) -> None:
        if change.resource in ("nodes", "pods"):
            asyncio.get_running_loop().call_soon(self._reconcile)

    def _reconcile(self) -> None:
        if not self.is_running:
            return
        effects = ("NoSchedule",) if self.withholds else ("NoSchedule", "NoExecute")
        keys = {name: self._set_taints(node, effects) for (_, name), node in self._world.store.items("nodes")}
        pods = dict(self._world.store.items("pods"))
        for key in {*pods, *self.timers}:
            pod = pods.get(key)
            taint = keys.get(pod["spec"].get("nodeName")) if pod and not self.withholds else None
            is_at_risk = taint and "deletionTimestamp" not in pod["metadata"] and not _is_daemon(pod)
            self._set_timer(key, tolerated_seconds(pod, taint) if is_at_risk else None)

    def _set_taints(self, node: Object, effects: tuple[str, ...]) -> str | None:
        """Give a Node the taints for its condition Ready, and return their key."""
        key = _TAINT_BY_READY.get(node["status"]["conditions"][0]["status"])
        before = node["spec"].get("taints") or []
        wanted = [(key, effect) for effect in effects] if key else []
        kept = [it for it in before if it["key"] not in (NOT_READY, UNREACHABLE) or _name(it) in wanted]
        missing = [it for it in wanted if it not in map(_name, kept)]
        taints = kept + [{"key": k, "effect": e, "timeAdded": self._world.now()} for k, e in missing]
        self._put(node, taints)
        if (key, "NoExecute") in missing:
            self.tainted_at = self._world.now()
        return key

    def _put(self, node: Object, taints: list[Object]) -> None:
        if taints != (node["spec"].get("taints") or []):
            changed = node | {"spec": node["spec"] | {"taints": taints}}
            self._world.store.put("nodes", ("", node["metadata"]["name"]), changed)

    def _set_timer(self, key: Key, seconds: int | None) -> None:
        """A timer that runs keeps its end, whatever the next taint's toleration says."""
        if seconds is None and key in self.timers:
            self.timers.pop(key).cancel()
        elif seconds is not None and key not in self.timers:
            self.timers[key] = asyncio.get_running_loop().call_later(seconds, self._delete, key)

    def _delete(self, key: Key) -> None:
        self.deleted.add(key)
        delete(self._world, ApiTarget(kind=POD, version="v1", namespace=key[0], name=key[1]), {})


def _name(taint: Object) -> tuple[str, str]:
    return taint["key"], taint["effect"]


def _is_daemon(pod: Object) -> bool:
    return any(it["kind"] == "DaemonSet" for it in pod["metadata"].get("ownerReferences", ()))
