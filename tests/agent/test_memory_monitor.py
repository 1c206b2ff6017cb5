"""The agent passes on what `owner-first` says, and tells it which pods are the Node's own."""

import asyncio
from pathlib import Path

from fivespot.adapters.node.originals import kernel_text
from fivespot.adapters.node.weights import SHORTAGE
from fivespot.core.agent.resources.own_pods import OWN_PODS_NAME, OwnPods, own_pods_in
from tests.agent.nodes import Scene, run
from tests.agent.stepped import SteppedAgent
from tests.agent.test_away import words
from tests.agent.test_closed_node import close, lend, until
from tests.agent.test_owner_commands import ask
from tests.agent.test_watcher import LENT
from tests.core.agent.owner.test_presence import CLOSED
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
            await until(lambda: own_pods_in(kernel_text(file)) == OwnPods(own))
            (tmp_path / SHORTAGE).write_text("memory-short end=u")
            await until(lambda: words(scene) == ["memory-short", "end=u"])
            (tmp_path / SHORTAGE).unlink()
            await until(lambda: words(scene) == [])
            close(scene)
            # The question makes the agent read its Node.
            await until(lambda: ask("status", agent.socket) and own_pods_in(kernel_text(file)).closed)
            assert own_pods_in(kernel_text(file)).uids == own

    run(story, tmp_path)


def test_owner_is_first_only_while_the_unit_says_so(tmp_path: Path) -> None:
    agent = SteppedAgent(tmp_path)
    mark = tmp_path / "owner-first/in-force"
    for change, is_first in ((mark.parent.mkdir, False), (mark.touch, True), (mark.unlink, False)):
        change()
        agent.watch(20, every=10)
        assert agent.state.scans.result.owner_first is is_first


def test_unit_and_heartbeat_need_no_list_of_pods(tmp_path: Path) -> None:
    (tmp_path / "owner-first").mkdir()
    agent = SteppedAgent(tmp_path)
    agent.reads(LENT)
    agent.check()
    wait_until(
        lambda: "own pods failed" in agent.telemetry.readiness()[1], seconds=20, what="the list", every=0.005
    )
    (tmp_path / "owner-first" / SHORTAGE).write_text("memory-short")
    agent.check()
    assert agent.state.heartbeats.shortage == "memory-short"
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
