"""The sleep lock and `request` of the installed static file, with a real logind. The test is the controller.

tests/live/test_plain_node.py has the archive as the service, and a real controller.
"""

import asyncio
import shutil
import subprocess
from pathlib import Path

from fivespot.adapters.node.service import PROGRAM_PATH, UNIT_NAME
from fivespot.core import names
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.owner.sleep import Sleep
from tests.agent.nodes import Scene, run
from tests.agent.running import AGENT
from tests.packaging.service_desk import ServiceDesk
from tests.support.controlplane.waiting import until
from tests.support.desktop import OLD_SLEEP_LOCK, Desktop
from tests.support.nodeagent.systemd_host import SystemdHost

_ARCHIVE = "/usr/local/5spot-agent.pyz"


def stays_awake(desk: ServiceDesk) -> None:
    """The Node is one of Cluster API. A new label spares the five seconds until the agent's next check."""
    desk.says("is lent")
    assert desk.desktop.inhibitors() == []
    desk.awake_for(3600)
    desk.says(Sleep.BLOCKED.value)
    assert desk.desktop.inhibitors() == [OLD_SLEEP_LOCK]
    assert Sleep.BLOCKED.value in desk.ask(PROGRAM_PATH, "status", user="daemon")[1]

    desk.host.run("systemctl", "restart", UNIT_NAME)
    desk.says(Sleep.BLOCKED.value)
    desk.await_locks(OLD_SLEEP_LOCK)

    desk.host.run("systemctl", "stop", "systemd-logind")
    desk.awake_for(4000)
    desk.says(Sleep.REFUSED.value)
    desk.host.run("systemctl", "start", "systemd-logind")
    desk.awake_for(4500)
    desk.says(Sleep.BLOCKED.value)
    desk.await_locks(OLD_SLEEP_LOCK)

    battery = desk.host.root / "run/supplies/BAT0/status"
    battery.write_text("Discharging\n")
    desk.awake_for(5000)
    desk.says(Sleep.ON_BATTERY.value)
    desk.await_locks()
    battery.write_text("Charging\n")

    desk.awake_for(2)
    desk.says("is lent")
    desk.set_network(up=False)
    until("the end", lambda: "sleep lock: expired" in desk.host.run("journalctl", f"--unit={UNIT_NAME}"))
    desk.await_locks()
    desk.set_network(up=True)


def only_the_user_at_the_screen_asks(desk: ServiceDesk) -> None:
    desktop, kept = desk.desktop, lambda: desk.scene.annotations().get(names.KEPT_UNTIL_ANNOTATION)
    desk.close(
        annotations={names.AWAY_FOR_ANNOTATION: "10m", names.WANTED_UNTIL_ANNOTATION: "2999-01-01T00:00:00Z"}
    )
    greeter = desktop.log_in(role="greeter", user="bin", seat="seat0")
    owner = desktop.log_in(seat="seat0")
    desktop.log_in("tty", user="sys")
    for active, refused in ((greeter, ("bin", "daemon")), (owner, ("bin", "sys"))):
        desktop.switch_to(active)
        for user in refused:
            status, text = desk.ask(PROGRAM_PATH, "request", "--until", "08:00", user=user)
            assert (status, text.startswith("Only root")) == (1, True), user
    assert not kept()
    for program in (PROGRAM_PATH, _ARCHIVE):
        for options, text in (
            ((), "So this request has no effect."),
            (("--until", "08:00"), " at 08:00. To take that back"),
            (("--cancel",), "You no longer keep this machine."),
        ):
            status, answer = desk.ask(program, "request", *options, user="daemon")
            assert (status, text in answer, bool(kept())) == (0, True, "--until" in options), answer

    desk.says(PresenceSign.LOCK_UNREPORTED.value)
    desktop.log_out(owner)
    desk.says("have been away for 10m: that is in")
    assert desk.ask(PROGRAM_PATH, "request", user="daemon")[0] == 1


def keeps_without_a_network(desk: ServiceDesk) -> None:
    """A reboot empties /run."""
    desk.set_network(up=False)
    status, answer = desk.ask(PROGRAM_PATH, "request", "--until", "3h")
    assert (status, "has not reached the cluster" in answer) == (1, True), answer
    desk.host.run("systemctl", "stop", UNIT_NAME)
    desk.host.run("rm", "-r", "/run/5spot")
    desk.set_network(up=True)
    desk.host.run("systemctl", "start", UNIT_NAME)
    desk.says("You keep it until")
    assert names.KEPT_UNTIL_ANNOTATION in desk.scene.annotations()
    desk.host.run("systemctl", "restart", UNIT_NAME)
    desk.says("You keep it until")


def test_service_stays_awake_and_obeys_the_owner(
    agent_file: Path, start_systemd: type[SystemdHost], tmp_path: Path
) -> None:
    def steps(desk: ServiceDesk) -> None:
        subprocess.run([AGENT, "pack", tmp_path / "archive"], check=True)
        shutil.copy(tmp_path / "archive", f"{desk.host.root}{_ARCHIVE}")
        desk.install(agent_file)
        stays_awake(desk)
        only_the_user_at_the_screen_asks(desk)
        keeps_without_a_network(desk)
        desk.host.run(PROGRAM_PATH, "uninstall")
        assert desk.host.left_of_agent() == []

    async def story(scene: Scene) -> None:
        await asyncio.to_thread(steps, ServiceDesk(Desktop(host), scene, asyncio.get_running_loop()))

    with start_systemd() as host:
        try:
            run(story, tmp_path)
        finally:
            # pytest shows this after a failure.
            print(host.run("journalctl", f"--unit={UNIT_NAME}", check=False))
