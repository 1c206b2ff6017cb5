"""Warn where the events of a calendar do not fit its range of days: cut events, and times without any."""

from collections.abc import Collection, Iterator
from datetime import date, timedelta
from typing import Final
from zoneinfo import ZoneInfo

from fivespot.core.schedule.calendar_end import NOTICE
from fivespot.core.text import warning
from fivespot.core.tools.calendar.events import CalendarEvent, EventCalendar
from fivespot.core.tools.calendar.intervals import span
from fivespot.core.tools.calendar.origin import Days

_DAY: Final = timedelta(days=1)


def days_of_events(events: Collection[CalendarEvent], zone: ZoneInfo) -> Days:
    """Return the first and the last day that one of the events touches."""
    start = min(event.start for event in events)
    end = max(event.end for event in events) - timedelta.resolution
    return start.astimezone(zone).date(), end.astimezone(zone).date()


def last_event_remark(calendar: EventCalendar, *, is_schedule: bool) -> str:
    """Return a remark that names the day on which the last event ends.

    It is empty if there is no event, or the last one ends after the calendar's days. It is a warning if the
    output is a whole schedule (`is_schedule`) that lasts so much longer than that event that the warning of
    its end would come too late.
    """
    if not calendar.events or (last := days_of_events(calendar.events, calendar.zone)[1]) > calendar.last:
        return ""
    if calendar.last - last <= NOTICE or not is_schedule:
        return f"Note: on these days, the last event ends on {last}."
    state = "closed" if calendar.active else "open"
    return warning(
        f"the last event ends on {last}, but the schedule claims to know the days until {calendar.last}, "
        f"and is {state} on them; if the file has only one term, leave out --years, or write --years "
        f"{calendar.first}/{last}, so that lint and the alert warn before the next term."
    )


def later_term_warnings(first: date, today: date) -> Iterator[str]:
    """Yield a warning if the schedule's first day is in the future.

    Applying it now may replace the schedule of a teaching term that has not ended.
    """
    if first > today:
        yield (
            f"the schedule knows no event before {first}. If it replaces that of a running term, "
            "apply it after the last class, or read both terms: cat this-term.ics next-term.ics > both.ics"
        )


def coverage_warnings(calendar: EventCalendar) -> Iterator[str]:
    """Yield warnings where a calendar file does not fit the range of days that the user has chosen.

    Events that cross an end of the range are cut. A whole year without an event suggests that the file does
    not cover it. In both cases, the schedule may lend hosts at the wrong times.
    """
    events = calendar.events
    zone = calendar.zone
    begins, ends = calendar.known()
    for edge, side in ((begins, f"before {calendar.first}"), (ends, f"after {calendar.last}")):
        if cut := [event for event in events if event.start < edge < event.end]:
            names = ", ".join(dict.fromkeys(event.label for event in cut))
            first, last = days_of_events(cut, zone)
            reach = f"from {first}" if edge == begins else f"until {last}"
            beyond = calendar.first - _DAY if edge == begins else calendar.last + _DAY
            more = "those days" if calendar.first.year <= beyond.year <= calendar.last.year else beyond.year
            yield f"the time {side} is cut from {names} ({reach}); to keep it, add {more} to --years"
    years = range((calendar.first - _DAY).year + 1, (calendar.last + _DAY).year)
    if events and (empty := [str(year) for year in years if not _has_events(calendar, year)]):
        state = "closed" if calendar.active else "open"
        yield (
            f"no event begins in {', '.join(empty)}, so the file may not cover that time, and days without "
            f"an event stay {state}; export a longer calendar, or shorten --years"
        )


def _has_events(calendar: EventCalendar, year: int) -> bool:
    """Return whether an event begins in this year, or lasts through all of it.

    An event that only runs over from the December before does not show that the file covers the year.
    """
    begins, ends = span(date(year, 1, 1), date(year, 12, 31), calendar.zone)
    return any(one.start < ends and (one.start >= begins or one.end >= ends) for one in calendar.events)
