"""Make a schedule of an exchange's calendar or iCalendar files, for `5spot calendar` and the library."""

import re
from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, date, datetime, timedelta
from typing import Any, Final, Literal

import attrs

from fivespot.cli.shared.calendars.exchanges import ExchangeCalendar
from fivespot.cli.shared.calendars.ics import Export, Paths, read_exports
from fivespot.cli.shared.calendars.remarks import event_remarks
from fivespot.cli.shared.calendars.rules import arguments
from fivespot.cli.shared.calendars.rules.conversion import CalendarSchedule, Conversion
from fivespot.cli.shared.calendars.rules.coverage import days_of_events
from fivespot.cli.shared.calendars.rules.events import EventCalendar, spec_of_events
from fivespot.cli.shared.calendars.rules.known_days import ask_for_years, require_plain_days, span_of
from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.cli.shared.calendars.rules.origin import FIRST_YEAR, Days, is_whole_years
from fivespot.cli.shared.calendars.rules.selection import Selection
from fivespot.cli.shared.calendars.rules.sessions import SessionCalendar, spec_of_sessions
from fivespot.cli.shared.calendars.rules.size import require_applicable
from fivespot.cli.shared.calendars.sources import at_location, event_calendar, read_events, read_sessions
from fivespot.core.api.kinds import CAPITAL_MARKETS, TIME_BASED, Kind
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.names import (
    CALENDAR_ANNOTATION,
    CALENDAR_DAYS,
    CALENDAR_DURING,
    CALENDAR_LOCATION,
    CALENDAR_MARGINS,
    CALENDAR_SOURCE,
)
from fivespot.core.public.arguments import require_type
from fivespot.core.public.remarks import Remark, attach_remarks, by_severity, warning
from fivespot.core.schedule.calendar_end import calendar_end, start_warning
from fivespot.core.texts.phrases import count_with_noun
from fivespot.core.times.instant import require_aware

type During = Literal["open", "closed"]

_YEARS_AHEAD: Final = 3
"""Without `years`, events are read until the end of the year that is so far ahead."""


def exchange_schedule(
    exchange: str,
    *,
    years: arguments.Years,
    during: During,
    name: str | None = None,
    namespace: str | None = None,
    before: timedelta = timedelta(),
    after: timedelta = timedelta(),
    at: datetime | None = None,
) -> CalendarSchedule:
    """Return the CapitalMarketsSchedule of `5spot calendar EXCHANGE`. It needs the extra `exchanges`.

    Args:
        exchange: a name such as `XNYS`.
        years: `2027` or `"2026-2027"`.
        during: whether hosts are lent while the exchange is `open`, or `closed`.
        name: by default that of the exchange, such as `xnys` or `xnys-closed`.
        namespace: by default none, which a fleet reads as `default`.
        before: each session begins this much earlier.
        after: each session ends this much later.
        at: the instant for which the warnings hold; by default now.

    Raises:
        InvalidSpec: an argument is refused, or the exchange has no data for these years.
        FivespotError: the extra is missing.
    """
    require_type("exchange", exchange, str, "a name such as XNYS")
    days = arguments.checked_days(years)
    if not is_whole_years(days):
        raise InvalidSpec("years", f"{days[0]}/{days[1]}", "write whole years, such as 2026-2027")
    arguments.require_during(during)
    margins = arguments.checked_margins(before, after)
    now = _instant(at)
    source, calendar = read_sessions(exchange, days, during, margins)
    usual_name = re.sub("[^a-z0-9]+", "-", source.name.lower()).strip("-")
    annotations = _source_annotations(source, calendar, margins)
    if during == "closed":
        usual_name = f"{usual_name}-closed"
        annotations[CALENDAR_DURING] = during
    metadata = arguments.checked_metadata(usual_name if name is None else name, namespace)
    manifest = _manifest(CAPITAL_MARKETS, metadata, annotations, spec_of_sessions(calendar))
    sessions = sum(calendar.first <= day <= calendar.last for day in source.calendar.sessions)
    heading = (
        f"{source.name}, {calendar.first} to {calendar.last}: {count_with_noun(sessions, 'session')}, "
        f"by {source.source}."
    )
    comments = (
        heading,
        "After the last day the week goes on without holidays: renew it before, and look at what changed.",
    )
    return CalendarSchedule(manifest=manifest, comments=comments, remarks=_end_warnings(manifest, now))


