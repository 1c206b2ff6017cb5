"""Delivers matches and heartbeats to the Node, in a thread of its own."""

import math
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from random import Random
from threading import Condition, Event
from typing import TYPE_CHECKING, Final

from fivespot.adapters.kube.client.backoff import URGENT, Backoff
from fivespot.adapters.kube.client.errors import ApiError, Conflict, NotFound
from fivespot.adapters.node.host import host_identity
from fivespot.adapters.node.waiting import WaitingFile
from fivespot.adapters.node.weights import STATE
from fivespot.agent.daemon.heartbeats import Heartbeats, NodeDuty
from fivespot.agent.daemon.keeping import Keeper
from fivespot.agent.daemon.presence import uptime as host_uptime
from fivespot.agent.kube.access import NoAccess, NotJoined
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.node import HostIdentity, NodeState, identity_problem
from fivespot.core.agent.owner.delivery import Match, awaits_kubelet, was_lent
from fivespot.core.agent.owner.keeping import REFUSED_FOR_GOOD, with_keeping
from fivespot.core.agent.owner.status import Loan
from fivespot.core.protocol.heartbeat import Heartbeat

if TYPE_CHECKING:
    from fivespot.core.ports import ReclaimRequester

_REFRESH: Final = 10.0
"""Seconds between two reads of the Node. They also keep the connection open."""
_RETRY: Final = Backoff(first=0.1, most=URGENT.most)
_PAUSE: Final = 0.1
"""Seconds after a match that led to no request. A build may start a hundred matching programs a second."""
_CLOSED_PAUSE: Final = 1.0
"""The same on a closed Node, whose owner works all day. Only a read shows that no loan has begun."""
_SOON: Final = 0.5
"""Seconds between two reads while a loan is about to begin."""
_PART: Final = "node"


