"""Simulate a fleet, and return its changes, timelines and hours."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

import attrs

from fivespot.core.decision.phase import Phase
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.errors import InvalidSpec, plain
from fivespot.core.fleet import Fleet, Problem
from fivespot.core.instant import format_instant, require_aware
from fivespot.core.simulation.delays import Delays
from fivespot.core.simulation.grouping import MachineGroup, group_machines
from fivespot.core.simulation.history import Change, GivenNotice, History
from fivespot.core.simulation.world import World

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
        spans = (i.end - i.start for i in self.intervals if i.phase is Phase.ACTIVE)
        return sum(spans, timedelta()) / _HOUR

    @property
    def transitions(self) -> int:
        """The number of phase changes, without the phase at the start."""
        return max(0, len(self.changes) - 1)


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
    """The outcome of a simulation over the half-open range from `start` to `end`."""

    start: datetime
    end: datetime
    machines: tuple[MachineStory, ...]
    providers: tuple[ProviderStory, ...]
    problems: tuple[Problem, ...] = ()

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
        script: reserved; it must be empty.
        pace: deprecated name of `delays`.

    Raises:
        TypeError: a naive datetime.
        InvalidSpec: `end` is not after `start`, or `script` is not empty.
    """
    start, end = require_aware(start), require_aware(end)
    if end <= start:
        raise InvalidSpec("end", format_instant(end), f"it must be after the start, {format_instant(start)}")
    if script:
        raise InvalidSpec("script", script, "this version runs no scripts; leave it empty")
    groups = group_machines(fleet.machines)
    lived = attrs.evolve(fleet, machines=tuple(group.representative for group in groups))
    world = World.of(lived, start, policy=policy, delays=delays or pace)
    world.run(end)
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


def _notices_as_json(story: MachineStory) -> dict[str, Any]:
    found = [{"at": format_instant(it.at), "leavesAt": format_instant(it.leaves_at)} for it in story.notices]
    return {"notices": found} if found else {}


def as_json(run: Run) -> Mapping[str, Any]:
    """Return the run as the JSON value that `5spot simulate --output json` prints; docs/simulate.schema.json describes it."""
    return {
        "from": format_instant(run.start),
        "to": format_instant(run.end),
        "machines": [
            {
                "namespace": story.namespace,
                "name": story.name,
                "intervals": [
                    {
                        "from": format_instant(interval.start),
                        "to": format_instant(interval.end),
                        "phase": interval.phase.value,
                        "cause": interval.cause,
                        "verdict": interval.verdict,
                    }
                    for interval in story.intervals
                ],
                "hoursActive": round(story.hours_active, 4),
                "transitions": story.transitions,
                **_notices_as_json(story),
            }
            for story in run.machines
        ],
        "providers": [
            {
                "kind": story.kind,
                "namespace": story.namespace,
                "name": story.name,
                "intervals": [
                    {
                        "from": format_instant(interval.start),
                        "to": format_instant(interval.end),
                        "active": interval.active,
                    }
                    for interval in story.intervals
                ],
            }
            for story in run.providers
        ],
        "problems": [
            {
                "file": problem.file,
                "line": problem.line,
                "object": problem.object,
                "field": problem.field,
                "value": plain(problem.value),
                "remedy": problem.remedy,
            }
            for problem in run.problems
        ],
    }
