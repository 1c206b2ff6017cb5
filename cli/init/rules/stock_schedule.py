"""Keep the built-in (stock) schedule of `5spot init` from replacing a schedule that the cluster has.

A *namesake* is a stored schedule, of any kind, that has the name of the machines' schedule.
"""

from collections.abc import Sequence

import attrs

from fivespot.cli.init.rules.existing import (
    Existing,
    Manifest,
    Output,
    differing_fields,
    edit_command,
    export_remedy,
    key_of,
    label_of,
    references_of,
)
from fivespot.cli.init.rules.hours_text import hours_text
from fivespot.cli.init.rules.pattern import with_value
from fivespot.cli.init.rules.spelling import as_name
from fivespot.core.api.kinds import TIME_BASED
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.names import LAST_APPLIED, MACHINE_KIND
from fivespot.core.public.remarks import Remark, info, warning
from fivespot.core.times import zones


@attrs.frozen(kw_only=True)
class StockSchedule:
    """Which options the user has given for the built-in (stock) schedule.

    Attributes:
        has_name: whether `--schedule` is given.
        has_zone: whether `--timezone` is given.
    """

    has_name: bool
    has_zone: bool


def with_stored_schedule(
    wanted: Output, stock: StockSchedule, stored: Sequence[Manifest], updated: Sequence[Manifest] = ()
) -> Output:
    """Return `wanted`, changed so that its stock schedule replaces no namesake.

    If a namesake conflicts with it, the machines follow that namesake or a renamed stock schedule. A note
    reports the change.

    Args:
        wanted: the stock schedule and its machines, in one namespace.
        stock: which options the user has given for the schedule.
        stored: the objects of that namespace.
        updated: the stored machines that the output replaces.
    """
    (schedule,) = wanted.providers
    name = schedule["metadata"]["name"]
    namesakes = [body for body in stored if body["metadata"]["name"] == name and body["kind"] != MACHINE_KIND]
    # `--schedule NAME` may name a stored schedule of another kind than the stock schedule's.
    other_kind_reference = (
        _reference_to_other_kind(name, namesakes, [*updated, *stored]) if stock.has_name else None
    )
    if other_kind_reference:
        text = f"the machines follow the cluster's {other_kind_reference['kind']} {name}"
        machines = _machines_following(wanted, other_kind_reference)
        notes = [info("StoredScheduleFollowed", name, text)]
        return Output(providers=[], machines=machines, follows_stored=True, notes=notes)
    namesake = next((body for body in namesakes if body["kind"] == TIME_BASED.name), None)
    if namesake is None:
        return attrs.evolve(wanted, has_stock_stand_in=stock.has_name)
    if not differing_fields(schedule, namesake):
        return wanted
    # The user has named the stored schedule with `--schedule`, or an updated machine follows it already.
    has_chosen_stored = stock.has_name or any(key_of(namesake) in references_of(body) for body in updated)
    has_other_zone = stock.has_zone and zones.canonical(_zone(namesake)) != zones.canonical(_zone(schedule))
    if has_other_zone and not has_chosen_stored:
        return _with_zone_in_name(wanted, stock, stored, _zone(namesake))
    return _following_stored(
        wanted, namesake, ignores_timezone=has_other_zone, is_chosen_by_user=has_chosen_stored
    )


def _following_stored(
    wanted: Output, namesake: Manifest, *, ignores_timezone: bool, is_chosen_by_user: bool
) -> Output:
    label = label_of(namesake)
    text = f"the machines follow the cluster's {label}, which is not changed: {hours_text(namesake)}"
    if ignores_timezone:
        remedy = f"to change it: {edit_command(namesake)}"
        note = warning("TimezoneIgnored", label, f"--timezone is ignored: {text}", remedy)
    elif not is_chosen_by_user:
        remedy = "for other hours, name a new schedule with --schedule NAME"
        note = warning("StoredScheduleNotChosen", label, text, remedy)
    else:
        note = info("StoredScheduleFollowed", label, text)
    # Copy the stored schedule into the output. If this output replaces an earlier file that had the schedule,
    # Flux would otherwise delete the schedule from the cluster.
    return attrs.evolve(wanted, providers=[_unchanging_manifest(namesake)], follows_stored=True, notes=[note])


