"""The controller is gone during a loan. The owner types what the agent prints, and the Job goes on later."""

# ruff: noqa: F811 - the arguments have the name of the fixture

import shlex

import pytest

from tests.live.guest_desk import INDEXES, MARKS, GuestDesk, desk, until  # noqa: F401 - a fixture
from tests.support.guest.system import IMAGE_ARCHIVE, NAME
from tests.support.node import images

pytestmark = MARKS
_OWN = "sleep 86400"


def commands_in(answer: str) -> list[str]:
    return [line.strip() for line in answer.splitlines() if line.startswith("  ")]


def as_owner(desk: GuestDesk, command: str) -> str:
    return desk.type(f"ssh {NAME} {shlex.quote(command)}", check=False)


def start_own_container(desk: GuestDesk) -> None:
    """Docker uses the kubelet's containerd in this way."""
    ctr = "ctr --namespace=moby"
    desk.guest.run(f"{ctr} images import {IMAGE_ARCHIVE} && {ctr} run --null-io -d {images.NAME} own {_OWN}")


def answer_the_request(desk: GuestDesk) -> None:
    desk.controller.start()
    until("the request is answered", lambda: desk.status.get("phase") == "Disabled")


@pytest.mark.parametrize(
    ("cgroup_driver", "killer", "is_undone_first"),
    [("systemd", "systemctl kill", False), ("cgroupfs", "cgroup.procs", True)],
)
def test_owner_ends_the_pods_and_the_job_goes_on(desk: GuestDesk, killer: str, is_undone_first: bool) -> None:
    start_own_container(desk)
    desk.lend()
    desk.start_job()
    assert "OwnerFirst" not in str(desk.status["conditions"])
    desk.controller.stop()
    own = desk.guest.run(f"pgrep --uid owner --exact sleep; pgrep --full '^{_OWN}$'").split()
    assert commands_in(desk.guest.run("5spot-agent request", check=False)) == []
    stop, kill, undo = until("the agent helps", lambda: commands_in(as_owner(desk, "5spot-agent status")))
    assert commands_in(as_owner(desk, "sudo 5spot-agent request")) == [stop, kill, undo]
    assert (killer in kill, desk.runs_the_job()) == (True, True)

    print(as_owner(desk, f"5spot-agent status; {stop}; {kill}; echo status $?"))
    said = until(
        "no pod runs", lambda: "the machine is yours" in (it := as_owner(desk, "5spot-agent status")) and it
    )
    assert (commands_in(said), desk.runs_the_job()) == ([undo], False)
    assert len(own) == len(desk.guest.run(f"ps -o pid= -p {','.join(own)}").split()) == 2

    if is_undone_first:
        as_owner(desk, undo)
        until("the Job has noticed", lambda: desk.plane.get("job", "sums")["status"].get("failed") == INDEXES)
        answer_the_request(desk)
    else:
        answer_the_request(desk)
        as_owner(desk, undo)
    desk.type(f"5spot reclaim release {NAME}")
    # The controller tells the Job that the end of a pod is no failure, if it is back in time.
    assert desk.finish_job() == (INDEXES if is_undone_first else 0)
