"""Compare two fleets: the machines that would leave or join at once, and the hours that are gained and lost."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any, Final

import attrs

from fivespot.core.explanation import verdicts
from fivespot.core.fleet import Fleet
from fivespot.core.simulation.delays import Delays
from fivespot.core.simulation.run import simulate
from fivespot.core.simulation.unknown_answers import unknown_answers
from fivespot.core.views.activity import Activity
from fivespot.core.views.applying import provider_spec
from fivespot.core.views.days import Day, local_days
from fivespot.core.views.representatives import representatives
from fivespot.core.views.right_now import Explained, held_answers, joining, leaving, with_answers
from fivespot.core.views.spans import Span, hours_of, union, within, without
from fivespot.core.views.timelines import Timeline, machine_hours, main_zone, timelines

_NO_DELAYS: Final = Delays(provision=timedelta(), join=timedelta(), remove=timedelta())
"""With these, the times of a difference are the times in the schedules."""


@attrs.frozen(kw_only=True)
class Shift:
    """The time that each of some machines gains and loses."""

    machines: tuple[str, ...]
    gained: tuple[Span, ...]
    lost: tuple[Span, ...]


@attrs.frozen(kw_only=True)
class ChangedDay:
    """The machine-hours that a day gains and loses, and when at least one machine does so."""

    day: Day
    machines: int
    hours_gained: float
    hours_lost: float
    gained: tuple[Span, ...]
    lost: tuple[Span, ...]


@attrs.frozen(kw_only=True)
class Difference:
    """What changes if the new fleet replaces the old one at `start`. Machines are `namespace/name`.

    Attributes:
        timezone: of the days.
        leaving, joining: the machines that do so at `start`, each with the reason.
        added, removed: the machines that only one fleet has.
        edited: `Kind namespace/name` of the objects in both fleets whose specs differ, with or without an effect.
        warnings: about the providers of the new fleet that are missing, or whose answers cannot be computed.
    """

    start: datetime
    end: datetime
    timezone: str
    leaving: Mapping[str, str]
    joining: Mapping[str, str]
    added: tuple[str, ...]
    removed: tuple[str, ...]
    edited: tuple[str, ...]
    warnings: tuple[str, ...]
    hours_before: float
    hours_after: float
    shifts: tuple[Shift, ...]
    days: tuple[ChangedDay, ...]

    @property
    def hours_gained(self) -> float:
        """Machine-hours that only the new fleet lends."""
        return sum((day.hours_gained for day in self.days), 0.0)

    @property
    def hours_lost(self) -> float:
        """Machine-hours that only the old fleet lends."""
        return sum((day.hours_lost for day in self.days), 0.0)

    @property
    def differs(self) -> bool:
        """Whether a machine is added, removed, or lent at other times."""
        return any((self.leaving, self.joining, self.added, self.removed, self.shifts))


def compare(
    old: Fleet, new: Fleet, start: datetime, end: datetime, timezone: str | None = None
) -> Difference:
    """Simulate both fleets. The default zone is that of most machines that change."""
    before, was = _outcome(old, start, end)
    after, will_be = _outcome(new, start, end)
    if held := held_answers(was, will_be):
        after, will_be = _outcome(with_answers(new, held), start, end)
    pairs: dict[tuple[Timeline | None, Timeline | None], list[str]] = {}
    for key in sorted(before.keys() | after.keys()):
        pairs.setdefault((before.get(key), after.get(key)), []).append(key)
    shifts = {pair: shift for pair, keys in pairs.items() if (shift := _shift(*pair, keys))}
    timezone = timezone or main_zone(each for pair in shifts or pairs for each in pair if each is not None)
    return Difference(
        start=start,
        end=end,
        timezone=timezone,
        leaving=leaving(was, will_be),
        joining=joining(was, will_be),
        added=tuple(sorted(after.keys() - before.keys())),
        removed=tuple(sorted(before.keys() - after.keys())),
        edited=_edited(old, new),
        warnings=unknown_answers(new),
        hours_before=machine_hours(dict.fromkeys(before.values())),
        hours_after=machine_hours(dict.fromkeys(after.values())),
        shifts=tuple(shifts.values()),
        days=tuple(_changed_days(list(shifts.values()), local_days(start, end, timezone))),
    )


def _outcome(fleet: Fleet, start: datetime, end: datetime) -> tuple[dict[str, Timeline], Explained]:
    """Return the timeline of each machine, and whether and why it is wanted at `start`."""
    few, represented = representatives(fleet)
    groups = timelines(simulate(few, start=start, end=end, delays=_NO_DELAYS), represented)
    wanted = {
        f"{found.machine.partition('/')[0]}/{name}": found
        for found in verdicts(few, start)
        for name in represented[found.machine]
    }
    return {key: group for group in groups for key in group.machines}, dict(sorted(wanted.items()))


def _shift(before: Timeline | None, after: Timeline | None, machines: Sequence[str]) -> Shift | None:
    old, new = (each.spans(Activity.LENT) if each is not None else () for each in (before, after))
    if old == new:
        return None
    return Shift(machines=tuple(machines), gained=tuple(without(new, old)), lost=tuple(without(old, new)))


def _changed_days(shifts: Sequence[Shift], days: Sequence[Day]) -> Iterator[ChangedDay]:
    for day in days:
        parts = [
            (
                len(each.machines),
                [*within(each.gained, day.start, day.end)],
                [*within(each.lost, day.start, day.end)],
            )
            for each in shifts
        ]
        if machines := sum(count for count, gained, lost in parts if gained or lost):
            yield ChangedDay(
                day=day,
                machines=machines,
                hours_gained=sum(count * hours_of(gained) for count, gained, _ in parts),
                hours_lost=sum(count * hours_of(lost) for count, _, lost in parts),
                gained=union(span for _, gained, _ in parts for span in gained),
                lost=union(span for _, _, lost in parts for span in lost),
            )


def _edited(old: Fleet, new: Fleet) -> tuple[str, ...]:
    before, after = _specs(old), _specs(new)
    return tuple(sorted(label for label, spec in after.items() if before.get(label, spec) != spec))


def _specs(fleet: Fleet) -> dict[str, Any]:
    machines = {f"ScheduledMachine {each.key}": each.view.spec for each in fleet.machines}
    return machines | {each.label: provider_spec(each) for each in fleet.providers}
