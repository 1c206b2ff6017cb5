"""A reset has failed, and `status` shows the owner how to end the pods of that loan, and no others."""

import os
import shutil
import subprocess
from contextlib import ExitStack
from pathlib import Path
from uuid import uuid4

import psutil
import pytest

from fivespot.adapters.node.kubelet import host_processes
from fivespot.adapters.node.procfs import Procfs
from fivespot.core.agent.owner.ending_pods import leftover_lines
from fivespot.core.kubernetes.distributions import DISTRIBUTIONS
from fivespot.core.names import K0SMOTRON_MACHINE
from tests.adapters.node.started import fake_process, running, unique
from tests.agent.nodes import Scene, close, delete_node, register, run
from tests.core.agent.corpus import POD_UID
from tests.core.agent.owner.pod_processes import K0S, LEFT, OWN_CLUSTERS, container, kill_in
from tests.support.controlplane.waiting import wait_until
from tests.support.faultyapi.faults import Answer
from tests.support.node.host import cgroup

COMMANDS = [f"sudo systemctl stop {K0S}", kill_in(f"kubepods/burstable/pod{POD_UID}")]


class DeskWithPods:
    """A host with a pod of k0s, and with its owner's MicroK8s."""

    def __init__(self, scene: Scene) -> None:
        self.scene = scene
        folder = scene.kubeconfig.parent
        self.kubeconfigs = {it.name: Path(f"{folder}{it.kubelet_kubeconfig}") for it in DISTRIBUTIONS}
        for it in (*LEFT, *container(*OWN_CLUSTERS["MicroK8s"])):
            fake_process(folder / "processes", it.pid, comm=b"sh", cgroup=it.cgroup, ppid=it.parent_pid)
        unit = b"0::/system.slice/snap.microk8s.daemon-kubelite.service\n"
        fake_process(folder / "processes", 30, comm=b"kubelite", cgroup=unit)
        self.restart()

    def restart(self, **settings) -> None:
        self.scene.restart(places=tuple(map(str, self.kubeconfigs.values())), **settings)

    def join(self, distribution: str) -> None:
        self.kubeconfigs[distribution].parent.mkdir(parents=True, exist_ok=True)
        self.kubeconfigs[distribution].write_text(self.scene.api.kubeconfig())

    def start_kubelet(self, unit: str) -> None:
        group = f"0::/system.slice/{unit}\n".encode()
        fake_process(self.scene.kubeconfig.parent / "processes", 40, comm=b"kubelet", cgroup=group)

    def end_pod(self) -> None:
        for process in LEFT:
            self.scene.stepped.end_program(process.pid)

    async def have_loan(self, ended_ago: float = 60) -> None:
        self.join("k0s")
        self.scene.change(labels={K0SMOTRON_MACHINE: "desk-7"})
        assert await self.commands() == []
        delete_node(self.scene)
        await self.scene.sync()
        self.scene.clock.advance(ended_ago)

    async def commands(self) -> list[str]:
        ok, text = await self.scene.ask("status")
        assert ok
        return [line.strip() for line in text.splitlines() if line.startswith("  ")]


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("credentials", ["stale", "none", "the owner's"])
def test_status_shows_how_to_end_leftover_pods(tmp_path: Path, credentials: str, restarts: bool) -> None:
    async def story(scene: Scene) -> None:
        desk = DeskWithPods(scene)
        await desk.have_loan()
        if credentials != "stale":
            desk.kubeconfigs["k0s"].unlink()
        if credentials == "the owner's":
            desk.join("MicroK8s")
            register(scene)
        if restarts:
            desk.restart()
        assert await desk.commands() == COMMANDS
        assert "--node-name" not in (await scene.ask("status"))[1]
        desk.end_pod()
        assert await desk.commands() == []

    run(story, tmp_path)


