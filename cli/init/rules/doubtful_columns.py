"""Find the unused columns that seem to choose hosts, or to give their hours, zones or programs.

A fleet without such a column would not be the sheet's, so the user has to use it or to `--ignore` it. The
evidence is a heading, or the sort of the cells. A rule for all unused columns would refuse every export.

No advice fills in a value: `Opt out=x` would lend just the wrong hosts.
"""

import difflib
import functools
import re
import shlex
from collections.abc import Callable, Collection, Iterator, Sequence
from datetime import datetime
from typing import Final

from fivespot.cli.init.rules.answers import ANSWERS, NO, YES
from fivespot.cli.init.rules.column_lookup import caseless
from fivespot.cli.init.rules.columns import DAYS, HOURS, ROOM, ZONE
from fivespot.cli.init.rules.notes import line_ranges
from fivespot.cli.init.rules.programs import require_programs
from fivespot.cli.init.rules.sheet import Sheet, SheetRow, column_name
from fivespot.cli.init.rules.spelling import is_formula_error, with_plain_separators
from fivespot.core.errors import short_repr_for_message
from fivespot.core.library.fleet import Problem
from fivespot.core.schedule.typed_hours import TwoReadings, read_days, read_hours, read_zone
from fivespot.core.texts.phrases import join_first_names, join_in_order
from fivespot.core.times import zones

_LENDING: Final = "lend(able|ing)?|opt(ed|s)?_?(in|out)|participat(es?|ing|ion)|tak(es?|ing)_?part|agree[ds]"
"""Words that have no other meaning in an inventory, and so count anywhere in a heading."""
_SWITCH: Final = (
    "(en|dis)abled?|active|available|lent|borrow(able)?|shar(ed?|e?able|ing)|(in|ex)cluded?|exempt(ed)?"
    "|skip(ped)?|ignored?|omit|leaveout|consent(ed|s)?|inpool|pooled|5spot|killswitch"
)
"""Words that count only among fillers: `Is active` does, but `Last active` and `Shared folder` do not."""
_FILLERS: Final = (
    "(do|not?|dont|never|is|can|may|be|ok(ay)?|to|in|from|for|with|the|this|it"
    "|host|node|machine|desk|computer|pc|owner|pool|cluster|fleet|5spot|yn|yes|true|false){0,4}"
)
_NEGATIVE: Final = "out|no|n.?t|never|dis|inactive|ex|skip|ignore|omit|kill"
"""Parts of a heading such as `Opt out`, under which a yes keeps the host out."""
_COUNTS: Final = "(?!status|has_)[a-z]+[^s_]s|count|number|floor|level"
"""Under a plural such as `GPUs`, or one of these words, 1 and 0 are numbers, not yes and no."""
_NOT_TO_LEND: Final = re.compile(
    r"\bopt(ed|s)?.?out\b|\b((can)?not|(do|ca)n.?t|never) (be |to )?(lend|lent|borrow)"
    r"|^(retired|decommissioned|excluded|inactive|(in|under) repair|out of service)\b"
)
_PROGRAMS: Final = r"prog(ram[a-z]*|s)?|app(lication)?s?|software|process(es)?|commands?|executables?|kill\w*"
_OPTIONS: Final = (
    "on_?(unlock|load)|away_?for|keep_?awake|wake_?up|owner_?first|rejoin(_?after)?|taints?"
    "|reserved?_?(memory|disk)"
)
_BEFORE_CAPITAL: Final = re.compile("(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})")
"""Between the words of `SiteTimezone` and `TZName`, but not in `GPUs`."""
_CLOCK: Final = re.compile(r"\d\d?(:\d\d){1,2}( ?[ap]m)?|\d\d? ?[ap]m")
_BARE_CLOCK: Final = re.compile(r"\d\d?([.:h]\d\d){0,2} ?([ap]m|h)?")
_SHORTEST_SHIFT_SECONDS: Final = 4 * 3600
_EARLIEST_SHIFT_SECONDS: Final = 6 * 3600
_MAX_SAMPLE: Final = 200
_READERS: Final = {HOURS: read_hours, DAYS: read_days, ZONE: read_zone, "programs": require_programs}


