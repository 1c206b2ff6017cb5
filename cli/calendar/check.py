"""`5spot calendar --check`: compare the schedules of a manifest with their sources."""

import functools
import sys
from collections.abc import Callable, Iterable, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import attrs
import click

from fivespot.cli.shared.calendars.ics import read_exports
from fivespot.cli.shared.calendars.remarks import event_warnings
from fivespot.cli.shared.calendars.rules.events import EventCalendar
from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.cli.shared.calendars.rules.origin import CalendarOrigin, Days, origin_of
from fivespot.cli.shared.calendars.rules.selection import Selection, recorded_name
from fivespot.cli.shared.calendars.rules.sessions import SessionCalendar
from fivespot.cli.shared.calendars.sources import at_location, event_calendar, read_events, read_sessions
from fivespot.cli.shared.fleets.from_files import load_fleet, require_valid_fleet
from fivespot.cli.shared.printing.terminal import fold_lines, progress
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.library.intervals import differences
from fivespot.core.names import CALENDAR_ANNOTATION
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.schedule import compile_schedule
from fivespot.core.schedule.calendar_end import calendar_end
from fivespot.core.texts.phrases import count_with_noun, join_first_names, one_line

_MAX_SHOWN: Final = 20
"""The most differences that are printed for one schedule."""
_KNOWN_DAYS_FIELDS: Final = ("validFrom", "validThrough", "otherDaysUnknown")

type _ReadEvents = Callable[[str, Days, Margins], Selection]


def compare_manifest(log: RemarkLog, path: str, ics: Sequence[Path], *, kustomize: bool) -> None:
    """Compare the generated schedules in the manifest `path` with the calendars that they were made from.

    With `ics`, compare the schedules that were made from exactly these files. Without it, compare those that
    were made from an exchange's calendar.

    Raises:
        click.exceptions.Exit: a schedule differs. The status is 1.
        click.ClickException: there is no schedule to compare.
    """
    fleet = load_fleet([path], kustomize=kustomize)
    log.add(fleet.remarks)
    require_valid_fleet(fleet, [path], "compared")
    origins = [origin for provider in fleet.providers if (origin := origin_of(provider))]
    if not origins:
        remedy = "--check needs schedules that this command printed"
        raise click.ClickException(
            f"no schedule in {path} has the annotation {CALENDAR_ANNOTATION}; {remedy}"
        )
    fold_lines(sys.stdout)
    chosen, other_sources = _choose_schedules(origins, path, ics)
    for origin in chosen:
        if (end := calendar_end(origin.provider.body)) and (ending := end.warning(datetime.now(UTC))):
            log.add(_about(origin, [ending]))
    exports = read_exports(ics) if ics else []

    @functools.cache  # the schedules of many rooms come from one export
    def read(timezone: str, days: Days, margins: Margins) -> Selection:
        return read_events(exports, timezone, days, margins)

    differing = [origin for origin in chosen if _report_differences(log, origin, read)]
    if other_sources:
        remedy = "compare them in a separate run" if ics else "name each file with --ics"
        text = f"not compared: schedules that were made from {other_sources}"
        log.add([note("OtherCalendarNotCompared", "", text, remedy)])
    if by_hand := [provider.label for provider in fleet.providers if not origin_of(provider)]:
        text = f"not compared, because this command did not make them: {join_first_names(by_hand)}"
        log.add([note("ScheduleNotGenerated", "", text)])
    if differing:
        raise click.exceptions.Exit(1)


def _choose_schedules(
    origins: list[CalendarOrigin], path: str, ics: Sequence[Path]
) -> tuple[list[CalendarOrigin], str]:
    """Return the schedules to compare, and the names of the calendars of all other schedules."""
    file_name = recorded_name(file.name for file in ics) if ics else None  # None for an exchange
    chosen = [origin for origin in origins if origin.file == file_name]
    other_sources = "; ".join(sorted({origin.calendar for origin in origins if origin.file != file_name}))
    if chosen:
        return chosen, other_sources
    if not ics:
        raise click.UsageError(
            f"the schedules in {path} were made from {other_sources}; name each file with --ics"
        )
    message = f"no schedule in {path} was made from {file_name}; they were made from {other_sources}"
    raise click.ClickException(message)


def _about(origin: CalendarOrigin, remarks: Iterable[Remark]) -> list[Remark]:
    return [attrs.evolve(remark, subject=origin.provider.label) for remark in remarks]


def _report_differences(log: RemarkLog, origin: CalendarOrigin, read: _ReadEvents) -> bool:
    """Compare one schedule with its source, print the result, and return whether they differ."""
    provider = origin.provider
    spec = origin.provider.body["spec"]
    days, during, margins = origin.options()
    calendar: SessionCalendar | EventCalendar
    if origin.file is None:
        with progress(f"reading the calendar of {origin.calendar}"):
            exchange, calendar = read_sessions(origin.calendar, days, during, margins)
        source = f"{exchange.name} by {exchange.source}"
    else:
        timezone = compile_schedule(provider.kind, spec).timezone
        with progress(f"reading {origin.file}"):
            selection = at_location(read(timezone, days, margins), origin.location)
        calendar = event_calendar(selection, days, during)
        room = "" if origin.location is None else f" at {one_line(origin.location)}"
        source = f"{selection.name}{room} ({selection.source})"
        log.add(_about(origin, event_warnings(selection, calendar, margins)))
        if missing := [field for field in _KNOWN_DAYS_FIELDS if not spec.get(field)]:
            text = f"{provider.label} has no {' and no '.join(missing)}, so hosts can be lent on unknown days"
            log.add(_about(origin, [warning("UnknownDaysLent", "", text, "generate it again")]))
    mismatches = [
        f"{mismatch}, and should not be"
        for mismatch in differences(
            provider.kind, spec, calendar.open_intervals(), calendar.covered_interval()
        )
    ]
    if not mismatches:
        click.echo(f"{provider.label}: as {source}, {days[0]} to {days[1]}")
        return False
    click.echo(f"{provider.label}: {count_with_noun(len(mismatches), 'difference')} to {source}:")
    for mismatch in mismatches[:_MAX_SHOWN]:
        click.echo(f"  {mismatch}")
    if len(mismatches) > _MAX_SHOWN:
        click.echo(f"  and {len(mismatches) - _MAX_SHOWN} more")
    return True
