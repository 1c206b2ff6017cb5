"""The schedules that `init` makes from the columns of a sheet, and the composite of all that a row follows.

A schedule's name follows from its content. So an edit of one row moves only that row's machine, and equal
weeks share a schedule.
"""

import hashlib
import json
from collections.abc import Sequence
from typing import Final, NamedTuple

from fivespot.cli.init.rules.existing import Manifest, reference_to
from fivespot.core.api.kinds import COMPOSITE, TIME_BASED
from fivespot.core.api.providers import MAX_MEMBERS
from fivespot.core.errors import FivespotError
from fivespot.core.names import FROM_SHEET_LABEL
from fivespot.core.schedule.working_week import WorkingWeek
from fivespot.core.texts.object_names import as_name, shortened_name

NO_OWNER: Final = "no-owner"
"""The name of the schedule of a host without an owner."""


class NamedHours(NamedTuple):
    """A schedule, for which hosts it is in words, and its members if it is a composite."""

    schedule: Manifest
    meaning: str
    members: tuple[Manifest, ...] = ()


def hours_outside(week: WorkingWeek, zone: str, days_off: Sequence[str]) -> NamedHours:
    """Return the schedule for an owner's week, which does not apply on the `days_off`."""
    # A dot joins the days, because `mon-wed` is another week than `mon,wed`.
    words = "-".join(f"{'.'.join(it.days)}-{it.start}-{it.end}".replace(":", "") for it in week.work)
    text = "; ".join(f"{','.join(it.days).title()} {it.start}-{it.end}" for it in week.work)
    meaning = f"owner works {text} in {zone}"
    if not days_off:
        spec = {"timezone": zone, "windows": [window._asdict() for window in week.lent]}
        return NamedHours(generated(f"outside-{words}-{as_name(zone)}", spec), meaning)
    # A holiday removes the windows that begin on it. So it has to be in the owner's hours, not the lent ones.
    spec = {"timezone": zone, "windows": week.needed, "holidays": [*days_off]}
    name = f"{words}-{as_name(zone)}-{hashlib.sha256(json.dumps(spec).encode()).hexdigest()[:8]}"
    needed = generated(f"during-{name}", spec)
    free = generated(f"outside-{name}", {"not": [reference_to(needed)]}, COMPOSITE.name)
    return NamedHours(free, meaning, (needed,))


def hours_without_owner() -> NamedHours:
    """Return the schedule that always lends."""
    always = {"days": ["mon-sun"], "start": "00:00", "end": "24:00"}
    return NamedHours(generated(NO_OWNER, {"timezone": "UTC", "windows": [always]}), "no owner")


def all_of(references: Sequence[Manifest]) -> Manifest:
    """Return the composite that lends when each of these schedules does.

    Raises:
        FivespotError: they are too many.
    """
    name = "-and-".join(it["name"] for it in references)
    if len(references) > MAX_MEMBERS:
        raise FivespotError(
            f"a host would follow {len(references)} schedules, from {references[0]['name']} on, and the "
            f"limit is {MAX_MEMBERS}; combine some in a {COMPOSITE.name}"
        )
    return generated(name, {"allOf": [*map(dict, references)]}, COMPOSITE.name)


def generated(name: str, spec: Manifest, kind: str = TIME_BASED.name) -> Manifest:
    """Return a schedule with the label that tells it from those that people write."""
    metadata = {"name": shortened_name(name), "labels": {FROM_SHEET_LABEL: "true"}}
    return {"apiVersion": TIME_BASED.api_version, "kind": kind, "metadata": metadata, "spec": spec}


def is_generated(body: Manifest | None) -> bool:
    """Whether there is an object, and a run of `init` has made it."""
    return body is not None and FROM_SHEET_LABEL in (body["metadata"].get("labels") or {})


def is_of_columns(body: Manifest | None) -> bool:
    """Whether a run of `init` has made this schedule from the hours or the zone of a row."""
    return body is not None and is_generated(body) and body["kind"] == TIME_BASED.name
