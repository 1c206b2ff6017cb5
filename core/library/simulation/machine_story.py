"""What one machine did in a simulation."""

from collections.abc import Hashable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from itertools import pairwise

import attrs

from fivespot.core.decision.phase import Phase
from fivespot.core.library.simulation.grouping import (
    MESSAGE_PLACEHOLDER,
    MachineGroup,
    Member,
    fill_placeholders,
)
from fivespot.core.library.simulation.history import Change, GivenNotice, History, Shift, Steps
from fivespot.core.public.arguments import require_type
from fivespot.core.public.values import short_repr

_HOUR = timedelta(hours=1)


@attrs.frozen(kw_only=True)
class PhaseInterval:
    """A machine is in one phase from `start` up to, but without, `end` (both UTC)."""

    start: datetime
    end: datetime
    phase: Phase
    cause: str
    verdict: str

    __repr__ = short_repr()


@dataclass(frozen=True, slots=True, repr=False)
class _Source:
    """The data from which a MachineStory computes its changes.

    This is a dataclass, not an attrs class, so that `attrs.asdict` does not recurse into it.

    Attributes:
        representative: the name of the machine that was simulated for the group.
        changes, intervals: the deprecated arguments, which replace the history.
    """

    representative: str = ""
    history: History | None = None
    member: Member | None = None
    shift: Shift | None = None
    changes: tuple[Change, ...] | None = None
    intervals: tuple[PhaseInterval, ...] | None = None

    def __repr__(self) -> str:
        return "<history>"


_NO_SOURCE = _Source()


