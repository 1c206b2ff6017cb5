"""When the agent owes its Node a heartbeat, and what that says."""

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final, Protocol

from fivespot.adapters.node.weights import in_force
from fivespot.core.agent.node import NodeState
from fivespot.core.protocol.heartbeat import RENEW_AFTER, Heartbeat

_SCAN_COUNTS: Final = 30.0
"""Seconds for which a scan shows that the watcher works. A read in /proc can hang."""
_LOAN_FOLLOWS: Final = 5.0
"""Seconds after the answer that the owner is away in which a loan will probably begin."""


class NodeDuty(Protocol):
    """A part of the agent that the Node turns on, and whose state the heartbeat reports."""

    def see(self, node: NodeState | None) -> None:
        """Take the Node of this host after a read; None if there is none."""

    def report(self) -> Heartbeat | None:
        """Return its part of a heartbeat; None if the heartbeat has to wait for it."""


class Heartbeats:
    """The last scan and the last heartbeat.

    `uptime` returns the seconds since the boot, and `unit` is the folder of `owner-first`.
    """

    def __init__(self, duties: Sequence[NodeDuty], uptime: Callable[[], float], unit: Path) -> None:
        self._duties, self._uptime, self._unit = duties, uptime, unit
        self._scan: tuple[Heartbeat, float] | None = None
        """What the last scan has watched for, and its time."""
        self._last_report: Heartbeat | None = Heartbeat()
        self._renew_at = self._expected_until = 0.0

    @property
    def expects_loan(self) -> bool:
        """Whether a closed Node has just got the answer that lets a loan begin."""
        return self._uptime() < self._expected_until

    def see(self, node: NodeState | None) -> None:
        """Show the duties the Node of this host after a read; None if there is none."""
        for duty in self._duties:
            duty.see(node)

    def scanned(self, watched: Heartbeat | None) -> None:
        """Record a scan with this list and these triggers. None: the last scan no longer counts."""
        first = Heartbeat(owner_first=watched is not None and in_force(self._unit))
        self._scan = None if watched is None else (watched | first, self._uptime())

    def has_news(self) -> bool:
        """Return whether a duty says something else than at the last call."""
        before, self._last_report = self._last_report, self._report()
        return before != self._last_report

    def due(self, node: NodeState) -> Heartbeat | None:
        """Return the heartbeat that the Node needs now; None if it needs none."""
        scan, report, now = self._scan, self._report(), self._uptime()
        if scan is None or report is None or now - scan[1] >= _SCAN_COUNTS:
            return None
        beat = scan[0] | report
        return beat if now >= self._renew_at or node.heartbeat != beat else None

    def written(self, beat: Heartbeat, before: NodeState) -> None:
        """Record that the Node has a new heartbeat."""
        now, news = self._uptime(), beat.is_away and not (before.heartbeat and before.heartbeat.is_away)
        self._renew_at = now + RENEW_AFTER
        self._expected_until = now + _LOAN_FOLLOWS if news and before.closed else 0.0

    def _report(self) -> Heartbeat | None:
        whole = Heartbeat()
        for duty in self._duties:
            if (part := duty.report()) is None:
                return None
            whole |= part
        return whole
