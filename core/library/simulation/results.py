"""What a simulation returns: changes, timelines and hours."""

from datetime import datetime
from typing import Any

import attrs

from fivespot.core.library.fleet import Fleet, Problem
from fivespot.core.library.machine_names import UnknownMachine, exactly_one
from fivespot.core.library.simulation.history import Change
from fivespot.core.library.simulation.machine_story import MachineStory, PhaseInterval
from fivespot.core.library.simulation.records import records_of
from fivespot.core.library.simulation.script.events import ScriptEvent
from fivespot.core.library.statements import grouped
from fivespot.core.public.arguments import require_type
from fivespot.core.public.remarks import Level, Remark, messages_of
from fivespot.core.public.values import short_repr


@attrs.frozen(kw_only=True)
class AnswerInterval:
    """A provider gives one answer from `start` up to, but without, `end`. None: the answer cannot be read."""

    start: datetime
    end: datetime
    active: bool | None


@attrs.frozen(kw_only=True)
class ProviderStory:
    """What one provider answered."""

    kind: str
    namespace: str
    name: str
    timezone: str
    intervals: tuple[AnswerInterval, ...]

    __repr__ = short_repr()


@attrs.frozen(kw_only=True)
class Run:
    """The outcome of a simulation over the half-open range from `start` to `end`.

    Attributes:
        remarks: what the simulation has assumed or left out, such as a provider without an answer, a pause,
            an event without effect, or a calendar that has ended by 30 days after `end`.
        script: the events of the script, in order of time.
        fleet: the fleet that was simulated.
    """

    start: datetime
    end: datetime
    machines: tuple[MachineStory, ...]
    providers: tuple[ProviderStory, ...]
    problems: tuple[Problem, ...] = ()
    remarks: tuple[Remark, ...] = ()
    script: tuple[ScriptEvent, ...] = ()
    fleet: Fleet = attrs.field(factory=Fleet, eq=False, repr=False)

    __repr__ = short_repr()

    @property
    def warnings(self) -> tuple[str, ...]:
        """A sentence for each of the `remarks` that is a warning."""
        return messages_of(self.remarks, Level.WARNING)

    @property
    def groups(self) -> tuple[tuple[MachineStory, ...], ...]:
        """The machines, grouped by the history that they share."""
        groups = grouped(self.machines, MachineStory._group_key)  # noqa: SLF001 - not for users
        return tuple(map(tuple, groups.values()))

    @property
    def changes(self) -> tuple[Change, ...]:
        """Every phase change of every machine, in order of time."""
        found = [change for machine in self.machines for change in machine.changes]
        return tuple(sorted(found, key=lambda change: (change.at, change.machine)))

    def timeline(self, machine: str) -> tuple[PhaseInterval, ...]:
        """Return the phases of one machine, named NAME or NAMESPACE/NAME.

        Raises:
            KeyError: no machine has this name, or several namespaces have one.
        """
        require_type("machine", machine, str, "a name, such as the `key` of a Machine")
        try:
            return exactly_one(self.machines, machine).intervals
        except UnknownMachine as error:
            raise KeyError(str(error)) from None

    def records(self) -> list[dict[str, Any]]:
        """Return a dict for each phase of each machine, as `pandas.DataFrame` and `csv.DictWriter` take it.

        The keys are `records.FIELDS`, and `labels.KEY` for each label that a machine of the run has.
        A record is a whole phase, which may last several days.
        """
        return list(records_of(self.machines, self.groups))
