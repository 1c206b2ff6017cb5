"""Refuse a fleet in which a forgotten option, column or export would leave people without protection.

`--overwrite` passes each rule. `wanted` has the manifests of one namespace, and `stored` its objects.
"""

from datetime import datetime
from typing import Final

from fivespot.cli.init.rules.existing import (
    MAX_NAMES_PER_NOTE,
    Manifest,
    Objects,
    Output,
    key_of,
    schedule_of,
    spec_after_apply,
)
from fivespot.cli.init.rules.owners import Schedules, owner_test
from fivespot.cli.init.rules.reclaim import away_for
from fivespot.cli.shared.fleets.rules.protection import longer_loans
from fivespot.core.api.kinds import TIME_BASED
from fivespot.core.decision.reading import read_machine
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.names import CALENDAR_DURING
from fivespot.core.protocol.features import TRIGGERS, UNLOCK
from fivespot.core.texts.phrases import join_first_names

_PROGRAMS: Final = "spec.killIfCommands"
_OF_SERVERS: Final = "The options reach a row with `no owner` only while its schedule closes parts of days. "


def require_triggers_kept(wanted: Output, stored: Objects) -> None:
    """Raise FivespotError if a stored machine would lose a trigger, or all its programs.

    A machine may lose them as its row becomes that of a server, but not because its timetable has changed.
    """
    remedies = {trigger.path: trigger.option for trigger in TRIGGERS} | {
        _PROGRAMS: "--program, or their cells"
    }
    has_owner = owner_test(wanted.providers)
    lost: dict[str, set[str]] = {}
    has_servers = False
    for machine in wanted.machines:
        old = stored.get(key_of(machine))
        if old is not None and (has_owner(machine) or schedule_of(old) == schedule_of(machine)):
            for field in _removed_fields(old, machine) & remedies.keys():
                lost.setdefault(field, set()).add(machine["metadata"]["name"])
                has_servers = has_servers or not has_owner(machine)
    if lost:
        losses = "; ".join(
            f"{field} from {join_first_names(names, MAX_NAMES_PER_NOTE)} (to keep it: {remedies[field]})"
            for field, names in sorted(lost.items())
        )
        raise FivespotError(
            f"an apply would remove what gives the owners their hosts back: {losses}. "
            f"{_OF_SERVERS if has_servers else ''}If you mean that, add --overwrite for this run"
        )


def _removed_fields(stored: Manifest, machine: Manifest) -> set[str]:
    """Return the fields that protect less after an apply, and are then empty."""
    spec = spec_after_apply(machine, stored)
    if all(spec.get(key) == stored["spec"].get(key) for key in ("reclaim", "killIfCommands")):
        return set()  # as most machines are; this saves decoding them
    old = read_machine(stored).spec
    new = read_machine({**machine, "spec": spec}).spec
    if old is None or new is None:
        return set()
    remaining = {trigger.path for trigger in new.triggers} | ({_PROGRAMS} if new.kill_if_commands else set())
    return {loss.field for loss in longer_loans(old, new)} - remaining


def require_classes_kept(wanted: Output, stored: Objects, now: datetime) -> None:
    """Raise FivespotError if a calendar begins with next term's events, but claims the days of this term's.

    One day may be a cancelled class.
    """
    before = Schedules(stored)
    for new in filter(_is_closed_for_events, wanted.providers):
        old = stored.get(key_of(new))
        if old is None or not _is_closed_for_events(old) or not before.has_timetable([key_of(old)]):
            continue
        known_from = max(now.date().isoformat(), new["spec"].get("validFrom") or "")
        first = min(_event_days(new), default="")
        lost = sorted(day for day in _event_days(old) if known_from <= day < first)
        if lost[1:]:
            raise FivespotError(
                f"{key_of(new)[1]} has no event before {first}, but the cluster's has some from {lost[0]} to "
                f"{lost[-1]}, so its hosts would be lent during these. Give `5spot calendar` the running "
                "term's export, too, with another --ics. If they are cancelled, add --overwrite for this run"
            )


def _is_closed_for_events(schedule: Manifest) -> bool:
    during = value_at(schedule, "metadata", "annotations", CALENDAR_DURING)
    return key_of(schedule)[0] == TIME_BASED.name and str(during) == "closed"


def _event_days(calendar: Manifest) -> set[str]:
    """Return the single days with events, and the ends of longer runs."""
    overrides = calendar["spec"].get("overrides") or ()
    return {day for override in overrides for dates in override["dates"] for day in dates.split("/")}


def require_more_than_a_freeze(wanted: Output, stored: Objects) -> None:
    """Raise FivespotError if a host follows only a freeze, and so would be lent all day on other days.

    That passes if the host waits until its owner is away, unless its stored machine has hours.
    """
    before = Schedules(stored)
    after = Schedules({**stored, **{key_of(it): it for it in wanted.providers}})
    refused = []
    for machine in wanted.machines:
        if after.is_lone_freeze(schedule_of(machine)):
            old = stored.get(key_of(machine))
            if away_for(machine) is None or (old is not None and before.has_hours(schedule_of(old))):
                refused.append(machine)
    if refused:
        names = join_first_names([it["metadata"]["name"] for it in refused], MAX_NAMES_PER_NOTE)
        may_wait = refused[0]["spec"].get("node") and away_for(refused[0]) is None
        waiting = (
            f" For new hosts, {UNLOCK.option} also keeps them out while people use them." if may_wait else ""
        )
        raise FivespotError(
            f"{schedule_of(refused[0])[1]} closes only whole days, so on all others these hosts would be "
            f"lent by day, too: {names}. Let them also follow a schedule with their lent hours; or in a "
            f"sheet, write their working hours, or `no owner`.{waiting} If you mean that, add --overwrite"
        )
