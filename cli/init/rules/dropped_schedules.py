"""The schedules that machines followed before, and that the output no longer has.

A plain apply deletes nothing. An apply that prunes deletes what the output lacks.
"""

import shlex
from collections.abc import Collection, Iterable, Iterator, Sequence
from datetime import datetime

from fivespot.cli.init.rules.existing import (
    Key,
    Manifest,
    Objects,
    Output,
    Stored,
    key_of,
    references_of,
    schedule_of,
    with_dependencies,
)
from fivespot.cli.init.rules.generated import is_generated
from fivespot.cli.init.rules.portable import applied_manifest, unchanging_manifest
from fivespot.cli.init.rules.report import step
from fivespot.cli.init.rules.stock_schedule import STOCK_NAME
from fivespot.core.api.kinds import COMPOSITE, TIME_BASED
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import name_of
from fivespot.core.names import MACHINE_KIND
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names


def require_dates_kept(
    moves: Iterable[tuple[Key, Key]],
    before: Objects,
    providers: Sequence[Manifest],
    now: datetime,
    offered: Collection[Key] = (),
) -> None:
    """Raise FivespotError if the output would end a freeze, or other dates that machines obey.

    `moves` has the old and the new schedule of each machine. A schedule of the user's file may lose dates,
    and days off may go. So may a schedule that is `offered` to `--schedule-by`: a cell has changed.
    """
    today = now.date().isoformat()
    after = {key_of(body): body for body in providers}
    lost: dict[str, set[str]] = {}
    for old, new in set(moves):
        for name, dates in _lost_dates(old, new, before, after, offered, today):
            lost.setdefault(name, set()).update(dates)
        for _, name in _lost_conditions(old, new, before, after, offered):
            lost.setdefault(name, {"a further condition"})
    if lost:
        names = ", ".join(f"{name} ({join_first_names(dates)})" for name, dates in sorted(lost.items()))
        remedy = (
            "offer it with --schedule, so that the cells decide" if offered else "add it with --schedule FILE"
        )
        raise FivespotError(
            f"the machines obey {names}, and the output lacks that; {remedy}, or drop it with --overwrite"
        )


def _lost_dates(
    old: Key, new: Key, before: Objects, after: Objects, offered: Collection[Key], today: str
) -> Iterator[tuple[str, set[str]]]:
    of_user = _of_user(with_dependencies([new], after), after)
    kept = {date for key in of_user for date in _dates(key, after.get(key), today)}
    followed = with_dependencies([old], before)
    with_days_off = {it for key in followed for it in _generated_members(key, "not", before)}
    for key in {*followed}.difference(of_user, offered, with_days_off):
        if dates := _dates(key, before.get(key), today) - kept:
            yield key[1], dates


def _lost_conditions(
    old: Key, new: Key, before: Objects, after: Objects, offered: Collection[Key]
) -> set[Key]:
    """Return the dropped members of a generated `allOf`, unless as many new ones replace them.

    A member without dates counts, too: it may be a freeze that gets its dates later.
    """
    conditions = _of_user(_generated_members(old, "allOf", before), before)
    dropped = conditions.difference(with_dependencies([new], after), offered)
    added = _of_user([new, *_generated_members(new, "allOf", after)], after) - conditions
    return dropped if len(dropped) > len(added) else set()


def _of_user(keys: Iterable[Key], objects: Objects) -> set[Key]:
    return {key for key in keys if not is_generated(objects.get(key))}


def is_generated_all_of(key: Key, objects: Objects) -> bool:
    """Whether `init` has made this schedule to combine several."""
    return bool(_generated_members(key, "allOf", objects))


def _generated_members(key: Key, operator: str, objects: Objects) -> list[Key]:
    body = objects.get(key)
    return [*references_of(body)] if body and is_generated(body) and operator in body["spec"] else []


def _dates(key: Key, body: Manifest | None, today: str) -> set[str]:
    """Return what a schedule says besides its weekly hours, unless that is past."""
    if key[0] != TIME_BASED.name:
        return set() if key[0] == COMPOSITE.name and body else {f"a {key[0]}"}
    spec = (body or {}).get("spec") or {}
    overridden = (dates for override in spec.get("overrides") or () for dates in override["dates"])
    ranges = map(str, (*(spec.get("holidays") or ()), *overridden))
    dates = {it for it in ranges if it.rpartition("/")[2] >= today}
    if str(spec.get("validFrom") or "") > today:
        dates.add(f"validFrom: {spec['validFrom']}")
    if spec.get("validThrough"):
        dates.add(f"validThrough: {spec['validThrough']}")
    return dates | {"enabled: false"} if spec.get("enabled") is False else dates


def as_stored(machines: Sequence[Manifest], stored: Stored, printed: Sequence[Manifest] = ()) -> Output:
    """Return manifests that leave the stored ones of these machines as they are, also with pruning.

    They include each schedule that such a machine follows, unless it is among the `printed` ones.
    """
    found = (same for same in map(stored.same_as, machines) if same is not None)
    kept = [applied_manifest(it) for it in found if not it["metadata"].get("deletionTimestamp")]
    providers: list[Manifest] = []
    for part in Output(machines=kept).by_namespace():
        before = stored.beside(part.machines[0])
        keys = with_dependencies(map(schedule_of, part.machines), before)
        missing = before.keys() - {*map(key_of, printed)}
        providers += (unchanging_manifest(before[key]) for key in keys if key in missing)
    return Output(providers=providers, machines=kept)


def schedules_to_keep(
    printed: Sequence[Manifest], before: Objects, offered: Collection[Key]
) -> list[Manifest]:
    """Return the stored schedules that the `printed` objects follow but lack, if an earlier output had them.

    `offered` are the schedules of the user's file.
    """
    new = {key_of(body): body for body in printed}
    return [
        unchanging_manifest(before[key])
        for key in with_dependencies(new, {**before, **new})
        if key in before and key not in new
        if key in offered or is_generated(before[key]) or key[1].startswith(STOCK_NAME)
    ]


def dropped_schedule_notes(
    printed: Sequence[Manifest], before: Objects, offered: Collection[Key], kubectl_flags: Sequence[str]
) -> Iterator[Remark]:
    """Yield how to delete the generated schedules that fall out of use; warn of those that others need."""
    new = {key_of(body): body for body in printed}
    after = {**before, **new}
    needed = with_dependencies([key for key, body in after.items() if not is_generated(body)], after)
    if unused := [f"{kind.lower()}/{name}" for kind, name in sorted(before.keys() - {*needed})]:
        namespace = printed[0]["metadata"]["namespace"]
        command = shlex.join(["kubectl", "delete", *unused, "-n", namespace, *kubectl_flags])
        yield step("DeleteSchedules", f"after the apply, delete the unused schedules with `{command}`")
    dropped = {*offered, *with_dependencies(new, before)}.difference(with_dependencies(new, after))
    others = [key for key in before if key[0] == MACHINE_KIND and key not in new]
    if lacking := [name for _, name in dropped.intersection(with_dependencies(others, after))]:
        followers = [name_of(before[key]) for key in others if dropped & {*with_dependencies([key], after)}]
        text = (
            f"these machines need schedules that the output lacks: {join_first_names(followers, 10)}. "
            f"An apply that prunes deletes {join_first_names(lacking, 10)}, if an earlier output had them"
        )
        yield warning("NeededScheduleDropped", "", text, "keep a copy in another file")
