"""Simulate a fleet, and return its changes, timelines and hours."""

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import Final

import attrs

from fivespot.core.decision.phase import Phase
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.errors import InvalidSpec
from fivespot.core.fleet import Fleet, Machine, Problem
from fivespot.core.instant import format_instant, require_aware
from fivespot.core.simulation.delays import Delays
from fivespot.core.simulation.grouping import MachineGroup, group_machines
from fivespot.core.simulation.history import Change, GivenNotice, History
from fivespot.core.simulation.script.events import ScriptEvent, Verb
from fivespot.core.simulation.script.reading import read_script
from fivespot.core.simulation.unknown_answers import unknown_answers
from fivespot.core.simulation.world import World

MAX_LENGTH: Final = timedelta(days=3660)
"""Of a simulation: ten years."""
_HOUR = timedelta(hours=1)


@attrs.frozen(kw_only=True)
class PhaseInterval:
    """A machine is in one phase from `start` up to, but without, `end` (both UTC)."""

    start: datetime
    end: datetime
    phase: Phase
    cause: str
    verdict: str


@attrs.frozen(kw_only=True)
class AnswerInterval:
    """A provider gives one answer from `start` up to, but without, `end`. None: the answer cannot be read."""

    start: datetime
    end: datetime
    active: bool | None


@attrs.frozen(kw_only=True)
class MachineStory:
    """The simulated history of one machine.

    Machines that differ only in their names share one stored history. Each computes its own changes from it at every
    access.
    """

    namespace: str
    name: str
    provider: tuple[str, str, str] | None
    _group: MachineGroup | None = None
    _history: History | None = None
    # The deprecated arguments `changes=` and `intervals=` replace the history.
    _changes: tuple[Change, ...] | None = None
    _intervals: tuple[PhaseInterval, ...] | None = None
    end: datetime = attrs.field()

    @end.default
    def _end_of_intervals(self) -> datetime:
        return self._intervals[-1].end if self._intervals else datetime.min.replace(tzinfo=UTC)

    @property
    def changes(self) -> tuple[Change, ...]:
        """Every change of phase, in order of time."""
        if self._changes is not None or self._group is None or self._history is None:
            return self._changes or ()
        key, with_name = f"{self.namespace}/{self.name}", self._group.with_name
        return tuple(
            attrs.evolve(change, cause=with_name(self.name, change.cause))
            for change in self._history.changes(key, self.end)
        )

    @property
    def intervals(self) -> tuple[PhaseInterval, ...]:
        """The phases in order, without those of zero length."""
        return _phases(self.changes, self.end) if self._intervals is None else self._intervals

    @property
    def notices(self) -> tuple[GivenNotice, ...]:
        """Each time that the Node got the taint of `spec.notice`."""
        return tuple(self._history.notices) if self._history is not None else ()

    @property
    def hours_active(self) -> float:
        """Hours in phase Active."""
        return self._totals()[0]

    @property
    def transitions(self) -> int:
        """The number of phase changes, without the phase at the start."""
        return self._totals()[1]

    @property
    def representative(self) -> "MachineStory":
        """The story of all machines with this history. If there are several, its name is a placeholder for theirs."""
        return attrs.evolve(self, name=self._group.representative.view.metadata.name) if self._group else self

    def _totals(self) -> tuple[float, int]:
        own = self._changes is not None or self._intervals is not None
        known = {} if own or self._history is None else self._history.totals
        if self.end not in known:
            spans = (i.end - i.start for i in self.intervals if i.phase is Phase.ACTIVE)
            known[self.end] = sum(spans, timedelta()) / _HOUR, max(0, len(self.changes) - 1)
        return known[self.end]


@attrs.frozen(kw_only=True)
class ProviderStory:
    """What one provider answered."""

    kind: str
    namespace: str
    name: str
    timezone: str
    intervals: tuple[AnswerInterval, ...]


@attrs.frozen(kw_only=True)
class Run:
    """The outcome of a simulation over the half-open range from `start` to `end`.

    Attributes:
        warnings: a sentence for each provider that is missing, or whose answer cannot be computed.
        script: the events of the script, in order of time.
    """

    start: datetime
    end: datetime
    machines: tuple[MachineStory, ...]
    providers: tuple[ProviderStory, ...]
    problems: tuple[Problem, ...] = ()
    warnings: tuple[str, ...] = ()
    script: tuple[ScriptEvent, ...] = ()

    @property
    def groups(self) -> tuple[tuple[MachineStory, ...], ...]:
        """The machines, grouped by the history that they share."""
        found: dict[tuple[str, str], list[MachineStory]] = {}
        for story in self.machines:
            found.setdefault((story.namespace, story.representative.name), []).append(story)
        return tuple(map(tuple, found.values()))

    @property
    def changes(self) -> tuple[Change, ...]:
        """Every phase change of every machine, in order of time."""
        found = [change for machine in self.machines for change in machine.changes]
        return tuple(sorted(found, key=lambda change: (change.at, change.machine)))

    def timeline(self, machine: str) -> tuple[PhaseInterval, ...]:
        """Return the phases of one machine, named `namespace/name`.

        Raises:
            KeyError: the fleet has no such machine.
        """
        for story in self.machines:
            if f"{story.namespace}/{story.name}" == machine:
                return story.intervals
        known = ", ".join(f"{story.namespace}/{story.name}" for story in self.machines)
        message = f"no machine {machine!r}; there are {known or 'none'}"
        raise KeyError(message)


