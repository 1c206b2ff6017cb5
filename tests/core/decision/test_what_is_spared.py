"""Objects, pods and finalizers that a removal or a replacement leaves alone, and when it stops doing so."""

import attrs

from fivespot.core.api.common import ObjectReference
from fivespot.core.api.machine_status import Reclaim, ReclaimState
from fivespot.core.decision.actions import Part
from fivespot.core.decision.knowledge import Present, Unknown
from fivespot.core.decision.observation import Failure, HostAccess, Slot, StepKind
from fivespot.core.names import K0SMOTRON_FINALIZER, SKIP_REMEDIATION
from tests.model.observations import (
    BORN,
    CACHED,
    GONE,
    HOUR,
    NAME,
    NOW,
    SECOND,
    UNREADABLE,
    actions,
    at_rest,
    bootstrap,
    capi,
    cluster,
    cordoned,
    deleted,
    down,
    infrastructure,
    kinds,
    leaving,
    look,
    machine,
    node,
    pod,
    reporting,
    shutdown,
    standing,
    up,
    with_spec,
    with_status,
    young_capi,
)

_PAUSED = cluster(paused=True)


def _stuck(host=None, **parts):
    found = infrastructure(deleting=True, taken=False, finalizers=(K0SMOTRON_FINALIZER,))
    fields = {"access": HostAccess(address="192.0.2.42", ssh_key="ssh", addressed=True)} | (host or {})
    return down(infrastructure=reporting(found, **fields), machine_confirmed=True, **parts)


def _unblocks(obs):
    return "UnblockDeletion" in kinds(look(at_rest(obs), NOW + 5 * SECOND))


def test_machine_in_status_vouches_only_for_its_own_uid():
    unlabelled = leaving(capi_machine=capi(labels={}))
    assert "Delete machine" in kinds(look(unlabelled))
    assert kinds(look(attrs.evolve(unlabelled, capi_machine=capi("uid-new", labels={})))) == []


def test_machine_vouches_only_for_objects_that_it_refers_to():
    def adopts(kind, name):
        referring = capi(infrastructure=ObjectReference(kind=kind, name=name))
        obs = standing(capi_machine=referring, infrastructure=infrastructure(ours=False, taken=False))
        return "AdoptOwner infrastructure" in kinds(look(obs))

    assert adopts("RemoteMachine", NAME)
    assert not adopts("RemoteMachine", "another")
    assert not adopts("Metal3Machine", NAME)


def test_bootstrap_stays_while_infrastructure_is_unreadable():
    made = look(leaving(capi_machine=GONE, infrastructure=UNREADABLE))
    assert (kinds(made), made.confirm, made.status.message.count("403")) == ([], (), 1)


def test_pause_spares_left_objects_unless_the_owner_waits():
    obs = leaving(capi_machine=GONE, cluster=_PAUSED)
    assert kinds(look(obs)) == []
    assert kinds(look(with_spec(obs, killSwitch=True))) == ["Delete infrastructure"]


def test_each_trace_of_a_machine_needs_a_live_read(subtests):
    status = leaving().machine.status
    traces = {name: getattr(status, name) for name in ("machine_ref", "bootstrap_ref", "infrastructure_ref")}
    for name, value in (
        traces | {"shutdown": shutdown(), "reclaim": Reclaim(state=ReclaimState.IN_PROGRESS)}
    ).items():
        with subtests.test(name):
            obs = with_status(down(infrastructure=CACHED), **{name: value})
            assert look(obs).confirm == (Part.INFRASTRUCTURE,)


def test_resting_machine_needs_no_live_read():
    for view in (machine(), machine(killSwitch=True)):
        assert look(attrs.evolve(at_rest(down(view)), capi_machine=CACHED)).confirm == ()


def test_finalizer_of_k0smotron_stays_if_the_host_may_be_used():
    failed = {"failure": "ProvisionFailed"}
    assert _unblocks(_stuck())
    assert _unblocks(_stuck(bootstrap=bootstrap()))
    assert not _unblocks(_stuck(failed))
    assert not _unblocks(_stuck(failed, bootstrap=bootstrap()))
    assert not _unblocks(_stuck(bootstrap=UNREADABLE))
    assert not _unblocks(_stuck({"access": None}))


def test_key_of_a_failing_host_is_corrected_soon():
    wrong = HostAccess(address="192.0.2.42", ssh_key="shh", addressed=True)
    obs = _stuck({"access": wrong, "done": True, "failure": "no such Secret"})
    assert _unblocks(obs)
    assert not _unblocks(with_spec(obs, priority="invalid"))


