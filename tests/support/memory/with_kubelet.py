"""Pods of a real kubelet and the owner compete for memory. `make test-memory` calls this.

The place v1 is a limited control group of this machine, and v2 is a guest in qemu. Both need root.
"""

import argparse
import itertools
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from fivespot.core.api.reasons import MEMORY_AVAILABLE, MEMORY_SHORT, PODS_DISRUPTED
from fivespot.core.names import MEMORY_TAINT
from tests.cli.running import run
from tests.live.shipped_jobs import shipped
from tests.support.controlplane import binaries as control_plane
from tests.support.controlplane.waiting import until
from tests.support.memory import desks
from tests.support.memory.cluster import NETWORK, Cluster, Object, has, running
from tests.support.node import binaries as node

_KUBELET_LOOKS: Final = 11
"""Seconds in which the kubelet checks for MemoryPressure at least once."""
_TAKE_HALF_OF_RESERVE: Final = "start_owner $(($(available) - 128))"
_NUMBERS: Final = itertools.count(1)

_WORK: Final = """\
rm -f $state.held; /work/hog {mib} $state.held & \
until [ -e $state.held -a -e $state.go ]; do kill -0 $! || wait $!; sleep 0.5; done"""
"""The only step of a Job: it holds memory until a file appears. If the kernel ends it, the pod has 137."""


class Outcome(NamedTuple):
    """What went wrong in a run, and what else was seen."""

    harms: list[str]
    notes: Sequence[str] = ()


class Bystanders:
    """The DaemonSet's pod and the Node during one run. It begins when both are healthy."""

    def __init__(self, cluster: Cluster) -> None:
        def are_healthy() -> bool:
            runs = has(cluster.status("pods", NETWORK), "Ready")
            return runs and not has(cluster.status("nodes"), "MemoryPressure") and not _is_short(cluster)

        until("the Node is healthy", are_healthy)
        self._cluster = cluster
        self._begun = {
            watched: len(cluster.versions(*watched)) - 1
            for watched in (("pods", NETWORK), ("nodes", ""), ("scheduledmachines", ""))
        }

    def had(self, resource: str, condition: str, value: str) -> bool:
        """Return whether the Node or the machine had a condition at any time of the run."""
        return any(has(found["status"], condition, value) for found in self._since(resource, ""))

    def harms(self) -> list[str]:
        lives = {
            (pod["metadata"]["uid"], str([it["state"] for it in pod["status"].get("containerStatuses", ())]))
            for pod in self._since("pods", NETWORK)
        }
        return _failed(
            {
                "the DaemonSet's pod was ended": len(lives) > 1,
                "the Node had MemoryPressure": self.had("nodes", "MemoryPressure", "True"),
            }
        )

    def _since(self, resource: str, prefix: str) -> list[Object]:
        return self._cluster.versions(resource, prefix)[self._begun[resource, prefix] :]


def job(cluster: Cluster, *, timed: bool = True) -> Outcome:
    """A Job holds memory within its limit. An unlisted program takes 600 MiB for ten seconds.

    Without `timed`, no harm depends on speed: the program leaves half of the reserve, and keeps its memory
    until the Job has its Event. To be short, the Job's next pod does not wait for the end of the shortage.
    """
    desk, bystanders = cluster.desk, Bystanders(cluster)
    name = _submit(cluster, takes=520, limit=600, tolerates=() if timed else [MEMORY_TAINT])
    until("the pod has its memory", lambda: desk.run(f"[ ! -e {name}0.held ] || echo yes"))
    until("the pod is Running", lambda: has(cluster.status("pods", name), "Ready"))
    first = cluster.versions("pods", name)[0]["metadata"]["name"]
    if timed:
        desk.run("start_owner 600")
        time.sleep(10)
    else:
        desk.run(_TAKE_HALF_OF_RESERVE)
        until("the Job has an Event", lambda: _our_events(cluster, name))
    owner = _stop_owner(cluster)
    until("the pod has ended", lambda: cluster.status("pods", first).get("phase") == "Failed")
    desk.run(f"touch {name}0.go")
    status, pod = _await_end(cluster, name), cluster.status("pods", first)
    assert pod["qosClass"] == "Guaranteed"
    harms = {
        "the Job has failed": not has(status, "Complete"),
        "the Job has no Event about memory": not any("memory" in it for it in _our_events(cluster, name)),
    }
    by_kernel = "OOMKilled" in str(pod["containerStatuses"]) or not has(pod, "DisruptionTarget")
    notes = [
        f"ended by the {'kernel' if by_kernel else 'controller'}",
        f"{status.get('failed', 0)} tries used",
    ]
    return Outcome([*owner, *_failed(harms), *bystanders.harms()], notes)


def mapped(cluster: Cluster) -> Outcome:
    """The owner maps and reads a clean file of 900 MiB while the Node is closed. Then the Node is lent."""
    cluster.lend(lent=False)
    bystanders = Bystanders(cluster)
    cluster.desk.run("truncate -s 900M data && start_owner map data")
    time.sleep(_KUBELET_LOOKS)
    cluster.lend(lent=True)
    time.sleep(_KUBELET_LOOKS)
    owner = _stop_owner(cluster)
    cluster.desk.run("rm data")
    harms = {
        f"the machine had {MEMORY_SHORT}": bystanders.had("scheduledmachines", MEMORY_AVAILABLE, "False")
    }
    return Outcome([*owner, *_failed(harms), *bystanders.harms()])


