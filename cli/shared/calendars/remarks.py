"""The warnings and notes about the events of iCalendar files that are left out, cut or changed."""

from collections.abc import Iterator
from datetime import datetime
from itertools import chain
from typing import Final

import attrs

from fivespot.cli.shared.calendars.rules.coverage import (
    cut_event_warnings,
    empty_year_warnings,
    first_event_warnings,
    last_event_remarks,
)
from fivespot.cli.shared.calendars.rules.events import EventCalendar
from fivespot.cli.shared.calendars.rules.known_days import span_of
from fivespot.cli.shared.calendars.rules.locations import location_notes
from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.cli.shared.calendars.rules.selection import EventFile, Selection
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.texts.phrases import join_first_names
from fivespot.core.times.zones import canonical

_MAX_NAMED: Final = 10
"""The most events that a note names. A shared calendar has thousands of events in other years."""


def event_remarks(
    selection: Selection,
    calendar: EventCalendar,
    margins: Margins,
    now: datetime,
    *,
    has_timezone: bool,
    has_name: bool,
) -> Iterator[Remark]:
    """Yield all warnings and notes about the events.

    `has_timezone` and `has_name` say whether the user gave `--timezone` and `--name`. Without `--name`, the
    command prints only overrides for an existing schedule.
    """
    for file in selection.files:
        if file.occurrences:
            yield from _zone_warnings(file, has_timezone=has_timezone, has_name=has_name)
    yield from event_warnings(selection, calendar, margins)
    yield from _event_notes(selection)
    yield from location_notes(
        selection.location, {each for file in selection.files for each in file.locations}
    )
    if not calendar.events:
        return
    span = span_of(selection)
    if has_name:
        yield from first_event_warnings(calendar, span, now.astimezone(calendar.zone).date())
    else:
        yield from cut_event_warnings(calendar)
    yield from last_event_remarks(calendar, span, is_schedule=has_name)


def event_warnings(selection: Selection, calendar: EventCalendar, margins: Margins) -> Iterator[Remark]:
    """Yield a warning wherever the schedule may lack a time that the author of a file meant."""
    if selection.events:
        of_all_locations = tuple(chain.from_iterable(file.events for file in selection.files))
        yield from empty_year_warnings(attrs.evolve(calendar, events=of_all_locations))
    if names := selection.names_without_length:
        effect = "last only for --before and --after" if margins else "are left out"
        text = f"events without a length {effect}: {', '.join(names)}"
        yield warning("EventWithoutLength", "", text, "give them an end, or make them all-day events")
    yield from dict.fromkeys(remark for file in selection.files for remark in file.unread_part_warnings)


def _event_notes(selection: Selection) -> Iterator[Remark]:
    """Yield notes on events that are left out or changed in a way that the user probably expects."""

    def text(what: str, names: tuple[str, ...]) -> str:
        return f"these events are {what}: {join_first_names(names, _MAX_NAMED)}"

    if names := selection.names_outside_range:
        what = "left out, because they do not occur on these days, or have a newer version"
        yield note("EventNotOnTheseDays", "", text(what, names))
    if names := selection.free_or_tentative_names:
        yield note(
            "FreeEventCounted", "", text("counted, although they are marked as free or tentative", names)
        )
    if names := selection.rounded_names:
        yield note(
            "EventLengthened", "", text("lengthened to whole minutes, or from 23:59 to midnight", names)
        )


def _zone_warnings(file: EventFile, *, has_timezone: bool, has_name: bool) -> Iterator[Remark]:
    """Yield a warning if the schedule's time zone may be wrong."""
    name = file.name
    if file.home_is_guessed:
        if not has_timezone and (file.needs_zone or not has_name):
            text = (
                f"{name} names its time zone only in events, so its days and times without a zone are "
                f"read in {file.zone}"
            )
            yield warning("ZoneFromEvents", name, text, "add --timezone with the zone of the machines")
    elif file.needs_zone and file.home and canonical(file.home) != canonical(str(file.zone)):
        text = f"{name} names the time zone {file.home}, but its days are read as days of {file.zone}"
        yield warning("ZoneDiffersFromFile", name, text, f"for those of {file.home}, remove --timezone")
