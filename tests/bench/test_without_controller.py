"""The owner's program on the README's desk, beside busy pods that no controller ends.

The desk is the guest of `tests/live/guest_desk.py`. The speed of its emulated processor drifts by more than
the target allows. So the runs alternate: for every second one, the pods are frozen, as on an empty host.
"""

# ruff: noqa: F811 - the arguments have the name of the fixture

import json
import shlex
import statistics

import pytest

from fivespot.core.names import LENT
from tests.live.guest_desk import Desk, cgroup_driver, desk, until  # noqa: F401 - fixtures
from tests.support.guest.system import NAME
from tests.support.node.pods import pod

_PODS = 10
_BURN = "until [ -e /start/now ]; do sleep 5; done; while :; do :; done"
"""Pods that were busy from the beginning would delay the start of the others."""
_PROGRAM = """
import resource, subprocess, sys, time
for frozen in "10" * int(sys.argv[1]):
    freezer = "/sys/fs/cgroup/kubepods.slice/cgroup.freeze"
    subprocess.run(["sudo", "sh", "-c", f"echo {frozen} >{freezer}"], check=True)
    used = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    begun = time.monotonic()
    subprocess.run(["python3", "-c", "import argparse, asyncio, email.parser, json"], check=True)
    print(time.monotonic() - begun, sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - used)
"""


def measure(desk: Desk, what: str, pairs: int) -> None:
    """Print how long a login of the owner takes to start Python and to load four packages."""
    printed = desk.type(f"ssh {NAME} {shlex.quote(shlex.join(['python3', '-c', _PROGRAM, str(pairs)]))}")
    runs = [[float(it) for it in line.split()] for line in printed.splitlines()]
    empty = statistics.median(seconds for seconds, _ in runs[::2])
    busy = statistics.median(seconds for seconds, _ in runs[1::2])
    waiting = statistics.median(seconds / used for seconds, used in runs[1::2])
    print(
        f"\n{what}: {empty:.2f} s on the empty host; beside {_PODS} busy pods {busy / empty:.2f} times that, "
        f"and {waiting:.2f} times its own processor time"
    )


def start_waiting_pods(desk: Desk) -> None:
    each = {
        "does": _BURN,
        "tolerations": [{"key": LENT, "operator": "Exists"}],
        "volumes": [{"name": "start", "hostPath": {"path": "/run/start", "type": "DirectoryOrCreate"}}],
        "container": {
            "volumeMounts": [{"name": "start", "mountPath": "/start"}],
            "resources": {"requests": {"cpu": "80m"}},
        },
    }
    pods = [pod("default", f"busy-{number}", **each) for number in range(_PODS)]
    desk.plane.kubectl(
        "create", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": pods})
    )
    until("the pods run", lambda: desk.pods_on_it() == ["Running"] * _PODS)


@pytest.mark.timeout(3600)
def test_owners_program_without_a_controller(desk: Desk) -> None:
    """The target: at most 1.2 times as long as on the empty host."""
    desk.lend()
    start_waiting_pods(desk)
    desk.controller.stop()
    desk.guest.run("touch /run/start/now")
    until("the pods are busy", lambda: desk.guest.run("pgrep -c -r R -x sh", check=False) == str(_PODS))
    desk.guest.set_locked(to=False)
    measure(desk, "with ownerFirst", 21)
    desk.guest.run("systemctl stop 5spot-owner-first")
    measure(desk, "without", 5)
    assert desk.pods_on_it() == ["Running"] * _PODS
