"""The agent of a plain Node: it rests while the Node is closed, and scans before it opens."""

import asyncio
import os
from pathlib import Path

import pytest

from fivespot.core.agent.install.units import EXIT_CODE_REMOVED
from fivespot.core.agent.node import HostIdentity
from fivespot.core.names import (
    AGENT_HEARTBEAT,
    HAS_PODS_ANNOTATION,
    LENT_SINCE,
    RECLAIM_REASON,
    RECLAIM_REQUESTED,
)
from tests.adapters.node.started import fake_process
from tests.agent.asking import ask, says
from tests.agent.nodes import Scene, close, lend, run
from tests.support.faultyapi.faults import Answer


def test_closed_node_gets_no_request_and_no_heartbeat(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        scene.stepped.submit("before the first read")
        await scene.sync()
        assert not scene.stepped.submit("process-match: java")
        await scene.sync()
        scene.stepped.check()
        await scene.sync()
        assert (scene.patches(), scene.stepped.telemetry.readiness()[0]) == (0, 200)
        lend(scene)
        await scene.sync()
        assert scene.patches() == 0, "the matches and the scan were before the loan"
        scene.stepped.check()
        await scene.sync()
        assert set(scene.annotations()) == {LENT_SINCE, AGENT_HEARTBEAT}

    run(story, tmp_path)


def test_closed_node_with_pods_gets_requests_but_no_heartbeat(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        await scene.sync()
        for requests in (0, 1):
            close(scene, **{HAS_PODS_ANNOTATION: "true"})
            await scene.sync()
            scene.stepped.check()
            await scene.sync()
            assert scene.patches() == requests
            assert scene.stepped.submit("process-match: java")
            await scene.sync()
            assert scene.annotations()[RECLAIM_REASON] == "process-match: java"

    run(story, tmp_path)


def test_request_counts_in_a_drain_but_not_after_it(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        for drained in (False, True):
            lend(scene, ago=3600)
            await scene.sync()
            if drained:
                close(scene)
            scene.stepped.submit("process-match: java")
            await scene.sync()
            assert (RECLAIM_REQUESTED in scene.annotations()) is not drained

    run(story, tmp_path)


def test_scan_of_another_loan_gives_no_heartbeat(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        lend(scene, ago=3600)
        await scene.sync()
        scene.stepped.daemon.watcher.check()
        lend(scene)
        await scene.sync()
        scene.stepped.daemon.watcher.finish_scan()  # this scan was under way at the read
        await scene.sync()
        assert scene.patches() == 0

    run(story, tmp_path)


def test_late_heartbeat_does_not_open_the_next_loan(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        lend(scene, ago=3600)
        await scene.sync()
        scene.stepped.check()
        await asyncio.to_thread(scene.stepped.call)
        # The host sleeps between the read and the patch.
        lend(scene)
        await asyncio.to_thread(scene.stepped.call)
        assert (scene.patches(), AGENT_HEARTBEAT in scene.annotations()) == (1, False)
        assert scene.stepped.telemetry.readiness()[0] == 200

    run(story, tmp_path)


@pytest.mark.quick(3)
@pytest.mark.parametrize("known", ["nothing", "closed", "the previous loan"])
@pytest.mark.parametrize(("ago", "reason"), [(5000, "early"), (3000, "late"), (1000, None)])
def test_match_in_an_outage_counts_if_the_loan_is_older(
    tmp_path: Path, known: str, ago: int, reason: str | None
) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        if known == "the previous loan":
            lend(scene, ago=10**5)
        if known != "nothing":
            await scene.sync()
        for name in ("early", "late"):
            scene.stepped.submit(name)
            scene.api.faults.add(Answer(503))
            await scene.sync()
            scene.clock.advance(2000)
        lend(scene, ago)
        assert await scene.sync()
        assert scene.annotations().get(RECLAIM_REASON) == reason

    run(story, tmp_path)


def test_match_of_the_day_does_not_wait_for_the_kubelet(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        scene.stepped.submit("process-match: java")
        assert await scene.sync()

    run(story, tmp_path, expected_identity=HostIdentity(machine_id="m1", boot_id="b2"))


def test_build_on_a_closed_node_causes_few_reads(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        for _ in range(50):
            scene.stepped.submit("process-match: cc")
            await asyncio.to_thread(scene.stepped.settle)
            scene.clock.advance(0.05)
        assert len(scene.api.audit) == 3, "one in each second"

    run(story, tmp_path)


def test_day_and_evenings_of_a_whole_agent(tmp_path: Path) -> None:
    proc = tmp_path / "proc"
    for pid, name in ((1, b"init"), (7, b"kubelet"), (8, b"steam")):
        fake_process(proc, pid, comm=name)

    async def story(scene: Scene) -> None:
        close(scene)
        config = f'match_commands = ["steam"]\nrequest_group = "{os.getgid()}"'
        with scene.agent(config, "--poll", f"--proc-root={proc}", "--while-labelled") as watching:
            await asyncio.to_thread(watching.expect, "node: ok")
            for question in ("request", "status"):
                await says(watching, question, "This machine is not lent. It stays in its cluster as desk-7")
            assert not scene.annotations()

            lend(scene)
            await says(watching, "status", "(process-match: steam) is unanswered")
            assert AGENT_HEARTBEAT not in scene.annotations()

            close(scene)
            await says(watching, "status", "is not lent")
            scene.change(labels={})
            await asyncio.to_thread(ask, "status", watching.socket)
            assert await asyncio.to_thread(watching.process.wait, 240) == EXIT_CODE_REMOVED, (
                "although a kubelet runs"
            )

    run(story, tmp_path)
