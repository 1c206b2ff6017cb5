"""`5spot controller run --with-providers`: one process does the work of both commands."""

import asyncio
import resource
import signal
import subprocess
import urllib.request
from datetime import timedelta
from typing import Any

import pytest

from fivespot.adapters.kube.client import resources
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.core.names import LEADER_LEASE, PROVIDER_LEASE, SYSTEM_NAMESPACE
from tests.cli.floors import Floors, on_floors
from tests.cli.running import FIVESPOT
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.waiting import wait_until
from tests.support.desks import LEASES, lease


async def release(floors: Floors) -> None:
    async with await Gateway.connect(kubeconfig=str(floors.kubeconfig)) as gateway:
        patch = {"spec": {"holderIdentity": ""}}
        await gateway.merge_patch(resources.LEASES, SYSTEM_NAMESPACE, PROVIDER_LEASE, patch)


@pytest.mark.quick(0)
@on_floors
def test_providers_use_their_lease_and_end_with_ctrl_c(floors: Floors) -> None:
    server, (port,) = floors.server, free_ports(1)
    server.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
    server.create(*LEASES, lease(timedelta(days=1), "installed", PROVIDER_LEASE), SYSTEM_NAMESPACE)

    def holder(name: str) -> Any:
        found = server.world.store.get("leases.coordination.k8s.io", (SYSTEM_NAMESPACE, name))
        return found and found["spec"].get("holderIdentity")

    def answer() -> Any:
        schedules = "timebasedspotschedules.spotschedules.5spot.finos.org"
        return server.world.store.get(schedules, ("tokyo", "nights")).get("status")

    line = f"controller run --with-providers --metrics-port {port} --bind-address 127.0.0.1 --kubeconfig"
    with subprocess.Popen([*FIVESPOT, *line.split(), floors.kubeconfig]) as process:
        try:
            wait_until(lambda: holder(LEADER_LEASE), seconds=30, what="the controller leads")
            assert (holder(PROVIDER_LEASE), answer()) == ("installed", None)
            asyncio.run(release(floors))
            wait_until(answer, seconds=30, what="the schedule has an answer")
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as response:
                metrics = response.read().decode()
            assert "fivespot_time_based_active{" in metrics
            assert metrics.count("\nfivespot_is_leader 1") == 1
            for component in ("controller", "provider"):
                assert f'fivespot_component_leader{{component="{component}"}} 1' in metrics
            process.send_signal(signal.SIGINT)
            assert process.wait() == 0
        finally:
            process.kill()
    assert not holder(LEADER_LEASE)
    assert not holder(PROVIDER_LEASE)


@pytest.mark.quick(0)
@on_floors
def test_controller_may_open_a_connection_for_each_node(floors: Floors) -> None:
    line = ["prlimit", "--nofile=100:2000", *FIVESPOT, "controller", "run", "--no-leader-elect"]
    with subprocess.Popen([*line, "--kubeconfig", floors.kubeconfig], stderr=subprocess.PIPE) as process:
        try:
            assert b"connected to" in process.stderr.readline()
            assert resource.prlimit(process.pid, resource.RLIMIT_NOFILE) == (2000, 2000)
        finally:
            process.kill()