def test_each_reset_has_a_minute_before_it_is_missed(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        desk = DeskWithPods(scene)
        for _ in range(2):
            await desk.have_loan(ended_ago=59)
            _, text = await scene.ask("status")
            assert [it in text for it in ("being given back", "not reset", "systemctl")] == [
                True,
                False,
                False,
            ]
            scene.clock.advance(1)
            assert await desk.commands() == COMMANDS
            register(scene)

    run(story, tmp_path)


def test_loan_that_0_8_0_has_stored_gets_its_commands(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        (tmp_path / "agent.loan").write_text(
            f'{{"boot_id": "this boot", "node_name": "desk-7", "service": "{K0S}"}}'
        )
        desk = DeskWithPods(scene)
        await scene.sync()
        scene.clock.advance(60)
        assert await desk.commands() == COMMANDS

    run(story, tmp_path)


def test_kubelet_without_the_loans_kubeconfig_is_spared(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        desk = DeskWithPods(scene)
        desk.start_kubelet(K0S)
        await desk.have_loan()
        assert await desk.commands() == COMMANDS
        desk.kubeconfigs["k0s"].unlink()
        assert await desk.commands() == []

    run(story, tmp_path)


def test_owners_k0s_after_a_loan_gives_no_command(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        desk = DeskWithPods(scene)
        await desk.have_loan()
        shutil.rmtree(tmp_path / "processes")
        desk.start_kubelet("k0scontroller.service")
        register(scene)
        await scene.ask("request")
        scene.clock.advance(61)
        assert await desk.commands() == []
        scene.change(labels={K0SMOTRON_MACHINE: "desk-7"})
        assert "sudo systemctl stop k0scontroller.service" in await desk.commands()

    run(story, tmp_path)


def test_loan_of_another_boot_gives_no_command(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        desk = DeskWithPods(scene)
        await desk.have_loan()
        desk.restart(boot_id="the next boot")
        assert await desk.commands() == []

    run(story, tmp_path)


def test_outage_does_not_end_a_loan(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        desk = DeskWithPods(scene)
        await desk.have_loan()
        scene.api.faults.add(Answer(503), times=None)
        desk.restart()
        assert await desk.commands() == []

    run(story, tmp_path)


@pytest.mark.parametrize("is_closed", [False, True], ids=["the owner's k0s", "a closed Node"])
def test_node_that_was_not_lent_leaves_no_command(tmp_path: Path, is_closed: bool) -> None:
    async def story(scene: Scene) -> None:
        desk = DeskWithPods(scene)
        desk.join("k0s")
        if is_closed:
            close(scene)
        await scene.sync()
        delete_node(scene)
        await scene.sync()
        scene.clock.advance(60)
        assert await desk.commands() == []

    run(story, tmp_path)


def test_request_to_the_owners_cluster_gives_no_command(tmp_path: Path) -> None:
    async def story(scene: Scene) -> None:
        desk = DeskWithPods(scene)
        desk.end_pod()
        desk.join("MicroK8s")
        await scene.ask("request")
        scene.clock.advance(61)
        assert scene.stepped.loan.is_unanswered_too_long
        assert await desk.commands() == []

    run(story, tmp_path)


def _start_container(stack: ExitStack, tops: list[Path], shim_group: str, group: str) -> psutil.Process:
    shim = psutil.Process(stack.enter_context(running(["sh", "-c", "sleep 3600; read line"])))
    (child,) = wait_until(shim.children, seconds=120, what="the container", every=0.01)
    # A new cpuset of cgroup v1 refuses processes.
    for top in (it for it in tops if it.parent.name != "cpuset"):
        for process, path in ((shim, shim_group), (child, group)):
            Path(f"{top}{path}").mkdir(parents=True, exist_ok=True)
            Path(f"{top}{path}/cgroup.procs").write_text(str(process.pid))
    return child


@pytest.mark.skipif(os.geteuid() != 0, reason="a control group needs root")
def test_printed_command_spares_the_owners_processes() -> None:
    top = f"{unique()}.slice"
    service = f"k0s{unique()}.service"
    with ExitStack() as stack:
        try:
            tops = stack.enter_context(cgroup(top))
        except OSError as error:
            pytest.skip(f"no control group can be created: {error}")
        left = [
            _start_container(stack, tops, f"/system.slice/{service}", f"/kubepods{qos}/pod{uuid4()}/c")
            for qos in ("", "/burstable")
        ]
        own = [_start_container(stack, tops, *it) for it in OWN_CLUSTERS.values()]
        kill = leftover_lines(host_processes(Procfs()), service, has_credentials=True)[3]
        own += [_start_container(stack, tops, *it) for it in OWN_CLUSTERS.values()]
        assert kill.count("/sys/fs/cgroup") == kill.count(f"/{top}/") > 0, "it may reach only our groups"
        subprocess.run(["sh", "-c", kill.replace("sudo kill -KILL", "sh -c 'kill -KILL $@' sh")], check=True)
        wait_until(lambda: not any(it.is_running() for it in left), seconds=120, what="the end", every=0.01)
        assert all(it.is_running() and it.status() != psutil.STATUS_ZOMBIE for it in own)
