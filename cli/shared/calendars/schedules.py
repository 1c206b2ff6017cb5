"""Make a schedule of an exchange's calendar or an iCalendar file, for `5spot calendar` and the library."""

import os
import re
from collections.abc import Iterator, Mapping
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from typing import Any, Literal

import attrs

from fivespot.cli.shared.calendars.exchanges import ExchangeCalendar
from fivespot.cli.shared.calendars.ics import EventFile
from fivespot.cli.shared.calendars.remarks import attach_remarks, event_remarks
from fivespot.cli.shared.calendars.rules import arguments
from fivespot.cli.shared.calendars.rules.conversion import CalendarSchedule, Conversion
from fivespot.cli.shared.calendars.rules.coverage import gap_remarks, later_term_warnings
from fivespot.cli.shared.calendars.rules.events import EventCalendar, spec_of_events
from fivespot.cli.shared.calendars.rules.margins import Margins
from fivespot.cli.shared.calendars.rules.origin import Days, is_whole_years
from fivespot.cli.shared.calendars.rules.sessions import SessionCalendar, spec_of_sessions
from fivespot.cli.shared.calendars.rules.size import require_applicable
from fivespot.cli.shared.calendars.sources import days_of_file, read_events, read_sessions
from fivespot.core.api.kinds import CAPITAL_MARKETS, TIME_BASED, Kind
from fivespot.core.errors import FivespotError, InvalidSpec
from fivespot.core.names import (
    CALENDAR_ANNOTATION,
    CALENDAR_DAYS,
    CALENDAR_DURING,
    CALENDAR_MARGINS,
    CALENDAR_SOURCE,
)
from fivespot.core.public.arguments import require_type
from fivespot.core.public.remarks import Remark, by_severity, warning
from fivespot.core.schedule.calendar_end import calendar_end
from fivespot.core.texts.phrases import count_with_noun, one_line
from fivespot.core.times.instant import require_aware

type During = Literal["open", "closed"]


