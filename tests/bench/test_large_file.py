"""The commands on files with 10,000 machines, against the time that PyYAML takes to load the file.

Both are processor time. `yaml.load_all` with `CSafeLoader` runs just before and after each command.
"""

import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import yaml

from tests.bench.large_files import FLOORS, MACHINES, exported, fleet_text, measure
from tests.cli.running import WEEK

COMMANDS = {
    ("lint",): 2,
    ("lint", "-o", "json"): 2,
    ("explain", "sm/desk-7", "-f"): 2,
    **{
        ("simulate", *WEEK, "-o", output): 3
        for output in ("table", "json", "yaml", "csv", "calendar", "html")
    },
}
"""Each command with its target, in multiples of PyYAML's time."""
MONDAY = datetime(2026, 3, 2, tzinfo=UTC)
RECLAIMS = {
    "at one instant": lambda n: 0,
    "every 3 s of a night": lambda n: 3 * n,
    "at any second of five nights": lambda n: 86_400 * (n // FLOORS % 5) + n * 7919 % 36_000,
}
"""When each desk is reclaimed, in seconds after Monday 20:00."""

pytestmark = pytest.mark.timeout(1800)

RECORDS = f"""
import sys
from datetime import UTC, datetime
from fivespot import load
from fivespot.core import simulate
start, end = datetime(2026, 3, 2, tzinfo=UTC), datetime(2026, 3, 9, tzinfo=UTC)
run = simulate(load(sys.argv[1]), start=start, end=end)
assert len(run.records()) > 10 * {MACHINES}
"""


@pytest.fixture
def fleet(tmp_path: Path) -> Path:
    path = tmp_path / "fleet.yaml"
    path.write_text(fleet_text())
    return path


def test_commands_on_ten_thousand_machines(fleet: Path) -> None:
    for command, target in COMMANDS.items():
        measure(" ".join(word for word in command if word not in WEEK), (*command, fleet), fleet, target)


def test_records_of_ten_thousand_machines(fleet: Path) -> None:
    measure("load, simulate and records()", (fleet,), fleet, 3, program=(sys.executable, "-c", RECORDS))


def test_simulation_of_an_export(tmp_path: Path) -> None:
    path, evening = tmp_path / "export.yaml", MONDAY + timedelta(hours=22)
    path.write_text(yaml.dump_all(exported(evening), Dumper=yaml.CSafeDumper))
    measure("simulate an export", ("simulate", "--from", evening.isoformat(), path), path, 3)


def test_simulation_that_reclaims_each_machine(fleet: Path) -> None:
    script = fleet.with_name("script.yaml")
    for label, seconds in RECLAIMS.items():
        times = (MONDAY + timedelta(hours=20, seconds=seconds(n)) for n in range(MACHINES))
        script.write_text(
            "".join(f"- {{at: {at:%FT%TZ}, reclaim: desk-{n}}}\n" for n, at in enumerate(times))
        )
        measure(f"reclaims {label}", ("simulate", *WEEK, "--script", script, fleet), fleet, 5)


def test_diff_of_two_files(fleet: Path) -> None:
    new = fleet.with_name("new.yaml")
    new.write_text(fleet_text(leaving=19))
    measure("diff OLD NEW", ("diff", *WEEK, fleet, new), fleet, 5.5, status=1)
    new.write_text(fleet_text(leaving=19, programs="java"))
    for output in ("text", "json"):
        command = ("diff", *WEEK, "-o", output, fleet, new)
        measure(f"diff -o {output}, all machines edited", command, fleet, 5.5, status=1)
