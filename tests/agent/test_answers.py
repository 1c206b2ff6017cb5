"""Each question on the agent's socket, from the caller to the Node and back."""

import asyncio
import grp
from pathlib import Path
from threading import Event

import pytest

from fivespot.adapters.node.local_socket import Caller
from fivespot.agent.daemon.caller_lookups import CallerLookups
from fivespot.core.names import AGENT_LABEL, KEPT_UNTIL_ANNOTATION, RECLAIM_REASON
from fivespot.core.protocol.request import KEEP_REASON
from fivespot.core.times.instant import format_instant
from tests.adapters.node.started import fake_process
from tests.agent.asking import MORNING, until_in_thread
from tests.agent.nodes import NO_NODE, Scene, close, lend, run
from tests.agent.stepped import STEAM
from tests.core.agent.corpus import SYSTEMD_POD
from tests.support.faultyapi.faults import Answer
from tests.support.logind_replay import Logind

KEEP = f"keep {MORNING.timestamp():.0f}"


async def says(scene: Scene, question: str, text: str, *ids: int) -> bool:
    """Check that the answer has this text, and return whether the command has succeeded."""
    ok, said = await scene.ask(question, *ids)
    assert text in said
    return ok


def test_status_reads_the_node_anew(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        assert await says(scene, "status", "This machine is not lent", 7)
        lend(scene)
        assert await says(scene, "status", "This machine is lent", 7)
        scene.api.faults.add(Answer(503), times=None)
        assert await says(scene, "status", "probably lent", 7)
        assert not await says(scene, "request", "has not reached the cluster")

    run(story, tmp_path)


def test_only_allowed_users_request_the_host(tmp_path: Path, logind: Logind) -> None:
    async def story(scene: Scene) -> None:
        logind.log_in("desk")
        lend(scene, 3600)
        for question in ("request", "keep 1", "cancel"):
            assert not await says(scene, question, "Only root and members", 7)
        assert not await says(scene, "keep 9999999999999999", "more than a week")
        assert not await says(scene, "keep 1", "has passed")
        for unknown in ("keep", "stay 1"):
            assert not await says(scene, unknown, "does not know this command")
        assert (scene.patches(), scene.stepped.log.getvalue().count("uid=7")) == (0, 3)
        for ids in ((0,), (logind.uid,), (7, 5200)):
            lend(scene, 3600)
            assert await says(scene, "request", "The cluster has your request", *ids)
            assert scene.annotations()[RECLAIM_REASON] == f"owner-request: uid {ids[0]}"

    run(story, tmp_path, listed=f'{STEAM}request_group = "5200"')


@pytest.mark.parametrize("question", ["request", KEEP], ids=["request", "until"])
def test_request_without_the_label_awaits_the_controller(tmp_path: Path, question: str) -> None:
    async def story(scene: Scene) -> None:
        lend(scene, 3600)
        scene.change(labels={})
        asking = asyncio.create_task(says(scene, question, "is under way"))
        await until_in_thread(lambda: RECLAIM_REASON in scene.annotations())
        requests = len(scene.api.audit)
        await until_in_thread(lambda: len(scene.api.audit) > requests + 1)  # the agent reads its Node again
        scene.stored()["spec"]["unschedulable"] = True
        scene.change()
        assert await asking

    run(story, tmp_path)


def test_ignored_request_fails_but_is_written(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        lend(scene, 3600)
        scene.change(labels={})
        assert not await says(scene, "request", "It ignores requests, unless")
        assert RECLAIM_REASON in scene.annotations()

    run(story, tmp_path)


def test_keep_is_shortened_only_by_its_author_or_root(tmp_path: Path, logind: Logind) -> None:
    async def story(scene: Scene) -> None:
        logind.log_in("desk")
        lend(scene, 3600)
        assert await says(scene, KEEP, "You keep it until", logind.uid)
        logind.uid += 1
        for question in ("cancel", f"keep {MORNING.timestamp() - 60:.0f}"):
            assert not await says(scene, question, "Only that user", logind.uid)
        assert scene.annotations()[KEPT_UNTIL_ANNOTATION] == format_instant(MORNING)
        assert scene.annotations()[RECLAIM_REASON] == KEEP_REASON
        assert await says(scene, "cancel", "You no longer keep")
        assert KEPT_UNTIL_ANNOTATION not in scene.annotations()
        lend(scene, 3600)
        assert await says(scene, "cancel", "no effect")
        assert RECLAIM_REASON not in scene.annotations()

    run(story, tmp_path)


def test_host_without_a_node_is_kept_only_if_it_was(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        missing = scene.api.faults.add(NO_NODE, times=None)
        assert not await says(scene, KEEP, "--until has no effect")
        missing.remove()
        await scene.sync()
        assert KEPT_UNTIL_ANNOTATION not in scene.annotations()
        await scene.ask(KEEP)
        scene.api.faults.add(NO_NODE, times=None)
        assert await says(scene, "status", "You keep it until")
        assert not await says(scene, KEEP, "The agent keeps trying")
        scene.stepped.start_program(7, b"kubelet")
        assert await says(scene, "status", "probably lent: Kubernetes runs")

    run(story, tmp_path)


def test_node_that_registers_again_hides_no_keep(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        await scene.ask(KEEP)
        scene.stored()["spec"].clear()
        scene.change(uid="new", labels={AGENT_LABEL: "enabled"}, annotations={})
        scene.restart()
        for text in ("Your request to keep it until", "does not manage this machine"):
            assert await says(scene, "status", text)

    run(story, tmp_path)


def test_answer_waits_until_the_keep_is_stored(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        close(scene)
        await scene.ask(KEEP)
        assert {name for name, state in scene.stepped.flushed if state and state.keep_state.keep} == {
            "files",
            "log",
        }

    run(story, tmp_path)


def test_end_that_was_just_removed_overrules_no_user(tmp_path: Path, logind: Logind) -> None:
    async def story(scene: Scene) -> None:
        logind.log_in("desk")
        close(scene)
        await scene.ask(KEEP)
        close(scene)
        assert await says(scene, f"keep {MORNING.timestamp() - 60:.0f}", "You keep it", logind.uid)

    run(story, tmp_path)


def test_silent_logind_names_no_user(logind: Logind) -> None:
    logind.hangs = True
    assert CallerLookups(0.01).is_at_desk(Caller(pid=1, uid=logind.uid, groups=frozenset())) is None


@pytest.mark.quick(0)
def test_hung_group_lookup_admits_only_the_desks_user(
    tmp_path: Path, logind: Logind, monkeypatch: pytest.MonkeyPatch
) -> None:
    def hang(name: str) -> grp.struct_group:
        lookups.append(name)
        directory_is_back.wait(60)
        return grp.getgrgid(0)

    async def story(scene: Scene) -> None:
        logind.log_in("desk")
        lend(scene, 3600)
        assert not await says(scene, "request", "group fivespot does not answer", 7, 0)
        assert await says(scene, "request", "The cluster has your request", logind.uid, 0)
        assert await says(scene, KEEP, "You keep it")
        assert not await says(scene, "cancel", "Only that user", logind.uid, 0)
        assert lookups == ["fivespot"]
        directory_is_back.set()
        assert await says(scene, "cancel", "You no longer keep", 7, 0)

    lookups = []
    directory_is_back = Event()
    monkeypatch.setattr(grp, "getgrnam", hang)
    run(story, tmp_path)


@pytest.mark.parametrize("is_offline", [False, True])
def test_request_without_an_answer_gets_commands(tmp_path: Path, is_offline: bool) -> None:
    processes = tmp_path / "processes"
    fake_process(processes, 5, comm=b"sh", cgroup=SYSTEMD_POD)
    # The first is a user's program in the service of cron.
    for pid, service in ((6, b"cron"), (7, b"k3s-agent")):
        fake_process(processes, pid, comm=b"k3s-agent", cgroup=b"0::/system.slice/%s.service\n" % service)

    async def story(scene: Scene) -> None:
        lend(scene, 3600)
        await scene.ask("status")
        if is_offline:
            scene.api.faults.add(Answer(503), times=None)
        for _ in range(2):
            assert "sudo" not in (await scene.ask("request"))[1]
            scene.stepped.clock.advance(31)
        for question in ("status", "request", KEEP):
            await says(scene, question, "  sudo systemctl stop k3s-agent.service\n  sudo systemctl kill")

    run(story, tmp_path)
