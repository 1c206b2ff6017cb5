"""Reclaims and kill switches by this checkout and by the commit in $FIVESPOT_BENCH_COMMIT, which take turns.

Without the variable, this measures what the condition DisruptionTarget, the records, the pool and the wait
for pods cost. Each turn has a new controller process, and the versions alternate in going first. The times
are from the audit log.
"""

import os
import statistics
import subprocess
from contextlib import nullcontext
from datetime import datetime
from functools import partial
from itertools import chain

import pytest

from tests.bench import fleets
from tests.bench.crowd_timing import (
    TURNS,
    kill_all,
    plane,  # noqa: F401
    reclaim_all,
    shown,
    until_deleted,
    with_crowd,
)
from tests.live.product import IN_CHILD, ROOT

COMMIT = os.environ.get("FIVESPOT_BENCH_COMMIT", "")
UNMARKED = "16b439c"
"""A commit that deletes pods without the condition DisruptionTarget, and without Events."""
UNRECORDED = "18803d0"
"""A commit that keeps no `status.record`."""
WITHOUT_POOL = "21da6ba"
WITHOUT_WAIT = "1bd286f"
"""A commit whose kill switch deletes the Machine before the pods."""
PODS = 40
RECLAIM_TURNS = 12
"""Twenty reclaims share one burst, so they are only one sample."""

pytestmark = pytest.mark.timeout(1800)


def take_turns(plane, folder, commit, name, machines, story, turns=TURNS):  # noqa: F811 - the fixture
    """Tell a story with both versions. Return the namespaces of this checkout, and of the commit."""
    old = folder / "old"
    old.mkdir()
    archive = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
    subprocess.run(["tar", "-x"], input=archive, cwd=old, check=True)
    # Without these links, the editable installation would supply this checkout's packages.
    for package in ("adapters", "agent", "cli", "core"):
        if not (link := old / "src/fivespot" / package).exists():
            link.symlink_to(old / package)
    used = {ROOT: [], old: []}
    for turn in range(turns):
        for number, (checkout, namespaces) in sorted(enumerate(used.items()), reverse=bool(turn % 2)):
            namespaces.append(f"{name}-{number}-{turn}")
            with fleets.controller(
                plane, folder, "--no-leader-elect", PYTHONPATH=str(checkout / "src")
            ) as running:
                running.wait(bool)
                work = partial(story, running, worker=nullcontext())
                with_crowd(plane, running, namespaces[-1], machines, work)
    return used.values()


def compared(plane, commit, versions, asked=""):  # noqa: F811 - the fixture
    """Return both versions' times until the Machines' deletions, their ratio, and the ratios of the turns."""
    ours, theirs = ([[*until_deleted(plane, each, asked)] for each in namespaces] for namespaces in versions)
    median = statistics.median
    ratios = sorted(round(median(new) / median(old), 2) for new, old in zip(ours, theirs, strict=True))
    new, old = [*chain(*ours)], [*chain(*theirs)]
    ratio = median(new) / median(old)
    return f"{shown(new)}; by {commit}: {shown(old)}; {ratio:.2f} times (target 1.15); by turn: {ratios}"


@pytest.mark.parametrize("when", ["soon", "later"])
def test_reclaims_by_two_versions(plane, tmp_path, when):  # noqa: F811 - the fixture
    commit, story = COMMIT or WITHOUT_POOL, partial(reclaim_all, pods=0, soon=when == "soon")
    versions = take_turns(plane, tmp_path, commit, f"version-{when}", 20, story, RECLAIM_TURNS)
    print(f"\n20 reclaims {when} after the joins: {compared(plane, commit, versions, 'nodes')}")


@pytest.mark.parametrize("commit", [COMMIT] if COMMIT else [UNRECORDED, WITHOUT_POOL, WITHOUT_WAIT])
def test_kill_switches_by_two_versions(plane, tmp_path, commit):  # noqa: F811 - the fixture
    versions = take_turns(plane, tmp_path, commit, f"switches-{'other' if COMMIT else commit}", 100, kill_all)
    print(f"\n100 kill switches: {compared(plane, commit, versions)}")


def test_reclaim_of_forty_pods_by_two_versions(plane, tmp_path):  # noqa: F811 - the fixture
    """The pods have no owner, so each gets an Event of its own."""
    commit = COMMIT or UNMARKED
    ours, theirs = (
        [steps_of_reclaim(plane, namespace) for namespace in namespaces]
        for namespaces in take_turns(
            plane, tmp_path, commit, "forty", 1, partial(reclaim_all, pods=PODS, soon=False)
        )
    )
    print(f"\na reclaim with {PODS} pods, medians of {TURNS} turns (target for the Node: 1.1 times)")
    for step in ours[0]:
        new, old = ([turn[step] for turn in turns] for turns in (ours, theirs))
        print(
            f"  {step}: {statistics.median(new):.3f} s ({min(new):.3f} to {max(new):.3f}); "
            f"by {commit}: {statistics.median(old):.3f} s ({min(old):.3f} to {max(old):.3f}); "
            f"{statistics.median(new) / statistics.median(old):.2f} times"
        )


def steps_of_reclaim(plane, namespace):  # noqa: F811 - the fixture
    """Return the seconds from the request until each deletion is stored, by the audit log."""
    times = {}
    for event in plane.audit_events():
        about = event.get("objectRef", {})
        ours = about.get("namespace") == namespace or about.get("name") == f"{namespace}-box-0"
        if ours and event["stage"] == "ResponseComplete" and event["responseStatus"]["code"] < 300:
            request = (event["user"].get("username"), event["verb"], about["resource"])
            times.setdefault(request, []).append(datetime.fromisoformat(event["stageTimestamp"]))
    (asked,) = times["admin", "patch", "nodes"]
    pods, nodes = (times[IN_CHILD, "delete", resource] for resource in ("pods", "nodes"))
    assert len(pods) >= PODS
    steps = {"first pod deleted": min(pods), "last pod deleted": max(pods), "Node deleted": min(nodes)}
    return {step: (at - asked).total_seconds() for step, at in steps.items()}
