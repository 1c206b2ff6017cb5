"""A host is lent when everything that its row follows allows it: its working hours, and each schedule."""

from collections.abc import Mapping, Sequence
from typing import Final

from fivespot.cli.init.rules.columns import program_entries
from fivespot.cli.init.rules.existing import MAX_NAMES_PER_NOTE, Key, Manifest, Output, key_of, reference_to
from fivespot.cli.init.rules.generated import NamedHours, all_of
from fivespot.cli.init.rules.manifests import RowMachine, in_namespace
from fivespot.cli.init.rules.owners import owner_test
from fivespot.cli.init.rules.pattern import with_value
from fivespot.cli.init.rules.sheet import SheetRow
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.public.remarks import info
from fivespot.core.texts.phrases import join_in_order

_REJOIN_WITHOUT_OWNER: Final = "2h"
"""A host that is always lent has no next window, which would end a hold."""


def with_all_schedules(
    row_machines: Sequence[RowMachine],
    hours: Mapping[int, NamedHours],
    references: Mapping[int, Sequence[Manifest]],
    copies: Sequence[Manifest],
    *,
    rejoins: bool,
) -> Output:
    """Return the machines with their schedules. Both mappings go by line, and each row is in one or both.

    `references` name schedules of the user, which `copies` has. `rejoins` is false for `--rejoin never`.

    Raises:
        FivespotError: two different schedules would have one name.
    """
    providers = {(it["metadata"].get("namespace"), key_of(it)): it for it in copies}
    machines: list[Manifest] = []
    for each in row_machines:
        made = []
        followed = [*references.get(each.row.line, ())]
        if named := hours.get(each.row.line):
            made += [*named.members, named.schedule]
            followed.insert(0, reference_to(named.schedule))
        schedule = followed[0]
        if len(followed) > 1:
            made.append(all_of(followed))
            schedule = reference_to(made[-1])
        for body in in_namespace(made, each.namespace):
            _add(providers, each.namespace, body)
        machines.append(with_value(each.machine, "spec.schedule", schedule))
    has_owner = owner_test(providers.values())
    meanings: dict[str, list[str]] = {}
    for index, each in enumerate(row_machines):
        is_server = not has_owner(machines[index])
        if is_server:
            machines[index] = _without_triggers(machines[index], each.row, rejoins=rejoins)
        if named := hours.get(each.row.line):
            meaning = f"{named.meaning}, so no trigger" if is_server else named.meaning
            meanings.setdefault(meaning, []).append(each.name)
    notes = [
        info("HoursRead", "", f"{meaning}: {join_in_order(names, MAX_NAMES_PER_NOTE)}")
        for meaning, names in meanings.items()
    ]
    return Output(providers=[*providers.values()], machines=machines, notes=notes)


def _add(providers: dict[tuple[str | None, Key], Manifest], namespace: str | None, made: Manifest) -> None:
    if providers.setdefault((namespace, key_of(made)), made) != made:
        kind, name = key_of(made)
        raise FivespotError(
            f"a row needs the {kind} {name}, and another schedule would have this name; "
            "rename that schedule of --schedule, or its members"
        )


def _without_triggers(machine: Manifest, row: SheetRow, *, rejoins: bool) -> Manifest:
    """Return the machine with only the programs of its own row: the options describe an owner."""
    spec = {key: value for key, value in machine["spec"].items() if key not in ("reclaim", "killIfCommands")}
    if programs := program_entries(row.cells.get("programs", "")):
        spec["killIfCommands"] = programs
        if rejoins:
            after = value_at(machine, "spec", "reclaim", "rejoinAfter")
            spec["reclaim"] = {"rejoinAfter": after or _REJOIN_WITHOUT_OWNER}
    return {**machine, "spec": spec}
