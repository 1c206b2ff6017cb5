"""Which program list the agent uses, when it scans the running processes, and which scan is valid.

A heartbeat opens a plain Node. So it needs a whole scan that began in this loan, with the present list.
"""

from collections.abc import Callable
from typing import Final

from attrs import evolve

from fivespot.core.agent.actions import BeginScan, Log, SetProblem, StoreList
from fivespot.core.agent.config.config_map import with_known_keys
from fivespot.core.agent.config.digest import list_digest
from fivespot.core.agent.config.errors import NothingToMatch, UnusableConfig
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.node_list import SOURCE, parse_listed
from fivespot.core.agent.events import ConfigRead, ExecsLost, HostChecked, NodeMissing, NodeRead, ScanFinished
from fivespot.core.agent.rules.joins import is_joining
from fivespot.core.agent.rules.watch import restart_absence
from fivespot.core.agent.state import AgentState, Clocks, StepResult
from fivespot.core.protocol.heartbeat import Heartbeat

_SCAN_INTERVAL: Final = 15.0
"""Seconds between two scans. They find forks, and programs that change their name after the start."""
_SCAN_COUNTS_FOR: Final = 30.0
"""Seconds for which a scan shows that the watcher works."""


def list_source(state: AgentState) -> str:
    """Return where the program list comes from, for a message."""
    return state.settings.list_file or SOURCE


def read_config(load: Callable[[], AgentConfig]) -> ConfigRead:
    """Call `load`, and return a `ConfigRead` event with its program list or its error.

    For a missing or empty list, the event has an empty list. For an invalid list, it has None, so that the
    present list stays in force.
    """
    try:
        return ConfigRead(load())
    except NothingToMatch as error:
        return ConfigRead(AgentConfig(), str(error))
    except UnusableConfig as error:
        return ConfigRead(None, f"{error}; the previous configuration stays in force")


def read_node_list(text: str) -> ConfigRead:
    """Parse the program list from a Node's annotation, and return it as a `ConfigRead` event."""
    return read_config(lambda: parse_listed(text))


def on_config_read(state: AgentState, event: ConfigRead, clocks: Clocks) -> StepResult:
    """Switch to a changed program list, and restart the count of the owner's absence.

    The absence so far says nothing about the programs of the new list.
    """
    awaits_list = not state.settings.list_file and is_joining(state, clocks)
    problem = SetProblem("configuration", event.problem, "info" if awaits_list else "error")
    if event.config is None or event.config == state.scans.config:
        return StepResult(state, (problem,))
    state = evolve(state, scans=evolve(state.scans, config=event.config, list_is_new=True))
    return StepResult(restart_absence(state), (problem, Log("info", f"read {list_source(state)}")))


def on_node_read(state: AgentState, _event: NodeRead, clocks: Clocks) -> StepResult:
    """Switch to the Node's program list if that has changed, unless the agent has a file of its own.

    A valid list is stored, so that the agent has it after a boot without a network.
    """
    if not state.request_would_end_pods:
        state = _without_scanned_loan(state)
    if state.settings.list_file or state.node is None:
        return StepResult(state)
    # The controller writes some keys as comments, so that an agent skips those that it lacks. Uncomment the
    # keys that this agent knows. Otherwise they would have no effect if the stored list is later read as an
    # ordinary file, as after a rollback.
    text = with_known_keys(state.node.config_text)
    if text == state.scans.node_config_text:
        return StepResult(state)
    state = evolve(state, scans=evolve(state.scans, node_config_text=text))
    parsed = read_node_list(text)
    result = on_config_read(state, parsed, clocks)
    if parsed.config is None:
        return result  # the previous list stays in force, also after a restart
    text_to_store = text if parsed.config.has_program_or_trigger else ""
    return result.with_earlier_actions(StoreList(text_to_store))


def on_node_missing(state: AgentState, _event: NodeMissing, _clocks: Clocks) -> StepResult:
    """Require a new scan of all processes for the next loan, because the Node is gone."""
    return StepResult(_without_scanned_loan(state))


def on_host_checked(state: AgentState, _event: HostChecked, clocks: Clocks) -> StepResult:
    """Begin a scan if one is due: a partial one at an interval, a full one for a new list or loan.

    Only events from the watcher thread begin a scan, so one scan never overtakes another.
    """
    scans = state.scans
    due_at = clocks.uptime + _SCAN_INTERVAL
    if _needs_whole_scan(state):
        scans = evolve(
            scans, list_is_new=False, loan_id=_reclaimable_loan_id(state), heartbeat_part=None, due_at=due_at
        )
        return StepResult(
            evolve(state, scans=scans),
            (BeginScan(scans.config, reads_all_processes=True, reports_known_matches=True),),
        )
    if clocks.uptime < scans.due_at:
        return StepResult(state)
    return StepResult(evolve(state, scans=evolve(scans, due_at=due_at)), (BeginScan(scans.config),))


def on_execs_lost(state: AgentState, _event: ExecsLost, _clocks: Clocks) -> StepResult:
    """Scan all processes, because the kernel has dropped exec events.

    Also restart the count of the owner's absence: a short program of the owner may have ended already.
    """
    text = "the kernel dropped events, because programs start too fast; reading all processes"
    return StepResult(
        restart_absence(state),
        (Log("warning", text), BeginScan(state.scans.config, reads_all_processes=True)),
    )


def on_scan_finished(state: AgentState, event: ScanFinished, clocks: Clocks) -> StepResult:
    """Record the end of a scan of the processes, so that the next heartbeat can confirm the program list.

    If the agent cannot see other users' processes, `event.why_incomplete` says why. The scan then does not
    count: report that in /readyz, and restart the count of the owner's absence.
    """
    scans = evolve(state.scans, why_incomplete=event.why_incomplete)
    if event.why_incomplete:
        state = restart_absence(state)
    else:
        result = Heartbeat(
            digest=list_digest(scans.config),
            owner_first=event.owner_first,
            owner_first_failed=event.owner_first_due and not event.owner_first,
        )
        scans = evolve(scans, heartbeat_part=result, finished_at=clocks.uptime)
    had_no_result = state.scans.heartbeat_part is None  # as after the start, or during a full scan
    has_problem_changed = event.why_incomplete != state.scans.why_incomplete
    update_readyz = SetProblem("processes", event.why_incomplete)
    actions = (update_readyz,) if has_problem_changed or had_no_result else ()
    return StepResult(evolve(state, scans=scans), actions)


def scan_result(state: AgentState, clocks: Clocks) -> Heartbeat | None:
    """Return what the last scan contributes to a heartbeat; None if that scan is too old or invalid."""
    if _needs_whole_scan(state) or clocks.uptime - state.scans.finished_at >= _SCAN_COUNTS_FOR:
        return None
    return state.scans.heartbeat_part


def _needs_whole_scan(state: AgentState) -> bool:
    """Whether all processes have to be matched again, because the program list or the loan is new.

    A listed program may have started before that change, and has to request the host now.
    """
    if state.scans.list_is_new:
        return True
    loan_id = _reclaimable_loan_id(state)
    return loan_id is not None and loan_id != state.scans.loan_id


def _reclaimable_loan_id(state: AgentState) -> str | None:
    node = state.node
    return node.loan_id if node is not None and state.request_would_end_pods else None


def _without_scanned_loan(state: AgentState) -> AgentState:
    """Make a full scan due once a request would end pods.

    Until then, the agent ignores the listed programs that it finds. The new scan reports them again if they
    still run.
    """
    return evolve(state, scans=evolve(state.scans, loan_id=None))
