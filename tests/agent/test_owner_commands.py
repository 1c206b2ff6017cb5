"""`5spot-agent status` and `request`, with a running agent."""

import asyncio
import os
from contextlib import ExitStack, closing
from pathlib import Path
from socket import AF_UNIX, SOCK_SEQPACKET, SocketType
from uuid import uuid4

import attrs
import pytest

from fivespot.adapters.node.local_socket import listen
from fivespot.core.agent.matching.process import ProcessFacts
from fivespot.core.agent.owner.by_hand import refusal
from fivespot.core.agent.owner.status import LAST_RESORT
from fivespot.core.names import AGENT_LABEL, RECLAIM_REASON
from tests.adapters.node.started import fake_process, program, running, unique
from tests.agent.asking import ask
from tests.agent.nodes import NO_NODE, Scene, run
from tests.core.agent.corpus import SYSTEMD_POD
from tests.support.controlplane.waiting import wait_until
from tests.support.faultyapi.faults import Answer


def test_status_follows_the_loan_and_its_request(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        name = unique()
        scene.change(labels={AGENT_LABEL: "enabled"})
        with scene.agent(f'match_commands = ["{name}"]', "--poll") as watching:

            async def says(text: str) -> None:
                async with asyncio.timeout(240):
                    while text not in (said := await asyncio.to_thread(ask, "status", watching.socket))[1]:
                        print(said)
                assert said[0] == 0

            await asyncio.to_thread(watching.expect, "node: ok")
            await says(
                "is lent to a cluster, as desk-7.\nThese programs give it back: "
                f"{name}.\nNo request is waiting.\n"
            )
            outage = scene.api.faults.add(Answer(503), times=None)
            with running([program(tmp_path, name), "600"]):
                await says("unanswered: it has not reached the cluster")
            outage.remove()
            await says(f"(process-match: {name}) is unanswered")
            await says(f"The program that matched: {tmp_path / name}, on ")

    run(story, tmp_path)


@pytest.mark.quick(0)
def test_host_without_a_node_is_lent_while_kubernetes_runs(tmp_path: Path) -> None:
    # Other tests run a real kubelet on this machine, so the agent gets a /proc of its own.
    proc = tmp_path / "proc"
    fake_process(proc, 1, comm=b"init")

    async def story(scene: Scene) -> None:
        scene.api.faults.add(NO_NODE, times=None)
        config = f'match_commands = ["steam"]\nrequest_group = "{os.getgid()}"'
        with scene.agent(config, "--poll", f"--proc-root={proc}") as watching:

            async def says(text: str, *, lent: bool) -> None:
                for command, failure in (("status", 0), ("request", int(lent))):
                    async with asyncio.timeout(240):
                        while (
                            "does not answer"
                            in (said := await asyncio.to_thread(ask, command, watching.socket))[1]
                        ):
                            print(said)
                    assert (said[0], "probably lent" in said[1], LAST_RESORT in said[1]) == (
                        failure,
                        lent,
                        lent,
                    )
                    assert text in said[1]

            await asyncio.to_thread(watching.expect, "there is no Node")
            await says("It is yours alone", lent=False)
            fake_process(proc, 7, comm=b"kubelet")
            await says("there is no Node desk-7", lent=True)
            (proc / "7").rename(tmp_path / "ended")
            fake_process(proc, 8, comm=b"pause", cgroup=SYSTEMD_POD)
            scene.kubeconfig.unlink()
            await says("kubeconfig cannot be read", lent=True)

    run(story, tmp_path)


@pytest.mark.slow
def test_hung_agent_says_so_delivers_its_match_and_ends(tmp_path: Path) -> None:
    # A pipe without a writer blocks its reader.
    proc = tmp_path / "proc"
    for pid, name in ((1, b"init"), (8, b"steam")):
        fake_process(proc, pid, comm=name)

    async def story(scene: Scene) -> None:
        scene.set_age(3600)
        outage = scene.api.faults.add(Answer(503), times=None)
        with scene.agent('match_commands = ["steam"]', "--poll", f"--proc-root={proc}") as watching:
            await asyncio.to_thread(watching.expect, "steam runs")
            os.mkfifo(tmp_path / "pipe")
            (tmp_path / "pipe").replace(scene.kubeconfig.with_name("reclaim.toml"))
            await asyncio.to_thread(
                wait_until,
                lambda: "The agent hangs" in ask("status", watching.socket)[1],
                seconds=240,
                what="the status",
                every=1,
            )
            outage.remove()
            assert await asyncio.to_thread(watching.process.wait, 240) == 1
        assert scene.annotations()[RECLAIM_REASON] == "process-match: steam"

    run(story, tmp_path)


@pytest.mark.quick(0)
def test_silent_callers_do_not_block_the_owner(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        with scene.agent(f'match_commands = ["{unique()}"]', "--poll") as watching, ExitStack() as silent:
            await asyncio.to_thread(watching.expect, "node: ok")
            for _ in range(50):
                silent.enter_context(closing(SocketType(AF_UNIX, SOCK_SEQPACKET))).connect(
                    str(watching.socket)
                )
            assert (await asyncio.to_thread(ask, "status", watching.socket))[0] == 0

    run(story, tmp_path)


@pytest.mark.parametrize(
    ("pid", "comm", "guess"),
    [(1, b"sh", "probably not lent"), (7, b"kubelet", "probably lent"), (7, b"sh", "not known")],
    ids=["idle", "kubelet", "hidepid"],
)
def test_commands_fail_without_an_agent(tmp_path: Path, pid: int, comm: bytes, guess: str) -> None:
    fake_process(tmp_path / "proc", pid, comm=comm)
    for command in ("status", "request"):
        status, text = ask(command, tmp_path / "socket", f"--proc-root={tmp_path / 'proc'}")
        assert (status, text.startswith("No agent answers"), guess in text) == (1, True, True)


def test_only_the_socket_of_a_dead_agent_is_replaced(tmp_path: Path) -> None:
    listen(tmp_path / "s").close()
    with listen(tmp_path / "s"), pytest.raises(OSError, match="in use"):
        listen(tmp_path / "s")


def test_root_in_a_pod_may_not_request_the_machine() -> None:
    shell = ProcessFacts(pid=7, ppid=1, comm=b"sh", exe=b"/bin/sh", argv=(b"sh",), cgroup=b"0::/user.slice\n")
    assert not refusal(shell, is_allowed=True, group="")
    in_pod = attrs.evolve(shell, cgroup=f"0::/kubepods/pod{uuid4()}/c\n".encode())
    for caller in (in_pod, attrs.evolve(shell, state="Z"), None):
        assert "not one in a pod" in refusal(caller, is_allowed=True, group="")
