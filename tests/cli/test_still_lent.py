"""Which Nodes a controller names at its end."""

from typing import Any

import pytest

from fivespot.cli.controller.rules import still_lent
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL
from tests.support import builders
from tests.support.desks import plain_desk

LENT = {"lentSince": "2026-03-02T19:00:00Z"}


def machine(status: dict[str, Any], **spec: Any) -> MachineView:
    body = builders.changed(plain_desk("desk-7", **spec), {"metadata.namespace": "default"})
    return read_machine({**body, "status": status})


@pytest.mark.parametrize(
    ("status", "consent", "closed", "named"),
    [
        pytest.param(LENT, "default", False, True, id="open"),
        pytest.param({}, "default", False, True, id="open before its status"),
        pytest.param(LENT, "default", True, True, id="not drained yet"),
        pytest.param(LENT, "lab", False, True, id="open after the consent has moved"),
        pytest.param({}, "default", True, False, id="closed"),
        pytest.param({}, "lab", False, False, id="never ours"),
    ],
)
def test_only_lent_nodes_are_named(status: dict[str, Any], consent: str, closed: bool, named: bool) -> None:
    taints = [{"key": CLOSED_TAINT if closed else "other", "effect": "NoSchedule"}]
    node = read_node(
        {"metadata": {"name": "pc-7", "labels": {CONSENT_LABEL: consent}}, "spec": {"taints": taints}}
    )
    warnings = still_lent([machine(status)], {"pc-7": node})
    assert [each.partition(". ")[0] for each in warnings] == ["Node pc-7 is still lent"] * named


def test_unread_node_is_no_all_clear() -> None:
    assert still_lent([machine({})], {}) == []
    assert "pc-7 could not be read, and may be lent" in still_lent([machine({})], None)[0]
    assert "pc-7 could not be read, and was lent when last seen" in still_lent([machine(LENT)], None)[0]
    elsewhere = machine({}, kubeconfigSecretRef={"name": "lab", "key": "value"})
    assert "pc-7 (in the cluster of Secret lab) could not be read" in still_lent([elsewhere], {})[0]


def test_machine_of_cluster_api_is_named_while_it_is_lent() -> None:
    body = builders.changed(builders.scheduled_machine("desk-1"), {"metadata.namespace": "default"})
    reference = {"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "name": "desk-1"}
    assert still_lent([read_machine(body)], None) == []
    (warning,) = still_lent([read_machine(body | {"status": {"machineRef": reference}})], None)
    assert warning.startswith("still in their clusters: default/desk-1.")
