"""The agent beside each kind of desktop, with a stand-in for logind that replays them."""

import itertools
import queue
from contextlib import suppress
from threading import Thread

import pytest
from jeepney import DBusAddress, HeaderFields, new_signal
from jeepney.bus_messages import message_bus
from jeepney.io.blocking import open_dbus_connection

from fivespot.adapters.node.bus import BusError
from fivespot.adapters.node.logind import Follower
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.owner.sessions import LOGIN, UNLOCK
from tests.support.controlplane.waiting import wait_until
from tests.support.logind_replay import Logind


class Followed:
    """A follower in a thread, which ends with the bus."""

    def __init__(self, logind: Logind, reread: float = 120) -> None:
        self._logind, self._marks = logind, itertools.count()
        self._reasons: queue.SimpleQueue[str] = queue.SimpleQueue()
        self._states: queue.SimpleQueue[str] = queue.SimpleQueue()
        self._follower = Follower(self._reasons.put, self._states.put, reread)
        Thread(target=self._follow, daemon=True).start()
        self.await_list()

    def _follow(self) -> None:
        with suppress(BusError):
            self._follower.follow()

    def await_list(self) -> None:
        while self._states.get(timeout=120):
            pass

    def await_outage(self) -> None:
        assert "logind does not run" in self._states.get(timeout=120)

    def sees(self, sign: PresenceSign | None, *reasons: str) -> None:
        """Check the requests since the last call, and then the sign. A remote login ends the requests."""
        name = f"mark{next(self._marks)}"
        self._logind.log_in(name, Remote=True, Active=False, LockedHint=True)
        found = [self._reasons.get(timeout=120) for _ in range(len(reasons) + 1)]
        assert found == [*reasons, LOGIN]
        wait_until(
            lambda: self._follower.presence_sign is sign, seconds=120, what=f"the sign is {sign}", every=0.01
        )


def test_greeter_of_light_locker_locks_the_desk(logind: Logind) -> None:
    logind.log_in("xfce")
    followed = Followed(logind)
    followed.sees(PresenceSign.LOCK_UNREPORTED)
    logind.light_locker_locks("xfce")
    followed.sees(None)
    logind.light_locker_unlocks("xfce")
    followed.sees(PresenceSign.UNLOCKED, UNLOCK, UNLOCK)


def test_login_at_a_greeter_is_no_report_of_a_lock(logind: Logind) -> None:
    logind.log_in("greeter", Class="greeter")
    followed = Followed(logind)
    logind.log_in("sway", Active=False)
    followed.sees(None, LOGIN)
    logind.change("greeter", Active=False)
    logind.change("sway", Active=True)
    followed.sees(PresenceSign.LOCK_UNREPORTED, UNLOCK)


def test_switch_to_an_empty_terminal_is_no_lock(logind: Logind) -> None:
    """NVIDIA's driver makes one at each suspend."""
    logind.log_in("sway")
    followed = Followed(logind)
    logind.change("sway", Active=False)
    followed.sees(PresenceSign.UNKNOWN)
    logind.change("sway", Active=True)
    followed.sees(PresenceSign.LOCK_UNREPORTED)


def test_desktop_from_a_console_is_never_away_unlocked(logind: Logind) -> None:
    followed = Followed(logind)
    logind.log_in("startx", Type="tty")
    followed.sees(PresenceSign.CONSOLE)
    logind.change("startx", LockedHint=True)
    followed.sees(None)
    logind.plasma_unlocks("startx")
    followed.sees(PresenceSign.UNLOCKED, UNLOCK)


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
    followed.sees(PresenceSign.UNLOCKED, UNLOCK)


def test_lock_that_cannot_be_restored_is_not_away(logind: Logind) -> None:
    logind.log_in("desk", LockedHint=True)
    followed, logind.obeys_only_root = Followed(logind), True
    logind.restart()
    followed.await_list()
    followed.sees(PresenceSign.LOCK_UNREPORTED)
    logind.gdm_unlocks("desk")
    followed.sees(PresenceSign.UNLOCKED, UNLOCK)


def test_logout_ends_the_sign(logind: Logind) -> None:
    for name in ("announced", "lingering", "unannounced"):
        logind.log_in(name)
    followed = Followed(logind, reread=0.01)
    followed.sees(PresenceSign.LOCK_UNREPORTED)
    logind.log_out("announced")
    logind.sessions["lingering"]["State"] = "closing"
    del logind.sessions["unannounced"]
    followed.sees(None)


def test_announced_logout_needs_no_read(logind: Logind) -> None:
    logind.log_in("desk")
    followed = Followed(logind)
    logind.log_out("desk")
    followed.sees(None)


def test_desktop_in_use_outlasts_each_read(logind: Logind) -> None:
    logind.log_in("desk")
    followed = Followed(logind, reread=0.01)
    reads = logind.reads
    wait_until(lambda: logind.reads > reads + 2, seconds=120, what="three reads", every=0.01)
    assert followed._follower.presence_sign is PresenceSign.LOCK_UNREPORTED


def test_outage_of_logind_hides_no_login_and_no_logout(logind: Logind) -> None:
    logind.log_in("before")
    followed = Followed(logind)
    assert followed._follower.presence_sign is PresenceSign.LOCK_UNREPORTED
    logind.stop()
    followed.await_outage()
    logind.log_in("during", State="closing")
    logind.log_out("before")
    logind.start()
    followed.await_list()
    followed.sees(None, LOGIN)


def test_lock_from_before_a_long_outage_is_not_restored(logind: Logind) -> None:
    logind.log_in("desk", LockedHint=True)
    followed = Followed(logind)
    logind.stop()
    followed.await_outage()
    followed._follower._lost_at -= 10
    logind.start()
    followed.await_list()
    followed.sees(PresenceSign.LOCK_UNREPORTED)
    assert not logind.sessions["desk"]["LockedHint"]


def test_new_session_with_an_old_name_is_a_login(logind: Logind) -> None:
    logind.log_in("desk", LockedHint=True)
    followed = Followed(logind)
    logind.log_in("desk", TimestampMonotonic=99)
    followed.sees(PresenceSign.LOCK_UNREPORTED, LOGIN)


def test_unlock_counts_only_at_a_desktop(logind: Logind) -> None:
    logind.log_in("ssh", Type="tty", Remote=True)
    followed = Followed(logind)
    logind.gdm_unlocks("ssh")
    followed.sees(None)


def test_signal_of_another_program_is_no_unlock(logind: Logind) -> None:
    logind.log_in("desk", LockedHint=True)
    followed = Followed(logind)
    session = DBusAddress("/org/freedesktop/login1/session/desk", interface="org.freedesktop.login1.Session")
    with open_dbus_connection(logind.address) as other:
        for name in other.send_and_get_reply(message_bus.ListNames()).body[0]:
            if name.startswith(":"):
                signal = new_signal(session, "Unlock")
                signal.header.fields[HeaderFields.destination] = name
                other.send(signal)
        other.send_and_get_reply(message_bus.ListNames())
    followed.sees(None)
