"""Reclaims and kill switches by this checkout and by the last release, or by $FIVESPOT_BENCH_COMMIT.

The two take turns. Each turn has a new controller process, and the versions alternate in going first. The
times are from the audit log.
"""

import asyncio
import os
import statistics
from contextlib import nullcontext
from datetime import datetime
from functools import partial
from itertools import chain

import pytest

from fivespot.adapters.kube.client import resources
from tests.bench import fleets
from tests.bench.crowd_timing import (
    COMMIT,
    TURNS,
    kill_all,
    plane,  # noqa: F401
    pod_on,
    reclaim_all,
    shown,
    until_deleted,
    with_crowd,
)
from tests.live.product import IN_CHILD, ROOT
from tests.support.controlplane.waiting import wait_until

JOBS = resources.Resource("batch", "v1", "jobs", "Job", namespaced=True)
POD_STOP_SECONDS = 2
PODS = 40
RECLAIM_TURNS = 12
"""Twenty reclaims share one burst, so they are only one sample."""

pytestmark = pytest.mark.timeout(1800)


def take_turns(plane, folder, name, machines, story, turns=TURNS):  # noqa: F811 - the fixture
    """Tell a story with both versions. Return the namespaces of this checkout, and of the commit."""
    old = fleets.unpacked(COMMIT, folder / "old")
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


def compared(plane, versions, asked=""):  # noqa: F811 - the fixture
    """Return both versions' times until the Machines' deletions, their ratio, and the ratios of the turns."""
    ours, theirs = ([[*until_deleted(plane, each, asked)] for each in namespaces] for namespaces in versions)
    median = statistics.median
    ratios = sorted(round(median(new) / median(old), 2) for new, old in zip(ours, theirs, strict=True))
    new, old = [*chain(*ours)], [*chain(*theirs)]
    ratio = median(new) / median(old)
    return f"{shown(new)}; by {COMMIT}: {shown(old)}; {ratio:.2f} times (target 1.15); by turn: {ratios}"


@pytest.mark.parametrize("when", ["soon", "later"])
def test_reclaims_by_two_versions(plane, tmp_path, when):  # noqa: F811 - the fixture
    story = partial(reclaim_all, pods=0, soon=when == "soon")
    versions = take_turns(plane, tmp_path, f"version-{when}", 20, story, RECLAIM_TURNS)
    print(f"\n20 reclaims {when} after the joins: {compared(plane, versions, 'nodes')}")


def test_kill_switches_by_two_versions(plane, tmp_path):  # noqa: F811 - the fixture
    versions = take_turns(plane, tmp_path, "switches", 100, kill_all)
    print(f"\n100 kill switches: {compared(plane, versions)}")


def test_reclaim_of_forty_pods_by_two_versions(plane, tmp_path):  # noqa: F811 - the fixture
    """The pods have no owner, so each gets an Event of its own."""
    ours, theirs = (
        [steps_of_reclaim(plane, namespace) for namespace in namespaces]
        for namespaces in take_turns(plane, tmp_path, "forty", 1, partial(reclaim_all, pods=PODS, soon=False))
    )
    print(f"\na reclaim with {PODS} pods, medians of {TURNS} turns (target for the Node: 1.1 times)")
    for step in ours[0]:
        new, old = ([turn[step] for turn in turns] for turns in (ours, theirs))
        print(
            f"  {step}: {statistics.median(new):.3f} s ({min(new):.3f} to {max(new):.3f}); "
            f"by {COMMIT}: {statistics.median(old):.3f} s ({min(old):.3f} to {max(old):.3f}); "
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


@pytest.mark.parametrize(("hosts", "pods", "turns"), [(1, PODS, 12), (30, 12, 8)], ids=["desk", "floor"])
def test_reclaim_of_a_job_by_two_versions(plane, tmp_path, hosts, pods, turns):  # noqa: F811 - the fixture
    """A Job's pods outlast their deletions, so each gets DisruptionTarget, however busy the server is."""
    story = partial(reclaim_job, plane, pods=pods)
    versions = take_turns(plane, tmp_path, f"job-{hosts}", hosts, story, turns)
    print(f"\n{hosts} x {pods} pods of a Job, medians of {turns} turns; load {os.getloadavg()[1]:.1f}")
    medians = []
    for version, namespaces in zip(("the checkout", COMMIT), versions, strict=True):
        last_deletions = []
        lags = []
        for namespace in namespaces:
            marked, deleted = writes_of_pods(plane, namespace)
            assert len(deleted) == hosts * pods
            last_deletions.append(round(max(deleted.values()), 2))
            lags += [marked[pod] - deleted[pod] for pod in deleted]
        medians.append(statistics.median(last_deletions))
        late = sum(lag > POD_STOP_SECONDS for lag in lags)
        print(f"  {version}: the last deletion after {medians[-1]:.2f} s; by turn: {last_deletions}")
        print(f"    marks up to {max(lags):.2f} s after their deletions; {late} of {len(lags)} too late")
    print(f"  the last deletion: {medians[0] / medians[1]:.2f} times (target 1.15)")


async def reclaim_job(plane, running, crowd, worker, *, pods):  # noqa: F811 - the fixture
    """Reclaim hosts with the pods of one Job. No Job controller runs, so remove its finalizers afterwards."""
    gateway = crowd.gateway
    namespace = crowd.namespace
    template = {"spec": pod_on("")["spec"] | {"restartPolicy": "Never"}}
    job = await gateway.create(
        JOBS, namespace, {"metadata": {"name": "sums"}, "spec": {"template": template}}
    )
    owner = {"apiVersion": "batch/v1", "kind": "Job", "name": "sums", "uid": job["metadata"]["uid"]}
    metadata = {
        "ownerReferences": [owner | {"controller": True}],
        "finalizers": ["batch.kubernetes.io/job-tracking"],
    }
    await reclaim_all(running, crowd, worker, pods=pods, soon=False, **metadata)
    await asyncio.to_thread(
        wait_until,
        lambda: len(writes_of_pods(plane, namespace)[0]) == crowd.count * pods,
        seconds=60,
        what="all marks",
        every=1,
    )
    marked, _ = writes_of_pods(plane, namespace)
    release = {"metadata": {"finalizers": None}}
    await fleets.in_parallel(
        partial(gateway.merge_patch, resources.PODS, namespace, pod, release) for pod in marked
    )


def writes_of_pods(plane, namespace):  # noqa: F811 - the fixture
    """Return the seconds from the first request until each pod is marked, and until each is deleted."""
    asked = None
    times = {"patch": {}, "delete": {}}
    for event in plane.audit_events():
        verb = event["verb"]
        if (
            verb not in times
            or event["stage"] != "ResponseComplete"
            or event["responseStatus"]["code"] >= 300
        ):
            continue
        about = event["objectRef"]
        user = event["user"].get("username")
        at = datetime.fromisoformat(event["stageTimestamp"])
        if (user, verb, about.get("name")) == ("admin", "patch", f"{namespace}-box-0"):
            asked = at
        elif (user, about["resource"], about.get("namespace")) == (IN_CHILD, "pods", namespace):
            times[verb].setdefault(about["name"], at)
    return [{pod: (at - asked).total_seconds() for pod, at in each.items()} for each in times.values()]
