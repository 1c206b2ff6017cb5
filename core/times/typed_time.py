"""Times as people type them: `now`, `2026-03-02`, `2026-03-04T19:00+01:00`, `08:00`, `friday`, `1h30m`.

`parse_time` checks the text alone. `TypedTime.resolve` finds the instant, when the time zone of the schedule
is known. Errors are `InvalidSpec` with an empty field: the caller knows the flag.
"""

import re
from collections.abc import Collection
from datetime import UTC, date, datetime, time, timedelta, timezone, tzinfo
from typing import Final

import attrs

from fivespot.core.errors import InvalidSpec
from fivespot.core.texts.phrases import join_first_names
from fivespot.core.times.instant import require_aware
from fivespot.core.times.zones import DEFAULT_ZONE, canonical, zone

_WRITE_SPAN: Final = "write a duration in w, d, h, m and s, such as 90s, 1h30m or 7d"
_WRITE_TIME: Final = "write a time such as now, 08:00, friday, 2026-03-02, 2026-03-04T19:00+01:00 or 1h30m"
_UNITS: Final = {"w": 604_800, "d": 86_400, "h": 3600, "m": 60, "s": 1}
_UNIT_WORD: Final = re.compile(r"(?<=[0-9]) ?(week|day|hour|hr|minute|min|second|sec)s?(?![a-z])")
# A capital M could mean months, so units are lower case.
_SPAN: Final = re.compile(
    r"\+?" + "".join(rf"(?:([0-9]{{1,6}}(?:\.[0-9]{{1,6}})?){unit} ?)?" for unit in _UNITS)
)
_WEEKDAY_NAMES: Final = ("monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday")
_WEEKDAYS: Final = {
    name[:end]: number for number, name in enumerate(_WEEKDAY_NAMES) for end in (None, 5, 4, 3)
}
_NEAR_DAYS: Final = {"yesterday": -1, "today": 0, "tomorrow": 1}
_TIME: Final = re.compile(
    rf"""(?: (?P<word>{"|".join([*_WEEKDAYS, *_NEAR_DAYS])}) (?:,?[ ]|$) )?
    (?: (?P<date>\d{{4}}-\d\d-\d\d) (?:T(?=\d)|[ ]|(?!\d)) )?
    (?: (?P<hour>\d\d?) : (?P<minute>[0-5]\d)
        (?: : (?P<second>[0-5]\d|60) (?:\.(?P<fraction>\d{{1,9}}))? )? )?
    [ ]? (?P<zone> Z | UTC | [+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?
        | (?<=[ ]) (?:[a-z]+/[\w/+-]+ | [CEMP]ST\d[CEMP]DT) )?""",
    re.ASCII | re.IGNORECASE | re.VERBOSE,
)
_TWELVE_HOURS: Final = re.compile(r"(?<![^ ])(0?[1-9]|1[0-2])(:[0-9:]+)? ?([ap])m\b", re.IGNORECASE)
_DAY: Final = timedelta(days=1)


