"""An agent is silent only if its cluster has answered for a whole period."""

from datetime import timedelta

import attrs
import pytest

from fivespot.core.api.common import condition
from fivespot.core.decision.actions import Decision
from fivespot.core.decision.knowledge import Absent, Unknown
from fivespot.core.decision.observation import ClusterAnswers, HeartbeatAge, Observation
from fivespot.core.reconcile.cluster_timer import ClusterTimer
from tests.model.observations import NOW, SECOND, look, machine, node, stored, up
from tests.support.heartbeats import heartbeat


def observed(age: int, lasting: int, last_ago: int | None) -> Observation:
    return attrs.evolve(
        up(machine(killIfCommands=["java"])),
        node=node(annotations=heartbeat("java", NOW)),
        heartbeat=HeartbeatAge(age=age * SECOND, renewed=True),
        cluster_answers=ClusterAnswers(
            lasting=lasting * SECOND, last_ago=None if last_ago is None else last_ago * SECOND
        ),
    )


def reason(made: Decision) -> str:
    return condition(made.status.conditions, "AgentReady").reason


def test_silence_needs_a_whole_period_of_answers(subtests: pytest.Subtests) -> None:
    for name, seen, expected, is_probed, wait in (
        ("at rest", (120, 900, None), "AgentWatching", False, 30),
        ("overdue", (150, 900, None), "AgentWatching", True, 35),
        ("not probed yet", (200, 900, None), "AgentWatching", True, 5),
        ("no answer since the period's end", (182, 900, 3), "AgentWatching", True, 5),
        ("hang", (400, 0, None), "AgentWatching", True, 185),
        ("after a hang", (400, 170, 0), "AgentWatching", True, 15),
        ("a period after a hang", (400, 185, 5), "AgentSilent", True, None),
        ("no hang", (185, 900, 5), "AgentSilent", True, None),
    ):
        with subtests.test(name):
            made = look(observed(*seen))
            assert (reason(made), bool(made.overdue_node)) == (expected, is_probed)
            assert wait is None or made.wake_at == NOW + wait * SECOND


def test_reported_silence_lasts_until_a_heartbeat() -> None:
    obs = observed(185, 900, 0)
    silent = stored(obs, look(obs)).machine
    made = look(attrs.evolve(observed(900, 0, None), machine=silent))
    assert (reason(made), made.overdue_node) == ("AgentSilent", "")
    assert reason(look(attrs.evolve(observed(0, 0, None), machine=silent))) == "AgentWatching"


def test_timer_restarts_only_after_a_hang() -> None:
    old, new = (node(annotations=heartbeat("java", at)) for at in (NOW, NOW + SECOND))
    timer = ClusterTimer(since=0)
    assert timer.measure(50) == ClusterAnswers(lasting=50 * SECOND)
    for at, live, cached, lasting in (
        (100, old, old, 100),
        (110, Unknown("PermissionDenied"), old, 110),
        (120, None, old, 0),
        (130, old, old, 0),
        (140, new, new, 10),
        (150, new, old, 0),
        (160, new, Absent(), 0),
        (170, new, new, 0),
    ):
        timer.record(live, cached, at)
        assert timer.measure(at).lasting == timedelta(seconds=lasting), at
    assert timer.measure(173) == ClusterAnswers(lasting=3 * SECOND, last_ago=3 * SECOND)
