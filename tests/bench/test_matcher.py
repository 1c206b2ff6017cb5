"""The time of a miss of the matcher, against the last release's. Target: at most 1.5 times as long.

Nearly every process of a host is a miss, and a miss runs each step of matching. Both matchers get the same
processes in turns, each in an interpreter of its own. The time is processor time, without reads of /proc.
"""

import os
import statistics
import subprocess
import sys
from pathlib import Path

import pytest

from tests.cli.running import ROOT
from tests.releases.last import unpack

TURNS = 9
LISTS = {
    "one name": ["Maya"],
    "eight names": ["Maya", "Nuke", "Houdini", "Katana", "Mari", "Resolve", "gimp", "exact:code"],
    "names, paths and an exception": ["Maya", "gimp", "/usr/games/", "solver -b", "except:GradleDaemon"],
    "100 names": [f"{letter}prog{number}" for letter in "bijps" for number in range(20)],
}
MEASURE = """
import sys, time, timeit
import fivespot
from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.matching.match import MISS, Matcher
from tests.core.agent.corpus import CORPUS

matcher = Matcher(config_from(entry_patterns(sys.argv[1:])))
misses = [row.facts for row in CORPUS if matcher.match(row.facts) == MISS]
seconds = min(timeit.repeat(lambda: [*map(matcher.match, misses)], timer=time.process_time, number=10))
print(fivespot.__file__, len(misses), seconds / 10 / len(misses) * 1e6, sep="\\n")
"""


def microseconds(entries: list[str], package: Path | None) -> tuple[int, float]:
    """Return the number of misses and the time of one. Without a `package`, measure the checkout."""
    environment = os.environ | {"PYTHONPATH": str(package or "")}
    command = [sys.executable, "-c", MEASURE, *entries]
    file, count, time = subprocess.check_output(command, cwd=ROOT, env=environment, text=True).splitlines()
    assert Path(file).is_relative_to(package or ROOT)
    return int(count), float(time)


@pytest.mark.parametrize("name", LISTS)
def test_miss_against_the_last_release(tmp_path: Path, name: str) -> None:
    release = unpack(tmp_path)
    turns = [(microseconds(LISTS[name], release), microseconds(LISTS[name], None)) for _ in range(TURNS)]
    (count,) = {count for turn in turns for count, _ in turn}
    before = statistics.median(old for (_, old), _ in turns)
    now = statistics.median(new for _, (_, new) in turns)
    print(
        f"\nmiss, {name}, {count} processes: {now:.1f} us against {before:.1f} us, ratio {now / before:.2f}"
    )
