"""What `check` and `install` conclude from the answer of a running agent."""

import asyncio
import sys
from pathlib import Path

import attrs
import pytest

from fivespot.agent.commands.ask_service import ask_service
from fivespot.core.agent.install.service_health import ServiceState, health_in
from fivespot.core.agent.install.units import agent_unit
from fivespot.core.agent.view import loan_of, status_of
from tests.agent.nodes import HOST, Scene, close, delete_node, lend, run
from tests.agent.running import agent
from tests.releases.last import PACKAGE
from tests.support.faultyapi.faults import Answer, Delay


async def state_of(scene: Scene, **known) -> str:
    return health_in((await scene.ask("status"))[1].splitlines(), **known).state.name


def test_service_is_connected_until_it_cannot_use_its_node(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        for change in (close, lend):
            change(scene)
            assert await state_of(scene) == "CONNECTED"
            for status in (403, 503):
                fault = scene.api.faults.add(Answer(status), times=None)
                assert await state_of(scene) == "CUT_OFF"
                fault.remove()
        scene.restart(expected_identity=attrs.evolve(HOST, machine_id="another"))
        assert await state_of(scene) == "CUT_OFF"

    run(story, tmp_path)


@pytest.mark.parametrize("program", [b"sh", b"kubelet"])
def test_missing_node_is_normal_unless_the_shell_has_it(tmp_path: Path, program: bytes) -> None:
    async def story(scene: Scene) -> None:
        scene.stepped.start_program(7, program)
        await scene.sync()
        for leave in (lambda: delete_node(scene), scene.kubeconfig.unlink, scene.restart):
            leave()
            assert (await state_of(scene), await state_of(scene, node_exists=True)) == ("NO_NODE", "CUT_OFF")

    run(story, tmp_path)


def test_kubelet_whose_node_was_never_found_is_a_fault(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        delete_node(scene)
        assert await state_of(scene) == "NO_NODE"
        scene.stepped.start_program(7, b"kubelet")
        assert await state_of(scene) == "CUT_OFF"

    run(story, tmp_path)


def test_refused_heartbeat_is_a_fault_while_one_is_due(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        lend(scene, 3600)
        scene.api.faults.add(Answer(403), verb="patch", times=None)
        await scene.sync()
        scene.stepped.check()
        await scene.sync()
        assert await state_of(scene) == "REFUSED"
        close(scene)
        assert await state_of(scene) == "CONNECTED"

    run(story, tmp_path)


def test_wait_for_the_server_differs_from_a_hang(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        def state_without_a_sync() -> str:
            state, clocks = scene.stepped.state, scene.clock()
            return health_in(status_of(state, clocks, loan_of(state, clocks, clocks.uptime))).state.name

        assert state_without_a_sync() == "STARTING"
        await scene.sync()
        assert state_without_a_sync() == "SLOW"
        scene.clock.advance(11)
        assert state_without_a_sync() == "IMPAIRED"

    run(story, tmp_path)


def test_service_that_sees_no_other_process_is_impaired(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        scene.stepped.end_program(1)
        scene.stepped.check()
        assert await state_of(scene) == "IMPAIRED"

    run(story, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("modules", ["", PACKAGE], ids=["today", "last release"])
def test_slow_start_and_one_error_are_no_fault(tmp_path: Path, modules: Path | str) -> None:
    program = (
        "env",
        f"PYTHONPATH={modules}",
        sys.executable,
        "-c",
        "from fivespot.agent.main import main; main()",
    )

    async def story(scene: Scene) -> None:
        async def state() -> ServiceState:
            unit = agent_unit(flags=[f"--socket={watching.socket}"])
            return (await asyncio.to_thread(ask_service, unit, 120)).state

        scene.api.faults.add(Delay(8))
        access = ("--kubeconfig", scene.kubeconfig, "--node-name=desk-7", "--skip-host-id-check")
        files = ("--list-copy", scene.list_copy, "--owner-first-dir", tmp_path)
        with agent(tmp_path / "own.toml", "--poll", *access, *files, program=program, dry=False) as watching:
            await asyncio.to_thread(watching.expect, "detector")
            assert await state() is ServiceState.CONNECTED
            scene.api.faults.add(Answer(503))
            assert await state() is ServiceState.CONNECTED
            scene.api.faults.add(Answer(503), times=None)
            assert await state() is ServiceState.CUT_OFF

    run(story, tmp_path)
