"""The sleep lock and the wake timer while logind and systemd take their time."""

from datetime import timedelta

import attrs
import pytest

from fivespot.core.agent.actions import Log, ReadPower, ReleaseLock, SetTimer, SleepCall, Suspend, TakeLock
from fivespot.core.agent.events import (
    HostRequested,
    KeepRequested,
    LockAnswered,
    PowerRead,
    SuspendAnswered,
    TimerAnswered,
)
from fivespot.core.agent.node import HostIdentity
from fivespot.core.agent.owner.power import Lid
from fivespot.core.agent.owner.sleep import Sleep
from fivespot.core.agent.rules.sleep_lock import heartbeat_part
from fivespot.core.protocol.pods import ClosedPods
from tests.agent.stepped import ROOT
from tests.core.agent.owner.states import CLOSED, DESKTOP, NOW
from tests.core.agent.rules.steps import HOUR, LENT, Steps

AWAKE = attrs.evolve(LENT, awake_until=NOW + HOUR)
ON_BATTERY = PowerRead(on_battery=True, sessions=(attrs.evolve(DESKTOP, locked=True),))


def locked(node=AWAKE) -> Steps:
    agent = Steps().scan().answer(node).send(PowerRead(), LockAnswered())
    agent.take(SleepCall | Log)
    return agent


def test_host_without_these_fields_calls_no_service() -> None:
    assert Steps().answer(LENT, CLOSED).wait(6).take(SleepCall | SetTimer) == []


def test_held_lock_is_checked_by_one_call_at_a_time() -> None:
    agent = locked().wait(5).wait(5)
    assert (agent.take(SleepCall), agent.loan.sleep) == ([ReadPower(with_sessions=False)], Sleep.BLOCKED)
    assert agent.send(PowerRead(lock_is_held=True)).take(TakeLock | ReleaseLock | Log) == []


def test_lock_of_the_loan_follows_that_of_the_wait() -> None:
    agent = locked(attrs.evolve(CLOSED, wake_at=NOW)).wait(5).answer(AWAKE)
    agent.send(PowerRead(lock_is_held=True), LockAnswered())
    assert (agent.take(TakeLock | ReleaseLock), agent.loan.sleep) == (
        [TakeLock("This machine is lent to a cluster")],
        Sleep.BLOCKED,
    )


def test_request_during_a_call_leaves_no_lock() -> None:
    assert Steps().answer(AWAKE).send(HostRequested(0), PowerRead()).take(TakeLock) == []
    assert Steps().answer(AWAKE).send(PowerRead(), HostRequested(0), LockAnswered()).take(ReleaseLock)


def test_request_before_a_loan_leaves_its_lock() -> None:
    agent = Steps().send(HostRequested(0)).answer(CLOSED, attrs.evolve(AWAKE, wake_at=NOW))
    assert agent.send(PowerRead()).take(TakeLock)


def test_wrong_clock_of_the_host_renews_no_lease() -> None:
    agent = locked(attrs.evolve(LENT, awake_until=NOW + 9 * HOUR))
    agent.clock.advance(7200)
    assert (
        agent.answer(attrs.evolve(LENT, awake_until=NOW + 8 * HOUR, clock_skew=HOUR))
        .send(PowerRead())
        .loan.sleep
        is Sleep.EXPIRED
    )


def test_owed_sleep_outlasts_the_loan_and_a_failure() -> None:
    agent = locked().answer(CLOSED).send(ON_BATTERY).wait(21)
    assert agent.take(ReadPower)[-1].with_sessions
    agent.send(PowerRead(on_battery=True, problem="no logind")).wait(5).send(ON_BATTERY, SuspendAnswered())
    assert agent.take(Suspend) == [Suspend("it runs on battery")]
    assert agent.problems("suspend") == ["the host stays awake although it runs on battery: no logind", ""]