def column_problems(
    sheet: Sheet,
    chosen: Sequence[SheetRow],
    unused: Collection[str],
    in_use: Collection[str],
    zone: str | None,
    now: datetime,
) -> Iterator[Problem]:
    """Yield a problem for each doubtful one of the `unused` columns.

    `in_use` are the known columns that have a source already. A row without its own zone gets `zone`.
    """
    without_zone = [row for row in chosen if ZONE not in in_use or (zone and ZONE not in row.cells)]
    for column in unused if chosen else ():
        index = sheet.indexes[column]
        if index == sheet.indexes.get(ROOM):  # rooms have names such as `8-12` or `Tokyo`
            continue
        heading = sheet.heading(column)
        cells = _sample(chosen, column)
        if cells and (not sheet.header[index] or is_formula_error(heading)):
            remedy = "it has values, but no heading; write one, or put a whole list into one cell"
            yield sheet.column_problem(column, remedy)
            continue
        if _may_choose_rows(sheet, chosen, column):
            doubt = f"which hosts to lend; if so, add --only {shlex.quote(f'{heading}=VALUE')}"
        elif rows := [row for row in chosen if _NOT_TO_LEND.search(caseless(row.cells.get(column, "")))]:
            lines = line_ranges([row.line for row in rows])
            words = join_in_order([*map(short_repr_for_message, _sample(rows, column))], 5)
            doubt = f"not to lend {lines} ({words}); if so, write # before the name"
        else:
            doubt = _doubt(heading, cells, in_use) if cells else ""
        if doubt := doubt or _doubt_of_places(heading, _sample(without_zone, column), zone, now):
            yield sheet.column_problem(column, f"this column may say {doubt}")


def _sample(rows: Sequence[SheetRow], column: str) -> list[str]:
    return [*{row.cells[column]: None for row in rows if column in row.cells}][:_MAX_SAMPLE]


def _has_word(words: str, heading: str) -> bool:
    spellings = (heading, _BEFORE_CAPITAL.sub(" ", heading))  # `TimeTable` is one word
    return any(re.search(f"(?<![a-z])({words})(?![a-z])", column_name(each)) for each in spellings)


def _may_choose_rows(sheet: Sheet, chosen: Sequence[SheetRow], column: str) -> bool:
    heading = sheet.heading(column)
    # Drop a remark in brackets. Drop the separators too, because `DoNotLend` has none.
    letters = re.sub(r"\([^()]*\)|\[[^][]*\]|[\W_]", "", heading.lower())
    is_switch = re.fullmatch(f"{_FILLERS}({_LENDING}|{_SWITCH}){_FILLERS}", letters) is not None
    # `Shared with` has people's names.
    is_on_lending = _has_word(_LENDING, heading) or (is_switch and not letters.endswith(("with", "to")))
    if is_on_lending and re.search(_NEGATIVE, letters.replace("node", "")):
        return True
    if all(caseless(row.cells.get(column, "")) in YES for row in chosen):  # as Active Directory's `Enabled`
        return False
    # A reason may follow an answer, as in `No - refused`; but `No GPU` is none.
    cells = [re.split(r" ?[(,:]| - ", caseless(row.cells.get(column, "")))[0] for row in sheet.rows]
    has_both = not YES.isdisjoint(cells) and not NO.isdisjoint(cells)
    is_binary = {*cells} - {""} == {"0", "1"} and not _has_word(_COUNTS, heading)
    has_answers = has_both or is_binary or 2 * sum(cell in ANSWERS for cell in cells) > sum(map(bool, cells))
    # Active Directory and Snipe-IT export flags that no host has.
    is_unset_flag = {*cells} == {"false"} or letters in ("byod", "requestable")
    return is_on_lending or (has_answers and not is_unset_flag) or heading.endswith(("?", "\uff1f"))


