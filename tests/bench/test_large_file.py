"""`lint`, `explain` and `simulate` on a file with 10,000 machines, against the time that PyYAML takes to load it."""

import subprocess
import sys
import time
from pathlib import Path

import yaml

from tests.cli.running import EXAMPLES, FIVESPOT, WEEK

MACHINES = 10_000
FLOORS = 50
COMMANDS = {
    ("lint",): 2,
    ("lint", "-o", "json"): 2,
    ("explain", "sm/desk-7", "-f"): 2,
    **{("simulate", *WEEK, "-o", output): 3 for output in ("table", "json", "yaml", "calendar", "html")},
}
"""Each command with its target, in multiples of PyYAML's time."""

# A child inherits the peak memory of its parent, so a small process starts the command.
MEASURE = """
import resource, subprocess, sys
subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL, check=True)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(used.ru_utime + used.ru_stime, used.ru_maxrss * 1024 / 1e6)
"""


def fleet_text(machines: int, floors: int) -> str:
    """The trading floor of the examples, repeated. Each floor has a schedule, and each desk its name, address and owner."""
    schedule, *desks = (EXAMPLES / "trading-floor.yaml").read_text().split("---\n")
    documents = [
        schedule.replace("floor-2", f"floor-{n}").replace("18:30", f"18:{n % 60:02}") for n in range(floors)
    ]
    for n in range(machines):
        desk = (
            desks[0]
            .replace("floor-2", f"floor-{n % floors}")
            .replace("10.20.2.7", f"10.20.{n // 250}.{n % 250 + 1}")
        )
        documents.append(desk.replace("desk-7", f"desk-{n}\n  labels:\n    owner: user-{n}"))
    return "---\n".join(documents)


def test_commands_on_ten_thousand_machines(tmp_path: Path) -> None:
    path = tmp_path / "fleet.yaml"
    path.write_text(fleet_text(MACHINES, FLOORS))
    begun = time.process_time()
    assert sum(1 for _ in yaml.load_all(path.read_text(), yaml.CSafeLoader)) == MACHINES + FLOORS
    base = time.process_time() - begun
    print(
        f"\n{MACHINES:,} machines, {path.stat().st_size / 1e6:.1f} MB: yaml.load_all takes {base:.2f} s of CPU"
    )
    for command, target in COMMANDS.items():
        told = subprocess.check_output([sys.executable, "-c", MEASURE, *FIVESPOT, *command, path], text=True)
        seconds, megabytes = map(float, told.split())
        print(
            f"{' '.join(command):50} {seconds:5.2f} s, {seconds / base:.2f} times (target {target}), {megabytes:.0f} MB (target 250)"
        )
