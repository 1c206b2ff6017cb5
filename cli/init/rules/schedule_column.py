"""`5spot init --schedule-by COLUMN`: the cell of each row names its schedules, among those of `--schedule`.

A cell has only names, with semicolons between them. It is never read as hours, and an empty one gets no
default.

If the file's schedules all name the same namespace, or all name none, the machines of every namespace may
follow them. Otherwise, as in an export of a cluster, each namespace has its own, and those that name none.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Final

import attrs

from fivespot.cli.init.rules.columns import ROOM
from fivespot.cli.init.rules.existing import (
    Key,
    Manifest,
    Output,
    key_in,
    key_of,
    reference_to,
    references_of,
    with_dependencies,
)
from fivespot.cli.init.rules.hours_text import hours_text
from fivespot.cli.init.rules.manifests import RowMachine, collision_problems, in_namespace
from fivespot.cli.init.rules.notes import line_ranges
from fivespot.cli.init.rules.pattern import FleetPattern, OfferedSchedules, own_namespace
from fivespot.cli.init.rules.schedule_file import copies_of, copy_warnings, in_namespace_of_file
from fivespot.cli.init.rules.sheet import Sheet, SheetRow
from fivespot.cli.init.rules.spelling import with_plain_separators
from fivespot.core.library.fleet import DEFAULT_NAMESPACE, Problem, Provider
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import Remark, info, note, warning
from fivespot.core.texts.object_names import as_name
from fivespot.core.texts.phrases import count_with_noun, join_first_names, join_in_order

_MAX_MACHINES: Final = 10
_MAX_KNOWN_NAMES: Final = 40


def without_schedule(pattern: FleetPattern, schedules: OfferedSchedules) -> FleetPattern:
    """Return the pattern for machines that will get their schedules from `schedules_of_rows`."""
    first, *others = schedules.namespaces
    machine = pattern.machine if others else in_namespace_of_file(pattern.machine, first)
    return attrs.evolve(pattern, machine=machine, providers=(), offered=schedules)


def names_in_cell(cell: str) -> list[str]:
    """Return the names of a cell, as they are typed."""
    return [name for each in cell.split(";") if (name := each.strip())]


def schedules_of_rows(
    row_machines: Sequence[RowMachine],
    column: str,
    schedules: OfferedSchedules,
    sheet: Sheet,
    now: datetime,
    *,
    may_be_empty: bool,
) -> tuple[dict[int, list[Manifest]], Output, list[Problem]]:
    """Return the references of each row's cell by line, the copies of these schedules, and refused cells."""
    output = Output()
    references: dict[int, list[Manifest]] = defaultdict(list)
    refused: dict[tuple[str, str], list[SheetRow]] = defaultdict(list)
    typed = {row.line: names_in_cell(row.cells.get(column, "")) for row, _ in row_machines}
    for namespace, members in grouped(row_machines, lambda each: each.namespace).items():
        offered = _offered(schedules, namespace)
        composites = _composites_by_member(offered)
        candidates = _candidates_by_name(offered, composites)
        followers_by_name = defaultdict(list)
        for each in members:
            for name in {*map(as_name, typed[each.row.line])} or ([] if may_be_empty else [""]):
                followers_by_name[name].append(each)
        followed = []
        for name, followers in sorted(followers_by_name.items()):
            if len(candidates.get(name, ())) != 1:
                refused[name, _remedy(name, candidates, schedules, namespace)] += (it.row for it in followers)
                continue
            (schedule,) = candidates[name]
            followed.append(schedule)
            for each in followers:
                references[each.row.line].append(reference_to(schedule.body))
            alone = [each for each in followers if not typed[each.row.line][1:]]
            output += Output(notes=[*_schedule_notes(schedule, followers, alone, composites)])
        if followed:
            copies, warnings = copies_of(followed, offered, now)
            notes = [*warnings, *copy_warnings(followed, namespace), *_member_notes(copies, followed)]
            notes += _room_warnings(members, references, candidates.keys(), copies)
            output += Output(providers=in_namespace(copies, namespace), notes=notes)
    cells = [(row, sheet.heading(column), text) for row, _ in row_machines for text in typed[row.line]]
    problems = [problem_of_rows(rows, column, why, sheet) for (_, why), rows in refused.items()]
    problems += collision_problems(cells, as_name, sheet.file, folded=with_plain_separators)
    notes = [*_cell_notes({text for _, _, text in cells}, schedules, output.providers)]
    return references, output + Output(notes=notes), problems


