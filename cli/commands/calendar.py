"""`5spot calendar`: print an exchange's or a file's calendar as a manifest, and compare a manifest with its source."""

import re
from datetime import date
from pathlib import Path
from typing import Any, Final

import click
from click.core import ParameterSource

from fivespot.adapters.calendars.exchanges import ExchangeCalendar, exchange_calendar
from fivespot.adapters.calendars.ics import EventFile, event_file
from fivespot.cli.fleets import load_fleet, require_sound
from fivespot.cli.options.instants import ZONE
from fivespot.cli.options.objects import NAMESPACE, OBJECT
from fivespot.cli.output import echo_yaml
from fivespot.core.api.kinds import CAPITAL_MARKETS, SCHEDULE_KINDS, TIME_BASED, Kind
from fivespot.core.calendar.events import EventCalendar, spec_of_events
from fivespot.core.calendar.intervals import differences
from fivespot.core.calendar.sessions import SessionCalendar, spec_of_sessions
from fivespot.core.errors import InvalidSpec
from fivespot.core.fleet import Provider
from fivespot.core.names import CALENDAR, CALENDAR_DAYS, CALENDAR_DURING, CALENDAR_SOURCE
from fivespot.core.schedule import compile_schedule
from fivespot.core.text import counted, one_line
from fivespot.core.zones import zone

_DURING: Final = ("closed", "open")
"""What a schedule is while an event lasts."""
_FIRST_YEAR: Final = 1970
_LAST_YEAR: Final = 2199
_YEARS: Final = re.compile(r"([0-9]{4})(?:-([0-9]{4}))?")
_SHOWN: Final = 20
"""Differences that are printed of one schedule."""

Days = tuple[date, date]
"""The first and the last day, both included."""


def _years(_ctx: click.Context, _param: click.Parameter, value: str | None) -> Days | None:
    """Read `2026` or `2026-2027`."""
    if value is None:
        return None
    match = _YEARS.fullmatch(value)
    if match is None:
        raise click.BadParameter(f"{value!r} is not a range of years; write 2026 or 2026-2027")
    first, last = int(match[1]), int(match[2] or match[1])
    if last < first:
        raise click.BadParameter(f"{value!r} ends before it begins; write the earlier year first")
    if not _FIRST_YEAR <= first <= last <= _LAST_YEAR:
        raise click.BadParameter(
            f"{value!r} is out of range; write years between {_FIRST_YEAR} and {_LAST_YEAR}"
        )
    return date(first, 1, 1), date(last, 12, 31)


@click.command("calendar")
@click.argument("exchange", required=False, metavar="[EXCHANGE]")
@click.option(
    "--years",
    callback=_years,
    metavar="YEARS",
    help="The years to print: 2026, or 2026-2027.  [default: none; required without --check]",
)
@click.option(
    "--name",
    type=OBJECT,
    metavar="NAME",
    help="Name of the object.  [default: the exchange's name in lower case; none with --ics]",
)
@click.option(
    "--namespace",
    "-n",
    type=NAMESPACE,
    metavar="NAME",
    help="Namespace of the object.  [default: the output has no namespace]",
)
@click.option(
    "--ics",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    metavar="FILE",
    help="Print the events of this iCalendar file: as overrides, or with --name as a schedule.  [default: print an exchange's calendar]",
)
@click.option(
    "--during",
    type=click.Choice(_DURING),
    default=_DURING[0],
    show_default=True,
    help="With --ics: whether the schedule is open or closed during the events.",
)
@click.option(
    "--timezone",
    type=ZONE,
    default="UTC",
    show_default=True,
    help="With --ics: time zone of the schedule. Times without a zone are read in this zone, unless the file names another.",
)
@click.option(
    "--check",
    type=click.Path(exists=True, allow_dash=True),
    metavar="MANIFEST",
    help="Compare the schedules in this manifest with their exchange. With --ics, compare them with that file.  [default: print a schedule]",
)
@click.pass_context
def command(
    ctx: click.Context,
    exchange: str | None,
    years: Days | None,
    name: str | None,
    namespace: str | None,
    ics: Path | None,
    during: str,
    timezone: str,
    check: str | None,
) -> None:
    """Print an exchange's calendar as a CapitalMarketsSchedule, ready for review and Git.

    EXCHANGE is a name in the exchange_calendars package, such as XNYS, XLON or CMES. To install this package, run
    `pip install '.[exchanges]'` in the folder of 5-Spot's sources. The schedule contains windows, holidays and short days, and names its source and version.
    It opens and closes exactly when the exchange does. If a schedule cannot express the calendar, the command fails.

    With --ics, the command prints the events of an iCalendar file, such as a change freeze or a lab's bookings. It expands
    recurring events. The output is a list of `overrides`: add it to the spec of your own schedule. A window belongs to the day on
    which it begins. So if an event closes a day, it also closes the whole night that begins on that day, such as 22:00 to 06:00. To
    install the packages for --ics, run `pip install '.[ical]'` there.

    With --ics and --name, the command prints a complete TimeBasedSpotSchedule. It contains only the events, and is exact to the
    minute. Combine it with other schedules in a CompositeSpotSchedule.

    With --check, the command compares each schedule in MANIFEST that was made from an exchange with the present calendar of that
    exchange. With --check and --ics, it compares each schedule that was made from a file of that name.

    Exit status: 0 if the command succeeds and finds no difference, else 1.
    """
    given = {name for name in ctx.params if ctx.get_parameter_source(name) is not ParameterSource.DEFAULT}
    if check is not None:
        if given - {"check", "ics"}:
            message = "--check reads the source from the manifest; remove all other arguments except --ics"
            raise click.UsageError(message)
        _compare_manifest(check, ics)
    elif ics is not None:
        if exchange:
            raise click.UsageError("--ics and EXCHANGE exclude each other; remove one of them")
        if namespace is not None and name is None:
            raise click.UsageError("with --ics, --namespace needs --name; add --name, or remove --namespace")
        if years is None:
            raise click.UsageError("--years is missing: 5spot calendar --ics FILE --years 2026")
        _print_events(ics, years, name, namespace, timezone=timezone, during=during)
    else:
        if given & {"during", "timezone"}:
            raise click.UsageError("--during and --timezone need --ics; add --ics, or remove them")
        if exchange is None or years is None:
            missing = "EXCHANGE" if exchange is None else "--years"
            raise click.UsageError(f"{missing} is missing: 5spot calendar XNYS --years 2026-2027")
        _print_exchange(exchange_calendar(exchange, *years), name, namespace)


