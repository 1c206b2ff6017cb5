"""The other programs, with k0smotron's part: an installation on a host can fail, or never end."""

from collections.abc import Mapping
from enum import Enum, auto

from fivespot.adapters.kube.client.resources import Object
from fivespot.cli.sandbox.apiserver.store import Key
from fivespot.core.names import K0SMOTRON_MACHINE
from tests.support.faultyapi import FakeApi
from tests.support.site.standins import CAPI, HOSTS, Others

_FAILS_AFTER = 20.0
_STAYS_READY = 50.0
"""Seconds for which a Node stays Ready after its kubelet has stopped."""


class Flaw(Enum):
    """A fault of the installations on a host."""

    NEVER_JOINS = auto()
    FAILS_LATE = auto()
    """The kubelet registers a Node without a provider id. Then a later command fails."""


class Installer(Others):
    """Installs the host of each RemoteMachine. That fails if another RemoteMachine has installed it.

    Attributes:
        flaws: by the name of the Machine.
        stops_kubelets: whether the reset of a host stops its kubelet. k0smotron ignores a failure of that.
        taints: the taints with which a kubelet registers, by the name of the Machine.
    """

    def __init__(self, management: FakeApi, children: Mapping[str, FakeApi]) -> None:
        super().__init__(management, children, annotates=True)
        self.drains = self.stops_kubelets = True
        self.flaws: dict[str, Flaw] = {}
        self.taints: dict[str, list[Object]] = {}

    def _join(self, key: Key, uid: str) -> None:
        machine, host = self._management.get(CAPI, key), self._management.get(HOSTS, key)
        if not machine or not host or machine["metadata"]["uid"] != uid:
            return
        if "deletionTimestamp" in machine["metadata"] or self.flaws.get(key[1]) is Flaw.NEVER_JOINS:
            return
        child, name = self._child_of(machine), key[1]
        if not address_of(host) or self.users_of(address_of(host)):
            self._fail(key, host["metadata"]["uid"])
            return
        late = self.flaws.get(name) is Flaw.FAILS_LATE
        found = child.world.store.get("nodes", ("", name)) or child.create(
            "v1",
            "nodes",
            {
                "metadata": {"name": name, "labels": {K0SMOTRON_MACHINE: name}},
                "spec": {"taints": self.taints[name]} if name in self.taints else {},
                "status": {"nodeInfo": {"systemUUID": f"system-{name}"}},
            },
        )
        spec = found["spec"] if late else found["spec"] | {"providerID": f"x://{name}"}
        status = found["status"] | {"conditions": [{"type": "Ready", "status": "True"}]}
        child.world.store.put("nodes", ("", name), found | {"spec": spec, "status": status})
        if late:
            self._later(_FAILS_AFTER, self._fail, key, host["metadata"]["uid"])
            return
        self._management.put(HOSTS, key, host | {"spec": host["spec"] | {"providerID": f"x://{name}"}})
        super()._join(key, uid)

    def users_of(self, address: str) -> list[str]:
        """Return the names of the RemoteMachines that have installed a host."""
        hosts = self._management.items(HOSTS)
        return [
            key[1] for key, host in hosts if address_of(host) == address and host["spec"].get("providerID")
        ]

    def _fail(self, key: Key, uid: str) -> None:
        host = self._management.get(HOSTS, key)
        if host is not None and host["metadata"]["uid"] == uid:
            failure = {"failureReason": "ProvisionFailed", "failureMessage": "k0s install: exit status 1"}
            self._management.put(HOSTS, key, host | {"status": failure})

    def _release(self, label: str, key: Key) -> None:
        host = self._management.get(label, key)
        super()._release(label, key)
        if label != HOSTS or not address_of(host) or self._management.get(label, key) is not None:
            return
        for child in self._children.values():
            if self.stops_kubelets and (node := child.world.store.get("nodes", ("", key[1]))):
                self._later(_STAYS_READY, self._fall_silent, child, node["metadata"]["uid"], key)

    def _fall_silent(self, child: FakeApi, uid: str, key: Key) -> None:
        """The reset has stopped the kubelet of a Node that Cluster API does not delete."""
        node = child.world.store.get("nodes", ("", key[1]))
        if node and node["metadata"]["uid"] == uid and self._management.get(HOSTS, key) is None:
            status = node["status"] | {"conditions": [{"type": "Ready", "status": "Unknown"}]}
            child.world.store.put("nodes", ("", key[1]), node | {"status": status})


def address_of(item: Object | None) -> str:
    """Return the address in a RemoteMachine or a ScheduledMachine, or its Node; empty without any."""
    spec = (item or {}).get("spec") or {}
    if "node" in spec:
        return f"node:{spec['node']['name']}"
    return str(
        (spec["infrastructureSpec"]["spec"] if "infrastructureSpec" in spec else spec).get("address") or ""
    )
