"""What the agent does between logind's signal and the suspend or shutdown."""

from datetime import timedelta

import attrs
import pytest

from fivespot.core.agent.actions import ScheduleTick, SetDelayLock, SetTimer, WriteHeartbeat
from fivespot.core.agent.events import (
    DelayLockAnswered,
    HostRequested,
    KeepRequested,
    StopAnnounced,
    StopEnded,
    StopSignalsLost,
    TimerAnswered,
)
from fivespot.core.agent.node import HostIdentity
from fivespot.core.protocol.heartbeat import read_heartbeat
from fivespot.core.protocol.pods import ClosedPods
from tests.agent.stepped import ROOT
from tests.core.agent.owner.states import ASKED, CLOSED, NOW
from tests.core.agent.rules.steps import HOUR, JOINED, LENT, OUTAGE, Steps, away

SLEEP = StopAnnounced(is_sleep=True)
SHUTDOWN = StopAnnounced(is_sleep=False)
TAKEN = [SetDelayLock(held=True)]
RELEASED = [SetDelayLock(held=False)]
SECOND = timedelta(seconds=1)
MORNING = NOW + 12 * HOUR
WANTED = attrs.evolve(CLOSED, wake_at=NOW, recheck_at=MORNING)


def guarded(node=LENT, **settings) -> Steps:
    """Return an agent that holds the delay lock."""
    agent = Steps(**settings).answer(node).send(DelayLockAnswered())
    if agent.take(SetTimer):
        agent.send(TimerAnswered())
    assert agent.take(SetDelayLock) == TAKEN
    return agent


def says_it_stops(agent: Steps, node=LENT):
    """Let the heartbeat arrive, and return the Node with it."""
    node = attrs.evolve(node, heartbeat=read_heartbeat(agent.answer(node).call.heartbeat.text(NOW)))
    assert node.heartbeat.host_stops
    agent.answer(node)
    return node


def test_lock_is_only_for_a_loan_or_a_timer(subtests: pytest.Subtests) -> None:
    for name, agent, node, is_held in (
        ("lent", Steps(), LENT, True),
        ("a Machine", Steps(), JOINED, True),
        ("a timer", Steps(), attrs.evolve(CLOSED, recheck_at=MORNING), True),
        ("closed", Steps(), CLOSED, False),
        ("no heartbeats are read", Steps(), attrs.evolve(LENT, has_agent_label=False), False),
        (
            "another host's",
            Steps(expected_identity=HostIdentity(boot_id="other")),
            attrs.evolve(LENT, wake_at=NOW),
            False,
        ),
        ("a single run", Steps(once=True), LENT, False),
    ):
        with subtests.test(name):
            assert agent.answer(node, node).take(SetDelayLock) == (TAKEN if is_held else [])
    assert guarded().answer(CLOSED).take(SetDelayLock) == RELEASED


@pytest.mark.parametrize("signal", [SLEEP, SHUTDOWN])
def test_stop_waits_until_the_pods_have_ended(signal: StopAnnounced) -> None:
    agent = guarded().send(signal)
    says_it_stops(agent)
    assert agent.next_sync_in == 0.2
    assert agent.answer(attrs.evolve(CLOSED, pods=ClosedPods.ENDING)).take(SetDelayLock) == []
    assert agent.answer(CLOSED).take(SetDelayLock) == RELEASED
    assert not any("not confirmed" in it for it in agent.logged())
    assert agent.send(DelayLockAnswered()).answer(CLOSED).next_sync_in == 10


@pytest.mark.parametrize(("settings", "limit"), [({}, 4.5), ({"stop_delay": 20}, 20)])
def test_owner_waits_no_longer_than_the_limit(settings: dict, limit: float) -> None:
    agent = guarded(**settings).send(SLEEP)
    assert agent.take(ScheduleTick)[-1].uptime == pytest.approx(agent.clock.uptime + limit), "the call hangs"
    assert agent.wait(limit - 0.1).send(SHUTDOWN).take(SetDelayLock) == []
    assert agent.wait(0.1).take(SetDelayLock) == RELEASED
    assert agent.logged()[-1] == "the host stops, although the end of its pods is not confirmed"


def test_failed_call_is_repeated_while_the_stop_waits() -> None:
    agent = guarded().send(SLEEP).answer(OUTAGE)
    assert (agent.take(SetDelayLock), agent.next_sync_in) == ([], 0.2)
    says_it_stops(agent)


def test_owner_without_a_network_waits_for_no_pod() -> None:
    agent = guarded().send(HostRequested(uid=0))
    assert agent.take(SetDelayLock) == []
    assert agent.answer(OUTAGE).take(SetDelayLock) == RELEASED


