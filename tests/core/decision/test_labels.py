"""The labels by which work selects a lent Node."""

from datetime import timedelta
from itertools import pairwise

import attrs
import pytest

from fivespot.core.decision.actions import SetLabels
from fivespot.core.decision.observation import Slot
from fivespot.core.instant import format_instant
from fivespot.core.names import HOURS_LEFT, LEAVES_AT, LENT
from tests.model.observations import (
    HOUR,
    NOW,
    UNREADABLE,
    actions,
    at_rest,
    cluster,
    kinds,
    look,
    machine,
    node,
    provider,
    up,
)

_END = NOW + timedelta(hours=4, minutes=30)


def _labels(made):
    return {
        key: value
        for each in actions(made)
        if isinstance(each, SetLabels)
        for key, value in each.labels.items()
    }


def _with_notice(**labels):
    found = node(labels={LENT: "true", LEAVES_AT: str(int(_END.timestamp())), **labels})
    return up(machine(notice="0s"), provider=provider(nextTransitionTime=format_instant(_END)), node=found)


def test_each_lent_node_has_the_label_and_no_taint():
    made = look(
        up(node=node(labels={}, ready=False), provider=provider(nextTransitionTime=format_instant(_END)))
    )
    assert (kinds(made), _labels(made)) == (["SetLabels"], {LENT: "true"})


def test_hours_fall_once_an_hour_and_never_exceed_the_truth():
    now, written = NOW, []
    while now < _END:
        made = look(_with_notice(**({HOURS_LEFT: written[-1][1]} if written else {})), now)
        written.append((now, _labels(made)[HOURS_LEFT]))
        assert made.wake_at + int(written[-1][1]) * HOUR <= _END
        now = made.wake_at
    assert [hours for _, hours in written] == ["4", "3", "2", "1", "0"]
    assert {after[0] - before[0] for before, after in pairwise(written[1:])} == {HOUR}


@pytest.mark.parametrize(("before", "after"), [("5", {HOURS_LEFT: "4"}), ("4", {}), ("3", {})])
def test_pause_lowers_the_hours_and_changes_nothing_else(before, after):
    obs = attrs.evolve(_with_notice(**{HOURS_LEFT: before, LENT: "wrong"}), cluster=cluster(paused=True))
    assert _labels(look(obs)) == after


@pytest.mark.parametrize(
    "waits", [{"slot": Slot.WAITING}, {"cluster": cluster(paused=True)}, {"pods": UNREADABLE}]
)
def test_node_that_is_due_and_not_cordoned_promises_no_hours(waits):
    obs = attrs.evolve(_with_notice(**{HOURS_LEFT: "4"}), provider=provider(active=False), **waits)
    assert _labels(look(at_rest(obs))) == {HOURS_LEFT: None}
