"""From a timetable's export to the hours of a month: `calendar`, `init` and `history` for a campus.

Each room has twenty hosts, and sixteen classes a week. One host in five belongs to a member of staff.
The figures are processor time and peak memory. The target: no command takes longer for a row, an event or a
machine of the large campus than for one of the small campus.
"""

import json
import os
from datetime import UTC, datetime, timedelta
from itertools import product
from pathlib import Path
from random import Random

import pytest
import yaml

from tests.bench import sheets
from tests.bench.large_files import usage
from tests.support import builders
from tests.support.desks import serving, stored
from tests.support.records import usual_record

ROOMS = [int(size) for size in os.environ.get("FIVESPOT_BENCH_ROOMS", "3,100").split(",")]
HOSTS_PER_ROOM = 20
WEEKS = 12
TODAY = datetime.now(UTC).date()
MONDAY = TODAY - timedelta(days=TODAY.weekday())
TERMS = {"spring.ics": MONDAY, "summer.ics": MONDAY + timedelta(weeks=WEEKS + 3)}
YEAR = TODAY.year
FILES = [word for name in TERMS for word in ("--ics", name)]
IN_LONDON = ("--before", "15m", "--timezone", "Europe/London")
YEARS = ("--years", f"{MONDAY}/{MONDAY + timedelta(weeks=30)}")

pytestmark = [pytest.mark.timeout(3600), pytest.mark.parametrize("rooms", ROOMS)]


@pytest.fixture(autouse=True)
def _in_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))


def timed(label: str, *command: str, status: int = 0) -> str:
    """Print what a command uses, and return its output."""
    seconds, megabytes = usage(command, status, output=Path("output"))
    print(f"\n{label:64} {seconds:6.2f} s, {megabytes:4.0f} MB", end="", flush=True)
    return Path("output").read_text()


def write_terms(rooms: range) -> int:
    """Write the exports, and return their number of series. Each series skips a week; some move a class."""
    count = 0
    for name, monday in TERMS.items():
        lines = ["BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//example//timetable//EN"]
        for room in rooms:
            chance = Random(f"{name} {room}")
            for day, hour in chance.sample([*product(range(5), range(9, 17))], 16):
                start = datetime.fromisoformat(f"{monday + timedelta(days=day)}T{hour:02}:00")
                lines += _series(f"{name}-{room}-{day}-{hour}", start, room, chance)
                count += 1
        Path(name).write_text("\r\n".join([*lines, "END:VCALENDAR", ""]), newline="")
    return count


def _series(uid: str, start: datetime, room: int, chance: Random) -> list[str]:
    def at(name: str, time: datetime) -> str:
        return f"{name};TZID=Europe/London:{time:%Y%m%dT%H%M%S}"

    def event(begin: datetime, *timing: str) -> list[str]:
        times = (at("DTSTART", begin), at("DTEND", begin + timedelta(minutes=50)))
        about = (f"SUMMARY:Module {module}", f"LOCATION:Lab G{room}", "DESCRIPTION:Practical class")
        return [
            "BEGIN:VEVENT",
            f"UID:{uid}",
            "DTSTAMP:20260901T080000Z",
            *times,
            *timing,
            *about,
            "END:VEVENT",
        ]

    module = chance.randrange(1000, 9999)
    skipped, moved = (start + timedelta(weeks=week) for week in chance.sample(range(1, WEEKS), 2))
    lines = event(start, f"RRULE:FREQ=WEEKLY;COUNT={WEEKS}", at("EXDATE", skipped))
    if chance.random() < 0.1:
        lines += event(moved + timedelta(hours=1), at("RECURRENCE-ID", moved))
    return lines


def write_schedules(rooms: int) -> None:
    """Write a schedule for each room into the folder `schedules`. All have G0's events."""
    write_terms(range(1))
    line = ("calendar", *FILES, "--location", "G0", "--name", "g0", *IN_LONDON, *YEARS)
    usage(line, output=Path("g0.yaml"))
    Path("schedules").mkdir()
    for room in range(rooms):
        text = Path("g0.yaml").read_text().replace("name: g0", f"name: g{room}").replace("G0", f"G{room}")
        Path(f"schedules/g{room}.yaml").write_text(text)