@pytest.mark.parametrize("is_signalled", [True, False])
def test_only_a_scan_after_the_stop_takes_the_word_back(is_signalled: bool) -> None:
    agent = guarded().scan()
    node = says_it_stops(agent.send(SLEEP))
    agent.wait(5).send(DelayLockAnswered()).take(WriteHeartbeat | SetDelayLock)
    agent.clock.advance(3600, asleep=True)
    agent.send(StopEnded()) if is_signalled else agent.wait(120).wait(1)
    assert agent.take(SetDelayLock) == TAKEN
    assert agent.answer(node).take(WriteHeartbeat) == []
    assert not agent.scan().answer(node).call.heartbeat.host_stops


def test_new_agent_leaves_the_word_until_it_has_scanned() -> None:
    node = says_it_stops(guarded().send(SHUTDOWN))
    assert Steps().answer(node).call is None


def test_closed_node_is_not_lent_to_a_host_that_stops() -> None:
    agent = away().answer(ASKED)
    node = attrs.evolve(ASKED, heartbeat=agent.call.heartbeat)
    said = agent.answer(node).send(SLEEP).answer(node).call.heartbeat
    assert (node.heartbeat.is_away, said.is_away, said.host_stops) == (True, False, False)
    assert [agent.wait(9).scan().loan.owner_away_seconds for _ in range(3)] == [0, 0, 0]


def test_refused_lock_is_logged_once_and_tried_each_minute() -> None:
    agent = Steps().answer(LENT)
    for _ in range(2):
        agent.take(SetDelayLock)
        agent.send(DelayLockAnswered("no logind"))
        assert [agent.wait(it).take(SetDelayLock) for it in (59, 1)] == [[], TAKEN]
    assert [it for it in agent.logged() if "no logind" in it] == [
        "a suspend or a shutdown will not wait for the pods: no logind"
    ]


def test_lock_without_its_signals_is_given_up_for_a_minute() -> None:
    agent = guarded().send(StopSignalsLost(), DelayLockAnswered())
    assert [agent.wait(it).take(SetDelayLock) for it in (59, 1)] == [RELEASED, TAKEN]


def timer_at_suspend(agent: Steps, signal: StopAnnounced = SLEEP) -> timedelta | None:
    """Let the host sleep and wake. Return how far ahead its timer was when the lock ended."""
    agent.send(signal)
    if agent.take(SetTimer):
        assert agent.take(SetDelayLock) == [], "the timer is not set yet"
        agent.send(TimerAnswered())
    assert agent.take(SetDelayLock) == RELEASED
    ahead = agent.loan.wake_alarm_at and timedelta(
        minutes=round((agent.loan.wake_alarm_at - agent.clock.now).total_seconds() / 60)
    )
    agent.send(DelayLockAnswered(), StopEnded(), DelayLockAnswered()).take(SetDelayLock)
    if agent.take(SetTimer):
        agent.send(TimerAnswered())
    return ahead


def test_wanted_desk_gets_one_second_chance_in_each_window() -> None:
    agent = guarded(WANTED)
    assert [timer_at_suspend(agent) for _ in range(2)] == [HOUR / 4, 12 * HOUR]
    agent.clock.advance(24 * 3600, asleep=True)
    agent.answer(attrs.evolve(CLOSED, wake_at=NOW + 24 * HOUR, recheck_at=MORNING + 24 * HOUR))
    agent.send(TimerAnswered()).take(SetTimer)
    assert timer_at_suspend(agent) == HOUR / 4


def test_second_chance_is_only_for_a_suspend_on_mains() -> None:
    agent = guarded(WANTED)
    signals = (attrs.evolve(SLEEP, on_battery=True), SHUTDOWN, SLEEP)
    assert [timer_at_suspend(agent, it) for it in signals] == [12 * HOUR, 12 * HOUR, HOUR / 4]


def test_alarm_does_not_fire_while_the_host_falls_asleep(subtests: pytest.Subtests) -> None:
    for marks, ahead in (
        ({"wake_at": NOW + 10 * SECOND}, 60 * SECOND),
        ({"recheck_at": NOW + 10 * SECOND}, 60 * SECOND),
        ({"wake_at": NOW + 130 * SECOND, "recheck_at": MORNING}, 60 * SECOND),
        ({"recheck_at": NOW + 40 * SECOND}, 40 * SECOND),
    ):
        with subtests.test(str(marks)):
            agent = guarded(attrs.evolve(CLOSED, **marks)).send(SLEEP)
            if agent.take(SetTimer):
                agent.send(TimerAnswered())
            assert agent.take(SetDelayLock) == RELEASED
            assert agent.loan.wake_alarm_at.replace(microsecond=0) == NOW + ahead


def test_kept_desk_sleeps_until_the_end_of_its_keep() -> None:
    agent = guarded(WANTED).send(KeepRequested(MORNING + HOUR, ROOT)).answer(OUTAGE)
    agent.send(TimerAnswered()).take(SetTimer)
    assert (timer_at_suspend(agent), agent.loan.expects_loan) == (13 * HOUR, False)
