"""The time from a password at GNOME's lock screen to the end of a container, in a cluster made by kubeadm."""

import os
import select
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.live.gnome_office import gnome_office, run_first_pod, trial  # noqa: F401 - a fixture
from tests.live.office import Office

_ROUNDS = 10


def _end_of(pid: int) -> float:
    """Wait for the end of a process, and return its time."""
    with os.fdopen(os.pidfd_open(pid)) as process:
        assert select.select([process], [], [], 240)[0]
        return time.time()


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
    each = " ".join(f"{it:.2f}" for it in seconds)
    print(
        f"\npassword to end  median {statistics.median(seconds):.2f}  max {max(seconds):.2f} s; each: {each}"
    )
