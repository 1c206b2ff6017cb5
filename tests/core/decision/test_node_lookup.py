"""Which of a cluster's Nodes a decision gets to see."""

from fivespot.core.api.machine_status import (
    LastNode,
    NodeReference,
    Reclaim,
    ReclaimedNode,
    ScheduledMachineStatus,
)
from fivespot.core.decision.cluster_api.nodes import (
    find_last_node,
    find_node,
    node_lookup_keys,
    recorded_node,
)
from fivespot.core.decision.knowledge import Unknown
from fivespot.core.names import NODE_MACHINE_ANNOTATION
from tests.core.decision.node_list import NodeList
from tests.model.observations import CACHED, GONE, MARK, NAME, capi, machine, node, young_capi

_FIRST, _SECOND = node(), node(name="node-2")
_OTHER = node(name="other", provider_id="metal://other", annotations={NODE_MACHINE_ANNOTATION: "other"})
_RECLAIM = Reclaim(node=ReclaimedNode(name="other", uid="uid"))


_ALL = NodeList([_OTHER, _FIRST, _SECOND])


def _with(**status):
    return machine(ScheduledMachineStatus(**status))


def _ref(name):
    return NodeReference(name=name, uid="uid", cluster="grid")


def _last(name, cluster="grid"):
    return LastNode(cluster=cluster, name=name, uid="uid", system_uuid="system")


def test_without_a_machine_status_names_the_node():
    assert find_node(_with(node_ref=_ref("node-2")), None, _ALL) == _SECOND
    assert [find_node(view, None, _ALL) for view in (machine(), _with(node_ref=_ref("")))] == [GONE, GONE]


def test_machine_names_its_node_if_the_provider_id_does_not():
    assert find_node(machine(), capi(node_name="node-2").value, _ALL) == _SECOND
    assert find_node(machine(), young_capi(node_name="node-2").value, _ALL) == _SECOND


def test_joining_machine_sees_only_a_node_that_names_it():
    assert find_node(machine(), young_capi().value, _ALL) == _FIRST
    assert find_node(machine(), young_capi().value, NodeList([_OTHER])) == GONE
    assert find_node(machine(), young_capi(provider_id="metal://new").value, _ALL) == CACHED


def test_last_node_is_looked_up_only_without_a_machine():
    assert find_last_node(machine(), None, _ALL, "") == _FIRST
    assert find_last_node(machine(), capi().value, _ALL, "") == GONE


def test_last_node_in_status_comes_first():
    assert find_last_node(_with(last_node=_last("node-2")), None, _ALL, "") == _SECOND
    for view in (_with(last_node=_last("other")), _with(reclaim=_RECLAIM)):
        assert find_last_node(view, None, NodeList([_OTHER]), "") == _OTHER
    assert find_last_node(_with(reclaim=Reclaim()), None, NodeList([_OTHER]), "") == GONE


def test_last_node_is_not_looked_up_in_another_cluster():
    assert isinstance(find_last_node(_with(last_node=_last("node-1", "before")), None, _ALL, ""), Unknown)


def test_recorded_node_is_in_status_or_names_the_machine():
    assert recorded_node(_with(node_ref=_ref("node-2")), _ALL) == _SECOND.value
    assert recorded_node(machine(), _ALL) == _FIRST.value


def test_machine_follows_each_node_that_it_may_have():
    names = {MARK, f"/{NAME}"}
    assert node_lookup_keys(machine(), None, "") == names
    view = _with(node_ref=_ref("now"), last_node=_last("last"), reclaim=_RECLAIM, provider_id="stored")
    more = {"now", "last", "other", "stored", "former", "node-1", "metal://desk-042"}
    assert node_lookup_keys(view, capi().value, "former") == names | more
