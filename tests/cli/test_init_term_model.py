"""From a sheet and calendar files to the simulated loans, compared with a plain model.

The model counts quarters of an hour from the Monday of the first week.
"""

import random
from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from fivespot import load
from fivespot.core import simulate
from tests.cli.init_runs import of_sheet, printed
from tests.cli.running import run, written
from tests.cli.terms import random_shifts
from tests.support.sizes import seeds

ZONE = "Asia/Kolkata"
MONDAY = datetime(2027, 3, 1, tzinfo=ZoneInfo(ZONE))
DAY = 96
WEEK = 7 * DAY
DAYS = 21
ALL = frozenset(range(DAYS * DAY))


def instant(quarter: int) -> datetime:
    return MONDAY + timedelta(minutes=15 * quarter)


def date(day: int) -> str:
    return instant(day * DAY).date().isoformat()


def needed_by_owner(shifts: list[range], days_off: set[int]) -> set[int]:
    """Each shift that begins on no day off, with the break before it, or else with one quarter."""
    usual = {quarter % WEEK for shift in shifts for quarter in shift}
    needed = set()
    for shift in shifts:
        gap = next(count for count in range(WEEK) if (shift.start - 1 - count) % WEEK in usual)
        lead = gap if 1 <= gap <= 8 else 1
        for week in range(-WEEK, DAYS * DAY + WEEK, WEEK):
            if (week + shift.start) // DAY not in days_off:
                needed |= {*range(week + shift.start - lead, week + shift.stop)}
    return needed


def calendar(folder, name: str, chance: random.Random, *, is_freeze: bool) -> set[int]:
    """Write a random calendar's schedule into the folder, and return the quarters that it lends."""
    known = range(chance.randrange(5), DAYS - chance.randrange(5))
    lines = ["BEGIN:VCALENDAR"]
    lent = {*range(known.start * DAY, known.stop * DAY)}
    for day in chance.sample(known, 2 if is_freeze else 8):
        if is_freeze:
            event = range(day * DAY, (day + 1) * DAY)
            times = [f"DTSTART;VALUE=DATE:{instant(event.start):%Y%m%d}"]
        else:
            start = day * DAY + chance.randrange(80)
            event = range(start, start + chance.randint(1, 16))
            times = [f"DTSTART:{instant(start):%Y%m%dT%H%M%S}", f"DURATION:PT{15 * len(event)}M"]
        lines += ["BEGIN:VEVENT", f"UID:{day}", *times, "END:VEVENT"]
        lent -= {*event}
    (folder / "export.ics").write_text("\n".join([*lines, "END:VCALENDAR", ""]))
    years = f"--years={date(known[0])}/{date(known[-1])}"
    ended = run("calendar", "--ics", folder / "export.ics", f"--name={name}", f"--timezone={ZONE}", years)
    written(folder / "schedules", *printed(ended), name=f"{name}.yaml")
    return lent


@pytest.mark.parametrize("seed", seeds(1, 12))
def test_row_is_lent_when_all_that_it_follows_allows_it(tmp_path, seed):
    chance = random.Random(seed)
    (tmp_path / "schedules").mkdir()
    kinds = {"g12": False, "g14": False, "no-exam": True, "no-move": True}
    allowed = {name: calendar(tmp_path, name, chance, is_freeze=kind) for name, kind in kinds.items()}
    first = chance.randrange(DAYS - 3)
    single = chance.sample(range(DAYS), 3)
    days_off = {*single, *range(first, first + 3)}
    rows = ["node,Working hours,Timetable"]
    expected = {}
    for number in range(20):
        names = chance.sample([*kinds], chance.randrange(4))
        cell, shifts = random_shifts(chance)
        lent = ALL.intersection(*(allowed[name] for name in names))
        has_timetable = not all(kinds[name] for name in names)
        if chance.random() < 0.3 or needed_by_owner(shifts, set()) >= ALL:
            cell = chance.choice(["", "no owner"]) if has_timetable else "no owner"
        else:
            lent -= needed_by_owner(shifts, days_off)
        rows.append(f"d{number},{cell},{'; '.join(names)}")
        expected[f"d{number}"] = lent
    flags = [f"--timezone={ZONE}", "--schedule", tmp_path / "schedules", "--schedule-by=Timetable"]
    flags += [f"--days-off={','.join(map(date, single))}", f"--days-off={date(first)}/{date(first + 2)}"]
    fleet = load(written(tmp_path, *printed(of_sheet(tmp_path, "\n".join([*rows, ""]), *flags))))
    result = simulate(fleet, start=MONDAY, end=instant(DAYS * DAY))
    for row, (name, lent) in zip(rows[1:], expected.items(), strict=True):
        loans = [it for it in result.timeline(name) if it.phase == "Active"]
        middles = ((quarter, instant(quarter) + timedelta(minutes=7)) for quarter in ALL)
        assert {quarter for quarter, at in middles if any(it.start <= at < it.end for it in loans)} == lent, (
            row
        )
