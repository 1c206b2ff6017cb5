"""Where the years of a calendar and its events do not agree: cut events, and years without an event."""

from collections.abc import Iterator
from datetime import date, timedelta

from fivespot.core.tools.calendar.events import EventCalendar
from fivespot.core.tools.calendar.intervals import span


def coverage_warnings(calendar: EventCalendar) -> Iterator[str]:
    """Yield a warning for the events that are cut at each end, and one for the years without an event."""
    events, zone, (begins, ends) = calendar.events, calendar.zone, calendar.known()
    for edge, side in ((begins, f"before {calendar.first}"), (ends, f"after {calendar.last}")):
        if cut := [event for event in events if event.start < edge < event.end]:
            names = ", ".join(dict.fromkeys(event.label for event in cut))
            start = min(event.start for event in cut).astimezone(zone)
            end = (max(event.end for event in cut) - timedelta.resolution).astimezone(zone)
            reach = f"from {start.date()}" if edge == begins else f"until {end.date()}"
            year = calendar.first.year - 1 if edge == begins else calendar.last.year + 1
            yield f"the time {side} is cut from {names} ({reach}); to keep it, add {year} to --years"
    years = range(calendar.first.year, calendar.last.year + 1)
    if events and (empty := [str(year) for year in years if not _has_events(calendar, year)]):
        state = "closed" if calendar.active else "open"
        yield (
            f"no event begins in {', '.join(empty)}, so the file may not cover that time, and days without "
            f"an event stay {state}; export a longer calendar, or shorten --years"
        )


def _has_events(calendar: EventCalendar, year: int) -> bool:
    """Return whether an event begins in a year or fills it. The rest of December's event proves nothing."""
    begins, ends = span(date(year, 1, 1), date(year, 12, 31), calendar.zone)
    return any(one.start < ends and (one.start >= begins or one.end >= ends) for one in calendar.events)