def test_finalizer_is_forced_only_after_the_time_out():
    unserved = Unknown("KindNotServed", "no such kind", served=False)
    obs = deleted(leaving(capi_machine=unserved))
    assert kinds(look(obs, force_finalizer_on_timeout=True)) == []
    assert kinds(look(obs, NOW + HOUR, force_finalizer_on_timeout=True)) == ["RemoveFinalizer"]


def test_only_a_refused_deletion_forces_the_finalizer():
    def forced(kind):
        failure = Failure(step="a step", kind=kind, reason="Forbidden", message="403", since=NOW)
        made = look(deleted(leaving(failure=failure)), NOW + HOUR, force_finalizer_on_timeout=True)
        return "RemoveFinalizer" in kinds(made)

    assert (forced(StepKind.DELETE_MACHINE), forced(StepKind.EVICT)) == (True, False)


def test_forcing_finalizers_ends_only_a_deleted_hold():
    obs = leaving(pod(), view=machine(onDrainTimeout="Hold"))
    assert "Delete machine" not in kinds(look(obs, NOW + HOUR, force_finalizer_on_timeout=True))
    assert "Delete machine" not in kinds(
        look(deleted(obs), NOW + 600 * SECOND, force_finalizer_on_timeout=True)
    )
    assert "Delete machine" in kinds(look(deleted(obs), NOW + HOUR, force_finalizer_on_timeout=True))


def test_hold_leaves_a_pod_its_whole_grace_period():
    obs = leaving(pod(grace_seconds=900))
    held = with_spec(obs, onDrainTimeout="Hold")
    assert [actions(look(each))[-1].grace_seconds for each in (obs, held)] == [300, None]


def test_pause_does_not_end_the_drain_of_cluster_api():
    obs = leaving(pod(), removal=shutdown(BORN), capi_machine=capi(deleting=True))
    assert kinds(look(obs)) == ["AnnotateMachine", "DeletePod"]
    assert kinds(look(attrs.evolve(obs, cluster=_PAUSED))) == []


def test_drain_does_not_begin_without_a_slot():
    obs = at_rest(with_status(leaving(pod(), node=node(), slot=Slot.WAITING), shutdown=None))
    assert kinds(look(obs)) == []


def test_removal_that_has_begun_needs_no_slot():
    obs = with_spec(
        leaving(pod(), removal=shutdown(BORN), slot=Slot.WAITING),
        nodeDrainTimeout="2h",
        gracefulShutdownTimeout="2h",
    )
    assert look(obs).status.shutdown.drain_deadline == BORN + 2 * HOUR


def test_volumes_delay_only_a_node_that_can_detach_them():
    attached = cordoned(volumes_attached=("data",))
    assert "Delete machine" not in kinds(look(leaving(node=attached, volumes=UNREADABLE)))
    silent = leaving(node=cordoned(reachable=False), had_volumes=True, volumes=Present(("data",)))
    assert "Delete machine" in kinds(look(silent))


def test_machine_whose_node_is_gone_is_deleted_at_once():
    assert "Delete machine" in kinds(look(leaving(node=GONE)))
    assert kinds(look(leaving(node=CACHED))) == []


def test_unreadable_machine_is_deleted_only_by_its_uid():
    obs = with_spec(up(capi_machine=UNREADABLE, infrastructure=GONE, bootstrap=GONE), killSwitch=True)
    assert kinds(look(obs)) == ["Delete machine"]
    for recorded in (None, attrs.evolve(obs.machine.status.machine_ref, uid=None)):
        assert kinds(look(with_status(obs, machine_ref=recorded))) == []


def test_unhealthy_machine_that_skips_remediation_stays():
    for annotations, replaced in (({}, True), ({SKIP_REMEDIATION: ""}, False)):
        obs = at_rest(up(capi_machine=capi(unhealthy="NodeNotReady", annotations=annotations)))
        assert (obs.machine.status.shutdown is not None) is replaced


def test_failing_machine_is_replaced_only_if_it_never_joined():
    def replaced(**fields):
        failing = reporting(infrastructure(), failure="ProvisionFailed")
        young = young_capi(created_at=NOW, **fields)
        obs = at_rest(standing(capi_machine=young, infrastructure=failing, node=node(provider_id="")))
        return look(obs, NOW + 300 * SECOND).status.shutdown is not None

    assert (replaced(), replaced(node_name="node-1")) == (True, False)


def test_kill_switch_spares_a_node_without_any_proof():
    unproven = {"capi_machine": UNREADABLE, "infrastructure": GONE, "bootstrap": GONE}
    obs = standing(machine(killSwitch=True), cluster=_PAUSED, pods=Present((pod(),)), **unproven)
    assert kinds(look(obs)) == []
