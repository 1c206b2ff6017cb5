"""The built-in (*stock*) hours, and `--schedule NAME`: the two cases in which the cluster's schedule wins.

The user has not written the stock hours. So they replace no stored schedule, and no machine's other hours.
`wanted` has the manifests of one namespace, and `stored` its objects.
"""

from typing import Final

import attrs

from fivespot.cli.init.rules.existing import (
    MAX_NAMES_PER_NOTE,
    Manifest,
    Objects,
    Output,
    differing_fields,
    edit_command,
    full_spec,
    key_of,
    label_of,
    reference_to,
    schedule_of,
    with_dependencies,
)
from fivespot.cli.init.rules.generated import is_of_columns
from fivespot.cli.init.rules.hours_text import hours_text
from fivespot.cli.init.rules.portable import unchanging_manifest
from fivespot.core.api.kinds import TIME_BASED
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.names import MACHINE_KIND
from fivespot.core.public.remarks import Remark, info
from fivespot.core.texts.object_names import as_name
from fivespot.core.texts.phrases import join_first_names
from fivespot.core.times import zones

STOCK_NAME: Final = "out-of-hours"
STOCK_TYPE: Final = {"apiVersion": TIME_BASED.api_version, "kind": TIME_BASED.name}


def stock_spec(zone: str) -> Manifest:
    """Return the spec that lends from 19:00 to 07:00, and at weekends."""
    windows = [
        {"days": ["mon-fri"], "start": "19:00", "end": "07:00"},
        {"days": ["sat-sun"], "start": "07:00", "end": "07:00"},
    ]
    return {"timezone": zone, "windows": windows}


def stock_name(zone: str) -> str:
    """Return the name of the stock hours in a zone, for a namespace that has several zones."""
    return f"{STOCK_NAME}-{as_name(zone)}"


def has_stock_hours(schedule: Manifest) -> bool:
    """Whether a schedule has the unedited stock hours, in any zone."""
    return full_spec(schedule) == full_spec({**schedule, "spec": stock_spec(_zone(schedule))})


def with_stock_schedule(wanted: Output, stored: Objects, zone: str, *, is_named: bool) -> Output:
    """Return the machines with the stock hours in `zone`.

    If the user has named the zone, and the cluster's `out-of-hours` has another, the name includes the zone.
    """
    usual = stored.get((TIME_BASED.name, STOCK_NAME))
    name = stock_name(zone) if is_named and usual and _zone(usual) != zone else STOCK_NAME
    metadata = {"name": name, "namespace": wanted.machines[0]["metadata"]["namespace"]}
    schedule = {**STOCK_TYPE, "metadata": metadata, "spec": stock_spec(zone)}
    return attrs.evolve(wanted.following(reference_to(schedule)), providers=[schedule])


def with_stored_hours(wanted: Output, stored: Objects, *, knows_zone: bool) -> Output:
    """Return `wanted` with the stored schedule in place of each stock one of its name.

    The output keeps a copy, because Flux would delete what an earlier output had and this one lacks.

    Raises:
        FivespotError: stock hours are new, and their zone is unknown.
    """
    providers = []
    notes = []
    for schedule in wanted.providers:
        namesake = stored.get(key_of(schedule))
        if namesake is None and not knows_zone:
            raise FivespotError(
                "the stock hours need the hosts' time zone, and this computer is set to UTC or to no known "
                "zone; add --timezone AREA/CITY, or --timezone UTC"
            )
        is_edited = namesake is not None and differing_fields(schedule, namesake)
        providers.append(unchanging_manifest(namesake) if namesake and is_edited else schedule)
        text = f"the stock hours lend from 19:00 to 07:00, and at weekends, in {_zone(schedule)}"
        notes.append(_following_note(namesake) if namesake else info("StockHours", "", text))
    return attrs.evolve(wanted, providers=providers, notes=notes)


def require_no_hours_replaced(wanted: Output, stored: Objects, *, is_stock: bool, names_zone: bool) -> None:
    """Raise FivespotError if a stored machine would lose its hours by a forgotten option or column.

    The stock hours replace only unedited stock hours, and only if the user names the zone. A schedule of the
    user replaces none from the columns of a sheet: it may be their freeze.
    """
    moved: dict[str, list[str]] = {}
    for machine in wanted.machines:
        old = schedule_of(stored.get(key_of(machine), machine))
        if old == schedule_of(machine):
            continue
        is_of_sheet = any(is_of_columns(stored.get(key)) for key in with_dependencies([old], stored))
        is_new_zone = names_zone and old in stored and has_stock_hours(stored[old])
        if (is_stock and not is_new_zone) or (is_of_sheet and not is_stock):
            moved.setdefault(old[1], []).append(machine["metadata"]["name"])
    if moved:
        followers = ", ".join(f"{join_first_names(names)} ({name})" for name, names in moved.items())
        raise FivespotError(
            f"{schedule_of(wanted.machines[0])[1]} would replace the hours of {followers}; to keep them, "
            "use the columns and the --schedule of the last run; to replace them, add --overwrite"
        )


def following_stored(wanted: Output, stored: Objects, name: str, zone: str | None, advice: str) -> Output:
    """Return the machines with the stored schedule `name`, of any kind. `zone` is that of `--timezone`.

    Raises:
        FivespotError: no schedule has the name, or several do, or it has another zone. `advice` is for the
            first case.
    """
    schedules = {key: body for key, body in stored.items() if key[0] != MACHINE_KIND}
    machines = [body for key, body in stored.items() if key[0] == MACHINE_KIND]
    # A kind that the machines follow wins. The user may lack the right to read it.
    found = {schedule_of(it): it["spec"]["schedule"] for it in machines if schedule_of(it)[1] == name}
    found = found or {key: reference_to(body) for key, body in schedules.items() if key[1] == name}
    namespace = wanted.machines[0]["metadata"]["namespace"]
    if not found:
        known = join_first_names({name for _, name in schedules}, MAX_NAMES_PER_NOTE)
        others = f", which has {known}" if known else ""
        raise FivespotError(f"--schedule {name}: no such schedule in namespace {namespace}{others}; {advice}")
    if len(found) > 1:
        raise FivespotError(
            f"--schedule {name}: a {' and a '.join(sorted(kind for kind, _ in found))} have this name; "
            f"give --schedule FILE with the output of: kubectl get KIND {name} -n {namespace} -o yaml"
        )
    ((key, reference),) = found.items()
    schedule = schedules.get(key)
    if schedule is None:
        return wanted.following(reference)
    if zone is not None and (key[0] != TIME_BASED.name or _zone(schedule) != zone):
        raise FivespotError(
            f"--timezone {zone} does not change {label_of(schedule)} ({hours_text(schedule)}); "
            f"remove the option, or run: {edit_command(schedule)}"
        )
    # An earlier output may have created a schedule of this kind.
    copies = [unchanging_manifest(schedule)] if key[0] == TIME_BASED.name else []
    return attrs.evolve(wanted.following(reference), providers=copies, notes=[_following_note(schedule)])


def _following_note(schedule: Manifest) -> Remark:
    text = f"the machines follow the cluster's {label_of(schedule)}: {hours_text(schedule)}"
    return info("StoredScheduleFollowed", "", text)


def _zone(schedule: Manifest) -> str:
    return zones.canonical(value_at(schedule, "spec", "timezone") or "UTC").replace("Etc/UTC", "UTC")
