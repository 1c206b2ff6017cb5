"""The agent reads its Node often during a join, and every ten seconds while its host is out."""

import asyncio
from pathlib import Path

import pytest

from fivespot.core.names import AGENT_CONFIG_ANNOTATION, RECLAIM_REQUESTED
from tests.agent.nodes import Scene, close, delete_node, node, register, run
from tests.agent.stepped import STEAM


async def requests_in(scene: Scene, seconds: float) -> int:
    """Let the agent's time pass, with a check of the host whenever the watcher wants one."""
    agent = scene.stepped

    def work() -> None:
        for _ in range(round(seconds * 4)):
            agent.clock.advance(0.25)
            agent.daemon.watcher.check_if_due()
            agent.daemon.watcher.finish_scan()
            agent.settle()

    before = len(scene.api.audit)
    await asyncio.to_thread(work)
    return len(scene.api.audit) - before


def come_back_cordoned(scene: Scene) -> None:
    delete_node(scene)
    scene.api.create("v1", "nodes", node() | {"spec": {"unschedulable": True}})
    scene.set_age(0)


def start_kubelet(scene: Scene) -> None:
    with scene.kubeconfig.with_name("kubelet.pid").open("a") as file:
        file.write("1")


async def is_heard_at_once(scene: Scene) -> bool:
    scene.change(annotations={**scene.annotations(), AGENT_CONFIG_ANNOTATION: STEAM})
    await requests_in(scene, 1)
    return RECLAIM_REQUESTED in scene.annotations()


@pytest.mark.parametrize("listed", [None, STEAM], ids=["list of the Node", "own list"])
@pytest.mark.parametrize("resets", [True, False], ids=["reset", "missed reset"])
def test_owner_is_heard_at_once_every_night(tmp_path: Path, listed: str | None, resets: bool) -> None:
    async def story(scene: Scene) -> None:
        scene.stepped.start_program(7)
        scene.kubeconfig.unlink()
        delete_node(scene)
        for until_node, until_list in ((1, 0), (3, 10.25), (60, 0), (2, 60.5), (4, 0.75), (5, 0), (6, 2)):
            await requests_in(scene, 3)
            if scene.kubeconfig.exists():
                start_kubelet(scene)
            else:
                scene.kubeconfig.write_text(scene.api.kubeconfig())
            await requests_in(scene, until_node)
            register(scene)
            await requests_in(scene, until_list)
            assert await is_heard_at_once(scene), (until_node, until_list)
            delete_node(scene)
            assert await requests_in(scene, 11) <= 3
            if resets:
                scene.kubeconfig.unlink()
        assert " error " not in scene.stepped.log.getvalue()

    run(story, tmp_path, listed=listed)


def test_agent_that_starts_in_a_join_awaits_the_list(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.stepped.start_program(7)
        scene.set_age(0)
        await requests_in(scene, 13)
        assert await is_heard_at_once(scene)

    run(story, tmp_path, listed=None)


@pytest.mark.parametrize(
    ("leave", "requests"),
    [
        (lambda it: it.kubeconfig.unlink(), 0),
        (delete_node, 6),
        (close, 6),
        (lambda it: it.set_age(3600), 6),
        (come_back_cordoned, 6),
    ],
    ids=["no credentials", "stale credentials", "closed Node", "old Node without a list", "stray Node"],
)
def test_host_that_is_out_asks_every_ten_seconds(tmp_path: Path, leave, requests: int) -> None:
    async def story(scene: Scene) -> None:
        leave(scene)
        assert await requests_in(scene, 59) == requests

    run(story, tmp_path, listed=None)


def test_node_deleted_before_its_list_ends_the_join(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.set_age(0)
        await requests_in(scene, 2)
        delete_node(scene)
        assert await requests_in(scene, 9) == 1

    run(story, tmp_path, listed=None)


def test_crashing_kubelet_is_no_endless_join(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        delete_node(scene)
        for _ in range(19):
            start_kubelet(scene)
            requests = await requests_in(scene, 10)
        assert requests == 1
        assert "error there is no Node desk-7; if" in scene.stepped.log.getvalue().splitlines()[-1]
        scene.stepped.clock.advance(600)
        start_kubelet(scene)
        assert await requests_in(scene, 5) > 5  # a later join counts again

    run(story, tmp_path, listed=None)


def test_host_without_credentials_keeps_its_ticks(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.kubeconfig.unlink()
        await requests_in(scene, 30)
        sync = scene.stepped.state.sync
        assert sync.tick_at <= scene.clock.uptime + 10 < sync.due_at

    run(story, tmp_path)
