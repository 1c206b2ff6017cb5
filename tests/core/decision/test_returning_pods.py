"""Pods that come back after each eviction, and what the controller remembers of a drain."""

import attrs

from fivespot.core.decision.actions import DeletePod, EvictPod
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.node.drain import DrainHistory
from fivespot.core.decision.observation import ReturningPods
from tests.model.observations import (
    NOW,
    SECOND,
    actions,
    follow,
    leaving,
    look,
    machine,
    node,
    pod,
    requested,
    up,
)

_WEB, _DB = pod("web", owner="ReplicaSet/web"), pod("db", owner="StatefulSet/db")


def _ended(obs, times, now):
    back = ReturningPods(owner="apps/ReplicaSet/web", times=times, evicted_at=NOW + SECOND)
    made = look(attrs.evolve(obs, returning=(back,)), now)
    return [action.name for action in actions(made) if isinstance(action, EvictPod | DeletePod)]


def test_drain_evicts_a_returning_pod_after_its_back_off():
    obs = leaving(_WEB, _DB)
    assert (_ended(obs, 1, NOW), _ended(obs, 1, NOW + SECOND)) == (["db"], ["web", "db"])


def test_reclaim_backs_off_from_the_second_return():
    obs, _ = follow(up(machine(reclaim={}), node=node(annotations=requested()), pods=Present((_WEB, _DB))))
    assert _ended(obs, 1, NOW) == ["web", "db"]
    assert (_ended(obs, 2, NOW), _ended(obs, 2, NOW + SECOND)) == (["db"], ["web", "db"])


def test_each_return_doubles_the_back_off():
    history, waits = DrainHistory(), []
    for uid in "abcd":
        listed = [attrs.evolve(_WEB, uid=uid)]
        history = history.after_listing(listed, (), NOW).after_listing(listed, {uid}, NOW)
        waits += [(entry.times, entry.evicted_at - NOW) for entry in history.returning]
    assert waits == [(1, SECOND), (2, 2 * SECOND), (3, 4 * SECOND)]


def test_drain_remembers_that_one_pod_had_a_volume():
    assert not DrainHistory().after_listing([_WEB], (), NOW).volumes
    history = DrainHistory().after_listing([_WEB, pod(claims=("data",))], (), NOW)
    assert history.after_listing([_DB], (), NOW).volumes
