"""The schedules that `init` makes from the columns of a sheet.

A schedule's name follows from its content. So an edit of one row moves only that row's machine, and equal
weeks share a schedule.
"""

from typing import Final, NamedTuple

from fivespot.cli.init.rules.existing import Manifest, reference_to
from fivespot.cli.init.rules.spelling import as_name, shortened_name
from fivespot.core.api.kinds import COMPOSITE, TIME_BASED
from fivespot.core.names import FROM_SHEET_LABEL
from fivespot.core.schedule.working_week import WorkingWeek

NO_OWNER: Final = "no-owner"
"""The name of the schedule of a host without an owner."""


class NamedHours(NamedTuple):
    """A schedule, and for which hosts it is, in words."""

    schedule: Manifest
    meaning: str


def hours_outside(week: WorkingWeek, zone: str) -> NamedHours:
    """Return the schedule for an owner's week."""
    # A dot joins the days, because `mon-wed` is another week than `mon,wed`.
    words = "-".join(f"{'.'.join(it.days)}-{it.start}-{it.end}".replace(":", "") for it in week.work)
    spec = {"timezone": zone, "windows": [window._asdict() for window in week.lent]}
    text = "; ".join(f"{','.join(it.days).title()} {it.start}-{it.end}" for it in week.work)
    return NamedHours(generated(f"outside-{words}-{as_name(zone)}", spec), f"owner works {text} in {zone}")


def hours_without_owner() -> NamedHours:
    """Return the schedule that always lends."""
    always = {"days": ["mon-sun"], "start": "00:00", "end": "24:00"}
    return NamedHours(generated(NO_OWNER, {"timezone": "UTC", "windows": [always]}), "no owner, always lent")


def with_condition(hours: Manifest, condition: Manifest) -> Manifest:
    """Return the composite of a row's `hours` and a reference to a further condition."""
    name = f"{hours['metadata']['name']}-and-{condition['name']}"
    return generated(name, {"allOf": [reference_to(hours), dict(condition)]}, COMPOSITE.name)


def generated(name: str, spec: Manifest, kind: str = TIME_BASED.name) -> Manifest:
    """Return a schedule with the label that tells it from those that people write."""
    metadata = {"name": shortened_name(name), "labels": {FROM_SHEET_LABEL: "true"}}
    return {"apiVersion": TIME_BASED.api_version, "kind": kind, "metadata": metadata, "spec": spec}


def is_generated(body: Manifest) -> bool:
    """Whether a run of `init` has made this object from the columns of a sheet."""
    return FROM_SHEET_LABEL in (body["metadata"].get("labels") or {})


def has_owner(machine: Manifest) -> bool:
    """Whether the machine follows another schedule than that of a host without an owner."""
    return bool(machine["spec"]["schedule"]["name"].partition("-and-")[0] != NO_OWNER)
