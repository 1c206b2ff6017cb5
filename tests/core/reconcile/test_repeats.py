"""Which writes to a Node wait because another program undoes them, and which never do."""

from random import Random

import attrs
import pytest

from fivespot.core.decision.actions import Cordon, SetLabels, SetTaints, Uncordon
from fivespot.core.decision.node.patch import NodeWrite, patched_node
from fivespot.core.decision.observation import FoundTaint, NodeView
from fivespot.core.names import HOURS_LEFT_LABEL
from fivespot.core.reconcile.repeats import Changes, NodeHistory, changes_of
from tests.support.sizes import seeds

CORDON = Cordon(node="desk", resource_version="1", mark="ns/desk")
CLOSE: Changes = {("taint", "closed"): ""}
OPEN: Changes = {("taint", "closed"): None}
LABEL: Changes = {("label", "lent"): "true"}
UNCORDON = Uncordon(node="desk", resource_version="1")
LENT = NodeView(name="desk", uid="u", labels={HOURS_LEFT_LABEL: "5"})


def _fight(
    history: NodeHistory, changes: Changes, count: int, now: float = 0.0, *, urgent: bool = False
) -> list[float]:
    """Write as soon as it is allowed, and return the times."""
    times = []
    for _ in range(count):
        now = history.waits_until(CORDON, changes, now, urgent=urgent) or now
        history.wrote(changes, now, urgent=urgent)
        times.append(now)
    return times


def test_wait_doubles_up_to_a_minute() -> None:
    assert _fight(NodeHistory("u"), CLOSE, 12) == [0, 0, 0, 0, 1, 3, 7, 15, 31, 63, 123, 183]


def test_urgent_write_is_counted_anew() -> None:
    history = NodeHistory("u")
    now = _fight(history, CLOSE, 11)[-1]
    assert [at - now for at in _fight(history, CLOSE, 6, now, urgent=True)] == [0, 0, 0, 1, 2, 3]


def test_old_repeats_are_forgotten() -> None:
    history = NodeHistory("u")
    now = _fight(history, CLOSE, 11)[-1] + 300
    assert _fight(history, CLOSE, 3, now) == [now] * 3


@pytest.mark.parametrize("seed", seeds(2, 24))
def test_loans_never_wait_for_an_undone_label(seed: int) -> None:
    random, history, now = Random(seed), NodeHistory("u"), 0.0
    for changes in [CLOSE, OPEN] * 20:
        now = _fight(history, LABEL, random.randint(1, 6), now)[-1]
        assert _fight(history, {**changes, **random.choice([LABEL, {}])}, 1, now) == [now]


def test_changing_side_effects_do_not_hide_a_repeat() -> None:
    history, now = NodeHistory("u"), 0.0
    for number in range(11):
        (now,) = _fight(history, {**CLOSE, ("annotation", "since"): str(number)}, 1, now)
    assert now == 123


def test_new_taint_does_not_wait_for_an_undone_one() -> None:
    history = NodeHistory("u")
    now = _fight(history, CLOSE, 11)[-1]
    assert _fight(history, {**CLOSE, ("taint", "notice"): ""}, 1, now) == [now]


def test_report_outlasts_the_repeat_and_spares_a_reclaim() -> None:
    history = NodeHistory("u")
    _fight(history, CLOSE, 4)
    assert history.report(0, urgent=False) is None
    now = _fight(history, CLOSE, 4)[-1]
    report = history.report(now, urgent=False)
    assert report is not None
    assert "undoing the change of the taint closed," in report[0].message
    assert history.report(now, urgent=True) is history.report(report[1], urgent=False) is None


def test_only_our_own_changes_count() -> None:
    theirs, ours = FoundTaint(key="a", effect="NoSchedule"), FoundTaint(key="b", effect="NoSchedule")
    node = NodeView(name="desk", uid="u", taints=(theirs,))
    taint = SetTaints(node="desk", resource_version="1", taints=(theirs, ours), applied=())
    assert changes_of(taint, node) == {("taint", "b:NoSchedule"): ""}


@pytest.mark.parametrize("urgent", [False, True])
def test_cordon_never_waits_for_its_labels_or_its_mark(urgent: bool) -> None:
    history = NodeHistory("u")
    changes = changes_of(CORDON, LENT)
    side_effects = {key: value for key, value in changes.items() if key[0] != "cordon"}
    assert {kind for kind, _ in side_effects} == {"label", "annotation"}
    now = _fight(history, side_effects, 11, urgent=urgent)[-1]
    assert history.waits_until(CORDON, side_effects, now, urgent=urgent) is not None
    assert _fight(history, changes, 1, now, urgent=urgent) == [now]


def test_undone_cordon_waits_although_its_mark_stays() -> None:
    history = NodeHistory("u")
    uncordoned = attrs.evolve(patched_node(LENT, CORDON), unschedulable=False)
    _fight(history, changes_of(CORDON, LENT), 1)
    assert _fight(history, changes_of(CORDON, uncordoned), 5) == [0, 0, 0, 1, 3]


def test_label_that_our_cordon_removed_is_not_undone() -> None:
    history = NodeHistory("u")
    node = patched_node(LENT, CORDON)
    cycle: list[NodeWrite] = [UNCORDON, SetLabels(node="desk", uid="u", labels=LENT.labels), CORDON]
    for action in cycle * 10:
        assert _fight(history, changes_of(action, node), 1) == [0]
        node = patched_node(node, action)
