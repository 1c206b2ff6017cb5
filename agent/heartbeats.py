"""When the agent owes its Node a heartbeat, and what that says."""

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final, Protocol

from fivespot.adapters.node.weights import in_force
from fivespot.core.agent.heartbeat import RENEW_AFTER, marked, marked_digest_in
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.presence import AWAY

_SCAN_COUNTS: Final = 30.0
"""Seconds for which a scan shows that the watcher works. A read in /proc can hang."""
_LOAN_FOLLOWS: Final = 5.0
"""Seconds after the answer that the owner is away in which a loan will probably begin."""


class NodeDuty(Protocol):
    """A part of the agent that the Node turns on, and whose state the heartbeat reports."""

    def see(self, node: NodeState | None) -> None:
        """Take the Node of this host after a read; None if there is none."""

    def words(self) -> tuple[str, ...] | None:
        """Return the words for a heartbeat; None if the heartbeat has to wait for them."""


class Heartbeats:
    """The last scan and the last heartbeat.

    `uptime` returns the seconds since the boot, and `unit` is the folder of `owner-first`.
    """

    def __init__(self, duties: Sequence[NodeDuty], uptime: Callable[[], float], unit: Path) -> None:
        self._duties, self._uptime, self._unit = duties, uptime, unit
        self._scan: tuple[str, float] | None = None
        """The digest of the list in the last scan, and the time of that scan."""
        self._last_words: tuple[str, ...] | None = ()
        self._renew_at = self._expected_until = 0.0

    @property
    def expects_loan(self) -> bool:
        """Whether a closed Node has just got the answer that lets a loan begin."""
        return self._uptime() < self._expected_until

    def see(self, node: NodeState | None) -> None:
        """Show the duties the Node of this host after a read; None if there is none."""
        for duty in self._duties:
            duty.see(node)

    def scanned(self, digest: str | None) -> None:
        """Record a scan for the list with this digest. None: the last scan no longer counts."""
        first = digest is not None and in_force(self._unit)
        self._scan = None if digest is None else (marked(digest, owner_first=first), self._uptime())

    def has_news(self) -> bool:
        """Return whether a duty says something else than at the last call."""
        before, self._last_words = self._last_words, self._words()
        return before != self._last_words

    def due(self, node: NodeState) -> str:
        """Return the heartbeat that the Node needs now, without its time; empty if it needs none."""
        scan, words, now = self._scan, self._words(), self._uptime()
        if scan is None or words is None or now - scan[1] >= _SCAN_COUNTS:
            return ""
        digest = marked(scan[0], *words)
        return digest if now >= self._renew_at or marked_digest_in(node.heartbeat) != digest else ""

    def written(self, digest: str, before: NodeState) -> None:
        """Record that the Node has a new heartbeat."""
        now, news = self._uptime(), AWAY in digest.split() and AWAY not in before.heartbeat.split()
        self._renew_at = now + RENEW_AFTER
        self._expected_until = now + _LOAN_FOLLOWS if news and before.closed else 0.0

    def _words(self) -> tuple[str, ...] | None:
        said = [duty.words() for duty in self._duties]
        return None if None in said else tuple(word for words in said for word in words or ())
