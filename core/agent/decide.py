"""The one decision of the running agent (ADR/0069). The daemon, the model and the seeded runs all call it.

A step has two halves. A handler takes the event into the state. Then each plan compares the state with what
should be, and returns the actions for the difference. So no rule depends on which event has come last.
"""

from collections.abc import Callable, Iterator, Mapping
from typing import Any, Final

from fivespot.core.agent import events
from fivespot.core.agent.actions import Action, SetProblem, StoreKeep, StoreMatches
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.keeping import Keep
from fivespot.core.agent.owner.seen_loan import SeenLoan
from fivespot.core.agent.owner.status import NOT_READ_YET
from fivespot.core.agent.rules import (
    heartbeats,
    host_stop,
    joins,
    keeps,
    last_loan,
    lifetime,
    node_sync,
    requests,
    scans,
    sleep_lock,
    wake_timer,
    watch,
)
from fivespot.core.agent.state import (
    AgentState,
    Clocks,
    Keeping,
    KnownNode,
    Requests,
    Scans,
    Settings,
    StepResult,
    Watch,
)

_HANDLERS: Final[Mapping[type, tuple[Callable[[AgentState, Any, Clocks], StepResult], ...]]] = {
    events.Tick: (),
    events.HostChecked: (
        watch.on_host_checked,
        requests.on_host_checked,
        scans.on_host_checked,
        joins.on_host_checked,
        lifetime.on_host_checked,
    ),
    events.Matched: (requests.on_matched,),
    events.Unlocked: (requests.on_unlocked,),
    events.ScanFinished: (scans.on_scan_finished, heartbeats.on_scan_finished),
    events.ExecsLost: (scans.on_execs_lost,),
    events.ConfigRead: (scans.on_config_read,),
    events.ShortageRead: (heartbeats.on_shortage_read,),
    events.KubernetesSearched: (lifetime.on_kubernetes_searched,),
    events.StopAnnounced: (host_stop.on_stop_announced,),
    events.StopEnded: (host_stop.on_stop_ended,),
    events.StopSignalsLost: (host_stop.on_signals_lost,),
    events.StatusAsked: (node_sync.on_status_asked,),
    events.HostRequested: (requests.on_host_requested,),
    events.KeepRequested: (keeps.on_keep_requested, requests.on_keep_requested),
    events.NodeRead: (
        node_sync.remember_node,
        joins.on_node_read,
        last_loan.on_node_read,
        scans.on_node_read,
        requests.on_node_read,
        sleep_lock.on_node_read,
        node_sync.on_call_succeeded,
        last_loan.note_end,
    ),
    events.NodeMissing: (
        joins.on_node_missing,
        scans.on_node_missing,
        node_sync.on_node_missing,
        last_loan.note_end,
    ),
    events.CallFailed: (node_sync.on_call_failed,),
    events.PowerRead: (sleep_lock.on_power_read,),
    events.LockAnswered: (sleep_lock.on_lock_answered,),
    events.SuspendAnswered: (sleep_lock.on_suspend_answered,),
    events.TimerAnswered: (wake_timer.on_timer_answered,),
    events.DelayLockAnswered: (host_stop.on_lock_answered,),
}
_PLANS: Final = (node_sync.plan, sleep_lock.plan, wake_timer.plan, host_stop.plan, lifetime.plan)


def start(
    settings: Settings,
    clocks: Clocks,
    *,
    node_name: str,
    listed: AgentConfig | str,
    waiting: tuple[Match, ...] = (),
    keep: Keep | None = None,
    loan: SeenLoan | None = None,
) -> StepResult:
    """Return the state of an agent that starts. Its work begins with the first event.

    Args:
        settings: the options of the agent.
        clocks: the current time.
        node_name: the name of its Node; empty if that comes from the agent's credentials.
        listed: the programs to watch for. This is the content of the configuration file. If the agent takes
            the list from its Node instead, it is the text that the action `StoreList` has last saved.
        waiting: the program matches that have not reached the Node yet, as `StoreMatches` has saved them.
        keep: the owner's last `request --until`, as `StoreKeep` has saved it.
        loan: the last loan of this boot, as `StoreLoan` has saved it.
    """
    not_read_yet = f"Node {node_name} {NOT_READ_YET}" if node_name else f"the Node {NOT_READ_YET}"
    actions: list[Action] = [] if settings.dry_run else [SetProblem("node", not_read_yet, "info")]
    if isinstance(listed, str):
        stored_list = scans.read_node_list(listed)
        first_scans = Scans(config=stored_list.config or AgentConfig(), node_config_text=listed)
        actions.append(SetProblem("configuration", stored_list.problem, "error" if listed else "info"))
    else:
        first_scans = Scans(config=listed)
    # Only a Node that stays registered (a plain Node) gets a keep.
    keep_was_written_to_node = keep is not None and bool(keep.node_uid)
    state = AgentState(
        settings=settings,
        known_node=KnownNode(name=node_name, error=not_read_yet),
        requests=Requests(waiting_matches=waiting, match_for_status=waiting[0] if waiting else None),
        keep_state=Keeping(keep=keep, has_plain_node=keep_was_written_to_node),
        last_loan=loan,
        scans=first_scans,
        host_watch=Watch(progress_at=clocks.awake_seconds),
    )
    return StepResult(state, tuple(actions))


def step(state: AgentState, event: events.Event, clocks: Clocks) -> StepResult:
    """Return the state after an event, and the actions to perform.

    The caller has to report the result of each action that has one, with exactly one event.
    """
    before = state
    actions: list[Action] = []
    for handler in _HANDLERS[type(event)]:
        state, new_actions = handler(state, event, clocks)
        actions += new_actions
    for plan in _PLANS:
        state, new_actions = plan(state, clocks)
        actions += new_actions
    return StepResult(state, (*actions, *_file_writes(before, state)))


def _file_writes(before: AgentState, after: AgentState) -> Iterator[Action]:
    """Yield the writes by which the owner's requests outlast a restart of the agent."""
    if after.requests.waiting_matches != before.requests.waiting_matches:
        yield StoreMatches(after.requests.waiting_matches)
    if after.keep_state.keep != before.keep_state.keep:
        yield StoreKeep(after.keep_state.keep)