@attrs.frozen(kw_only=True)
class TypedTime:
    """A time whose instant may depend on the present and on a time zone.

    Attributes:
        text: the time as the user typed it.
        span: the distance from the present. If it is set, the other fields are not.
        day: a date, or the number of days after today. None for the next day that fits `weekday` and
            `time_of_day`.
        weekday: the day of the week that the text names; 0 is Monday.
        time_of_day: what the local clock shows, from 0 to 24 hours. None for the beginning of the day.
        zone: the offset or zone in the text.
    """

    text: str
    span: timedelta | None = None
    day: date | int | None = None
    weekday: int | None = None
    time_of_day: timedelta | None = None
    zone: tzinfo | None = None

    @property
    def needs_zone(self) -> bool:
        """Whether the instant depends on the time zone of a schedule."""
        return self.span is None and self.zone is None

    @property
    def lacks_date_or_zone(self) -> bool:
        """Whether `resolve` adds a date or a zone, so that the user should see the result."""
        return self.span is None and (self.zone is None or not isinstance(self.day, date))

    def resolve(
        self, now: datetime, zones: Collection[str] = (), *, after: datetime | None = None
    ) -> datetime:
        """Return the instant in UTC that the user's text means, such as `08:00`, `friday` or `1h30m`.

        Args:
            now: the present, for `now`, `today`, `tomorrow` and `yesterday`.
            zones: names of the schedules' time zones. Without any, UTC counts.
            after: the start for relative times; by default `now`. A duration is added to it, and `08:00` or
                `friday` means the first such time after it.

        Raises:
            InvalidSpec: zones disagree, the clock skips or repeats the time, or its year is not 1 to 9999.
        """
        return self._resolve(now, after or now, sorted(zones) or [DEFAULT_ZONE])

    def resolve_on_host(self, now: datetime) -> datetime:
        """Return the UTC instant that a typed time such as `08:00` means in this computer's zone.

        A zone in the text takes precedence.
        """
        return self._resolve(now, after=now, zones=())

    def _resolve(self, now: datetime, after: datetime, zones: Collection[str]) -> datetime:
        """A `place` of None, here and in the methods below, means the operating system's zone."""
        now = require_aware(now)
        after = require_aware(after)
        try:
            if self.span is not None:
                return now if self.text.lower() == "now" else after + self.span
            uses_schedule_zones = zones and not self.zone
            places = [zone(name) for name in zones] if uses_schedule_zones else [self.zone]
            instants = {self._instant_in_zone(place, now, after) for place in places}
        except OverflowError:
            raise InvalidSpec("", self.text, "it is outside the years 1 to 9999") from None
        if len(instants) > 1:
            # An old name such as CET cannot be typed.
            choices = " or ".join(f"'{self.text} {name}'" for name in sorted(set(map(canonical, zones))))
            remedy = (
                "it is ambiguous, "
                f"because the schedules have several time zones ({join_first_names(zones)}); "
                f"write {choices}"
            )
            raise InvalidSpec("", self.text, remedy)
        return instants.pop()

    def _instant_in_zone(self, place: tzinfo | None, now: datetime, after: datetime) -> datetime:
        day = self._date_in_zone(place, now, after)
        # The time under the UTC offsets before and after a clock change. They are equal at any other time.
        first, second = self._instants_by_fold(day, place)
        if first == second:
            return first
        is_repeated = first.astimezone(place).time() == second.astimezone(place).time()
        problem = (
            "is ambiguous: the clock shows it twice" if is_repeated else "does not exist: the clock skips it"
        )
        choices = " or ".join(at.astimezone(place).isoformat() for at in sorted((first, second)))
        raise InvalidSpec(
            "", self.text, f"in {place or 'the local zone'}, this time {problem}; write {choices}"
        )

    def _date_in_zone(self, place: tzinfo | None, now: datetime, after: datetime) -> date:
        if isinstance(self.day, date):
            return self.day
        if self.day is not None:  # a number of days, as for `tomorrow`
            return now.astimezone(place).date() + self.day * _DAY
        day = after.astimezone(place).date()
        while True:
            weekday_matches = self.weekday in (None, day.weekday())
            # A clock change may repeat the time on this day, so compare the later of its two instants.
            if weekday_matches and max(self._instants_by_fold(day, place)) > after:
                return day
            day += _DAY

    def _instants_by_fold(self, day: date, place: tzinfo | None) -> tuple[datetime, datetime]:
        """Return the local time on `day` as two UTC instants: with `fold=0` and with `fold=1` (PEP 495).

        They differ only if a clock change skips or repeats that time.
        """
        local = datetime.combine(day, time(), place) + (self.time_of_day or timedelta())
        # Without a time of day, the text means the start of the day. That is one instant, even if the clock
        # changes at midnight, so both results then have `fold=0`.
        second_fold = 0 if self.time_of_day is None else 1
        return local.astimezone(UTC), local.replace(fold=second_fold).astimezone(UTC)


