"""Which objects belong to a machine. Others are never touched."""

from typing import Any

import attrs
import pytest

from fivespot.core.api.common import ObjectReference
from fivespot.core.decision.actions import AdoptOwner, Delete
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import Observation
from fivespot.core.names import CLUSTER_LABEL, MACHINE_LABEL
from tests.model.observations import (
    GONE,
    TAKER,
    actions,
    bootstrap,
    capi,
    deleted,
    down,
    follow,
    infrastructure,
    kinds,
    leaving,
    leaving_now,
    look,
    machine,
    node,
    pod,
    provider,
    reason,
    standing,
    up,
    with_status,
)


def _bare(uid: str = "uid-capi") -> Any:
    """Return a Machine without our label and owner reference."""
    return capi(uid, ours=False)


@pytest.mark.parametrize(
    "lost", [{"labels": {}}, {"owners": (), "ours": False, "labels": {MACHINE_LABEL: "desk-042"}}]
)
def test_recorded_machine_may_lose_its_label_or_its_owner(lost: dict[str, Any]) -> None:
    assert look(up(capi_machine=capi(**lost))).status.phase == "Active"


@pytest.mark.parametrize("obs", [leaving(capi_machine=_bare()), leaving_now(capi_machine=_bare())])
def test_machine_named_only_by_status_is_not_deleted(obs: Observation) -> None:
    """A user who may write the status could name any Machine there."""
    assert "Delete machine" not in kinds(look(obs))


@pytest.mark.parametrize("obs", [up(), leaving(), leaving_now(), deleted(up())])
def test_machine_taken_over_by_a_user_keeps_its_host(obs: Observation) -> None:
    """The user has removed our label and owner reference from the Machine. Its infrastructure has both."""
    for _ in range(3):
        obs, made = follow(attrs.evolve(obs, capi_machine=_bare()))
        assert not any(isinstance(action, Delete) for action in actions(made))


def test_unmarked_object_with_our_name_is_not_adopted() -> None:
    made = look(up(capi_machine=_bare("uid-other"), bootstrap=GONE, infrastructure=GONE))
    assert made.status.phase == "Pending"
    assert made.groups == ()


@pytest.mark.parametrize("labels", [{}, {"5spot.finos.org/scheduled-machine": "another"}])
def test_owner_without_our_label_is_a_name_conflict(labels: dict[str, str]) -> None:
    made = look(down(provider=provider(), capi_machine=capi(labels=labels)))
    assert reason(made) == "NameConflict"


def test_objects_referenced_by_our_machine_are_ours() -> None:
    obs = leaving(
        bootstrap=bootstrap(ours=False),
        infrastructure=infrastructure(ours=False),
        capi_machine=capi(deleting=True),
    )
    status = look(with_status(obs, bootstrap_ref=None, infrastructure_ref=None)).status
    assert (status.bootstrap_ref.uid, status.infrastructure_ref.uid) == (
        "uid-bootstrap",
        "uid-infrastructure",
    )  # type: ignore[union-attr]


@pytest.mark.parametrize(
    "obs",
    [
        down(capi_machine=_bare()),
        down(bootstrap=bootstrap(ours=False)),
        down(infrastructure=infrastructure(ours=False)),
    ],
)
def test_object_of_others_is_not_removed(obs: Observation) -> None:
    made = look(obs)
    assert (made.groups, made.status.phase) == ((), "Inactive")


@pytest.mark.parametrize(
    "obs", [leaving_now(capi_machine=_bare("uid-other")), leaving(capi_machine=_bare("uid-other"))]
)
def test_object_of_others_with_our_name_is_not_removed(obs: Observation) -> None:
    obs = attrs.evolve(obs, bootstrap=GONE, infrastructure=GONE)
    assert look(obs).groups == ()


def test_removal_deletes_what_exists_despite_a_spec_edit() -> None:
    obs = leaving(pod(), capi_machine=capi(deleting=True))
    other = machine(
        obs.machine.status,
        infrastructureSpec={
            "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1",
            "kind": "Other",
            "spec": {},
        },
    )
    gone = attrs.evolve(obs, machine=other, capi_machine=GONE, infrastructure=infrastructure())
    (deletion,) = actions(look(gone))
    assert deletion.target == ObjectReference(  # type: ignore[union-attr]
        api_version="infrastructure.cluster.x-k8s.io/v1beta1",
        kind="RemoteMachine",
        name="desk-042",
        uid="uid-infrastructure",
    )


# Restored from a backup


def test_owner_references_are_corrected_before_anything_else() -> None:
    obs = leaving_now(
        capi_machine=capi(owner="old"),
        infrastructure=infrastructure(owner="old"),
        bootstrap=bootstrap(owner="old"),
    )
    made = look(obs)
    assert kinds(made) == ["AdoptOwner machine", "AdoptOwner infrastructure", "AdoptOwner bootstrap"]
    assert made.status == obs.machine.status
    for action in actions(made):
        assert isinstance(action, AdoptOwner)
        assert (bool(action.target.uid), action.resource_version) == (True, "11")


def test_restored_fleet_without_status_keeps_running() -> None:
    made = look(standing(capi_machine=capi(owner="old"), provider=GONE))
    assert kinds(made) == ["AdoptOwner machine"]
    made = look(standing(provider=GONE))
    assert made.status.phase == "Active"


def test_owner_references_of_others_are_not_changed() -> None:
    assert "AdoptOwner machine" not in kinds(look(down(capi_machine=capi(ours=False))))


# Which Node belongs to a machine


def test_node_with_another_provider_id_is_not_ours() -> None:
    made = look(up(node=node(provider_id="metal://other")))
    assert (made.groups, made.status.ready) == ((), False)


def test_node_is_unknown_until_the_machine_has_a_provider_id() -> None:
    made = look(standing(capi_machine=capi(provider_id="")))
    assert (reason(made), made.status.node_ref) == ("NoNodeYet", None)


def test_orphaned_objects_are_adopted_by_their_label() -> None:
    """This happens after `kubectl delete --cascade=orphan`, with a new ScheduledMachine of the same name."""
    left = attrs.evolve(capi().value.metadata, owners=())
    made = look(standing(capi_machine=Present(attrs.evolve(capi().value, metadata=left))))
    assert kinds(made) == ["AdoptOwner machine"]
    elsewhere = attrs.evolve(left, labels={**left.labels, CLUSTER_LABEL: "another"})
    made = look(
        down(provider=provider(), capi_machine=Present(attrs.evolve(capi().value, metadata=elsewhere)))
    )
    assert reason(made) == "NameConflict"
    taken = attrs.evolve(left, owners=(attrs.evolve(TAKER, kind="MachineSet"),))
    made = look(down(provider=provider(), capi_machine=Present(attrs.evolve(capi().value, metadata=taken))))
    assert reason(made) == "NameConflict"