def _room_warnings(
    members: Sequence[RowMachine],
    references: Mapping[int, Sequence[Manifest]],
    offered_names: Collection[str],
    copies: Sequence[Manifest],
) -> Iterator[Remark]:
    """Warn of hosts whose room has a schedule that they do not follow, as after a move in only one column."""
    bodies = {key_of(it): it for it in copies}
    rooms = grouped(members, lambda each: as_name(each.row.cells.get(ROOM, "")))
    for room in sorted(rooms.keys() & offered_names):
        names = []
        for each in rooms[room]:
            keys = map(key_in, references.get(each.row.line, ()))
            if all(name != room for _, name in with_dependencies(keys, bodies)):
                names.append(each.name)
        if names:
            text = f"these hosts are in the room {room}, but do not follow its schedule: "
            text += join_in_order(names, _MAX_MACHINES)
            yield warning("RoomScheduleNotFollowed", room, text, "if they should, name it in their cells")


def _cell_notes(
    texts: Collection[str], schedules: OfferedSchedules, copies: Sequence[Manifest]
) -> Iterator[Remark]:
    # `London?` or `!London` may not mean london.
    if marked := {repr(text) for text in texts if with_plain_separators(text) != as_name(text)}:
        text = f"these cells name a schedule without their marks: {join_first_names(marked, 10)}"
        yield note("ScheduleCellHasMarks", "", text)
    if unused := {key_of(it.body) for it in schedules.providers}.difference(map(key_of, copies)):
        names = join_first_names({name for _, name in unused}, _MAX_KNOWN_NAMES)
        yield info("ScheduleNotFollowed", "", f"no lent row follows {names}")


def _offered(schedules: OfferedSchedules, namespace: str | None) -> list[Provider]:
    """Return the schedules that a machine of this namespace may follow, as those of one namespace."""
    first, *others = schedules.namespaces
    source = namespace if others else first
    by_key = {
        (each.kind, each.name): attrs.evolve(each, namespace=source or DEFAULT_NAMESPACE)
        for wanted in (None, source)  # the namespace's own schedule wins
        for each in schedules.providers
        if own_namespace(each) == wanted
    }
    return [*by_key.values()]


def _composites_by_member(providers: Sequence[Provider]) -> dict[Key, list[str]]:
    composites = defaultdict(list)
    for provider in providers:
        for member in set(references_of(provider.body)):
            composites[member].append(provider.name)
    return dict(composites)


def _candidates_by_name(
    providers: Sequence[Provider], composites: Mapping[Key, Sequence[str]]
) -> dict[str, list[Provider]]:
    # A composite may have the name of its member. The name then means the composite.
    return {
        name: [each for each in same if (each.kind, each.name) not in composites] or same
        for name, same in grouped(providers, lambda each: each.name).items()
    }


def _remedy(
    name: str,
    candidates: Mapping[str, Sequence[Provider]],
    schedules: OfferedSchedules,
    namespace: str | None,
) -> str:
    if name in candidates:
        kinds = " and a ".join(sorted(each.kind for each in candidates[name]))
        return f"{schedules.file} has a {kinds} of this name; rename one"
    known = join_first_names(candidates, _MAX_KNOWN_NAMES) or "none"
    if len(named := schedules.namespaces) > 1:
        known += f" for namespace {namespace}" if namespace else " without a namespace"
        known += f"; its namespaces are {join_first_names([*filter(None, named)])}: see --namespace"
    fault = f"there is no schedule {name}" if name else "it is empty"
    return f"{fault}; write the name of a schedule, or several with semicolons; {schedules.file} has {known}"


def problem_of_rows(rows: Sequence[SheetRow], column: str, remedy: str, sheet: Sheet) -> Problem:
    """Return one problem for the cells of several rows."""
    first, *others = sorted(rows, key=lambda row: row.line)
    if others:
        remedy = f"here and in {line_ranges([row.line for row in others])}, {remedy}"
    return sheet.cell_problem(first, column, remedy)


def _member_notes(copies: Sequence[Manifest], followed: Sequence[Provider]) -> list[Remark]:
    followed_keys = {key_of(each.body) for each in followed}
    members = [each for each in copies if key_of(each) not in followed_keys]
    texts = (f"a composite has the member {it['metadata']['name']} ({hours_text(it)})" for it in members)
    return [info("MemberCopied", "", text) for text in texts]


def _schedule_notes(
    schedule: Provider,
    followers: Sequence[RowMachine],
    alone: Sequence[RowMachine],
    composites: Mapping[Key, Sequence[str]],
) -> Iterator[Remark]:
    """`alone` are those of the `followers` whose cells name no other schedule."""
    name = schedule.name
    machines = join_in_order([each.name for each in followers], _MAX_MACHINES)
    count = count_with_noun(len(followers), "machine")
    text = f"the schedule {name} ({hours_text(schedule.body)}) has {count}: {machines}"
    yield info("ScheduleAssigned", name, text)
    if alone and (names := join_first_names(composites.get((schedule.kind, name), ()))):
        machines = join_in_order([each.name for each in alone], _MAX_MACHINES)
        text = f"{name} alone decides when to lend {machines}, although it is a member of {names}"
        yield warning("MemberDecidesAlone", name, text, "if you mean a composite, write its name instead")
