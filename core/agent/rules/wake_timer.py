"""Keeps the timer of `spec.reclaim.wakeUp` at the next alarm. Other hosts never call systemd (ADR/0066)."""

from datetime import datetime, timedelta
from typing import Final

from attrs import evolve

from fivespot.core.agent.actions import Log, SetProblem, SetTimer
from fivespot.core.agent.events import TimerAnswered
from fivespot.core.agent.owner.waking import FALLING_ASLEEP, next_alarm
from fivespot.core.agent.rules.keeps import node_with_keep
from fivespot.core.agent.state import AgentState, Clocks, StepResult, WakeTimer
from fivespot.core.protocol.features import WAKE_UP
from fivespot.core.protocol.heartbeat import EMPTY_HEARTBEAT, Heartbeat, heartbeat_for_feature
from fivespot.core.times.instant import add_clamped
from fivespot.core.times.retry import doubling_delay

_FIRST_RETRY: Final = 10.0
_LAST_RETRY: Final = 3600.0
"""Seconds. Retries become rare: without a hardware clock each one fails, and systemd logs it."""
_SAME: Final = timedelta(seconds=5)
"""If the host's clock is wrong, each read of the Node gives a slightly different time."""
_PART: Final = "wake-up timer"


def plan(state: AgentState, clocks: Clocks) -> StepResult:
    """Set, move or remove the systemd timer. Retry after a failure."""
    timer = state.wake_timer
    if state.settings.once:
        return StepResult(state)
    if timer is None and not _node_wants_timer(state):
        return StepResult(state)
    alarm = _wanted_alarm(state, clocks)
    if timer is None:
        # Send the first `SetTimer` even without an alarm: it removes a timer that an earlier agent has left.
        timer = WakeTimer(at=alarm)
    else:
        is_retry_due = clocks.uptime >= timer.retry_at
        if timer.in_flight or (_is_same_alarm(alarm, timer.at) and not is_retry_due):
            return StepResult(state)
    return StepResult(evolve(state, wake_timer=evolve(timer, at=alarm, in_flight=True)), (SetTimer(alarm),))


def _wanted_alarm(state: AgentState, clocks: Clocks) -> datetime | None:
    node = node_with_keep(state, clocks)
    stop = state.host_stop
    if stop.announced_at is None:
        return next_alarm(node, clocks.now)
    # A host that is about to suspend may get an extra alarm, so that it does not sleep too long.
    asleep_at = add_clamped(stop.announced_at.now, FALLING_ASLEEP)
    return next_alarm(node, max(clocks.now, asleep_at), added=stop.alarm.at)


def on_timer_answered(state: AgentState, event: TimerAnswered, clocks: Clocks) -> StepResult:
    """Record and log that systemd has set or removed the wake-up timer, or else retry with back-off."""
    timer = state.wake_timer or WakeTimer(at=None)
    report_problem = SetProblem(_PART, event.problem, "warning")
    if not event.problem:
        shown = "none" if timer.at is None else f"{timer.at:%Y-%m-%d %H:%M:%S} UTC"
        return StepResult(
            evolve(state, wake_timer=WakeTimer(at=timer.at)),
            (Log("info", f"{_PART}: {shown}"), report_problem),
        )
    failures = timer.failures + 1
    retry_at = clocks.uptime + doubling_delay(failures, _FIRST_RETRY, _LAST_RETRY)
    timer = WakeTimer(at=timer.at, problem=event.problem, failures=failures, retry_at=retry_at)
    return StepResult(evolve(state, wake_timer=timer), (report_problem,))


def confirmed_alarm(state: AgentState) -> datetime | None:
    """Return when the wake-up timer fires, if systemd has confirmed that timer; else None."""
    timer = state.wake_timer
    return None if timer is None or timer.in_flight or timer.problem else timer.at


def timer_problem(state: AgentState) -> str:
    """Return why the last timer was not set; empty if it was."""
    return "" if state.wake_timer is None else state.wake_timer.problem


def heartbeat_part(state: AgentState) -> Heartbeat:
    """Return the part of a heartbeat that says whether `wakeUp` works; empty if the Node wants no timer.

    The heartbeat does not wait for systemd to confirm a new timer, because no loan depends on the timer.
    """
    return (
        heartbeat_for_feature(WAKE_UP, works=not timer_problem(state))
        if _node_wants_timer(state)
        else EMPTY_HEARTBEAT
    )


def _node_wants_timer(state: AgentState) -> bool:
    node = state.node
    return node is not None and node.wants_timer


def _is_same_alarm(one: datetime | None, other: datetime | None) -> bool:
    if one is None or other is None:
        return one == other
    return abs(one - other) <= _SAME