def campus(rooms: int) -> list[dict[str, str]]:
    def host(number: int) -> dict[str, str]:
        room = number // HOSTS_PER_ROOM
        hours = f"{8 + number % 3}:00-{16 + number % 4}:30" if number % 5 == 0 else "no owner"
        cells = {"room": f"g{room}", "working-hours": hours, "Timetable": f"G{room}; no-exam"}
        return sheets.row(f"pc-{number}", **cells)

    return [host(number) for number in range(rooms * HOSTS_PER_ROOM)]


def test_calendar(rooms: int) -> None:
    series = write_terms(range(rooms))
    label = f"{series:,} series: calendar"
    room = ("calendar", *FILES, "--location", "G0", "--name", "g0", *IN_LONDON)
    timed(f"{label} --location", *room)
    printed = timed(f"{label} --location --years", *room, *YEARS)
    Path("g0.yaml").write_text(printed)
    assert "as spring.ics, summer.ics at G0" in timed(
        f"{label} --check", "calendar", "--check", "g0.yaml", *FILES
    )
    # G0's events are wrong for each other room.
    copies = (printed.replace("name: g0", f"name: g{n}").replace("G0", f"G{n}") for n in range(rooms))
    Path("all.yaml").write_text("".join(copies))
    found = timed(f"{label} --check of {rooms} rooms", "calendar", "--check", "all.yaml", *FILES, status=1)
    assert found.count(" differences to ") == rooms - 1


def test_init_and_history(rooms: int, tmp_path: Path) -> None:
    write_schedules(rooms)
    Path("schedules/no-exam.yaml").write_text(yaml.safe_dump(_NO_EXAM))
    rows = campus(rooms)
    Path("lab.csv").write_text(sheets.sheet(rows))
    label = f"{len(rows):,} hosts:"
    line = ("init", "lab.csv", *sheets.OPTIONS, "--schedule", "./schedules", "--schedule-by", "Timetable")
    line += ("--days-off", f"{YEAR}-03-26,{YEAR}-03-29,{YEAR}-12-24/{YEAR}-12-31")
    printed = timed(f"{label} init --schedule-by --days-off", *line)
    assert printed.count("\nkind: ScheduledMachine") == len(rows)

    now = datetime.now(UTC).replace(microsecond=0)
    objects = stored(list(yaml.load_all(printed, yaml.CSafeLoader)), now)
    machines = [each for each in objects if each["kind"] == "ScheduledMachine"]
    records = [usual_record(seed, now) for seed in range(97)]
    for number, machine in enumerate(machines):
        size = {"millicores": 8000, "memoryBytes": 2**35, "gpus": number % 2}
        machine["status"] |= {"record": records[number % len(records)], "lastSize": size}
    Path("export.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    with serving(objects, tmp_path / "kubeconfig"):
        access = ("--kubeconfig", "kubeconfig")
        assert timed(f"{label} the same with the stored fleet", *line, *access) == printed
        for form in _HISTORIES:
            timed(f"{label} history {' '.join(form)}", "history", *form, *access)
    timed(f"{label} history -f --month last --by room", "history", "-f", "export.json", *_BY_ROOM)


_BY_ROOM = ("--month", "last", "--by", "room")
_HISTORIES = ((), ("PC_7",), ("--month", "last"), _BY_ROOM, (*_BY_ROOM, "-o", "csv"), ("-o", "html"))
_NO_EXAM = builders.provider(
    "TimeBasedSpotSchedule",
    "no-exam",
    timezone="Europe/London",
    windows=[{"days": ["mon-sun"], "start": "00:00", "end": "24:00"}],
    holidays=[f"{YEAR}-05-17/{YEAR}-05-28"],
)
