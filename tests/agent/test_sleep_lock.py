"""The sleep lock and the wake timer of a laptop, with a stand-in for logind and systemd."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import attrs
import pytest
from jeepney import DBusAddress, DBusErrorResponse, new_error, new_method_call

from fivespot.adapters.node.bus import refused_call_error
from fivespot.adapters.node.sleep import lid
from fivespot.adapters.node.wake_timer import has_timer
from fivespot.agent.daemon.effects.sleep_lock import LockHolder
from fivespot.core.agent.actions import ReadPower
from fivespot.core.agent.events import HostRequested
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.keeping import CANCELLED_KEEP_END
from fivespot.core.agent.owner.power import Lid
from fivespot.core.agent.owner.sleep import Sleep
from fivespot.core.agent.rules import sleep_lock, wake_timer
from tests.agent.laptop import HOUR, LENT, WANTED, Laptop
from tests.core.agent.owner.power_supplies import MAINS
from tests.core.agent.owner.states import CLOSED, NOW
from tests.support.logind_replay import Logind
from tests.support.sizes import sized


@pytest.fixture(params=sized([257], [252, 257]))
def laptop(logind: Logind, request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Laptop]:
    logind.version = request.param
    with closing(Laptop(tmp_path)) as found:
        yield found


def test_lock_refuses_only_the_idle_timer(logind: Logind, laptop: Laptop) -> None:
    for logind.version in (252, 257):
        assert (laptop.at(0, CLOSED), laptop.at(5)) == (Sleep.ALLOWED, Sleep.BLOCKED)
        assert (logind.suspend(), logind.suspend(privileged=True)) == (False, True)


@pytest.mark.parametrize("node", [LENT, CLOSED], ids=["lent", "just given back"])
def test_closed_lid_of_plasma_ends_in_one_sleep(logind: Logind, laptop: Laptop, node: NodeState) -> None:
    laptop.at(0)
    logind.plasma_closes_lid()
    assert logind.suspends == 0
    laptop.at(5, node)
    laptop.at(10, node)
    assert (logind.suspends, logind.modes) == (1, [])


def test_owed_sleep_waits_for_the_lock_of_another(logind: Logind, laptop: Laptop) -> None:
    laptop.at(0)
    logind.other_locks["backup"] = "sleep"
    logind.plasma_closes_lid()
    laptop.at(5)
    assert logind.suspends == 0
    del logind.other_locks["backup"]
    laptop.at(10)
    assert logind.suspends == 1


@pytest.mark.parametrize("noticed", [True, False])
def test_laptop_that_has_slept_is_owed_no_sleep(logind: Logind, laptop: Laptop, noticed: bool) -> None:
    logind.log_in("desk", LockedHint=True)
    laptop.at(0)
    laptop.pull_plug()
    for seconds in (*[5] * noticed, 2400, 2425, 2450):
        laptop.at(seconds)
    assert logind.suspends == 0


def test_agent_suspends_for_no_other_lid(logind: Logind, laptop: Laptop, subtests: pytest.Subtests) -> None:
    for name, lent_before, taker, docked, state in (
        ("logind handles it", True, None, False, Sleep.LID_CLOSED),
        ("closed before the loan", False, "PowerDevil", False, Sleep.LID_CLOSED),
        ("second screen", True, "PowerDevil", True, Sleep.BLOCKED),
        ("told to stay awake", True, "sleep infinity", False, Sleep.BLOCKED),
    ):
        with subtests.test(name):
            logind.manager["LidClosed"] = False
            laptop.at(0, LENT if lent_before else CLOSED)
            logind.manager |= {"Docked": docked, "LidClosed": True}
            logind.other_locks = {taker: "handle-lid-switch"} if taker else {}
            assert (laptop.at(5), laptop.at(30), logind.suspends) == (state, state, 0)


@pytest.mark.parametrize(
    ("session", "suspends"),
    [({"LockedHint": True}, 1), ({"Class": "greeter"}, 1), ({}, 0), ({"Type": "tty", "Remote": True}, 0)],
    ids=["locked", "greeter", "in use", "server"],
)
def test_pulled_plug_ends_in_sleep(logind: Logind, laptop: Laptop, session: dict, suspends: int) -> None:
    logind.log_in("desk", **session)
    laptop.at(0)
    laptop.pull_plug()
    assert (laptop.at(5), laptop.at(20), logind.modes, logind.suspends) == (*[Sleep.ON_BATTERY] * 2, [], 0)
    laptop.at(25)
    laptop.at(50)
    assert logind.suspends == suspends


def test_plug_that_returns_in_time_ends_no_loan(logind: Logind, laptop: Laptop) -> None:
    logind.log_in("desk", LockedHint=True)
    laptop.at(0)
    laptop.pull_plug()
    laptop.at(5)
    laptop.supplies = [MAINS]
    assert (laptop.at(10), laptop.at(35), logind.suspends) == (Sleep.BLOCKED, Sleep.BLOCKED, 0)


@pytest.mark.parametrize(("resumed", "suspends"), [(-118, 1), (-600, 0)], ids=["by the timer", "by a person"])
def test_laptop_that_is_woken_on_battery_sleeps_again(
    logind: Logind, laptop: Laptop, resumed: int, suspends: int
) -> None:
    logind.log_in("desk", LockedHint=True)
    assert laptop.at(-5000, WANTED) is Sleep.ALLOWED
    laptop.pull_plug()
    for seconds in range(resumed, 0, 25):
        laptop.at(seconds, WANTED)
    assert (logind.suspends, logind.modes) == (suspends, [])


def test_woken_desk_stays_awake_without_its_owner(logind: Logind, laptop: Laptop) -> None:
    assert (laptop.at(-100, WANTED), logind.suspend()) == (Sleep.AWAITS_LOAN, False)
    laptop.start_program(8)
    laptop.at(-80, WANTED)
    assert (laptop.at(-75, WANTED), logind.modes) == (Sleep.ALLOWED, [])


def test_replaced_lock_ends(logind: Logind, laptop: Laptop) -> None:
    laptop.at(-5, attrs.evolve(CLOSED, wake_at=NOW))
    laptop.at(0)
    laptop.at(5, CLOSED)
    assert logind.modes == []


def test_lost_lock_is_taken_again(logind: Logind, laptop: Laptop) -> None:
    laptop.at(0)
    logind.lose_locks()
    laptop.at(5)
    assert len(logind.modes) == 1


def test_refused_lock_is_reported_and_tried_again(logind: Logind, laptop: Laptop) -> None:
    laptop.at(-5, WANTED)
    logind.refuses_locks = True
    assert (laptop.at(0), logind.modes, laptop.telemetry.readiness()[0]) == (Sleep.REFUSED, [], 503)
    assert sleep_lock.heartbeat_part(laptop.state).words == "no-keep-awake"
    logind.refuses_locks = False
    assert (laptop.at(5), len(logind.modes), laptop.telemetry.readiness()[0]) == (Sleep.BLOCKED, 1, 200)


@pytest.mark.parametrize("node", [LENT, WANTED], ids=["lent", "waiting"])
def test_undelivered_request_ends_the_lock(logind: Logind, laptop: Laptop, node: NodeState) -> None:
    laptop.at(0, node)
    assert logind.modes
    laptop.send(HostRequested(1000))
    assert logind.modes == []


def test_request_ends_only_the_present_wait_for_a_loan(laptop: Laptop) -> None:
    laptop.at(0, WANTED)
    laptop.send(HostRequested(1000))
    assert (laptop.at(5, WANTED), laptop.loan.has_undelivered_request) == (Sleep.ALLOWED, False)
    assert laptop.at(3600, attrs.evolve(WANTED, wake_at=NOW + HOUR)) is Sleep.AWAITS_LOAN


def test_wrong_clock_extends_no_lock(laptop: Laptop) -> None:
    far = attrs.evolve(LENT, awake_until=NOW + 99 * HOUR)
    assert [laptop.at(it, far) for it in (0, 7100, 7200)] == [Sleep.BLOCKED, Sleep.BLOCKED, Sleep.EXPIRED]
    assert laptop.at(7210, attrs.evolve(far, awake_until=NOW + 100 * HOUR)) is Sleep.BLOCKED


def test_timer_follows_the_node(logind: Logind, laptop: Laptop) -> None:
    for wake_at, timer in ((NOW + HOUR, "19:58"), (NOW + 2 * HOUR, "20:58"), (None, "")):
        laptop.at(0, attrs.evolve(CLOSED, wake_at=wake_at))
        assert (logind.timer[11:16], laptop.loan.wake_alarm_at is not None) == (timer, bool(timer))


def test_fired_timer_is_replaced_when_its_service_ends(logind: Logind, laptop: Laptop) -> None:
    laptop.at(-3600, WANTED)
    logind.fire_timer()
    laptop.at(-118, attrs.evolve(CLOSED, wake_at=NOW + HOUR))
    assert (logind.timer[11:16], laptop.loan.alarm_problem) == ("19:58", "")


def test_undelivered_keep_and_cancel_change_the_timer(logind: Logind, laptop: Laptop) -> None:
    laptop.at(-3600, WANTED)
    for until, timer in ((NOW + HOUR, "20:00"), (CANCELLED_KEEP_END, "18:58"), (NOW - HOUR / 2, "18:58")):
        laptop.keep(until)
        assert logind.timer[11:16] == timer


def test_failed_timer_is_reported_and_tried_again(logind: Logind, laptop: Laptop) -> None:
    logind.has_alarm_clock = False
    laptop.at(-3600, WANTED)
    assert (laptop.loan.wake_alarm_at, "hardware clock" in laptop.loan.alarm_problem) == (None, True)
    assert wake_timer.heartbeat_part(laptop.state).words == "no-wake-up"
    logind.has_alarm_clock = True
    for seconds, is_set in ((-3595, False), (-3580, True)):
        laptop.at(seconds, WANTED)
        assert (bool(logind.timer), has_timer()) == (is_set, is_set)


def test_timer_of_an_earlier_agent_is_removed(logind: Logind, laptop: Laptop) -> None:
    logind.timer = "left over"
    laptop.at(5, WANTED)
    assert logind.timer == ""


def test_unread_sessions_are_not_taken_for_none(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/nonexistent")
    assert "logind cannot be reached" in LockHolder().perform(ReadPower(with_sessions=True)).problem


def test_new_lock_begins_before_the_old_one_ends(logind: Logind, laptop: Laptop) -> None:
    laptop.at(-5, WANTED)
    laptop.at(0)
    assert logind.most_locks == 2


def test_old_logind_suspends_without_flags(logind: Logind, laptop: Laptop) -> None:
    logind.version = 247
    laptop.at(0)
    logind.plasma_closes_lid()
    laptop.at(5)
    assert logind.suspends == 1


@pytest.mark.parametrize(
    ("session", "state"),
    [({}, Lid.CLOSED_FOR_DESKTOP), ({"Remote": True}, Lid.OPEN), ({"State": "closing"}, Lid.OPEN)],
)
def test_only_a_local_desktop_takes_the_lid(logind: Logind, session: dict, state: Lid) -> None:
    logind.log_in("desk", Desktop="KDE", **session)
    logind.manager["LidClosed"] = True
    logind.other_locks["power manager"] = "handle-lid-switch"
    assert lid() is state


def test_unknown_timer_is_no_timer(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/nonexistent")
    assert not has_timer()


def test_timer_works_before_systemd_247(logind: Logind, laptop: Laptop) -> None:
    logind.version = 239
    laptop.at(-3600, WANTED)
    assert logind.timer


@pytest.mark.parametrize(("name", "advised"), [("AccessDenied", True), ("InvalidArgs", False)])
def test_only_a_lack_of_rights_is_blamed_on_the_user(name: str, advised: bool) -> None:
    call = new_method_call(DBusAddress("/", "org.example"), "Start")
    error = DBusErrorResponse(new_error(call, f"org.freedesktop.DBus.Error.{name}"))
    assert ("as root" in str(refused_call_error("systemd", "the timer", error))) is advised


def test_docked_laptop_stays_lent_until_its_lid_moves(logind: Logind, laptop: Laptop) -> None:
    logind.other_locks["PowerDevil"] = "handle-lid-switch"
    for seconds, (closed, docked, state) in enumerate(
        (
            (True, True, Sleep.BLOCKED),
            (True, False, Sleep.BLOCKED),
            (True, False, Sleep.BLOCKED),
            (False, False, Sleep.BLOCKED),
            (True, False, Sleep.LID_CLOSED),
        )
    ):
        logind.manager |= {"LidClosed": closed, "Docked": docked}
        assert (laptop.at(5 * seconds), logind.suspends) == (state, state is Sleep.LID_CLOSED)


def test_lid_that_moves_by_day_ends_the_dock(logind: Logind, laptop: Laptop) -> None:
    logind.manager |= {"LidClosed": True, "Docked": True}
    laptop.at(0)
    laptop.at(5, CLOSED)
    for seconds, closed in ((10, False), (15, True)):
        logind.manager |= {"LidClosed": closed, "Docked": False}
        laptop.at(seconds, CLOSED)
    assert laptop.at(20) is Sleep.LID_CLOSED


@pytest.mark.parametrize(("seconds", "ahead", "suspends"), [(25, 0, 0), (30, 0, 1), (12, 10, 1)])
def test_woken_laptop_learns_its_next_start_before_it_sleeps(
    logind: Logind, laptop: Laptop, seconds: int, ahead: int, suspends: int
) -> None:
    node = attrs.evolve(CLOSED, recheck_at=NOW)
    laptop.at(-5000, node)
    laptop.pull_plug()
    logind.other_locks["PowerDevil"] = "handle-lid-switch"
    logind.manager["LidClosed"] = True
    laptop.at(2, node)
    for at in (7, seconds):
        laptop.at(at, attrs.evolve(CLOSED, recheck_at=NOW + ahead * HOUR))
    assert logind.suspends == suspends


def test_laptop_that_leaves_its_dock_and_mains_sleeps(logind: Logind, laptop: Laptop) -> None:
    logind.other_locks["PowerDevil"] = "handle-lid-switch"
    logind.manager |= {"LidClosed": True, "Docked": True}
    laptop.at(0)
    logind.manager["Docked"] = False
    laptop.pull_plug()
    assert (laptop.at(5), logind.suspends) == (Sleep.LID_CLOSED, 1)


@pytest.mark.parametrize("on_battery", [False, True])
def test_woken_laptop_with_a_closed_lid_stays_on_mains(
    logind: Logind, laptop: Laptop, on_battery: bool
) -> None:
    laptop.at(-5005, attrs.evolve(LENT, wake_at=NOW))
    laptop.at(-5000, WANTED)
    logind.other_locks["PowerDevil"] = "handle-lid-switch"
    logind.manager["LidClosed"] = True
    if on_battery:
        laptop.pull_plug()
    laptop.at(-118, WANTED)
    assert logind.suspends == on_battery


@pytest.mark.parametrize(
    ("session", "taker", "is_held"),
    [
        ({"Desktop": "KDE"}, "", True),
        ({"Type": "tty"}, "PowerDevil", True),
        ({"Desktop": "GNOME"}, "owner", False),
        ({"Desktop": "KDE", "Active": False}, "", False),
        ({"Desktop": "KDE", "Class": "greeter"}, "", False),
        ({"Desktop": "KDE", "Remote": True}, "", False),
    ],
)
def test_locked_plasma_gets_a_lock_for_idle(logind: Logind, laptop: Laptop, session, taker, is_held) -> None:
    laptop.at(0)
    logind.log_in("desk", **session)
    logind.other_locks[taker] = "handle-lid-switch"
    laptop.at(29)
    for seconds, locked in enumerate((False, True, True, False, True)):
        logind.change("desk", LockedHint=locked)
        laptop.at(35 + 5 * seconds)
        assert (("idle", "block") in logind.locks, logind.modes != []) == (locked and is_held, True)
    laptop.at(60, CLOSED)
    assert logind.locks == []
