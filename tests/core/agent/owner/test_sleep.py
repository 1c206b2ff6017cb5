"""When the cluster asks for the sleep lock, and for the timer that wakes the host."""

import attrs
import pytest

from fivespot.core.agent.owner.power import Lid
from fivespot.core.agent.owner.sleep import Sleep, has_to_suspend, sleep_asked_by
from fivespot.core.agent.owner.waking import SuspendAlarm, alarm_at_suspend, next_alarm, was_woken
from tests.core.agent.owner.sleep_states import LENT, MINUTE, WANTED
from tests.core.agent.owner.states import ASKED, DESKTOP, NOW


def test_lock_is_only_for_a_loan_or_the_wait_for_it(subtests: pytest.Subtests) -> None:
    awake = attrs.evolve(LENT, awake_until=NOW)
    for name, node, minutes, state in (
        ("no Node", None, 0, Sleep.ALLOWED),
        ("not asked for", LENT, 0, Sleep.ALLOWED),
        ("waiting without wakeUp", ASKED, 0, Sleep.ALLOWED),
        ("lent", awake, -1, Sleep.BLOCKED),
        ("no controller", awake, 0, Sleep.EXPIRED),
        ("label on a closed Node", attrs.evolve(awake, closed=True), -1, Sleep.ALLOWED),
        ("the owner is back", attrs.evolve(awake, has_reclaim_request=True), -1, Sleep.ALLOWED),
        ("by day", WANTED, -8, Sleep.ALLOWED),
        ("woken", WANTED, -7, Sleep.AWAITS_LOAN),
        ("lent, before the label", attrs.evolve(LENT, wake_at=NOW), 0, Sleep.AWAITS_LOAN),
        ("no word of the controller", WANTED, 10, Sleep.ALLOWED),
        ("the owner has left late", attrs.evolve(ASKED, wake_at=NOW), 119, Sleep.AWAITS_LOAN),
        ("asked, but not renewed", attrs.evolve(ASKED, wake_at=NOW), 120, Sleep.ALLOWED),
        ("kept", attrs.evolve(WANTED, kept_until=NOW), -1, Sleep.ALLOWED),
        ("kept, and still lent", attrs.evolve(awake, kept_until=NOW), -1, Sleep.ALLOWED),
        (
            "requested, and still lent",
            attrs.evolve(LENT, wake_at=NOW, has_reclaim_request=True),
            0,
            Sleep.ALLOWED,
        ),
        ("a stale request", attrs.evolve(WANTED, has_reclaim_request=True), 0, Sleep.AWAITS_LOAN),
        ("the window is over", attrs.evolve(ASKED, wake_at=NOW + 700 * MINUTE), 720, Sleep.ALLOWED),
    ):
        with subtests.test(name):
            assert sleep_asked_by(node, NOW + minutes * MINUTE, owner_there=False) is state


def test_timer_leaves_time_for_the_absence_and_does_not_repeat() -> None:
    found = [next_alarm(WANTED, NOW + minutes * MINUTE) for minutes in (-90, -7, 0)]
    assert found == [NOW - 7 * MINUTE, NOW, None]
    assert next_alarm(attrs.evolve(WANTED, wake_at=None), NOW - 90 * MINUTE) is None


def test_only_a_local_desktop_is_owed_a_suspend() -> None:
    locked = attrs.evolve(DESKTOP, locked=True, has_locked=True)
    changes = ({}, {"type": "tty"}, {"remote": True}, {"state": "closing"})
    assert [has_to_suspend(Lid.OPEN, [attrs.evolve(locked, **it)]) for it in changes] == [
        True,
        True,
        False,
        False,
    ]


def test_timer_has_the_next_time_that_the_node_names(subtests: pytest.Subtests) -> None:
    def at(minutes: int):
        return NOW + minutes * MINUTE

    for name, marks, minutes in (
        ("in a window", {"wake_at": at(-60), "recheck_at": at(600)}, 600),
        ("held until the next window", {"wake_at": None, "recheck_at": at(600)}, 600),
        ("perhaps no loan", {"wake_at": at(600), "recheck_at": at(600)}, 600),
        ("a mark from before a rollback", {"wake_at": at(600), "recheck_at": at(-600)}, 593),
        ("kept in a window", {"wake_at": at(60), "kept_until": at(60), "recheck_at": at(600)}, 60),
        ("kept, unknown to the controller", {"wake_at": at(60), "kept_until": at(900)}, 900),
        ("kept until before the window", {"wake_at": at(600), "kept_until": at(60)}, 593),
    ):
        with subtests.test(name):
            assert next_alarm(attrs.evolve(WANTED, **marks), NOW) == at(minutes)


def test_suspend_adds_an_alarm_only_if_one_is_missing(subtests: pytest.Subtests) -> None:
    week = 7 * 24 * 60 * MINUTE
    for name, marks, before, minutes in (
        ("a window without an end", {}, None, 15),
        ("again in it", {}, NOW + MINUTE, 720),
        ("its last minutes", {"recheck_at": NOW + 15 * MINUTE}, None, None),
        ("before a window", {"wake_at": NOW + 60 * MINUTE}, None, None),
        ("kept", {"kept_until": NOW + MINUTE}, None, None),
        ("its end has passed unseen", {"wake_at": NOW - 2 * MINUTE, "recheck_at": NOW - MINUTE}, None, 720),
        ("no controller for a week", {"wake_at": NOW - week - MINUTE}, None, None),
        ("lent for a week", {"wake_at": NOW - week - MINUTE, "awake_until": NOW}, None, 15),
        ("no wakeUp", {"wake_at": None, "awake_until": NOW}, None, None),
    ):
        with subtests.test(name):
            alarm = alarm_at_suspend(
                attrs.evolve(WANTED, **marks), NOW, SuspendAlarm(None, before), on_battery=False
            )
            assert alarm.at == (minutes and NOW + minutes * MINUTE)


def test_wake_is_the_timers_only_just_after_an_alarm() -> None:
    added = NOW + 15 * MINUTE
    found = [was_woken(WANTED, NOW, added + it * MINUTE, added) for it in (-0.1, 0, 0.9, 1)]
    assert found == [False, True, True, False]
