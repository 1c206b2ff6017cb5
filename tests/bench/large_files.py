"""A large fleet as a file, and the time that a command takes for it."""

import functools
import json
import os
import subprocess
import sys
import time
from datetime import datetime
from pathlib import Path

import yaml

from tests.bench import sheets
from tests.cli.running import FIVESPOT
from tests.support.desks import stored

MACHINES = int(os.environ.get("FIVESPOT_BENCH_MACHINES", "10000"))
FLOORS = 50
# A child inherits the peak memory of its parent, so a small process starts the command.
MEASURE = """
import resource, subprocess, sys
ended = subprocess.run(sys.argv[3:], stdout=open(sys.argv[2], "w"), stderr=subprocess.PIPE)
assert ended.returncode == int(sys.argv[1]), ended.stderr[-2000:]
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(used.ru_utime + used.ru_stime, used.ru_maxrss * 1024 / 1e6)
"""


@functools.cache
def fleet_text(machines: int = MACHINES, *, leaving: int = 18, programs: str = sheets.PROGRAMS) -> str:
    """Return what `init` prints for hosts that each have an owner. Each floor has its own working hours.

    The owners leave in the hour `leaving`. Those of every fifth floor work at night instead, so that some
    hosts are closed and some are lent at most times.
    """

    def row(number: int) -> dict[str, str]:
        floor = number % FLOORS
        hours = f"21:{floor:02}-{leaving - 12}:00" if floor % 5 == 0 else f"8:00-{leaving}:{floor:02}"
        cells = {"working-hours": hours, "labels": f"floor={floor}; owner=user-{number}"}
        return sheets.row(f"desk-{number}", programs=programs, **cells)

    return sheets.printed(map(row, range(machines)))


def exported(now: datetime) -> list[dict]:
    """The same fleet as a cluster has it. One desk of each floor is simulated, and the others are copies."""
    few = stored(list(yaml.load_all(fleet_text(FLOORS), yaml.CSafeLoader)), now)
    desks = [json.dumps(desk) for desk in few[FLOORS:]]
    copies = (
        desks[n % FLOORS]
        .replace(f"desk-{n % FLOORS}", f"desk-{n}")
        .replace(f"user-{n % FLOORS}", f"user-{n}")
        for n in range(MACHINES)
    )
    return [*few[:FLOORS], *map(json.loads, copies)]


def parsing(path: Path) -> float:
    """Return the seconds of CPU that PyYAML takes to load a file."""
    text, begun = path.read_text(), time.process_time()
    assert sum(1 for _ in yaml.load_all(text, yaml.CSafeLoader))
    return time.process_time() - begun


def usage(
    command: tuple, status: int = 0, program: tuple = FIVESPOT, output: Path = Path(os.devnull)
) -> tuple[float, float]:
    """Run a command, and return its seconds of processor time and its peak memory in MB."""
    line = [sys.executable, "-c", MEASURE, str(status), output, *program, *command]
    seconds, megabytes = map(float, subprocess.check_output(line, text=True).split())
    return seconds, megabytes


def measure(
    label: str,
    command: tuple,
    file: Path,
    target: float | None = None,
    status: int = 0,
    program: tuple = FIVESPOT,
) -> None:
    """Print a command's time against the parsing of a file just before and after it: shared hosts drift."""
    before = parsing(file)
    seconds, megabytes = usage(command, status, program)
    base = (before + parsing(file)) / 2
    ratio = f"{seconds / base:.2f} times {base:.1f} s (target {target or '-'})"
    print(f"\n{label:40} {seconds:5.2f} s, {ratio}, {megabytes:.0f} MB", end="")
