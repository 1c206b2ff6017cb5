"""The kill switch: the Machine is deleted without a drain. `faults/test_pods_first.py` has its wait."""

from typing import Any

import attrs
import pytest

from fivespot.core.api.machine_status import Manner, Provisioning, ReclaimState
from fivespot.core.decision.actions import Create, Delete, Role
from fivespot.core.decision.cluster_api.machine_annotations import REMOVAL_ANNOTATIONS
from tests.model.observations import (
    CACHED,
    GONE,
    UNREACHABLE,
    UNREADABLE,
    actions,
    at_rest,
    bootstrap,
    capi,
    deleted,
    down,
    events,
    follow,
    kinds,
    leaving,
    leaving_now,
    look,
    machine,
    node,
    pod,
    provider,
    reason,
    requested,
    standing,
    up,
    with_spec,
    with_status,
    young_capi,
)

_NOTHING: dict[str, Any] = {"capi_machine": GONE, "bootstrap": GONE, "infrastructure": GONE, "node": GONE}


def test_kill_switch_deletes_the_machine_before_status_says_so() -> None:
    made = look(with_spec(up(), killSwitch=True))
    assert (made.intent, kinds(made)) == (False, ["AnnotateMachine", "Delete machine"])
    assert (made.status.phase, made.status.decided_by) == ("ShuttingDown", "KillSwitch")
    assert made.status.shutdown.manner is Manner.NOW  # type: ignore[union-attr]
    assert events(made) == ["KillSwitchActivated"]


def test_kill_switch_first_stores_a_node_that_status_does_not_have() -> None:
    made = look(with_spec(with_status(up(), node_ref=None), killSwitch=True))
    assert (made.intent, kinds(made)) == (True, ["AnnotateMachine", "Delete machine"])


def test_killed_machine_with_unreadable_parts_does_not_count_as_inactive() -> None:
    obs = with_spec(at_rest(down()), killSwitch=True)
    made = look(attrs.evolve(obs, capi_machine=UNREADABLE, bootstrap=bootstrap()))
    assert made.status.shutdown is not None
    assert made.status.phase == "ShuttingDown"


@pytest.mark.parametrize(
    "parts",
    [
        {},
        {"node": UNREACHABLE},
        {"pods": UNREACHABLE},
        {"pods": CACHED},
        {"cluster": UNREADABLE},
        {"provider": UNREADABLE},
        {"bootstrap": UNREADABLE},
    ],
)
def test_kill_switch_deletes_the_machine_without_waiting(parts: dict[str, Any]) -> None:
    made = look(leaving_now(pod(daemon=True), **parts))
    assert kinds(made) == ["AnnotateMachine", "Delete machine"]


def test_kill_switch_makes_a_graceful_removal_urgent() -> None:
    made = look(with_spec(leaving(pod()), killSwitch=True))
    assert kinds(made) == ["DeletePod"]
    assert (made.status.shutdown.manner, made.status.shutdown.cause) == (Manner.NOW, "KillSwitch")  # type: ignore[union-attr]


def test_removal_stays_urgent_after_the_kill_switch_is_off() -> None:
    made = look(with_spec(leaving_now(pod(), provider=provider(active=False))))
    assert made.status.shutdown.manner is Manner.NOW  # type: ignore[union-attr]
    assert "EvictPod" not in kinds(made)


def test_kill_switch_off_keeps_a_wanted_machine() -> None:
    made = look(with_spec(leaving_now(provider=provider())))
    assert (made.status.phase, made.status.shutdown) == ("Active", None)


def test_unreadable_machine_is_killed_by_recorded_uid() -> None:
    made = look(leaving_now(capi_machine=UNREADABLE))
    (deletion,) = actions(made)
    assert isinstance(deletion, Delete)
    assert (deletion.target.name, deletion.target.uid) == ("desk-042", "uid-capi")


def test_unreadable_machine_without_record_is_not_killed() -> None:
    assert look(with_status(leaving_now(capi_machine=UNREADABLE), machine_ref=None)).groups == ()


def test_kill_switch_without_a_machine_reports_a_failed_read() -> None:
    made = look(with_spec(up(**_NOTHING | {"infrastructure": UNREADABLE}), killSwitch=True))
    assert (reason(made), made.status.shutdown) == ("PermissionDenied", None)


def test_killed_machine_without_objects_is_terminated() -> None:
    obs, made = follow(leaving_now(**_NOTHING))
    assert (made.status.phase, made.status.shutdown, reason(made)) == (
        "Terminated",
        None,
        "KillSwitchActivated",
    )
    assert look(obs).status == obs.machine.status
    again = look(with_spec(attrs.evolve(obs, provider=provider())))
    assert [action.role for action in actions(again) if isinstance(action, Create)] == list(Role)


def test_killed_machine_that_never_existed_is_terminated() -> None:
    assert at_rest(down(machine(killSwitch=True))).machine.status.phase == "Terminated"


def test_killed_machine_is_not_created() -> None:
    made = look(down(machine(killSwitch=True), provider=provider()))
    assert made.groups == ()


def test_killed_machine_that_is_deleted_loses_its_finalizer() -> None:
    obs = deleted(leaving_now(**_NOTHING))
    assert kinds(look(obs)) == ["RemoveFinalizer"]


def test_machine_with_invalid_spec_can_be_killed() -> None:
    made = look(with_spec(up(), killSwitch=True, nodeDrainTimeout="forever"))
    assert (made.status.phase, reason(made)) == ("ShuttingDown", "KillSwitchActivated")
    assert kinds(made) == ["AnnotateMachine", "Delete machine"]


def test_reclaim_request_does_not_delay_the_kill_switch() -> None:
    obs = with_spec(leaving_now(node=node(annotations=requested())), killSwitch=True, reclaim={})
    made = look(obs)
    assert kinds(made) == ["AnnotateMachine", "Delete machine"]
    assert made.status.reclaim.state is ReclaimState.IN_PROGRESS  # type: ignore[union-attr]
    assert (made.status.phase, events(made)[0]) == ("ShuttingDown", "EmergencyReclaim")


def test_kill_switch_ends_the_wait_for_a_replacement() -> None:
    obs = at_rest(standing(capi_machine=young_capi(failure="x"), node=GONE))
    assert obs.machine.status.provisioning != Provisioning()
    assert look(with_spec(obs, killSwitch=True)).status.provisioning is None


def test_killed_machine_in_deletion_gets_no_new_action() -> None:
    made = look(
        leaving_now(capi_machine=capi(deleting=True, annotations=dict.fromkeys(REMOVAL_ANNOTATIONS, "")))
    )
    assert (made.groups, made.status.phase) == ((), "ShuttingDown")
