"""Everything that the running agent knows. Each part belongs to one module of `rules/`.

A time of the type float is a `Clocks.uptime`, unless its description says otherwise.
"""

import math
from datetime import datetime
from typing import Final, NamedTuple

import attrs

from fivespot.core.agent.actions import Action, NodeCall, SleepCall
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.events import Desktop
from fivespot.core.agent.node import HostIdentity, NodeState
from fivespot.core.agent.owner.delivery import Match
from fivespot.core.agent.owner.keeping import Keep
from fivespot.core.agent.owner.load import ProcessorUsage
from fivespot.core.agent.owner.power import Lid
from fivespot.core.agent.owner.presence import Presence
from fivespot.core.agent.owner.seen_loan import SeenLoan
from fivespot.core.agent.owner.sleep import Sleep
from fivespot.core.agent.owner.waking import SuspendAlarm
from fivespot.core.protocol.heartbeat import Heartbeat

STOP_DELAY: Final = 4.5
"""Seconds. logind allows five by default, and NetworkManager needs the rest."""
_SHORTEST_SLEEP: Final = 1.0
"""Seconds. The clocks are not read at the same instant."""


class Clocks(NamedTuple):
    """One instant on the three clocks of the host.

    Attributes:
        now: the wall clock. It may be wrong, and may be set.
        uptime: seconds since the boot, including those of a suspend.
        awake_seconds: seconds since the boot, without those of a suspend.
    """

    now: datetime
    uptime: float
    awake_seconds: float

    def has_slept_since(self, earlier: "Clocks") -> bool:
        """Whether the host was suspended between the two instants."""
        return (self.uptime - earlier.uptime) - (self.awake_seconds - earlier.awake_seconds) > _SHORTEST_SLEEP


@attrs.frozen(kw_only=True)
class Settings:
    """The options of `5spot-agent run` that rules depend on.

    Attributes:
        expected_identity: the identity that the Node has to match; None skips this check.
        list_file: the path of the program list; None if the agent takes the list from its Node.
        dry_run: whether the agent has no cluster.
        once: whether it ends after one scan. Then it writes no heartbeat, and sets no lock or timer.
        while_exists: the file without which the agent removes itself; empty for none.
        while_labelled: whether it removes itself without the label on its Node.
        stop_delay: the most seconds for which it delays a suspend or a shutdown.
    """

    expected_identity: HostIdentity | None = None
    list_file: str | None = None
    dry_run: bool = False
    once: bool = False
    while_exists: str = ""
    while_labelled: bool = False
    stop_delay: float = STOP_DELAY


@attrs.frozen(kw_only=True)
class KnownNode:
    """What the API server has last said about the Node (`rules/node_sync.py`).

    Attributes:
        node: the Node at its last read; None if there is none, or if it has not been read.
        kubeconfig: where the credentials for that read came from.
        identity_problem: why it is not the Node of this host; empty if it is.
        why_no_node: why there is no Node; empty if there is one, or if that is unknown.
        is_deleted: whether the cluster itself has said that there is none.
        lacks_credentials: whether there is none because the host has no kubeconfig.
        error: why the last sync has failed; empty if it has not.
    """

    name: str
    node: NodeState | None = None
    kubeconfig: str = ""
    identity_problem: str = ""
    why_no_node: str = ""
    is_deleted: bool = False
    lacks_credentials: bool = False
    error: str = ""

    @property
    def problem(self) -> str:
        """Why the agent cannot rely on `node`; empty if it can."""
        return self.error or self.identity_problem


@attrs.frozen(kw_only=True)
class Sync:
    """The progress of the agent's read and writes of its Node (`rules/node_sync.py`).

    Attributes:
        begun_at: when the present sync began.
        matches: the matches that were waiting at `begun_at`. The present sync handles only these.
        fresh_as_of: when the last finished sync began.
        is_urgent: whether something has happened since `begun_at` that needs another sync.
        due_at: when the next sync begins without such a cause.
        not_before: the end of a pause that also delays an urgent sync.
        failures: how many syncs in a row have failed while a request or a keep was waiting.
        online_since: the end of the first sync after the last failure.
        tick_at: the time of the last `ScheduleTick`.
    """

    call_in_flight: NodeCall | None = None
    begun_at: float = 0.0
    matches: tuple[Match, ...] = ()
    fresh_as_of: float = -math.inf
    is_urgent: bool = False
    due_at: float = 0.0
    not_before: float = 0.0
    failures: int = 0
    online_since: float | None = None
    tick_at: float = 0.0


