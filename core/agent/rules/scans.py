"""Which list is in force, when the running processes are compared with it, and which scan counts.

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
from fivespot.core.agent.rules.watch import restart_absence
from fivespot.core.agent.state import AgentState, Clocks, StepResult
from fivespot.core.protocol.heartbeat import Heartbeat

_SCAN_INTERVAL: Final = 15.0
"""Seconds between two scans. They find forks, and programs that change their name after the start."""
_SCAN_COUNTS_FOR: Final = 30.0
"""Seconds for which a scan shows that the watcher works."""


def list_source(state: AgentState) -> str:
    """Return where the list is from, for a message."""
    return state.settings.list_file or SOURCE


def read_config(load: Callable[[], AgentConfig]) -> ConfigRead:
    """Return the event for the list that `load` returns, or for its error."""
    try:
        return ConfigRead(load())
    except NothingToMatch as error:
        return ConfigRead(AgentConfig(), str(error))
    except UnusableConfig as error:
        return ConfigRead(None, f"{error}; the previous configuration stays in force")


def read_node_list(text: str) -> ConfigRead:
    """Return the event for the text of a Node's list."""
    return read_config(lambda: parse_listed(text))


def on_config_read(state: AgentState, event: ConfigRead, _clocks: Clocks) -> StepResult:
    """Put a new list in force. The absence so far says nothing about its programs."""
    problem = SetProblem("configuration", event.problem)
    if event.config is None or event.config == state.scans.config:
        return StepResult(state, (problem,))
    state = evolve(state, scans=evolve(state.scans, config=event.config, list_is_new=True))
    return StepResult(restart_absence(state), (problem, Log("info", f"read {list_source(state)}")))


def on_node_read(state: AgentState, _event: NodeRead, clocks: Clocks) -> StepResult:
    """Follow the list on the Node of this host."""
    if not state.is_armed:
        state = _disarmed(state)
    if state.settings.list_file or state.node is None:
        return StepResult(state)
    # The stored copy has to be usable as a list of its own, as after a rollback.
    text = with_known_keys(state.node.config)
    if text == state.scans.node_text:
        return StepResult(state)
    read = read_node_list(text)
    done = on_config_read(evolve(state, scans=evolve(state.scans, node_text=text)), read, clocks)
    if read.config is None:
        return done  # the previous list stays in force, also after a restart
    return done.after(StoreList(text if read.config.armed else ""))


def on_node_missing(state: AgentState, _event: NodeMissing, _clocks: Clocks) -> StepResult:
    """Let the next Node get a scan of its own."""
    return StepResult(_disarmed(state))


def on_host_checked(state: AgentState, _event: HostChecked, clocks: Clocks) -> StepResult:
    """Begin the scan that is due. Only the watcher's own events begin one, so scans never overtake."""
    scans = state.scans
    due_at = clocks.uptime + _SCAN_INTERVAL
    if _needs_whole_scan(state):
        scans = evolve(scans, list_is_new=False, loan_id=_armed_loan(state), result=None, due_at=due_at)
        return StepResult(evolve(state, scans=scans), (BeginScan(scans.config, whole=True, again=True),))
    if clocks.uptime < scans.due_at:
        return StepResult(state)
    return StepResult(evolve(state, scans=evolve(scans, due_at=due_at)), (BeginScan(scans.config),))


def on_execs_lost(state: AgentState, _event: ExecsLost, _clocks: Clocks) -> StepResult:
    """Read all processes. A short program of the owner may have ended already."""
    text = "the kernel dropped events, because programs start too fast; reading all processes"
    return StepResult(
        restart_absence(state), (Log("warning", text), BeginScan(state.scans.config, whole=True))
    )


def on_scan_finished(state: AgentState, event: ScanFinished, clocks: Clocks) -> StepResult:
    """Record a scan. It counts only if it has seen all processes."""
    scans = evolve(state.scans, hidden=event.hidden)
    if event.hidden:
        state = restart_absence(state)
    else:
        result = Heartbeat(digest=list_digest(scans.config), owner_first=event.owner_first)
        scans = evolve(scans, result=result, finished_at=clocks.uptime)
    changed = event.hidden != state.scans.hidden or state.scans.result is None
    return StepResult(evolve(state, scans=scans), (SetProblem("processes", event.hidden),) if changed else ())


def scan_result(state: AgentState, clocks: Clocks) -> Heartbeat | None:
    """Return the scan's part of a heartbeat; None if no scan counts now."""
    if _needs_whole_scan(state) or clocks.uptime - state.scans.finished_at >= _SCAN_COUNTS_FOR:
        return None
    return state.scans.result


def _needs_whole_scan(state: AgentState) -> bool:
    return state.scans.list_is_new or _armed_loan(state) not in {None, state.scans.loan_id}


def _armed_loan(state: AgentState) -> str | None:
    node = state.node
    return node.loan_id if node is not None and state.is_armed else None


def _disarmed(state: AgentState) -> AgentState:
    """Return the state in which matches are dropped. When it ends, running programs have to match again."""
    return evolve(state, scans=evolve(state.scans, loan_id=None))
