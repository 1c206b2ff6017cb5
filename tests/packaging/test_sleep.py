"""Sleep and waking of the installed static file, with the real logind and systemd of Debian 12 and 13.

The test is the controller. The suspend and the waking are stand-ins, and the battery is a folder.
"""

import asyncio
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from fivespot.adapters.node.service import PROGRAM_PATH, UNIT_NAME
from fivespot.adapters.node.wake_timer import TIMER
from fivespot.core import names
from fivespot.core.agent.owner.sessions import UNLOCK
from fivespot.core.agent.owner.sleep import Sleep
from fivespot.core.times.instant import format_instant
from tests.agent.nodes import Scene, run
from tests.packaging.service_desk import ServiceDesk
from tests.support.controlplane.waiting import until
from tests.support.desktop import Desktop
from tests.support.nodeagent import sleeping
from tests.support.nodeagent.systemd_host import SystemdHost

_ASKED = {names.AWAY_FOR_ANNOTATION: "10m", names.WANTED_UNTIL_ANNOTATION: "2999-01-01T00:00:00Z"}


def timer_follows_the_node(desk: ServiceDesk) -> None:
    def timer() -> str:
        return desk.host.run("systemctl", "show", "--property=TimersCalendar,WakeSystem,ActiveState", TIMER)

    def wanted_in(hours: int) -> None:
        start = datetime.now(UTC).replace(microsecond=0) + timedelta(hours=hours)
        desk.close(
            annotations={names.AWAY_FOR_ANNOTATION: "10m", names.WAKE_AT_ANNOTATION: format_instant(start)}
        )
        desk.says("it wakes itself on")
        alarm = f"OnCalendar={start - timedelta(minutes=12):%Y-%m-%d %H:%M:%S} UTC"
        until(
            alarm, lambda: {"WakeSystem=yes", "ActiveState=active"} <= {*timer().split()} and alarm in timer()
        )

    wanted_in(5)
    wanted_in(2)
    desk.host.run("systemctl", "restart", UNIT_NAME)
    wanted_in(3)
    assert desk.desktop.inhibitors() == []
    desk.close(annotations={names.AWAY_FOR_ANNOTATION: "10m"})
    desk.says("is not lent")
    until("the timer is gone", lambda: "ActiveState=inactive" in timer())


def lock_outlasts_logind(desk: ServiceDesk, session: str) -> None:
    """The unlock is that of Plasma: nothing but a change of the hint."""
    desktop = desk.desktop
    desk.scene.api.world.store.get("nodes", ("", "desk-7"))["spec"] = {}
    desk.scene.change(annotations=_ASKED)
    desk.awake_for(3600)
    desk.says(Sleep.BLOCKED.value)
    desk.host.run("systemctl", "restart", "systemd-logind")
    until("logind knows the lock again", lambda: desktop.property_of(session, "LockedHint") == "True")
    desk.says(Sleep.BLOCKED.value)
    assert names.RECLAIM_REASON not in desk.scene.annotations()
    desk.scene.change(annotations={})
    desk.says("is lent")
    desktop.set_hint(session, to=False)
    until("the request", lambda: desk.scene.annotations().get(names.RECLAIM_REASON) == UNLOCK)
    desk.await_locks()
    desktop.set_hint(session, to=True)
    desk.scene.change(annotations={})
    desk.says(Sleep.BLOCKED.value)


def lock_is_in_nobodys_way(desk: ServiceDesk) -> None:
    desktop = desk.desktop
    until("the lock", desktop.inhibitors)
    desktop.suspend()
    until("root has suspended the host", lambda: desktop.suspends() == 1)
    (desk.host.root / "run/supplies/BAT0/status").write_text("Discharging\n")
    until("the agent has suspended the host", lambda: desktop.suspends() == 2)
    assert desktop.inhibitors() == []


@pytest.mark.parametrize("logind", [252, 257])
def test_service_wakes_the_host_and_lets_it_sleep(
    agent_file: Path, start_systemd: type[SystemdHost], debian_13: Path, logind: int, tmp_path: Path
) -> None:
    def steps(desk: ServiceDesk) -> None:
        assert desk.host.run("systemctl", "--version").split()[1] == str(logind)
        session = desk.desktop.log_in(seat="seat0")
        desk.desktop.set_hint(session, to=True)
        desk.install(agent_file)
        timer_follows_the_node(desk)
        lock_outlasts_logind(desk, session)
        lock_is_in_nobodys_way(desk)
        desk.close(annotations={names.WAKE_AT_ANNOTATION: "2099-01-01T00:00:00Z"})
        desk.says("it wakes itself on")
        desk.host.run(PROGRAM_PATH, "uninstall")
        assert desk.host.left_of_agent() == []

    async def story(scene: Scene) -> None:
        await asyncio.to_thread(steps, ServiceDesk(Desktop(host), scene, asyncio.get_running_loop()))

    with start_systemd(debian_13 if logind == 257 else None, sleeping.prepare) as host:
        try:
            run(story, tmp_path)
        finally:
            # pytest shows this after a failure.
            print(host.run("journalctl", "--unit=5spot-*", "--unit=systemd-logind", check=False))
