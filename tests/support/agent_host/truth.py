"""What is true on a host, and what has happened there. A time of the type float is an uptime."""

import math
from collections.abc import Mapping
from datetime import datetime, timedelta
from enum import Enum, auto
from typing import Final

import attrs

from fivespot.adapters.kube.client.resources import Object
from fivespot.core import names
from tests.support.agent_host.network import Link, mark_on

CHECK_INTERVAL: Final = 5.0
"""Seconds between two checks of a host on which nothing changes. A real watcher is five times as fast."""


class Blindness(Enum):
    """A fault by which the agent may miss the owner."""

    HIDDEN_PROCESSES = auto()
    UNREAD_ARGUMENTS = auto()
    NO_LOGIND = auto()
    NO_LOAD_READING = auto()
    HUNG_READ = auto()
    HUNG_WATCHER = auto()


_NOTICED_AFTER: Final = {
    Blindness.HIDDEN_PROCESSES: 15 + CHECK_INTERVAL,
    Blindness.HUNG_READ: 11,
    Blindness.HUNG_WATCHER: 11,
}
"""Seconds until the next scan, and until a slow read counts as hung. Other faults show at once."""


@attrs.define(kw_only=True, eq=False)
class Truth:
    """Each value is immutable, so a shallow copy is independent.

    Attributes:
        program: the listed program that runs; empty if none does.
        busy_since: since when the owner's programs keep the processor busy.
        blind: each present fault, with its beginning.
        latency: seconds for a call to reach the API server, and again for its response.
        clock_error: how far the wall clock is ahead.
        lock, timer: whether logind has the sleep lock, and the time of systemd's timer.
        delay_lock, stop_announced_at: whether logind has the delay lock, and since when it waits for its end.
        seen: the Node in the last response to this agent; None before the first.
        listed: the last list that an agent has received.
        lease, renewed_at: the last `awake-until` and `wake-at` that an agent has received, and since when.
        doubt_at: the last time at which the owner was there, or may have been.
        kept_to: the end of the owner's `request --until`.
        just_asked: whether the owner has asked for the host, and no time has passed since.
        asked_in: the loan in which the owner has asked, until the agent receives its end or the request.
        has_asked_by_hand: whether the owner has run `request` since the agent started.
    """

    program: str = ""
    unlocked: bool = False
    busy_since: float = math.inf
    processor_time: float = 0.0
    blind: Mapping[Blindness, float] = attrs.Factory(dict)
    link: Link = Link.UP
    latency: float = 0.0
    logind_is_slow: bool = False
    asleep: bool = False
    uptime: float = 1000.0
    awake: float = 500.0
    clock_error: timedelta = timedelta()
    lock: bool = False
    timer: datetime | None = None
    delay_lock: bool = False
    stop_announced_at: float = math.inf

    seen: Object | None = None
    listed: str = ""
    lease: tuple[str, str] = ("", "")
    renewed_at: float = 0.0
    doubt_at: float = 0.0
    kept_to: float = 0.0
    just_asked: bool = False
    asked_in: str = ""
    has_asked_by_hand: bool = False

    @property
    def is_kept(self) -> bool:
        return self.uptime < self.kept_to

    @property
    def is_busy(self) -> bool:
        """Whether the load counts, and has lasted long enough to raise its average."""
        return self._counts(Blindness.NO_LOAD_READING) and self.uptime > self.busy_since + 2 * CHECK_INTERVAL

    @property
    def shows_programs(self) -> bool:
        return self.blind.keys() <= {Blindness.NO_LOGIND, Blindness.NO_LOAD_READING}

    @property
    def shows_desktop(self) -> bool:
        return self._counts(Blindness.NO_LOGIND) and Blindness.NO_LOGIND not in self.blind

    def note_doubt(self) -> None:
        """Record the present if the owner is there, or if the agent has had time to notice a fault."""
        shown = (self.program and self.shows_programs) or (self.unlocked and self.shows_desktop)
        noticed = [it for it, since in self.blind.items() if self.uptime >= since + _NOTICED_AFTER.get(it, 0)]
        if Blindness.HUNG_WATCHER in self.blind and Blindness.HUNG_WATCHER not in noticed:
            return
        if shown or self.is_busy or any(map(self._counts, noticed)):
            self.doubt_at = self.uptime

    def note_request(self) -> None:
        """Record that the owner asks for the host."""
        self.just_asked = True
        self.asked_in = loan_on(self.seen)

    def note_received(self, body: Object) -> None:
        """Record a Node that has reached the agent."""
        self.seen = body
        if loan_on(body) != self.asked_in or mark_on(body, names.RECLAIM_REQUESTED):
            self.asked_in = ""
        if body and mark_on(body, names.AGENT_CONFIG_ANNOTATION) != self.listed:
            self.listed = mark_on(body, names.AGENT_CONFIG_ANNOTATION)
            self.doubt_at = self.uptime
        lease = mark_on(body, names.AWAKE_UNTIL_LABEL), mark_on(body, names.WAKE_AT_ANNOTATION)
        if lease != self.lease:
            self.lease = lease
            self.renewed_at = self.uptime

    def _counts(self, fault: Blindness) -> bool:
        """Whether the agent is asked to watch what this fault hides."""
        if fault is Blindness.NO_LOGIND:
            return "on_unlock" in self.listed
        return fault is not Blindness.NO_LOAD_READING or bool(mark_on(self.seen, names.ON_LOAD_ANNOTATION))


def loan_on(body: Object | None) -> str:
    """Return a text that differs for each loan; empty if the Node is closed or missing."""
    if not body:
        return ""
    since = mark_on(body, names.LENT_SINCE)
    is_tainted = any(it["key"] == names.CLOSED_TAINT for it in body["spec"].get("taints") or ())
    return "" if is_tainted and not since else f"{body['metadata']['uid']} {since}"
