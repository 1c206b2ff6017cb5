"""The agent beside each kind of desktop and laptop, with a stand-in for logind that replays them."""

import io
import itertools
import queue
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from datetime import timedelta
from pathlib import Path
from threading import Thread

import attrs
import pytest

from fivespot.adapters.node.bus import BusError
from fivespot.adapters.node.logind import Follower
from fivespot.agent.daemon.effects.sleep_lock import SleepLock
from fivespot.agent.daemon.effects.wake_timer import WakeAlarm
from fivespot.agent.daemon.presence import OwnerPresence
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.presence import Sign
from fivespot.core.agent.owner.sessions import LOGIN, UNLOCK
from fivespot.core.agent.owner.sleep import Sleep
from tests.core.agent.owner.test_power import DRAINING, MAINS, PORT, UNPLUGGED
from tests.core.agent.owner.test_presence import CLOSED, NOW
from tests.support.controlplane.waiting import wait_until
from tests.support.logind_replay import Logind, replayed_logind

LENT = attrs.evolve(CLOSED, closed=False, lent_since="x", awake_until=NOW + timedelta(hours=1))


@pytest.fixture
def logind(monkeypatch: pytest.MonkeyPatch) -> Iterator[Logind]:
    # The path of a socket has at most 107 bytes.
    with tempfile.TemporaryDirectory() as folder, replayed_logind(Path(folder)) as found:
        monkeypatch.setenv("DBUS_SYSTEM_BUS_ADDRESS", found.address)
        yield found


class Followed:
    """A follower in a thread, which ends with the bus."""

    def __init__(self, logind: Logind) -> None:
        self._logind, self._marks = logind, itertools.count()
        self._reasons: queue.SimpleQueue[str] = queue.SimpleQueue()
        self._states: queue.SimpleQueue[str] = queue.SimpleQueue()
        self._follower = Follower(self._reasons.put, self._states.put)
        Thread(target=self._follow, daemon=True).start()
        self.await_list()

    def _follow(self) -> None:
        with suppress(BusError):
            self._follower.follow()

    def await_list(self) -> None:
        while self._states.get(timeout=120):
            pass

    def sees(self, sign: Sign | None, *reasons: str) -> None:
        """Check the requests since the last call, and then the sign. A remote login ends the requests."""
        name = f"mark{next(self._marks)}"
        self._logind.log_in(name, Remote=True, Active=False, LockedHint=True)
        found = [self._reasons.get(timeout=120) for _ in range(len(reasons) + 1)]
        assert found == [*reasons, LOGIN]
        wait_until(lambda: self._follower.sign is sign, seconds=120, what=f"the sign is {sign}", every=0.01)


def test_greeter_of_light_locker_locks_the_desk(logind: Logind) -> None:
    logind.log_in("xfce")
    followed = Followed(logind)
    followed.sees(Sign.LOCK_UNREPORTED)
    logind.light_locker_locks("xfce")
    followed.sees(None)
    logind.light_locker_unlocks("xfce")
    followed.sees(Sign.UNLOCKED, UNLOCK, UNLOCK)


def test_login_at_a_greeter_is_no_report_of_a_lock(logind: Logind) -> None:
    logind.log_in("greeter", Class="greeter")
    followed = Followed(logind)
    logind.log_in("sway", Active=False)
    followed.sees(None, LOGIN)
    logind.change("greeter", Active=False)
    logind.change("sway", Active=True)
    followed.sees(Sign.LOCK_UNREPORTED, UNLOCK)


def test_switch_to_an_empty_terminal_is_no_lock(logind: Logind) -> None:
    """NVIDIA's driver makes one at each suspend."""
    logind.log_in("sway")
    followed = Followed(logind)
    logind.change("sway", Active=False)
    followed.sees(Sign.UNKNOWN)
    logind.change("sway", Active=True)
    followed.sees(Sign.LOCK_UNREPORTED)


def test_desktop_from_a_console_is_never_away_unlocked(logind: Logind) -> None:
    followed = Followed(logind)
    logind.log_in("startx", Type="tty")
    followed.sees(Sign.CONSOLE)
    logind.change("startx", LockedHint=True)
    followed.sees(None)
    logind.plasma_unlocks("startx")
    followed.sees(Sign.UNLOCKED, UNLOCK)


@pytest.mark.parametrize("unlock", [Logind.gdm_unlocks, Logind.plasma_unlocks])
def test_lock_outlasts_a_restart_of_logind(logind: Logind, unlock) -> None:
    logind.log_in("desk", LockedHint=True)
    logind.log_in("other", Active=False)
    followed = Followed(logind)
    logind.restart()
    followed.await_list()
    followed.sees(None)
    assert [logind.sessions[it]["LockedHint"] for it in ("desk", "other")] == [True, False]
    unlock(logind, "desk")
    followed.sees(Sign.UNLOCKED, UNLOCK)


def test_lock_that_cannot_be_restored_is_not_away(logind: Logind) -> None:
    logind.log_in("desk", LockedHint=True)
    followed, logind.obeys_only_root = Followed(logind), True
    logind.restart()
    followed.await_list()
    followed.sees(Sign.LOCK_UNREPORTED)
    logind.gdm_unlocks("desk")
    followed.sees(Sign.UNLOCKED, UNLOCK)


class Laptop:
    """A sleep lock whose checks the test makes."""

    def __init__(self) -> None:
        self.supplies, self.presence = [MAINS, PORT, {"type": "Battery", "status": "Full"}], OwnerPresence()
        self.presence.checked([])
        status = Telemetry(as_json=False, stream=io.StringIO())
        self._lock = SleepLock(status, self.presence, lambda: self.supplies)

    def at(self, seconds: int, node: NodeState | None = LENT) -> Sleep:
        self._lock.check(node, NOW + timedelta(seconds=seconds))
        return self._lock.state

    def pull_plug(self) -> None:
        self.supplies = [UNPLUGGED, PORT, DRAINING]


@pytest.fixture(params=[252, 257])
def laptop(logind: Logind, request: pytest.FixtureRequest) -> Iterator[Laptop]:
    logind.version, found = request.param, Laptop()
    yield found
    logind.manager["LidClosed"], found.supplies = False, []
    found.at(0, None)


def test_lock_refuses_only_the_idle_timer(logind: Logind, laptop: Laptop) -> None:
    assert laptop.at(0) is Sleep.BLOCKED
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
    wanted = attrs.evolve(CLOSED, wake_at=NOW)
    assert laptop.at(-5000, wanted) is Sleep.ALLOWED
    laptop.pull_plug()
    for seconds in range(resumed, 0, 25):
        laptop.at(seconds, wanted)
    assert (logind.suspends, logind.modes) == (suspends, [])


def test_woken_desk_stays_awake_without_its_owner(logind: Logind, laptop: Laptop) -> None:
    wanted = attrs.evolve(CLOSED, wake_at=NOW)
    assert (laptop.at(-100, wanted), logind.suspend()) == (Sleep.AWAITS_LOAN, False)
    laptop.presence.checked([Sign.UNLOCKED])
    assert (laptop.at(-95, wanted), logind.modes) == (Sleep.ALLOWED, [])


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


def test_timer_follows_the_node(logind: Logind) -> None:
    alarm = WakeAlarm(Telemetry(as_json=False, stream=io.StringIO()))
    for year in (2998, 2999):
        alarm.see(attrs.evolve(CLOSED, wake_at=NOW.replace(year=year)))
        wait_until(lambda it=year: logind.timer.startswith(str(it)), seconds=20, what="the timer", every=0.01)