class Reporter:
    """Writes the reclaim request, as soon as there is a match and the API server accepts it.

    It is armed while its Node exists, is the Node of this host, is not idle, and has no request. That may
    have changed since the last read, so it drops a match only after another read.

    Args:
        client: for the Node.
        host: to compare with the Node; None compares nothing.
        telemetry: gets problems, and the number of requests.
        uptime: returns the seconds since the boot.
        listed: takes the list on the Node of this host after each read, and returns whether it is a new one.
        duties: see the Node after each read.
        keeper: has the owner's `request --until`.
        unit: the folder of `owner-first`.
    """

    def __init__(
        self,
        client: "ReclaimRequester",
        host: HostIdentity | None,
        telemetry: Telemetry,
        uptime: Callable[[], float] = host_uptime,
        listed: Callable[[str], bool] = lambda _: False,
        *,
        duties: Sequence[NodeDuty] = (),
        keeper: Keeper | None = None,
        unit: Path = STATE,
    ) -> None:
        self._client = client
        self._host = host
        self._telemetry = telemetry
        self._uptime = uptime
        self._listed = listed
        self._heartbeats = Heartbeats(duties, uptime, unit)
        self.keeper = keeper or Keeper(None, telemetry)
        self._loan_id: str | None = None
        self._node: NodeState | None = None
        self._armed = False
        self._problem = f"Node {client.name} has not been read yet"
        self._absence = ""
        self._waiting: tuple[Match, ...] = ()
        """The first match and the latest. The first may be older than the loan."""
        self._file: WaitingFile | None = None
        self._sent: Match | None = None
        """The match of a patch that has had no answer."""
        self._shown: Match | None = None
        self._looked_at, self._requested_at = 0.0, -math.inf
        self._online_since: float | None = None
        self._changed = Condition()
        self._wake = Event()
        self.labelled = True
        """Whether the Node has the label of the agent; also False if there is no Node."""
        self.newly_armed = Event()
        """Set when the reporter arms: the programs that already run have to be matched."""
        telemetry.problem(_PART, self._problem, level="info")

    @property
    def requested(self) -> bool:
        """Whether the Node carries a request."""
        node = self._node
        return node is not None and node.requested

    @property
    def _end_waits(self) -> bool:
        return self.keeper.waiting(self._node, datetime.now(UTC)) is not None

    def keep_in(self, path: Path) -> None:
        """Take over the matches that an earlier agent left in this file, and keep the waiting ones there."""
        with self._changed:
            self._file = WaitingFile(path, f"{host_identity().boot_id} {self._client.name}")
            self._waiting = self._file.read()
            self._shown = next(iter(self._waiting), None)

    def _set_waiting(self, matches: tuple[Match, ...]) -> None:
        changed, self._waiting = matches != self._waiting, matches
        if self._file is None or not changed:
            return
        try:
            self._file.write(matches)
        except OSError as error:
            why = f"a restart of the agent would lose a waiting request: {self._file.path}: {error.strerror}"
            self._telemetry.log("warning", why)

    def submit(self, reason: str, executable: str = "") -> bool:
        """Take a match, and wake the reporter. Return False if by the last read no request can be made."""
        match = Match(
            reason=reason,
            executable=executable,
            at=datetime.now(UTC),
            uptime=self._uptime(),
            uid=self._loan_id,
        )
        expected = self._armed or match.uid is None
        with self._changed:
            if self._shown is None or not (self._waiting or self.requested):
                self._shown = match
            self._set_waiting((*self._waiting[:1], match))
        self._wake.set()
        return expected

    def scanned(self, watched: Heartbeat) -> None:
        """Record that all processes were compared with this list, unless a new scan is due."""
        with self._changed:
            if not self.newly_armed.is_set():
                self._heartbeats.scanned(watched)
        if self._due_heartbeat():
            self._wake.set()

    def ticked(self) -> None:
        """Renew the heartbeat soon if a duty has something new to say."""
        if self._heartbeats.has_news() and self._due_heartbeat():
            self._wake.set()

    def loan(self, seconds: float) -> Loan:
        """Return the state of the loan. Wait at most `seconds` for a new read of the Node."""
        asked_at = self._uptime()
        self._wake.set()
        with self._changed:
            read = self._changed.wait_for(lambda: self._looked_at >= asked_at, seconds)
            now, keep = datetime.now(UTC), self.keeper.keep
            until, absence = self.keeper.waiting(self._node, now), "" if self._node else self._absence
            return Loan(
                name=self._client.name,
                at=now,
                node=self._node,
                problem=self._problem or ("" if read else "the cluster does not answer"),
                match=self._shown,
                undelivered=bool(self._waiting),
                just_requested=asked_at - self._requested_at < seconds,
                waiting_until=None if absence and until and until <= now else until,
                was_delivered=bool(keep and keep.node_uid),
                refused=self.keeper.refusals > 0,
                absence=absence,
            )

    def run(self, when_idle: Callable[[], None]) -> None:
        """Read the Node every _REFRESH seconds, and deliver matches at once. It never returns.

        `when_idle` is called after each read that leaves no match to deliver.
        """
        failures, random = 0, Random()  # noqa: S311 - for the jitter of retries
        while True:
            matched, requests = bool(self._waiting), self._telemetry.requests
            failures = 0 if self.look() or not (self._waiting or self._end_waits) else failures + 1
            if matched and requests == self._telemetry.requests:
                time.sleep(_CLOSED_PAUSE if self._node is not None and self._node.is_idle else _PAUSE)
            if not self._waiting:
                when_idle()
            usual = _SOON if self._heartbeats.expects_loan else _REFRESH
            self._wake.wait(_RETRY.delay(failures, random) if failures else usual)
            self._wake.clear()

    def look(self) -> bool:
        """Read the Node, deliver waiting matches, and renew the heartbeat. Return False to be retried."""
        begun, matches, done = self._uptime(), self._waiting, True
        try:
            done = self._look(matches)
        except NotJoined as error:
            self._forget_node(str(error), "info")
        except (ApiError, NoAccess) as error:
            if isinstance(error, NotFound) and not error.kind_not_served:
                self.labelled = False
                self._forget_node(
                    f"there is no Node {self._client.name}; if it has another name, set --node-name", "error"
                )
            else:
                done, self._problem, self._online_since = False, str(error), None
                self._telemetry.problem(_PART, self._problem)
                if isinstance(error, Conflict):
                    begun = self._looked_at  # the owner's answer waits for the retry
        with self._changed:
            if done:
                self._set_waiting(tuple(match for match in self._waiting if match not in matches))
            self._looked_at = begun
            self._changed.notify_all()
        self._renew_heartbeat()
        return done and (self.keeper.refusals >= REFUSED_FOR_GOOD or not self.keeper.has_failed)

    def _look(self, matches: Sequence[Match]) -> bool:
        node = None
        if self._node is not None and not self._problem and not self._end_waits:
            # The Node was read a few seconds ago. If it has not changed since, one request is enough.
            with suppress(Conflict):
                node = self._deliver(matches, self._node)
        if node is None:
            node = self._client.read()
            node = node if self._identity_problem(node) else self.keeper.deliver(self._client, node)
            node = self._deliver(matches, node) or node
        self._remember(node)
        if self._online_since is None:
            self._online_since = self._uptime()
        if self._host is None or not self._problem or not matches:
            return True
        return not awaits_kubelet(matches[-1], node, self._host, self._uptime(), self._online_since)

    def _deliver(self, matches: Sequence[Match], node: NodeState) -> NodeState | None:
        """Request the machine back, and return the Node; None if it has a request, or is no match's Node.

        Raises:
            Conflict: the Node has changed since it was read.
        """
        match = next((match for match in matches if was_lent(match, node, self._uptime())), None)
        now = datetime.now(UTC)
        match = with_keeping(match, node, self.keeper.waiting(node, now), now, self.keeper.refusals)
        if match is None or node.requested or self._identity_problem(node):
            return None
        self._sent = match
        return self._client.request_reclaim(node, match.reason, match.at)

    def _remember(self, node: NodeState) -> None:
        self._problem = self._identity_problem(node)
        # The last scan does not count for a new list: its heartbeat would open a plain Node.
        new_list = not self._problem and self._listed(node.config)
        armed = not (self._problem or node.requested or node.is_idle)
        newly = armed and (new_list or not self._armed or self._loan_id != node.loan_id)
        self._node, self._loan_id, self._armed, self.labelled = node, node.loan_id, armed, node.labelled
        self._heartbeats.see(None if self._problem else node)
        if newly:
            # The lock keeps `scanned` from recording a scan that began before this loan.
            with self._changed:
                self.newly_armed.set()
                self._heartbeats.scanned(None)
        self._telemetry.problem(_PART, self._problem)
        sent, self._sent = self._sent, None
        if sent is not None and node.requested and node.reason == sent.reason:
            self._shown, self._requested_at = sent, self._uptime()
            self._telemetry.requests += 1
            text = f"requested the machine back: {sent.reason}"
            self._telemetry.log("info", text, node=self._client.name, exe=sent.executable)

    def _forget_node(self, why: str, level: str) -> None:
        self._absence = why
        self._node, self._loan_id, self._armed, self._problem = None, "", False, ""
        self._heartbeats.see(None)
        self._telemetry.problem(_PART, why, level=level)

    def _identity_problem(self, node: NodeState) -> str:
        return "" if self._host is None else identity_problem(self._client.name, self._host, node.identity)

    def _due_heartbeat(self) -> Heartbeat | None:
        """Return the heartbeat to write now. A match goes first: a heartbeat lets pods onto the Node."""
        node = self._node
        if node is None or not node.labelled or self._problem or self._end_waits:
            return None
        # On a closed Node, the answer has each match already, and a build may never stop matching.
        wanted = node.is_asked(datetime.now(UTC)) if node.closed else self._armed and not self._waiting
        return self._heartbeats.due(node) if wanted else None

    def _renew_heartbeat(self) -> None:
        if (node := self._node) is None or (beat := self._due_heartbeat()) is None:
            return
        try:
            self._remember(self._client.renew_heartbeat(node, beat, datetime.now(UTC)))
        except Conflict:
            # The Node stays closed until it has the heartbeat, so do not wait for the next regular read.
            time.sleep(_PAUSE)
            self._wake.set()
        except (ApiError, NoAccess) as error:
            self._telemetry.problem("heartbeat", f"the heartbeat was not written: {error}", level="warning")
        else:
            self._heartbeats.written(beat, node)
            self._telemetry.problem("heartbeat", "")
