"""Thirty loans: each ending with each mishap, with and without a crash of the controller.

All desks are lent in each night. A crash hits them all, so a night has crashes in all loans or in none.
The seed chooses the night and the desk of a loan, and the step at which the controller crashes.
"""

import enum
import itertools
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from random import Random
from threading import Lock

import attrs
import pytest

from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES
from tests.bench.fleets import SM
from tests.k0s.desk import BARE_RESET, WITH_SUDO, K0sDesk
from tests.k0s.rack import HOSTS, Rack
from tests.support.node.pods import ENDS_AT_ONCE, NEVER_ENDS
from tests.support.sizes import SEED


@attrs.frozen
class Ending:
    """A way to end a loan. `phase` is its result, and `grace` the pods' grace period in seconds."""

    name: str
    begin: Callable[[K0sDesk], object]
    phase: str | None
    grace: int = 600
    drain_timeout: str = "5m"


def _blocked_morning(desk: K0sDesk) -> None:
    desk.forbid_evictions()
    desk.close_window()


ENDINGS = (
    Ending("morning", K0sDesk.close_window, "Inactive", grace=3),
    Ending("drain time-out", _blocked_morning, "Inactive", drain_timeout="5s"),
    Ending("reclaim", lambda desk: desk.host.start_java(), "Disabled"),
    Ending("kill switch", lambda desk: desk.type("5spot kill-switch --yes"), "Terminated"),
    Ending("deletion", lambda desk: desk.type("kubectl delete --wait=false sm"), None, grace=3),
)
STEPS: dict[str, Callable[[K0sDesk], bool]] = {
    "the removal has begun": lambda desk: desk.phase != "Active",
    "the pods are deleted": lambda desk: not desk.pods(),
    "the Machine is deleted": lambda desk: (
        not (it := desk.get(MACHINES)) or "deletionTimestamp" in it["metadata"]
    ),
}


class Mishap(enum.Enum):
    NONE = "no mishap"
    REFUSED_SSH = "a refused SSH"
    FAILED_RESET = "a failed reset"


@attrs.frozen
class Loan:
    """One loan. `crash` is a key of STEPS."""

    ending: Ending
    mishap: Mishap
    crash: str | None
    with_sudo: bool

    def __str__(self) -> str:
        crash = f", and a crash when {self.crash}" if self.crash else ""
        return f"{self.ending.name} with {self.mishap.value}{crash}"


def _nights(random: Random) -> list[list[Loan]]:
    nights = []
    for steps in ([None], list(STEPS)):
        loans = [
            Loan(ending, mishap, random.choice(steps), random.random() < 0.5)
            for ending, mishap in itertools.product(ENDINGS, Mishap)
        ]
        random.shuffle(loans)
        nights += [loans[first : first + HOSTS] for first in range(0, len(loans), HOSTS)]
    random.shuffle(nights)
    return nights


@pytest.fixture(scope="module")
def desks(rack: Rack) -> Iterator[list[K0sDesk]]:
    made = [K0sDesk(rack, number) for number in rack.workers]
    yield made
    for desk in made:
        desk.remove()


@pytest.mark.parametrize("night", _nights(Random(SEED)))
def test_no_pod_outlives_its_loan(desks: list[K0sDesk], night: list[Loan], subtests: pytest.Subtests) -> None:
    restarting = Lock()
    with ThreadPoolExecutor(len(desks)) as pool:
        list(pool.map(_lend, desks, night))
        ended = [pool.submit(_end, desk, loan, restarting) for desk, loan in zip(desks, night, strict=True)]
        for loan, outcome in zip(night, ended, strict=True):
            with subtests.test(str(loan)):
                outcome.result()
        list(pool.map(_prepare_next_night, desks))


def _lend(desk: K0sDesk, loan: Loan) -> None:
    login = WITH_SUDO if loan.with_sudo else {}
    if loan.mishap is Mishap.FAILED_RESET:
        desk.host.hide_k0s_from_sudo()
        login = BARE_RESET
    desk.join({"nodeDrainTimeout": loan.ending.drain_timeout} | login)
    desk.run_pods(ENDS_AT_ONCE, NEVER_ENDS, grace=loan.ending.grace)
    if loan.mishap is Mishap.REFUSED_SSH:
        desk.host.refuse_ssh()


def _end(desk: K0sDesk, loan: Loan, restarting: Lock) -> None:
    loan.ending.begin(desk)
    if loan.crash:
        desk.wait(loan.crash, lambda: STEPS[loan.crash](desk))
        # Otherwise the controller is down at this step already.
        if restarting.acquire(blocking=False):
            desk.rack.crash_controller()
            restarting.release()
    desk.wait_until_out(loan.ending.phase)
    # Do not wait for this: Kubernetes itself deletes the pods of a missing Node after a minute.
    assert not desk.pods(), desk.report()
    if loan.mishap is Mishap.NONE:
        desk.require_reset()
        return
    assert not desk.host.is_reset
    assert desk.host.runs_k0s is (loan.mishap is Mishap.REFUSED_SSH)
    if desk.host.runs_k0s:
        desk.wait("its kubelet has ended the pods", lambda: not desk.host.pod_processes())
    assert desk.containers() == 0, desk.report()


def _prepare_next_night(desk: K0sDesk) -> None:
    desk.repair()
    desk.close_window()
    if desk.phase is not None:
        desk.wait("knows of the morning", lambda: not desk.get(SM)["status"].get("inSchedule"))
    if desk.phase == "Disabled":
        desk.type("5spot reclaim release")
