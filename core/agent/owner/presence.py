"""`spec.reclaim.awayFor` on the host: for how long the owner has been away (ADR/0065).

Only the agent knows these times. The cluster learns one word, and only while it asks.
"""

from collections.abc import Collection
from datetime import datetime
from enum import Enum
from typing import Final

import attrs

from fivespot.core.agent.node import NodeState
from fivespot.core.protocol.features import AWAY_FOR
from fivespot.core.protocol.heartbeat import EMPTY_HEARTBEAT, Heartbeat, OwnerReport, heartbeat_for_feature

LEAST_ABSENCE: Final = 10
"""Seconds. A shorter `awayFor` counts as this. Otherwise a program that starts again and again would switch
the owner between present and away, and flood the API server with heartbeats.
"""
_GAP: Final = 30.0
"""Seconds between two checks after which the count begins again: a person may have woken the host."""


class PresenceSign(Enum):
    """Why the owner does not count as away. The first one that applies is shown to the owner."""

    # First, so that no other session hides it: only this sign of a session requests a host of Cluster API.
    UNLOCKED = "your desktop is unlocked"
    LOCK_UNREPORTED = "your desktop has not reported a lock yet; some desktops never do, then log out instead"
    CONSOLE = "a user is logged in at the text console, or at a desktop that was started there"
    PROGRAM = "one of your programs runs"
    LOAD = "your programs keep the processor busy"
    UNKNOWN = "the agent cannot tell now whether you are there"


@attrs.frozen
class Presence:
    """What an agent has seen of its owner. Times are seconds since the boot, including those of a suspend.

    Attributes:
        signs: the signs of the owner that the last check has found.
        since: when the current series of checks without a sign of the owner began.
        checked: the time of the last check.
    """

    signs: frozenset[PresenceSign] = frozenset({PresenceSign.UNKNOWN})
    since: float = 0.0
    checked: float = 0.0

    def after_check(self, now: float, signs: Collection[PresenceSign]) -> "Presence":
        """Return the presence after a check at the uptime `now` that has found these signs of the owner."""
        count_restarts = bool(self.signs or signs) or now - self.checked > _GAP
        return Presence(signs=frozenset(signs), since=now if count_restarts else self.since, checked=now)

    def with_absence_reset(self) -> "Presence":
        """Return a copy in which the count of the owner's absence starts again at the next check."""
        return Presence(self.signs | {PresenceSign.UNKNOWN}, self.since, self.checked)

    def away_seconds(self, now: float) -> float:
        """Return for how many seconds the owner had been away at the last check; 0 if that check is stale."""
        return 0.0 if self.signs or now - self.checked > _GAP else self.checked - self.since

    def heartbeat_part(self, now: float, node: NodeState | None, at: datetime) -> Heartbeat:
        """Return the part of a heartbeat that tells the controller whether the owner is away.

        `now` is the uptime, and `at` is the same instant by the host's wall clock.

        The result is empty unless the Node has `awayFor` and `wanted-until`. Once `wanted-until` has passed,
        the result always says "not away", so that the cluster does not learn the owner's hours.
        """
        if node is None or node.away_for is None or node.wanted_until is None:
            return EMPTY_HEARTBEAT
        if not node.asks_if_owner_is_away(at):
            return presence_heartbeat(away=False)
        away = self.away_seconds(now) >= needed_absence(node.away_for.seconds)
        # Tell the controller if a login cannot report whether its screen is locked. A text console never can.
        lock_unreported = bool(self.signs & {PresenceSign.LOCK_UNREPORTED, PresenceSign.CONSOLE})
        return presence_heartbeat(away=away, lock_unreported=lock_unreported)


def needed_absence(away_for: int) -> int:
    """Return the seconds after which the owner counts as away: `awayFor`, but at least a minimum."""
    return max(away_for, LEAST_ABSENCE)


def presence_heartbeat(*, away: bool, lock_unreported: bool = False) -> Heartbeat:
    """Return the part of a heartbeat that says that `awayFor` works, with the agent's report on the owner."""
    if away:
        return heartbeat_for_feature(AWAY_FOR, answer=OwnerReport.AWAY)
    return heartbeat_for_feature(AWAY_FOR, answer=OwnerReport.LOCK_UNREPORTED if lock_unreported else None)