def _with_zone_in_name(
    wanted: Output, stock: StockSchedule, stored: Sequence[Manifest], other_zone: str
) -> Output:
    """Return the manifests with the time zone in the name of their schedule, and a note that says why.

    The cluster has a schedule of the usual name in `other_zone`, which would lend the new hosts at the wrong
    hours. The new name is checked against the `stored` objects, too.
    """
    (schedule,) = wanted.providers
    usual_name = schedule["metadata"]["name"]
    name = f"{usual_name}-{as_name(_zone(schedule).replace('+', '-plus-'))}"
    reference = {**wanted.machines[0]["spec"]["schedule"], "name": name}
    renamed = Output(
        providers=[with_value(schedule, "metadata.name", name)],
        machines=_machines_following(wanted, reference),
    )
    # `has_name` prevents a second renaming if the cluster has a schedule of the new name, too.
    checked = with_stored_schedule(renamed, attrs.evolve(stock, has_name=True), stored)
    why = f"the cluster's {usual_name} has the time zone {other_zone}"
    note = info("ScheduleNamedByZone", name, f"the schedule is called {name}, because {why}")
    return attrs.evolve(checked, has_stock_stand_in=False, notes=[note, *checked.notes])


def _reference_to_other_kind(
    name: str, namesakes: Sequence[Manifest], stored: Sequence[Manifest]
) -> Manifest | None:
    """Return a reference to the stored schedule `name` if it is no TimeBasedSpotSchedule; else None."""
    # Look at the machines first: of several kinds with this name, keep the one that they follow.
    references = (value_at(body, "spec", "schedule") or {} for body in stored if body["kind"] == MACHINE_KIND)
    followed = next((reference for reference in references if reference.get("name") == name), None)
    if followed is not None and followed["kind"] != TIME_BASED.name:
        return followed
    if not namesakes or any(body["kind"] == TIME_BASED.name for body in namesakes):
        return None
    return {"apiVersion": namesakes[0]["apiVersion"], "kind": namesakes[0]["kind"], "name": name}


def namesake_warnings(wanted: Output, existing: Existing) -> list[Remark]:
    """Warn of each namesake of another kind, which could be mistaken for the wanted machines' schedule.

    Also warn if the cluster may have the schedule that `--schedule` names. All wanted machines follow the
    same schedule.
    """
    kind, name = next(references_of(wanted.machines[0]))
    warnings = []
    for body in existing.here:
        if body["metadata"]["name"] == name and body["kind"] not in (kind, MACHINE_KIND):
            text = f"the machines follow {kind} {name}, and not the cluster's {label_of(body)}"
            remedy = f"to follow that one, {export_remedy(body['kind'], name, body['metadata']['namespace'])}"
            warnings.append(warning("NamesakeNotFollowed", label_of(body), text, remedy))
    if wanted.has_stock_stand_in and existing.why_unsearched:
        warnings.append(unsearched_warning(name, existing.why_unsearched))
    return warnings


def unsearched_warning(name: str, why: str) -> Remark:
    """Return the warning that the built-in schedule has the `name` of one that the cluster may have."""
    text = f"the printed schedule {name} has the stock hours, and it is unknown whether the cluster has one"
    remedy = "to follow a schedule of your own, write --schedule FILE"
    return warning("ScheduleUnsearched", name, f"{text} of that name: {why}", remedy)


def _machines_following(wanted: Output, reference: Manifest) -> list[Manifest]:
    return [with_value(body, "spec.schedule", dict(reference)) for body in wanted.machines]


def _zone(schedule: Manifest) -> str:
    return value_at(schedule, "spec", "timezone") or zones.DEFAULT_ZONE


def _unchanging_manifest(stored: Manifest) -> Manifest:
    """Return a manifest whose apply does not change the stored schedule."""
    metadata = {key: stored["metadata"][key] for key in ("name", "namespace")}
    for field in ("labels", "annotations"):
        texts = stored["metadata"].get(field) or {}
        if kept := {key: text for key, text in texts.items() if key != LAST_APPLIED}:
            metadata[field] = kept
    # Omit the default `enabled: true`, which the server adds. Applying a file with it would switch the
    # schedule on again after a user has disabled it.
    spec = {key: value for key, value in stored["spec"].items() if (key, value) != ("enabled", True)}
    return {"apiVersion": stored["apiVersion"], "kind": stored["kind"], "metadata": metadata, "spec": spec}