def _doubt(heading: str, cells: Sequence[str], in_use: Collection[str]) -> str:
    def use(column: str) -> str:
        name = column.replace("_", "-")
        if column in in_use:
            return f"move its values into the column {name}"
        if column != "programs" and _has_word("off|free|idle|away|lend|lent|available", heading):
            return f"write the owner's own into a column {name}"
        return f"add --column {shlex.quote(f'{name}={heading}')}{_corrections(cells, _READERS[column])}"

    def most(matches: Iterator[object]) -> bool:
        return 2 * sum(map(bool, matches)) >= len(cells)

    name = column_name(heading)
    clock = _BARE_CLOCK if _has_word("start|begin|from|end|until", heading) else _CLOCK
    if most(clock.fullmatch(caseless(cell)) for cell in cells):
        return "when the owner comes or goes; if so, write both times into a column working-hours"
    has_hours = most(map(_has_hours, cells))
    if _has_word("time_?zone|tz", heading) and not has_hours:  # before the words of `WorkingHoursTimeZone`
        return f"where the host is; if so, {use(ZONE)}"
    is_count = all(cell.isdigit() for cell in cells)  # as `Power-on hours`
    is_on_hours = name == "window" or (_has_word("schedules?|hours|timetable", heading) and not is_count)
    if is_on_hours or has_hours:
        by_name = f"if it names schedules, add --schedule FILE --schedule-by {shlex.quote(heading)}"
        return f"when the host is free; if the owner works then, {use(HOURS)}; {by_name}"
    if most(map(_has_days, cells)) or (_has_word("(week|work)?days", heading) and not is_count):
        return f"on which days the owner works; if so, {use(DAYS)}"
    if re.fullmatch(_OPTIONS, name):
        return "how to lend, but only an option sets that, for all rows; if so, split the sheet"
    if _has_word(_PROGRAMS, heading) or difflib.get_close_matches(name, ["programs"], cutoff=0.8):
        return f"which programs give the host back; if so, {use('programs')}"
    return ""


def _corrections(cells: Sequence[str], read: Callable[[str], object]) -> str:
    """Name the cells that the next run would refuse, to save the user that run."""
    refused = {}
    for cell in cells:
        try:
            read(cell)
        except ValueError as error:
            refused[short_repr_for_message(cell)] = error
    listed = join_in_order([*refused], 20)
    return f", and correct {listed} ({next(iter(refused.values()))})" if refused else ""


def _has_hours(cell: str) -> bool:
    try:  # the room 2-14 is no working day
        shifts = read_hours(cell)
    except TwoReadings:
        return re.match(r"24|0?([6-9]|1[01])(?!\d)", cell) is not None
    except ValueError:
        return False
    return any(
        it.days or (it.start >= _EARLIEST_SHIFT_SECONDS and it.end - it.start >= _SHORTEST_SHIFT_SECONDS)
        for it in shifts
    )


def _has_days(cell: str) -> bool:
    try:
        return len(read_days(cell)) > 1  # `Sun` may be a vendor
    except ValueError:
        return False


def _doubt_of_places(heading: str, cells: Sequence[str], assumed_zone: str | None, now: datetime) -> str:
    found = [zone for cell in cells if (zone := _zones_by_place().get(with_plain_separators(cell)))]
    # The tz database lacks many cities. But one person called Sofia says nothing.
    compared = {*found, assumed_zone} if assumed_zone and 2 * len(found) >= len(cells) else {*found}
    seasons = [now.replace(month=month, day=1) for month in (1, 7)]
    clocks = {tuple(at.astimezone(zones.zone(zone)).utcoffset() for at in seasons) for zone in compared}
    if 3 * len(found) < len(cells) or len(clocks) <= 1:
        return ""
    if all("/" in cell for cell in cells):
        return f"where the host is; if so, add --column {shlex.quote(f'timezone={heading}')}"
    return f"where the host is; if so, write {join_first_names({*found}, 5)} into a column timezone"


@functools.cache
def _zones_by_place() -> dict[str, str]:
    """Return the zone of each `Area/City`, and of each city. `Australia/North` is no city."""
    full = {name: zones.canonical(name) for name in sorted(zones.names()) if "/" in name}
    cities = {
        name.rpartition("/")[2]: zone
        for name, zone in full.items()
        if name.startswith(("Africa", "America", "Asia", "Europe")) or (name == zone and name[:3] != "Etc")
    }
    return {with_plain_separators(place): zone for place, zone in (full | cities).items()}
