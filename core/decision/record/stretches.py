"""What a host has done since the last write of its status, also if no controller has watched it all the time.

The controller and `5spot history` use the same rules. Only the controller sees how that time has ended.
"""

from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final, NamedTuple

from fivespot.core.api import reasons
from fivespot.core.api.common import Condition
from fivespot.core.api.machine_record import MachineRecord, Use
from fivespot.core.decision.observation import Unseen
from fivespot.core.decision.record.sums import Stretch, UseAndReason, state_of
from fivespot.core.decision.want.verdict import OVERDUE

_NO_GAP: Final = timedelta(seconds=30)
"""A gap up to this long is not an outage: a change of leader takes less, and clocks may differ as much."""
_MISSED: Final = OVERDUE + timedelta(minutes=1)
"""A running controller writes status within this time of an announced change, even without a provider."""
_LENT: Final = UseAndReason(Use.LENT)
_JOINING: Final = UseAndReason(Use.JOINING)
_UNKNOWN: Final = UseAndReason(Use.UNKNOWN)
_UNWATCHED: Final = UseAndReason(Use.UNWATCHED)


class SeenNow(NamedTuple):
    """The machine, its provider and its Node in the reconcile that writes the record.

    Attributes:
        answered_at: when the provider last changed its answer; None if that is unknown.
        has_stayed_open: whether the Node still has the loan that the status records.
        ready_changed_at: the last transition of the Node's condition `Ready`. It shows whether the host slept
            while no controller watched it.
    """

    state: UseAndReason
    answered_at: datetime | None = None
    has_stayed_open: bool = False
    ready_changed_at: datetime | None = None


def stretches_since(
    record: MachineRecord,
    conditions: tuple[Condition, ...],
    now: datetime,
    outage: Unseen | None,
    present: SeenNow | None = None,
) -> Iterator[Stretch]:
    """Split the time from the record's `countedUntil` to `now` into stretches, each with one use.

    `conditions` are those that were stored with the record. `outage` is a known period without a controller.
    `present` is what the reconcile sees now; None outside a reconcile.

    A use is the category in which a host's time counts in `5spot history`, such as lent, joining or unknown.
    """
    before = state_of(record)
    if outage is not None and outage.until is not None:
        # After that outage, a controller has found the status right. So an open Node has stayed open.
        begin = _begin_of(outage, record)
        was_lent = before == _LENT and not _is_after(outage.ready_changed_at, begin + _NO_GAP)
        if before.is_offered and not was_lent and outage.until - begin > _NO_GAP:
            yield Stretch(min(begin, now), before)
            yield Stretch(min(outage.until.replace(microsecond=0), now), _UNKNOWN)
        outage = None
    lost_at = _lost_sight_at(record, conditions, now, outage)
    if lost_at is None:
        yield from _watched(record, now, present)
    else:
        yield Stretch(lost_at, before)
        yield from _unwatched(record, lost_at, now, present or SeenNow(_UNWATCHED))


def _is_after(at: datetime | None, other: datetime) -> bool:
    return at is not None and at > other


def _begin_of(outage: Unseen, record: MachineRecord) -> datetime:
    """Return when an outage began, but not earlier than the record's `countedUntil`."""
    since = outage.since.replace(microsecond=0) if outage.since is not None else record.counted_until
    return max(since, record.counted_until)


def _lost_sight_at(
    record: MachineRecord, conditions: tuple[Condition, ...], now: datetime, outage: Unseen | None
) -> datetime | None:
    """Return since when no controller has updated the record; None if there was no such outage.

    The signs are a known `outage`, an announced change of the schedule that the record has missed, and
    `conditions` that are newer than the record. The time after it cannot be counted as observed.
    """
    signs = [_begin_of(outage, record)] if outage is not None else []
    if (due := record.offer_changes_at) is not None and now - due > _MISSED:
        signs.append(max(due, record.counted_until))
    # An earlier release has changed the status, as after a rollback that has left the CRD.
    changes = (each.last_transition_time for each in conditions if each.type in reasons.CONDITION_TYPES)
    if any(at is not None and at - record.counted_until > _NO_GAP and at <= now for at in changes):
        signs.append(record.counted_until)
    lost_at = min(signs, default=now)
    return lost_at if now - lost_at > _NO_GAP else None


def _watched(record: MachineRecord, now: datetime, present: SeenNow | None) -> Iterator[Stretch]:
    """Yield the stretches since the record's last update, for a time in which a controller was running.

    A window begins and ends when the provider changes its answer, and not at the later write of the status.

    A stretch is a time in which the host had one use, such as lent. `present` is what the reconcile sees now;
    None outside a reconcile.
    """
    before = state_of(record)
    at = present.answered_at if present is not None else None
    if present is None or at is None or not max(record.counted_until, now - OVERDUE) < at < now:
        yield Stretch(now, before)
    elif before.is_offered and present.state.use is Use.NOT_OFFERED:
        yield from (Stretch(at, before), Stretch(now, present.state))
    elif before.use is Use.NOT_OFFERED and present.state.is_offered:
        yield from (Stretch(at, before), Stretch(now, _JOINING if present.state == _LENT else present.state))
    else:
        yield Stretch(now, before)


def _unwatched(
    record: MachineRecord, lost_at: datetime, now: datetime, present: SeenNow
) -> Iterator[Stretch]:
    """Yield the stretches from `lost_at` to `now`, a time in which no controller was running.

    Whether the host was offered is known only until the stored announced change, and since the provider's
    last change. The time in between counts as unwatched.

    A stretch is a time with one use of the host. Offered time counts as lent only if `present`, the state
    now, shows that the same loan went on and the Node stayed Ready. Otherwise its use is unknown.
    """
    before = state_of(record)
    after = present.state
    due = record.offer_changes_at
    was_lent = (
        before == _LENT
        and present.has_stayed_open
        and not _is_after(present.ready_changed_at, lost_at + _NO_GAP)
    )
    in_window = _LENT if was_lent else _UNKNOWN
    first, last = (in_window if each.is_offered else each for each in (before, after))
    answered_at = present.answered_at if _is_after(present.answered_at, lost_at) else None
    has_changed = before.is_offered != after.is_offered
    if due is not None and due <= now:
        yield Stretch(due, first)
        if answered_at is not None and answered_at - due > _NO_GAP:
            yield Stretch(min(answered_at, now), _UNWATCHED)
        elif not has_changed:
            yield Stretch(now, _UNWATCHED)
        yield Stretch(now, last)
    elif after == _UNWATCHED:
        yield Stretch(now, first if due is not None else _UNWATCHED)
    elif answered_at is not None:
        yield from (Stretch(min(answered_at, now), _UNWATCHED), Stretch(now, last))
    else:
        yield Stretch(now, _UNWATCHED if has_changed else first)
