"""Before an orderly suspend or shutdown, the pods end and the timer is set (ADR/0070).

A delay lock makes logind wait for that. The heartbeat tells the controller.
"""

from typing import Final

from attrs import evolve

from fivespot.core.agent.actions import Log, ScheduleTick, SetDelayLock
from fivespot.core.agent.events import DelayLockAnswered, StopAnnounced, StopEnded, StopSignalsLost
from fivespot.core.agent.owner.waking import SuspendAlarm, alarm_at_suspend
from fivespot.core.agent.rules.keeps import node_with_keep
from fivespot.core.agent.rules.watch import restart_absence
from fivespot.core.agent.state import AgentState, Clocks, StepResult, with_urgent_sync
from fivespot.core.protocol.pods import ClosedPods

_RETRY: Final = 60.0
"""Seconds after a refused lock, or a lost connection."""
_STOP_TIMEOUT: Final = 120.0
"""Seconds after the delay. If the agent still runs then, it has missed the end of the stop."""


def on_stop_announced(state: AgentState, event: StopAnnounced, clocks: Clocks) -> StepResult:
    """Record that the host is about to suspend or shut down, and choose the wake-up alarm for a suspend.

    No loan may begin meanwhile, so the owner no longer counts as away.
    """
    if state.is_stopping:
        return StepResult(state)
    alarm = SuspendAlarm(None, state.stop.alarm.window_end)
    if event.is_sleep:
        alarm = alarm_at_suspend(
            node_with_keep(state, clocks), clocks.now, alarm, on_battery=event.on_battery
        )
    state = evolve(restart_absence(state), stop=evolve(state.stop, announced_at=clocks, alarm=alarm))
    log = Log("info", f"the host is about to {'sleep' if event.is_sleep else 'shut down'}")
    return StepResult(with_urgent_sync(state), (log,))


def on_stop_ended(state: AgentState, _event: StopEnded, _clocks: Clocks) -> StepResult:
    """Record that the host has woken, or that the suspend or shutdown was cancelled.

    The delay lock may be retried at once: logind has refused each new lock until now.
    """
    return StepResult(evolve(state, stop=evolve(state.stop, announced_at=None, retry_at=0.0)))


def on_signals_lost(state: AgentState, _event: StopSignalsLost, clocks: Clocks) -> StepResult:
    """Give up the delay lock for a while, because the connection for logind's signals is lost.

    Without the signals, the lock would only make the owner wait.
    """
    return StepResult(evolve(state, stop=evolve(state.stop, retry_at=clocks.uptime + _RETRY)))


def on_lock_answered(state: AgentState, event: DelayLockAnswered, clocks: Clocks) -> StepResult:
    """Record the result of `SetDelayLock`. After a refusal, log a warning and retry later.

    A refusal is no fault of the agent: a server may have no logind.
    """
    stop = evolve(state.stop, in_flight=False, problem=event.problem)
    if not event.problem:
        return StepResult(evolve(state, stop=stop))
    log = Log("warning", f"a suspend or a shutdown will not wait for the pods: {event.problem}")
    stop = evolve(stop, has_lock=False, retry_at=clocks.uptime + _RETRY)
    return StepResult(evolve(state, stop=stop), () if event.problem == state.stop.problem else (log,))


def plan(state: AgentState, clocks: Clocks) -> StepResult:
    """Hold the delay lock while a suspend or a shutdown would have to wait for the agent.

    Once logind has announced one, release the lock as soon as the pods have ended and the wake-up timer is
    set, or when `stop_delay` is over.
    The delay lock is logind's inhibitor that makes a suspend or a shutdown wait. If logind's signal about the
    end of the stop is lost, a timeout ends that state.
    """
    stop = state.stop
    if stop.in_flight or state.settings.once:
        return StepResult(state)
    if stop.announced_at is None:
        held = _needs_lock(state) and clocks.uptime >= stop.retry_at
        return StepResult(state) if held == stop.has_lock else _set_lock(state, held=held)
    time_left = stop.announced_at.awake + state.settings.stop_delay - clocks.awake
    if not stop.has_lock:
        return on_stop_ended(state, StopEnded(), clocks) if time_left < -_STOP_TIMEOUT else StepResult(state)
    if time_left > 0 and (_may_have_pods(state) or (state.timer and state.timer.in_flight)):
        # While a call hangs, the sync asks for no tick.
        return StepResult(
            state, () if state.sync.call is None else (ScheduleTick(clocks.uptime + time_left),)
        )
    if not _may_have_pods(state):
        return _set_lock(state, held=False)
    log = Log("warning", "the host stops, although the end of its pods is not confirmed")
    return _set_lock(state, held=False).after(log)


def delays_stop(state: AgentState) -> bool:
    """Whether logind is delaying a suspend or a shutdown for the agent now."""
    return state.is_stopping and state.stop.has_lock


def _needs_lock(state: AgentState) -> bool:
    """Whether a suspend or a shutdown has to wait for the agent: to end pods, or to set the timer.

    An owner whose request cannot be delivered does not have to wait for pods.
    """
    is_cut_off = bool(state.requests.waiting and state.known.error)
    return (_is_lent(state) and not is_cut_off) or (state.node is not None and state.node.wants_timer)


def _is_lent(state: AgentState) -> bool:
    """Whether the Node is lent, and its controller reads heartbeats."""
    node = state.node
    return node is not None and node.labelled and not node.closed


def _may_have_pods(state: AgentState) -> bool:
    """Whether pods may still run. Only a closed Node reports that they have ended."""
    return _is_lent(state) or (state.node is not None and state.node.pods is ClosedPods.ENDING)


def _set_lock(state: AgentState, *, held: bool) -> StepResult:
    """Return the step that takes or releases logind's lock that delays a suspend and a shutdown.

    The call is recorded as in flight, so that no second one starts before its result.
    """
    return StepResult(
        evolve(state, stop=evolve(state.stop, has_lock=held, in_flight=True)), (SetDelayLock(held),)
    )
