"""A line with special dates: holidays, overrides, early closes, validity.

Time is a sequence of spans of dates, each of which follows one week. The segments of a date reach at most one
day beyond its midnights. So a span equals the line of its week, except within one day of its ends. Only the
days around the ends, the borders, are built from single dates. A search goes from span to span, so it ends
however far apart the special dates are.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from typing import Final

from attrs import frozen

from fivespot.core.schedule.dates import weekday
from fivespot.core.schedule.line import DAY_SECONDS, edges_of
from fivespot.core.schedule.week import Week

EARLIEST_DAY: Final = -(10**12)
"""A day number before every date."""

_REACH_DAYS = 1
"""Days that the segments of a date may reach beyond its midnights."""

_MAX_BORDER_DAYS = 32
"""Days that one border has at most."""


@frozen
class Span:
    """The dates from `first` up to the next span. They follow `week`."""

    first: int
    week: Week


@frozen
class Border:
    """The precomputed days around the boundary of two spans.

    `edges` are the changes of state strictly inside these days. `is_active_at_start` is the state before the
    first edge.
    """

    edges: tuple[int, ...]
    is_active_at_start: bool

    def state(self, local: int) -> bool:
        """Return whether the schedule is active at `local`, in seconds of the local clock since 1970.

        `local` must be within the few days that this object covers. Each edge flips the `is_active_at_start`
        state.
        """
        return self.is_active_at_start ^ (bisect_right(self.edges, local) % 2 == 1)

    def after(self, local: int) -> int | None:
        """Return the first local second after `local` at which the schedule opens or closes.

        Return None if there is none within the few days that this object covers.
        """
        index = bisect_right(self.edges, local)
        return self.edges[index] if index < len(self.edges) else None

    def before(self, local: int) -> int | None:
        """Return the last local second up to `local` at which the schedule opens or closes.

        Return None if there is none within the few days that this object covers.
        """
        index = bisect_right(self.edges, local)
        return self.edges[index - 1] if index else None


class Dated:
    """The Line of a schedule with special dates, stored as a sequence of weeks and borders.

    Piece `i` covers the local times from `starts[i]` up to `starts[i + 1]`. The spans ascend from
    `EARLIEST_DAY`, so the first piece has no beginning. A border is built when a search first reaches it, and
    then cached.
    """

    __slots__ = ("_first_days", "_pieces", "_spans", "_starts")

    def __init__(self, spans: Sequence[Span]) -> None:
        """Divide time into pieces, so that a schedule with holidays or overrides can be searched quickly.

        Each of the ascending `spans` is a run of dates with the same weekly windows. There are two kinds of
        piece:

        * A `Week` covers a span's inner days: all days but its first and its last.
        * A `Border` covers days between two `Week` pieces, where a window may cross midnight from one span
          into the next. It is stored as None until a search needs it.
        """
        self._spans = tuple(spans)
        self._first_days = tuple(span.first for span in spans)
        self._starts: list[int] = []
        self._pieces: list[Week | Border | None] = []
        for span, next_first_day in zip(spans, [*self._first_days[1:], None], strict=True):
            has_inner_days = next_first_day is None or next_first_day - span.first > _REACH_DAYS * 2
            if not has_inner_days:
                continue  # the whole span is part of the preceding border
            first_inner_day = span.first + 1
            self._split_long_border(first_inner_day)  # the preceding border ends on this day
            self._append_piece(first_inner_day, span.week)
            if next_first_day is not None:
                last_day = next_first_day - 1
                self._append_piece(last_day, piece=None)  # a border

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Dated) and self._spans == other._spans

    def __hash__(self) -> int:
        return hash(self._spans)

    def __reduce__(self) -> tuple[object, ...]:
        """Pickle and copy only the arguments of the constructor, without the cache."""
        return Dated, (self._spans,)

    def state(self, local: int) -> bool:
        """Return whether the schedule is active at `local`, in seconds of the local clock since 1970."""
        return self._piece(bisect_right(self._starts, local) - 1).state(local)

    def after(self, local: int) -> int | None:
        """Return the first local second after `local` at which the schedule opens or closes, or None.

        Time is divided into pieces with different rules, such as the weeks between two holidays. The search
        goes forward piece by piece. The state may also change exactly where a piece starts.
        """
        index = bisect_right(self._starts, local) - 1
        piece = self._piece(index)
        state = piece.state(local)
        while True:
            edge = piece.after(local)
            index += 1
            if index == len(self._pieces):
                return edge
            start = self._starts[index]
            if edge is not None and edge < start:
                return edge
            piece = self._piece(index)
            if piece.state(start) != state:
                return start
            local = start

    def before(self, local: int) -> int | None:
        """Return the last local second up to `local` at which the schedule opens or closes, or None.

        Time is divided into pieces with different rules, such as the weeks between two holidays. The search
        goes back piece by piece. The state may also change exactly where a piece starts.
        """
        index = bisect_right(self._starts, local) - 1
        piece = self._piece(index)
        state = piece.state(local)
        while True:
            edge = piece.before(local)
            if index == 0:
                return edge
            start = self._starts[index]
            # Ignore an edge exactly at `start`: the previous piece decides whether the state changes there.
            if edge is not None and edge > start:
                return edge
            index -= 1
            piece = self._piece(index)
            if piece.state(start - 1) != state:
                return start
            local = start - 1

    def _append_piece(self, day: int, piece: Week | None) -> None:
        """Append a piece that starts on `day`, in days since 1970. None is a border that is not built yet."""
        self._starts.append(day * DAY_SECONDS)
        self._pieces.append(piece)

    def _split_long_border(self, end: int) -> None:
        """Split the last piece of the timeline, which ends at the day `end`, if it is a long border.

        A border (None) is a run of days around special dates. It is computed day by day at its first use, so
        a long one would be slow.
        """
        if self._pieces and self._pieces[-1] is None:
            for day in range(self._starts[-1] // DAY_SECONDS + _MAX_BORDER_DAYS, end, _MAX_BORDER_DAYS):
                self._append_piece(day, None)

    def _piece(self, index: int) -> Week | Border:
        """Return the piece of the timeline with this index: a weekly pattern, or a border.

        A border has the days around special dates, such as holidays. It is computed at its first use, and
        kept.
        """
        piece = self._pieces[index]
        if piece is None:
            first_day = self._starts[index] // DAY_SECONDS
            end_day = self._starts[index + 1] // DAY_SECONDS
            piece = self._build_border(first_day, end_day)
            self._pieces[index] = piece
        return piece

    def _build_border(self, first: int, end: int) -> Border:
        """Compute when the schedule opens and closes from the day `first` up to `end`, in days since 1970.

        This is for days around special dates, where no single weekly pattern applies. The neighbouring days
        are read too, because their windows may cross midnight.
        """
        edges = edges_of(self._segments(first - _REACH_DAYS, end + _REACH_DAYS))
        inside = tuple(edge for edge in edges if first * DAY_SECONDS < edge < end * DAY_SECONDS)
        # The edges open and close in turn, so the schedule is open after an odd number of them.
        return Border(inside, is_active_at_start=bisect_right(edges, first * DAY_SECONDS) % 2 == 1)

    def _segments(self, first: int, end: int) -> Iterator[tuple[int, int]]:
        """Yield start and end, in local seconds, of each window of the days from `first` up to `end`.

        Days count from 1970. Each has the windows of the weekly pattern that applies on its date.
        """
        for day in range(first, end):
            week = self._spans[bisect_right(self._first_days, day) - 1].week
            for start, stop in week.days[weekday(day)]:
                yield day * DAY_SECONDS + start, day * DAY_SECONDS + stop
