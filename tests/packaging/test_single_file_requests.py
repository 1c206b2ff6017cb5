"""Requests of the static file. Its signals, sockets and groups are not those of the tests' Python."""

import asyncio
import grp
import os
import shutil
import signal
import subprocess
from pathlib import Path

import pytest

from fivespot.adapters.node.procfs import Procfs
from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.names import AGENT_HEARTBEAT, AGENT_LABEL, RECLAIM_REASON
from tests.adapters.node.started import program, running, unique
from tests.agent.nodes import Scene, run
from tests.support.controlplane.waiting import wait_until
from tests.support.faultyapi.faults import Answer, Cut, Silence


def test_no_outage_loses_a_request(agent_file: Path, tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        name = unique()
        path, config = program(tmp_path, name), f'match_commands = ["{name}"]'
        scene.set_age(3600, labels={AGENT_LABEL: "enabled"})

        async def stored(key: str) -> str:
            return await asyncio.to_thread(
                wait_until, lambda: scene.annotations().get(key, ""), seconds=120, what=key
            )

        await scene.api.stop()
        with scene.agent(config, program=agent_file) as watching:
            with running([path, "600"]):
                await asyncio.to_thread(watching.expect, f"{name} runs")
            await scene.api.start()
            await stored(RECLAIM_REASON)
            for fault in (None, Cut(), Silence(), Answer(503)):
                await asyncio.to_thread(watching.expect, "requested the machine back")
                if fault is None:
                    await scene.api.stop()
                    await scene.api.start()
                    # Whether a write to the closed connection raises this signal depends on the timing.
                    watching.process.send_signal(signal.SIGPIPE)
                else:
                    scene.api.faults.add(fault)
                scene.change(annotations={})
                with running([path, "600"]):
                    await stored(RECLAIM_REASON)
        scene.change(annotations={})
        with scene.agent(config, program=agent_file):
            assert (await stored(AGENT_HEARTBEAT)).split()[0] == expected_heartbeat(config).digest

    run(story, tmp_path)


@pytest.mark.skipif(os.getuid() != 0, reason="only root can act as other users")
def test_only_root_and_the_group_may_request(agent_file: Path, tmp_path: Path) -> None:
    if (itself := Procfs().read(os.getpid())) is None or itself.in_pod:
        pytest.skip("the tests run in a pod, which may not request a machine")

    async def story(scene: Scene) -> None:
        config = f'match_commands = ["{unique()}"]\nrequest_group = "users"'
        with scene.agent(config, program=agent_file) as watching:
            watching.socket.parent.chmod(0o755)
            copy = shutil.copy(agent_file, watching.socket.parent)

            def ask(command: str, uid: int, *groups: int) -> str:
                arguments = [copy, command, "--socket", watching.socket]
                done = subprocess.run(
                    arguments,
                    user=uid,
                    group=uid,
                    extra_groups=groups,
                    capture_output=True,
                    text=True,
                    check=False,
                )
                return f"{done.returncode} {done.stdout}{done.stderr}"

            await asyncio.to_thread(watching.expect, "node: ok")
            assert (await asyncio.to_thread(ask, "status", 4711)).startswith("0 This machine is")
            assert (await asyncio.to_thread(ask, "request", 4711)).startswith(
                "1 Only root and members of the group users"
            )
            assert not scene.annotations()
            for uid, *groups in ((0,), (4711, grp.getgrnam("users").gr_gid)):
                await asyncio.to_thread(ask, "request", uid, *groups)
                await asyncio.to_thread(watching.expect, "requested the machine back")
                assert scene.annotations()[RECLAIM_REASON] == f"owner-request: uid {uid}"
                scene.change(annotations={})

    run(story, tmp_path)
