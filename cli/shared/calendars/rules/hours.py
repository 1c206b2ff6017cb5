"""The open hours of one day, as the windows and overrides of a schedule write them."""

from collections.abc import Iterable
from datetime import date, datetime
from typing import Any, Final

from fivespot.core.api.schedules import MAX_DATES
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.intervals import merged

DAY_MINUTES: Final = 24 * 60
_SHORTEST_RANGE_DAYS: Final = 3
Hours = tuple[int, int]
"""Start and end of a window, in minutes after local midnight. A negative start is on the evening before."""
Shape = tuple[Hours, ...]
"""The windows of one day, in order; empty: closed."""


def window(hours: Hours) -> dict[str, Any]:
    """Return one window as a spec writes it, without days."""
    start, end = hours
    return {"start": _clock(start), "end": _clock(end), **({"startDay": -1} if start < 0 else {})}


def _clock(minutes: int) -> str:
    return "24:00" if minutes == DAY_MINUTES else "{:02}:{:02}".format(*divmod(minutes % DAY_MINUTES, 60))


def minute_of(day: date, local: datetime, shown: str) -> int:
    """Return the time `local` in minutes after midnight.

    Raises:
        InvalidSpec: the time has seconds. The error has `day` as its field, and `shown` as its value.
    """
    if local.second or local.microsecond:
        raise InvalidSpec(day.isoformat(), shown, "windows have whole minutes")
    return local.hour * 60 + local.minute


def override_for_windows(shape: Shape, usual: Shape) -> dict[str, Any]:
    """Return the override that turns a day with the usual windows into one with the windows of `shape`.

    If a later `open` or an earlier `close` is enough, the override has only these fields. Otherwise it lists
    all windows. An empty list closes the day.
    """
    if shape:
        opening, _ = shape[0]
        _, closing = shape[-1]
        for cut in ({"close": closing}, {"open": opening}, {"open": opening, "close": closing}):
            if all(0 <= edge <= DAY_MINUTES for edge in cut.values()) and shape == _cut(usual, **cut):
                return {name: _clock(edge) for name, edge in cut.items()}
    return {"windows": [window(hours) for hours in shape]}


def _cut(shape: Shape, *, open: int = -DAY_MINUTES, close: int = 2 * DAY_MINUTES) -> Shape:  # noqa: A002 - the field's name
    """Return the windows as `open` and `close` of an override leave them."""
    cut = ((max(start, open), min(end, close)) for start, end in shape)
    return tuple((start, end) for start, end in cut if start < end)


def overrides(changes: Iterable[tuple[date, dict[str, Any]]]) -> list[dict[str, Any]]:
    """Return the entries of `spec.overrides`. Days with the same change share an entry, up to `MAX_DATES`.

    Args:
        changes: each day, in order, with its override entry without the field `dates`.
    """
    days_by_entry: dict[str, tuple[dict[str, Any], list[date]]] = {}
    for day, entry in changes:
        _, days = days_by_entry.setdefault(str(entry), (entry, []))
        days.append(day)
    entries = []
    for entry, days in days_by_entry.values():
        dates = _date_ranges(days)
        entries += [
            {"dates": dates[start : start + MAX_DATES], **entry} for start in range(0, len(dates), MAX_DATES)
        ]
    return entries


def _date_ranges(days: Iterable[date]) -> list[str]:
    """Return the dates as a spec writes them, three and more consecutive days as `first/last`."""
    ranges: list[str] = []
    for start, end in merged((day.toordinal(), day.toordinal() + 1) for day in days):
        first = date.fromordinal(start).isoformat()
        last = date.fromordinal(end - 1).isoformat()
        if first == last:
            ranges.append(first)
        elif end - start < _SHORTEST_RANGE_DAYS:
            ranges += [first, last]
        else:
            ranges.append(f"{first}/{last}")
    return ranges
