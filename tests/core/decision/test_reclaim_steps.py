"""What a reclaim waits for before it deletes the Machine and the Node."""

import attrs

from fivespot.core.decision.actions import Part
from fivespot.core.decision.knowledge import Present, Unknown
from fivespot.core.decision.observation import Failure, StepKind
from tests.model.observations import (
    CACHED,
    GONE,
    NOW,
    SECOND,
    UNREACHABLE,
    actions,
    capi,
    cluster,
    follow,
    kinds,
    look,
    machine,
    node,
    pod,
    requested,
    up,
    with_spec,
)


def _asked(*pods, **parts):
    return up(machine(reclaim={}), **{"node": node(annotations=requested()), "pods": Present(pods)} | parts)


def _begun(*pods, **parts):
    return follow(_asked(*pods, **parts))[0]


def _waits(obs, *pods):
    return "Delete machine" not in kinds(look(attrs.evolve(obs, pods=Present(pods)), NOW + SECOND))


def test_first_step_prepares_only_what_it_can():
    assert kinds(look(_asked())) == ["AnnotateMachine", "Cordon"]
    assert kinds(look(_asked(pods=UNREACHABLE))) == ["AnnotateMachine"]
    assert kinds(look(_asked(capi_machine=capi(deleting=True)))) == []


def test_reclaim_waits_for_the_kubelet_if_it_had_pods():
    assert _waits(_begun(pod(), pod("ending", deleting=True)))
    assert not _waits(_begun(pod(daemon=True)))
    assert not _waits(_begun(pod(deleting=True)))


def test_pods_that_are_listed_late_count():
    unlisted = _begun(pods=CACHED)
    for pods, waits in ((Present((pod(),)), True), (CACHED, False)):
        assert _waits(follow(attrs.evolve(unlisted, pods=pods))[0]) is waits


def test_only_a_silent_cluster_ends_the_wait_for_pods():
    for reason, waits in (("ChildClusterUnreachable", False), ("Conflict", True)):
        failure = Failure(step="cordon", kind=StepKind.OTHER, reason=reason, message="", since=NOW)
        assert _waits(attrs.evolve(_begun(pod()), failure=failure), pod()) is waits


def test_kill_switch_keeps_the_wait_for_pods():
    assert _waits(with_spec(_begun(pod()), reclaim={}, killSwitch=True), pod())


def test_cached_list_does_not_prove_that_pods_are_stopped():
    obs = attrs.evolve(_begun(pod()), pods=Present((pod(deleting=True),)), pods_cached=True)
    assert look(obs).confirm == (Part.PODS,)


def test_node_that_may_have_pods_is_not_deleted():
    for pods in (Unknown("NodeDraining"), Present((pod(),))):
        done = kinds(look(attrs.evolve(_begun(pod()), pods=pods, pods_cached=True), NOW + 4 * SECOND))
        assert ("Delete machine" in done, "DeleteNode" in done) == (True, False)


def test_kill_switch_in_a_pause_needs_no_node():
    obs = with_spec(up(node=GONE, cluster=cluster(paused=True)), killSwitch=True)
    assert kinds(look(obs)) == ["AnnotateMachine", "Delete machine"]


def test_annotated_machine_gets_only_the_cordon():
    marks = actions(look(_asked()))[0].annotations
    assert kinds(look(_asked(capi_machine=capi(annotations=marks)))) == ["Cordon"]


def test_failed_list_does_not_forget_that_there_were_pods():
    assert _waits(follow(attrs.evolve(_begun(pod()), pods=CACHED))[0])


def test_node_without_a_kubelet_loses_its_pods_at_once():
    deletion = actions(look(_begun(pod())))[-1]
    assert (deletion.name, deletion.grace_seconds) == ("web-1", 0)


def test_last_list_says_which_pods_keep_running():
    finished = pod("done", daemon=True, finished=True)
    for pods, running in (((pod("cni", daemon=True), finished), ("apps/cni",)), ((), None)):
        assert look(attrs.evolve(_begun(pod()), pods=Present(pods))).status.reclaim.running_pods == running
