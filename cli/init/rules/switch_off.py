"""Give a host back if its row says no: print its stored machine with `enabled: false`.

An apply deletes nothing, so omitting the machine would leave the host lent. A row without a stored machine
gets none: it need not be a host, and a new machine would close its Node.

Several runs may split one sheet, and only one of them may print a machine. So each machine has a *record*:
an annotation with the conditions of the run that prints it.
"""

import json
import shlex
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

import attrs

from fivespot.cli.init.rules.answers import ANSWERS
from fivespot.cli.init.rules.column_lookup import caseless
from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Manifest, Output, Stored, host_of, names_of
from fivespot.cli.init.rules.manifests import RowMachine, commented_machines, unchosen_machine
from fivespot.cli.init.rules.pattern import FleetPattern
from fivespot.cli.init.rules.portable import applied_manifest, is_switch_applied
from fivespot.cli.init.rules.row_selection import Conditions, Selection, condition_key
from fivespot.cli.init.rules.sheet import Sheet
from fivespot.core.api.merge_patch import merged
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import Problem
from fivespot.core.library.switches import SWITCHES
from fivespot.core.names import ONLY_ANNOTATION
from fivespot.core.public.remarks import Remark, info, note, warning
from fivespot.core.texts.phrases import join_first_names


class LeftOutRow(NamedTuple):
    """The machine that a row would give, in its namespace; and the cells that leave it out, none for `#`."""

    machine: Manifest
    failed: Mapping[str, str]


def with_records(output: Output, conditions: Conditions) -> Output:
    """Return the output with the record of this run on each machine, if the run has conditions."""
    record = {"metadata": {"annotations": {ONLY_ANNOTATION: json.dumps(conditions, ensure_ascii=False)}}}
    machines = [merged(machine, record) if conditions else machine for machine in output.machines]
    return attrs.evolve(output, machines=machines)


def _record_of(machine: Manifest | None) -> Conditions:
    try:
        record = json.loads(value_at(machine, "metadata", "annotations", ONLY_ANNOTATION))
        return {heading: [*map(str, values)] for heading, values in record.items()}
    except ValueError, TypeError, AttributeError:  # there is none, or a person has edited it
        return {}


def left_out_rows(sheet: Sheet, selection: Selection, pattern: FleetPattern) -> Iterator[LeftOutRow]:
    """Yield the rows that `#` or `--only` leaves out."""
    yield from (LeftOutRow(machine, {}) for machine in commented_machines(sheet, pattern))
    for row in selection.unchosen:
        name = row.cells.get("name", "")
        for each in {name, name.partition("(")[0]}:  # a reason may follow the name, as in `desk-2 (RMA)`
            yield LeftOutRow(unchosen_machine(row, each, sheet, pattern), selection.failed(row))


def switched_off(
    left_out: Iterable[LeftOutRow],
    lent: Iterable[Manifest],
    stored: Stored,
    conditions: Conditions,
    kubectl_flags: Sequence[str],
) -> Output:
    """Return this run's stored machines of the rows that are `left_out`, with notes on them and on others.

    A machine that also belongs to a `lent` one is omitted, and so is one that is being deleted.
    """
    rows = {key: row for row in left_out for key in _identities(row.machine)}
    of_lent_rows = {key for machine in lent for key in _identities(machine) if key[0] != "address"}
    records = [*{str(record): record for record in map(_record_of, stored.here)}.values()]
    own = []
    others: dict[tuple[str, bool], list[str]] = defaultdict(list)
    for machine in stored.machines:
        keys = _identities(machine)
        if keys.isdisjoint(rows) or keys & of_lent_rows or machine["metadata"].get("deletionTimestamp"):
            continue
        row = rows[min(keys & rows.keys())]
        if _belongs_to_run(machine, row, conditions, records):
            own.append(machine)
        elif all(machine["spec"].get(field, usual) == usual for field, usual in SWITCHES.items()):
            metadata = machine["metadata"]
            others[metadata["namespace"], _is_chosen_by(_record_of(machine), row)].append(metadata["name"])
    notes = [
        _stays_lent(names, namespace, kubectl_flags, is_chosen=is_chosen)
        for (namespace, is_chosen), names in others.items()
    ]
    if listed := join_first_names(names_of(own), MAX_NAMES_PER_NOTE):
        notes.append(info("SwitchedOff", "", f"switched off: {listed}"))
    return Output(machines=[*map(_disabled, own)], notes=notes)


