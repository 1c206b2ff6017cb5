"""The end of all faults, after which every machine must get where it is wanted."""

from typing import Any, Final

from fivespot.core.decision.knowledge import value_of
from fivespot.core.names import CAPI_PAUSED_ANNOTATION
from tests.model import mishaps, moves, neighbours
from tests.model.fingerprint import fingerprint
from tests.model.laws import LawBroken
from tests.model.life import PASSES, Life
from tests.model.plain_node import moves as desk
from tests.model.plain_node import owner

MOVES: Final = 60
"""After this many events without faults, every machine is where it is wanted."""
GOES_ON: Final = (*moves.CLUSTER_API, neighbours.second_goes_on, moves.time_passes)
"""The moves that happen without a user."""


def moves_on(life: Life) -> bool:
    """Make the next move that happens without a user. Return whether there was one."""
    return any(move(life) for move in ((*owner.GOES_ON, *desk.GOES_ON, *GOES_ON) if life.plain else GOES_ON))


def mend(life: Life) -> None:
    """End all faults and pauses, and take away what belongs to others."""
    fake, cluster = life.fake, value_of(life.fake.cluster)
    life.child, life.budget, life.unreadable, life.cache, life.fault = True, False, frozenset(), {}, None
    if life.other is not None:
        life.other.budget = False
    life.old_crd = life.refuses = life.access_lost = False
    # The model's provider does not keep its word, so the Node would keep the taint of its notice.
    life.ends_at = None
    if fake.infrastructure is not None and fake.infrastructure.access is not None:
        fake.infrastructure = None
    for applies, move in (
        (CAPI_PAUSED_ANNOTATION in fake.machine.metadata.annotations, moves.toggle_pause),
        (cluster is not None and cluster.paused, moves.toggle_cluster_pause),
        (
            fake.capi is not None and CAPI_PAUSED_ANNOTATION in fake.capi.metadata.annotations,
            moves.toggle_machine_pause,
        ),
        (moves.FOREIGN_FINALIZER in fake.machine.metadata.finalizers, moves.toggle_foreign_finalizer),
        ("misspelt" in life.edits, moves.toggle_typo),
        (life.other is not None and life.other.says == "active", neighbours.toggle_second),
        (life.other is not None and "killed" in life.other.edits, mishaps.toggle_kill_of_second),
    ):
        if applies:
            move(life)
    if life.plain:
        desk.mend(life)
    owner.mend(life)
    neighbours.user_deletes_machine(life)
    neighbours.claimed_node_goes(life)
    mishaps.permanent_worker_leaves(life)
    if life.twin is not None and life.twin.history.reclaimed:
        # A copy of a held manifest would never release the host.
        life.other = None
        life.restart()


def behave(life: Life, known: set[Any] | None = None) -> None:
    """End all faults, and run until the machine is where it is wanted.

    Raises:
        LawBroken: it does not get there, or a law is broken on the way.
    """
    mend(life)
    trail = []
    passes = events = 0
    while passes <= PASSES and events <= MOVES:
        if known is not None:
            mark = fingerprint(life)
            if mark in known:
                break
            trail.append(mark)
        if not life.fake.gone and life.step():
            passes += 1
        elif not life.fake.gone and moves_on(life):
            passes, events = 0, events + 1
        elif (wrong := life.arrived) is not None:
            raise LawBroken(f"rests, but {wrong}: {life.fake}")
        else:
            if not life.fake.gone:
                life.keeps_still()
            break
    else:
        raise LawBroken(f"does not come to rest ({passes} passes, {events} moves): {life.fake}")
    if known is not None:
        known.update(trail)
