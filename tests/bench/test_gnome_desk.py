"""The time from a password or a suspend to the end of a container, with GNOME and kubeadm."""

import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from fivespot.adapters.node.service import AGENT_UNIT_PATH
from tests.live.gnome_office import gnome_office, run_first_pod, trial  # noqa: F401 - a fixture
from tests.live.office import Office
from tests.support.controlplane.waiting import until, wait_for_exits
from tests.support.nodeagent import sleeping

_ROUNDS = 10


def _end_of(pid: int) -> float:
    """Wait for the end of a process, and return its time."""
    wait_for_exits([pid])
    return time.time()


def _report(what: str, seconds: list[float]) -> None:
    each = " ".join(f"{it:.2f}" for it in seconds)
    print(f"\n{what}  median {statistics.median(seconds):.2f}  max {max(seconds):.2f} s; each: {each}")


@pytest.mark.timeout(2400)
def test_password_to_end_of_container(gnome_office: Office) -> None:  # noqa: F811
    """The target: 5 s from the Return key. The pod is that of docs/trial.md, which ignores SIGTERM."""
    office, seconds = gnome_office, []
    with trial(office), ThreadPoolExecutor(1) as waiting:
        office.change(reclaim={"awayFor": "10s"})
        office.set_schedule(night=True)
        for _ in range(_ROUNDS):
            office.desktop.press("super+l")
            office.reach("Active")
            ended = waiting.submit(_end_of, run_first_pod(office).pid)
            pressed = office.desktop.unlock()
            seconds.append(ended.result() - pressed)
            office.reach("Disabled")
    _report("password to end", seconds)


@pytest.mark.timeout(2400)
def test_suspend_to_end_of_container(gnome_office: Office) -> None:  # noqa: F811
    """The target: the kubelet has confirmed the end before the agent lets the host sleep."""
    office, ends, delays = gnome_office, [], []
    with trial(office), ThreadPoolExecutor(1) as waiting:
        office.change(reclaim={"awayFor": "10s"})
        office.set_schedule(night=True)
        office.desktop.press("super+l")
        for done in range(_ROUNDS // 2):
            office.reach("Active")
            ended = waiting.submit(_end_of, run_first_pod(office).pid)
            asked = time.time()
            office.host.run("systemctl", "suspend")
            until("the desk has slept", lambda done=done: office.desktop.suspends() > done)
            ends.append(ended.result() - asked)
            delays.append(sleeping.last_start(office.host) - asked)
            office.reach("Inactive")
        log = office.host.run("journalctl", f"--unit={AGENT_UNIT_PATH.name}")
    assert log.count("the host is about to sleep") == len(ends)
    _report("suspend to end", ends)
    _report("suspend to sleep", delays)
    print("suspends before the end was confirmed:", log.count("is not confirmed"))
