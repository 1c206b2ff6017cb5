"""`on_unlock` of the static file, with a real logind on the bus of a host of its own."""

import asyncio
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest
import yaml

from fivespot.adapters.node.host import host_identity
from fivespot.adapters.node.service import PROGRAM_PATH
from fivespot.core.agent.owner.sessions import LOGIN, UNLOCK
from fivespot.core.names import AGENT_HEARTBEAT, AGENT_LABEL, RECLAIM_REASON
from fivespot.core.protocol import features
from fivespot.core.protocol.heartbeat import heartbeat_from_words
from tests.adapters.node.started import program, running, unique
from tests.agent.nodes import Scene, node, run
from tests.agent.running import RunningAgent, agent
from tests.support.controlplane.waiting import wait_until
from tests.support.desktop import Desktop
from tests.support.nodeagent.systemd_host import SystemdHost

WATCHES = "watching logind"


@pytest.fixture
def desktop(start_systemd: type[SystemdHost]) -> Iterator[Desktop]:
    with start_systemd() as host:
        yield Desktop(host)


@pytest.fixture
def config(tmp_path: Path) -> Path:
    path = tmp_path / "reclaim.toml"
    path.write_text("on_unlock = true\n")
    return path


def lock_and_unlock(desktop: Desktop, session: str) -> None:
    desktop.set_hint(session, to=True)
    desktop.set_hint(session, to=False)


def expect_without_match(watching: RunningAgent, text: str) -> None:
    messages = (line["message"] for line in watching.lines())
    assert text in next(it for it in messages if text in it or it in {LOGIN, UNLOCK})


def assert_nothing_counted(desktop: Desktop, watching: RunningAgent, session: str) -> None:
    """Cause three matches. An earlier match would be logged before them."""
    lock_and_unlock(desktop, session)
    desktop.log_in("x11")
    desktop.log_in("wayland")
    assert [watching.expect("desktop-session")["message"] for _ in range(3)] == [UNLOCK, LOGIN, LOGIN]


def test_only_a_person_at_a_desktop_counts(agent_file: Path, desktop: Desktop, config: Path) -> None:
    session, locked = desktop.log_in(), desktop.log_in()
    desktop.set_hint(locked, to=True)
    with agent(config, inside=desktop.bus, program=(agent_file,)) as watching:
        watching.expect(WATCHES)
        desktop.set_hint(session, to=False)
        for idle in (True, False):
            desktop.set_hint(session, to=idle, hint="Idle")
        # SSH, cron, and the greeter.
        for kind, role in (("tty", "user"), ("unspecified", "background"), ("wayland", "greeter")):
            lock_and_unlock(desktop, desktop.log_in(kind, role))
        desktop.imitate_unlock(locked)
        assert_nothing_counted(desktop, watching, session)
        desktop.set_hint(locked, to=False)
        assert watching.expect("desktop-session")["message"] == UNLOCK


def test_restart_of_logind_or_bus_is_no_unlock(agent_file: Path, desktop: Desktop, config: Path) -> None:
    session = desktop.log_in()
    with agent(config, inside=desktop.bus, program=(agent_file,)) as watching:
        watching.expect(WATCHES)
        for units, problem in (
            (["systemd-logind"], "logind does not run"),
            (["systemd-logind", "dbus.socket", "dbus"], "logind cannot be reached"),
        ):
            desktop.set_hint(session, to=True)
            desktop.host.run("systemctl", "stop", *units)
            expect_without_match(watching, problem)
            desktop.host.run("systemctl", "start", *units)
            expect_without_match(watching, WATCHES)
            assert_nothing_counted(desktop, watching, session)


def test_key_is_followed_without_a_restart(agent_file: Path, desktop: Desktop, config: Path) -> None:
    session, name = desktop.log_in(), unique()
    new = config.with_suffix(".new")
    with agent(config, inside=desktop.bus, program=(agent_file,)) as watching:
        watching.expect(WATCHES)
        new.write_text(f'match_commands = ["{name}"]')
        new.replace(config)
        with running([program(config.parent, name), "600"]):
            watching.expect(f"{name} runs")
        lock_and_unlock(desktop, session)
        desktop.host.run("systemctl", "stop", "systemd-logind", "dbus.socket", "dbus")
        process = psutil.Process(watching.process.pid)
        wait_until(lambda: not process.net_connections("unix"), seconds=120, what="all signals are read")
        new.write_text("on_unlock = true")
        new.replace(config)
        expect_without_match(watching, "logind cannot be reached")


