"""During a pause of Cluster API, nothing is created, drained or deleted."""

from datetime import timedelta
from typing import Any

import attrs
import pytest

from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import Observation
from fivespot.core.names import CAPI_PAUSED_ANNOTATION, FIELD_MANAGER, SKIP_REMEDIATION
from tests.model.observations import (
    GONE,
    HOUR,
    NOW,
    actions,
    at_rest,
    bootstrap,
    capi,
    cluster,
    condition,
    deleted,
    down,
    follow,
    infrastructure,
    kinds,
    leaving,
    leaving_now,
    look,
    node,
    pod,
    provider,
    reason,
    shutdown,
    standing,
    up,
    with_meta,
    with_spec,
    with_status,
    young_capi,
)


def _by_cluster(obs: Observation) -> Observation:
    return attrs.evolve(obs, cluster=cluster(paused=True))


def _by_object(obs: Observation) -> Observation:
    return with_meta(obs, annotations={CAPI_PAUSED_ANNOTATION: "false"})


def _by_machine(obs: Observation) -> Observation:
    assert isinstance(obs.capi_machine, Present)
    view = obs.capi_machine.value
    marked = attrs.evolve(
        view.metadata, annotations={**view.metadata.annotations, CAPI_PAUSED_ANNOTATION: ""}
    )
    return attrs.evolve(obs, capi_machine=Present(attrs.evolve(view, metadata=marked)))


_NOTHING: dict[str, Any] = {"capi_machine": GONE, "bootstrap": GONE, "infrastructure": GONE, "node": GONE}


@pytest.mark.parametrize("paused", [_by_cluster, _by_object, _by_machine])
def test_pause_stops_a_drain_and_its_deadlines(paused: Any) -> None:
    obs, made = follow(paused(leaving(pod())), NOW + HOUR)
    removal = made.status.shutdown
    assert removal is not None
    assert (removal.started_at, removal.drain_deadline, removal.deadline) == (None, None, None)
    assert (made.groups, reason(made), made.status.phase) == ((), "Paused", "ShuttingDown")
    assert look(obs, NOW + 2 * HOUR).status.shutdown == obs.machine.status.shutdown


def test_drain_gets_new_deadlines_after_a_pause() -> None:
    obs, _ = follow(_by_cluster(leaving(pod(), removal=shutdown(drained_at=NOW))))
    obs, made = follow(attrs.evolve(obs, cluster=cluster()), NOW + HOUR)
    removal = made.status.shutdown
    assert removal is not None
    assert (removal.started_at, removal.deadline) == (NOW + HOUR, NOW + HOUR + timedelta(minutes=5))
    assert (made.groups, removal.drained_at) == ((), None)
    assert "EvictPod" in kinds(look(obs, NOW + HOUR))


@pytest.mark.parametrize("paused", [_by_cluster, _by_object, _by_machine])
def test_paused_machine_stays_and_reports_the_pause(paused: Any) -> None:
    made = look(paused(with_spec(up(), machineTemplate={"labels": {"team": "x"}})))
    assert (made.groups, made.status.phase, made.status.ready) == ((), "Active", True)
    assert "paused by" in condition(made.status, "Ready").message


@pytest.mark.parametrize("paused", [_by_cluster, _by_object])
def test_paused_machine_is_not_created(paused: Any) -> None:
    made = look(paused(attrs.evolve(at_rest(down()), provider=provider())))
    assert (made.groups, made.status.phase, reason(made)) == ((), "Pending", "Paused")


def test_removal_during_a_pause_is_only_stored() -> None:
    made = look(_by_cluster(up(provider=provider(active=False))))
    assert (made.groups, reason(made), made.status.shutdown.started_at) == ((), "Paused", None)  # type: ignore[union-attr]


def test_machine_of_a_paused_cluster_in_deletion_stays() -> None:
    obs, _ = follow(up(cluster=cluster(paused=True, deleting=True)))
    assert look(obs, NOW + HOUR).groups == ()


def test_orphaned_dependents_stay_during_a_pause() -> None:
    obs = leaving(**{**_NOTHING, "infrastructure": infrastructure(), "bootstrap": bootstrap()})
    assert look(_by_cluster(obs)).groups == ()


def test_deletion_during_pause_keeps_its_deadlines() -> None:
    obs = _by_cluster(leaving(capi_machine=capi(deleting=True)))
    made = look(obs)
    assert made.status.shutdown == obs.machine.status.shutdown
    assert "paused by spec.paused of Cluster" in (made.status.message or "")


def test_failed_machine_is_not_replaced_during_a_pause() -> None:
    obs = at_rest(standing(capi_machine=young_capi(failure="x"), node=GONE))
    assert look(_by_cluster(obs), NOW + HOUR).groups == ()


# What happens during a pause


def test_kill_switch_works_during_a_pause() -> None:
    assert kinds(look(_by_cluster(with_spec(up(), killSwitch=True)))) == [
        "AnnotateMachine",
        "Delete machine",
        "Cordon",
    ]
    assert kinds(look(_by_cluster(leaving_now()))) == ["AnnotateMachine", "Delete machine", "Cordon"]


def test_killed_machine_reports_the_pause() -> None:
    made = look(_by_cluster(leaving_now(capi_machine=capi(deleting=True))))
    assert "paused by spec.paused of Cluster" in (made.status.message or "")


@pytest.mark.parametrize("paused", [_by_cluster, _by_object])
def test_finalizer_is_removed_during_a_pause_if_nothing_exists(paused: Any) -> None:
    assert kinds(look(deleted(paused(leaving(**_NOTHING))))) == ["RemoveFinalizer"]


def test_owner_references_are_corrected_during_a_pause() -> None:
    obs = _by_cluster(up(capi_machine=capi(owner="uid-before-the-restore")))
    assert kinds(look(obs)) == ["AdoptOwner machine"]


def test_cancelled_removal_is_undone_after_the_pause() -> None:
    marked = capi(annotations={SKIP_REMEDIATION: FIELD_MANAGER})
    obs = with_status(up(capi_machine=marked, node=node()), shutdown=shutdown())
    obs, made = follow(_by_cluster(obs))
    assert made.groups == ()
    assert [type(action).__name__ for action in actions(look(attrs.evolve(obs, cluster=cluster())))] == [
        "AnnotateMachine"
    ]