@pytest.mark.parametrize("kept", [False, True])
def test_host_that_no_timer_has_woken_is_not_suspended(kept: bool) -> None:
    wanted = attrs.evolve(CLOSED, wake_at=NOW + HOUR)
    agent = Steps().answer(wanted)
    agent.send(KeepRequested(NOW + 2 * HOUR, ROOT)) if kept else agent.answer(CLOSED)
    agent.wait(3600).scan().answer(wanted).send(PowerRead(lid=Lid.CLOSED_FOR_DESKTOP))
    assert agent.take(Suspend) == []


def test_timer_is_set_by_one_call_at_a_time() -> None:
    first, second = (attrs.evolve(CLOSED, wake_at=NOW + it * HOUR) for it in (1, 2))
    agent = Steps().answer(first, second)
    assert (len(agent.take(SetTimer)), agent.loan.wake_alarm_at) == (1, None)
    agent.send(TimerAnswered(), TimerAnswered()).wait(60)
    agent.answer(attrs.evolve(second, wake_at=second.wake_at + HOUR / 3600))
    assert agent.take(SetTimer) == [SetTimer(agent.loan.wake_alarm_at)]


def test_retries_of_the_timer_become_rare() -> None:
    agent = Steps().answer(attrs.evolve(CLOSED, wake_at=NOW + HOUR))
    agent.send(TimerAnswered("no clock")).wait(10).send(TimerAnswered("no clock")).wait(19)
    assert len(agent.take(SetTimer)) == 2
    assert agent.wait(1).send(TimerAnswered()).problems("wake-up timer") == ["no clock", "no clock", ""]


def test_request_before_the_window_ends_the_wait() -> None:
    wanted = attrs.evolve(CLOSED, wake_at=NOW + HOUR / 60)
    agent = locked(wanted).send(HostRequested(0)).answer(wanted).send(PowerRead()).wait(6)
    assert (agent.take(TakeLock), agent.loan.sleep) == ([], Sleep.ALLOWED)


def test_request_on_a_closed_node_with_pods_ends_the_wait() -> None:
    node = attrs.evolve(CLOSED, wake_at=NOW, has_reclaim_request=True, pods=ClosedPods.STOPPABLE)
    assert Steps().scan().answer(node).take(SleepCall) == []


@pytest.mark.parametrize(
    "marks", [{"has_reclaim_request": True}, {"closed": True, "pods": ClosedPods.STOPPABLE}]
)
def test_only_an_unrequested_loan_asks_for_the_lock(marks: dict) -> None:
    assert heartbeat_part(Steps().answer(attrs.evolve(AWAKE, **marks)).state).words == ""
    assert (
        heartbeat_part(Steps(expected_identity=HostIdentity(boot_id="other")).answer(AWAKE).state).words == ""
    )


def test_refused_suspend_is_reported_and_tried_again() -> None:
    closed = PowerRead(lid=Lid.CLOSED_FOR_DESKTOP)
    agent = locked().wait(5).send(closed, SuspendAnswered("busy")).wait(5).send(closed, SuspendAnswered())
    assert agent.problems("suspend") == ["the host stays awake although its lid is closed: busy", ""]
    assert agent.logged() == [
        "sleep lock: lid closed",
        "suspending the host: its lid is closed, and 5-Spot has kept it awake",
    ]


@pytest.mark.parametrize("ends_by", ["mains", "a suspend"])
def test_owed_sleep_ends_with_its_problem(ends_by: str) -> None:
    agent = locked().answer(CLOSED).send(ON_BATTERY).wait(21).send(PowerRead(on_battery=True, problem="x"))
    agent.clock.advance(6, asleep=ends_by == "a suspend")
    agent.wait(0)
    if ends_by == "mains":
        agent.send(PowerRead())
    assert agent.problems("suspend")[-1] == ""


def test_timer_moves_in_both_directions() -> None:
    agent = Steps()
    for seconds in (600, 590, 600):
        agent.answer(attrs.evolve(CLOSED, wake_at=NOW + timedelta(seconds=seconds))).send(TimerAnswered())
    assert [it[-12:] for it in agent.logged()] == ["19:08:00 UTC", "19:07:50 UTC", "19:08:00 UTC"]
