"""The stock schedule of `5spot init` is only a default: it never replaces a schedule that the cluster has."""

from collections.abc import Sequence

import attrs

from fivespot.core import zones
from fivespot.core.api.kinds import TIME_BASED
from fivespot.core.bodies import value_at
from fivespot.core.names import LAST_APPLIED, MACHINE_KIND
from fivespot.core.text import warning
from fivespot.core.tools.inventory.existing import (
    Manifest,
    Output,
    described,
    differing_fields,
    edit_command,
    key_of,
    label_of,
    references_of,
)
from fivespot.core.tools.inventory.pattern import with_value
from fivespot.core.tools.inventory.spelling import as_name


@attrs.frozen(kw_only=True)
class StockSchedule:
    """What the options say about the stock schedule.

    Attributes:
        has_name: whether `--schedule` is given.
        has_zone: whether `--timezone` is given.
    """

    has_name: bool
    has_zone: bool


def with_stored_schedule(
    wanted: Output, stock: StockSchedule, stored: Sequence[Manifest], updated: Sequence[Manifest] = ()
) -> Output:
    """Return the manifests with the cluster's schedule in place of a stock schedule of the same name.

    A TimeBasedSpotSchedule is copied, because Flux would delete it if only an earlier output had it.
    A new fleet in another time zone gets a schedule of its own. It would otherwise be lent by day.

    Args:
        wanted: the stock schedule and its machines, in one namespace.
        stock: what the user has chosen.
        stored: the objects of that namespace.
        updated: the stored machines that the output replaces.
    """
    (schedule,) = wanted.providers
    name = schedule["metadata"]["name"]
    by_kind = {
        it["kind"]: it for it in stored if it["metadata"]["name"] == name and it["kind"] != MACHINE_KIND
    }
    found = by_kind.get(TIME_BASED.name)
    if found is None and by_kind and stock.has_name:
        other = by_kind[min(by_kind)]
        note = f"the machines follow the cluster's {label_of(other)}"
        return attrs.evolve(_following(wanted, other), providers=[], follows_stored=True, notes=[note])
    if found is None or not differing_fields(schedule, found):
        return wanted
    is_expected = stock.has_name or any(key_of(found) in references_of(it) for it in updated)
    ignores_zone = stock.has_zone and zones.canonical(_zone(found)) != zones.canonical(_zone(schedule))
    if ignores_zone and not is_expected:
        return _renamed(wanted, stock, stored, _zone(found))
    note = f"the machines follow the cluster's {label_of(found)}, which stays as it is: {described(found)}"
    if ignores_zone:
        note = warning(f"--timezone is ignored: {note}; to change it: {edit_command(found)}")
    elif not is_expected:
        note = warning(f"{note}; for other hours, name a new schedule with --schedule NAME")
    return attrs.evolve(wanted, providers=[_copy(found)], follows_stored=True, notes=[note])


def _renamed(wanted: Output, stock: StockSchedule, stored: Sequence[Manifest], other_zone: str) -> Output:
    """Return the manifests with the time zone in the name of their schedule."""
    (schedule,) = wanted.providers
    usual = schedule["metadata"]["name"]
    name = f"{usual}-{as_name(_zone(schedule).replace('+', '-plus-'))}"
    renamed = _following(wanted, with_value(schedule, "metadata.name", name))
    found = with_stored_schedule(renamed, attrs.evolve(stock, has_name=True), stored)
    note = f"the schedule is called {name}, because the cluster's {usual} has the time zone {other_zone}"
    return attrs.evolve(found, notes=[note, *found.notes])


def _following(wanted: Output, provider: Manifest) -> Output:
    """Return the machines with this provider as their schedule."""
    reference = {
        "apiVersion": provider["apiVersion"],
        "kind": provider["kind"],
        "name": provider["metadata"]["name"],
    }
    machines = [with_value(it, "spec.schedule", dict(reference)) for it in wanted.machines]
    return Output(providers=[provider], machines=machines)


def _zone(schedule: Manifest) -> str:
    return value_at(schedule, "spec", "timezone") or zones.DEFAULT


def _copy(stored: Manifest) -> Manifest:
    """Return a manifest whose apply leaves the stored schedule as it is."""
    metadata = {key: stored["metadata"][key] for key in ("name", "namespace")}
    for field in ("labels", "annotations"):
        texts = stored["metadata"].get(field) or {}
        if kept := {key: text for key, text in texts.items() if key != LAST_APPLIED}:
            metadata[field] = kept
    # The server has added `enabled: true`. In a file, it would undo a later `enabled: false`.
    spec = {key: value for key, value in stored["spec"].items() if (key, value) != ("enabled", True)}
    return {"apiVersion": stored["apiVersion"], "kind": stored["kind"], "metadata": metadata, "spec": spec}