@attrs.frozen(kw_only=True)
class Join:
    """The signs that the host joins its cluster (`rules/joins.py`).

    Attributes:
        kubelet_files: those of the last `HostChecked`.
        attempts: how often the kubelet has had new files since the last Node, or since a reset.
        attempted_at: when it last had one.
        expected_until: until when the agent expects a Node, or the list on it.
        node_uid: the uid of the last Node that the agent has read; empty before the first.
    """

    kubelet_files: frozenset[object] | None = None
    attempts: int = 0
    attempted_at: float = 0.0
    expected_until: float = 0.0
    node_uid: str = ""


@attrs.frozen(kw_only=True)
class Requests:
    """The owner's requests for the host (`rules/requests.py`).

    Attributes:
        waiting_matches: the first and the latest match that no sync has handled. The first may precede the
            loan.
        unconfirmed_match: the match of a write whose result is unknown.
        match_for_status: the cause of the request on the Node, else the last match.
        written_at: when the agent has last seen a request of its own arrive.
        by_hand_at: when a user has last run `request` without an end.
    """

    waiting_matches: tuple[Match, ...] = ()
    unconfirmed_match: Match | None = None
    match_for_status: Match | None = None
    written_at: float = -math.inf
    by_hand_at: datetime | None = None


@attrs.frozen(kw_only=True)
class Keeping:
    """The owner's `request --until` (`rules/keeps.py`).

    Attributes:
        keep: the owner's last `--until` or `--cancel` until a Node has it; from then on, the Node's keep.
        has_plain_node: whether the host is known to stay in its cluster.
        overruled_by_uid: the uid of the user whose later end has outlasted the last request.
        refusals: how many writes in a row were refused.
    """

    keep: Keep | None = None
    has_plain_node: bool = False
    overruled_by_uid: int | None = None
    last_write_failed: bool = False
    refusals: int = 0


@attrs.frozen(kw_only=True)
class Scans:
    """The program list, and how far the running processes were compared with it (`rules/scans.py`).

    Attributes:
        node_config_text: the last text of the Node's list, also if it was refused.
        list_is_new: whether no whole scan has begun with `config`.
        loan_id: the Node's `loan_id` at the last full scan; None if `request_would_end_pods` has been false
            since.
        heartbeat_part: what the last scan contributes to a heartbeat; None if there is no valid scan.
        finished_at: when that scan has ended.
        due_at: when the next regular scan begins.
        why_incomplete: why the last scan could not see all processes; empty if it could.
    """

    config: AgentConfig = AgentConfig()
    node_config_text: str = ""
    list_is_new: bool = True
    loan_id: str | None = None
    heartbeat_part: Heartbeat | None = None
    finished_at: float = 0.0
    due_at: float = 0.0
    why_incomplete: str = ""


@attrs.frozen(kw_only=True)
class Watch:
    """What the last check of the host has found (`rules/watch.py`).

    Attributes:
        usage: the processor time of the owner's programs.
        load_problem: why that was not measured; empty if it was. None if the agent has not tried.
        why_arguments_unread: why the arguments of processes are not read; empty if they are.
        progress_at: the `Clocks.awake_seconds` until which every read of the host has ended.
        checked_at: the time of the check; None before the first.
        problems: the parts of /readyz that the check has reported, with their texts.
    """

    presence: Presence = Presence()
    desktop: Desktop = Desktop()
    usage: ProcessorUsage = attrs.Factory(ProcessorUsage)
    load_problem: str | None = None
    why_arguments_unread: str = ""
    progress_at: float = 0.0
    checked_at: Clocks | None = None
    problems: tuple[tuple[str, str], ...] = ()


@attrs.frozen(kw_only=True)
class Heartbeats:
    """When and what the agent has last written as its heartbeat (`rules/heartbeats.py`).

    Attributes:
        memory_shortage_words: the memory shortage that `owner-first` reports, as text for the heartbeat.
        last_attempted: the last heartbeat that the agent has tried to write since the last scan.
        renew_at: when an unchanged heartbeat is written again.
        expects_loan_until: until when a loan is likely to begin, because the agent has just reported that the
            owner is away.
        refusal: why the cluster has forbidden the last write; empty if it has not.
    """

    memory_shortage_words: str = ""
    last_attempted: Heartbeat | None = None
    renew_at: float = 0.0
    expects_loan_until: float = 0.0
    refusal: str = ""


