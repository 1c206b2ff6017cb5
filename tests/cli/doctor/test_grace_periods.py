"""Which pods `5spot doctor` names for their grace periods, and which it spares."""

from typing import Any

import pytest

from fivespot.cli.doctor.rules.grace_periods import long_grace_warnings
from fivespot.core.api import reasons
from fivespot.core.decision.observation import CUT_GRACE
from fivespot.core.decision.plain_node.messages import pods_in_grace
from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.reading.child_cluster import read_pod
from fivespot.core.names import MIRROR_POD
from fivespot.core.public.remarks import Level, Remark
from tests.support.builders import Manifest, changed, scheduled_machine
from tests.support.desks import plain_desk

GRACE = "spec.terminationGracePeriodSeconds"
THEN = "2026-03-02T19:00:00Z"
POD = {
    "metadata": {"name": "runner", "namespace": "ci", "uid": "1"},
    "spec": {"nodeName": "pc-7", "terminationGracePeriodSeconds": 3600},
    "status": {"phase": "Running"},
}
PROBE = {"terminationGracePeriodSeconds": 900}
DESK = plain_desk("desk-7")


def warnings(machine: Manifest, *changes: dict[str, Any]) -> list[Remark]:
    pods = [changed(POD, each) for each in changes]
    return long_grace_warnings(pods, [read_machine(machine)])


def deleted(seconds: int) -> dict[str, Any]:
    return {"metadata.deletionTimestamp": THEN, "metadata.deletionGracePeriodSeconds": seconds}


def owned_by(kind: str) -> dict[str, Any]:
    owner = {"apiVersion": "apps/v1", "kind": kind, "name": "a", "uid": "2", "controller": True}
    return {"metadata.ownerReferences": [owner]}


def test_pod_is_named_only_if_it_can_outlast_a_drain(subtests: pytest.Subtests) -> None:
    rows: list[tuple[dict[str, Any], str]] = [
        ({}, "has a grace period of 3600 s"),
        ({GRACE: 301}, "has a grace period of 301 s"),
        ({"status.phase": "Pending"}, "has"),
        (owned_by("ReplicaSet"), "has"),
        ({GRACE: 30} | deleted(900), "is terminating, and may keep a grace period of 900 s"),
        (deleted(CUT_GRACE), "is terminating, and may keep a grace period of 3600 s"),
        (deleted(1), "is terminating, and may keep a grace period of 3600 s"),
        ({GRACE: 30, "spec.containers": [{}, {"livenessProbe": PROBE}]}, "has a grace period of 900 s"),
        ({GRACE: 30, "spec.initContainers": [{"startupProbe": PROBE}]}, "has a grace period of 900 s"),
        ({GRACE: 30} | deleted(1), ""),
        (deleted(300), ""),
        ({GRACE: 300}, ""),
        ({"spec.nodeName": "server"}, ""),
        ({"spec": {"terminationGracePeriodSeconds": 3600}}, ""),
        (owned_by("DaemonSet"), ""),
        ({"metadata.annotations": {MIRROR_POD: "a"}}, ""),
        ({"status.phase": "Succeeded"}, ""),
        ({"status.phase": "Failed"}, ""),
    ]
    for change, said in rows:
        with subtests.test(str(change)):
            found = warnings(DESK, change)
            assert [each.level for each in found] == ([Level.WARNING] if said else [])
            for each in found:
                assert each.text.startswith(f"pod ci/runner on Node pc-7 {said}")
                assert (reasons.how_to_end_grace_period() in each.remedy) is ("terminating" in said)


def test_each_machine_has_its_own_node_and_drain(subtests: pytest.Subtests) -> None:
    joined = {"status": {"nodeRef": {"apiVersion": "v1", "kind": "Node", "name": "pc-7", "uid": "3"}}}
    ready = {"type": "Ready", "status": "False", "reason": reasons.NO_CONSENT, "message": "a"}
    no_consent = {"conditions": [ready | {"lastTransitionTime": THEN}]}
    rows = {
        "joined": (scheduled_machine("desk-7") | joined, 300),
        "not joined": (scheduled_machine("pc-7"), None),
        "short drain": (plain_desk("desk-7", nodeDrainTimeout="1m"), 60),
        "long drain": (plain_desk("desk-7", nodeDrainTimeout="1h", gracefulShutdownTimeout="1h"), None),
        "short removal": (plain_desk("desk-7", nodeDrainTimeout="1h", gracefulShutdownTimeout="10m"), 600),
        "no consent": (DESK | {"status": no_consent}, None),
        "consent lost in a loan": (DESK | {"status": no_consent | {"lentSince": THEN}}, 300),
    }
    for name, (machine, drain) in rows.items():
        with subtests.test(name):
            found = [f"a drain ends after {drain} s" in each.text for each in warnings(machine, {})]
            assert found == ([True] if drain else [])


def test_long_list_keeps_the_longest_periods() -> None:
    found = warnings(DESK, *({GRACE: 1000 + number} for number in range(25)))
    assert "1024 s" in found[0].text
    assert found[-1].text == "and 15 more like this"


def test_condition_has_the_same_remedy_for_a_real_pod() -> None:
    remedy = reasons.how_to_end_grace_period("runner", "ci")
    assert pods_in_grace("pc-7", [read_pod(POD)]).endswith(remedy)
