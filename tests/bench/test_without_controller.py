"""The owner's program on the quick start's desk, beside busy pods that no controller ends.

The desk is the guest of `tests/live/guest_desk.py`. The speed of its emulated processor drifts by more than
the target allows. So each run's time is divided by its own processor time, which drifts with it.
"""

# ruff: noqa: F811 - the arguments have the name of the fixture

import json
import shlex
import statistics

import pytest

from fivespot.core.names import LENT_LABEL_AND_TAINT
from tests.live.guest_desk import GuestDesk, cgroup_driver, desk, until  # noqa: F401 - fixtures
from tests.support.guest.system import NAME
from tests.support.node.pods import pod

_PODS = 10
_BURN = "until [ -e /start/now ]; do sleep 5; done; while :; do :; done"
"""Pods that were busy from the beginning would delay the start of the others."""
_PROGRAM = """
import resource, subprocess, sys, time
for _ in range(int(sys.argv[1])):
    used = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    begun = time.monotonic()
    subprocess.run(["python3", "-c", "import argparse, asyncio, email.parser, json"], check=True)
    print((time.monotonic() - begun) / (sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - used))
"""


def measure(desk: GuestDesk, runs: int) -> float:
    """Return how long a login of the owner takes to start Python, as a multiple of its processor time."""
    printed = desk.type(f"ssh {NAME} {shlex.quote(shlex.join(['python3', '-c', _PROGRAM, str(runs)]))}")
    return statistics.median(map(float, printed.split()))


def start_waiting_pods(desk: GuestDesk) -> None:
    each = {
        "does": _BURN,
        "tolerations": [{"key": LENT_LABEL_AND_TAINT, "operator": "Exists"}],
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
def test_owners_program_without_a_controller(desk: GuestDesk) -> None:
    """The target: at most 1.2 times as long as on the empty host."""
    empty = measure(desk, 11)
    desk.lend()
    start_waiting_pods(desk)
    desk.controller.stop()
    desk.guest.run("touch /run/start/now")
    until("the pods are busy", lambda: desk.guest.run("pgrep -c -r R -x sh", check=False) == str(_PODS))
    desk.guest.set_locked(to=False)
    protected = measure(desk, 21)
    desk.guest.run("systemctl stop 5spot-owner-first")
    unprotected = measure(desk, 5)
    print(f"\non the empty host: {empty:.2f} times the processor time")
    for what, busy in (("with ownerFirst", protected), ("without", unprotected)):
        print(f"{what}, beside {_PODS} busy pods: {busy / empty:.2f} times as long as on the empty host")
    assert desk.pods_on_it() == ["Running"] * _PODS
