"""The owner's program on the README's desk, beside busy pods that no controller ends.

The desk is the guest of `tests/live/guest_desk.py`, with one emulated processor.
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
_RUNS = 31
_BURN = "until [ -e /start/now ]; do sleep 5; done; while :; do :; done"
"""Pods that were busy from the beginning would delay the start of the others."""
_PROGRAM = f"""
import subprocess, time
for _ in range({_RUNS}):
    begun = time.monotonic()
    subprocess.run(["python3", "-c", "import argparse, asyncio, email.parser, json"], check=True)
    print(time.monotonic() - begun)
"""


def seconds_of_program(desk: Desk) -> float:
    """Return the median time in which a login of the owner starts Python and loads four packages."""
    printed = desk.type(f"ssh {NAME} {shlex.quote(shlex.join(['python3', '-c', _PROGRAM]))}")
    print(printed.split())
    return statistics.median(map(float, printed.split()))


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
    empty = seconds_of_program(desk)
    start_waiting_pods(desk)
    desk.controller.stop()
    desk.guest.run("touch /run/start/now")
    until("the pods are busy", lambda: desk.guest.run("pgrep -c -r R -x sh", check=False) == str(_PODS))
    desk.guest.set_locked(to=False)
    busy = seconds_of_program(desk)
    desk.guest.run("systemctl stop 5spot-owner-first")
    unprotected = seconds_of_program(desk)
    assert desk.pods_on_it() == ["Running"] * _PODS
    print(
        f"\n{empty:.2f} s on the empty host; beside {_PODS} busy pods {busy / empty:.2f} times that "
        f"(target 1.2), and {unprotected / empty:.2f} times without ownerFirst"
    )
