"""A run as flat records of built-in types: one for each phase of each machine."""

from collections.abc import Iterator, Sequence
from datetime import timedelta
from typing import Any, Final

from fivespot.core.library.simulation.grouping import once_per_group
from fivespot.core.library.simulation.machine_story import MachineStory

FIELDS: Final = ("machine", "namespace", "name", "phase", "start", "end", "hours", "cause", "verdict")
_HOUR: Final = timedelta(hours=1)


def columns_of(machines: Sequence[MachineStory]) -> list[str]:
    """Return the column names for a table of a simulation's phases: the fixed ones, then the labels.

    The keys of labels begin with `labels.`, since a label may be called like a field, such as `name`.
    """
    return [*FIELDS, *sorted({f"labels.{key}" for story in machines for key in story.labels})]


def records_of(
    machines: Sequence[MachineStory], groups: Sequence[Sequence[MachineStory]]
) -> Iterator[dict[str, Any]]:
    """Yield a flat record for each phase of each machine, for CSV or pandas. A missing label is None."""
    blank_record = dict.fromkeys(columns_of(machines))
    # The machines of a group behave alike, so they share the phases of one simulated machine.
    with_phases = once_per_group(machines, groups, lambda story: _phase_records(story.representative))
    for story, phases in with_phases:
        machine_columns = {
            **blank_record,
            "machine": story.key,
            "namespace": story.namespace,
            "name": story.name,
        }
        machine_columns.update((f"labels.{key}", value) for key, value in story.labels.items())
        # The shared causes have placeholders for names. Fill in this machine's, once for each distinct cause.
        causes_with_names = {cause: story.with_names(cause) for cause in {phase["cause"] for phase in phases}}
        for phase in phases:
            yield {**machine_columns, **phase, "cause": causes_with_names[phase["cause"]]}


def _phase_records(story: MachineStory) -> list[dict[str, Any]]:
    return [
        {
            "phase": it.phase.value,
            "start": it.start,
            "end": it.end,
            "hours": (it.end - it.start) / _HOUR,
            "cause": it.cause,
            "verdict": it.verdict,
        }
        for it in story.intervals
    ]
