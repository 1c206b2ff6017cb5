"""An override in stored format 1: two schedules with the name `MACHINE-override`.

The machine refers to the CompositeSpotSchedule, whose `firstOf` has the ManualSpotSchedule, then its own.
"""

from collections.abc import Mapping
from typing import Any, Final

import attrs

from fivespot.core.api.codec import decode, decode_metadata
from fivespot.core.api.common import Metadata
from fivespot.core.api.kinds import COMPOSITE, MANUAL, Kind
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.providers import CompositeSpec
from fivespot.core.decision.observation import MachineView
from fivespot.core.errors import Denial
from fivespot.core.names import OVERRIDE_OF

KINDS: Final = (COMPOSITE, MANUAL)
"""In the order of their deletion."""


@attrs.frozen(kw_only=True)
class Undo:
    """The changes that remove such an override.

    Attributes:
        schedule: the new `spec.schedule` of the machine; None if it stays.
        deletions: the schedules to delete after that.
        problem: why the override cannot be removed, with the remedy; empty if it can.
        denial: the missing permission, if a schedule could not be read for that.
    """

    schedule: ScheduleReference | None = None
    deletions: tuple[tuple[Kind, Metadata], ...] = ()
    problem: str = ""
    denial: Denial | None = None


def override_reference(machine: MachineView) -> ScheduleReference | None:
    """Return the machine's `spec.schedule` if it has the name of the two schedules; else None."""
    current = machine.intent.schedule
    return current if current is not None and current.name == f"{machine.metadata.name}-override" else None


def _overridden_schedule(composite: Mapping[str, Any], manual_name: str) -> ScheduleReference | None:
    """Return the machine's own schedule from the composite of an override; None if that was edited."""
    match decode(composite.get("spec"), CompositeSpec).first_of:
        case (first, own_schedule) if (first.kind, first.name) == (MANUAL.name, manual_name):
            return own_schedule
    return None


def plan_undo(
    machine: MachineView,
    current: ScheduleReference,
    found: Mapping[Kind, Mapping[str, Any]],
    unreadable: str = "",
) -> Undo:
    """Return how to restore `spec.schedule`, and delete the two schedules of the override.

    Schedules without the override's label belong to a user, and stay. `current` is the machine's
    `override_reference`. `found` has the existing schedules of that name, in the order of their deletion.
    `unreadable` says why one could not be read.
    """
    metadata = {kind: decode_metadata(body.get("metadata")) for kind, body in found.items()}
    labelled = {
        kind: meta for kind, meta in metadata.items() if meta.labels.get(OVERRIDE_OF) == machine.metadata.name
    }
    refers_to_composite = current.kind == COMPOSITE.name
    if refers_to_composite and COMPOSITE in labelled:
        own_schedule = _overridden_schedule(found[COMPOSITE], manual_name=current.name)
        if own_schedule is not None:
            return Undo(schedule=own_schedule, deletions=tuple(labelled.items()))
    if refers_to_composite and COMPOSITE not in found:
        why = f"cannot be read ({unreadable})" if unreadable else "does not exist"
    elif any(kind.name == current.kind for kind in labelled):
        why = "was edited"  # the schedule has the override's label, but no longer its form
    else:
        return Undo()  # `spec.schedule` names a user's schedule, which only has the name of an override
    return Undo(
        problem=f"sm/{machine.metadata.name} still has an override of an earlier release: "
        f"spec.schedule is {current.label}, which {why}; set spec.schedule to the machine's own schedule"
    )
