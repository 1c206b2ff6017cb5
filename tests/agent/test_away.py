"""The agent answers whether its owner is away, and delivers `request --until`."""

import asyncio
import os
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from fivespot.adapters.node.waiting import read_keep
from fivespot.core import names
from fivespot.core.agent.owner.keeping import CANCELLED_KEEP_END
from fivespot.core.protocol.request import KEEP_REASON
from fivespot.core.times.instant import format_instant, parse_instant
from tests.adapters.node.started import program, running, unique
from tests.agent.asking import MORNING, ask, until_in_thread
from tests.agent.nodes import NO_NODE, Scene, close, lend, run, words
from tests.agent.stepped import SteppedAgent
from tests.support.faultyapi.faults import Answer, Silence

ASKED = {names.AWAY_FOR_ANNOTATION: "10s", names.WANTED_UNTIL_ANNOTATION: "2999-01-01T00:00:00Z"}


def test_closed_node_gets_an_answer_only_while_it_asks(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        async def watch(seconds: int) -> tuple[list[str], int]:
            scene.stepped.watch(seconds)
            await scene.sync()
            return words(scene), scene.patches()

        for marks in (
            {names.AWAY_FOR_ANNOTATION: "10s"},
            ASKED | {names.WANTED_UNTIL_ANNOTATION: "2020-01-01T00:00:00Z"},
        ):
            close(scene, **marks)
            assert await watch(20) == ([], 0)
        close(scene, **ASKED)
        assert await watch(1) == (["away-for", "owner-away"], 1)
        assert scene.stepped.state.sync.tick_at < scene.clock.uptime + 1, "a loan is about to begin"
        scene.stepped.submit("process-match: cc")
        assert await watch(0) == await watch(10) == (["away-for"], 2)
        assert await watch(1) == (["away-for", "owner-away"], 3)
        scene.clock.advance(40)
        assert await watch(0) == (["away-for"], 4), "the watcher hangs, and its last scan is too old"

    run(story, tmp_path)


@pytest.mark.slow
def test_owner_is_away_only_after_the_program_has_ended(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        name = unique()
        close(scene, **ASKED)
        with scene.agent(f'match_commands = ["{name}"]', "--poll") as watching:
            with running([program(tmp_path, name), "600"]):
                await until_in_thread(
                    lambda: "one of your programs runs" in ask("status", watching.socket)[1]
                )
                await until_in_thread(lambda: words(scene) == ["away-for"])
                ended = time.monotonic()
            await until_in_thread(lambda: "owner-away" in words(scene))
        assert time.monotonic() - ended >= 10
        assert names.RECLAIM_REQUESTED not in scene.annotations()

    run(story, tmp_path)


def test_end_that_is_not_delivered_outlasts_a_restart(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        outage = scene.api.faults.add(Answer(503), times=None)
        scene.restart()
        scene.stepped.keep(MORNING)
        assert not await scene.sync()
        outage.remove()
        scene.restart()
        await scene.sync()
        assert scene.annotations() == {names.KEPT_UNTIL_ANNOTATION: format_instant(MORNING)}
        close(scene)
        scene.restart()
        await scene.sync()
        assert scene.annotations() == {}, "an administrator's removal stays"

    run(story, tmp_path)


def test_kept_node_that_an_older_controller_lends_is_requested(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        for end, reason in ((MORNING - timedelta(days=1), None), (MORNING, KEEP_REASON)):
            lend(scene)
            scene.change(annotations=scene.annotations() | {names.KEPT_UNTIL_ANNOTATION: format_instant(end)})
            await scene.sync()
            assert scene.annotations().get(names.RECLAIM_REASON) == reason

    run(story, tmp_path)


def test_end_waits_for_a_node_but_not_for_one_of_cluster_api(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.change(annotations={names.NODE_MACHINE_ANNOTATION: "desk-7"})
        missing = scene.api.faults.add(NO_NODE, times=None)
        scene.restart()
        for end, waiting in ((CANCELLED_KEEP_END, None), (MORNING, MORNING)):
            scene.stepped.keep(end)
            await scene.sync()
            assert scene.stepped.loan.undelivered_keep_end == waiting
        missing.remove()
        await scene.sync()
        assert (scene.stepped.state.keep_state.keep, scene.patches()) == (None, 0)

    run(story, tmp_path)


def test_end_waits_until_a_new_node_is_claimed(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        scene.restart()
        await scene.sync()
        scene.api.world.store.get("nodes", ("", "desk-7"))["spec"] = {}
        scene.change(uid="without the taint")
        scene.stepped.keep(MORNING)
        await scene.sync()
        close(scene)
        await scene.sync()
        assert scene.annotations()[names.KEPT_UNTIL_ANNOTATION] == format_instant(MORNING)

    run(story, tmp_path)


def test_new_node_gets_the_end_before_a_heartbeat(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        async def registers(uid: str) -> dict[str, str]:
            close(scene, **ASKED)
            scene.change(uid=uid)
            scene.restart()
            await scene.sync()
            scene.stepped.check()
            await scene.sync()
            return scene.annotations()

        close(scene)
        scene.restart()
        scene.stepped.keep(MORNING)
        await scene.sync()
        assert not scene.list_copy.with_name("kept-until").exists(), "the keep would be written again"
        down = scene.api.faults.add(Answer(500), verb="patch", times=2)
        assert await registers("second") == ASKED
        down.remove()
        assert (await registers("third"))[names.KEPT_UNTIL_ANNOTATION] == format_instant(MORNING)
        assert names.KEPT_UNTIL_ANNOTATION not in await registers("third"), "an administrator has removed it"
        assert names.KEPT_UNTIL_ANNOTATION not in await registers("fourth")

    run(story, tmp_path)


def test_files_of_the_keep_suit_the_previous_release(tmp_path: Path) -> None:
    def after_start(now: datetime) -> datetime | None:
        keep = read_keep(file.parent)
        return keep and keep.unwritten_end(None, now, agent.clock.uptime)

    agent = SteppedAgent(tmp_path)
    file = tmp_path / "state/kept-until"
    now = datetime.now(UTC)
    agent.keep(MORNING)
    assert parse_instant(file.read_text().strip()) == MORNING
    year = timedelta(days=365)
    assert abs(after_start(now + year) - year - MORNING) < timedelta(hours=1)
    file.unlink()
    assert after_start(now) is None, "it has been delivered"
    file.write_text(format_instant(now + year))
    assert after_start(now) == now + timedelta(days=7)
    file.write_text(format_instant(now))
    assert after_start(now - year) == now - year, "a cancel in stored format 5"


@pytest.mark.parametrize(("code", "lasts"), [(500, False), (403, True), (422, True)])
def test_failed_end_does_not_stop_the_request(tmp_path: Path, code: int, lasts: bool) -> None:
    async def story(scene: Scene) -> None:
        scene.restart()
        scene.stepped.keep(MORNING)
        for expected in (False, lasts):
            lend(scene, 3600)
            scene.api.faults.add(Answer(code), verb="patch")
            await scene.sync()
            assert (scene.annotations()[names.RECLAIM_REASON] != KEEP_REASON) is expected
        assert scene.stepped.loan.keep_was_refused is lasts
        await scene.sync()
        assert scene.annotations()[names.KEPT_UNTIL_ANNOTATION] == format_instant(MORNING)

    run(story, tmp_path)


@pytest.mark.quick(1)
@pytest.mark.parametrize("times_out", [False, True])
def test_cancel_during_the_write_of_an_end_counts(tmp_path: Path, times_out: bool) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        scene.stepped.keep(MORNING)
        await asyncio.to_thread(scene.stepped.call)
        scene.stepped.keep(CANCELLED_KEEP_END)
        if times_out:
            scene.api.faults.add(Silence(after=True), verb="patch")
        for _ in range(2):
            await scene.sync()
        assert (scene.patches(), scene.annotations()) == (2, {})

    run(story, tmp_path)


def test_match_during_each_read_stops_no_answer(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene, **ASKED)
        scene.stepped.check()
        for _ in range(2):
            scene.stepped.submit("process-match: cc")
            await asyncio.to_thread(scene.stepped.call)
        assert words(scene) == ["away-for"]

    run(story, tmp_path)


@pytest.mark.quick(0)
def test_until_frees_a_lent_node_and_can_be_taken_back(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        async def request(*options: str) -> str:
            async with asyncio.timeout(240):
                while (said := await asyncio.to_thread(ask, "request", watching.socket, *options))[0]:
                    print(said)
            return said[1]

        lend(scene, 3600)
        config = f'match_commands = ["{unique()}"]\nrequest_group = "{os.getgid()}"'
        with scene.agent(config, "--poll", f"--list-copy={scene.list_copy}") as watching:
            await asyncio.to_thread(watching.expect, "node: ok")
            assert "You keep it until" in await request("--until", format_instant(MORNING))
            assert abs(parse_instant(scene.annotations()[names.KEPT_UNTIL_ANNOTATION]) - MORNING) < timedelta(
                minutes=5
            )
            assert scene.annotations()[names.RECLAIM_REASON] == KEEP_REASON
            await request("--cancel")
            assert names.KEPT_UNTIL_ANNOTATION not in scene.annotations()

    run(story, tmp_path)


@pytest.mark.parametrize(
    ("options", "error"),
    [
        (["--until", "8d"], "more than a week"),
        (["--until", "yesterday"], "has passed"),
        (["--until", "25:00"], "from 00:00 to 24:00"),
        (["--until", ""], "write a time"),
        (["--until", "3h", "--cancel"], "give only one"),
    ],
)
def test_wrong_end_is_a_usage_error(tmp_path: Path, options: list[str], error: str) -> None:
    status, text = ask("request", tmp_path / "socket", *options)
    assert (status, error in text) == (2, True)