@attrs.frozen(kw_only=True, init=False)
class MachineStory:
    """The simulated history of one machine.

    Machines with the same future share one stored history. Each computes its own changes at every access.

    Attributes:
        provider: kind, namespace and name of its schedule at the start.
        labels: the labels of the ScheduledMachine.
        end: the end of the run.
    """

    namespace: str
    name: str
    provider: tuple[str, str, str] | None
    labels: Mapping[str, str]
    end: datetime
    _source: _Source

    __repr__ = short_repr("namespace", "name", "labels", "hours_active", "transitions")

    def __init__(
        self,
        *,
        namespace: str,
        name: str,
        provider: tuple[str, str, str] | None,
        labels: Mapping[str, str] | None = None,
        end: datetime | None = None,
        source: _Source | None = None,
        group: MachineGroup | None = None,
        history: History | None = None,
        member: Member | None = None,
        shift: Shift | None = None,
        changes: tuple[Change, ...] | None = None,
        intervals: tuple[PhaseInterval, ...] | None = None,
    ) -> None:
        """Create the simulation result of one machine.

        Args:
            namespace: the namespace of the ScheduledMachine.
            name: its name.
            provider: kind, namespace and name of its schedule at the start.
            labels: its labels.
            end: the end of the run; by default, the end of the last of `intervals`.
            source: the data of an earlier MachineStory, as `attrs.evolve` passes it. It supplies the default
                of each argument below.
            group: the machines that behave like this one. Only one of them is simulated.
            history: the result of that simulation.
            member: this machine's names, which replace the placeholders in the history's messages.
            shift: moves the reclaim in the history to the time of this machine's own reclaim.
            changes: deprecated; the phase changes to report instead of those of the history.
            intervals: deprecated; the phases to report instead of those of the history.
        """
        old = source or _NO_SOURCE
        self.__attrs_init__(
            namespace=namespace,
            name=name,
            provider=provider,
            labels=labels or {},
            end=end or (intervals[-1].end if intervals else datetime.min.replace(tzinfo=UTC)),
            source=_Source(
                representative=group.representative.name if group else old.representative,
                history=history or old.history,
                member=member or old.member,
                shift=shift or old.shift,
                changes=old.changes if changes is None else changes,
                intervals=old.intervals if intervals is None else intervals,
            ),
        )

    def __eq__(self, other: object) -> bool:
        # Compare the results, not `_source`: different stored histories can give the same results.
        return isinstance(other, MachineStory) and all(
            getattr(self, name) == getattr(other, name)
            for name in ("key", "provider", "labels", "end", "changes", "intervals", "notices", "moves")
        )

    def __hash__(self) -> int:
        return hash(self.key)

    @property
    def key(self) -> str:
        """`namespace/name`."""
        return f"{self.namespace}/{self.name}"

    @property
    def changes(self) -> tuple[Change, ...]:
        """Every change of phase, in order of time. They are computed anew at each access."""
        source = self._source
        member = source.member
        if source.changes is not None:
            return source.changes or ()  # given by the constructor's deprecated argument
        if not (member and source.history):
            return ()
        key = self.key
        replacements = {
            MESSAGE_PLACEHOLDER: member.message,
            **member.placeholder_values,
            source.representative: self.name,
        }
        return tuple(
            Change(
                at=at,
                machine=key,
                before=step.before,
                after=step.after,
                cause=fill_placeholders(step.cause, replacements),
                decided_by=step.decided_by,
                verdict=step.verdict,
                summary=fill_placeholders(step.summary, replacements),
                # While the status still has its initial message, it also has its initial reason.
                reason=member.reason if step.cause == MESSAGE_PLACEHOLDER else step.reason,
            )
            for at, step in self._steps(source.history)
        )

    def _steps(self, history: History) -> Steps:
        steps = history.steps(self.end)
        return self._source.shift.apply_to(steps) if self._source.shift else steps

    @property
    def intervals(self) -> tuple[PhaseInterval, ...]:
        """The phases in order, without those of zero length."""
        from_constructor = self._source.intervals  # a deprecated argument
        return _phase_intervals(self.changes, self.end) if from_constructor is None else from_constructor

    @property
    def notices(self) -> tuple[GivenNotice, ...]:
        """Each time that the Node got the taint of `spec.notice`."""
        return tuple(self._source.history.notices) if self._source.history is not None else ()

    @property
    def moves(self) -> tuple[tuple[datetime, tuple[str, str, str]], ...]:
        """Each instant at which a script gave the machine another provider, with that provider."""
        return tuple(self._source.history.provider_switches) if self._source.history is not None else ()

    @property
    def hours_active(self) -> float:
        """Hours in phase Active."""
        hours, _ = self._totals()
        return hours

    @property
    def transitions(self) -> int:
        """The number of phase changes, without the phase at the start."""
        _, transitions = self._totals()
        return transitions

    @property
    def representative(self) -> "MachineStory":
        """The result of the one machine that was simulated for all that behave like this one.

        If the group has several machines, the result's messages have placeholders instead of names. Callers
        format the result once for the group, and fill in each machine's names with `with_names`.
        """
        source = self._source
        if source.member is None:
            return self
        nameless = replace(source, member=attrs.evolve(source.member, placeholder_values={}))
        return attrs.evolve(self, name=source.representative, source=nameless)

    def with_names(self, text: str) -> str:
        """Return a text about the `representative`, with this machine's names for the placeholders."""
        require_type("text", text, str, "a str")
        return (
            fill_placeholders(text, self._source.member.placeholder_values) if self._source.member else text
        )

    def _shared_history(self) -> History | None:
        """Return the history that equal machines share; None if explicit changes or intervals replace it."""
        source = self._source
        return source.history if source.changes is None and source.intervals is None else None

    def _group_key(self) -> Hashable:
        """Return a key that is equal for machines whose results differ only in their names."""
        member = self._source.member
        history = self._shared_history()
        if member is None or history is None:
            return self.namespace, self.name  # it shares no history, so it is a group of its own
        return id(history), member.message, member.reason, self._source.shift, self.end

    def _totals(self) -> tuple[float, int]:
        history = self._shared_history()
        if history is None:
            spans = (it.end - it.start for it in self.intervals if it.phase is Phase.ACTIVE)
            return sum(spans, timedelta()) / _HOUR, _count_transitions([it.after for it in self.changes])
        # Machines that share a history can still differ in the time of their reclaim (`shift`).
        cache_key = (self.end, self._source.shift)
        if cache_key not in history.totals:
            steps = self._steps(history)
            transitions = _count_transitions([step.after for _, step in steps])
            history.totals[cache_key] = (_active_hours(steps, self.end), transitions)
        return history.totals[cache_key]


def _active_hours(steps: Steps, end: datetime) -> float:
    ends = [*(at for at, _ in steps[1:]), end]
    spans = (until - at for (at, step), until in zip(steps, ends, strict=False) if step.after is Phase.ACTIVE)
    return sum(spans, timedelta()) / _HOUR


def _count_transitions(phases: Sequence[Phase | None]) -> int:
    return sum(before is not after for before, after in pairwise(phases))


def _phase_intervals(changes: Sequence[Change], end: datetime) -> tuple[PhaseInterval, ...]:
    ends = [*(change.at for change in changes[1:]), end]
    return tuple(
        PhaseInterval(
            start=change.at, end=until, phase=change.after, cause=change.cause, verdict=change.verdict
        )
        for change, until in zip(changes, ends, strict=False)
        if change.after is not None and until > change.at
    )
