"""Read the source of a calendar: an exchange, or iCalendar files."""

from collections.abc import Sequence
from datetime import timedelta

import attrs

from fivespot.cli.shared.calendars.exchanges import ExchangeCalendar, exchange_calendar
from fivespot.cli.shared.calendars.ics import Export, event_file, package_versions
from fivespot.cli.shared.calendars.rules.arguments import OptionMissing
from fivespot.cli.shared.calendars.rules.events import EventCalendar
from fivespot.cli.shared.calendars.rules.locations import require_location
from fivespot.cli.shared.calendars.rules.margins import MAX_SESSION_REACH, Margins, around_sessions
from fivespot.cli.shared.calendars.rules.origin import Days
from fivespot.cli.shared.calendars.rules.selection import Selection
from fivespot.cli.shared.calendars.rules.sessions import SessionCalendar
from fivespot.core.times.zones import canonical, zone


def read_events(
    exports: Sequence[Export],
    timezone: str | None,
    days: Days,
    margins: Margins,
    *,
    for_overrides: bool = False,
) -> Selection:
    """Return the events of all locations on `days`. If `timezone` is None, the files have to agree on one."""
    local_zone = None if timezone is None else zone(timezone)
    files = [
        event_file(export, local_zone, *days, margins, for_overrides=for_overrides) for export in exports
    ]
    if len({canonical(str(file.zone)) for file in files}) > 1:
        found = ", ".join(f"{file.label} in {file.zone}" for file in files)
        raise OptionMissing(
            f"--timezone is missing: the files would be read in different time zones ({found}); "
            "name that of the hosts, such as --timezone Europe/London"
        )
    # The order of the options must not change the manifest.
    files.sort(key=lambda file: (file.name, file.digest))
    return Selection(files=tuple(files), read_by=package_versions())


def at_location(selection: Selection, location: str | None) -> Selection:
    """Return the events that count for a room. Raise FivespotError if a file has only those of others."""
    if location is not None:
        for file in selection.files:
            if file.occurrences:
                require_location(location, file.locations, file.label)
    return attrs.evolve(selection, location=location)


def event_calendar(selection: Selection, days: Days, during: str) -> EventCalendar:
    """Return the calendar of open and closed times on `days`."""
    first, last = days
    return EventCalendar(
        events=selection.events,
        zone=selection.zone,
        first=first,
        last=last,
        is_open_during_events=during == "open",
    )


def read_sessions(
    exchange: str, days: Days, during: str, margins: Margins
) -> tuple[ExchangeCalendar, SessionCalendar]:
    """Return the trading sessions of an exchange on `days`, and the calendar of when to lend.

    With margins or `during="closed"`, the days just before and after `days` are read too, because their
    sessions can change the lending times within `days`.
    """
    extra_days = MAX_SESSION_REACH if margins or during != "open" else timedelta()
    source = exchange_calendar(exchange, *days, extra_days)
    return source, around_sessions(source.calendar, margins, active=during == "open")
