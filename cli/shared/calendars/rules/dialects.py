"""Interpret dates and times that calendar programs mix in violation of RFC 5545.

`home` is the schedule's time zone. For `day_meant` and `end_meant`, a file's X-WR-TIMEZONE takes its place.
"""

from collections.abc import Iterable
from datetime import UTC, date, datetime, time, timedelta, tzinfo
from typing import Final

_MINUTE: Final = timedelta(minutes=1)
_LAST_MINUTE: Final = time(23, 59)
_DATE_LINE: Final = (time(10), time(12))
"""These times of UTC are midnight both east and west of the date line."""


def day_meant(at: date, home: tzinfo) -> date:
    """Return the day of an all-day series that an UNTIL, an EXDATE or a RECURRENCE-ID names.

    `at` is that value. It should be a date, but Exchange writes the day's first instant in UTC, and Google
    the day's last second. If such a time does not reveal the day, use its day in `home`.
    """
    if not isinstance(at, datetime):
        return at
    if at.tzname() != "UTC":
        return at.date()
    return _day_bounded_by(at) or at.astimezone(home).date()


def _day_bounded_by(at: datetime) -> date | None:
    """Return the day that begins or ends at the UTC time `at`, in a time zone that is not known.

    For example, 23:00 UTC on 1 March is the start of 2 March in UTC+1. Return None if `at` is the start or
    end of a day in no zone, or in two zones.
    """
    ends_day = _ends_day(at)
    midnight = at.replace(second=0) + (_MINUTE if ends_day else timedelta())  # 23:59 becomes 24:00
    fits_no_zone = midnight.minute % 15 != 0  # zones differ by quarters of an hour
    # Zones on both sides of the date line, such as UTC-10 and UTC+14, have midnight at the same instant.
    fits_two_zones = _DATE_LINE[0] <= midnight.time() <= _DATE_LINE[1]
    if fits_no_zone or fits_two_zones:
        return None
    # Every other zone is within 12 hours of UTC, so at its noon, UTC has the same date.
    noon = midnight + timedelta(hours=-12 if ends_day else 12)
    return noon.date()


def end_meant(at: date, home: tzinfo) -> date:
    """Return the exclusive end date of an all-day event whose end may be written as a time.

    Calendar programs write the midnight after the last day, or 23:59 of the last day. In the second case, the
    exclusive end is the next day.
    """
    return day_meant(at, home) + timedelta(days=1 if _ends_day(at) else 0)


def _ends_day(at: date) -> bool:
    """Whether the time could be 23:59 in another zone, as 18:29 UTC is in India. False for a date."""
    return isinstance(at, datetime) and at.minute % 15 == 14  # noqa: PLR2004 - zones differ by quarters of an hour


def instant_meant(at: date, zone: tzinfo, clock: time) -> datetime:
    """Return the instant that a date or time in a series of timed events means.

    A value without a zone gets `zone`, and a date also gets the time of day `clock`.
    """
    if not isinstance(at, datetime):
        return datetime.combine(at, clock, zone)
    return at if at.tzinfo else at.replace(tzinfo=zone)


def whole_minutes(start: datetime, end: datetime, home: tzinfo) -> tuple[datetime, datetime]:
    """Return start and end of an event in UTC, rounded outwards to whole minutes.

    An end at 23:59, in its own zone or in `home`, counts as midnight. An event that does not end after its
    start gets the length 0.
    """
    until_midnight = _LAST_MINUTE in (end.time(), end.astimezone(home).time())
    start = start.astimezone(UTC)
    end = end.astimezone(UTC)
    if start >= end:
        return start.replace(second=0), start.replace(second=0)
    rounding = _MINUTE if end.second or until_midnight else timedelta()
    return start.replace(second=0), end.replace(second=0) + rounding


def is_shorter_than_a_day(start: datetime, end: datetime, clocks: Iterable[tzinfo]) -> bool:
    """Whether less than 24 hours pass, in UTC and on each of the clocks: a whole day can have 23 hours."""
    # Python subtracts two times of one zone by their local times.
    return all(
        end.astimezone(clock) - start.astimezone(clock) < timedelta(days=1) for clock in (UTC, *clocks)
    )