def gives_host_back(machines: Iterable[Manifest], stored: Stored) -> bool:
    """Whether one of the machines that are switched off is still enabled in the cluster."""
    return any(value_at(stored.same_as(it), "spec", "enabled") is not False for it in machines)


def _identities(machine: Manifest) -> set[tuple[str, ...]]:
    """Return the keys of which a machine shares at least one with the manifest of its row."""
    host = host_of(machine)
    if value_at(machine, "spec", "node"):
        # The row names the Node, not the machine. Another cluster may have a Node of the same name.
        return {("node", value_at(machine, "spec", "kubeconfigSecretRef", "name") or "", host)}
    name = ("name", machine["metadata"]["namespace"], machine["metadata"]["name"])
    return {name, ("address", host)} if host else {name}


def _belongs_to_run(
    machine: Manifest, row: LeftOutRow, conditions: Conditions, records: Sequence[Conditions]
) -> bool:
    record = _record_of(machine)
    if machine["metadata"]["namespace"] != row.machine["metadata"]["namespace"]:
        return False
    if not row.failed:
        return record in (conditions, {})
    # A row may have moved to another run's site. `GPU=yes` and `GPU=no` split a sheet, too.
    for other in records:
        if _is_chosen_by(other, row) and all({*other[key]}.isdisjoint(conditions[key]) for key in row.failed):
            return False
    # An empty VALUE alone does not show that the column says yes and no.
    words = ({*conditions[heading]} - {""} or {cell} for heading, cell in row.failed.items())
    shared = record.keys() & conditions.keys() - row.failed.keys()
    is_of_other_site = any({*record[key]}.isdisjoint(conditions[key]) for key in shared)
    return record == conditions or (all(each & ANSWERS for each in words) and not is_of_other_site)


def _is_chosen_by(record: Conditions, row: LeftOutRow) -> bool:
    return bool(row.failed) and all(cell in record.get(heading, ()) for heading, cell in row.failed.items())


def _disabled(stored: Manifest) -> Manifest:
    # The next yes removes each field that this manifest has and that one lacks. So print none that a patch
    # has set, such as a kill switch, or a person's own `enabled: false`.
    manifest = applied_manifest(stored)
    spec = {key: value for key, value in manifest["spec"].items() if key not in SWITCHES}
    return manifest | {"spec": spec if is_disabled_by_hand(stored) else spec | {"enabled": False}}


def is_disabled_by_hand(stored: Manifest) -> bool:
    """Whether a stored machine has `enabled: false`, although its last manifest did not."""
    return stored["spec"].get("enabled") is False and not is_switch_applied(stored, "enabled")


def _stays_lent(names: Sequence[str], namespace: str, flags: Sequence[str], *, is_chosen: bool) -> Remark:
    listed = join_first_names(names, MAX_NAMES_PER_NOTE)
    if is_chosen:  # by their own record
        return note("LentByOtherRun", "", f"a run with another --only lends these: {listed}")
    patch = ("--type=merge", "-p", '{"spec":{"enabled":false}}')
    command = shlex.join(["kubectl", "patch", "sm", *sorted(names), "-n", namespace, *patch, *flags])
    remedy = f"unless another run prints them, run: {command}"
    return warning("LeftOutStaysLent", "", f"left out, but still lent: {listed}", remedy)


def forgotten_conditions(
    sheet: Sheet, chosen: Sequence[RowMachine], unused: Collection[str], stored: Stored
) -> Iterator[Problem]:
    """Yield a problem for each `unused` column by which earlier runs would have left a chosen row out."""
    records = [_record_of(stored.same_as(machine)) for _, machine in chosen]
    for column in unused:
        values = {value for record in records for value in record.get(condition_key(sheet, column), ())}
        if values and any(caseless(row.cells.get(column, "")) not in values for row, _ in chosen):
            options = shlex.join(f"--only={sheet.heading(column)}={value}" for value in sorted(values))
            yield sheet.column_problem(column, f"an earlier run has chosen rows by it; add {options}")
