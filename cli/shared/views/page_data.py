"""The data that templates/page.js draws. It has names, times and messages, and no spec."""

import math
from collections.abc import Hashable, Iterator
from datetime import datetime
from typing import Any, Final

from fivespot.cli.shared.printing.words import format_hours_number, name_ranges
from fivespot.cli.shared.views.rules.activity import Activity, activity_of
from fivespot.cli.shared.views.rules.days import local_days, offsets
from fivespot.cli.shared.views.rules.overview import Overview
from fivespot.cli.shared.views.rules.timelines import ActivitySpan, Timeline
from fivespot.core.library.explanation import Explanation
from fivespot.core.texts.phrases import one_line


def style_of(activity: Activity) -> str:
    """Return the name of the activity's CSS class in page.css."""
    return activity.name.lower()


UNANSWERED: Final = "unanswered"
NAMES_OF_STYLES: Final = {style_of(each): each.value for each in Activity} | {UNANSWERED: "no answer"}
_TICKS: Final = 8
"""How many labels of the time axis fit on a phone."""
_LONGEST_TEXT: Final = 400


class PageData:
    """Encodes an overview as JSON for page.js, on an axis of whole days in `timezone`.

    A value that many groups have is stored once, in the list `shared`, and the groups refer to it by index.
    That keeps the file of a large fleet small.
    """

    def __init__(self, overview: Overview, timezone: str) -> None:
        self._overview = overview
        self._days = local_days(overview.start, overview.end, timezone)
        self._shared: dict[Hashable, int] = {}

    def seconds(self, at: datetime) -> int:
        """Return an instant's position on the page's time axis: seconds since its first local midnight."""
        return round((at - self._days[0].start).total_seconds())

    def as_json(self) -> dict[str, Any]:
        """Return the axis, and a row for each group. Times are seconds after `origin`."""
        overview = self._overview
        explanations = self._overview.explanations()
        groups = [
            self._group(group) | self._explanation(group, explanations.get(group))
            for group in overview.groups
        ]
        return {
            "origin": round(self._days[0].start.timestamp()),
            "length": self.seconds(self._days[-1].end),
            "start": self.seconds(overview.start),
            "end": self.seconds(overview.end),
            "ticks": list(self._ticks()),
            # The time zone's UTC offsets, so that the page can show local times.
            "offsets": [(self.seconds(at), offset.total_seconds()) for at, offset in offsets(self._days)],
            "activities": NAMES_OF_STYLES,
            "groups": groups,
            "shared": list(self._shared),
        }

    def _shared_index(self, value: Hashable) -> int:
        return self._shared.setdefault(value, len(self._shared))

    def _group(self, group: Timeline) -> dict[str, Any]:
        causes = {period.cause for period in group.periods}
        indexes = {cause: self._shared_index(one_line(cause, _LONGEST_TEXT)) for cause in sorted(causes)}
        return {
            "title": name_ranges(group.names, limit=2) or group.schedule,
            "namespace": group.namespace,
            "names": group.names,
            "ranges": name_ranges(group.names, limit=len(group.names)),
            "schedule": group.schedule,
            "hours": format_hours_number(group.hours),
            "periods": [self._period_index(period, indexes[period.cause]) for period in group.periods],
            "unanswered": [(self.seconds(start), self.seconds(end)) for start, end in group.unanswered],
        }

    def _period_index(self, period: ActivitySpan, cause: int) -> int:
        """Return the shared index of one bar of the timeline. `cause` is the shared index of its text."""
        length = self.seconds(period.end) - self.seconds(period.start)
        return self._shared_index((length, style_of(period.activity), cause))

    def _explanation(self, group: Timeline, explained: Explanation | None) -> dict[str, Any]:
        """Return the panel that a click on a row opens: why its machines are up or down.

        `explained` is about the row's first machine. In the result, `steps` has the rules by precedence, and
        `present` is the CSS class of the current state; None unless the page shows a live cluster.
        """
        if explained is None:
            return {"why": "No machine follows this schedule.", "steps": []}
        wanted = f"{'in' if explained.target.up else 'out of'} the cluster"
        if explained.node:
            wanted = f"{'lent' if explained.target.up else 'closed'} (Node {explained.node})"
        first_name = group.names[0]
        has_several = len(group.names) > 1
        subject = f"For example, {first_name}" if has_several else first_name
        lines = [f"{subject} should be {wanted}."]
        status = explained.stored
        live = self._overview.live
        if live and status.phase:
            phase = f"{status.phase} for {first_name}" if has_several else status.phase
            lines.append(f"The cluster reports {phase}: {explained.waiting}")
        # `waiting` says what the controller waits for. It may already quote the report about the Node.
        if live and explained.node_report not in explained.waiting:
            lines.append(explained.node_report)
        steps = (
            (step.decider.value, one_line(step.text, _LONGEST_TEXT), step.decider is explained.target.decider)
            for step in explained.steps
        )
        return {
            "why": "\n".join(one_line(line, _LONGEST_TEXT) for line in lines),
            "steps": [self._shared_index(step) for step in steps],
            "present": style_of(activity_of(status.phase, status.decided_by)) if live else None,
        }

    def _ticks(self) -> Iterator[tuple[int, int, str, str]]:
        """Yield the start, the end and the two labels of each column of the time axis."""
        days_per_tick = math.ceil(len(self._days) / _TICKS)
        for index in range(0, len(self._days), days_per_tick):
            days = self._days[index : index + days_per_tick]
            first = days[0].date
            labels = (f"{first:%a}", f"{first:%d %b}") if days_per_tick == 1 else ("from", f"{first:%d %b}")
            yield self.seconds(days[0].start), self.seconds(days[-1].end), *labels
