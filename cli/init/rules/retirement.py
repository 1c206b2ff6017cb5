"""Name the stored objects that the output of a sheet no longer has.

A plain apply deletes nothing, so the host of a row that is left out stays lent. An apply that prunes deletes
what the output lacks, even a schedule that another machine still follows.
"""

import shlex
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from fivespot.cli.init.rules.existing import (
    MAX_NAMES_PER_NOTE,
    Key,
    Manifest,
    host_of,
    key_of,
    with_dependencies,
)
from fivespot.cli.init.rules.row_selection import quoted_cells
from fivespot.core.kubernetes.bodies import name_of, value_at
from fivespot.core.library.statements import grouped
from fivespot.core.library.switches import SWITCHES
from fivespot.core.names import MACHINE_KIND
from fivespot.core.public.remarks import Remark, note, warning
from fivespot.core.texts.phrases import join_first_names, join_in_order

_MAX_LISTED: Final = 10


class LeftOutMachine(NamedTuple):
    """The machine of a row that is left out. `cells` are those of an `UnchosenRow`; a comment has none."""

    machine: Manifest
    cells: Mapping[str, str]


def machines_left_behind(
    stored: Iterable[Manifest], left_out: Iterable[LeftOutMachine], printed: Iterable[Manifest], default: str
) -> list[LeftOutMachine]:
    """Return the `stored` machines that belong to a row that is `left_out`, and to no `printed` one.

    Machines that are being deleted are omitted. `default` is the namespace of manifests without one.
    """
    cells_by_key = {key: cells for machine, cells in left_out for key in _identities(machine, default)}
    of_rows = {key for machine in printed for key in _identities(machine, default)}
    return [
        LeftOutMachine(machine, cells_by_key[min(keys & cells_by_key.keys())])
        for machine in stored
        if (keys := _identities(machine, default)) & cells_by_key.keys()
        and not keys & of_rows
        and not machine["metadata"].get("deletionTimestamp")
    ]


def _identities(machine: Manifest, default: str) -> set[tuple[str, ...]]:
    """Return the keys of which a machine shares at least one with the manifest of its row."""
    host = host_of(machine)
    if value_at(machine, "spec", "node"):
        # The row names the Node, not the machine. Another cluster may have a Node of the same name.
        return {("node", value_at(machine, "spec", "kubeconfigSecretRef", "name") or "", host)}
    name = ("name", machine["metadata"].get("namespace", default), machine["metadata"]["name"])
    return {name, ("address", host)} if host else {name}


def retirement_notes(left_behind: Iterable[LeftOutMachine], kubectl_flags: Sequence[str]) -> list[Remark]:
    """Return how to delete these stored machines; as a warning, unless they are switched off.

    `kubectl_flags` name the cluster of the machines. Each set of deciding columns gets its own command,
    because the user may print the rows of another site in another run.
    """
    notes = []
    groups = grouped(
        left_behind,
        lambda it: (it.machine["metadata"]["namespace"], _is_switched_off(it.machine), tuple(it.cells)),
    )
    for (namespace, is_switched_off, headings), members in groups.items():
        names = _names(members)
        verb, stay, them = ("are", "stay", "them") if len(names) > 1 else ("is", "stays", "it")
        state = f"{stay} stored, although switched off" if is_switched_off else f"{stay} lent"
        remedy = f"to retire {them}"
        if headings:
            text = f"{_names_with_cells(members)} {verb} left out, but {state}"
            text += f", unless an apply that prunes deletes {them}"
            remedy += f", unless another run prints {them}"
        else:
            text = f"{join_first_names(names, MAX_NAMES_PER_NOTE)} {verb} commented out, but {state}"
        command = shlex.join(["kubectl", "delete", "sm", *names, "-n", namespace, *kubectl_flags])
        make, code = (note, "LeftOutStaysStored") if is_switched_off else (warning, "LeftOutStaysLent")
        notes.append(make(code, "", text, f"{remedy}, run: {command}"))
    return notes


def _names(machines: Iterable[LeftOutMachine]) -> list[str]:
    return sorted(each.machine["metadata"]["name"] for each in machines)


def _names_with_cells(machines: Iterable[LeftOutMachine]) -> str:
    # The rarest cells come first: they may be slips, such as `y` for `yes`.
    by_cells = sorted(grouped(machines, lambda it: quoted_cells(it.cells)).items(), key=lambda it: len(it[1]))
    texts = [f"{join_first_names(_names(same), MAX_NAMES_PER_NOTE)} ({cells})" for cells, same in by_cells]
    return join_in_order(texts, _MAX_LISTED)


def _is_switched_off(machine: Manifest) -> bool:
    return any(value_at(machine, "spec", field) not in (None, usual) for field, usual in SWITCHES.items())


def dropped_schedule_warnings(
    printed: Iterable[Manifest],
    stored: Iterable[Manifest],
    offered: Collection[Key],
    retired: Collection[str],
) -> list[Remark]:
    """Warn if a machine outside the output follows a schedule that an earlier output may have had.

    Args:
        printed: the manifests of one namespace.
        stored: the objects of that namespace.
        offered: the schedules of `--schedule-by`, followed or not.
        retired: namespace and name of the machines left behind. An apply that prunes deletes them, too.
    """
    before = {key_of(body): body for body in stored}
    new = {key_of(body): body for body in printed}
    after = before | new
    dropped = {*offered, *with_dependencies(new, before)}.difference(with_dependencies(new, after))
    others = [
        key
        for key, body in before.items()
        if body["kind"] == MACHINE_KIND and key not in new and name_of(body) not in retired
    ]
    if not (lacking := [name for _, name in dropped.intersection(with_dependencies(others, after))]):
        return []
    followers = [name_of(before[key]) for key in others if dropped & {*with_dependencies([key], after)}]
    text = (
        f"these machines need schedules that the output lacks: {join_first_names(followers, _MAX_LISTED)}. "
        f"An apply that prunes deletes {join_first_names(lacking, _MAX_LISTED)}, "
        "if an earlier output had them"
    )
    return [warning("NeededScheduleDropped", "", text, "keep a copy in another file")]
