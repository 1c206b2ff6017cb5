"""`5spot calendar`: print the manifest of an exchange or of files, or compare one with its source."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from datetime import timedelta
from pathlib import Path
from typing import Final

import attrs
import click

from fivespot.adapters.options import given_names
from fivespot.cli.calendar.check import compare_manifest
from fivespot.cli.shared.calendars.rules.arguments import OptionMissing
from fivespot.cli.shared.calendars.rules.conversion import Conversion
from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.cli.shared.calendars.rules.origin import DURING_CHOICES, Days, is_whole_years, read_days
from fivespot.cli.shared.calendars.rules.selection import recorded_name
from fivespot.cli.shared.calendars.schedules import During, exchange_schedule, ics_overrides, ics_schedule
from fivespot.cli.shared.fleets.from_files import kustomize_option
from fivespot.cli.shared.options.instants import SPAN, ZONE
from fivespot.cli.shared.options.objects import NAMESPACE, OBJECT
from fivespot.cli.shared.printing.output import echo_json, echo_yaml, format_duration, output_option
from fivespot.cli.shared.printing.terminal import progress
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.errors import InvalidSpec
from fivespot.core.public.remarks import note

_OVERRIDES_NOTE: Final = note(
    "OverridesChangeNextMorning",
    "",
    "a window that crosses midnight belongs to the day on which it starts, so an override also changes the "
    "next morning",
    "add the overrides to your schedule, and check their dates with `5spot simulate FILE --from DATE --for "
    "2d`. For a result that is exact to the minute, add --name, and combine both schedules in a "
    "CompositeSpotSchedule",
)


def _parse_years(_ctx: click.Context, _param: click.Parameter, value: str | None) -> Days | None:
    """Return the first and the last day of `2026`, `2026-2027` or `2026-10-12/2027-02-12`."""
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
    help="The years that the schedule knows, such as 2026 or 2026-2027; with --ics also days, such as "
    "2026-10-12/2027-02-12.  [default: with --ics, from the first event to the last, if these days are "
    "plain; else required]",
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
    multiple=True,
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    metavar="FILE",
    help="Print the events of this iCalendar file: as overrides, or with --name as a schedule. "
    "Repeat it for several files.  [default: print an exchange's calendar]",
)
@click.option(
    "--location",
    metavar="ROOM",
    help="With --ics: only the events of this room, and those without a location. It matches whole words, "
    "in any case.  [default: all events]",
)
@click.option(
    "--during",
    type=click.Choice(DURING_CHOICES),
    help="With EXCHANGE: lend while the exchange is open, or closed. With --ics: "
    "whether the schedule is open or closed during the events.  [default: closed with --ics; else required]",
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
    "unless the file has X-WR-TIMEZONE.  [default: with --name, UTC if each time has its own zone; else the "
    "one zone that the file names; else required]",
)
@click.option(
    "--check",
    type=click.Path(exists=True, allow_dash=True),
    metavar="MANIFEST",
    help="Compare the schedules in this manifest with their exchange. With --ics, "
    "compare them with those files.  [default: print a schedule]",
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
    ics: tuple[Path, ...],
    location: str | None,
    during: During | None,
    before: timedelta | None,
    after: timedelta | None,
    timezone: str | None,
    check: str | None,
    kustomize: bool,
    output: str,
) -> None:
    """Print a schedule from a timetable, another iCalendar file, or an exchange's calendar.

    With --ics and --name, the command prints a TimeBasedSpotSchedule that lends at all times but those of the
    events, exact to the minute. It knows the days from the first event to the last, or those of --years, and
    lends nothing on other days; `lint` and an alert warn before its end. If the events do not show for which
    days they are complete, as with a freeze, the command asks for --years. Without --name, it prints only
    `overrides` for a schedule of your own. It names the events that it leaves out or cuts.

    \b
      5spot calendar --ics spring.ics --ics summer.ics --location G12 \\
        --name g12 --before 15m --timezone Europe/London > g12.yaml

    EXCHANGE is a name such as XNYS, XLON or CMES. With `--during open`, its CapitalMarketsSchedule lends
    during the sessions. With `--during closed --before 90m --after 2h`, it lends from 2 hours after each
    close until 90 minutes before the next open.

    Exchanges need the extra `exchanges`, and files the extra `ical`. If one is missing, the command says how
    to install it.

    With --check, the command compares each schedule in MANIFEST that was made from an exchange with the
    present calendar of that exchange. With --check and --ics, it compares each schedule that was made from
    files of these names.

    Exit status: 0 if the command succeeds and finds no difference, else 1.
    """  # noqa: D301 - \b is click's mark for a block
    log = ctx.ensure_object(RemarkLog)
    given_options = given_names(ctx)
    margins = _checked_margins(before, after)
    if check is not None:
        if given_options - {"check", "ics", "kustomize"}:
            message = "--check reads the source from the manifest; remove all other arguments except --ics"
            raise click.UsageError(message)
        compare_manifest(log, check, ics, kustomize=kustomize)
        return
    if ics:
        if exchange:
            raise click.UsageError("--ics and EXCHANGE exclude each other; remove one of them")
        made = _of_events(
            ics,
            years,
            name,
            namespace,
            location=location,
            timezone=timezone,
            during=during or "closed",
            margins=margins,
        )
    else:
        if "timezone" in given_options:
            raise click.UsageError("--timezone needs --ics, because an exchange has its own; remove it")
        if location is not None:
            raise click.UsageError("--location needs --ics, because an exchange has no rooms; remove it")
        if exchange is None or years is None:
            missing = "EXCHANGE" if exchange is None else "--years"
            raise click.UsageError(
                f"{missing} is missing: 5spot calendar XNYS --years 2026-2027 --during closed"
            )
        made = _of_exchange(exchange, years, name, namespace, during=during, margins=margins)
    log.echo(made.remarks)
    if output == "yaml" and "kind" in made.manifest:  # users paste the overrides into a manifest
        click.echo("---")
    for comment in made.comments:
        click.echo(f"# {comment}", err=output == "json")  # JSON has no comments
    if output == "json":
        echo_json(made.manifest)
    else:
        echo_yaml(made.manifest)


def _of_events(
    paths: Sequence[Path],
    years: Days | None,
    name: str | None,
    namespace: str | None,
    *,
    location: str | None,
    timezone: str | None,
    during: During,
    margins: Margins,
) -> Conversion:
    if namespace is not None and name is None:
        raise click.UsageError("with --ics, --namespace needs --name; add --name, or remove --namespace")
    with _reading(recorded_name(path.name for path in paths)):
        if name is None:
            made = ics_overrides(
                paths, location=location, years=years, timezone=timezone, during=during, margins=margins
            )
            return attrs.evolve(made, remarks=(*made.remarks, _OVERRIDES_NOTE))
        return ics_schedule(
            paths,
            name=name,
            namespace=namespace,
            location=location,
            years=years,
            timezone=timezone,
            during=during,
            before=margins.before,
            after=margins.after,
        )


def _of_exchange(
    exchange: str,
    years: Days,
    name: str | None,
    namespace: str | None,
    *,
    during: During | None,
    margins: Margins,
) -> Conversion:
    if not is_whole_years(years):
        raise click.UsageError("days in --years need --ics; for an exchange, write years such as 2026-2027")
    if during is None:
        raise click.UsageError(
            f"--during is missing: `--during closed` lends while {exchange} is closed, as traders' desks "
            "need; `--during open` lends while it trades"
        )
    with _reading(f"the calendar of {exchange}"):
        made = exchange_schedule(
            exchange,
            years=years,
            name=name,
            namespace=namespace,
            during=during,
            before=margins.before,
            after=margins.after,
        )
    if during == "open":
        return made
    hours = (
        f"It is active from {format_duration(margins.after)} after each close until "
        f"{format_duration(margins.before)} before the next open."
    )
    return attrs.evolve(made, comments=(*made.comments, hours))


@contextmanager
def _reading(source: str) -> Iterator[None]:
    try:
        with progress(f"reading {source}"):
            yield
    except OptionMissing as error:
        raise click.UsageError(str(error)) from error


def _checked_margins(before: timedelta | None, after: timedelta | None) -> Margins:
    try:
        return Margins(before or timedelta(), after or timedelta())
    except InvalidSpec as error:
        raise click.BadParameter(error.remedy, param_hint=f"'--{error.field}'") from error
