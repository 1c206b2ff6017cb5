"""The authors of a `request --until` outlast restarts, and the agent knows who asks."""

import asyncio
import json
import os
import subprocess
import sys
from datetime import timedelta
from pathlib import Path

import pytest

from fivespot.core.agent.owner.authors import Asker
from fivespot.core.agent.owner.keeping import CANCELLED_KEEP_END
from fivespot.core.names import (
    AGENT_HEARTBEAT,
    AGENT_LABEL,
    AWAKE_UNTIL_LABEL,
    KEPT_UNTIL_ANNOTATION,
    RECLAIM_REASON,
)
from fivespot.core.times.instant import format_instant, parse_instant
from tests.adapters.node.socket_client import CLIENT, as_root
from tests.adapters.node.started import program, running, unique
from tests.agent.asking import MORNING, ask
from tests.agent.nodes import Scene, close, run
from tests.agent.stepped import SteppedAgent
from tests.releases.last import PACKAGE
from tests.support.controlplane.waiting import wait_until
from tests.support.logind_replay import replayed_logind

OWNER, NEXT = Asker(54321), Asker(54322)
NOON = MORNING + timedelta(hours=4)


async def after_restart(scene: Scene, asker: Asker, until: object) -> tuple[int | None, str | None]:
    """Return the author who overrules a request to a new agent, and the end on the Node."""
    scene.restart()
    await scene.sync()
    author = scene.stepped.keep(until, asker)
    await scene.sync()
    return author, scene.annotations().get(KEPT_UNTIL_ANNOTATION)


def test_authors_outlast_a_restart_and_a_new_node(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        await after_restart(scene, OWNER, MORNING)
        assert await after_restart(scene, NEXT, CANCELLED_KEEP_END) == (OWNER.uid, format_instant(MORNING))
        assert await after_restart(scene, NEXT, NOON) == (None, format_instant(NOON))
        close(scene)
        scene.change(uid="registered again")
        assert await after_restart(scene, NEXT, CANCELLED_KEEP_END) == (OWNER.uid, format_instant(MORNING))
        assert "5432" not in json.dumps(scene.annotations())
        assert await after_restart(scene, OWNER, CANCELLED_KEEP_END) == (None, None)

    run(story, tmp_path)


@pytest.mark.parametrize("stored", ["only the Node", "format 5", "no authors", "changed on the Node"])
def test_keep_without_an_author_is_anybodys(tmp_path: Path, stored: str) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        folder, end = scene.list_copy.parent, format_instant(NOON)
        folder.mkdir()
        if stored == "format 5":
            (folder / "kept-until").write_text(f"{end}\n")
        elif stored == "no authors":
            record = {"until": end, "seconds": 604800.0, "uptime": None, "node_uid": "old", "boot_id": "b"}
            (folder / "kept-until.json").write_text(json.dumps(record))
        else:
            await after_restart(
                scene, OWNER, MORNING if stored == "changed on the Node" else CANCELLED_KEEP_END
            )
            close(scene, **{KEPT_UNTIL_ANNOTATION: end})
        scene.restart()
        await scene.sync()
        assert abs(parse_instant(scene.annotations()[KEPT_UNTIL_ANNOTATION]) - NOON) <= timedelta(seconds=1)
        assert await after_restart(scene, NEXT, CANCELLED_KEEP_END) == (None, None)

    run(story, tmp_path)


def test_waiting_keep_has_its_author_after_a_reboot(tmp_path: Path) -> None:
    first = SteppedAgent(tmp_path)
    first.keep(MORNING, OWNER)
    record = tmp_path / "state/kept-until.json"
    record.write_text(json.dumps(json.loads(record.read_text()) | {"boot_id": "earlier"}))
    second = SteppedAgent(tmp_path)
    assert second.keep(CANCELLED_KEEP_END, NEXT) == OWNER.uid
    accepted, refused = (it.log.getvalue().splitlines()[-1] for it in (first, second))
    assert ("accepted" in accepted, accepted.endswith("uid=54321")) == (True, True)
    assert ("refused `request --cancel`" in refused, refused.endswith("uid=54322")) == (True, True)


@pytest.mark.quick(0)
def test_released_agent_reads_a_keep_with_authors(tmp_path: Path) -> None:
    SteppedAgent(tmp_path).keep(MORNING, OWNER)
    code = (
        "import pathlib; from fivespot.adapters.node.waiting import read_keep; "
        "print(read_keep(pathlib.Path('state')).until)"
    )
    release = {"PYTHONPATH": str(PACKAGE)}
    read = subprocess.check_output([sys.executable, "-c", code], cwd=tmp_path, env=release, text=True)
    assert read.strip() == str(MORNING)


async def asks(uid: int, socket: Path, question: str, *groups: int) -> tuple[bool, str]:
    socket.parent.chmod(0o755)
    command = [sys.executable, "-c", CLIENT, socket, str(uid), question]
    ok, lines = json.loads(await asyncio.to_thread(subprocess.check_output, command, extra_groups=groups))
    return ok, " ".join(lines)


@as_root
@pytest.mark.quick(0)
def test_next_user_at_the_screen_cannot_cancel(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        with scene.agent(f'match_commands = ["{unique()}"]\nrequest_group = "5200"', "--poll") as watching:
            await asyncio.to_thread(watching.expect, "node: ok")
            logind.log_in("desktop")
            logind.uid = OWNER.uid
            await asks(OWNER.uid, watching.socket, f"keep {MORNING.timestamp():.0f}")
            logind.uid = NEXT.uid
            for question in ("cancel", f"keep {MORNING.timestamp() - 60:.0f}"):
                ok, text = await asks(NEXT.uid, watching.socket, question)
                assert (ok, "Only that user, root and members of the group 5200" in text) == (False, True)
                assert watching.expect("refused `request --")["uid"] == NEXT.uid
            assert (await asks(7, watching.socket, "cancel"))[1].startswith("Only root")
            assert watching.expect("refused `request --cancel`")["uid"] == 7
            assert scene.annotations()[KEPT_UNTIL_ANNOTATION] == format_instant(MORNING)
            await asks(7, watching.socket, "cancel", 5200)
            assert watching.expect("accepted `request --cancel`")["uid"] == 7

    with replayed_logind(tmp_path) as logind:
        monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", logind.address)
        run(story, tmp_path)


@as_root
@pytest.mark.slow
def test_hung_logind_holds_up_no_other_work(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async def story(scene: Scene) -> None:
        name = unique()
        scene.set_age(3600, labels={AGENT_LABEL: "enabled", AWAKE_UNTIL_LABEL: f"{MORNING.timestamp():.0f}"})
        config = f'match_commands = ["{name}"]\non_unlock = true'
        with scene.agent(config, "--poll") as watching:
            await asyncio.to_thread(watching.expect, "node: ok")
            ok, text = await asks(OWNER.uid, watching.socket, "request")
            assert (ok, text.startswith("logind does not say")) == (False, True)
            assert (await asyncio.to_thread(ask, "status", watching.socket))[0] == os.EX_OK
            await has(scene, AGENT_HEARTBEAT)
            with running([program(tmp_path, name), "600"]):
                await has(scene, RECLAIM_REASON)

    async def has(scene: Scene, key: str) -> None:
        await asyncio.to_thread(wait_until, lambda: key in scene.annotations(), seconds=240, what=key)

    with replayed_logind(tmp_path) as logind:
        logind.hangs = True
        monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", logind.address)
        run(story, tmp_path)
