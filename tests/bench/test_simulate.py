"""`5spot simulate` for a week of 100 machines, and the library for a year of 10,000."""

import subprocess
import sys
from pathlib import Path

from pytest_benchmark.fixture import BenchmarkFixture

from tests.bench.large_files import FLOORS, fleet_text

MACHINES = 100

YEAR = """
import resource, time
from datetime import UTC, datetime
from fivespot.core import Fleet, simulate
from tests.bench import sheets
from tests.bench.large_files import MACHINES

def row(number):
    i = number % 500
    hours = f"{5 + i % 3}:{i * 11 % 60:02}-{18 + i // 100}:{i * 7 % 60:02}"
    zone = ("Europe/Zurich", "America/New_York", "Asia/Tokyo")[i // 60 % 3]
    return sheets.row(f"desk-{number}", timezone=zone, **{"working-hours": hours})

schedules, machines = sheets.objects(map(row, range(MACHINES)))
fleet = Fleet.from_documents([*schedules, *machines])
begun = time.process_time()
run = simulate(fleet, start=datetime(2026, 1, 1, tzinfo=UTC), end=datetime(2027, 1, 1, tzinfo=UTC))
took, changes = time.process_time() - begun, sum(story.transitions for story in run.machines)
megabytes = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
print(f"{len(machines):,} machines on {len(schedules)} schedules, a year: {took:.1f} s, ", end="")
print(f"{megabytes:.0f} MB, {changes:,} changes")
"""


def test_a_week_of_a_hundred_machines_as_a_process(benchmark: BenchmarkFixture, tmp_path: Path) -> None:
    path = tmp_path / "fleet.yaml"
    path.write_text(fleet_text(MACHINES))
    command = [sys.executable, "-m", "fivespot", "simulate", "--from", "2026-03-02T00:00:00Z", str(path)]

    def run() -> str:
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    told = benchmark.pedantic(run, rounds=10, warmup_rounds=1)  # type: ignore[no-untyped-call]
    assert told.splitlines()[-1].startswith(f"{MACHINES} machines, {FLOORS} providers, ")
    benchmark.extra_info["machines"] = MACHINES
    benchmark.extra_info["target"] = "0.3 s"
    if benchmark.stats is not None:
        print(
            f"\n5spot simulate, {MACHINES} machines, 7 days: "
            f"{benchmark.stats.stats.min:.3f} s at best (target 0.3 s)"
        )


def test_a_year_of_ten_thousand_machines() -> None:
    """The targets are 20 s and 300 MB."""
    told = subprocess.run([sys.executable, "-c", YEAR], check=True, capture_output=True, text=True).stdout
    print(f"\n{told}")
