"""Warn where the events of a calendar do not fit its range of days: cut events, and times without any."""

from collections.abc import Collection, Iterator
from datetime import date, timedelta
from typing import Final
from zoneinfo import ZoneInfo

from fivespot.cli.shared.calendars.rules.events import CalendarEvent, EventCalendar
from fivespot.cli.shared.calendars.rules.known_days import TWO_WEEKS, Span
from fivespot.cli.shared.calendars.rules.origin import Days
from fivespot.core.library.intervals import interval_of_days
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.schedule.calendar_end import WARN_BEFORE_END

_DAY: Final = timedelta(days=1)


def days_of_events(events: Collection[CalendarEvent], zone: ZoneInfo) -> Days:
    """Return the first and the last day that one of the events touches."""
    start = min(event.start for event in events)
    # An event's end is exclusive: an event that ends at midnight does not touch the next day.
    end = max(event.end for event in events) - timedelta.resolution
    return start.astimezone(zone).date(), end.astimezone(zone).date()


def last_event_remarks(calendar: EventCalendar, span: Span, *, is_schedule: bool) -> Iterator[Remark]:
    """Yield a remark that names the day on which the calendar's last event ends.

    It is a warning if a whole schedule (`is_schedule`) claims more than `WARN_BEFORE_END` after the last
    class of all locations (`span`). The alert for an expiring schedule would then come too late. Such days
    are usual after a freeze of whole days.
    """
    _, last = days_of_events(calendar.events, calendar.zone)
    if is_schedule and span.has_short_event and calendar.last - span.last > WARN_BEFORE_END:
        yield warning(
            "DaysAfterLastEvent",
            "",
            f"the last event ends on {span.last}, but the schedule claims to know the days until "
            f"{calendar.last}, and is {_state_without_events(calendar)} on them",
            "if the export lacks the next term, let --years end before that term",
        )
    elif is_schedule:
        text = f"the schedule's last event ends on {last}, and it lends nothing after {calendar.last}"
        yield note("LastEvent", "", text, "to choose its days, use --years")
    elif last <= calendar.last:
        yield note("LastEvent", "", f"on these days, the last event ends on {last}")


def first_event_warnings(calendar: EventCalendar, span: Span, today: date) -> Iterator[Remark]:
    """Yield a warning if a whole schedule claims weeks before the first class of all locations (`span`)."""
    first = max(calendar.first, today)
    if span.has_short_event and span.first - first > TWO_WEEKS:
        yield warning(
            "DaysBeforeFirstEvent",
            "",
            f"the first event is on {span.first}, but the schedule claims to know the days from {first}, and "
            f"is {_state_without_events(calendar)} on them",
            "if a term is running, add its export with another --ics",
        )


def empty_year_warnings(calendar: EventCalendar) -> Iterator[Remark]:
    """Yield a warning on whole years without an event."""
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


def cut_event_warnings(calendar: EventCalendar) -> Iterator[Remark]:
    """Yield warnings on events that cross an end of the days. Overrides do not close the days beyond it."""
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