@attrs.frozen(kw_only=True)
class SleepLock:
    """The sleep lock (`rules/sleep_lock.py`).

    Attributes:
        state: what logind has confirmed.
        wanted: what cluster and owner asked for at the last check, regardless of lid and battery.
        checked_at: the time of the last check; None while no checks are needed.
        due_at: when the next check begins.
        kept_awake: whether the agent's lock or timer has kept the host awake until that check.
        suspend_owed_since: since when the agent has to make up for a suspend that it has prevented.
        awake_until: the Node's `awake-until`, by the cluster's clock.
        lease_seen_at: when the agent has first seen that value.
        lid: the state of the lid at the last check; None if it may have been closed unnoticed.
        blocks_idle: whether the last lock was to stop Plasma's idle timer, too.
        sessions_due_at: when a check reads the sessions again.
    """

    state: Sleep = Sleep.ALLOWED
    wanted: Sleep = Sleep.ALLOWED
    call_in_flight: SleepCall | None = None
    checked_at: Clocks | None = None
    due_at: float = 0.0
    kept_awake: bool = False
    suspend_owed_since: datetime | None = None
    awake_until: datetime | None = None
    lease_seen_at: float = 0.0
    lid: Lid | None = None
    blocks_idle: bool = False
    sessions_due_at: float = 0.0


@attrs.frozen(kw_only=True)
class WakeTimer:
    """The timer of `wakeUp` (`rules/wake_timer.py`).

    Attributes:
        at: the time in the last `SetTimer`.
        in_flight: whether the result of that `SetTimer` is still missing.
        problem: why that `SetTimer` has failed; empty if it has not.
        failures: the failures in a row.
    """

    at: datetime | None
    in_flight: bool = False
    problem: str = ""
    failures: int = 0
    retry_at: float = math.inf


@attrs.frozen(kw_only=True)
class HostStop:
    """An orderly suspend or shutdown (`rules/host_stop.py`).

    Attributes:
        announced_at: the time of logind's signal; None while the host is not about to stop.
        alarm: what the last suspend has added to the timer.
        has_lock: whether the agent holds the delay lock, or has just asked for it.
        in_flight: whether the result of the last `SetDelayLock` is still missing.
        problem: why the last lock was refused; empty if it was not.
        retry_at: until when the agent holds no lock, after a refusal or a lost connection.
    """

    announced_at: Clocks | None = None
    alarm: SuspendAlarm = SuspendAlarm()
    has_lock: bool = False
    in_flight: bool = False
    problem: str = ""
    retry_at: float = 0.0


@attrs.frozen(kw_only=True)
class Lifetime:
    """Whether the agent is still wanted on its host (`rules/lifetime.py`).

    Attributes:
        file_missing_since: the `Clocks.awake_seconds` from which the file of `--while-exists` has been
            missing.
        node_was_deleted: whether the Node was deleted, and has not had the agent's label since.
        awaited_pid: the process of Kubernetes for whose end the agent waits; 0 for none.
        next_kubernetes_search_at: when to search for such a process again; never while a search is in flight.
        hang_seen_at: the `Clocks.awake_seconds` at which the agent has noticed that it hangs.
        has_ended: whether `Exit` was returned.
    """

    file_missing_since: float | None = None
    node_was_deleted: bool = False
    awaited_pid: int = 0
    next_kubernetes_search_at: float = 0.0
    hang_seen_at: float | None = None
    has_ended: bool = False


@attrs.frozen(kw_only=True)
class AgentState:
    """The whole state. `wake_timer` is None until a Node has asked for one."""

    settings: Settings
    known_node: KnownNode
    sync: Sync = Sync()
    join: Join = Join()
    last_loan: SeenLoan | None = None
    requests: Requests = Requests()
    keep_state: Keeping = Keeping()
    scans: Scans = Scans()
    host_watch: Watch = attrs.Factory(Watch)
    heartbeats: Heartbeats = Heartbeats()
    sleep_lock: SleepLock = SleepLock()
    wake_timer: WakeTimer | None = None
    host_stop: HostStop = HostStop()
    lifetime: Lifetime = Lifetime()

    @property
    def node(self) -> NodeState | None:
        """The Node of this host at its last read; None if there was none, or if it is another host's."""
        return None if self.known_node.identity_problem else self.known_node.node

    @property
    def host_is_stopping(self) -> bool:
        """Whether the host is about to sleep or shut down."""
        return self.host_stop.announced_at is not None

    @property
    def request_would_end_pods(self) -> bool:
        """Whether a new reclaim request would end pods, judging by the last read of the Node."""
        node = self.node
        return node is not None and not node.has_reclaim_request and not node.is_closed_and_idle


class StepResult(NamedTuple):
    """The next state, and what the agent has to do."""

    state: AgentState
    actions: tuple[Action, ...] = ()

    def with_earlier_actions(self, *earlier: Action) -> "StepResult":
        """Return this result with the actions `earlier` in front of its own."""
        return StepResult(self.state, (*earlier, *self.actions))


def with_urgent_sync(state: AgentState) -> AgentState:
    """Return the state in which the next sync does not wait for the regular interval.

    A call in flight and a pause (`Sync.not_before`) still come first.
    """
    return attrs.evolve(state, sync=attrs.evolve(state.sync, is_urgent=True))
