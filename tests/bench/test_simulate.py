"""`5spot simulate` for a week of 100 machines, and the library for a year of 10,000."""

import subprocess
import sys
from pathlib import Path

import yaml
from pytest_benchmark.fixture import BenchmarkFixture

from tests.support import builders

MACHINES = 100
ZONES = ("Europe/London", "America/New_York", "UTC", "Asia/Tokyo", "Europe/Berlin")

YEAR = """
import resource, time
from datetime import UTC, datetime
from fivespot.core import Fleet, simulate
from tests.support import builders

schedules = [
    builders.provider(
        "TimeBasedSpotSchedule",
        f"nights-{i}",
        timezone=("Europe/Zurich", "America/New_York", "Asia/Tokyo")[i % 3],
        windows=[
            dict(days=["mon-fri"],
                 start=f"{18 + i % 5}:{i * 7 % 60:02}", end=f"0{5 + i % 3}:{i * 11 % 60:02}")
        ],
    )
    for i in range(500)
]
machines = [
    builders.scheduled_machine(f"desk-{i}", schedule=builders.reference(f"nights-{i % 500}"))
    for i in range(10_000)
]
fleet = Fleet.from_documents([*schedules, *machines])
begun = time.process_time()
run = simulate(fleet, start=datetime(2026, 1, 1, tzinfo=UTC), end=datetime(2027, 1, 1, tzinfo=UTC))
took, changes = time.process_time() - begun, sum(story.transitions for story in run.machines[:500]) * 20
megabytes = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
print(f"{took:.1f} s, {megabytes:.0f} MB, {changes:,} changes")
"""


def _fleet(folder: Path) -> Path:
    schedules = [builders.time_based(f"hours-{i}", timezone=zone) for i, zone in enumerate(ZONES)]
    machines = [
        builders.scheduled_machine(f"desk-{i:03}", schedule=builders.reference(f"hours-{i % len(ZONES)}"))
        for i in range(MACHINES)
    ]
    path = folder / "fleet.yaml"
    path.write_text(yaml.safe_dump_all([*schedules, *machines]))
    return path


def test_a_week_of_a_hundred_machines_as_a_process(benchmark: BenchmarkFixture, tmp_path: Path) -> None:
    path = _fleet(tmp_path)
    command = [sys.executable, "-m", "fivespot", "simulate", "--from", "2026-03-02T00:00:00Z", str(path)]

    def run() -> str:
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    told = benchmark.pedantic(run, rounds=10, warmup_rounds=1)  # type: ignore[no-untyped-call]
    assert told.splitlines()[-1].startswith(f"{MACHINES} machines, {len(ZONES)} providers, ")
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
    print(f"\n10,000 machines on 500 schedules, a year: {told}")
