"""A compiled schedule: whether it is active at an instant, and until when; exact to the second in every zone.

Time is divided into ranges of constant UTC offset. Inside a range the engine works on local times, and at
each cut between ranges it reads the local clock again. It never converts a local time to UTC, so clock
changes need no special case: a skipped local time never occurs, and a repeated one counts twice.

Public methods take datetimes. Inside are ints: seconds since 1970-01-01T00:00:00Z, in half-open intervals.
"""

from collections.abc import Iterator, Mapping
from datetime import UTC, datetime, timedelta
from numbers import Real
from typing import Final

import attrs

from fivespot.core.public.arguments import require_type
from fivespot.core.schedule.line import Line
from fivespot.core.schedule.local_timeline import compile_local_timeline
from fivespot.core.schedule.offsets import OFFSET_SLACK_SECONDS, offsets
from fivespot.core.schedule.spec import ScheduleSpec, read_spec
from fivespot.core.times.instant import (
    FIRST_SECOND,
    LAST_SECOND,
    check_aware,
    from_unix_seconds,
    require_aware,
)

_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_SECOND: Final = timedelta(seconds=1)
_FIRST: Final = datetime.min.replace(tzinfo=UTC)
_LAST: Final = datetime.max.replace(tzinfo=UTC)
_FOR_EVER: Final = 1 << 62
_SECONDS: Final = "a number of seconds since 1970"


@attrs.frozen
class Interval:
    """A time in which the schedule is active: from `start` up to but without `end`, both in UTC."""

    start: datetime
    end: datetime