def simulate(
    fleet: Fleet,
    *,
    start: datetime,
    end: datetime,
    policy: Policy = DEFAULT_POLICY,
    delays: Delays | None = None,
    script: Sequence[object] = (),
    pace: Delays | None = None,
) -> Run:
    """Run a fleet from `start` up to, but without, `end`, in virtual time.

    Args:
        fleet: machines and providers; the run begins with their stored status.
        start: aware instant, where the run begins.
        end: aware instant, where it ends, not included.
        policy: the operator's bounds.
        delays: how long hosts take to start and stop.
        script: events such as `{"at": "tuesday 22:00", "reclaim": "desk-7"}`; see docs/simulating.md.
        pace: deprecated name of `delays`.

    Raises:
        TypeError: a naive datetime.
        InvalidSpec: `end` is not after `start` or more than ten years after it, or `script` is refused.
    """
    start, end = require_aware(start), require_aware(end)
    if end <= start:
        raise InvalidSpec("end", format_instant(end), f"it must be after the start, {format_instant(start)}")
    if end - start > MAX_LENGTH:
        raise InvalidSpec("end", format_instant(end), f"simulate at most {MAX_LENGTH.days} days (ten years)")
    events = read_script(script or (), fleet, start)
    alone = {event.machine for event in events if event.machine}
    groups = group_machines(fleet.machines, alone)
    lived = attrs.evolve(fleet, machines=tuple(group.representative for group in groups))
    world = World.of(lived, start, policy=policy, delays=delays or pace)
    world.run(end, events)
    late = [
        attrs.evolve(it, ignored="the simulation ends before it")
        for it in events
        if it.at >= end and it.verb is not Verb.READABLE
    ]
    # An edit may refer to another provider.
    edited = Fleet(
        machines=tuple(
            Machine(view=world.places[it.key].fake.machine) if it.key in alone else it
            for it in fleet.machines
        ),
        providers=tuple(it.provider for it in world.providers.values()),
    )
    answered = {it.target for it in world.played if it.verb is Verb.ANSWER}
    warnings = unknown_answers(fleet, answered) + (unknown_answers(edited, answered) if events else ())
    stories = [
        MachineStory(
            namespace=member.view.metadata.namespace,
            name=member.view.metadata.name,
            provider=member.provider_key,
            end=end,
            group=group,
            history=world.places[group.representative.key].history,
        )
        for group in groups
        for member in group.members
    ]
    return Run(
        start=start,
        end=end,
        machines=tuple(sorted(stories, key=lambda story: (story.namespace, story.name))),
        providers=tuple(
            ProviderStory(
                kind=kind,
                namespace=namespace,
                name=name,
                timezone=world.providers.timezone((kind, namespace, name)),
                intervals=_answers(answering.flips, end),
            )
            for (kind, namespace, name), answering in sorted(world.providers.items(), key=_place)
        ),
        problems=fleet.problems,
        warnings=tuple(dict.fromkeys(warnings)),
        script=(*world.played, *late),
    )


def _place(entry: tuple[tuple[str, str, str], object]) -> tuple[str, str, str]:
    kind, namespace, name = entry[0]
    return namespace, name, kind


def _phases(changes: Sequence[Change], end: datetime) -> tuple[PhaseInterval, ...]:
    """Return the intervals between changes, without those of zero length."""
    ends = [*(change.at for change in changes[1:]), end]
    return tuple(
        PhaseInterval(
            start=change.at, end=until, phase=change.after, cause=change.cause, verdict=change.verdict
        )
        for change, until in zip(changes, ends, strict=False)
        if change.after is not None and until > change.at
    )


def _answers(flips: Sequence[tuple[datetime, bool | None]], end: datetime) -> tuple[AnswerInterval, ...]:
    ends = [*(at for at, _ in flips[1:]), end]
    return tuple(
        AnswerInterval(start=at, end=until, active=active)
        for (at, active), until in zip(flips, ends, strict=False)
        if until > at
    )