def parse_span(text: str) -> timedelta:
    """Return the duration of a text such as `1h30m`, or raise InvalidSpec. A day has 24 hours."""
    span = _span_or_none(text.strip())
    if span is None:
        raise InvalidSpec("", text, _WRITE_SPAN)
    return span


def parse_seconds(text: str) -> float:
    """Return the seconds of a plain number, or of a duration (`parse_span`)."""
    try:
        return float(text)
    except ValueError:
        return parse_span(text).total_seconds()


def _span_or_none(text: str) -> timedelta | None:
    if text == "0":
        return timedelta()
    abbreviated = _UNIT_WORD.sub(lambda unit: unit[1][0], text)  # `2 hours` becomes `2h`
    match = _SPAN.fullmatch(abbreviated)
    if match is None or not any(match.groups()):
        return None
    parts = zip(match.groups(default="0"), _UNITS.values(), strict=True)
    return timedelta(seconds=sum(float(count) * unit_seconds for count, unit_seconds in parts))


def parse_time(text: str) -> TypedTime:
    """Read `now`, a duration (`-2h` is in the past), or a day, a time of day or both, with an optional zone.

    Raises:
        InvalidSpec: the text is none of these, or its date or zone does not exist.
    """
    text = " ".join(text.split())
    span = timedelta() if text.lower() == "now" else _span_or_none(text.removeprefix("-"))
    if span is not None:
        return TypedTime(text=text, span=-span if text.startswith("-") else span)
    match = _TIME.fullmatch(_TWELVE_HOURS.sub(_in_24_hours, text))
    if match is None or not any(match.group("word", "date", "hour")):
        raise InvalidSpec("", text, _WRITE_TIME)
    word = (match["word"] or "").lower()
    return TypedTime(
        text=text,
        day=_matched_date(match, word) if match["date"] else _NEAR_DAYS.get(word),
        weekday=_WEEKDAYS.get(word),
        time_of_day=_matched_time_of_day(match) if match["hour"] else None,
        zone=_matched_zone(match) if match["zone"] else None,
    )


def _in_24_hours(match: re.Match[str]) -> str:
    hour, minutes, half_of_day = match.groups()
    added_hours = 12 if half_of_day.lower() == "p" else 0
    return f"{int(hour) % 12 + added_hours}{minutes or ':00'}"


def _matched_date(match: re.Match[str], word: str) -> date:
    try:
        day = date.fromisoformat(match["date"])
    except ValueError:
        raise InvalidSpec("", match.string, "this date does not exist; write year-month-day") from None
    if word and _WEEKDAYS.get(word) != day.weekday():
        raise InvalidSpec(
            "", match.string, f"{day} is a {_WEEKDAY_NAMES[day.weekday()].title()}; leave out {word!r}"
        )
    return day


def _matched_time_of_day(match: re.Match[str]) -> timedelta:
    clock = timedelta(
        hours=int(match["hour"]),
        minutes=int(match["minute"]),
        seconds=int(match["second"] or 0),
        microseconds=int((match["fraction"] or "").ljust(6, "0")[:6]),
    )
    if clock >= _DAY + timedelta(seconds=1):  # 24:00:00 may have a fraction of a second
        raise InvalidSpec("", match.string, "write a time of day from 00:00 to 24:00")
    return clock


def _matched_zone(match: re.Match[str]) -> tzinfo:
    name = match["zone"]
    if name[0] in "+-":
        # An offset needs a time of day: in `2026-03-02-08:00`, the user hardly means `-08:00` as a zone.
        # A negative offset also needs a date, because `08:00-17:00` is probably a range of hours.
        if not match["hour"] or (name[0] == "-" and not match["date"]):
            raise InvalidSpec("", match.string, _WRITE_TIME)
        digits = name[1:].replace(":", "")
        offset = timedelta(hours=int(digits[:2]), minutes=int(digits[2:] or 0))
        return timezone(-offset if name[0] == "-" else offset)
    try:
        return UTC if name.upper() in ("Z", "UTC") else zone(name)
    except InvalidSpec as error:
        raise InvalidSpec("", match.string, error.remedy) from None