def test_service_requests_the_machine_back(agent_file: Path, desktop: Desktop, config: Path) -> None:
    host, session = desktop.host, desktop.log_in()

    def steps(scene: Scene) -> None:
        def reports(*, reached: bool) -> None:
            wait_until(
                lambda: (
                    heartbeat_from_words(
                        scene.annotations("desk-8").get(AGENT_HEARTBEAT, "").split()
                    ).confirms(features.UNLOCK)
                    is reached
                ),
                seconds=120,
                what=f"the heartbeat says that logind is reached: {reached}",
            )

        (host.root / "etc/kubeconfig").write_text(scene.kubeconfig.read_text())
        access = ("--kubeconfig=/etc/kubeconfig", "--node-name=desk-8")
        install = (agent_file, "install", "--host-root", host.root, "--config", config, *access)
        subprocess.run([*host.beside, *install], check=True)
        reports(reached=True)
        assert "1 desktop session, 0 locked" in host.run(
            PROGRAM_PATH, "check", "--kubeconfig=/missing", check=False
        )
        host.run("systemctl", "stop", "systemd-logind")
        reports(reached=False)
        assert "does not give it back now: logind does not run" in host.run(PROGRAM_PATH, "status")
        assert "FAILED  logind         logind does not run" in host.run(
            PROGRAM_PATH, "check", "--kubeconfig=/missing", check=False
        )
        host.run("systemctl", "start", "systemd-logind")
        reports(reached=True)
        assert "Logging in at the desktop gives it back" in host.run(PROGRAM_PATH, "status")
        assert RECLAIM_REASON not in scene.annotations("desk-8")
        lock_and_unlock(desktop, session)
        wait_until(lambda: RECLAIM_REASON in scene.annotations("desk-8"), seconds=120, what="the request")
        assert scene.annotations("desk-8")[RECLAIM_REASON] == UNLOCK

    async def story(scene: Scene) -> None:
        own = node("desk-8", host_identity())
        own["metadata"]["labels"] = {AGENT_LABEL: "enabled"}
        scene.api.create("v1", "nodes", own)
        await asyncio.to_thread(steps, scene)

    run(story, config.parent)


def test_agent_with_the_rights_of_the_pod_sees_a_login(
    agent_file: Path, desktop: Desktop, config: Path
) -> None:
    shutil.copy(agent_file, desktop.host.root / "usr/local")
    shutil.copy(config, desktop.host.root / "usr/local")
    patch = yaml.safe_load((Path(__file__).parents[2] / "deploy/node-agent-pod/daemonset.yaml").read_text())
    (container,) = patch["spec"]["template"]["spec"]["containers"]
    environment = [f"{it['name']}={it['value']}" for it in container["env"] if "value" in it]
    inside = (
        *("nsenter", f"--target={desktop.host.pid}", "--all", "--"),
        # A pod has a /run of its own.
        *("unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /run && exec "$@"', "sh"),
        *("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"),
        *("--inh-caps=+sys_ptrace", "--ambient-caps=+sys_ptrace", "env", *environment),
    )
    there = Path("/usr/local")
    with agent(there / config.name, "--poll", inside=inside, program=(there / agent_file.name,)) as watching:
        watching.expect(WATCHES)
        desktop.log_in()
        watching.expect(LOGIN)
        # If nsenter ended first, the host could not stop until this machine has reaped the agent.
        psutil.Process(watching.process.pid).children()[0].terminate()
        watching.process.wait(120)


def test_host_without_a_bus_still_matches_programs(agent_file: Path, config: Path) -> None:
    name, missing = unique(), config.with_name("no-bus")
    config.write_text(f'match_commands = ["{name}"]\non_unlock = true\n')
    inside = ("env", f"DBUS_SYSTEM_BUS_ADDRESS=unix:path={missing}")
    with agent(config, inside=inside, program=(agent_file,)) as watching:
        watching.expect(f"logind cannot be reached at {missing}: No such file or directory")
        with running([program(config.parent, name), "600"]):
            watching.expect(f"{name} runs")