def ics_schedule(
    path: Paths,
    *,
    name: str,
    namespace: str | None = None,
    location: str | None = None,
    years: arguments.Years | None = None,
    timezone: str | None = None,
    during: During = "closed",
    before: timedelta = timedelta(),
    after: timedelta = timedelta(),
    at: datetime | None = None,
) -> CalendarSchedule:
    """Return the TimeBasedSpotSchedule of `5spot calendar --ics FILE --name NAME`. It needs the extra `ical`.

    The schedule knows only the days of `years`, and lends nothing on others, also under `not`. Messages call
    the arguments by the command's options, such as `--years`.

    Args:
        path: an iCalendar file, or a list of them.
        name: the name of the schedule.
        namespace: by default none, which a fleet reads as `default`.
        location: only the events of this room count, and those without a location. It matches whole words,
            in any case.
        years: `2027`, `"2026-2027"`, or the first and the last date. By default, from the first event to
            the last; without those before yesterday, if they cannot be converted.
        timezone: the IANA name of the hosts' zone. By default the one zone that the files name; UTC if
            each time has its own zone.
        during: whether the schedule is `closed` or `open` during the events.
        before: each event begins this much earlier.
        after: each event ends this much later.
        at: the present, for the warnings and the default of `years`; by default now.

    Raises:
        InvalidSpec: an argument or a file is refused.
        FivespotError: the extra is missing, no event is left, or a file lacks `location`. Or the files need
            `timezone`, because they name no single zone; or `years`, because their events do not show for
            which days they are complete, or have ended before `at`.
    """
    require_type("timezone", timezone, str | None, "a name such as Europe/Berlin, or None")
    arguments.require_during(during)
    request = _EventRequest(
        metadata=arguments.checked_metadata(name, namespace),
        location=arguments.checked_location(location),
        years=None if years is None else arguments.checked_days(years),
        timezone=timezone,
        during=during,
        margins=arguments.checked_margins(before, after),
        now=_instant(at),
    )
    return _convert_events(read_exports(path), request)


def ics_overrides(
    paths: Paths,
    *,
    location: str | None,
    years: Days | None,
    timezone: str | None,
    during: During,
    margins: Margins,
) -> Conversion:
    """Return only the `overrides` for the events of files, for a schedule that has its own windows."""
    request = _EventRequest(
        metadata=None,
        location=arguments.checked_location(location),
        years=years,
        timezone=timezone,
        during=during,
        margins=margins,
        now=_instant(None),
    )
    whole = _convert_events(read_exports(paths), request)
    overrides = {"overrides": whole.manifest["spec"]["overrides"]}
    return Conversion(manifest=overrides, comments=whole.comments, remarks=whole.remarks)


@attrs.frozen(kw_only=True)
class _EventRequest:
    """The checked arguments for iCalendar files. `metadata` is None if only the overrides are wanted."""

    metadata: Mapping[str, str] | None
    location: str | None
    years: Days | None
    timezone: str | None
    during: During
    margins: Margins
    now: datetime


def _convert_events(exports: Sequence[Export], request: _EventRequest) -> CalendarSchedule:
    try:
        return _schedule_of_events(exports, request, since=None)
    except InvalidSpec as error:
        if request.years is not None:
            raise
        refusal = error
    # An export often has all earlier years: too many, or with a faulty event that no longer matters.
    since = request.now.date() - timedelta(days=1)  # the hosts' date may be behind that of UTC
    try:
        recent = _schedule_of_events(exports, request, since)
    except InvalidSpec, arguments.OptionMissing:
        raise
    except FivespotError:
        raise refusal from None
    remedy = f"to choose others, add --years. With all days: {refusal}"
    left_out = warning("PastDaysLeftOut", "", f"the days before {since} are left out", remedy)
    return attrs.evolve(recent, remarks=(left_out, *recent.remarks))


