"""A room of lent hosts, as `5spot init` writes them, which can be taken back again and again.

Each turn ends its controller at the last deletion, and restores the objects. New loans would take longer.
"""

import asyncio
import json
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from functools import partial

import attrs

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, PODS, Object, Resource
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES as CAPI_MACHINES
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL, RECLAIM_REASON, RECLAIM_REQUESTED
from fivespot.core.protocol.features import UNLOCK
from tests.bench import crowds, fleets
from tests.bench.crowd_timing import kill, pod_on
from tests.live import product
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.heartbeats import AWAY, heartbeat
from tests.support.standins import crds

NAMESPACE = "room"
_PROGRAM = "java"
_OWNER = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "uid": "web", "controller": True}
_KEEP_MACHINES = """
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: keep-machines}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [cluster.x-k8s.io], apiVersions: ["*"], operations: [DELETE], resources: [machines]}
  validations: [{expression: "false"}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: keep-machines}
spec: {policyName: keep-machines, validationActions: [Deny]}
"""
"""In a slow turn, the first Machine's deletion is due before the last pod's. It could not be restored."""


def install(plane: ControlPlane) -> None:
    """Install the CRDs, in the versions that `init` names."""
    crds.install(plane, fleets.KINDS)
    product.install(plane)
    plane.kubectl("apply", "-f", "-", input=_KEEP_MACHINES)


@attrs.define(kw_only=True)
class Room:
    """The hosts, with `pods` pods each. They are plain Nodes, or join through Cluster API."""

    plane: ControlPlane
    gateway: Gateway
    hosts: int
    pods: int
    is_plain: bool
    _lent: list[tuple[Resource, Object]] = attrs.field(init=False, factory=list)

    @property
    def machines(self) -> list[str]:
        return [f"box-{number}" for number in range(self.hosts)]

    @property
    def nodes(self) -> list[str]:
        return self.machines if self.is_plain else [f"{NAMESPACE}-{name}" for name in self.machines]

    async def lend(self, running: fleets.Running) -> None:
        """Create the machines, let a controller lend their hosts, and remember the objects."""
        gateway = self.gateway
        await fleets.add_namespace(gateway, NAMESPACE, fleets.kubeconfig_of(self.plane))
        if self.is_plain:
            await fleets.in_parallel(partial(self._add_plain_node, name) for name in self.nodes)
        async with crowds.followed(gateway, NAMESPACE, self.hosts) as crowd:
            for item in self._printed_by_init():
                resource = fleets.SM if item["kind"] == fleets.SM.kind else fleets.PROVIDERS
                await gateway.create(resource, NAMESPACE, item)
            await fleets.say(gateway, NAMESPACE, "out-of-hours", active=True, lasts=timedelta(hours=9.5))
            if not self.is_plain:
                await crowd.all_there()
                join = partial(fleets.join, gateway, NAMESPACE, tainted=False)
                await fleets.in_parallel(partial(join, name) for name in self.machines)
        words = [UNLOCK.heartbeat_word, *AWAY] if self.is_plain else []
        await asyncio.to_thread(running.wait, bool)
        async with asyncio.timeout(120):
            # A plain Node needs one heartbeat for its loan to begin, and a later one to open.
            while not fleets.in_phase("Active", self.hosts)(running.metrics()):
                await self._annotate_nodes(heartbeat(_PROGRAM, datetime.now(UTC), *words))
                await asyncio.to_thread(running.at_rest)
        for resource in (fleets.SM, NODES, CAPI_MACHINES):
            self._lent += [(resource, item) for item in (await gateway.list(resource)).each()]

    async def restore(self) -> None:
        """Make the objects as they were during the loan, with new pods. No controller may run."""
        gateway = self.gateway
        old = [pod["metadata"]["name"] for pod in (await gateway.list(PODS, NAMESPACE)).each()]
        await fleets.in_parallel(partial(gateway.delete, PODS, NAMESPACE, it, grace_seconds=0) for it in old)
        await fleets.in_parallel(partial(self._restore, *each) for each in self._lent)
        new = [pod_on(node, ownerReferences=[_OWNER]) for node in self.nodes * self.pods]
        await fleets.in_parallel(partial(gateway.create, PODS, NAMESPACE, pod) for pod in new)

    async def reclaim_at_once(self) -> None:
        await self._annotate_nodes({RECLAIM_REQUESTED: "true", RECLAIM_REASON: f"process-match: {_PROGRAM}"})

    async def kill_in_a_row(self) -> None:
        for name in self.machines:
            await kill(self.gateway, NAMESPACE, name, on=True)

    def _printed_by_init(self) -> list[Object]:
        rows = [f"{name},{_PROGRAM}" for name in self.machines]
        if self.is_plain:
            sheet = ["name,programs", *rows]
        else:
            sheet = ["name,programs,address", *(f"{row},192.0.2.{n}" for n, row in enumerate(rows, 1))]
        line = [sys.executable, "-m", "fivespot", "init", "-", "-n", NAMESPACE, "--timezone=UTC", "-ojson"]
        line += [f"--kubeconfig={self.plane.admin_kubeconfig}"]
        line += ["--on-unlock" if self.is_plain else "--cluster=grid"]
        done = subprocess.run(line, input="\n".join(sheet), text=True, capture_output=True, check=False)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)["items"]

    async def _add_plain_node(self, name: str) -> None:
        ready = {"type": "Ready", "status": "True", "reason": "KubeletReady"}
        status = {"conditions": [ready], "nodeInfo": fleets.node_info(name)}
        metadata = {"name": name, "labels": {CONSENT_LABEL: NAMESPACE}}
        await self.gateway.create(NODES, None, {"metadata": metadata, "status": status})
        # This replaces the taint `not-ready`, which each new Node gets.
        closed = {"key": CLOSED_TAINT, "effect": "NoSchedule"}
        await self.gateway.merge_patch(NODES, None, name, {"spec": {"taints": [closed]}})

    async def _annotate_nodes(self, annotations: dict[str, str]) -> None:
        patch = {"metadata": {"annotations": annotations}}
        await fleets.in_parallel(
            partial(self.gateway.merge_patch, NODES, None, it, patch) for it in self.nodes
        )

    async def _restore(self, resource: Resource, item: Object) -> None:
        meta = item["metadata"]
        target = resource, meta.get("namespace"), meta["name"]
        parts = {f"/metadata/{part}": meta.get(part, {}) for part in ("labels", "annotations")}
        restored = await self.gateway.json_patch(*target, _replacing(parts | {"/spec": item["spec"]}))
        if resource == fleets.SM:
            observed = {"observedGeneration": restored["metadata"]["generation"]}
            conditions = [condition | observed for condition in item["status"]["conditions"]]
            status = item["status"] | observed | {"conditions": conditions}
            await self.gateway.json_patch(*target, _replacing({"/status": status}), "status")


def _replacing(values: Object) -> list[Object]:
    return [{"op": "add", "path": path, "value": value} for path, value in values.items()]
