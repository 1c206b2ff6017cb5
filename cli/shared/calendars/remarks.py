"""The warnings and notes about the events of an iCalendar file that are left out, cut or changed."""

from collections.abc import Iterator
from typing import Final

from fivespot.cli.shared.calendars.ics import EventFile
from fivespot.cli.shared.calendars.rules.coverage import coverage_warnings, last_event_remark
from fivespot.cli.shared.calendars.rules.events import EventCalendar
from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.core.texts.phrases import join_first_names, one_line, warning
from fivespot.core.times.zones import canonical

_MAX_NAMED: Final = 10
"""The most events that a note names. A shared calendar has thousands of events in other years."""


def event_remarks(
    file: EventFile, calendar: EventCalendar, margins: Margins, *, has_timezone: bool, has_name: bool
) -> list[str]:
    """Return all warnings and notes about the events, as `echo_remarks` takes them.

    `has_timezone` and `has_name` say whether the user gave `--timezone` and `--name`. Without `--name`, the
    command prints only overrides for an existing schedule.
    """
    warnings = list(event_warnings(file, calendar, margins))
    wrong_zone = _zone_warning(file, has_timezone=has_timezone, has_name=has_name)
    if wrong_zone and file.events:
        warnings.insert(0, wrong_zone)
    remarks = [*(warning(f"{text}.") for text in warnings), *_event_notes(file)]
    if last_event := last_event_remark(calendar, is_schedule=has_name):
        remarks.append(last_event)
    if calendar.is_timetable and has_name:
        remarks.append(
            f"Note: this is a timetable, because an event is shorter than a day ({file.short_names[0]}), so "
            f"the schedule lends nothing after {calendar.last}; to lend longer, name the days with --years."
        )
    return remarks


def event_warnings(file: EventFile, calendar: EventCalendar, margins: Margins) -> Iterator[str]:
    """Yield a warning wherever the schedule may lack a time that the author of the file meant."""
    yield from coverage_warnings(calendar)
    if file.names_without_length:
        effect = "last only for --before and --after" if margins else "are left out"
        yield (
            f"events without a length {effect}: {', '.join(file.names_without_length)}; "
            "give them an end, or make them all-day events"
        )
    yield from file.unread_part_warnings


def _event_notes(file: EventFile) -> Iterator[str]:
    """Yield notes on events that are left out or changed in a way that the user probably expects."""
    for what, names in (
        (
            "left out, because they do not occur on these days, or have a newer version",
            file.names_outside_range,
        ),
        ("counted, although they are marked as free or tentative", file.free_or_tentative_names),
        ("lengthened to whole minutes, or from 23:59 to midnight", file.rounded_names),
    ):
        if names:
            yield f"Note: these events are {what}: {join_first_names(names, _MAX_NAMED)}."


def _zone_warning(file: EventFile, *, has_timezone: bool, has_name: bool) -> str | None:
    """Return a warning if the schedule's time zone may be wrong."""
    name = one_line(file.name)
    if not has_timezone:
        if file.home_is_guessed and (file.needs_zone or not has_name):
            return (
                f"{name} names a time zone only for some events, so its days and times without a zone are "
                f"read in {file.zone}; add --timezone with the zone of the machines"
            )
        return None
    if not file.needs_zone or file.home is None or file.home_is_guessed:
        return None
    if canonical(file.home) == canonical(str(file.zone)):
        return None
    return (
        f"{name} names the time zone {file.home}, but its days are read as days of {file.zone}; "
        f"for those of {file.home}, remove --timezone"
    )