def _schedule_of_events(
    exports: Sequence[Export], request: _EventRequest, since: date | None
) -> CalendarSchedule:
    margins = request.margins
    now = request.now
    is_whole = request.metadata is not None
    read_days = request.years or (since or date(FIRST_YEAR, 1, 1), date(now.year + _YEARS_AHEAD, 12, 31))
    everything = read_events(exports, request.timezone, read_days, margins, for_overrides=not is_whole)
    selection = at_location(everything, request.location)
    days = (
        read_days if request.years or not selection.events else _default_days(selection, request, read_days)
    )
    calendar = event_calendar(selection, days, request.during)
    has_timezone = request.timezone is not None
    remarks = list(
        event_remarks(selection, calendar, margins, now, has_timezone=has_timezone, has_name=is_whole)
    )
    annotations = {**_source_annotations(selection, calendar, margins), CALENDAR_DURING: request.during}
    if selection.location is not None:
        annotations[CALENDAR_LOCATION] = selection.location
    try:
        _require_events(selection, read_days)
        spec = spec_of_events(calendar, alone=is_whole)
        manifest = _manifest(TIME_BASED, request.metadata or {}, annotations, spec)
    except FivespotError as error:
        attach_remarks(error, remarks)
        raise
    return CalendarSchedule(
        manifest=manifest,
        comments=tuple(_event_comments(selection, calendar, margins, is_whole=is_whole)),
        remarks=tuple(by_severity((*_end_warnings(manifest, now), *remarks))),
    )


def _default_days(selection: Selection, request: _EventRequest, read_days: Days) -> Days:
    """Return the days from the first event to the last. Raise FivespotError if the user has to name them."""
    is_whole = request.metadata is not None
    span = span_of(selection)
    # Overrides claim no days, but need those of the margins.
    first, last = (span.first, span.last) if is_whole else days_of_events(selection.events, selection.zone)
    first = max(first, read_days[0])
    if last.year >= read_days[1].year:
        ask_for_years(f"those of {selection.label} go on until {last.year} or longer")
    if last < request.now.astimezone(selection.zone).date():
        raise FivespotError(
            f"the last event of {selection.label} was on {last}; export the calendar again, or to print "
            f"these past days, add --years {first}/{last}"
        )
    if is_whole:
        require_plain_days(selection, request.now)
    return first, last


def _require_events(selection: Selection, days: Days) -> None:
    between = f"between {days[0]} and {days[1]}"
    for file in selection.files:
        if not file.occurrences and not file.names_outside_range:
            raise FivespotError(f"{file.label} has no event {between}; check the file")
    if selection.events:
        return
    if left_out := selection.cancelled + selection.names_without_length:
        raise FivespotError(
            f"each event of {selection.label} {between} is cancelled or has no length: "
            f"{', '.join(left_out)}; correct the file"
        )
    verb = "has" if len(selection.files) == 1 else "have"
    raise FivespotError(f"{selection.label} {verb} no event {between}; check --years")


def _event_comments(
    selection: Selection, calendar: EventCalendar, margins: Margins, *, is_whole: bool
) -> Iterator[str]:
    room = "" if selection.location is None else f" at {selection.location}"
    yield (
        f"{selection.name}{room}, {calendar.first} to {calendar.last}, by the clock of {calendar.zone}; "
        f"{selection.source}."
    )
    if selection.cancelled:
        yield f"Cancelled, and left out: {', '.join(selection.cancelled)}."
    # A margin gives these events a length, so they are left out only without margins.
    if selection.names_without_length and not margins:
        yield f"Without length, and left out: {', '.join(selection.names_without_length)}."
    if is_whole:
        yield "It lends nothing on other days: renew it before the last one, and look at what changed."
    else:
        yield f"Put it into the spec of a schedule of the zone {calendar.zone}."


def _instant(at: datetime | None) -> datetime:
    return datetime.now(UTC) if at is None else require_aware(at)


def _end_warnings(manifest: Mapping[str, Any], now: datetime) -> tuple[Remark, ...]:
    end = calendar_end(manifest)
    remarks = (end.warning(now) if end else None, start_warning(manifest, now))
    # The user has not written the field, and overrides lack it.
    return tuple(attrs.evolve(remark, field="") for remark in remarks if remark)


def _source_annotations(
    source: ExchangeCalendar | Selection, calendar: SessionCalendar | EventCalendar, margins: Margins
) -> dict[str, str]:
    # `5spot calendar --check` reads them.
    return {
        CALENDAR_ANNOTATION: source.name,
        CALENDAR_SOURCE: source.source,
        CALENDAR_DAYS: f"{calendar.first}/{calendar.last}",
        **({CALENDAR_MARGINS: str(margins)} if margins else {}),
    }


def _manifest(
    kind: Kind, metadata: Mapping[str, str], annotations: dict[str, str], spec: dict[str, Any]
) -> dict[str, Any]:
    manifest = {
        "apiVersion": kind.api_version,
        "kind": kind.name,
        "metadata": {**metadata, "annotations": annotations},
        "spec": spec,
    }
    require_applicable(manifest)
    return manifest
