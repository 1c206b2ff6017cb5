"""A node agent's heartbeat: an annotation of its Node with a digest of its list, some words, and a time.

The time only makes each value a new one. No program compares it with another clock (ADR/0048).
A reader ignores the words of later releases.
"""

import functools
from collections.abc import Collection
from datetime import datetime
from enum import Enum
from typing import Final

import attrs

from fivespot.core.protocol.features import AWAY_FOR, KEEP_AWAKE, TRIGGERS, WAKE_UP, AgentFeature
from fivespot.core.times.instant import format_instant

RENEW_AFTER: Final = 120.0
"""Seconds between two heartbeats."""
_FEATURES: Final = (*TRIGGERS, AWAY_FOR, KEEP_AWAKE, WAKE_UP)
_OWNER_FIRST: Final = "owner-first"
_OWNER_FIRST_FAILED: Final = "no-owner-first"
_MEMORY_SHORT: Final = "memory-short"
_END: Final = "end="
_HOST_STOPS: Final = "host-stops"


class OwnerReport(Enum):
    """An agent's reply to the ask whether its owner is away. Without a reply, the owner may be present."""

    AWAY = "owner-away"
    LOCK_UNREPORTED = "lock-unreported"


@attrs.frozen(kw_only=True)
class Heartbeat:
    """What an agent reports. Each part of the agent gives a value with its own fields, and `|` joins them.

    Attributes:
        digest: the digest of the list of programs that the agent watches for.
        fulfilled, failed: the requested features that work, and those that the agent has tried without
            success.
        owner_first: whether the owner has precedence over the pods.
        owner_first_failed: whether the service `owner-first` is installed and wanted, but has no effect.
        memory_short: whether the owner leaves too little memory for new pods.
        pods_to_end: the uids of the pods whose memory the owner needs.
        host_stops: whether the host is about to sleep or shut down. Only a later heartbeat takes that back.
    """

    digest: str = ""
    fulfilled: frozenset[AgentFeature] = frozenset()
    failed: frozenset[AgentFeature] = frozenset()
    owner_first: bool = False
    owner_first_failed: bool = False
    owner_report: OwnerReport | None = None
    memory_short: bool = False
    pods_to_end: frozenset[str] = frozenset()
    host_stops: bool = False

    def __or__(self, other: "Heartbeat") -> "Heartbeat":
        if other is EMPTY_HEARTBEAT:
            return self
        return Heartbeat(
            digest=self.digest or other.digest,
            fulfilled=self.fulfilled | other.fulfilled,
            failed=self.failed | other.failed,
            owner_first=self.owner_first or other.owner_first,
            owner_first_failed=self.owner_first_failed or other.owner_first_failed,
            owner_report=self.owner_report or other.owner_report,
            memory_short=self.memory_short or other.memory_short,
            pods_to_end=self.pods_to_end | other.pods_to_end,
            host_stops=self.host_stops or other.host_stops,
        )

    @property
    def is_away(self) -> bool:
        """Whether the owner has been away for `spec.reclaim.awayFor`."""
        return self.owner_report is OwnerReport.AWAY

    def confirms(self, feature: AgentFeature) -> bool | None:
        """Return True if a feature works, False if it has failed, and None if the agent ignores it."""
        if feature in self.fulfilled:
            return True
        return False if feature in self.failed else None

    @property
    def words(self) -> str:
        """The value of the heartbeat annotation, without the time at its end."""
        words = (
            self.digest,
            *map(self._word_for, TRIGGERS),
            _OWNER_FIRST if self.owner_first else "",
            _OWNER_FIRST_FAILED if self.owner_first_failed else "",
            self._word_for(AWAY_FOR),
            self.owner_report.value if self.owner_report else "",
            self._word_for(KEEP_AWAKE),
            self._word_for(WAKE_UP),
            _HOST_STOPS if self.host_stops else "",
            _MEMORY_SHORT if self.memory_short else "",
            *(f"{_END}{uid}" for uid in sorted(self.pods_to_end)),
        )
        return " ".join(filter(None, words))

    def text(self, at: datetime) -> str:
        """Return the value of the heartbeat annotation for the time `at`."""
        return f"{self.words} {format_instant(at.replace(microsecond=0))}"

    def _word_for(self, feature: AgentFeature) -> str:
        works = self.confirms(feature)
        if works is None:
            return ""
        return feature.heartbeat_word if works else f"no-{feature.heartbeat_word}"


EMPTY_HEARTBEAT: Final = Heartbeat()


@functools.cache
def heartbeat_for_feature(
    feature: AgentFeature, *, works: bool = True, answer: OwnerReport | None = None
) -> Heartbeat:
    """Return a partial heartbeat that tells the controller whether one feature works on this host.

    `answer` is the reply to the ask whether the owner is away; a feature that has failed gives none.
    """
    one: frozenset[AgentFeature] = frozenset({feature})
    return Heartbeat(fulfilled=one, owner_report=answer) if works else Heartbeat(failed=one)


def heartbeat_from_words(words: Collection[str], digest: str = "") -> Heartbeat:
    """Return the Heartbeat that the words after an annotation's `digest` encode."""
    return Heartbeat(
        digest=digest,
        fulfilled=frozenset([feature for feature in _FEATURES if feature.heartbeat_word in words]),
        failed=frozenset([feature for feature in _FEATURES if f"no-{feature.heartbeat_word}" in words]),
        owner_first=_OWNER_FIRST in words,
        owner_first_failed=_OWNER_FIRST_FAILED in words,
        owner_report=next((report for report in OwnerReport if report.value in words), None),
        memory_short=_MEMORY_SHORT in words,
        host_stops=_HOST_STOPS in words,
        pods_to_end=frozenset([word.removeprefix(_END) for word in words if word.startswith(_END)]),
    )


@functools.lru_cache(maxsize=256)
def read_heartbeat(text: str) -> Heartbeat | None:
    """Return the heartbeat in an annotation; None if that is blank."""
    words = text.split()
    return heartbeat_from_words(words[1:], words[0]) if words else None
