"""The time from the end of `awayFor` to the open Node. Needs root and a server."""

import asyncio
import functools
import json
import os
import time
from collections import defaultdict
from contextlib import closing
from datetime import timedelta
from pathlib import Path

import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.agent.kube.access import find_access
from fivespot.agent.kube.client import NodeClient
from fivespot.core.names import CLOSED_TAINT
from tests.adapters.node.started import program, running, unique
from tests.agent.running import agent
from tests.bench import fleets
from tests.bench.bus_relay import relayed
from tests.bench.plain_desks import add_desk
from tests.live import product
from tests.live.own_node import kubelet
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.desktop import OLD_SLEEP_LOCK, Desktop
from tests.support.nodeagent.systemd_host import SystemdHost

NAME = "desk-7"
AWAY_FOR, ROUNDS = 10, 5


def set_schedule(plane: ControlPlane, *, active: bool, first: bool = False) -> None:
    async def write() -> None:
        async with await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as admin:
            if first:
                await fleets.add_provider(admin, "default", "nights")
                await add_desk(admin, NAME)
            await fleets.say(admin, "default", "nights", active=active, lasts=timedelta(hours=8))

    asyncio.run(write())


@pytest.mark.timeout(1800)
def test_absence_to_open_node(
    start_control_plane: StartControlPlane, agent_file: Path, start_systemd: type[SystemdHost], tmp_path: Path
) -> None:
    """The target: 15 s. Controller, agent and logind are real. The Node stays Ready without a kubelet."""
    name, took = unique(), defaultdict[str, list[float]](list)
    game = [program(tmp_path, name), "600"]
    spec = {
        "killIfCommands": [name],
        "reclaim": {"onUnlock": True, "awayFor": f"{AWAY_FOR}s", "keepAwake": True},
    }
    with start_control_plane(controllers=["serviceaccount-controller"]) as plane, start_systemd() as host:
        product.install(plane)
        set_schedule(plane, active=False, first=True)
        plane.kubectl("patch", "sm", NAME, "--type=merge", "-p", json.dumps({"spec": spec}))
        admin = NodeClient(NAME, functools.partial(find_access, str(plane.admin_kubeconfig)))
        desktop = Desktop(host)
        session = desktop.log_in()
        options = ("--kubeconfig", kubelet(plane, NAME), "--node-name", NAME, "--skip-host-id-check")
        options += ("--list-copy", tmp_path / "list.toml")

        def opens(after: str, wait: float = AWAY_FOR) -> None:
            begun = time.monotonic()
            plane.kubectl("wait", "--for=jsonpath={.status.phase}=Active", "sm", NAME, "--timeout=300s")
            took[after].append(time.monotonic() - begun - wait)
            assert CLOSED_TAINT not in plane.kubectl("get", "node", NAME, "-o=jsonpath={.spec.taints}")
            assert desktop.inhibitors() == [OLD_SLEEP_LOCK]

        def closes(turn: int) -> None:
            wait_until(lambda: admin.read().closed, seconds=120, what="the Node is closed", every=0.2)
            # The agent reads its Node every ten seconds. Meet each part of that period.
            time.sleep(1 + 10 * turn / ROUNDS)

        with (
            closing(admin),
            fleets.controller(plane, tmp_path, "--no-leader-elect"),
            relayed(host.beside, host.root, tmp_path / "bus") as bus,
            agent(None, *options, inside=bus, program=(agent_file,), dry=False),
        ):
            set_schedule(plane, active=True)
            wait_until(lambda: admin.read().heartbeat, seconds=120, what="the answer", every=0.2)
            for turn in range(ROUNDS):
                desktop.set_hint(session, to=True)
                opens("a lock of the screen, and awayFor")
                with running(game):
                    closes(turn)
                opens("the end of a game, and awayFor")
                set_schedule(plane, active=False)
                closes(turn)
                set_schedule(plane, active=True)
                opens("the start of a window, with the owner away", wait=0)
                desktop.set_hint(session, to=False)
                closes(turn)
    print(f"\nthe machine is Active, and its Node open (target 15 s; load {os.getloadavg()[0]:.1f}):")
    for after, seconds in took.items():
        print(f"  {min(seconds):.1f} to {max(seconds):.1f} s after {after}")
