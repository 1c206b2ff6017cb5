"""Compare the phases of machines on a cluster with a simulation of the same manifests."""

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta

import attrs

from fivespot.core.decision.phase import Phase
from fivespot.core.library.simulation.machine_story import MachineStory
from fivespot.core.library.simulation.results import Run
from fivespot.core.times.instant import add_clamped, format_instant


@attrs.frozen
class Deviation:
    """A machine was in another phase than in the simulation.

    Attributes:
        since: the first instant at which the deviation is certain.
        found: the phase that the machine had; None if it had none yet.
    """

    machine: str
    since: datetime
    expected: Phase
    found: Phase | None

    def __str__(self) -> str:
        found = self.found.value if self.found is not None else "without a phase"
        at = format_instant(self.since)
        return f"{self.machine} was {found} at {at}; its schedule says {self.expected.value}"


def deviations(
    run: Run,
    seen: Mapping[str, Sequence[tuple[datetime, Phase]]],
    *,
    settled: datetime,
    tolerance: timedelta,
) -> tuple[Deviation, ...]:
    """Return the first deviation of each machine; empty if all machines did what their schedules say.

    Args:
        run: the simulation.
        seen: the phases of each machine, `namespace/name`, with the instants at which they began, in order.
        settled: the instant from which phases are compared. Earlier ones may differ, because simulated
            machines have joined before the start, and real machines still have to join.
        tolerance: how much earlier or later than in the simulation a phase may begin.
    """
    first_deviations = (
        _first_deviation(story, seen.get(story.key, ()), settled, tolerance) for story in run.machines
    )
    return tuple(deviation for deviation in first_deviations if deviation is not None)


def _first_deviation(
    story: MachineStory, seen: Sequence[tuple[datetime, Phase]], settled: datetime, tolerance: timedelta
) -> Deviation | None:
    for interval in story.intervals:
        since = max(add_clamped(interval.start, tolerance), settled)
        until = add_clamped(interval.end, -tolerance)
        if since >= until:
            continue
        for at, phase in _phases_between(seen, since, until):
            if phase is not interval.phase:
                return Deviation(story.key, since=at, expected=interval.phase, found=phase)
    return None


def _phases_between(
    seen: Sequence[tuple[datetime, Phase]], start: datetime, end: datetime
) -> list[tuple[datetime, Phase | None]]:
    """Return the phase at `start`, None if none had begun, and each later one that begins before `end`."""
    before = [phase for at, phase in seen if at <= start]
    return [(start, before[-1] if before else None), *((at, phase) for at, phase in seen if start < at < end)]
