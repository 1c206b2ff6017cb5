"""Warn where the events of a calendar do not fit its range of days: cut events, and times without any."""

from collections.abc import Collection, Iterator
from datetime import date, datetime, timedelta
from itertools import pairwise
from typing import Final
from zoneinfo import ZoneInfo

from fivespot.cli.shared.calendars.rules.events import CalendarEvent, EventCalendar
from fivespot.cli.shared.calendars.rules.origin import Days
from fivespot.core.library.intervals import interval_of_days, merged
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.schedule.calendar_end import WARN_BEFORE_END

_DAY: Final = timedelta(days=1)
_LONG_GAP: Final = timedelta(days=60)
"""Longer than the holidays within a term."""


def days_of_events(events: Collection[CalendarEvent], zone: ZoneInfo) -> Days:
    """Return the first and the last day that one of the events touches."""
    start = min(event.start for event in events)
    # An event's end is exclusive: an event that ends at midnight does not touch the next day.
    end = max(event.end for event in events) - timedelta.resolution
    return start.astimezone(zone).date(), end.astimezone(zone).date()


def last_event_remarks(calendar: EventCalendar, *, is_schedule: bool) -> Iterator[Remark]:
    """Yield a remark that names the day on which the last event ends, unless that is after `calendar.last`.

    It is a warning if the command writes a whole schedule (`is_schedule`), and the events end more than
    `WARN_BEFORE_END` before `calendar.last`. The alert for an expiring schedule would then come too late.
    """
    if not calendar.events:
        return
    _, last = days_of_events(calendar.events, calendar.zone)
    if is_schedule and calendar.last - last > WARN_BEFORE_END:
        yield warning(
            "DaysAfterLastEvent",
            "",
            f"the last event ends on {last}, but the schedule claims to know the days until {calendar.last}, "
            f"and is {_state_without_events(calendar)} on them",
            f"if the file has only one term, leave out --years, or write --years {calendar.first}/{last}, "
            "so that lint and the alert warn before the next term",
        )
    elif last <= calendar.last:
        yield note("LastEvent", "", f"on these days, the last event ends on {last}")


def gap_remarks(calendar: EventCalendar, now: datetime, *, has_years: bool) -> Iterator[Remark]:
    """Yield a remark on the next long time between two events, if there is one.

    One late event, such as a resit exam, moves the end of a term's calendar, and so the warnings before that
    end. The remark is only a note if the user has chosen the days (`has_years`).
    """
    busy = merged((event.start, event.end) for event in calendar.events)
    long_gaps = [
        (start, end) for (_, start), (end, _) in pairwise(busy) if end - start > _LONG_GAP and end > now
    ]
    if not long_gaps:
        return
    start, end = long_gaps[0]
    last_busy_day = (start - timedelta.resolution).astimezone(calendar.zone).date()
    next_busy_day = end.astimezone(calendar.zone).date()
    empty_days = (next_busy_day - last_busy_day).days - 1
    yield (note if has_years else warning)(
        "LongGapInEvents",
        "",
        f"there is no event on the {empty_days} days between {last_busy_day} and {next_busy_day}, "
        f"so the schedule is {_state_without_events(calendar)} then",
        f"if the file lacks the events of that time, write --years {calendar.first}/{last_busy_day}, "
        "to be warned before it",
    )


def later_term_warnings(first: date, today: date) -> Iterator[Remark]:
    """Yield a warning if the schedule's first day is in the future.

    Applying it now may replace the schedule of a teaching term that has not ended.
    """
    if first > today:
        remedy = (
            "if it replaces that of a running term, apply it after the last class, or read both terms: "
            "cat this-term.ics next-term.ics > both.ics"
        )
        yield warning("CalendarBeginsLater", "", f"the schedule knows no event before {first}", remedy)


def coverage_warnings(calendar: EventCalendar) -> Iterator[Remark]:
    """Yield warnings on events that are cut at an end of the days, and on whole years without an event."""
    yield from _cut_event_warnings(calendar)
    # The years whose days from January 1 to December 31 all lie in the range.
    whole_years = range((calendar.first - _DAY).year + 1, (calendar.last + _DAY).year)
    if not calendar.events:
        return
    if empty := [str(year) for year in whole_years if not _has_events(calendar, year)]:
        text = (
            f"no event begins in {', '.join(empty)}, so the file may not cover that time, and days without "
            f"an event stay {_state_without_events(calendar)}"
        )
        yield warning("YearWithoutEvents", "", text, "export a longer calendar, or shorten --years")


def _state_without_events(calendar: EventCalendar) -> str:
    return "closed" if calendar.is_open_during_events else "open"


def _cut_event_warnings(calendar: EventCalendar) -> Iterator[Remark]:
    begins, ends = calendar.covered_interval()
    if cut := [event for event in calendar.events if event.start < begins < event.end]:
        first, _ = days_of_events(cut, calendar.zone)
        yield _cut_warning(calendar, cut, f"before {calendar.first}", f"from {first}", calendar.first - _DAY)
    if cut := [event for event in calendar.events if event.start < ends < event.end]:
        _, last = days_of_events(cut, calendar.zone)
        yield _cut_warning(calendar, cut, f"after {calendar.last}", f"until {last}", calendar.last + _DAY)


def _cut_warning(
    calendar: EventCalendar, events: Collection[CalendarEvent], side: str, reach: str, day_outside: date
) -> Remark:
    """`side` is the lost time, `reach` how far the events go, `day_outside` the day just beyond that end."""
    names = ", ".join(dict.fromkeys(event.label for event in events))
    has_that_year = calendar.first.year <= day_outside.year <= calendar.last.year
    addition = "those days" if has_that_year else day_outside.year
    text = f"the time {side} is cut from {names} ({reach})"
    return warning("EventCut", "", text, f"to keep it, add {addition} to --years")


def _has_events(calendar: EventCalendar, year: int) -> bool:
    """Return whether an event begins in this year, or lasts through all of it.

    An event that only runs over from the December before does not show that the file covers the year.
    """
    begins, ends = interval_of_days(date(year, 1, 1), date(year, 12, 31), calendar.zone)
    return any(
        event.start < ends and (event.start >= begins or event.end >= ends) for event in calendar.events
    )
