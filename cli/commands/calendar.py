"""`5spot calendar`: print the manifest of an exchange or a file, or compare one with its source."""

import re
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from typing import Any, Final

import click

from fivespot.adapters.calendars.exchanges import ExchangeCalendar
from fivespot.adapters.calendars.ics import EventFile
from fivespot.adapters.options import is_given
from fivespot.cli.calendars.check import compare_manifest
from fivespot.cli.calendars.remarks import event_notes, event_warnings, zone_warning
from fivespot.cli.calendars.sources import days_of_file, read_events, read_sessions
from fivespot.cli.fleets import kustomize_option
from fivespot.cli.options.instants import SPAN, ZONE
from fivespot.cli.options.objects import NAMESPACE, OBJECT
from fivespot.cli.output import echo_json, echo_remarks, echo_yaml, format_duration, output_option
from fivespot.core.api.kinds import CAPITAL_MARKETS, TIME_BASED, Kind
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import (
    CALENDAR_ANNOTATION,
    CALENDAR_DAYS,
    CALENDAR_DURING,
    CALENDAR_MARGINS,
    CALENDAR_SOURCE,
)
from fivespot.core.text import count_with_noun, one_line
from fivespot.core.tools.calendar.coverage import last_event_remark, later_term_warnings
from fivespot.core.tools.calendar.events import EventCalendar, spec_of_events
from fivespot.core.tools.calendar.margins import Margins
from fivespot.core.tools.calendar.origin import DURING_CHOICES, Days, read_days
from fivespot.core.tools.calendar.sessions import SessionCalendar, spec_of_sessions

_OVERRIDES_NOTE: Final = (
    "Note: a window that crosses midnight belongs to the day on which it starts, so check yours with `5spot "
    "lint`. For a result that is exact to the minute, add --name, and combine both schedules in a "
    "CompositeSpotSchedule."
)


def _parse_years(_ctx: click.Context, _param: click.Parameter, value: str | None) -> Days | None:
    """Click callback: return the first and the last day that `--years` names; None without the option.

    The value is `2026`, `2026-2027` or `2026-10-12/2027-02-12`.
    """
    if value is None:
        return None
    try:
        return read_days(value)
    except InvalidSpec as error:
        raise click.BadParameter(f"{value!r} {error.remedy}") from error


