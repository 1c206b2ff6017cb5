"""From a match to the annotations of the Node, over real sockets with TLS."""

import io
from pathlib import Path

import pytest

from fivespot.core.agent.node import HostIdentity
from fivespot.core.instant import parse_instant
from fivespot.core.names import (
    AGENT_HEARTBEAT,
    AGENT_LABEL,
    RECLAIM_REASON,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
)
from fivespot.core.protocol.heartbeat import Heartbeat
from tests.agent.nodes import NO_NODE, Scene, run
from tests.support.faultyapi.faults import Answer, Cut, Silence


def test_match_becomes_one_patch_with_three_annotations(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        assert await scene.look()
        assert scene.reporter.submit("process-match: java")
        assert scene.reporter.submit("process-match: steam")
        assert await scene.look()
        written = scene.annotations()
        assert parse_instant(written.pop(RECLAIM_REQUESTED_AT))
        assert written == {RECLAIM_REQUESTED: "true", RECLAIM_REASON: "process-match: java"}
        assert scene.patches() == 1

    run(story, tmp_path)


def test_node_with_a_request_gets_no_second_one(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        await scene.look()
        scene.reporter.submit("process-match: java")
        scene.change(annotations={RECLAIM_REQUESTED: "true"})
        assert await scene.look()
        assert scene.annotations() == {RECLAIM_REQUESTED: "true"}
        assert not scene.reporter.submit("process-match: java"), "disarmed while the request stands"

    run(story, tmp_path)


def test_removed_request_allows_another_one(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        await scene.look()
        scene.reporter.submit("process-match: java")
        await scene.look()
        scene.reporter.newly_armed.clear()
        await scene.look()
        assert not scene.reporter.newly_armed.is_set()
        scene.change(annotations={})
        await scene.look()
        assert scene.reporter.newly_armed.is_set()

    run(story, tmp_path)


@pytest.mark.quick(3)
@pytest.mark.parametrize(
    "fault",
    [
        Answer(401),
        Answer(403),
        Answer(404, body=b"404 page not found"),
        Answer(503),
        Answer(200, body=b"<html>"),
        Cut(),
        Cut(after=True),
    ],
)
@pytest.mark.parametrize("verb", ["get", "patch"])
def test_failed_request_is_delivered_later(tmp_path: Path, verb: str, fault: Answer | Cut) -> None:
    async def story(scene: Scene) -> None:
        await scene.look()
        scene.reporter.submit("process-match: java")
        if verb == "get":
            # The agent reads a Node again only if it has changed.
            scene.change()
        scene.api.faults.add(fault, verb=verb, resource="nodes")
        assert not await scene.look()
        assert "node failed" in scene.status.readiness()[1]
        assert await scene.look()
        assert scene.annotations()[RECLAIM_REASON] == "process-match: java"
        assert scene.status.readiness()[0] == 200

    run(story, tmp_path)


def test_match_during_a_delivery_causes_no_second_request(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        class Log(io.StringIO):
            """Submits a match at each line, as the other thread may do."""

            def write(self, text: str) -> int:
                scene.reporter.submit("process-match: late")
                return len(text)

        await scene.look()
        scene.reporter.submit("process-match: java")
        scene.status._stream = Log()
        await scene.look()
        await scene.look()
        scene.change(annotations={})
        await scene.look()
        assert scene.patches() == 1

    run(story, tmp_path)


def test_match_survives_a_restart_of_the_server(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        await scene.look()
        scene.reporter.submit("process-match: java")
        await scene.api.stop()
        assert not await scene.look()
        await scene.api.start()
        assert await scene.look()
        assert RECLAIM_REQUESTED in scene.annotations()

    run(story, tmp_path)


def test_replaced_credentials_are_used(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.api.tokens = {"a-token": "admin"}
        assert await scene.look()
        scene.api.tokens = {"renewed": "admin"}
        scene.kubeconfig.write_text(scene.api.kubeconfig("renewed"))
        assert await scene.look()

    run(story, tmp_path)


def test_old_match_never_reaches_a_new_node(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        await scene.look()
        scene.reporter.submit("process-match: java")
        scene.reporter.newly_armed.clear()
        scene.clock.advance(3600)
        scene.change(uid="another")
        assert await scene.look()
        assert not scene.annotations()
        assert scene.reporter.newly_armed.is_set(), "what runs now is matched again"

    run(story, tmp_path)


def test_deleted_node_drops_the_match(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        await scene.look()
        scene.reporter.submit("process-match: java")
        scene.api.faults.add(NO_NODE, verb="patch", resource="nodes")
        assert await scene.look()
        assert "there is no Node desk-7" in scene.status.readiness()[1]
        assert await scene.look()
        assert not scene.annotations()

    run(story, tmp_path)


def test_node_of_another_host_is_refused(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        await scene.look()
        assert not scene.reporter.submit("process-match: java")
        assert "status.nodeInfo.bootID is b1, and this host has b2" in scene.status.readiness()[1]

    run(story, tmp_path, host=HostIdentity(machine_id="m1", boot_id="b2"))


def test_match_counts_as_soon_as_a_request_is_removed(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        for number in range(3):
            scene.reporter.submit(f"program {number}")
            await scene.look()
            assert scene.annotations()[RECLAIM_REASON] == f"program {number}"
            scene.change(annotations={})

    run(story, tmp_path)


@pytest.mark.quick(1)
@pytest.mark.parametrize("known", ["nothing", "no Node", "another Node"])
@pytest.mark.parametrize(("age", "reason"), [(5000, "early"), (3000, "late"), (1000, None)])
def test_match_in_an_outage_counts_if_the_node_is_older(
    tmp_path: Path, known: str, age: int, reason: str | None
) -> None:
    async def story(scene: Scene) -> None:
        if known == "no Node":
            scene.api.faults.add(NO_NODE)
        if known != "nothing":
            await scene.look()
        for name in ("early", "late"):
            scene.reporter.submit(name)
            scene.api.faults.add(Answer(503))
            await scene.look()
            scene.clock.advance(2000)
        scene.set_age(age, uid="new")
        assert await scene.look()
        assert scene.annotations().get(RECLAIM_REASON) == reason

    run(story, tmp_path)


@pytest.mark.parametrize(("seconds", "requested"), [(60, True), (3600, False)])
@pytest.mark.parametrize("offline", [0, 7200])
def test_match_after_a_boot_waits_for_the_kubelet(
    tmp_path: Path, offline: int, seconds: int, requested: bool
) -> None:
    async def story(scene: Scene) -> None:
        await scene.look()
        scene.reporter.submit("process-match: java")
        if offline:
            scene.api.faults.add(Answer(503))
            await scene.look()
            scene.clock.advance(offline)
            await scene.look()
        scene.clock.advance(seconds)
        await scene.look()
        assert not scene.annotations()
        scene.stored()["status"]["nodeInfo"]["bootID"] = "b2"
        assert await scene.look()
        assert (RECLAIM_REQUESTED in scene.annotations()) is requested

    run(story, tmp_path, host=HostIdentity(machine_id="m1", boot_id="b2"))


@pytest.mark.quick(0)
@pytest.mark.parametrize("stored", [False, True])
def test_silent_connection_is_replaced_in_the_same_pass(tmp_path: Path, stored: bool) -> None:
    async def story(scene: Scene) -> None:
        await scene.look()
        scene.api.faults.add(Silence(after=stored))
        scene.reporter.submit("process-match: java")
        assert await scene.look()
        assert (scene.annotations()[RECLAIM_REQUESTED], scene.status.requests) == ("true", 1)

    run(story, tmp_path)


def test_heartbeat_needs_a_recent_scan_without_a_match(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        async def writes(seconds: float, digest: str = "") -> bool:
            before = scene.patches()
            scene.clock.advance(seconds)
            if digest:
                scene.reporter.newly_armed.clear()
                scene.reporter.scanned(Heartbeat(digest=digest))
            await scene.look()
            return scene.patches() > before

        scene.change(labels={AGENT_LABEL: "enabled"})
        assert not await writes(0, "a"), "this scan was before the Node was known"
        assert await writes(1, "a")
        assert not await writes(110, "a")
        assert await writes(10, "a")
        assert await writes(1, "b"), "a new list"
        assert not await writes(120), "the watcher hangs"
        scene.reporter.submit("process-match: java")
        await writes(1, "c")
        assert scene.annotations()[AGENT_HEARTBEAT].startswith("b ")

    run(story, tmp_path)


def test_refused_heartbeat_does_not_stop_a_request(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.change(labels={AGENT_LABEL: "enabled"})
        await scene.look()
        scene.reporter.newly_armed.clear()
        scene.reporter.scanned(Heartbeat(digest="a"))
        scene.api.faults.add(Answer(403), verb="patch")
        await scene.look()
        assert "the heartbeat was not written" in scene.status.readiness()[1]
        scene.reporter.submit("process-match: java")
        await scene.look()
        assert RECLAIM_REQUESTED in scene.annotations()

    run(story, tmp_path)


@pytest.mark.parametrize("stored", ["this boot", "another boot", "damaged"])
def test_waiting_request_outlasts_a_restart(tmp_path: Path, stored: str) -> None:
    file = tmp_path / "agent.waiting"

    async def before(scene: Scene) -> None:
        scene.reporter.keep_in(file)
        scene.reporter.submit("process-match: java")

    async def after(scene: Scene) -> None:
        scene.set_age(3600)
        scene.reporter.keep_in(file)
        assert await scene.look()
        assert (RECLAIM_REASON in scene.annotations()) == (stored == "this boot")
        assert file.exists() == (stored != "this boot"), "a delivered request is not sent again"

    run(before, tmp_path)
    if stored != "this boot":
        text = file.read_text()
        file.write_text(text[:20] if stored == "damaged" else text.replace('"scope": "', '"scope": "x'))
    run(after, tmp_path)