def exchange_schedule(
    exchange: str,
    *,
    years: arguments.Years,
    name: str | None = None,
    namespace: str | None = None,
    during: During = "open",
    before: timedelta = timedelta(),
    after: timedelta = timedelta(),
    at: datetime | None = None,
) -> CalendarSchedule:
    """Return the CapitalMarketsSchedule of `5spot calendar EXCHANGE`. It needs the extra `exchanges`.

    Args:
        exchange: a name such as `XNYS`.
        years: `2027` or `"2026-2027"`.
        name: by default that of the exchange, such as `xnys` or `xnys-closed`.
        namespace: by default none, which a fleet reads as `default`.
        during: whether hosts are lent while the exchange is `open`, or `closed`.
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
    path: str | os.PathLike[str],
    *,
    name: str,
    namespace: str | None = None,
    years: arguments.Years | None = None,
    timezone: str | None = None,
    during: During = "closed",
    before: timedelta = timedelta(),
    after: timedelta = timedelta(),
    at: datetime | None = None,
) -> CalendarSchedule:
    """Return the TimeBasedSpotSchedule of `5spot calendar --ics FILE --name NAME`. It needs the extra `ical`.

    If `during` is `closed` and an event is shorter than a day, the file is a timetable, and the schedule is
    never active after its last day. Messages call the arguments by the command's options, such as `--years`.

    Args:
        path: an iCalendar file.
        name: the name of the schedule.
        namespace: by default none, which a fleet reads as `default`.
        years: `2027`, `"2026-2027"`, or the first and the last date. By default, from the first event to
            the last; from the day before `at`, if the earlier events cannot be converted.
        timezone: the IANA name of the hosts' zone. By default the one zone that the file names; UTC if
            each time has its own zone.
        during: whether the schedule is `closed` or `open` during the events.
        before: each event begins this much earlier.
        after: each event ends this much later.
        at: the present, for the warnings and the default of `years`; by default now.

    Raises:
        InvalidSpec: an argument or the file is refused.
        FivespotError: the extra is missing, or no event is left. Or the file needs `timezone`, because it
            names no single zone; or `years`, because its events have no end, or have ended before `at`.
    """
    require_type("path", path, str | os.PathLike, "the path of an iCalendar file")
    require_type("timezone", timezone, str | None, "a name such as Europe/Berlin, or None")
    arguments.require_during(during)
    request = _EventRequest(
        path=Path(path),
        metadata=arguments.checked_metadata(name, namespace),
        years=None if years is None else arguments.checked_days(years),
        timezone=timezone,
        during=during,
        margins=arguments.checked_margins(before, after),
        now=_instant(at),
    )
    return _convert_events(request)


def ics_overrides(
    path: Path, *, years: Days | None, timezone: str | None, during: During, margins: Margins
) -> Conversion:
    """Return only the `overrides` for the events of a file, for a schedule that has its own windows."""
    request = _EventRequest(
        path=path,
        metadata=None,
        years=years,
        timezone=timezone,
        during=during,
        margins=margins,
        now=_instant(None),
    )
    whole = _convert_events(request)
    overrides = {"overrides": whole.manifest["spec"]["overrides"]}
    return Conversion(manifest=overrides, comments=whole.comments, remarks=whole.remarks)


@attrs.frozen(kw_only=True)
class _EventRequest:
    """The checked arguments for an iCalendar file. `metadata` is None if only the overrides are wanted."""

    path: Path
    metadata: Mapping[str, str] | None
    years: Days | None
    timezone: str | None
    during: During
    margins: Margins
    now: datetime


def _convert_events(request: _EventRequest) -> CalendarSchedule:
    try:
        return _schedule_of_events(request, since=None)
    except InvalidSpec as error:
        if request.years is not None:
            raise
        refusal = error
    # An export often has all earlier years: too many, or with a faulty event that no longer matters.
    since = request.now.date() - timedelta(days=1)  # the hosts' date may be behind that of UTC
    try:
        recent = _schedule_of_events(request, since)
    except InvalidSpec:
        raise
    except FivespotError:
        raise refusal from None
    remedy = f"to choose others, add --years. With all days: {refusal}"
    left_out = warning("PastDaysLeftOut", "", f"the days before {since} are left out", remedy)
    return attrs.evolve(recent, remarks=(left_out, *recent.remarks))


def _schedule_of_events(request: _EventRequest, since: date | None) -> CalendarSchedule:
    margins = request.margins
    now = request.now
    is_whole = request.metadata is not None
    days = request.years or days_of_file(
        request.path, request.timezone, margins, now.date(), since, for_overrides=not is_whole
    )
    source, calendar = read_events(
        request.path, request.timezone, days, request.during, margins, for_overrides=not is_whole
    )
    if request.years is None:
        _require_not_ended(request.path, calendar, now)
    remarks = list(later_term_warnings(days[0], now.date())) if is_whole and request.years is None else []
    remarks += event_remarks(
        source, calendar, margins, has_timezone=request.timezone is not None, has_name=is_whole
    )
    if is_whole:
        remarks += gap_remarks(calendar, now, has_years=request.years is not None)
    annotations = {**_source_annotations(source, calendar, margins), CALENDAR_DURING: request.during}
    try:
        _require_events(request.path, source, calendar)
        spec = spec_of_events(calendar, alone=is_whole)
        manifest = _manifest(TIME_BASED, request.metadata or {}, annotations, spec)
    except FivespotError as error:
        attach_remarks(error, remarks)
        raise
    return CalendarSchedule(
        manifest=manifest,
        comments=tuple(_event_comments(source, calendar, margins, is_whole=is_whole)),
        remarks=tuple(by_severity((*_end_warnings(manifest, now), *remarks))),
    )


def _require_events(path: Path, source: EventFile, calendar: EventCalendar) -> None:
    if source.events:
        return
    days = f"between {calendar.first} and {calendar.last}"
    if left_out := source.cancelled + source.names_without_length:
        names = ", ".join(left_out)
        raise FivespotError(
            f"each event of {path} {days} is cancelled or has no length: {names}; correct the file"
        )
    raise FivespotError(
        f"{path} has no event {days}; check {'--years' if source.names_outside_range else 'the file'}"
    )


def _require_not_ended(path: Path, calendar: EventCalendar, now: datetime) -> None:
    _, end = calendar.covered_interval()
    if end <= now:
        raise FivespotError(
            f"the last event of {path} was on {calendar.last}; export the calendar again, or to print "
            f"these past days, add --years {calendar.first}/{calendar.last}"
        )


def _event_comments(
    source: EventFile, calendar: EventCalendar, margins: Margins, *, is_whole: bool
) -> Iterator[str]:
    yield (
        f"{one_line(source.name)}, {calendar.first} to {calendar.last}, by the clock of {calendar.zone}; "
        f"{source.source}."
    )
    if source.cancelled:
        yield f"Cancelled, and left out: {', '.join(source.cancelled)}."
    # A margin gives these events a length, so they are left out only without margins.
    if source.names_without_length and not margins:
        yield f"Without length, and left out: {', '.join(source.names_without_length)}."
    if is_whole:
        otherwise = "closed" if calendar.is_open_during_events or calendar.is_timetable else "open"
        yield f"After the last day it is {otherwise} for good: renew it before, and look at what changed."
    else:
        yield f"Put it into the spec of a schedule of the zone {calendar.zone}."


def _instant(at: datetime | None) -> datetime:
    return datetime.now(UTC) if at is None else require_aware(at)


def _end_warnings(manifest: Mapping[str, Any], now: datetime) -> tuple[Remark, ...]:
    end = calendar_end(manifest)
    remark = end.warning(now) if end else None
    # The user has not written the field, and overrides lack it.
    return (attrs.evolve(remark, field=""),) if remark else ()


def _source_annotations(
    source: ExchangeCalendar | EventFile, calendar: SessionCalendar | EventCalendar, margins: Margins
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
