"""What the running agent notices, as values. An event states a fact, and draws no conclusion."""

import math
from collections.abc import Mapping
from datetime import datetime
from enum import Enum, auto

import attrs

from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.authors import Asker
from fivespot.core.agent.owner.power import Lid
from fivespot.core.agent.owner.presence import PresenceSign
from fivespot.core.agent.owner.sessions import Session


@attrs.frozen
class Tick:
    """Time has passed."""


# The host


@attrs.frozen
class Desktop:
    """The state of the host's login sessions, as logind reports it.

    Attributes:
        problem: why no unlock would be noticed; empty if it would. None until logind has answered.
        presence_sign: what the sessions show of the owner; None if no session is in use.
    """

    problem: str | None = None
    presence_sign: PresenceSign | None = PresenceSign.UNKNOWN


@attrs.frozen(kw_only=True)
class HostChecked:
    """The state of the host, once a second.

    Attributes:
        program_runs: whether a process that has matched still runs.
        why_arguments_unread: why the arguments of processes are not read; empty if they are.
        reading_since: `Clocks.awake_seconds` at the start of the oldest unfinished read of a process.
        processor_times: the seconds of each of the owner's control groups; None if they were not read.
        load_problem: why that read has failed.
        file_is_missing: whether the file of `--while-exists` is missing.
        kubelet_files: a stamp of each existing file that a join writes; None if they were not looked at.
    """

    program_runs: bool = False
    why_arguments_unread: str = ""
    reading_since: float = math.inf
    desktop: Desktop = Desktop()
    processor_times: Mapping[str, float] | None = None
    load_problem: str = ""
    file_is_missing: bool = False
    kubelet_files: frozenset[object] | None = None


@attrs.frozen
class Matched:
    """A listed program runs."""

    reason: str
    executable: str = ""


@attrs.frozen
class Unlocked:
    """A person has unlocked the screen, or logged in."""

    reason: str


@attrs.frozen(kw_only=True)
class ScanFinished:
    """The last `BeginScan` has ended.

    Attributes:
        why_incomplete: why the processes of other users cannot be seen; empty if they can.
        owner_first: whether the owner has precedence over the pods.
        owner_first_due: whether the service `owner-first` should have given the owner that by now.
    """

    why_incomplete: str = ""
    owner_first: bool = False
    owner_first_due: bool = False


@attrs.frozen
class ExecsLost:
    """The kernel has dropped events, so programs may have started unnoticed."""


@attrs.frozen
class ConfigRead:
    """The program list has changed. `config` is None if the new one is refused."""

    config: AgentConfig | None
    problem: str = ""


@attrs.frozen
class ShortageRead:
    """`owner-first` reports a changed memory shortage. `words` is the text for the heartbeat."""

    words: str


@attrs.frozen
class KubernetesSearched:
    """The pid and name of a kubelet or of a pod's process; 0 if there is none."""

    pid: int = 0
    comm: str = ""


@attrs.frozen(kw_only=True)
class StopAnnounced:
    """logind is about to suspend the host, or to shut it down."""

    is_sleep: bool
    on_battery: bool = False


@attrs.frozen
class StopEnded:
    """The host has woken, or logind has cancelled the suspend or the shutdown."""


@attrs.frozen
class StopSignalsLost:
    """The D-Bus connection that delivers `StopAnnounced` and `StopEnded` is lost."""


# The owner's commands


@attrs.frozen
class StatusAsked:
    """A user waits for the present state of the Node."""


@attrs.frozen
class HostRequested:
    """The user with this uid has run `request`."""

    uid: int


@attrs.frozen
class KeepRequested:
    """A user has run `request --until`, or `--cancel` if the end has passed."""

    until: datetime
    asker: Asker


# The results of `NodeCall`. `name` is the Node's: it may change with the credentials, which come from
# `kubeconfig`.


@attrs.frozen
class NodeRead:
    """The call has succeeded, and returned this Node."""

    name: str
    node: NodeState
    kubeconfig: str = ""


@attrs.frozen
class NodeMissing:
    """The Node does not exist. If the host is in no cluster at all, `why_not_joined` says why."""

    name: str
    why_not_joined: str = ""
    kubeconfig: str = ""


class CallFailure(Enum):
    """Why a call has failed."""

    CONFLICT = auto()
    """The Node has changed since its last read."""
    REFUSED = auto()
    """The cluster forbids the call."""
    OTHER = auto()
    """A write may still have been applied."""


@attrs.frozen
class CallFailed:
    """The call has failed."""

    name: str
    failure: CallFailure
    message: str


# The results of `SleepCall`, `SetTimer` and `SetDelayLock`. An empty `problem` means success.


@attrs.frozen(kw_only=True)
class PowerRead:
    """The result of `ReadPower`: lid, battery and sessions, and whether logind still has our sleep lock.

    Attributes:
        lid_takers: the programs that handle the lid instead of logind. They are read with the sessions.
        problem: why the sessions are unknown.
    """

    lid: Lid = Lid.OPEN
    on_battery: bool = False
    lock_is_held: bool = False
    sessions: tuple[Session, ...] = ()
    lid_takers: tuple[str, ...] = ()
    problem: str = ""


@attrs.frozen
class LockAnswered:
    """The result of `TakeLock`."""

    problem: str = ""


@attrs.frozen
class SuspendAnswered:
    """The result of `Suspend`."""

    problem: str = ""


@attrs.frozen
class TimerAnswered:
    """The result of `SetTimer`."""

    problem: str = ""


@attrs.frozen
class DelayLockAnswered:
    """The result of `SetDelayLock`."""

    problem: str = ""


Event = (
    Tick
    | HostChecked
    | Matched
    | Unlocked
    | ScanFinished
    | ExecsLost
    | ConfigRead
    | ShortageRead
    | KubernetesSearched
    | StopAnnounced
    | StopEnded
    | StopSignalsLost
    | StatusAsked
    | HostRequested
    | KeepRequested
    | NodeRead
    | NodeMissing
    | CallFailed
    | PowerRead
    | LockAnswered
    | SuspendAnswered
    | TimerAnswered
    | DelayLockAnswered
)
