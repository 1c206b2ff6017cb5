"""What a simulation returns: changes, timelines and hours."""

from collections.abc import Hashable, Sequence
from datetime import UTC, datetime, timedelta
from itertools import pairwise

import attrs

from fivespot.core.decision.phase import Phase
from fivespot.core.tools.fleet import Problem
from fivespot.core.tools.simulation.grouping import MESSAGE, MachineGroup, Member, filled
from fivespot.core.tools.simulation.history import Change, GivenNotice, History, Shift, Steps
from fivespot.core.tools.simulation.script.events import ScriptEvent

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

    Machines with the same future share one stored history. Each computes its own changes at every access.
    """

    namespace: str
    name: str
    provider: tuple[str, str, str] | None
    _group: MachineGroup | None = None
    _history: History | None = None
    _member: Member | None = attrs.field(default=None, repr=False)
    _shift: Shift | None = None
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
        if self._changes is not None or not (self._group and self._member and self._history):
            return self._changes or ()
        key, words = f"{self.namespace}/{self.name}", {MESSAGE: self._member.message, **self._member.words}
        words[self._group.representative.view.metadata.name] = self.name
        return tuple(
            Change(
                at=at,
                machine=key,
                before=step.before,
                after=step.after,
                cause=filled(step.cause, words),
                decided_by=step.decided_by,
                verdict=step.verdict,
                summary=filled(step.summary, words),
                reason=self._member.reason if step.cause == MESSAGE else step.reason,
            )
            for at, step in self._steps(self._history)
        )

    def _steps(self, history: History) -> Steps:
        steps = history.steps(self.end)
        return self._shift.of(steps) if self._shift else steps

    @property
    def intervals(self) -> tuple[PhaseInterval, ...]:
        """The phases in order, without those of zero length."""
        return _phases(self.changes, self.end) if self._intervals is None else self._intervals

    @property
    def notices(self) -> tuple[GivenNotice, ...]:
        """Each time that the Node got the taint of `spec.notice`."""
        return tuple(self._history.notices) if self._history is not None else ()

    @property
    def moves(self) -> tuple[tuple[datetime, tuple[str, str, str]], ...]:
        """Each time that a script replaced `provider`, and the new one."""
        return tuple(self._history.moves) if self._history is not None else ()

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
        """The story of all machines of its group. If there are several, it has placeholders for names."""
        if self._group is None or self._member is None:
            return self
        name = self._group.representative.view.metadata.name
        return attrs.evolve(self, name=name, member=attrs.evolve(self._member, words={}))

    def with_names(self, text: str) -> str:
        """Return a text about the `representative` with this machine's names."""
        return filled(text, self._member.words) if self._member else text

    def _group_key(self) -> Hashable:
        return (
            (id(self._history), self._member.message, self._member.reason, self._shift)
            if self._member
            else (self.namespace, self.name)
        )

    def _totals(self) -> tuple[float, int]:
        history = self._history if self._changes is None and self._intervals is None else None
        if history is None:
            spans = (it.end - it.start for it in self.intervals if it.phase is Phase.ACTIVE)
            return sum(spans, timedelta()) / _HOUR, _transitions([it.after for it in self.changes])
        if (key := (self.end, self._shift)) not in history.totals:
            steps = self._steps(history)
            ends = [*(at for at, _ in steps[1:]), self.end]
            spans = (end - at for (at, it), end in zip(steps, ends, strict=False) if it.after is Phase.ACTIVE)
            history.totals[key] = sum(spans, timedelta()) / _HOUR, _transitions([it.after for _, it in steps])
        return history.totals[key]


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
        groups: dict[Hashable, list[MachineStory]] = {}
        for story in self.machines:
            groups.setdefault(story._group_key(), []).append(story)  # noqa: SLF001 - of this module
        return tuple(map(tuple, groups.values()))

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


def _transitions(phases: Sequence[Phase | None]) -> int:
    return sum(before is not after for before, after in pairwise(phases))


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
