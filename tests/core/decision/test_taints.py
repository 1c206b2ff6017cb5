"""Which taints are ours, and which belong to others."""

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.core.api.machine_spec import NodeTaint, TaintEffect
from fivespot.core.api.machine_status import Taint
from fivespot.core.decision.node.taints import TaintPlan, applied_taints, plan_taints, taints_annotation
from fivespot.core.decision.observation import FoundTaint
from fivespot.core.names import APPLIED_TAINTS, CAPI_PAUSED_ANNOTATION
from tests.model.observations import (
    actions,
    condition,
    cordoned,
    events,
    kinds,
    look,
    machine,
    node,
    stored,
    taint,
    up,
    with_spec,
    with_status,
)


def _want(key: str = "example.com/lent", value: str | None = None, effect: str = "NoSchedule") -> NodeTaint:
    return NodeTaint(key=key, value=value, effect=TaintEffect(effect))


def _ours(key: str = "example.com/lent", value: str | None = None, effect: str = "NoSchedule") -> Taint:
    return Taint(key=key, value=value, effect=effect)


def _values(plan: TaintPlan) -> dict[tuple[str, str], str | None]:
    return {(entry.key, entry.effect): entry.value for entry in plan.taints}


_LENT = ("example.com/lent", "NoSchedule")


def test_missing_taint_is_added() -> None:
    plan = plan_taints([_want()], [], [])
    assert (_values(plan), plan.applied, plan.changed) == ({_LENT: None}, (_ours(),), True)


def test_our_taint_gets_its_new_value() -> None:
    plan = plan_taints([_want(value="b")], [taint(value="a")], [_ours(value="a")])
    assert (_values(plan), plan.applied, plan.changed) == ({_LENT: "b"}, (_ours(value="b"),), True)


def test_our_taint_with_the_wanted_value_stays() -> None:
    plan = plan_taints([_want(value="a")], [taint(value="a")], [_ours(value="a")])
    assert not plan.changed


def test_our_taint_that_is_no_longer_wanted_is_removed() -> None:
    plan = plan_taints([], [taint()], [_ours()])
    assert (plan.taints, plan.applied, plan.changed) == ((), (), True)


def test_our_taint_changed_by_others_is_reported_as_conflict() -> None:
    plan = plan_taints([_want(value="a")], [taint(value="x")], [_ours(value="a")])
    assert (_values(plan), plan.applied) == ({_LENT: "x"}, ())
    assert plan.conflicts == (taint(value="x"),)


def test_our_taint_changed_by_others_is_not_removed() -> None:
    plan = plan_taints([], [taint(value="x")], [_ours(value="a")])
    assert (_values(plan), plan.applied, plan.conflicts) == ({_LENT: "x"}, (), ())


def test_conflict_does_not_prevent_other_taints() -> None:
    plan = plan_taints([_want(), _want("example.com/other")], [taint(value="theirs")], [])
    assert _values(plan) == {_LENT: "theirs", ("example.com/other", "NoSchedule"): None}
    assert plan.applied == (_ours("example.com/other"),)


def test_equal_taint_of_others_is_as_wanted_and_stays_theirs() -> None:
    plan = plan_taints([_want()], [taint()], [])
    assert (plan.applied, plan.conflicts, plan.changed) == ((), (), False)


def test_key_with_another_effect_is_another_taint() -> None:
    plan = plan_taints([_want()], [taint(effect="NoExecute")], [])
    assert (len(plan.taints), plan.conflicts) == (2, ())


def test_time_added_of_a_taint_is_kept() -> None:
    theirs = taint("node.kubernetes.io/unreachable", effect="NoExecute", time_added="2026-03-02T11:00:00Z")
    assert theirs in plan_taints([_want()], [theirs], []).taints


_KEYS = st.sampled_from(["a", "b", "c"])
_VALUES = st.sampled_from([None, "1", "2"])
_EFFECTS = st.sampled_from(["NoSchedule", "NoExecute"])


def _unique(entries: list[Any]) -> list[Any]:
    return list(
        {(entry.key, getattr(entry.effect, "value", entry.effect)): entry for entry in entries}.values()
    )


@given(
    wanted=st.lists(st.builds(_want, _KEYS, _VALUES, _EFFECTS)).map(_unique),
    found=st.lists(st.builds(taint, _KEYS, _VALUES, _EFFECTS)).map(_unique),
    applied=st.lists(st.builds(_ours, _KEYS, _VALUES, _EFFECTS)).map(_unique),
)
def test_taints_of_others_are_never_lost(
    wanted: list[NodeTaint], found: list[FoundTaint], applied: list[Taint]
) -> None:
    plan = plan_taints(wanted, found, applied)
    recorded = {(entry.key, entry.effect): entry.value for entry in applied}
    for entry in found:
        identity = (entry.key, entry.effect)
        if identity not in recorded or recorded[identity] != entry.value:
            assert entry in plan.taints
    mine = {(entry.key, entry.effect) for entry in plan.applied}
    theirs = {(entry.key, entry.effect) for entry in plan.conflicts}
    there = {(entry.key, entry.effect, entry.value) for entry in plan.taints}
    missing = {(it.key, it.effect.value) for it in wanted if (it.key, it.effect.value, it.value) not in there}
    assert theirs == missing
    assert mine <= {(entry.key, entry.effect.value) for entry in wanted}
    assert not mine & theirs
    again = plan_taints(wanted, plan.taints, plan.applied)
    assert not again.changed
    assert (again.taints, again.applied) == (plan.taints, plan.applied)


# The record on the Node


@given(st.lists(st.builds(_ours, _KEYS, _VALUES, _EFFECTS)).map(_unique))
def test_record_is_read_as_it_was_written(applied: list[Taint]) -> None:
    assert applied_taints({APPLIED_TAINTS: taints_annotation(applied)}) == tuple(applied)


