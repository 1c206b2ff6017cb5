"""Scenarios in the life of a machine, with at most one crash, conflict or failing action."""

from collections.abc import Callable, Sequence
from typing import Any

from tests.model import life as lives
from tests.model import moves
from tests.model.fingerprint import fingerprint
from tests.model.laws import LawBroken
from tests.model.moves import ACTIVE, INACTIVE, NOT_FOUND, Move
from tests.model.recovery import MOVES, moves_on

type Step = Callable[["Told"], None]


class Told:
    """A running scenario, with at most one trouble: at the write with that number.

    `trouble` is a crash just before that write, or one of the faults in `faulty_ports.py`.
    """

    def __init__(self, at: int | None = None, *, trouble: str = "crash") -> None:
        self.life = lives.start()
        self.crash_at = at if trouble == "crash" else None
        if at is not None and trouble != "crash":
            self.life.fault, self.life.fault_after = trouble, at
        self.machines: list[str] = []
        self.status_writes: list[int] = []

    def look(self) -> bool:
        """Run one reconcile."""
        life = self.life
        if life.fake.gone:
            return False
        crashes = self.crash_at is not None and not life.crashes
        changed = life.step(self.crash_at - life.writes if crashes else None)
        self.status_writes += life.status_writes
        capi = life.fake.capi
        if capi is not None and capi.metadata.uid not in self.machines:
            self.machines.append(capi.metadata.uid)
        return changed

    def settle(self) -> None:
        for _ in range(lives.PASSES):
            if not self.look():
                return
        raise LawBroken("no rest")

    def end(self) -> tuple[Any, ...]:
        """Return the final state, without times and uids."""
        status = self.life.fake.machine.status
        if self.life.fake.gone:
            return (
                self.life.fake.capi,
                self.life.fake.infrastructure,
                self.life.fake.bootstrap,
                len(self.machines),
            )
        report = [(c.type, c.status, c.reason, c.message) for c in status.conditions]
        spot = status.spot_schedule
        return (
            fingerprint(self.life),
            status.decided_by,
            status.ready,
            status.message,
            sorted(report),
            (spot.active, spot.reason, spot.held_from) if spot is not None else None,
            len(self.machines),
        )


def happens(*events: Move) -> Step:
    """Return a step that makes these moves. After each, it reconciles until nothing changes."""

    def step(told: Told) -> None:
        for move in events:
            assert move(told.life), move.__name__
            told.settle()

    return step


def at_once(*some: Move) -> Step:
    """Return a step that makes these moves before the next reconcile."""
    return happens(lambda life: all(move(life) for move in some))


def goes_on(told: Told) -> None:
    """Run all moves that happen without a user, until nothing changes."""
    told.settle()
    for _ in range(MOVES):
        if told.life.fake.gone or not moves_on(told.life):
            return
        told.settle()
    raise LawBroken("it never ends")


UP: Sequence[Step] = (happens(ACTIVE), goes_on)
SCENARIOS: dict[str, Sequence[Step]] = {
    "coming up": UP,
    "leaving with grace, a budget in the way": (
        *UP,
        happens(moves.pods_appear, moves.toggle_budget, INACTIVE, moves.toggle_budget),
        goes_on,
    ),
    "leaving when the bound has passed": (
        *UP,
        happens(moves.pods_appear, moves.toggle_budget, INACTIVE, moves.time_passes),
        goes_on,
    ),
    "a change of mind during the drain": (
        *UP,
        happens(moves.pods_appear, moves.toggle_budget, INACTIVE, ACTIVE),
        goes_on,
    ),
    "a change of mind while the pods end": (*UP, happens(moves.pods_appear, INACTIVE, ACTIVE), goes_on),
    "a change of mind after the deletion": (*UP, happens(INACTIVE, moves.removal_step, ACTIVE), goes_on),
    "the kill switch": (*UP, happens(moves.pods_appear, moves.toggle_kill), goes_on),
    "the kill switch, taken back": (
        *UP,
        happens(moves.toggle_kill),
        goes_on,
        happens(moves.toggle_kill),
        goes_on,
    ),
    "deletion": (*UP, happens(moves.delete_object), goes_on),
    "deletion before anything was created": (goes_on, happens(moves.delete_object), goes_on),
    "a reclaim": (*UP, happens(moves.pods_appear, moves.request_reclaim), goes_on),
    "a reclaim of an empty node, released": (
        *UP,
        happens(moves.request_reclaim),
        goes_on,
        happens(moves.release_reclaim),
        goes_on,
    ),
    "a reclaim of an object that is being deleted": (
        *UP,
        happens(moves.pods_appear, moves.toggle_budget, moves.delete_object, moves.request_reclaim),
        goes_on,
    ),
    "a reclaim that gets out of reach": (
        *UP,
        happens(moves.pods_appear, moves.request_reclaim, moves.toggle_child),
        goes_on,
    ),
    "disabling": (*UP, happens(moves.toggle_enabled), goes_on),
    "a provider that goes, and comes back closed": (
        *UP,
        happens(NOT_FOUND),
        goes_on,
        happens(INACTIVE),
        goes_on,
    ),
    "a Cluster that is deleted": (*UP, happens(moves.delete_cluster), goes_on, happens(moves.cluster_goes)),
    "a failed Machine that is replaced": (happens(ACTIVE, moves.fail, moves.time_passes), goes_on),
    "a Machine that vanishes": (*UP, happens(moves.vanish), goes_on),
    "a Node that comes back without its Machine": (
        *UP,
        happens(INACTIVE),
        goes_on,
        happens(moves.node_returns),
        goes_on,
    ),
    "a restored backup": (*UP, happens(moves.restore), goes_on),
}


def after(*steps: Step) -> Told:
    """Run steps without any trouble."""
    told = Told()
    for step in steps:
        step(told)
    return told


def lived(steps: Sequence[Step], at: int | None = None, *, trouble: str = "crash") -> Told:
    """Run a scenario."""
    told = Told(at, trouble=trouble)
    for step in steps:
        step(told)
    return told
