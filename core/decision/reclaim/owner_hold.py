"""Holds that end when the owner no longer needs the host: by `awayFor`, or by `request --until` (ADR/0065).

The reason of the request tells them from the others. `status.reclaim.ownerDoneAt` records the end.
"""

from datetime import datetime

import attrs

from fivespot.core.api.machine_status import Reclaim
from fivespot.core.decision.observation import Intent
from fivespot.core.decision.reclaim import messages
from fivespot.core.decision.want.owner import Owner
from fivespot.core.protocol.request import PRESENCE_REASON, Cause, cause_in


def ends_by_absence(intent: Intent, reason: str | None) -> bool:
    """Whether the hold of a request with this reason ends when the owner has been away."""
    return intent.away_for is not None and cause_in(reason) is Cause.PRESENCE


def ends_with_keeping(intent: Intent, reason: str | None) -> bool:
    """Whether the hold of a request with this reason ends at the time that the owner has named."""
    return bool(intent.node_name) and cause_in(reason) is Cause.KEEPING


def ending_event(intent: Intent, reason: str | None) -> tuple[str, str]:
    """Return `when` or `at`, and the event by which the owner's side ends a hold; both empty without one."""
    if intent.away_for is not None and ends_by_absence(intent, reason):
        return "when", messages.owner_away(intent.away_for.text)
    return ("at", messages.NAMED_TIME) if ends_with_keeping(intent, reason) else ("", "")


def ending(intent: Intent, reason: str | None) -> str:
    """Return in words when the owner's side ends a hold; empty if it does not."""
    return " ".join(filter(None, ending_event(intent, reason)))


def reason_for_host(intent: Intent, reason: str | None) -> str | None:
    """Return the reason for the copy of a hold on its Node. It only says what ends the hold."""
    if ends_by_absence(intent, reason):
        return PRESENCE_REASON
    return reason if ends_with_keeping(intent, reason) else None


def follow_owner(intent: Intent, owner: Owner, hold: Reclaim, now: datetime) -> Reclaim:
    """Return the record of a hold with what its Node says now."""
    done = (owner.is_away and ends_by_absence(intent, hold.reason)) or (
        owner.is_read and owner.until is None and ends_with_keeping(intent, hold.reason)
    )
    return attrs.evolve(hold, owner_done_at=now) if done else hold
