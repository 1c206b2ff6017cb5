"""What `5spot doctor` says about DaemonSets and its own pods on plain Nodes, and what it spares."""

import json
import re
from typing import Any

import pytest

from fivespot.adapters.files.installation import shipped_objects
from fivespot.cli.doctor.rules.plain_nodes import check_daemon_sets, check_own_pod_placement
from fivespot.core import names
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import AGENT_TAINT, CLOSED_TAINT, CONSENT_LABEL, LEAVING_TAINT
from fivespot.core.public.remarks import Level
from tests.support.builders import changed, scheduled_machine

CLOSED, STUCK = "keep", "set"
LENT = {"key": "lent", "value": "true", "effect": "NoSchedule"}
ASLEEP = {"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}
DESK = {
    "metadata": {"name": "desk-7", "labels": {"role": "desk", "gpus": "2", CONSENT_LABEL: "default"}},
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
        (required({}), []),
        (required(role("Gt", "1")), []),
        (required({"matchExpressions": [{"key": "gpus", "operator": "Gt", "values": ["1"]}]}), [CLOSED]),
        (required({"matchExpressions": [{"key": "gpus", "operator": "Lt", "values": ["2"]}]}), []),
        ({f"{ROLLING}.maxUnavailable": 1}, [CLOSED, STUCK]),
        (TOLERANT | {f"{ROLLING}.maxUnavailable": "10%"}, [STUCK]),
        (TOLERANT | {f"{ROLLING}.maxUnavailable": "11%"}, []),
        (TOLERANT | {ROLLING: {"maxUnavailable": 0, "maxSurge": 2}}, []),
        (TOLERANT | {f"{ROLLING}.maxUnavailable": 1, "status.desiredNumberScheduled": 1}, []),
        (TOLERANT | {"spec.updateStrategy": {"type": "OnDelete"}}, []),
    ]
    for changes, fixes in rows:
        with subtests.test(str(changes)):
            found = check_daemon_sets([changed(NETWORK, changes)], [DESK])
            warnings = [each for each in found if each.level >= Level.WARNING]
            assert [each.remedy.split()[0] for each in warnings] == fixes
            assert all(each.text.endswith(": kube-system/network") for each in warnings)


def lender(status: dict[str, Any] | None = None, **spec: Any) -> MachineView:
    body = scheduled_machine("desk-7")
    body["spec"] = {"schedule": body["spec"]["schedule"], "node": {"name": "desk-7"}, **spec}
    view = read_machine(body | {"status": status or {}})
    assert view.spec is not None, view.problems
    return view


def test_each_taint_of_ours_is_named_with_its_toleration(subtests: pytest.Subtests) -> None:
    team = {"key": "team", "value": "a", "effect": "NoExecute"}
    recorded = {"metadata.annotations": {names.APPLIED_TAINTS: json.dumps([team])}}
    rows: list[tuple[dict[str, Any], dict[str, Any], list[str]]] = [
        ({}, {}, []),
        ({"nodeTaints": [team]}, {}, ["team"]),
        ({"nodeTaints": [team]}, {"spec.taints": [team]}, ["team"]),
        ({"nodeTaints": [team | {"effect": "PreferNoSchedule"}]}, {}, []),
        ({"nodeTaints": [LENT]}, {}, []),
        ({}, {"spec.taints": [team], **recorded}, ["team"]),
        ({}, {"spec.taints": [LENT | {"key": names.LENT_LABEL_AND_TAINT}]}, [names.LENT_LABEL_AND_TAINT]),
        ({"notice": "30m"}, {}, [LEAVING_TAINT]),
        ({"killIfCommands": ["steam"], "reclaim": {"requireAgent": True}}, {}, []),
        ({"killIfCommands": ["steam"]}, {"spec.taints": [LENT | {"key": AGENT_TAINT}]}, [AGENT_TAINT]),
        ({"notice": "30m", "nodeTaints": [team]}, {}, [LEAVING_TAINT, "team"]),
        # The taint of an administrator keeps it off in any case.
        ({"notice": "30m"}, {"spec.taints": [team]}, []),
    ]
    tolerated = [LENT, {"key": CLOSED_TAINT}]
    for spec, of_node, keys in rows:
        with subtests.test(str((spec, of_node))):
            cluster = ([changed(DESK, of_node)], [lender(**spec)])
            (found,) = check_daemon_sets([changed(NETWORK, {f"{POD}.tolerations": tolerated})], *cluster)
            assert (found.level is Level.WARNING, "kube-system/network" in found.text) == (bool(keys),) * 2
            assert re.findall(r"key: (\S+),", found.remedy) == keys
            advised = [*tolerated, *({"key": key, "operator": "Exists"} for key in keys)]
            (after,) = check_daemon_sets([changed(NETWORK, {f"{POD}.tolerations": advised})], *cluster)
            assert after.level is Level.INFO


@pytest.mark.quick(0)
@pytest.mark.parametrize("folder", ["node-agent", "node-agent-pod"])
def test_our_own_daemon_set_needs_no_change(folder: str) -> None:
    (agent,) = (each for each in shipped_objects(folder) if each["kind"] == "DaemonSet")
    stored = changed(agent, {"spec.updateStrategy.type": "RollingUpdate", "status.desiredNumberScheduled": 3})
    desk = changed(DESK, {"metadata.labels": {names.AGENT_LABEL: names.AGENT_LABEL_VALUE}})
    (found,) = check_daemon_sets([stored], [desk], [lender(notice="30m", nodeTaints=[LENT])])
    assert found.text == "1 on 1 Node of spec.node, and none needs a change"


def test_missing_nodes_get_no_all_clear() -> None:
    assert check_daemon_sets([NETWORK], []) == []


def test_only_our_pods_on_consenting_nodes_are_named() -> None:
    placed = {"a": ("5spot-controller", "desk-7"), "b": ("5spot-controller", "server"), "c": ("x", "desk-7")}
    pods = [
        {"metadata": {"name": name, "namespace": "ours", "labels": {"app": app}}, "spec": {"nodeName": node}}
        for name, (app, node) in placed.items()
    ]
    (found,) = check_own_pod_placement(pods, [DESK, {"metadata": {"name": "server"}}])
    assert (found.subject, found.remedy) == ("Pod ours/a", "kubectl delete pod a -n ours")
    assert check_own_pod_placement(pods, [DESK], movable=False)[0].remedy.startswith(
        "first let another Node take it"
    )


def test_tolerations_are_advised_only_for_what_pods_need() -> None:
    def mounting(name: str, path: str) -> dict[str, Any]:
        return changed(NETWORK, {"metadata.name": name, f"{POD}.volumes": [{"hostPath": {"path": path}}]})

    paths = {"cni": "/etc/cni/net.d", "csi": "/var/lib/k0s/kubelet/plugins_registry", "logs": "/var/log"}
    needed, other = check_daemon_sets([mounting(*each) for each in paths.items()], [DESK])
    assert needed.text.endswith(": kube-system/cni, kube-system/csi")
    assert needed.remedy.startswith("the pods of a host need them")
    assert (other.text.endswith(": kube-system/logs"), other.remedy.startswith("keep them off")) == (
        True,
        True,
    )


@pytest.mark.parametrize(
    ("name", "pulled", "remedy"),
    [
        ("patching", "example.com/kubereboot/kured:1.20.0", "node affinity"),
        ("self-node-remediation-ds", "example.com/a", "node desk-7 remediation.medik8s.io/exclude-from-"),
    ],
)
def test_add_on_that_reboots_is_named_only_where_it_runs(name: str, pulled: str, remedy: str) -> None:
    add_on = changed(NETWORK, {"metadata.name": name, f"{POD}.containers": [{"image": pulled}]})
    tainted = changed(DESK, {"spec.taints": [{"key": names.LENT_LABEL_AND_TAINT, "effect": "NoSchedule"}]})
    for changes, desk, warns in (
        ({}, DESK, True),
        (TOLERANT, tainted, True),
        ({"status.numberMisscheduled": 1}, tainted, True),
        ({}, tainted, False),
        (TOLERANT | required(role("NotIn", "desk")), DESK, False),
    ):
        (found,) = check_daemon_sets([changed(add_on, changes)], [desk])
        assert ("reboots a host" in found.text, remedy in found.remedy) == (warns, warns)
        assert "toleration" not in found.remedy


def test_k3s_balancer_gets_a_label_and_no_edit(subtests: pytest.Subtests) -> None:
    label = "svccontroller.k3s.cattle.io/enablelb"
    generated = {
        "metadata.labels": {"svccontroller.k3s.cattle.io/svcname": "traefik"},
        f"{ROLLING}.maxUnavailable": 1,
    }
    rows: list[tuple[dict[str, Any], bool]] = [
        ({}, True),
        (TOLERANT, True),
        ({f"{POD}.tolerations": [], "status.numberMisscheduled": 1}, True),
        ({f"{POD}.tolerations": []}, False),
        ({f"{POD}.nodeSelector": {label: "true"}}, False),
    ]
    for changes, warns in rows:
        with subtests.test(str(changes)):
            balancer = changed(NETWORK, generated | changes)
            (found,) = check_daemon_sets([balancer], [DESK], [lender(nodeTaints=[LENT])])
            assert found.level is (Level.WARNING if warns else Level.INFO)
            assert found.remedy.endswith(f"{label}=true") is warns
