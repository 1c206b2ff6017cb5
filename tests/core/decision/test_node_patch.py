"""An action changes a Node in the same way in a simulation and through the controller's request."""

from datetime import UTC, datetime
from typing import get_args

import pytest

from fivespot import core
from fivespot.adapters.kube.control.machine.child_writes import merge_patch_of
from fivespot.core import names
from fivespot.core.api.machine_status import Taint
from fivespot.core.api.merge_patch import merged
from fivespot.core.decision.node.patch import NodeWrite
from fivespot.core.decision.observation import FoundTaint
from fivespot.core.decision.reading import read_node
from fivespot.core.library.simulation.fake_cluster import FakeCluster
from tests.model.observations import machine

THEIRS = FoundTaint(key="a", effect="NoExecute", time_added="2026-03-02T12:00:00Z")
OURS = FoundTaint(key="b", effect="NoSchedule", value="c")
RECORD = Taint(key="b", effect="NoSchedule", value="c")
BARE = {"metadata": {"name": "desk", "uid": "u", "resourceVersion": "7"}}
FULL = merged(
    BARE,
    {
        "metadata": {
            "labels": {names.HOURS_LEFT_LABEL: "5", names.AGENT_LABEL: names.AGENT_LABEL_VALUE},
            "annotations": {
                names.CORDONED_BY: "ns/desk",
                names.APPLIED_TAINTS: '[{"key":"old","effect":"NoSchedule"}]',
                names.AGENT_CONFIG_ANNOTATION: "old",
            },
        },
        "spec": {"unschedulable": True, "taints": [{"key": "old", "effect": "NoSchedule"}]},
    },
)
BY_VERSION = {"node": "desk", "resource_version": "7"}
BY_UID = {"node": "desk", "uid": "u"}
LABELS = {names.HOURS_LEFT_LABEL: None, names.LEAVES_AT: "1"}
ANNOTATIONS = {names.CORDONED_BY: None, names.LENT_SINCE: "2026-03-02T12:00:00Z"}
CHANGE = BY_VERSION | {"step": core.NodeStep.LEND, "labels": LABELS, "annotations": ANNOTATIONS}
ACTIONS = (
    core.Cordon(**BY_VERSION, mark="ns/other"),
    core.Uncordon(**BY_VERSION),
    core.SetTaints(**BY_VERSION, taints=(THEIRS, OURS), applied=(RECORD,)),
    core.SetTaints(**BY_VERSION, taints=(), applied=()),
    core.SetLabels(**BY_UID, labels=LABELS),
    core.LabelNode(**BY_UID, config="new"),
    core.LabelNode(**BY_UID, agent=False),
    core.ChangeNode(**CHANGE),
    core.ChangeNode(**CHANGE, taints=(THEIRS, OURS), cordoned=True),
    core.ChangeNode(**CHANGE, taints=(), cordoned=False),
)


def test_simulation_and_request_give_the_same_node(subtests: pytest.Subtests):
    assert set(map(type, ACTIONS)) == set(get_args(NodeWrite))
    for action in ACTIONS:
        for body in (BARE, FULL):
            with subtests.test(repr(action), full=body is FULL):
                fake = FakeCluster(machine=machine(), node=read_node(body))
                fake.perform(action, datetime(2026, 3, 2, tzinfo=UTC))
                assert fake.node == read_node(merged(body, merge_patch_of(action)))


def test_each_request_has_one_precondition():
    for action in ACTIONS:
        meta = merge_patch_of(action)["metadata"]
        found = {name: meta[name] for name in ("uid", "resourceVersion") if name in meta}
        assert found == ({"uid": "u"} if hasattr(action, "uid") else {"resourceVersion": "7"})


def test_last_taint_takes_its_record_along():
    node = core.patched_node(read_node(FULL), core.SetTaints(**BY_VERSION, taints=(), applied=()))
    assert names.APPLIED_TAINTS not in node.annotations
