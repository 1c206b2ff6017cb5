"""Lent hosts of both ways on a real API server: an upgrade from the last release, and the way back."""

import sys
from contextlib import ExitStack
from itertools import groupby
from pathlib import Path

from fivespot._version import VERSION
from tests.adapters.node.started import program, running, unique
from tests.agent.running import agent
from tests.live import managed, product
from tests.live.own_node import kubelet
from tests.live.product import IN_CHILD, ROOT, TIMEOUT, World
from tests.live.ways import add_machine
from tests.releases.last import unpack
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.site.choice import WAYS
from tests.support.standins import crds

NAMESPACE = "upgraded"
WATCHED = {f"{way.name}-watched": way for way in WAYS}
UNWATCHED = {f"{way.name}-unwatched": way for way in WAYS}
AGENT = "from fivespot.agent.main import main; main()"


def _running_pods(world: World) -> dict[str, str]:
    """Return the uid of each pod that runs and is not being deleted."""
    return {
        meta["name"]: meta["uid"]
        for pod in world.get(NAMESPACE, "pods")
        if pod["status"]["phase"] == "Running" and "deletionTimestamp" not in (meta := pod["metadata"])
    }


def _lend(world: World, listed: str) -> None:
    product.namespace_with_cluster(world, NAMESPACE, "grid")
    world.apply(product.open_now(NAMESPACE))
    for name, way in WATCHED.items():
        add_machine(world, way, NAMESPACE, name, killIfCommands=[listed], reclaim={"requireAgent": True})
    for name, way in UNWATCHED.items():
        add_machine(world, way, NAMESPACE, name)
    wait_until(lambda: all(world.plane.get("node", name) for name in WATCHED), seconds=TIMEOUT, what="Nodes")


def _are_agents_ready(world: World) -> bool:
    return all(world.condition(NAMESPACE, name, "AgentReady").get("status") == "True" for name in WATCHED)


def _switch(world: World, checkout: Path, source: Path, priority: int) -> None:
    """Replace CRDs, controller and provider. The new `priority` shows when a machine is reconciled."""
    for process in (world.controller, world.provider):
        assert process.stop() == 0
    product.install(world.plane, checkout)
    for name in WATCHED | UNWATCHED:
        world.patch(NAMESPACE, "sm", name, {"spec": {"priority": priority}})
    for process in (world.controller, world.provider):
        process.environment = {"PYTHONPATH": str(source)}
        process.start()
    wait_until(
        lambda: all(
            machine["status"]["observedGeneration"] == machine["metadata"]["generation"]
            for machine in world.get(NAMESPACE, "sm")
        ),
        seconds=TIMEOUT,
        what="the new controller has reconciled each machine",
    )


def test_upgrade_and_rollback_end_no_pod(start_control_plane: StartControlPlane, tmp_path: Path) -> None:
    """The agents stay those of the last release."""
    released, listed = unpack(tmp_path / "released"), unique()
    hosts = [*WATCHED, *UNWATCHED]
    with start_control_plane() as plane, ExitStack() as stack:
        crds.install(plane)
        product.install(plane, released)
        environment = {"PYTHONPATH": str(released)}
        world = stack.enter_context(product.processes(plane, tmp_path, environment=environment))
        _lend(world, listed)
        for name in WATCHED:
            (folder := tmp_path / name).mkdir()
            access = ("--kubeconfig", kubelet(plane, name), "--node-name", name, "--skip-host-id-check")
            files = ("--list-copy", folder / "list", "--owner-first-dir", folder)
            # The agent must not reach logind or systemd of this computer.
            variables = (f"PYTHONPATH={released}", f"DBUS_SYSTEM_BUS_ADDRESS=unix:path={folder}/no-bus")
            command = ("env", *variables, sys.executable, "-c", AGENT)
            stack.enter_context(agent(None, "--poll", *access, *files, program=command, dry=False))
        world.wait_for_phases(NAMESPACE, dict.fromkeys(hosts, "Active"), seconds=240)
        wait_until(lambda: _are_agents_ready(world), seconds=240, what="the agents' heartbeats")
        world.apply(*(managed.pod(NAMESPACE, name, name) for name in hosts))
        wait_until(lambda: len(_running_pods(world)) == len(hosts), seconds=TIMEOUT, what="the pods run")
        pods = _running_pods(world)

        today = (ROOT, ROOT / "src")
        for priority, (checkout, source) in enumerate((today, (released, released), today), 1):
            _switch(world, checkout, source, priority)
            assert world.phases(NAMESPACE) == dict.fromkeys(hosts, "Active")
            assert (_running_pods(world), _are_agents_ready(world)) == (pods, True)
        writes = world.writes(product.CONTROLLER, IN_CHILD)
        first, second, third, fourth = (version for version, _ in groupby(it["userAgent"] for it in writes))
        assert first == third != second == fourth == f"5spot/{VERSION}"
        assert [
            write["objectRef"]
            for write in writes
            if write["verb"] == "delete" or write["objectRef"]["resource"] == "pods"
        ] == []

        with running([program(tmp_path, listed), "600"]):
            world.wait_for_phases(NAMESPACE, dict.fromkeys(WATCHED, "Disabled"), seconds=240)
        assert _running_pods(world) == {name: pods[name] for name in UNWATCHED}
        world.apply(product.closed_now(NAMESPACE))
        world.wait_for_phases(NAMESPACE, dict.fromkeys(UNWATCHED, "Inactive"), seconds=240)
