"""Lent hosts of both ways on a real API server: an upgrade from the last release, and the way back."""

import sys
import tempfile
from contextlib import AbstractContextManager, ExitStack
from itertools import groupby
from pathlib import Path
from typing import Any

from fivespot._version import VERSION
from fivespot.core.names import AGENT_TAINT
from tests.adapters.node.started import program, running, unique
from tests.agent.running import RunningAgent, agent
from tests.live import managed, product
from tests.live.own_node import kubelet
from tests.live.product import IN_CHILD, ROOT, TIMEOUT, World
from tests.live.ways import add_machine
from tests.releases.last import unpack
from tests.support import builders
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.logind_replay import replayed_logind
from tests.support.site.choice import WAYS
from tests.support.site.plain_way import PlainNodeWay
from tests.support.standins import crds

NAMESPACE = "upgraded"
REQUIRED, LISTED, LOCKED, AGENTLESS, UNLISTED = (
    {f"{way.name}-{kind}": way for way in WAYS}
    for kind in ("required", "listed", "locked", "agentless", "unlisted")
)
HAND_WRITTEN = "hand-written"
"""A machine of Cluster API with a list and sudo, but without a start-up taint or clean-up commands."""
WATCHED = (*REQUIRED, *LISTED, *LOCKED, HAND_WRITTEN)
HOSTS = (*WATCHED, *AGENTLESS, *UNLISTED)
CLUSTER_API_KINDS = ("machines", "k0sworkerconfigs", "remotemachines")
AGENT = "from fivespot.agent.main import main; main()"


def _running_pods(world: World) -> dict[str, str]:
    """Return the uid of each pod that runs and is not being deleted."""
    return {
        meta["name"]: meta["uid"]
        for pod in world.get(NAMESPACE, "pods")
        if pod["status"]["phase"] == "Running" and "deletionTimestamp" not in (meta := pod["metadata"])
    }


def _cluster_api_objects(world: World) -> dict[tuple[str, str], str]:
    """Return the uid of each Machine, bootstrap object and RemoteMachine that is not being deleted."""
    return {
        (kind, meta["name"]): meta["uid"]
        for kind in CLUSTER_API_KINDS
        for item in world.get(NAMESPACE, kind)
        if "deletionTimestamp" not in (meta := item["metadata"])
    }


def _hand_written(listed: str) -> dict[str, Any]:
    host = {"address": f"{HAND_WRITTEN}.invalid", "user": "lender", "useSudo": True}
    specs = {
        "spec.bootstrapSpec.spec": {"version": "v1.31.2+k0s.0"},
        "spec.infrastructureSpec.spec": host | {"sshKeyRef": {"name": "ssh"}},
    }
    return builders.changed(product.machine(NAMESPACE, HAND_WRITTEN, killIfCommands=[listed]), specs)


def _lend(world: World, listed: str) -> None:
    product.namespace_with_cluster(world, NAMESPACE, "grid")
    world.apply(product.open_now(NAMESPACE))
    programs = {"killIfCommands": [listed]}
    spec: dict[str, Any]
    on_plain_node: dict[str, Any]
    for hosts, spec, on_plain_node in (
        (REQUIRED, programs | {"reclaim": {"requireAgent": True}}, {}),
        (LISTED, programs, {}),
        # By default, a plain Node does not open without its agent, or within five minutes of a lock.
        (AGENTLESS, programs, {"reclaim": {"requireAgent": False}}),
        (LOCKED, {"reclaim": {"onUnlock": True}}, {"reclaim": {"onUnlock": True, "awayFor": "10s"}}),
        (UNLISTED, {}, {}),
    ):
        for name, way in hosts.items():
            more = on_plain_node if way is PlainNodeWay else {}
            add_machine(world, way, NAMESPACE, name, **(spec | more))
    world.apply(_hand_written(listed))
    wait_until(lambda: all(world.plane.get("node", name) for name in WATCHED), seconds=240, what="Nodes")


def _released_agent(
    world: World, released: Path, name: str, bus: str
) -> AbstractContextManager[RunningAgent]:
    """The agent must not reach logind or systemd of this computer, so it gets another `bus`."""
    (folder := world.folder / name).mkdir()
    access = ("--kubeconfig", kubelet(world.plane, name), "--node-name", name, "--skip-host-id-check")
    files = ("--list-copy", folder / "list", "--owner-first-dir", folder)
    command = ("env", f"PYTHONPATH={released}", f"DBUS_SYSTEM_BUS_ADDRESS={bus}", sys.executable, "-c", AGENT)
    return agent(None, "--poll", *access, *files, program=command, dry=False)


