"""The Node on which the controller stops all work apart from the removal, and the Nodes that it spares."""

import attrs

from fivespot.core.api.machine_status import NodeReference, Reclaim, ReclaimState
from fivespot.core.decision.cluster_api.build_context import context_of
from fivespot.core.decision.cluster_api.lend import needs_live_machine_read, node_to_stop
from fivespot.core.decision.policy import DEFAULT_POLICY
from fivespot.core.names import NODE_MACHINE_ANNOTATION
from tests.model.observations import (
    CACHED,
    GONE,
    NOW,
    UNREADABLE,
    capi,
    cluster,
    cordoned,
    down,
    leaving,
    machine,
    node,
    requested,
    standing,
    up,
    with_spec,
    with_status,
    young_capi,
)

_KILLED = machine(killSwitch=True)
_THEIRS = node(annotations={NODE_MACHINE_ANNOTATION: "another"})


def _stops(obs):
    context = context_of(obs, NOW, DEFAULT_POLICY)
    return "after a live read" if needs_live_machine_read(context) else node_to_stop(context) is not None


def _killed(**parts):
    return with_spec(up(**parts), killSwitch=True)


def _unrecorded(**parts):
    """Cluster API has not recorded the Node, as after a restore of etcd."""
    return {"capi_machine": young_capi(), "unclaimed_nodes": (node().value,)} | parts


def _left(view=_KILLED, **parts):
    return down(view, **{"last_node": node()} | parts)


def _recorded(obs, uid):
    return with_status(obs, node_ref=NodeReference(name="node-1", uid=uid, cluster="grid"))


def test_work_stops_on_a_lent_host_whose_owner_waits(subtests):
    for name, obs in {
        "kill switch": _killed(),
        "request": up(machine(reclaim={}), node=node(annotations=requested())),
        "hold": with_status(up(), reclaim=Reclaim(state=ReclaimState.HELD)),
        "Machine is not in status yet": standing(_KILLED),
        "Machine is unreadable": _killed(capi_machine=UNREADABLE),
        "Node has no provider id yet": _killed(capi_machine=young_capi(), node=node(provider_id="")),
        "a pause keeps the provider id from the Machine": _killed(
            **_unrecorded(cluster=cluster(paused=True))
        ),
    }.items():
        with subtests.test(name):
            assert _stops(obs) is True


def test_work_goes_on_while_no_owner_waits():
    assert [_stops(obs) for obs in (up(), leaving(), _left(machine()))] == [False] * 3


def test_work_goes_on_if_the_node_may_be_a_users(subtests):
    unnamed = attrs.evolve(node(), value=attrs.evolve(node().value, annotations={}, provider_id=""))
    for name, obs in {
        "Machine is unreadable, and not in status": standing(_KILLED, capi_machine=UNREADABLE),
        "Machine is unreadable, Node names another": _killed(capi_machine=UNREADABLE, node=_THEIRS),
        "only the Node has a provider id": _killed(**_unrecorded()),
        "in a pause, another Machine has that id": _killed(
            **_unrecorded(cluster=cluster(paused=True), unclaimed_nodes=())
        ),
        "Machine was taken over": _killed(capi_machine=capi(ours=False), node=node(provider_id="")),
        "Machine has another Node": _killed(node=GONE, last_node=node()),
        "a user's Machine has the name": _left(capi_machine=capi(ours=False)),
        "Node names another machine": _left(last_node=_THEIRS),
        "Node names no machine, and has no provider id": _left(last_node=unnamed),
        "another Machine has the Node": _left(last_node_claimed=True),
        "a user has removed our cordon": _recorded(_left(), "uid-node"),
    }.items():
        with subtests.test(name):
            assert _stops(obs) is False


def test_work_stops_on_a_left_node_that_no_user_has_opened():
    assert _stops(_recorded(_left(last_node=cordoned()), "uid-node")) is True
    assert _stops(_recorded(_left(), "uid-earlier")) is True


def test_left_node_needs_a_live_read_of_the_machine():
    remembered = _left(last_node_confirmed=False)
    for unproven in (remembered, _left(capi_machine=CACHED)):
        assert node_to_stop(context_of(unproven, NOW, DEFAULT_POLICY)) is None
        assert _stops(unproven) == "after a live read"
    assert _stops(attrs.evolve(remembered, machine_confirmed=True)) is True
    assert _stops(attrs.evolve(remembered, last_node_confirmed=True)) is True
