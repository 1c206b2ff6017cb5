"""What each trigger shows of the owner. CONTRIBUTING.md has the steps for a new one."""

from collections.abc import Callable, Mapping
from typing import Final, NamedTuple

from fivespot.core.agent.owner.load import BUSY, WINDOW, load_text
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.owner.sessions import UNLOCKED
from fivespot.core.agent.state import AgentState
from fivespot.core.protocol.features import LOAD, UNLOCK, Trigger


class TriggerState(NamedTuple):
    """The state of a trigger that the list or the Node asks for.

    Attributes:
        problem: why the agent would not notice the trigger; empty if it would. None while the trigger's
            monitor starts.
        sign: why the owner counts as present; None if the trigger shows no sign of the owner.
        lasting_reason: the reason of a request, if the present state counts like a running program.
        detail: a sentence on its present value, for `5spot-agent status`.
    """

    problem: str | None
    sign: PresenceSign | None = PresenceSign.UNKNOWN
    lasting_reason: str = ""
    detail: str = ""


def needs_sessions(state: AgentState) -> bool:
    """Whether `onUnlock` is on, so that the agent has to follow the sessions of logind."""
    return UNLOCK in state.scans.config.triggers


def load_limit(state: AgentState) -> float | None:
    """Return the Node's `onLoad` limit in cores; None if the load need not be measured.

    The limit comes from the Node, so it applies even if the agent's program list lacks the trigger.
    """
    node = state.node
    return None if node is None else node.load_limit


def _unlock_state(state: AgentState) -> TriggerState | None:
    if not needs_sessions(state):
        return None
    desktop = state.host_watch.desktop
    if desktop.problem != "":  # also None, while the monitor starts
        return TriggerState(desktop.problem)
    node = state.node
    may_be_in_use = desktop.presence_sign not in {None, PresenceSign.UNKNOWN}
    # A session that has never reported a lock may be locked. It counts only on a Node that is closed or waits
    # for its owner to leave. With Cluster API, it would end each loan at its start, and begin a hold.
    doubt_counts = node is not None and (node.closed or node.away_for is not None)
    requests_host = desktop.presence_sign is PresenceSign.UNLOCKED or (may_be_in_use and doubt_counts)
    lasting_reason = UNLOCKED if requests_host else ""
    return TriggerState(problem="", sign=desktop.presence_sign, lasting_reason=lasting_reason)


def _load_state(state: AgentState) -> TriggerState | None:
    limit = load_limit(state)
    if limit is None:
        if LOAD not in state.scans.config.triggers:
            return None
        # The agent's configuration turns `onLoad` on, but the limit has to come from the Node.
        if state.node is None:
            return TriggerState(problem=None)  # not known until the Node is read
        # Report a problem, so that the heartbeat does not confirm `onLoad` before the Node has the limit.
        return TriggerState("its Node has no limit; set spec.reclaim.onLoad", sign=None)
    if state.host_watch.load_problem != "":  # also None, while the monitor starts
        return TriggerState(state.host_watch.load_problem)
    usage = state.host_watch.usage
    sign = usage.presence_sign(limit)
    detail = f"The load of your programs is {load_text(usage.cores, WINDOW, limit)}."
    lasting_reason = BUSY if sign is PresenceSign.LOAD else ""
    return TriggerState(problem="", sign=sign, lasting_reason=lasting_reason, detail=detail)


_RULES: Final[Mapping[Trigger, Callable[[AgentState], TriggerState | None]]] = {
    UNLOCK: _unlock_state,
    LOAD: _load_state,
}


def trigger_states(state: AgentState) -> dict[Trigger, TriggerState]:
    """Return the state of each trigger that is on."""
    states = {}
    for trigger, state_of_trigger in _RULES.items():
        trigger_state = state_of_trigger(state)
        if trigger_state is not None:
            states[trigger] = trigger_state
    return states
