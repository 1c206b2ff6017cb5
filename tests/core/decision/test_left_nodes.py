"""Which Nodes that no Machine has are cordoned or deleted, and which are spared."""

import attrs

from fivespot.core.api.machine_status import LastNode, NodeReference, Reclaim, ReclaimedNode, ReclaimState
from fivespot.core.decision.actions import Part
from fivespot.core.decision.knowledge import Present
from fivespot.core.names import NODE_MACHINE_ANNOTATION
from tests.model.observations import (
    CACHED,
    GONE,
    UNREADABLE,
    at_rest,
    capi,
    cluster,
    cordoned,
    down,
    infrastructure,
    kinds,
    leaving,
    leaving_now,
    look,
    machine,
    node,
    pod,
    provider,
    requested,
    shutdown,
    standing,
    up,
    with_spec,
    with_status,
    young_capi,
)

_STRAY = node(name="old", uid="uid-old", provider_id="")
_LAST = LastNode(cluster="grid", name="node-1", uid="uid-node", system_uuid="system-1")
_NOTHING = {"capi_machine": GONE, "bootstrap": GONE, "infrastructure": GONE, "node": GONE}


def _stray(obs, seen=_STRAY):
    return look(attrs.evolve(obs, unclaimed_nodes=(seen.value,)))


def _recorded(obs, uid="uid-old"):
    return with_status(obs, node_ref=NodeReference(name="old", uid=uid, cluster="grid"))


def _left(seen, **parts):
    return with_status(down(last_node=seen, **parts), last_node=_LAST)


def test_stray_node_is_cordoned(subtests):
    for name, obs in {
        "no Machine": down(),
        "status has an earlier Node": _recorded(down(), "uid-earlier"),
        "status has it as the Machine's Node": _recorded(leaving(**_NOTHING)),
        "our Machine has no Node yet": standing(capi_machine=young_capi(), node=GONE),
    }.items():
        with subtests.test(name):
            assert "Cordon" in kinds(_stray(obs))


def test_stray_node_that_may_be_a_users_is_spared(subtests):
    for name, made in {
        "pause": _stray(down(cluster=cluster(paused=True))),
        "a user's Machine has the name": _stray(down(capi_machine=capi(ours=False))),
        "it has a provider id": _stray(down(), node()),
        "a user has removed our cordon": _stray(_recorded(down())),
        "a Machine is unreadable": _stray(down(capi_machine=UNREADABLE)),
        "status has ours, but none can be read": _stray(up(capi_machine=UNREADABLE)),
        "the Cluster is unreadable": _stray(down(cluster=UNREADABLE)),
    }.items():
        with subtests.test(name):
            assert (kinds(made), made.confirm) == ([], ())


def test_stray_node_needs_a_live_read_of_the_machine():
    for obs in (down(capi_machine=CACHED), down(last_node_confirmed=False)):
        made = _stray(obs)
        assert (kinds(made), made.confirm) == ([], (Part.MACHINE,))
        assert _stray(obs, cordoned(provider_id="")).confirm == ()
    both = _stray(down(last_node=_STRAY, last_node_confirmed=False))
    assert both.confirm == (Part.MACHINE, Part.LAST_NODE)


def test_stray_node_is_changed_once():
    for seen, action in ((node(provider_id=""), "Cordon"), (node(provider_id="", ready=False), "DeleteNode")):
        assert kinds(_stray(_left(seen), seen)) == [action]


def test_kill_switch_does_not_wait_for_a_stray_node():
    assert kinds(_stray(leaving_now()))[-2:] == ["Delete machine", "Cordon"]


def test_left_node_that_may_run_pods_is_cordoned_first(subtests):
    vanished = attrs.evolve(up(), provider=provider(False), last_node=node(), **_NOTHING)
    for name, obs in {
        "registered again, and not Ready yet": _left(node(uid="uid-2", ready=False)),
        "being deleted, and open": _left(node(deleting=True)),
        "status has an earlier Node": _recorded(_left(node()), "uid-earlier"),
        "a user has deleted the Machine": vanished,
        "status has only the removal": with_status(vanished, machine_ref=None, shutdown=shutdown()),
    }.items():
        with subtests.test(name):
            assert kinds(look(obs)) == ["Cordon"]


def test_left_node_with_a_new_name_is_deleted():
    assert kinds(look(_left(node(name="renamed", uid="uid-2", ready=False)))) == ["DeleteNode"]


def test_node_of_another_machine_is_not_recorded():
    theirs = node(name="theirs", annotations={NODE_MACHINE_ANNOTATION: "another"})
    assert look(_left(theirs)).status.last_node == _LAST


def test_left_node_does_not_wait_for_pods_that_stay(subtests):
    killed = machine(killSwitch=True)
    for name, view, staying in (
        ("exempt from drains", machine(), pod(skips_drain=True)),
        ("of a DaemonSet", killed, pod(daemon=True)),
        ("no kubelet ends it", killed, pod(deleting=True)),
    ):
        with subtests.test(name):
            obs = at_rest(down(view, last_node=cordoned(reachable=False), pods=Present((staying,))))
            assert kinds(look(obs)) == ["DeleteNode"]


def test_request_on_a_left_node_needs_a_live_read():
    asked = cordoned(annotations=requested())
    obs = down(machine(reclaim={}), provider=provider(), last_node=asked, last_node_confirmed=False)
    made = look(obs)
    assert (made.status.reclaim, made.confirm) == (None, (Part.MACHINE, Part.LAST_NODE))


def test_request_on_a_left_node_counts_until_the_removal_ends():
    parts = _NOTHING | {"infrastructure": infrastructure(deleting=True)}
    obs = leaving(view=machine(reclaim={}), last_node=cordoned(annotations=requested()), **parts)
    assert look(obs).status.reclaim.state is ReclaimState.IN_PROGRESS


def test_request_on_a_left_node_begins_only_one_hold():
    obs = down(machine(reclaim={}), provider=provider(), last_node=cordoned(annotations=requested()))
    released = Reclaim(history=at_rest(obs).machine.status.reclaim.history)
    assert look(with_status(obs, reclaim=released)).status.reclaim.state is None


def test_request_does_not_delay_a_deleted_machine():
    obs = leaving(view=machine(reclaim={}), last_node=cordoned(annotations=requested()), **_NOTHING)
    gone = attrs.evolve(obs, machine=machine(obs.machine.status, deleting=True, reclaim={}))
    assert "RemoveFinalizer" in kinds(look(gone))


def test_request_stays_on_a_node_that_another_machine_has():
    hold = Reclaim(state=ReclaimState.HELD, node=ReclaimedNode(name="node-1", uid="uid-node"))
    obs = with_status(_left(cordoned(annotations=requested())), reclaim=hold)
    assert "ClearReclaimRequest" in kinds(look(obs))
    assert "ClearReclaimRequest" not in kinds(look(attrs.evolve(obs, last_node_claimed=True)))


def test_kill_switch_begins_no_reclaim_on_a_left_node():
    made = look(with_spec(up(last_node=node(), **_NOTHING), killSwitch=True, reclaim={}))
    assert (kinds(made), made.status.reclaim) == (["Cordon"], None)
