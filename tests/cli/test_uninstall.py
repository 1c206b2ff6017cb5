"""`5spot uninstall`: its output, and the objects that it leaves in the cluster."""

import asyncio
from pathlib import Path

from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.names import FINALIZER, MACHINE_API_VERSION
from tests.cli.running import run
from tests.support import builders
from tests.support.faultyapi import FakeApi, fake_api
from tests.support.site.scenario import NAMESPACE, install
from tests.support.site.site import CAPI, MACHINES


def _machine(server: FakeApi, name: str) -> None:
    """Create a machine that is in the cluster."""
    body = builders.scheduled_machine(name)
    body["metadata"]["finalizers"] = [FINALIZER]
    made = server.create(MACHINE_API_VERSION, SCHEDULED_MACHINE.plural, body, NAMESPACE)
    status = {"phase": "Active", "machineRef": {"name": name}, "nodeRef": {"name": f"node-{name}"}}
    server.world.store.put(MACHINES, (NAMESPACE, name), {**made, "status": status})
    owner = {"apiVersion": MACHINE_API_VERSION, "kind": "ScheduledMachine", "name": name}
    meta = {"name": name, "ownerReferences": [{**owner, "uid": made["metadata"]["uid"]}]}
    server.create("cluster.x-k8s.io/v1beta2", "machines", {"metadata": meta, "spec": {}}, NAMESPACE)


def test_uninstall_leaves_machines_and_asks_first(tmp_path: Path) -> None:
    async def scenario() -> None:
        async with fake_api() as server:
            install(server)
            for name in ("desk-1", "desk-2"):
                _machine(server, name)
            kubeconfig = tmp_path / "kubeconfig"
            kubeconfig.write_text(server.kubeconfig())
            shown = await asyncio.to_thread(run, "uninstall", "--kubeconfig", kubeconfig)
            assert (shown.status, len(server.writes)) == (0, 0)
            assert f"{NAMESPACE}/desk-1  Active  Machine desk-1 with Node node-desk-1" in shown.out
            done = await asyncio.to_thread(run, "uninstall", "--yes", "--kubeconfig", kubeconfig)
            assert (done.status, "2 ScheduledMachines deleted" in done.out) == (0, True)
            assert server.world.store.items(MACHINES) == []
            left = server.world.store.items(CAPI)
            assert [item["metadata"]["ownerReferences"] for _, item in left] == [[], []]

    asyncio.run(scenario())
