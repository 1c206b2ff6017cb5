"""The agent passes on what `owner-first` says, and tells it which pods are the Node's own."""

import asyncio
from pathlib import Path
from types import SimpleNamespace

from fivespot.adapters.node.originals import kernel_text
from fivespot.adapters.node.weights import SHORTAGE_REPORT_FILE
from fivespot.core.agent.node import HostIdentity
from fivespot.core.agent.resources.own_pods import OWN_PODS_NAME, OwnPods, own_pods_in
from tests.agent.asking import ask, until_in_thread
from tests.agent.nodes import Scene, close, lend, run, words
from tests.agent.stepped import LENT, SteppedAgent
from tests.core.agent.owner.states import CLOSED
from tests.support.controlplane.waiting import wait_until
from tests.support.faultyapi.faults import Silence


def add_pod(scene: Scene, node: str, kind: str) -> str:
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": "o", "uid": "o", "controller": True}
    meta = {"name": f"{kind.lower()}-{node}", "ownerReferences": [owner]}
    spec = {"nodeName": node, "containers": [{"name": "c", "image": "i"}]}
    return scene.api.create("v1", "pods", {"metadata": meta, "spec": spec}, "default")["metadata"]["uid"]


def test_agent_and_unit_share_pods_and_shortage(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        own = frozenset({add_pod(scene, "desk-7", "DaemonSet")})
        add_pod(scene, "desk-7", "ReplicaSet")
        add_pod(scene, "desk-8", "DaemonSet")
        lend(scene)
        with scene.agent('match_commands = ["exact:none"]', f"--owner-first-dir={tmp_path}") as agent:
            file = agent.socket.with_name(OWN_PODS_NAME)
            await until_in_thread(lambda: own_pods_in(kernel_text(file)) == OwnPods(own))
            (tmp_path / SHORTAGE_REPORT_FILE).write_text("memory-short end=u")
            await until_in_thread(lambda: words(scene) == ["memory-short", "end=u"])
            (tmp_path / SHORTAGE_REPORT_FILE).unlink()
            await until_in_thread(lambda: words(scene) == [])
            close(scene)
            # The question makes the agent read its Node.
            await until_in_thread(
                lambda: ask("status", agent.socket) and own_pods_in(kernel_text(file)).closed
            )
            assert own_pods_in(kernel_text(file)).uids == own

    run(story, tmp_path)


def test_owner_is_first_only_while_the_unit_says_so(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path)
    mark = tmp_path / "owner-first/in-force"
    for change, is_first in ((mark.parent.mkdir, False), (mark.touch, True), (mark.unlink, False)):
        change()
        agent.watch(20, every=10)
        assert agent.state.scans.heartbeat_part.owner_first is is_first


def test_unit_and_heartbeat_need_no_list_of_pods(tmp_path: Path) -> None:
    (tmp_path / "owner-first").mkdir()
    agent = SteppedAgent(tmp_path)
    agent.reads(LENT)
    agent.check()
    wait_until(
        lambda: "own pods failed" in agent.telemetry.readiness()[1], seconds=20, what="the list", every=0.005
    )
    (tmp_path / "owner-first" / SHORTAGE_REPORT_FILE).write_text("memory-short")
    agent.check()
    assert agent.state.heartbeats.memory_shortage_words == "memory-short"
    agent.reads(CLOSED)
    agent.check()
    file = tmp_path / "own-pods.json"
    wait_until(lambda: own_pods_in(kernel_text(file)).closed, seconds=20, what="the file", every=0.005)


def test_list_of_pods_delays_no_request_and_loses_no_pod(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        (tmp_path / "owner-first").mkdir()
        file = tmp_path / "own-pods.json"
        file.write_bytes(OwnPods(frozenset({"known"}), closed=True).encoded())
        slow = scene.api.faults.add(Silence(), resource="pods")
        lend(scene, 3600)
        await scene.sync()
        scene.stepped.check()
        await slow.hit()
        scene.stepped.submit("process-match: java")
        await asyncio.to_thread(scene.stepped.call)
        assert scene.stepped.loan.problem == ""
        assert own_pods_in(kernel_text(file)) == OwnPods(frozenset({"known"}))
        scene.kubeconfig.unlink()  # the thread outlives this server

    run(story, tmp_path)


def without_thread(agent: SteppedAgent):
    """Return a function for one turn of the monitor's thread, which then never starts."""
    (agent.folder / "owner-first").mkdir()
    monitor = agent.daemon.watcher._host.memory
    monitor._thread = SimpleNamespace(ident=1)

    async def turn(seconds: float = 0) -> OwnPods:
        agent.clock.advance(seconds)
        agent.check()
        await asyncio.to_thread(monitor._poll)
        return own_pods_in(kernel_text(agent.folder / "own-pods.json"))

    return turn


def test_pods_are_listed_when_due_and_at_each_loan(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        turn = without_thread(scene.stepped)
        close(scene)
        await scene.sync()
        for _ in range(6):
            await turn(100)
        own = frozenset({add_pod(scene, "desk-7", "DaemonSet")})
        await scene.sync()
        assert await turn(50) == OwnPods(closed=True)
        lend(scene)
        await scene.sync()
        assert await turn() == OwnPods(own)
        for _ in range(6):
            await turn(100)
        scene.api.world.store.get("pods", ("default", "daemonset-desk-7"))["metadata"]["ownerReferences"] = []
        (tmp_path / "owner-first" / SHORTAGE_REPORT_FILE).write_text("end=new")
        assert [await turn(), await turn(3)] == [OwnPods(own), OwnPods()]

    run(story, tmp_path)


def test_new_pods_and_an_old_state_are_both_stored(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        turn = without_thread(scene.stepped)
        own = frozenset({add_pod(scene, "desk-7", "DaemonSet")})
        (tmp_path / "own-pods.json").write_bytes(OwnPods(closed=True).encoded())
        await scene.sync()
        assert await turn() == OwnPods(own)

    run(story, tmp_path)


def test_pods_of_another_hosts_node_are_not_listed(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        turn = without_thread(scene.stepped)
        add_pod(scene, "desk-7", "DaemonSet")
        close(scene)
        await scene.sync()
        assert await turn() == OwnPods()

    run(story, tmp_path, expected_identity=HostIdentity(machine_id="other"))


def test_host_without_the_unit_starts_no_monitor(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path, listed='match_commands = ["steam"]')
    agent.reads(LENT)
    agent.check()
    host = agent.daemon.watcher._host
    assert (host.memory._thread.ident, host.sessions._thread.ident) == (None, None)


def test_file_that_cannot_be_written_is_reported(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        turn = without_thread(scene.stepped)
        scene.stepped.daemon.watcher._host.memory._file = tmp_path / "missing/own-pods.json"
        close(scene)
        await scene.sync()
        await turn()
        assert "own pods failed" in scene.stepped.telemetry.readiness()[1]

    run(story, tmp_path)
