"""What `5spot doctor` says about DaemonSets and its own pods on plain Nodes, and what it spares."""

from typing import Any

import pytest

from fivespot.core.names import CLOSED_TAINT, CONSENT
from fivespot.core.tools.doctor.checks import Grade
from fivespot.core.tools.doctor.plain_nodes import daemon_sets, own_pods
from tests.support.builders import changed

CLOSED, STUCK = "add the toleration", "set updateStrategy"
LENT = {"key": "lent", "value": "true", "effect": "NoSchedule"}
ASLEEP = {"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}
DESK = {
    "metadata": {"name": "desk-7", "labels": {"role": "desk", CONSENT: "default"}},
    "spec": {"taints": [LENT, ASLEEP, {"key": CLOSED_TAINT, "effect": "NoSchedule"}]},
}
NETWORK = {
    "metadata": {"name": "network", "namespace": "kube-system"},
    "spec": {
        "template": {"spec": {"tolerations": [LENT]}},
        "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 2, "maxSurge": 0}},
    },
    "status": {"desiredNumberScheduled": 10},
}
POD, ROLLING = "spec.template.spec", "spec.updateStrategy.rollingUpdate"
TOLERANT = {f"{POD}.tolerations": [{"operator": "Exists"}]}


def required(*terms: dict[str, Any]) -> dict[str, Any]:
    affinity = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": list(terms)}}
    return {f"{POD}.affinity": {"nodeAffinity": affinity}}


def role(operator: str, *values: str) -> dict[str, Any]:
    return {"matchExpressions": [{"key": "role", "operator": operator, "values": list(values)}]}


def test_daemon_set_is_named_only_if_it_needs_a_change(subtests: pytest.Subtests) -> None:
    rows: list[tuple[dict[str, Any], list[str]]] = [
        ({}, [CLOSED]),
        (TOLERANT, []),
        ({f"{POD}.tolerations": [LENT, {"key": CLOSED_TAINT}]}, []),
        ({f"{POD}.tolerations": [LENT, {"operator": "Exists", "effect": "NoExecute"}]}, [CLOSED]),
        ({f"{POD}.tolerations": [LENT | {"value": "other"}]}, []),
        ({f"{POD}.tolerations": [], "status.numberMisscheduled": 1}, [CLOSED]),
        ({f"{POD}.nodeSelector": {"role": "desk"}}, [CLOSED]),
        ({f"{POD}.nodeSelector": {"role": "server"}, f"{ROLLING}.maxUnavailable": 1}, []),
        (required(role("In", "server"), role("Exists")), [CLOSED]),
        (required(role("NotIn", "desk"), role("DoesNotExist")), []),
        (required({"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["a"]}]}), []),
        ({f"{ROLLING}.maxUnavailable": 1}, [CLOSED, STUCK]),
        (TOLERANT | {f"{ROLLING}.maxUnavailable": "10%"}, [STUCK]),
        (TOLERANT | {f"{ROLLING}.maxUnavailable": "11%"}, []),
        (TOLERANT | {ROLLING: {"maxUnavailable": 0, "maxSurge": 2}}, []),
        (TOLERANT | {f"{ROLLING}.maxUnavailable": 1, "status.desiredNumberScheduled": 1}, []),
        (TOLERANT | {"spec.updateStrategy": {"type": "OnDelete"}}, []),
    ]
    for changes, fixes in rows:
        with subtests.test(str(changes)):
            found = daemon_sets([changed(NETWORK, changes)], [DESK], "DaemonSets")
            warnings = [each for each in found if each.level is not Grade.OK]
            assert [each.fix[: len(CLOSED)] for each in warnings] == fixes
            assert all(each.message.endswith(": kube-system/network") for each in warnings)


def test_missing_nodes_get_no_all_clear() -> None:
    assert daemon_sets([NETWORK], [], "DaemonSets") == []


def test_only_our_pods_on_consenting_nodes_are_named() -> None:
    placed = {"a": ("5spot-controller", "desk-7"), "b": ("5spot-controller", "server"), "c": ("x", "desk-7")}
    pods = [
        {"metadata": {"name": name, "namespace": "ours", "labels": {"app": app}}, "spec": {"nodeName": node}}
        for name, (app, node) in placed.items()
    ]
    (found,) = own_pods(pods, [DESK, {"metadata": {"name": "server"}}])
    assert (found.subject, found.fix) == ("Pod ours/a", "kubectl delete pod a -n ours")
