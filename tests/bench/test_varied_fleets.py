"""Each command that reads a fleet, on desks that differ, against the same number of equal desks.

The figures are ratios of processor time. The target is 1.5 for desks with their own programs. The varied
fleet also has 100 different weeks; its target is 2.4 for `simulate` and `diff`.
"""

import json
import resource
import subprocess
import sys
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from tests.bench.varied_desks import Own, fleet, with_usage
from tests.cli.running import FIVESPOT
from tests.support.desks import serving, stored

FLEETS = {"equal": Own.NOTHING, "own programs": Own.PROGRAMS, "varied": Own.ALL}
EVENING = datetime(2026, 3, 2, 20, tzinfo=UTC)
FROM = ("--from", EVENING.isoformat())
COMMANDS = {
    "lint": ("lint", "old.yaml"),
    "simulate": ("simulate", *FROM, "old.yaml"),
    **{f"simulate -o {it}": ("simulate", *FROM, "-o", it, "old.yaml") for it in ("json", "html", "csv")},
    "simulate --at": ("simulate", "--at", EVENING.isoformat(), "old.yaml"),
    "diff": ("diff", *FROM, "old.yaml", "new.yaml"),
    "explain -f": ("explain", "sm/desk-7", "--at", EVENING.isoformat(), "-f", "old.yaml"),
    "history -f": ("history", "-f", "used.yaml"),
}
NAME_NO_PROGRAM = ("lint", "simulate", "simulate -o json", "simulate -o csv", "simulate --at", "diff")
"""The commands whose output must not depend on the desks' programs."""

LIBRARY = f"""
import datetime, json, time
from fivespot import load
from fivespot.core import lint, simulate, verdicts

seconds, start, hour = {{}}, {EVENING!r}, datetime.timedelta(hours=1)

def timed(function, *arguments, **keywords):
    begun = time.process_time()
    result = function(*arguments, **keywords)
    seconds[f"{{function.__name__}}()"] = time.process_time() - begun
    return result

fleet = timed(load, "old.yaml")
assert not timed(lint, fleet)
run = timed(simulate, fleet, start=start, end=start + 7 * 24 * hour)
providers = {{it.name: it.intervals for it in run.providers}}
for story, verdict in zip(run.machines, timed(verdicts, fleet, start), strict=True):
    answers = providers[story.provider[2]]
    assert verdict.target.up == answers[0].active
    assert abs(story.hours_active - sum((it.end - it.start) / hour for it in answers if it.active)) < 1e-6
print(json.dumps(seconds))
"""

pytestmark = pytest.mark.timeout(3600)


def timed(line: Sequence[str], folder: Path) -> tuple[float, str]:
    """Return the processor time of a program, and its output."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    ended = subprocess.run(line, cwd=folder, capture_output=True, text=True, check=False)
    assert ended.returncode == (1 if "diff" in line else 0), ended.stderr[-2000:]
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before, ended.stdout


def report(label: str, seconds: Mapping[str, float]) -> None:
    ratios = [f"{name} {seconds[name] / seconds['equal']:.2f}" for name in FLEETS if name != "equal"]
    print(f"\n{label:36} equal {seconds['equal']:5.2f} s; times that: {', '.join(ratios)}", end="")


def write_fleet(folder: Path, count: int, own: Own) -> None:
    old = fleet(count, own)
    files = {"old": old, "new": fleet(count, own, ends="06:00"), "used": with_usage(old, own, EVENING)}
    folder.mkdir()
    for name, documents in files.items():
        (folder / f"{name}.yaml").write_text(yaml.dump_all(documents, Dumper=yaml.CSafeDumper))


@pytest.mark.parametrize("count", [100, 800, 10_000])
def test_commands_on_files(count: int, tmp_path: Path) -> None:
    for name, own in FLEETS.items():
        write_fleet(tmp_path / name, count, own)
    for label, command in COMMANDS.items():
        runs = {name: timed((*FIVESPOT, *command), tmp_path / name) for name in FLEETS}
        report(f"{count:,} desks: {label}", {name: seconds for name, (seconds, _) in runs.items()})
        if label in NAME_NO_PROGRAM:
            assert runs["own programs"][1] == runs["equal"][1]
    calls = {name: json.loads(timed((sys.executable, "-c", LIBRARY), tmp_path / name)[1]) for name in FLEETS}
    for function in calls["equal"]:
        report(f"{count:,} desks: {function}", {name: calls[name][function] for name in FLEETS})


@pytest.mark.parametrize("count", [100, 800])
def test_status_of_a_cluster(count: int, tmp_path: Path) -> None:
    seconds = {}
    for name, own in FLEETS.items():
        now = datetime.now(UTC).replace(microsecond=0)
        with serving(with_usage(stored(fleet(count, own), now), own, now), tmp_path / name):
            seconds[name], out = timed((*FIVESPOT, "status", "--kubeconfig", name), tmp_path)
        assert f"{count} machines" in out
    report(f"{count:,} desks: status", seconds)


@pytest.mark.parametrize("count", [100, 10_000])
def test_init_with_many_weeks(count: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    seconds = {}
    for weeks in (1, 100):
        hours = [f"{7 + week % 5}:{week // 5 % 4 * 15:02}-{16 + week // 20}:00" for week in range(weeks)]
        rows = (f"desk-{row},{hours[row % weeks]},Europe/Warsaw,Nuke,Kim {row}\n" for row in range(count))
        (tmp_path / "desks.csv").write_text("".join(["node,Working hours,Timezone,programs,Owner\n", *rows]))
        seconds[weeks], out = timed((*FIVESPOT, "init", "desks.csv", "--on-unlock"), tmp_path)
        assert out.count("\nkind: TimeBasedSpotSchedule") == weeks
    print(f"\n{count:,} rows: one week {seconds[1]:.2f} s; 100 weeks {seconds[100] / seconds[1]:.2f} times")
