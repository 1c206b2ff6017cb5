"""How many of the lent cores the manual's Job uses, with the real scheduler and Job controller.

The Job waits with one index for each core. One desk opens, and gets its pods. Then the others open in a
random order. A minute after the last one, at least 90 % of the cores should have a pod. The fleet is that
of `init`, with a schedule for each desk. The Nodes have no kubelets, and `hosts.py` has their agents.
"""

import asyncio
import json
import random
import time
from collections import Counter
from pathlib import Path

import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES
from tests.bench import fleets, hosts, sheets
from tests.bench.plain_desks import add_fleet, count_closed
from tests.live import product
from tests.live.shipped_jobs import shipped, with_cpu_request
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.node.scheduler import Scheduler

DESKS = [f"desk-{n}" for n in range(30)]
CORES = 8
ALL_CORES = len(DESKS) * CORES

pytestmark = pytest.mark.timeout(1800)


@pytest.mark.parametrize(
    ("cpu", "millicores_of_add_ons"), [(None, 0), ("100m", 0), (None, 250), ("950m", 250)], ids=str
)
def test_job_uses_the_lent_cores(
    start_control_plane, node_programs, tmp_path: Path, cpu: str | None, millicores_of_add_ons: int
) -> None:
    """Without `cpu`, the Job keeps its own request."""
    job = with_cpu_request(shipped("job.yaml"), cpu) if cpu else shipped("job.yaml")
    job["spec"] |= {"completions": ALL_CORES, "parallelism": ALL_CORES}
    room = {"cpu": f"{1000 * CORES - millicores_of_add_ons}m", "memory": "32Gi", "pods": "110"}
    with (
        start_control_plane(controllers=["serviceaccount-controller", "job-controller"]) as plane,
        Scheduler(plane, node_programs),
        hosts.running_agents(plane),
    ):
        product.install(plane)
        with fleets.controller(plane, tmp_path, "--no-leader-elect") as controller:
            asyncio.run(add_desks(plane, room))
            controller.wait(fleets.in_phase("Inactive", len(DESKS)))
            plane.kubectl("create", "-f", "-", input=json.dumps(job))
            wait_until(lambda: len(plane.get("pods")) == ALL_CORES, seconds=60, what="all pods wait")
            asyncio.run(open_desks(plane))
            wait_until(lambda: count_closed(plane) == 0, seconds=60, what="the last desk is open")
            time.sleep(60)
            pods = Counter(it["spec"]["nodeName"] for it in plane.get("pods", fields="spec.nodeName!="))
    used = sum(min(count, CORES) for count in pods.values())
    print(f"\nthe request is {cpu or 'as shipped'}, and add-ons take {millicores_of_add_ons}m of each desk:")
    print(f"  {used} of {ALL_CORES} cores have a pod, {used / ALL_CORES:.0%} (target of the first case: 90%)")
    print(f"  {len(pods)} desks have up to {max(pods.values())} pods")


async def add_desks(plane: ControlPlane, room: dict[str, str]) -> None:
    async with await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as admin:
        await add_fleet(admin, [sheets.row(name) for name in DESKS])
        for name in DESKS:
            await fleets.add_provider(admin, "default", name)
            await admin.merge_patch(fleets.SM, "default", name, {"spec": {"schedule": {"name": name}}})
            await admin.merge_patch(NODES, None, name, {"status": {"allocatable": room}}, "status")


async def open_desks(plane: ControlPlane) -> None:
    chance = random.Random(0)
    async with await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as admin:
        for number, name in enumerate(chance.sample(DESKS, len(DESKS))):
            await fleets.say(admin, "default", name, active=True)
            await asyncio.sleep(30 if number == 0 else chance.uniform(0, 2))
