"""A removal or a replacement goes on from unusual states, and does no more than in the usual ones."""

import attrs

from fivespot.core.api.machine_status import Provisioning, Reclaim, ReclaimState, Shutdown
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.observation import BlockedEviction, Failure, Slot, StepKind
from fivespot.core.names import (
    CREATED_FROM_ANNOTATION,
    FIELD_MANAGER,
    FINALIZER,
    LEAVES_AT,
    ORPHAN_FINALIZER,
    SKIP_REMEDIATION,
)
from fivespot.core.times.instant import format_instant
from tests.model.observations import (
    BORN,
    GONE,
    HOUR,
    NOW,
    UNREACHABLE,
    UNREADABLE,
    at_rest,
    capi,
    cordoned,
    deleted,
    infrastructure,
    kinds,
    leaving,
    leaving_now,
    look,
    machine,
    node,
    pod,
    reporting,
    requested,
    standing,
    up,
    with_meta,
    with_spec,
    with_status,
    young_capi,
)
from tests.support.orphans import disowned

_FAILED = Failure(step="a step", kind=StepKind.OTHER, reason="Forbidden", message="403", since=NOW)


def _orphaned(**parts):
    return with_meta(deleted(disowned(up(**parts))), finalizers=(FINALIZER, ORPHAN_FINALIZER))


def test_disabled_machine_with_an_invalid_spec_is_removed():
    obs = at_rest(with_spec(up(node=cordoned(), pods=Present(())), enabled=False, priority="invalid"))
    assert obs.machine.spec is None
    assert "Delete machine" in kinds(look(obs))


def test_machine_that_could_not_be_adopted_is_removed():
    ownerless = attrs.evolve(capi().value, metadata=attrs.evolve(capi().value.metadata, owners=()))
    assert "Delete machine" in kinds(look(leaving(capi_machine=Present(ownerless), failure=_FAILED)))


def test_unreadable_machine_does_not_cancel_its_removal():
    obs = leaving(capi_machine=UNREADABLE, infrastructure=GONE, bootstrap=GONE)
    assert look(obs).status.shutdown == obs.machine.status.shutdown


def test_left_objects_are_deleted_without_the_child_cluster():
    assert kinds(look(leaving(capi_machine=GONE, node=UNREACHABLE), NOW + HOUR)) == ["Delete infrastructure"]


def test_deletion_by_a_user_keeps_its_drain_without_a_slot():
    obs = leaving(
        pod(), removal=Shutdown(cause="Provider"), capi_machine=capi(deleting=True), slot=Slot.WAITING
    )
    assert kinds(look(obs)) == []


def test_protected_pod_does_not_delay_the_others():
    pods = (pod("ending", deleting=True), pod("db"), pod("web"))
    made = look(leaving(*pods, blocked=(BlockedEviction(uid="uid-db", by="budget"),)))
    assert (kinds(made).count("EvictPod"), made.status.shutdown.blocked_by) == (2, ("apps/db: budget",))


def test_drain_goes_on_after_a_stale_request():
    cleared = with_status(leaving(pod()), reclaim=Reclaim(stale_cleared_for="uid-capi"))
    assert "EvictPod" in kinds(look(cleared))
    asked = node(annotations=requested(format_instant(BORN - HOUR)))
    obs = leaving(view=machine(reclaim={}), node=asked, capi_machine=UNREADABLE)
    stale = Reclaim(stale_cleared_for="uid-capi", requested_at=format_instant(BORN - HOUR))
    assert kinds(look(with_status(obs, node_ref=None, reclaim=stale))) == []


def test_withdrawn_kill_switch_is_no_reclaim():
    obs = with_status(with_spec(leaving_now(), reclaim={}), reclaim=Reclaim())
    assert kinds(look(obs)) == ["AnnotateMachine", "Delete machine"]
    asked = attrs.evolve(obs, node=node(annotations=requested()))
    assert look(asked).status.reclaim.state is ReclaimState.IN_PROGRESS


def test_drain_becomes_urgent_in_status_first():
    obs = with_status(leaving(pod()), reclaim=Reclaim(state=ReclaimState.IN_PROGRESS, observed_at=NOW))
    assert (kinds(look(obs)), kinds(look(at_rest(obs)))[0]) == ([], "DeletePod")


def test_orphaned_machine_loses_the_marks_of_a_removal():
    marked = capi(annotations={SKIP_REMEDIATION: FIELD_MANAGER})
    assert kinds(look(_orphaned(capi_machine=marked))) == ["AnnotateMachine", "SetLabels", "RemoveFinalizer"]


def test_orphaning_waits_for_neither_machine_nor_node():
    assert kinds(look(_orphaned(capi_machine=GONE, node=GONE))) == ["RemoveFinalizer"]
    assert kinds(look(_orphaned(node=node(labels={LEAVES_AT: "1"}), failure=_FAILED))) == ["RemoveFinalizer"]


def test_corrected_spec_replaces_without_the_child_cluster_at_the_deadline():
    young = young_capi(annotations={CREATED_FROM_ANNOTATION: machine().made_of}, created_at=NOW)
    obs = at_rest(with_spec(standing(capi_machine=young, node=UNREACHABLE), version="v1.31.0"))
    assert (kinds(look(obs)), kinds(look(obs, look(obs).wake_at))[-1]) == ([], "Delete machine")


def test_replacement_without_a_time_waits_first():
    failing = reporting(infrastructure(), failure="ProvisionFailed")
    obs = standing(capi_machine=young_capi(), infrastructure=failing, node=GONE)
    made = look(with_status(obs, provisioning=Provisioning(replacing="uid-capi")))
    assert (kinds(made), made.status.provisioning.not_before > NOW) == ([], True)
