"""A large fleet as a file, and the time that a command takes for it."""

import json
import subprocess
import sys
import time
from datetime import datetime
from pathlib import Path

import yaml

from tests.cli.running import EXAMPLES, FIVESPOT
from tests.support.desks import stored

MACHINES = 10_000
FLOORS = 50
# A child inherits the peak memory of its parent, so a small process starts the command.
MEASURE = """
import resource, subprocess, sys
ended = subprocess.run(sys.argv[2:], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
assert ended.returncode == int(sys.argv[1]), ended.stderr[-2000:]
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(used.ru_utime + used.ru_stime, used.ru_maxrss * 1024 / 1e6)
"""


def fleet_text(machines: int, floors: int) -> str:
    """The examples' trading floor, repeated. Each floor has a schedule, each desk an address and an owner."""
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


def exported(now: datetime, machines: int = MACHINES) -> list[dict]:
    """The same fleet as a cluster has it. One desk of each floor is simulated, and the others are copies."""
    few = stored(list(yaml.load_all(fleet_text(FLOORS, FLOORS), yaml.CSafeLoader)), now)
    desks = [json.dumps(desk) for desk in few[FLOORS:]]
    copies = (
        desks[n % FLOORS]
        .replace(f"desk-{n % FLOORS}", f"desk-{n}")
        .replace(f"10.20.0.{n % FLOORS + 1}", f"10.20.{n // 250}.{n % 250 + 1}")
        for n in range(machines)
    )
    return [*few[:FLOORS], *map(json.loads, copies)]


def parsing(path: Path) -> float:
    """Return the seconds of CPU that PyYAML takes to load a file."""
    text, begun = path.read_text(), time.process_time()
    assert sum(1 for _ in yaml.load_all(text, yaml.CSafeLoader))
    return time.process_time() - begun


def measure(
    label: str,
    command: tuple,
    file: Path,
    target: float | None = None,
    status: int = 0,
    program: tuple = FIVESPOT,
) -> None:
    """Print a command's time against the parsing of a file just before and after it: shared hosts drift."""
    line, before = [sys.executable, "-c", MEASURE, str(status), *program, *command], parsing(file)
    seconds, megabytes = map(float, subprocess.check_output(line, text=True).split())
    base = (before + parsing(file)) / 2
    ratio = f"{seconds / base:.2f} times {base:.1f} s (target {target or '-'})"
    print(f"\n{label:40} {seconds:5.2f} s, {ratio}, {megabytes:.0f} MB", end="")
