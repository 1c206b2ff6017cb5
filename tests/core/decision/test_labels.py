"""The labels by which work selects a lent Node."""

from datetime import timedelta
from itertools import pairwise

import attrs
import pytest

from fivespot.core.decision.actions import SetLabels
from fivespot.core.decision.node.labels import hour_labels
from fivespot.core.decision.observation import Slot
from fivespot.core.names import HOURS_LEFT_LABEL, LEAVES_AT, LENT_LABEL_AND_TAINT, OVERRIDE
from fivespot.core.times.instant import NO_END, format_instant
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
    with_meta,
)

_END = NOW + timedelta(hours=4, minutes=30)


def _labels(made):
    return {
        key: value
        for each in actions(made)
        if isinstance(each, SetLabels)
        for key, value in each.labels.items()
    }


def _hours(text):
    """Return the labels of a Node with this `hours-left`."""
    return {key: value for key, value in hour_labels(int(text)).items() if value}


def _stays(*hours, value="true"):
    return {f"5spot.finos.org/stays-{each}h": value for each in hours}


def _with_notice(**labels):
    found = node(labels={LENT_LABEL_AND_TAINT: "true", LEAVES_AT: str(int(_END.timestamp())), **labels})
    return up(machine(notice="0s"), provider=provider(nextTransitionTime=format_instant(_END)), node=found)


def test_each_lent_node_has_the_label_and_no_taint():
    made = look(
        up(node=node(labels={}, ready=False), provider=provider(nextTransitionTime=format_instant(_END)))
    )
    assert (kinds(made), _labels(made)) == (["SetLabels"], {LENT_LABEL_AND_TAINT: "true"})


def test_hours_fall_once_an_hour_and_never_exceed_the_truth():
    now, written = NOW, []
    while now < _END:
        made = look(_with_notice(**({HOURS_LEFT_LABEL: written[-1][1]} if written else {})), now)
        written.append((now, _labels(made)[HOURS_LEFT_LABEL]))
        assert made.wake_at + int(written[-1][1]) * HOUR <= _END
        now = made.wake_at
    assert [hours for _, hours in written] == ["4", "3", "2", "1", "0"]
    assert {after[0] - before[0] for before, after in pairwise(written[1:])} == {HOUR}


def test_node_has_each_step_up_to_its_hours():
    assert _labels(look(_with_notice())) == {HOURS_LEFT_LABEL: "4", **_stays(1, 2, 4)}


def test_step_goes_in_the_write_that_lowers_the_hours():
    made = look(_with_notice(**_hours("4")), NOW + HOUR)
    assert (kinds(made), _labels(made)) == (["SetLabels"], {HOURS_LEFT_LABEL: "3", **_stays(4, value=None)})


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (_hours("8"), {HOURS_LEFT_LABEL: "4", **_stays(8, value=None)}),
        (_hours("4"), {}),
        (_hours("3"), {}),
        ({HOURS_LEFT_LABEL: "5"}, {HOURS_LEFT_LABEL: "4"}),
        ({HOURS_LEFT_LABEL: "many"}, {HOURS_LEFT_LABEL: "4"}),
        (_stays(4, 8), _stays(8, value=None)),
    ],
)
def test_pause_lowers_the_hours_and_changes_nothing_else(before, after):
    obs = attrs.evolve(
        _with_notice(**{**before, LENT_LABEL_AND_TAINT: "wrong"}), cluster=cluster(paused=True)
    )
    assert _labels(look(obs)) == after


@pytest.mark.parametrize(
    "waits", [{"slot": Slot.WAITING}, {"cluster": cluster(paused=True)}, {"pods": UNREADABLE}]
)
def test_node_that_is_due_and_not_cordoned_promises_no_hours(waits):
    obs = attrs.evolve(_with_notice(**_hours("4")), provider=provider(active=False), **waits)
    assert _labels(look(at_rest(obs))) == {HOURS_LEFT_LABEL: None, **_stays(1, 2, 4, value=None)}


def _without_end(until, override=None, **labels):
    status = {"activeAtLeastUntil": format_instant(until)} if until else {}
    obs = up(
        machine(notice="30m"),
        provider=provider(**status),
        node=node(labels={LENT_LABEL_AND_TAINT: "true", **labels}),
    )
    return with_meta(obs, annotations={OVERRIDE: override}) if override else obs


@pytest.mark.parametrize(
    ("until", "override", "hours"),
    [
        (NO_END, None, "168"),
        (NOW + 1000 * HOUR, None, "168"),
        (_END, None, "4"),
        (NOW + HOUR / 4, None, "0"),
        (None, None, None),
        (None, "on", "168"),
        (None, f"on until {format_instant(_END)}", "4"),
        (_END + HOUR, f"on until {format_instant(_END)}", "5"),
        (_END - HOUR, f"on until {format_instant(_END)}", "4"),
    ],
)
def test_known_stay_gives_hours_but_no_end_and_no_taint(until, override, hours):
    made = look(_without_end(until, override))
    assert (kinds(made), _labels(made)) == ((["SetLabels"], _hours(hours)) if hours else ([], {}))


def test_node_that_is_always_lent_needs_no_further_write():
    obs = _without_end(NO_END, **_hours("168"))
    assert [kinds(look(obs, NOW + hours * HOUR)) for hours in (0, 1, 5000)] == [[], [], []]


def test_hours_fall_from_their_limit_in_time():
    made = look(_without_end(NOW + 168.5 * HOUR, **_hours("168")))
    assert made.wake_at <= NOW + HOUR / 2


def test_earlier_known_stay_counts_before_the_announced_end():
    says = provider(
        nextTransitionTime=format_instant(_END + 99 * HOUR), activeAtLeastUntil=format_instant(_END)
    )
    assert _labels(look(up(machine(notice="0s"), provider=says)))[HOURS_LEFT_LABEL] == "4"


def test_hours_outlast_an_edit_but_no_outage_of_the_provider():
    obs = at_rest(_without_end(NO_END, **_hours("168")))
    assert _labels(look(attrs.evolve(obs, provider=provider(generation=2, observedGeneration=1)))) == {}
    assert _labels(look(attrs.evolve(obs, provider=UNREADABLE))) == dict.fromkeys(_hours("168"))