def _print_exchange(found: ExchangeCalendar, name: str | None, namespace: str | None) -> None:
    calendar = found.calendar
    spec = spec_of_sessions(calendar)
    sessions = sum(calendar.first <= day <= calendar.last for day in calendar.sessions)
    click.echo(
        f"# {found.name}, {calendar.first} to {calendar.last}: {counted(sessions, 'session')}, by {found.source}.\n"
        "# After the last day the week goes on without holidays: renew it before, and look at what changed."
    )
    name = name or re.sub("[^a-z0-9]+", "-", found.name.lower()).strip("-")
    _print_schedule(CAPITAL_MARKETS, name, namespace, _made_from(found, calendar), spec)


def _print_events(
    path: Path, years: Days, name: str | None, namespace: str | None, *, timezone: str, during: str
) -> None:
    """Print a schedule, or without a name only its overrides."""
    found, calendar = _events(path, timezone, years, during)
    if not found.events:
        raise click.ClickException(
            f"{path} has no event between {calendar.first} and {calendar.last}; check --years"
        )
    spec = spec_of_events(calendar, alone=name is not None)
    click.echo(
        f"# {one_line(found.name)}, {calendar.first} to {calendar.last}, by the clock of {timezone}; {found.source}."
    )
    if found.cancelled:
        click.echo(f"# Cancelled, and left out: {', '.join(found.cancelled)}.")
    if found.moments:
        click.echo(f"# Without length, and left out: {', '.join(found.moments)}.")
    if name is None:
        click.echo(f"# Put it into the spec of a schedule of the zone {timezone}.")
        echo_yaml({"overrides": spec["overrides"]})
        return
    otherwise = "closed" if calendar.active else "open"
    click.echo(f"# After the last day it is {otherwise} for good: renew it before, and look at what changed.")
    _print_schedule(
        TIME_BASED, name, namespace, {**_made_from(found, calendar), CALENDAR_DURING: during}, spec
    )


def _events(path: Path, timezone: str, days: Days, during: str) -> tuple[EventFile, EventCalendar]:
    where, (first, last) = zone(timezone), days
    found = event_file(path, where, first, last)
    active = during == _DURING[1]
    return found, EventCalendar(events=found.events, zone=where, first=first, last=last, active=active)


def _made_from(
    found: ExchangeCalendar | EventFile, calendar: SessionCalendar | EventCalendar
) -> dict[str, str]:
    """Return the annotations that `--check` reads."""
    return {
        CALENDAR: found.name,
        CALENDAR_SOURCE: found.source,
        CALENDAR_DAYS: f"{calendar.first}/{calendar.last}",
    }


def _print_schedule(
    kind: Kind, name: str, namespace: str | None, annotations: dict[str, str], spec: dict[str, Any]
) -> None:
    place = {"namespace": namespace} if namespace is not None else {}
    metadata = {"name": name, **place, "annotations": annotations}
    echo_yaml({"apiVersion": kind.api_version, "kind": kind.name, "metadata": metadata, "spec": spec})


def _compare_manifest(path: str, ics: Path | None) -> None:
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
    if any([_differs(provider, ics) for provider in chosen]):  # noqa: C419 - print all of them
        raise click.exceptions.Exit(1)


def _annotations(provider: Provider) -> dict[str, str]:
    found: dict[str, str] = (provider.body.get("metadata") or {}).get("annotations") or {}
    return found


def _file(provider: Provider) -> str | None:
    """Return the name of the iCalendar file that a schedule was made from; None for one of an exchange."""
    annotations = _annotations(provider)
    return annotations[CALENDAR] if CALENDAR_DURING in annotations else None


def _differs(provider: Provider, ics: Path | None) -> bool:
    """Compare one schedule with its source, print the result, and return whether they differ."""
    spec, annotations = provider.body["spec"], _annotations(provider)
    days = _days(provider, annotations.get(CALENDAR_DAYS, ""))
    calendar: SessionCalendar | EventCalendar
    if ics is None:
        exchange = exchange_calendar(annotations[CALENDAR], *days)
        source, calendar = f"{exchange.name} by {exchange.source}", exchange.calendar
    else:
        during = annotations[CALENDAR_DURING]
        if during not in _DURING:
            raise InvalidSpec(_field(provider, CALENDAR_DURING), during, f"write one of {', '.join(_DURING)}")
        file, calendar = _events(ics, compile_schedule(provider.kind, spec).timezone, days, during)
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
        if days[0] <= days[1] and days[0].year >= _FIRST_YEAR and days[1].year <= _LAST_YEAR:
            return days
    except ValueError:
        pass
    remedy = f"write the first and the last day, such as 2026-01-01/2027-12-31, between {_FIRST_YEAR} and {_LAST_YEAR}"
    raise InvalidSpec(_field(provider, CALENDAR_DAYS), text, remedy)


def _field(provider: Provider, annotation: str) -> str:
    return f"{provider.label}: metadata.annotations[{annotation}]"
