"""What the running agent does, as values. Each docstring names the event that reports the result."""

from datetime import datetime

import attrs

from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.keeping import Keep
from fivespot.core.agent.owner.seen_loan import SeenLoan
from fivespot.core.protocol.heartbeat import Heartbeat

# Calls of the API server. Each ends in `NodeRead`, `NodeMissing` or `CallFailed`.


@attrs.frozen
class ReadNode:
    """Read the Node."""


@attrs.frozen
class WriteRequest:
    """Write a reclaim request, unless the Node has changed. `is_cached`: this sync has not read `node`."""

    node: NodeState
    match: Match
    is_cached: bool = False


@attrs.frozen
class WriteKeep:
    """Write `until` as the end of this keep, unless the Node has changed. An end before `now` removes it."""

    node: NodeState
    keep: Keep
    until: datetime
    now: datetime


@attrs.frozen
class WriteHeartbeat:
    """Write the heartbeat, unless another loan may have begun."""

    node: NodeState
    heartbeat: Heartbeat
    now: datetime


NodeCall = ReadNode | WriteRequest | WriteKeep | WriteHeartbeat

# Calls of logind and systemd


@attrs.frozen
class ReadPower:
    """Read the lid, the battery, the sleep lock, and perhaps the sessions. The result is `PowerRead`."""

    with_sessions: bool


@attrs.frozen
class TakeLock:
    """Take a sleep lock, then release the previous one, even on failure. The result is `LockAnswered`."""

    reason: str
    blocks_idle: bool = False


@attrs.frozen
class ReleaseLock:
    """Release the sleep lock."""


@attrs.frozen
class Suspend:
    """Suspend the host. The result is `SuspendAnswered`."""

    why: str


SleepCall = ReadPower | TakeLock | ReleaseLock | Suspend


@attrs.frozen
class SetTimer:
    """Replace the timer that wakes the host; None only removes it. The result is `TimerAnswered`."""

    at: datetime | None


@attrs.frozen
class SetDelayLock:
    """Take or release the lock that delays a suspend and a shutdown. The result is `DelayLockAnswered`.

    From the first lock on, `StopAnnounced` and `StopEnded` are sent.
    """

    held: bool


# Files, log and metrics


@attrs.frozen
class StoreMatches:
    """Store the waiting matches for the next agent."""

    matches: tuple[Match, ...]


@attrs.frozen
class StoreKeep:
    """Store the owner's `request --until` for the next agent; None deletes it."""

    keep: Keep | None


@attrs.frozen
class StoreList:
    """Store the Node's list for the next agent; an empty text deletes it."""

    text: str


@attrs.frozen
class StoreLoan:
    """Store the last loan for the next agent of this boot."""

    loan: SeenLoan


FileWrite = StoreMatches | StoreKeep | StoreList | StoreLoan


@attrs.frozen
class Log:
    """Write a line of the log. It adds `matches` and `requests` to the metrics of these names."""

    level: str
    message: str
    fields: tuple[tuple[str, object], ...] = ()
    matches: int = 0
    requests: int = 0


@attrs.frozen
class SetProblem:
    """Set what /readyz says about a part of the agent, and log a change. An empty text means no problem."""

    part: str
    text: str
    level: str = "error"


# The agent's own work


@attrs.frozen
class BeginScan:
    """Match the running processes with this list: `Matched` for each new match, and then `ScanFinished`.

    Attributes:
        reads_all_processes: whether to read every process, and not only those that are due.
        reports_known_matches: whether to report the matches that are reported already.
    """

    config: AgentConfig
    reads_all_processes: bool = False
    reports_known_matches: bool = False


@attrs.frozen
class FindKubernetes:
    """Search the processes for a kubelet or a pod. The result is `KubernetesSearched`."""


@attrs.frozen
class ScheduleTick:
    """Send `Tick` at this uptime, instead of at the previous one."""

    uptime: float


@attrs.frozen
class Exit:
    """End the process. If the agent `is_removed`, its unit uninstalls it; otherwise it is started again."""

    is_removed: bool


Action = (
    NodeCall
    | SleepCall
    | SetTimer
    | SetDelayLock
    | FileWrite
    | Log
    | SetProblem
    | BeginScan
    | FindKubernetes
    | ScheduleTick
    | Exit
)