def _barriers(world: World) -> dict[str, list[str]]:
    """Return the keys of the taints of each Node that takes no new pods."""
    specs = {name: world.plane.get("node", name)["spec"] for name in HOSTS}
    return {
        name: [taint["key"] for taint in spec.get("taints", ())]
        for name, spec in specs.items()
        if spec.get("taints") or spec.get("unschedulable")
    }


def _await_rest(world: World) -> None:
    """Wait until the agents are ready, and only the Node that lacks a required one is tainted."""

    def are_agents_ready() -> bool:
        ready = (world.condition(NAMESPACE, name, "AgentReady").get("status") for name in WATCHED)
        return set(ready) == {"True"}

    wait_until(are_agents_ready, seconds=240, what="the agents' heartbeats")
    tainted = {name: [AGENT_TAINT] for name, way in AGENTLESS.items() if way is not PlainNodeWay}
    wait_until(lambda: _barriers(world) == tainted, seconds=240, what=f"the taints are {tainted}")


def _switch(world: World, checkout: Path, source: Path, priority: int) -> None:
    """Replace CRDs, controller and provider. The new `priority` shows when a machine is reconciled."""
    for process in (world.controller, world.provider):
        assert process.stop() == 0
    product.install(world.plane, checkout)
    for name in HOSTS:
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
    """The agents stay those of the last release. The owners are away, and their desktops are locked."""
    released, listed = unpack(tmp_path / "released"), unique()
    with start_control_plane() as plane, ExitStack() as stack:
        # The path of a socket has to be short.
        logind = stack.enter_context(
            replayed_logind(Path(stack.enter_context(tempfile.TemporaryDirectory())))
        )
        logind.log_in("desk", LockedHint=True)
        crds.install(plane)
        product.install(plane, released)
        environment = {"PYTHONPATH": str(released)}
        world = stack.enter_context(product.processes(plane, tmp_path, environment=environment))
        _lend(world, listed)
        for name in WATCHED:
            bus = logind.address if name in LOCKED else f"unix:path={tmp_path}/no-bus"
            stack.enter_context(_released_agent(world, released, name, bus))
        world.wait_for_phases(NAMESPACE, dict.fromkeys(HOSTS, "Active"), seconds=240)
        _await_rest(world)
        world.apply(*(managed.pod(NAMESPACE, name, name) for name in HOSTS))
        wait_until(lambda: len(_running_pods(world)) == len(HOSTS), seconds=TIMEOUT, what="the pods run")
        pods = _running_pods(world)
        objects = _cluster_api_objects(world)
        assert {(kind, HAND_WRITTEN) for kind in CLUSTER_API_KINDS} <= objects.keys()

        today = (ROOT, ROOT / "src")
        for priority, (checkout, source) in enumerate((today, (released, released), today), 1):
            _switch(world, checkout, source, priority)
            _await_rest(world)
            assert world.phases(NAMESPACE) == dict.fromkeys(HOSTS, "Active")
            assert _running_pods(world) == pods
            assert _cluster_api_objects(world) == objects
        host = world.get(NAMESPACE, "remotemachines", HAND_WRITTEN)
        assert host["spec"]["customCleanUpCommands"][-1] == "/usr/local/bin/k0s reset"
        writes = world.writes(product.CONTROLLER, IN_CHILD)
        first, second, third, fourth = (version for version, _ in groupby(it["userAgent"] for it in writes))
        assert first == third != second == fourth == f"5spot/{VERSION}"
        assert [
            write["objectRef"]
            for write in writes
            if write["verb"] == "delete" or write["objectRef"]["resource"] == "pods"
        ] == []

        logind.plasma_unlocks("desk")
        with running([program(tmp_path, listed), "600"]):
            world.wait_for_phases(NAMESPACE, dict.fromkeys(WATCHED, "Disabled"), seconds=240)
        assert _running_pods(world) == {name: pods[name] for name in AGENTLESS | UNLISTED}
        world.apply(product.closed_now(NAMESPACE))
        world.wait_for_phases(NAMESPACE, dict.fromkeys(AGENTLESS | UNLISTED, "Inactive"), seconds=240)