def short(cluster: Cluster) -> Outcome:
    """The owner takes all memory but half of the reserve. The Node is lent, and has no borrower."""

    def is_shown() -> bool:
        return MEMORY_SHORT in run("status", "--kubeconfig", cluster.plane.admin_kubeconfig).out

    bystanders = Bystanders(cluster)
    cluster.desk.run(_TAKE_HALF_OF_RESERVE)
    until(f"the machine has {MEMORY_SHORT}", lambda: _is_short(cluster))
    time.sleep(_KUBELET_LOOKS)
    harms = {
        f"{MEMORY_SHORT} has ended early": not _is_short(cluster),
        "`5spot status` is silent": not is_shown(),
    }
    owner = _stop_owner(cluster)
    until(f"{MEMORY_SHORT} has ended", lambda: not _is_short(cluster))
    harms["`5spot status` still warns"] = is_shown()
    return Outcome([*owner, *_failed(harms), *bystanders.harms()])


def own_limit(cluster: Cluster) -> Callable[[], Outcome]:
    """Start a Job that exceeds its own limit. Its back-off is long, so return a function that awaits it."""
    name = _submit(cluster, takes=64, limit=24)

    def outcome() -> Outcome:
        status = _await_end(cluster, name)
        harms = {
            "the Job has not failed": not has(status, "Failed"),
            "the Job has an Event of ours": bool(_our_events(cluster, name)),
        }
        return Outcome(_failed(harms), [f"{status.get('failed', 0)} tries used"])

    return outcome


def _submit(cluster: Cluster, *, takes: int, limit: int, tolerates: Sequence[str] = ()) -> str:
    """Create the Job of deploy/jobs with one index. Return the prefix of its pods and files."""
    name = f"sums-{next(_NUMBERS):03}"
    program = (("work/sums", f"work/{name}"), ("-lt 100", "-lt 1"), ("sleep 1", _WORK.format(mib=takes)))
    manifest = shipped("job.yaml", *program)
    manifest["metadata"]["name"] = name
    manifest["spec"] |= {"completions": 1, "parallelism": 1}
    pod, size = manifest["spec"]["template"]["spec"], {"cpu": "750m", "memory": f"{limit}Mi"}
    pod["containers"][0]["resources"] = {"requests": size, "limits": size}
    pod["volumes"] = [{"name": "work", "hostPath": {"path": str(cluster.desk.work)}}]
    pod["tolerations"] += [{"key": key, "operator": "Exists"} for key in tolerates]
    pod |= {"hostNetwork": True, "automountServiceAccountToken": False}
    cluster.apply(manifest)
    return f"{name}-"


def _await_end(cluster: Cluster, prefix: str) -> Object:
    status = partial(cluster.status, "jobs", prefix.removesuffix("-"))
    until("the Job has ended", lambda: has(status(), "Complete") or has(status(), "Failed"))
    return status()


def _our_events(cluster: Cluster, prefix: str) -> list[str]:
    return [
        event["message"]
        for event in cluster.versions("events")
        if event["reason"] == PODS_DISRUPTED and f"{event['involvedObject']['name']}-" == prefix
    ]


def _is_short(cluster: Cluster) -> bool:
    return has(cluster.status("scheduledmachines"), MEMORY_AVAILABLE, "False")


def _stop_owner(cluster: Cluster) -> list[str]:
    return _failed({"the owner's program was ended": cluster.desk.run("stop_owner") != "survived"})


def _failed(checks: dict[str, bool]) -> list[str]:
    return [harm for harm, has_happened in checks.items() if has_happened]


def _play(cluster: Cluster, place: str, cases: Sequence[str], runs: int) -> bool:
    """Run the cases, print a line for each, and return whether all were right."""
    # The Job of `own-limit` is a borrower, so it may run only beside `job`.
    plays = {
        "job": [partial(job, cluster)] * runs,
        "own-limit": [own_limit(cluster)] if "own-limit" in cases else [],
        "mapped": [partial(mapped, cluster)] * runs,
        "short": [partial(short, cluster)],
    }
    harmed = False
    for case in (case for case in plays if case in cases):
        seen, right = Counter[str](), 0
        for play in plays[case]:
            begun, (harms, notes) = time.monotonic(), play()
            print(
                f"run {case}", f"{time.monotonic() - begun:.0f} s", *harms, *notes, sep=", ", file=sys.stderr
            )
            if harms:
                harmed = True
                print(cluster.logs(), file=sys.stderr)
            seen.update([*harms, *notes])
            right += not harms
        details = "".join(f"; {text}: {count}" for text, count in seen.items())
        print(f"kubelet {place}, {case}: right in {right} of {len(plays[case])}{details}", flush=True)
    return not harmed


def main() -> None:
    """Print a line for each case. Fail if the owner, the Node or a Job is harmed."""
    cases = ["job", "own-limit", "mapped", "short"]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("places", nargs="+", choices=["v1", "v2"])
    parser.add_argument("--agent", type=Path, required=True)
    parser.add_argument("--kernel", type=Path, required=True, help="with the folder `modules` beside it")
    parser.add_argument("--runs", type=int, default=10, help="of the cases job and mapped")
    parser.add_argument("--case", action="append", choices=cases, help="only this case; may be repeated")
    given = parser.parse_args()
    report = partial(print, file=sys.stderr)
    plane_programs, programs = control_plane.find_or_build(report), node.find_or_build(report)
    places = {"v1": desks.in_group, "v2": partial(desks.in_guest, kernel=given.kernel.resolve())}
    harmed = False
    for place in given.places:
        start_desk = partial(places[place], programs=programs, agent=given.agent)
        with (
            tempfile.TemporaryDirectory() as folder,
            running(plane_programs, programs, Path(folder), start_desk) as cluster,
        ):
            harmed |= not _play(cluster, place, given.case or cases, given.runs)
    sys.exit("ownerFirst has harmed the owner, the Node or a Job" if harmed else 0)


if __name__ == "__main__":
    main()
