"""`spec.notice`: the label, the taint and the Event before a machine leaves."""

from datetime import datetime, timedelta
from typing import Any

import attrs
import pytest

from fivespot.core.decision.observation import Observation
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from fivespot.core.names import FINALIZER, LEAVES_AT, LEAVING_TAINT, ORPHAN_FINALIZER, OVERRIDE
from fivespot.core.times.instant import format_instant
from tests.model.observations import (
    NOW,
    SECOND,
    UNREADABLE,
    actions,
    cluster,
    deleted,
    events,
    follow,
    kinds,
    look,
    machine,
    node,
    provider,
    standing,
    up,
    with_meta,
    with_spec,
)
from tests.support.orphans import disowned


def _at(minute: int) -> datetime:
    return NOW + timedelta(minutes=minute)


def _until(minute: int, *, active: bool = True, **status: str) -> Any:
    return provider(active, nextTransitionTime=format_instant(_at(minute)), **status)


def _settled(obs: Observation, now: datetime = NOW) -> tuple[Observation, list[str]]:
    """Reconcile a few times, and perform the actions on the Node. Return the reasons of the Events, too."""
    fake, emitted = FakeCluster(machine=obs.machine, node=obs.node.value), []
    for _ in range(4):
        obs, made = follow(obs, now)
        emitted += events(made)
        for action in actions(made):
            fake.perform(action, now)
        obs = attrs.evolve(obs, node=fake.observe(obs.provider).node)
        if "RemoveFinalizer" in kinds(made):
            break
    return obs, emitted


def _marks(obs: Observation) -> tuple[float | None, bool]:
    """Return the minute in the label, and whether the Node has the taint."""
    label = obs.node.value.labels.get(LEAVES_AT)
    taints = [(taint.key, taint.effect) for taint in obs.node.value.taints]
    return label and (int(label) - NOW.timestamp()) / 60, (LEAVING_TAINT, "NoSchedule") in taints


def _tainted(**spec: Any) -> Observation:
    return _settled(up(machine(notice="30m", **spec), provider=_until(10)))[0]


def test_taint_and_one_event_come_when_the_notice_begins() -> None:
    obs, emitted = _settled(up(machine(notice="30m"), provider=_until(60)), _at(30) - SECOND)
    assert (_marks(obs), emitted, look(obs).wake_at) == ((60, False), [], _at(30))
    obs, emitted = _settled(obs, _at(30))
    assert (_marks(obs), emitted) == ((60, True), ["LeavingSoon"])
    late = look(obs, _at(61))
    assert (late.status.phase, late.groups) == ("Active", ())


def test_node_is_marked_before_it_is_ready() -> None:
    obs = standing(machine(notice="30m"), provider=_until(10), node=node(ready=False, provider_id=""))
    assert kinds(look(obs)) == ["SetTaints", "SetLabels"]
    assert kinds(look(attrs.evolve(obs, cluster=cluster(paused=True)))) == []


@pytest.mark.parametrize(
    ("answer", "override", "marks"),
    [
        (_until(120), None, (120, False)),
        (_until(5), None, (5, True)),
        (provider(), None, (None, False)),
        (_until(-60, lastTransitionTime=format_instant(_at(-60))), None, (None, False)),
        (UNREADABLE, None, (10, True)),
        (UNREADABLE, 120, (120, False)),
        (_until(10), "on", (None, False)),
        (_until(10), 120, (120, False)),
        (_until(120), 10, (120, False)),
        (provider(), 10, (None, False)),
        (provider(active=False), 20, (20, True)),
        (_until(21, active=False), 20, (20, True)),
        (_until(20, active=False), 20, (20, False)),
    ],
)
def test_label_and_taint_follow_the_end(answer: Any, override: int | str | None, marks: Any) -> None:
    text = f"on until {format_instant(_at(override))}" if isinstance(override, int) else override
    obs = with_meta(attrs.evolve(_tainted(), provider=answer), annotations={OVERRIDE: text} if text else {})
    assert _marks(_settled(obs)[0]) == marks


def test_removed_notice_leaves_nothing_on_the_node() -> None:
    assert _marks(_settled(with_spec(_tainted()))[0]) == (None, False)


def test_node_that_stays_after_an_uninstall_loses_its_notice() -> None:
    obs = _tainted(nodeTaints=[{"key": "lent", "effect": "NoSchedule"}])
    obs, _ = _settled(with_meta(deleted(disowned(obs)), finalizers=(FINALIZER, ORPHAN_FINALIZER)))
    assert (_marks(obs), kinds(look(obs))) == ((None, False), ["RemoveFinalizer"])
    assert [taint.key for taint in obs.node.value.taints] == ["lent"]
