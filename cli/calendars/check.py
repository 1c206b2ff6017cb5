"""`5spot calendar --check`: compare the schedules of a manifest with their sources."""

import re
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Final

import click

from fivespot.cli.calendars.sources import DURING, FIRST_YEAR, LAST_YEAR, Days, read_events, read_sessions
from fivespot.cli.fleets import load_fleet, require_sound
from fivespot.core.api.kinds import SCHEDULE_KINDS
from fivespot.core.calendar.events import EventCalendar
from fivespot.core.calendar.intervals import differences
from fivespot.core.calendar.margins import Margins
from fivespot.core.calendar.sessions import SessionCalendar
from fivespot.core.errors import InvalidSpec
from fivespot.core.fleet import Provider
from fivespot.core.names import CALENDAR, CALENDAR_DAYS, CALENDAR_DURING, CALENDAR_MARGINS, CALENDAR_SOURCE
from fivespot.core.schedule import compile_schedule
from fivespot.core.schedule.calendar_end import calendar_end
from fivespot.core.text import counted

_SHOWN: Final = 20
"""Differences that are printed of one schedule."""


def compare_manifest(path: str, ics: Path | None) -> None:
    """Compare the schedules of a manifest with their sources: those of the file `ics`, or without it those of exchanges.

    Raises:
        click.exceptions.Exit: a schedule differs. The status is 1.
        click.ClickException: there is no schedule to compare.
    """
    fleet = load_fleet([path])
    require_sound(fleet, [path], "compared")
    made = [
        provider
        for provider in fleet.providers
        if provider.kind in SCHEDULE_KINDS and CALENDAR in _annotations(provider)
    ]
    if not made:
        message = f"no schedule in {path} has the annotation {CALENDAR}; --check needs schedules that this command printed"
        raise click.ClickException(message)
    file = ics.name if ics is not None else None
    chosen = [provider for provider in made if _file(provider) == file]
    others = ", ".join(
        sorted({_annotations(provider)[CALENDAR] for provider in made if _file(provider) != file})
    )
    if not chosen and ics is None:
        raise click.UsageError(f"the schedules in {path} were made from {others}; name that file with --ics")
    if not chosen:
        raise click.ClickException(
            f"no schedule in {path} was made from {file}; they were made from {others}"
        )
    if others:
        remedy = "name that file with --ics" if ics is None else "compare them in a separate run"
        click.echo(f"Not compared: schedules that were made from {others}; {remedy}.", err=True)
    for provider in chosen:
        if (end := calendar_end(provider.body)) and (warning := end.warning(datetime.now(UTC))):
            click.echo(f"Warning: {provider.label}: {warning}", err=True)
    if any([_differs(provider, ics) for provider in chosen]):  # noqa: C419 - print all of them
        raise click.exceptions.Exit(1)


def _annotations(provider: Provider) -> dict[str, str]:
    found: dict[str, str] = (provider.body.get("metadata") or {}).get("annotations") or {}
    return found


def _file(provider: Provider) -> str | None:
    """Return the name of the iCalendar file that a schedule was made from; None for one of an exchange."""
    annotations = _annotations(provider)
    of_exchange = annotations.get(CALENDAR_SOURCE, "").startswith("exchange_calendars")
    return annotations[CALENDAR] if CALENDAR_DURING in annotations and not of_exchange else None


def _differs(provider: Provider, ics: Path | None) -> bool:
    """Compare one schedule with its source, print the result, and return whether they differ."""
    spec, annotations = provider.body["spec"], _annotations(provider)
    days = _days(provider, annotations.get(CALENDAR_DAYS, ""))
    calendar: SessionCalendar | EventCalendar
    during, margins = annotations.get(CALENDAR_DURING, "open"), _margins(provider)
    if during not in DURING:
        raise InvalidSpec(_field(provider, CALENDAR_DURING), during, f"write one of {', '.join(DURING)}")
    if ics is None:
        exchange, calendar = read_sessions(annotations[CALENDAR], days, during, margins)
        source = f"{exchange.name} by {exchange.source}"
    else:
        file, calendar = read_events(
            ics, compile_schedule(provider.kind, spec).timezone, days, during, margins
        )
        source = f"{file.name} ({file.source})"
    found = differences(provider.kind, spec, calendar.open(), calendar.known())
    if not found:
        click.echo(f"{provider.label}: as {source}, {days[0]} to {days[1]}")
        return False
    click.echo(f"{provider.label}: {counted(len(found), 'difference')} to {source}:")
    for difference in found[:_SHOWN]:
        click.echo(f"  {difference}, and should not be")
    if len(found) > _SHOWN:
        click.echo(f"  and {len(found) - _SHOWN} more")
    return True


def _days(provider: Provider, text: str) -> Days:
    """Read the days that a schedule was made for."""
    first, _, last = text.partition("/")
    try:
        days = date.fromisoformat(first), date.fromisoformat(last)
        if days[0] <= days[1] and days[0].year >= FIRST_YEAR and days[1].year <= LAST_YEAR:
            return days
    except ValueError:
        pass
    remedy = f"write the first and the last day, such as 2026-01-01/2027-12-31, between {FIRST_YEAR} and {LAST_YEAR}"
    raise InvalidSpec(_field(provider, CALENDAR_DAYS), text, remedy)


def _margins(provider: Provider) -> Margins:
    text = _annotations(provider).get(CALENDAR_MARGINS, str(Margins()))
    if (match := re.fullmatch("([0-9]{1,4})m/([0-9]{1,4})m", text)) is None:
        raise InvalidSpec(
            _field(provider, CALENDAR_MARGINS), text, "write the minutes before and after, such as 90m/120m"
        )
    return Margins(*(timedelta(minutes=int(minutes)) for minutes in match.groups()))


def _field(provider: Provider, annotation: str) -> str:
    return f"{provider.label}: metadata.annotations[{annotation}]"
