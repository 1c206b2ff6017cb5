"""Small closed worlds. Each has some of the moves, and those that happen without a user."""

import functools
from collections.abc import Mapping, Sequence

import attrs

from fivespot.core.decision.actions import Part
from tests.model import mishaps, moves, neighbours
from tests.model.life import Life
from tests.model.moves import ACTIVE, INACTIVE, LAGS, NOT_FOUND, UNREADABLE, Move
from tests.model.recovery import GOES_ON
from tests.model.scenarios import UP, Step, after, goes_on, happens

PLENTY = 1_000_000
BOUND = 2_000
NEAR = 400
"""The limit of a world that begins near the states that it is about. Random lives go further."""

_DRAINING = (*UP, happens(moves.pods_appear, moves.toggle_budget, INACTIVE))
_OUT = (happens(moves.caches_remember_deletions), *UP, happens(INACTIVE), goes_on)
EXPIRES = happens(moves.toggle_pause, ACTIVE, moves.ENDS_SOON, moves.an_hour_passes, moves.an_hour_passes)
"""A window passes during a pause, and the provider dies in it."""
SECOND_DRAINS = (
    happens(neighbours.second_on_another_host, neighbours.toggle_second),
    goes_on,
    happens(neighbours.second_takes_the_slot),
)
"""After these steps, a drain has to wait in the queue."""
KEPT = happens(moves.toggle_foreign_finalizer, moves.toggle_kill, moves.delete_object)
STARTS: Mapping[str, Sequence[Step]] = {
    "new": (),
    "up": UP,
    "refused": (goes_on, happens(moves.next_action_fails), lambda told: ACTIVE(told.life)),
    "busy": (*UP, happens(moves.pods_appear)),
    "draining": _DRAINING,
    "queued": (*UP, *SECOND_DRAINS, happens(moves.pods_appear, INACTIVE)),
    "draining a volume": (*UP, happens(moves.pod_with_a_volume_appears, INACTIVE)),
    "with a volume": (*UP, happens(moves.pod_with_a_volume_appears)),
    "protecting a volume": (*UP, happens(moves.pod_with_a_volume_appears, moves.toggle_budget, INACTIVE)),
    "with notice": (*UP, happens(moves.toggle_notice, moves.ENDS_LATE)),
    "evicted": (*UP, happens(moves.pods_appear, INACTIVE)),
    "deleted while joining": (happens(ACTIVE, INACTIVE),),
    "out": _OUT,
    "killed": (*_OUT, happens(moves.toggle_kill)),
    "held": (happens(moves.caches_remember_deletions), *UP, happens(moves.request_reclaim), goes_on),
    "in the way": (*_OUT, happens(neighbours.users_machine_runs, ACTIVE)),
    "two on one host": (happens(neighbours.second_on_same_host), goes_on),
    "one has the host": (happens(neighbours.second_on_same_host), *UP, happens(neighbours.toggle_second)),
    "two with one slot": (happens(neighbours.second_on_another_host), goes_on),
    "second joins": (
        happens(neighbours.second_on_another_host, neighbours.toggle_second, neighbours.second_settles),
    ),
    "waiting for the host": (
        happens(neighbours.second_on_same_host, neighbours.toggle_second, neighbours.second_settles, ACTIVE),
    ),
    "pruned": (happens(moves.toggle_crd, ACTIVE, moves.provision, moves.join),),
    "joining": (happens(ACTIVE),),
    "working early": (happens(ACTIVE, mishaps.node_takes_work_early),),
    "host in use": (happens(mishaps.permanent_worker_has_the_host, ACTIVE),),
    "overridden": (*UP, happens(moves.override_on_for_an_hour, INACTIVE)),
    "off": (*UP, happens(moves.lose_node)),
    "missed its reset": (*UP, happens(moves.lose_node, INACTIVE), goes_on),
    "wrong address": (happens(ACTIVE), lambda told: mishaps.permanent_worker_has_the_host(told.life)),
    "expired": (*_OUT, EXPIRES),
    "never answered": (happens(NOT_FOUND),),
    "busy, and shared": (happens(neighbours.second_on_same_host), *UP, happens(moves.pods_appear)),
    "let go": (*UP, KEPT, goes_on),
    "two up": (happens(neighbours.second_on_another_host, neighbours.toggle_second), *UP),
}
"""Where walks begin. A walk with a limit would not get far from a new machine."""


