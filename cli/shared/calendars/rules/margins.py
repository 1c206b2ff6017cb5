"""Time before and after sessions or events, and the schedule that is open while an exchange is closed."""

from datetime import date, timedelta
from typing import Final

import attrs

from fivespot.cli.shared.calendars.rules.sessions import SessionCalendar
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.intervals import Interval, clipped, days, gaps, interval_of_days, merged

MAX_SESSION_REACH: Final = timedelta(days=2)
"""How far from its day a session with its margins can reach."""
_DAY: Final = timedelta(days=1)
_WEEK: Final = timedelta(weeks=1)
_MINUTE: Final = timedelta(minutes=1)


@attrs.frozen
class Margins:
    """How much earlier each session or event begins, and how much later it ends.

    Raises:
        InvalidSpec: a margin has seconds, or is longer than a day.
    """

    before: timedelta = timedelta()
    after: timedelta = timedelta()

    def __attrs_post_init__(self) -> None:
        for name, length in attrs.asdict(self).items():
            if length % _MINUTE or not timedelta() <= length <= _DAY:
                raise InvalidSpec(name, str(length), "write whole minutes, at most 24h")

    def __bool__(self) -> bool:
        return bool(self.before or self.after)

    def __str__(self) -> str:
        return f"{self.before // _MINUTE}m/{self.after // _MINUTE}m"

    def around(self, interval: Interval) -> Interval:
        """Return the interval, extended by the margins at both ends."""
        return interval[0] - self.before, interval[1] + self.after


def around_sessions(calendar: SessionCalendar, margins: Margins, *, active: bool) -> SessionCalendar:
    """Return a calendar that is open during an exchange's sessions, each extended by the margins.

    If `active` is false, return the opposite: a calendar that is open at all other times.

    Raises:
        InvalidSpec: the resulting calendar would never be open.
    """
    if active and not margins:
        return calendar
    zone = calendar.zone
    sessions = _sessions_with_adjacent_days(calendar)
    open_by_day = {}
    for day in days(calendar.first, calendar.last):
        nearby_sessions = (
            session
            for other in days(day - MAX_SESSION_REACH, day + MAX_SESSION_REACH)
            for session in sessions.get(other, ())
        )
        whole_day = interval_of_days(day, day, zone)
        with_margins = clipped(merged(map(margins.around, nearby_sessions)), *whole_day)
        opens = with_margins if active else gaps(with_margins, *whole_day)
        if opens:
            open_by_day[day] = tuple(opens)
    if not open_by_day:
        remedy = "the sessions and their margins leave no time; take shorter margins, or another exchange"
        raise InvalidSpec("during", "closed", remedy)
    return attrs.evolve(calendar, sessions=open_by_day)


def _sessions_with_adjacent_days(calendar: SessionCalendar) -> dict[date, tuple[Interval, ...]]:
    """Return the calendar's sessions by day, also for the day before its first and the day after its last.

    The margins of those two days may reach into the calendar. If the sessions of such a day are unknown,
    assume those of the nearest same weekday in the calendar.
    """
    sessions = dict(calendar.sessions)

    def assume_like(day: date, model_day: date) -> None:
        shift = day - model_day
        moved = tuple((start + shift, end + shift) for start, end in sessions.get(model_day, ()))
        sessions.setdefault(day, moved)

    day_before = calendar.first - _DAY
    day_after = calendar.last + _DAY
    assume_like(day_before, model_day=day_before + _WEEK)
    assume_like(day_after, model_day=day_after - _WEEK)
    return sessions