@click.command("calendar")
@click.argument("exchange", required=False, metavar="[EXCHANGE]")
@click.option(
    "--years",
    callback=_parse_years,
    metavar="YEARS",
    help="The years to print, such as 2026 or 2026-2027; with --ics also days, such as "
    "2026-10-12/2027-02-12.  [default: with --ics, from the first event to the last; else required]",
)
@click.option(
    "--name",
    type=OBJECT,
    metavar="NAME",
    help="Name of the object.  [default: the exchange's name in lower case, such as xlon or xlon-closed; "
    "none with --ics]",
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
    help="Print the events of this iCalendar file: as overrides, or with --name as a schedule.  "
    "[default: print an exchange's calendar]",
)
@click.option(
    "--during",
    type=click.Choice(DURING_CHOICES),
    help="With EXCHANGE: lend while the exchange is open, or closed. With --ics: "
    "whether the schedule is open or closed during the events.  [default: open; closed with --ics]",
)
@click.option(
    "--before",
    type=SPAN,
    help="Let each session or event begin this much earlier, such as 90m.  [default: 0m]",
)
@click.option(
    "--after", type=SPAN, help="Let each session or event end this much later, such as 2h.  [default: 0m]"
)
@click.option(
    "--timezone",
    type=ZONE,
    help="With --ics: time zone of the schedule. Times without a zone are read in this zone, "
    "unless the file has X-WR-TIMEZONE.  [default: the zone that the file names, if it has all-day events or "
    "such times; else UTC]",
)
@click.option(
    "--check",
    type=click.Path(exists=True, allow_dash=True),
    metavar="MANIFEST",
    help="Compare the schedules in this manifest with their exchange. With --ics, "
    "compare them with that file.  [default: print a schedule]",
)
@output_option("yaml", "json")
@click.pass_context
@kustomize_option
def command(
    ctx: click.Context,
    exchange: str | None,
    years: Days | None,
    name: str | None,
    namespace: str | None,
    ics: Path | None,
    during: str | None,
    before: timedelta | None,
    after: timedelta | None,
    timezone: str | None,
    check: str | None,
    output: str,
) -> None:
    """Print a schedule from a timetable, another iCalendar file, or an exchange's calendar.

    With --ics and --name, the command prints a TimeBasedSpotSchedule that lends at all times but those of the
    events, exact to the minute. It ends with the last event, so `lint` and an alert warn before the next
    term. Without --name, it prints only `overrides` for a schedule of your own. It names the events that it
    leaves out or cuts.

    \b
      5spot calendar --ics room.ics --name timetable --before 15m \\
        --timezone Europe/Berlin | kubectl apply -f -

    EXCHANGE is a name such as XNYS, XLON or CMES. Its CapitalMarketsSchedule opens and closes exactly when
    the exchange does. With `--during closed --before 90m --after 2h`, it lends from 2 hours after each close
    until 90 minutes before the next open.

    Exchanges need the extra `exchanges`, and files the extra `ical`. If one is missing, the command says how
    to install it.

    With --check, the command compares each schedule in MANIFEST that was made from an exchange with the
    present calendar of that exchange. With --check and --ics, it compares each schedule that was made from a
    file of that name.

    Exit status: 0 if the command succeeds and finds no difference, else 1.
    """  # noqa: D301 - \b is click's mark for a block
    given_options = set(filter(is_given, ctx.params))
    margins = _checked_margins(before, after)
    if check is not None:
        if given_options - {"check", "ics"}:
            message = "--check reads the source from the manifest; remove all other arguments except --ics"
            raise click.UsageError(message)
        compare_manifest(check, ics)
        return
    # `comment` prints a comment line above the manifest. JSON has no comments, so they go to stderr then.
    comment = partial(click.echo, err=output == "json")
    if ics is not None:
        if exchange:
            raise click.UsageError("--ics and EXCHANGE exclude each other; remove one of them")
        if namespace is not None and name is None:
            raise click.UsageError("with --ics, --namespace needs --name; add --name, or remove --namespace")
        days = years or days_of_file(ics, timezone, margins)
        if years is None and name is not None:
            echo_remarks(warnings=later_term_warnings(days[0], datetime.now(UTC).date()))
        document = _manifest_of_events(
            ics,
            days,
            name,
            namespace,
            timezone=timezone,
            during=during or "closed",
            margins=margins,
            comment=comment,
        )
    else:
        if "timezone" in given_options:
            raise click.UsageError("--timezone needs --ics, because an exchange has its own; remove it")
        if exchange is None or years is None:
            missing = "EXCHANGE" if exchange is None else "--years"
            raise click.UsageError(f"{missing} is missing: 5spot calendar XNYS --years 2026-2027")
        if not _is_whole_years(years):
            raise click.UsageError(
                "days in --years need --ics; for an exchange, write years such as 2026-2027"
            )
        document = _manifest_of_exchange(
            exchange, years, name, namespace, during=during or "open", margins=margins, comment=comment
        )
    if output == "json":
        echo_json(document)
    else:
        echo_yaml(document)


def _checked_margins(before: timedelta | None, after: timedelta | None) -> Margins:
    try:
        return Margins(before or timedelta(), after or timedelta())
    except InvalidSpec as error:
        raise click.BadParameter(error.remedy, param_hint=f"'--{error.field}'") from error


def _is_whole_years(days: Days) -> bool:
    first, last = days
    return (first.month, first.day) == (1, 1) and (last.month, last.day) == (12, 31)


def _manifest_of_exchange(
    exchange: str,
    years: Days,
    name: str | None,
    namespace: str | None,
    *,
    during: str,
    margins: Margins,
    comment: Callable[[str], None],
) -> dict[str, Any]:
    """Return the CapitalMarketsSchedule that `5spot calendar EXCHANGE` prints.

    `during` says whether it lends while the exchange is `open` or `closed`, and `margins` lengthens each
    trading session. `comment` prints the comment lines above the manifest.
    """
    source, calendar = read_sessions(exchange, years, during, margins)
    spec = spec_of_sessions(calendar)
    sessions = sum(calendar.first <= day <= calendar.last for day in source.calendar.sessions)
    comment(
        f"# {source.name}, {calendar.first} to {calendar.last}: {count_with_noun(sessions, 'session')}, "
        f"by {source.source}.\n"
        "# After the last day the week goes on without holidays: renew it before, and look at what changed."
    )
    usual_name = re.sub("[^a-z0-9]+", "-", source.name.lower()).strip("-")
    annotations = _source_annotations(source, calendar, margins)
    if during == "closed":
        comment(
            f"# It is active from {format_duration(margins.after)} after each close until "
            f"{format_duration(margins.before)} before "
            "the next open."
        )
        usual_name = f"{usual_name}-closed"
        annotations[CALENDAR_DURING] = during
    return _schedule_manifest(CAPITAL_MARKETS, name or usual_name, namespace, annotations, spec)


