"""Which Node is the machine's, and which volumes it has to detach."""

from fivespot.core.decision.cluster_api.nodes import find_last_node, find_node
from fivespot.core.decision.reading.volumes import blocking_volumes
from fivespot.core.names import NODE_MACHINE_ANNOTATION
from tests.core.decision.node_list import NodeList
from tests.model.observations import GONE, capi, machine, node, pod, young_capi


def test_ready_node_with_the_provider_id_wins_over_the_name():
    renamed = node(name="renamed")
    assert find_node(machine(), capi().value, NodeList([node(ready=False), renamed])) == renamed


def test_joining_node_is_found_by_the_machine_that_it_names():
    ours, other = node(provider_id=""), node(provider_id="", annotations={NODE_MACHINE_ANNOTATION: "other"})
    assert find_node(machine(), young_capi().value, NodeList([other, ours])) == ours
    assert find_last_node(machine(), None, NodeList([other]), "") == GONE


def test_volume_of_a_pod_that_stays_does_not_block():
    kept = {
        "spec": {
            "csi": {"driver": "d", "volumeHandle": "h"},
            "claimRef": {"namespace": "apps", "name": "logs"},
        }
    }
    listed = node(volumes_attached=("kubernetes.io/csi/d^h", "other")).value
    assert blocking_volumes(listed, [pod(claims=("logs",))], {"kept": kept, "deleted": None}) == (
        "deleted",
        "other",
    )