@attrs.frozen
class World:
    """A selection of moves. `limit` bounds the walk if the world has too many states.

    `starts` are names in `steps`.
    """

    moves: Sequence[Move]
    starts: Sequence[str] = ("new", "up")
    crashes: bool = False
    limit: int = PLENTY
    steps: Mapping[str, Sequence[Step]] = STARTS

    @property
    def all_moves(self) -> tuple[Move, ...]:
        return (*self.moves, *GOES_ON)

    @property
    def lives(self) -> dict[str, Life]:
        return {name: life_after(*self.steps[name]) for name in self.starts}


@functools.cache
def life_after(*steps: Step) -> Life:
    return after(*steps).life


def life_at(start: str) -> Life:
    return life_after(*STARTS[start])


OF_BOTH_WAYS = {
    "answers that have expired, or never came": World(
        (moves.toggle_pause, moves.override_on_for_an_hour, moves.restore, NOT_FOUND, ACTIVE, INACTIVE),
        starts=("expired", "never answered"),
        limit=NEAR,
    ),
    "a kubeconfig that vanishes": World(
        (moves.toggle_access, ACTIVE, INACTIVE, moves.toggle_kill, moves.delete_object),
        starts=("new", "busy", "draining"),
        limit=NEAR,
    ),
    "a spec that is edited in a drain": World(
        (moves.toggle_program, moves.toggle_taint, moves.request_reclaim),
        starts=("draining", "queued"),
        limit=NEAR // 4,
    ),
    "whose work is stopped": World(
        (
            mishaps.toggle_kill_of_second,
            moves.work_is_stopped,
            moves.toggle_pause,
            moves.pods_appear,
            moves.toggle_foreign_finalizer,
            moves.delete_object,
        ),
        starts=("busy, and shared", "let go"),
        limit=NEAR,
    ),
}
"""`plain_node/worlds.py` has the same starts for its way."""
WORLDS = {
    **OF_BOTH_WAYS,
    "a provider that flips and vanishes": World((ACTIVE, INACTIVE, NOT_FOUND)),
    "crashes after the first write of any pass": World((ACTIVE, INACTIVE), crashes=True),
    "people who enable and kill": World((ACTIVE, moves.toggle_enabled, moves.toggle_kill)),
    "people who override": World(
        (
            ACTIVE,
            INACTIVE,
            NOT_FOUND,
            moves.override_on_for_an_hour,
            moves.override_off,
            moves.clear_override,
        ),
        limit=2 * BOUND,
    ),
    "deletion of the object": World((ACTIVE, moves.delete_object, moves.toggle_kill)),
    "budgets and pods": World((ACTIVE, INACTIVE, moves.pods_appear, moves.toggle_budget)),
    "a child cluster out of reach": World(
        (ACTIVE, INACTIVE, moves.toggle_child, moves.lose_node), limit=BOUND
    ),
    "pauses": World((ACTIVE, INACTIVE, moves.toggle_pause, moves.toggle_machine_pause)),
    "owners who come back": World(
        (ACTIVE, moves.request_reclaim, moves.release_reclaim, moves.pods_appear, moves.toggle_child)
    ),
    "owners, killing and deletion": World(
        (ACTIVE, moves.request_reclaim, moves.toggle_kill, moves.delete_object), limit=2 * BOUND
    ),
    "Machines that vanish, fail or are deleted": World(
        (ACTIVE, INACTIVE, moves.vanish, moves.somebody_deletes_machine, moves.fail)
    ),
    "Nodes without their Machine": World(
        (ACTIVE, moves.toggle_enabled, moves.node_returns, moves.lose_node, moves.take_mark_off)
    ),
    "Nodes without their Machine, with pods": World(
        (ACTIVE, INACTIVE, moves.hasty_removal, moves.node_returns, moves.take_mark_off, moves.pods_appear),
        limit=BOUND,
    ),
    "Clusters that go and come": World(
        (ACTIVE, moves.delete_cluster, moves.cluster_goes, moves.cluster_comes, moves.delete_object)
    ),
    "restored backups": World((ACTIVE, INACTIVE, moves.restore)),
    "a cache of Machines that lags": World(
        (ACTIVE, INACTIVE, LAGS[Part.MACHINE], moves.hasty_removal), limit=2 * BOUND
    ),
    "caches of dependents that lag": World(
        (ACTIVE, INACTIVE, LAGS[Part.INFRASTRUCTURE], LAGS[Part.BOOTSTRAP], moves.vanish), limit=BOUND
    ),
    "what cannot be read": World((ACTIVE, INACTIVE, *UNREADABLE.values()), limit=BOUND),
    "a user's Machine of the same name": World(
        (ACTIVE, moves.toggle_kill, moves.work_is_stopped, *neighbours.USERS),
        starts=("killed", "held", "out"),
        limit=NEAR,
    ),
    "a user's Machine that is in the way": World(
        (ACTIVE, INACTIVE, moves.vanish, moves.request_reclaim, moves.work_is_stopped, *neighbours.USERS),
        starts=("out", "up", "in the way"),
        limit=NEAR,
    ),
    "actions that fail": World(
        (ACTIVE, INACTIVE, moves.next_action_fails, moves.toggle_kill), starts=("refused", "up"), limit=NEAR
    ),
    "stray Nodes": World(
        (ACTIVE, INACTIVE, moves.toggle_kill, neighbours.stray_registers, neighbours.claimed_node_appears),
        starts=("up", "out"),
        limit=NEAR,
    ),
    "work that is stopped beside the reconcile": World(
        (moves.request_reclaim, moves.work_is_stopped, moves.toggle_kill, UNREADABLE[Part.MACHINE]),
        starts=("busy",),
        limit=NEAR,
    ),
    "pods that end before their Machine": World(
        (
            moves.toggle_kill,
            moves.request_reclaim,
            moves.delete_cluster,
            mishaps.OUTAGE,
            moves.controller_restarts,
        ),
        starts=("busy", "draining"),
        crashes=True,
        limit=NEAR,
    ),
    "unknown fields": World(
        (ACTIVE, INACTIVE, moves.toggle_typo, UNREADABLE[Part.SPEC_CHECK], moves.cluster_api_is_older),
        limit=NEAR,
    ),
    "two machines on one host": World(
        (ACTIVE, INACTIVE, neighbours.toggle_second, moves.request_reclaim),
        starts=("two on one host", "one has the host", "waiting for the host"),
        crashes=True,
        limit=NEAR,
    ),
    "two machines and one slot": World(
        (ACTIVE, INACTIVE, neighbours.toggle_second),
        starts=("two with one slot", "second joins", "two up"),
        limit=NEAR,
    ),
    "volumes, and pods that come back": World(
        (moves.pod_returns, moves.request_reclaim, moves.lose_node, UNREADABLE[Part.VOLUMES]),
        starts=("draining a volume", "evicted"),
        limit=NEAR,
    ),
    "volumes that are not unmounted in time": World(
        (moves.request_reclaim, moves.toggle_kill, moves.delete_object, moves.vanish, ACTIVE, moves.fail),
        starts=("with a volume", "protecting a volume"),
        limit=2 * NEAR,
    ),
    "hours that are left": World(
        (
            moves.ENDS_SOON,
            moves.toggle_pause,
            INACTIVE,
            moves.override_on_for_an_hour,
            moves.toggle_notice,
            moves.vanish,
            NOT_FOUND,
        ),
        starts=("with notice",),
        limit=2 * NEAR,
    ),
    "an old CRD": World(
        (moves.toggle_crd, moves.controller_restarts, ACTIVE, INACTIVE),
        starts=("draining", "up", "pruned"),
        limit=NEAR,
    ),
    "a clock that is set": World(
        (
            moves.clock_is_set_forward,
            moves.clock_is_set_back,
            moves.controller_restarts,
            moves.request_reclaim,
        ),
        starts=("draining",),
        limit=NEAR,
    ),
    "an agent that stops": World(
        (moves.toggle_agent, moves.controller_restarts, moves.toggle_child, ACTIVE, INACTIVE), limit=NEAR
    ),
    "hosts from a pool": World(
        (
            moves.empty_pool_delays_deletion,
            moves.reserved_host_delays_deletion,
            ACTIVE,
            INACTIVE,
            UNREADABLE[Part.POOLED_HOST],
        ),
        starts=("deleted while joining",),
        limit=NEAR,
    ),
    "clusters out of reach at noon": World(
        (
            ACTIVE,
            moves.toggle_child,
            moves.cluster_goes,
            moves.cluster_comes,
            moves.toggle_enabled,
            NOT_FOUND,
        ),
        starts=("new", "out"),
        limit=NEAR,
    ),
    "hosts that miss their reset": World(
        (moves.delete_object, INACTIVE, ACTIVE, moves.toggle_kill),
        starts=("off", "missed its reset"),
        limit=NEAR,
    ),
    "a permanent worker on the host": World(
        (
            mishaps.permanent_worker_has_the_host,
            mishaps.permanent_worker_leaves,
            moves.fail,
            ACTIVE,
            INACTIVE,
            moves.toggle_kill,
            moves.delete_object,
            moves.hasty_removal,
        ),
        starts=("joining", "wrong address", "out", "host in use"),
        limit=NEAR,
    ),
    "kill switches of one host": World(
        (mishaps.toggle_kill_of_second, moves.toggle_kill, neighbours.toggle_second, ACTIVE, INACTIVE),
        starts=("one has the host", "two on one host"),
        limit=NEAR,
    ),
    "copies of a held manifest": World(
        (
            mishaps.manifest_is_copied_to_another_host,
            mishaps.manifest_is_copied_to_another_name,
            moves.restore,
            neighbours.toggle_second,
        ),
        starts=("held",),
        limit=NEAR,
    ),
    "faults that end": World(
        (
            mishaps.kubelet_registers_with_our_taint,
            mishaps.kubelet_registers_with_another_value,
            mishaps.toggle_refusal,
            mishaps.toggle_quota,
            moves.toggle_typo,
            mishaps.provider_learns_the_field,
            mishaps.user_removes_the_other_taint,
            ACTIVE,
        ),
        starts=("joining", "new", "up"),
        limit=NEAR,
    ),
    "replacements": World(
        (
            mishaps.health_check_condemns,
            moves.fail,
            moves.toggle_budget,
            mishaps.node_takes_work_early,
            ACTIVE,
            INACTIVE,
            moves.hasty_removal,
        ),
        starts=("working early", "busy", "joining"),
        limit=NEAR,
    ),
    "outages of the controller": World(
        (
            *mishaps.OUTAGES.values(),
            mishaps.OUTAGE,
            moves.override_on_for_an_hour,
            moves.clear_override,
            ACTIVE,
            INACTIVE,
        ),
        starts=("busy", "overridden", "out"),
        limit=NEAR,
    ),
}
EVERYTHING = (
    *dict.fromkeys(move for world in WORLDS.values() for move in world.all_moves),
    moves.toggle_cluster_pause,
    moves.an_hour_passes,
    moves.ENDS_LATE,
    moves.caches_remember_deletions,
    moves.pod_with_a_volume_appears,
    neighbours.second_on_same_host,
    neighbours.second_on_another_host,
)
WORLDS["everything that can happen"] = World(EVERYTHING, crashes=True, limit=BOUND)