def _manifest_of_events(
    path: Path,
    days: Days,
    name: str | None,
    namespace: str | None,
    *,
    timezone: str | None,
    during: str,
    margins: Margins,
    comment: Callable[[str], None],
) -> dict[str, Any]:
    """Return the TimeBasedSpotSchedule for an iCalendar file, or only its overrides if `name` is None.

    Print the warnings and notes about the events, and pass the comments above the manifest to `comment`.
    `during` says whether the schedule is `open` or `closed` during the events, and `margins` lengthens each
    event. End the command if there is no usable event within `days`.
    """
    source, calendar = read_events(path, timezone, days, during, margins)
    _echo_event_remarks(
        source, calendar, margins, has_timezone=timezone is not None, has_name=name is not None
    )
    if not source.events:
        raise click.ClickException(_why_no_events(path, source, calendar))
    is_whole_schedule = name is not None  # otherwise the user adds the overrides to another schedule
    spec = spec_of_events(calendar, alone=is_whole_schedule)
    comment(
        f"# {one_line(source.name)}, {calendar.first} to {calendar.last}, by the clock of {calendar.zone}; "
        f"{source.source}."
    )
    if source.cancelled:
        comment(f"# Cancelled, and left out: {', '.join(source.cancelled)}.")
    # A margin gives these events a length, so they are left out only without margins.
    if source.names_without_length and not margins:
        comment(f"# Without length, and left out: {', '.join(source.names_without_length)}.")
    if name is None:
        comment(f"# Put it into the spec of a schedule of the zone {calendar.zone}.")
        click.echo(_OVERRIDES_NOTE, err=True)
        return {"overrides": spec["overrides"]}
    otherwise = "closed" if calendar.is_open_during_events else "open"
    comment(f"# After the last day it is {otherwise} for good: renew it before, and look at what changed.")
    return _schedule_manifest(
        TIME_BASED,
        name,
        namespace,
        {**_source_annotations(source, calendar, margins), CALENDAR_DURING: during},
        spec,
    )


def _echo_event_remarks(
    source: EventFile, calendar: EventCalendar, margins: Margins, *, has_timezone: bool, has_name: bool
) -> None:
    """Print the warnings and notes about the events of an iCalendar file on standard error.

    `has_timezone` and `has_name` say whether the user gave `--timezone` and `--name`. With `--name`, the
    command prints a whole schedule instead of overrides.
    """
    warnings = list(event_warnings(source, calendar, margins))
    wrong_zone = zone_warning(source, has_timezone=has_timezone, has_name=has_name)
    if wrong_zone and source.events:
        warnings.insert(0, wrong_zone)
    remarks = list(event_notes(source))
    if last_event := last_event_remark(calendar, is_schedule=has_name):
        remarks.append(last_event)
    echo_remarks(remarks, warnings=(f"{text}." for text in warnings))


def _why_no_events(path: Path, source: EventFile, calendar: EventCalendar) -> str:
    days = f"between {calendar.first} and {calendar.last}"
    if left_out := source.cancelled + source.names_without_length:
        names = ", ".join(left_out)
        return f"each event of {path} {days} is cancelled or has no length: {names}; correct the file"
    return f"{path} has no event {days}; check {'--years' if source.names_outside_range else 'the file'}"


def _source_annotations(
    source: ExchangeCalendar | EventFile, calendar: SessionCalendar | EventCalendar, margins: Margins
) -> dict[str, str]:
    """Return the annotations that record the source of a schedule. `--check` reads them."""
    return {
        CALENDAR_ANNOTATION: source.name,
        CALENDAR_SOURCE: source.source,
        CALENDAR_DAYS: f"{calendar.first}/{calendar.last}",
        **({CALENDAR_MARGINS: str(margins)} if margins else {}),
    }


def _schedule_manifest(
    kind: Kind, name: str, namespace: str | None, annotations: dict[str, str], spec: dict[str, Any]
) -> dict[str, Any]:
    """Return the manifest of a schedule. Without `namespace`, kubectl chooses it at the apply."""
    place = {"namespace": namespace} if namespace is not None else {}
    metadata = {"name": name, **place, "annotations": annotations}
    return {"apiVersion": kind.api_version, "kind": kind.name, "metadata": metadata, "spec": spec}