# Without slots, because the caches are no fields: they are not compared, copied or pickled.
@attrs.define(slots=False, unsafe_hash=True, on_setattr=attrs.setters.NO_OP)
class Schedule:
    """A compiled schedule: tells whether it is active at a time, and when that changes.

    It is immutable, except for a cache of the last answer.

    Times are aware datetimes of any zone; a naive one raises TypeError. Edges are whole seconds, so fractions
    are dropped. Results are UTC datetimes. Methods that end in `_s` take and return UTC seconds instead.
    """

    timezone: str
    _line: Line = attrs.field(repr=False)

    def __attrs_post_init__(self) -> None:
        self._offsets = offsets(self.timezone)
        # The last answer: (start, end, state, next transition or None), in seconds and as datetimes. Further
        # questions about this range need no search. Each tuple is replaced as a whole, so threads may share a
        # schedule.
        self._cached_range_s: tuple[int, int, bool, int | None] = (0, 0, False, None)
        self._cached_range: tuple[datetime, datetime, bool, datetime | None] = (_EPOCH, _EPOCH, False, None)

    def __reduce__(self) -> tuple[object, ...]:
        """Pickle and copy only the arguments of the constructor, without the caches."""
        return Schedule, (self.timezone, self._line)

    def active(self, at: datetime) -> bool:
        """Return whether the schedule is active at `at`."""
        if at.__class__ is not datetime or at.tzinfo is None:  # for speed, skip the check in the usual case
            check_aware(at)
        start, end, state, _ = self._cached_range
        if start <= at < end:
            return state
        _, _, state, _ = self._cache_range(at)
        return state

    def next_transition(self, at: datetime) -> datetime | None:
        """Return the first whole second after `at` with another answer; None if none up to the year 9999."""
        if at.__class__ is not datetime or at.tzinfo is None:  # for speed, skip the check in the usual case
            check_aware(at)
        start, end, _, transition = self._cached_range
        if start <= at < end:
            return transition
        _, _, _, transition = self._cache_range(at)
        return transition

    def prev_transition(self, at: datetime) -> datetime | None:
        """Return the last change of the answer at or before `at`; None if there is none since the year 1."""
        return _optional_instant(self.prev_transition_s(_clamped_seconds(at)))

    def next_open(self, at: datetime) -> datetime | None:
        """Return the first second after `at` at which the schedule becomes active, or None."""
        return self._next_transition_to(at, wanted=True)

    def next_close(self, at: datetime) -> datetime | None:
        """Return the first second after `at` at which the schedule stops being active, or None."""
        return self._next_transition_to(at, wanted=False)

    def intervals(self, start: datetime, end: datetime) -> Iterator[Interval]:
        """Return the active intervals in order, clipped to `start` and `end`; none if `end` is not later."""
        first = _clamped_seconds(start, "start")
        last = _clamped_seconds(end, "end")
        # Round the end up to a whole second, so that its fraction is included.
        if end - _EPOCH > last * _SECOND:
            last += 1
        return self._intervals(first, last, max(start, _FIRST), min(end, _LAST))

    def _intervals(self, first: int, last: int, start: datetime, end: datetime) -> Iterator[Interval]:
        """A generator of its own, so that `intervals` checks its arguments when it is called.

        `first` and `last` are `start` and `end`, rounded outwards to whole seconds.
        """
        for opens, closes in self.intervals_s(first, last):
            yield Interval(
                require_aware(start) if opens == first else from_unix_seconds(opens),
                require_aware(end) if closes == last else from_unix_seconds(closes),
            )

    def active_s(self, second: int) -> bool:
        """Return whether the schedule is active at `second`, in Unix time."""
        if second.__class__ is not int:  # for speed, skip the check in the usual case
            require_type("second", second, Real, _SECONDS)
        start, end, state, _ = self._cached_range_s
        if start <= second < end:
            return state
        _, _, state, _ = self._cache_range_s(second)
        return state

    def next_transition_s(self, second: int) -> int | None:
        """Return the first Unix second after `second` at which the schedule opens or closes, or None."""
        if second.__class__ is not int:  # for speed, skip the check in the usual case
            require_type("second", second, Real, _SECONDS)
        start, end, _, transition = self._cached_range_s
        if start <= second < end:
            return transition
        _, _, _, transition = self._cache_range_s(second)
        return transition

    def prev_transition_s(self, second: int) -> int | None:
        """Return the last Unix second up to `second` at which the schedule opened or closed, or None."""
        return self._last_change(second, state=self.active_s(second))

    def intervals_s(self, start: int, end: int) -> Iterator[tuple[int, int]]:
        """Yield the active intervals in `[start, end)` in order, clipped to it. Times are Unix seconds."""
        require_type("start", start, Real, _SECONDS)
        require_type("end", end, Real, _SECONDS)
        state = self.active_s(start)
        while start < end:
            transition = self._next_change(start, state=state)
            stop = end if transition is None else min(transition, end)
            if state:
                yield start, stop
            start = stop
            state = not state

    def _next_transition_to(self, at: datetime, *, wanted: bool) -> datetime | None:
        second = _clamped_seconds(at)
        transition = self.next_transition_s(second)
        if transition is not None and self.active_s(second) == wanted:
            # The answer is `wanted` already, so skip the transition that ends this answer.
            transition = self.next_transition_s(transition)
        return _optional_instant(transition)

    def _cache_range(self, at: datetime) -> tuple[datetime, datetime, bool, datetime | None]:
        second = _clamped_seconds(at)
        start_s, end_s, state, transition_s = self._cached_range_s
        if not start_s <= second < end_s:
            start_s, _, state, transition_s = self._cache_range_s(second)
        transition = _optional_instant(transition_s)
        start = _FIRST if start_s < FIRST_SECOND else from_unix_seconds(start_s)
        end = _LAST if transition is None else transition
        self._cached_range = (start, end, state, transition)
        return self._cached_range

    def _cache_range_s(self, second: int) -> tuple[int, int, bool, int | None]:
        offset_start, _, offset = self._offsets.at(second)
        state = self._line.state(second + offset)
        # The range starts at the last opening or closing, but not before the last clock change: a shorter
        # range is still correct, and saves the search through earlier UTC offsets.
        last_edge = self._line.before(second + offset)
        start = offset_start if last_edge is None else max(offset_start, last_edge - offset)
        transition = self._next_change(second, state=state)
        self._cached_range_s = (start, _FOR_EVER if transition is None else transition, state, transition)
        return self._cached_range_s

    def _next_change(self, second: int, *, state: bool) -> int | None:
        """Return the first second after `second` whose answer is not `state`, the answer at `second`."""
        line = self._line
        while second <= LAST_SECOND:
            _, offset_end, offset = self._offsets.at(second)
            local = second + offset
            if line.state(local) != state:
                return second  # a clock change has changed the answer
            next_edge = line.after(local)
            if next_edge is not None and next_edge - offset < offset_end:
                return next_edge - offset if next_edge - offset <= LAST_SECOND else None
            # This range has no further edge, but a clock change near an edge can change the answer.
            last_edge = line.before(local)
            if last_edge is not None and last_edge > local - OFFSET_SLACK_SECONDS:
                second = offset_end  # the next range may set the clock back before `last_edge`
            elif next_edge is None:
                return None
            else:
                # Skip the ranges that are far from `next_edge`.
                second = max(offset_end, next_edge - OFFSET_SLACK_SECONDS)
        return None

    def _last_change(self, second: int, *, state: bool) -> int | None:
        """Return the second since which the answer has been `state`, the answer at `second`."""
        line = self._line
        while second > FIRST_SECOND:
            offset_start, _, offset = self._offsets.at(second)
            local = second + offset
            if line.state(local) != state:
                return second + 1  # a clock change right after `second` has changed the answer
            last_edge = line.before(local)
            if last_edge is not None and last_edge - offset > offset_start:
                return last_edge - offset if last_edge - offset > FIRST_SECOND else None
            # This range has no earlier edge, but a clock change near an edge can change the answer.
            next_edge = line.after(local)
            if next_edge is not None and next_edge < local + OFFSET_SLACK_SECONDS:
                second = offset_start - 1  # in the previous range, the clock may have been past `next_edge`
            elif last_edge is None:
                return None
            else:
                # Skip the ranges that are far from `last_edge`.
                second = min(offset_start - 1, last_edge + OFFSET_SLACK_SECONDS)
        return None


def compile_schedule(kind: str, spec: object) -> Schedule:
    """Return the schedule that a manifest's `spec` describes.

    Args:
        kind: `TimeBasedSpotSchedule` or `CapitalMarketsSchedule`.
        spec: the mapping that a YAML or JSON reader returned.

    Raises:
        InvalidSpec: `kind` or `spec` is refused.
        TypeError: an argument of the wrong type.
    """
    require_type("kind", kind, str, "a str")
    require_type("spec", spec, Mapping, "a mapping")
    return read_schedule(kind, spec)


def read_schedule(kind: str, spec: object) -> Schedule:
    """Compile the spec of a user's object. InvalidSpec is the only error, whatever `spec` is."""
    return schedule_of(read_spec(kind, spec))


def schedule_of(spec: ScheduleSpec) -> Schedule:
    """Compile a spec that `read_spec` has checked."""
    return Schedule(spec.timezone, compile_local_timeline(spec))


def _clamped_seconds(at: datetime, name: str = "at") -> int:
    # Unlike instant.seconds, do not convert to UTC first: within a day of the ends of the range, other zones
    # have datetimes that UTC cannot express. They count as the nearest one that it can.
    check_aware(at, name)
    return min(max((at - _EPOCH) // _SECOND, FIRST_SECOND), LAST_SECOND)


def _optional_instant(second: int | None) -> datetime | None:
    return None if second is None else from_unix_seconds(second)