@given(
    st.text()
    | st.recursive(
        st.none() | st.text() | st.integers(), lambda x: st.lists(x) | st.dictionaries(st.text(), x)
    ).map(json.dumps)
)
def test_malformed_record_has_no_taints(text: str) -> None:
    assert all(entry.key and entry.effect for entry in applied_taints({APPLIED_TAINTS: text}))


def test_deeply_nested_record_has_no_taints() -> None:
    assert applied_taints({APPLIED_TAINTS: "[" * 100_000}) == ()


# The taints of a running machine

_TAINTED = machine(nodeTaints=[{"key": "example.com/lent", "effect": "NoSchedule"}])
_RECORDED = {APPLIED_TAINTS: taints_annotation([_ours()])}
_HAS_IT = node(taints=(taint(),), annotations=_RECORDED)


def test_taints_and_their_record_are_one_action() -> None:
    made = look(up(_TAINTED, node=node()))
    (action,) = actions(made)
    assert type(action).__name__ == "SetTaints"
    assert action.taints == (taint(),)
    assert action.applied == (_ours(),)
    assert action.resource_version == "21"


def test_status_reports_the_recorded_taints_only() -> None:
    before = look(up(_TAINTED, node=node()))
    assert (before.status.applied_node_taints, condition(before.status, "NodeTainted").status) == (
        (),
        "False",
    )
    after = look(up(_TAINTED, node=_HAS_IT))
    assert (after.status.applied_node_taints, condition(after.status, "NodeTainted").status) == (
        (_ours(),),
        "True",
    )
    assert after.groups == ()


def test_node_without_wanted_or_recorded_taints_is_left_alone() -> None:
    made = look(up(node=node(taints=(taint(),))))
    assert made.groups == ()
    assert "NodeTainted" not in {entry.type for entry in made.status.conditions}


def test_taints_removed_from_the_spec_leave_the_node() -> None:
    obs = up(_TAINTED, node=_HAS_IT)
    obs = with_spec(stored(obs, look(obs)))
    assert kinds(look(obs)) == ["SetTaints"]
    made = look(up(_TAINTED, machine=obs.machine, node=node()))
    assert "NodeTainted" not in {entry.type for entry in made.status.conditions}
    assert made.status.applied_node_taints == ()


@pytest.mark.parametrize(
    ("on_node", "in_status", "in_spec", "left", "recorded"),
    [
        pytest.param("yes", ["yes"], ["yes"], ["yes"], ["yes"], id="finos: completed"),
        pytest.param("yes", ["yes"], [], [], [], id="finos: removed"),
        pytest.param("yes", ["yes"], ["no"], ["no"], ["no"], id="finos: changed"),
        pytest.param("yes", [], ["yes"], ["yes"], ["yes"], id="finos: without its status"),
        pytest.param("theirs", ["yes"], [], ["theirs"], [], id="finos: an administrator's value"),
        pytest.param("theirs", [None], [], ["theirs"], [], id="ours: an administrator's value"),
        pytest.param("theirs", [None], ["theirs"], ["theirs"], [], id="ours: that value is wanted, too"),
        pytest.param(None, ["old"], [], [], [], id="ours: status lags"),
    ],
)
def test_record_without_a_value_gets_a_proven_one(on_node, in_status, in_spec, left, recorded) -> None:
    obs = up(_TAINTED, node=node(taints=(taint(value=on_node),), annotations=_RECORDED))
    obs = with_status(obs, applied_node_taints=tuple(_ours(value=value) for value in in_status))
    wanted = [{"key": "example.com/lent", "effect": "NoSchedule", "value": value} for value in in_spec]
    (action,) = actions(look(with_spec(obs, nodeTaints=wanted)))
    assert ([it.value for it in action.taints], [it.value for it in action.applied]) == (left, recorded)


def test_status_keeps_a_value_until_the_node_records_it() -> None:
    obs = up(_TAINTED, node=node(taints=(taint(value="yes"),), annotations=_RECORDED))
    obs = with_status(obs, applied_node_taints=(_ours(value="yes"),))
    assert look(obs).status.applied_node_taints == (_ours(value="yes"),)


def test_taint_conflict_is_reported_with_the_taint() -> None:
    said = condition(look(up(_TAINTED, node=node(taints=(taint(value="theirs"),)))).status, "NodeTainted")
    assert (said.status, said.reason) == ("False", "TaintOwnershipConflict")
    assert "example.com/lent:NoSchedule" in said.message


def test_node_is_tainted_before_it_is_ready() -> None:
    assert kinds(look(up(_TAINTED, node=node(ready=False)))) == ["SetTaints"]


def test_node_is_not_tainted_during_a_pause() -> None:
    made = look(up(_TAINTED, node=node(), capi_machine=up().capi_machine, machine=_paused()))
    assert made.groups == ()
    assert condition(made.status, "NodeTainted").reason == "Paused"


def _paused() -> Any:
    return machine(
        up(_TAINTED).machine.status,
        annotations={CAPI_PAUSED_ANNOTATION: ""},
        nodeTaints=[{"key": "example.com/lent", "effect": "NoSchedule"}],
    )


def test_invalid_spec_removes_no_taint() -> None:
    obs = up(_TAINTED, node=_HAS_IT)
    made = look(with_spec(stored(obs, look(obs)), nodeTaints="?"))
    assert made.groups == ()
    assert made.status.applied_node_taints == (_ours(),)
    assert condition(made.status, "NodeTainted").status == "True"


def test_our_cordon_stays_until_the_taints_are_set() -> None:
    assert kinds(look(up(_TAINTED, node=cordoned()))) == ["SetTaints"]
    assert events(look(up(_TAINTED, node=cordoned()))) == []
