"""What `5spot doctor` says about the Deployments and the conditions of machines."""

from typing import Any

import pytest
import yaml

from fivespot.cli.doctor.rules.deployments import (
    Deployment,
    check_placement,
    controller_account,
    other_installations,
    own_leader,
    read_deployment,
    replicas,
)
from fivespot.cli.shared.health.rules.fleet_health import dry_run_problem, problems
from fivespot.core.api.machine_status import SpecCheck
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import CONSENT_LABEL
from fivespot.core.public.remarks import Level
from tests.cli.findings import lease
from tests.cli.running import ROOT
from tests.support.builders import changed, scheduled_machine
from tests.support.desks import EVENING

RUNNING = {"status.availableReplicas": 2}


def shipped(folder: str, changes: dict[str, Any]) -> Deployment:
    first = next(yaml.safe_load_all((ROOT / "deploy" / folder / "deployment.yaml").read_text()))
    return read_deployment(changed(first, changes))


def machine(changes: dict[str, Any], name: str = "desk-1") -> MachineView:
    current = {"metadata.namespace": "floor", "metadata.generation": 1, "status.observedGeneration": 1}
    return read_machine(changed(scheduled_machine(name), current | changes))


def false(reason: str, *types: str) -> dict[str, Any]:
    found = [{"type": each, "status": "False", "reason": reason, "message": "why"} for each in types]
    return {"status.conditions": found}


def test_deployment_without_replicas_fails(subtests: pytest.Subtests) -> None:
    rows: list[tuple[dict[str, Any], Level, str]] = [
        (RUNNING, Level.INFO, "2 of 2"),
        ({"status.availableReplicas": 1}, Level.WARNING, "1 of 2"),
        (RUNNING | false("ProgressDeadlineExceeded", "Progressing"), Level.WARNING, "available: why"),
        ({}, Level.ERROR, "0 of 2"),
        ({"spec.replicas": 0}, Level.ERROR, "scaled to 0"),
    ]
    for changes, level, words in rows:
        with subtests.test(words):
            both = [shipped("controller", changes), shipped("providers", changes)]
            found = replicas(both, "ns", [lease()])
            assert [each.level for each in found if words in each.text] == [level, level]


def test_missing_deployment_fails_only_without_a_leader() -> None:
    half = [shipped("controller", RUNNING)]
    assert [each.level for each in replicas(half, "ns", [lease(holder="")])] == [
        Level.INFO,
        Level.ERROR,
    ]
    assert [each.level for each in replicas(half, "ns", [lease()])] == [
        Level.INFO,
        Level.WARNING,
    ]


def test_controller_outside_the_cluster_needs_only_to_lead() -> None:
    other = [shipped("controller", {"spec.selector.matchLabels.app": "other"})]
    assert list(replicas(other, "ns", [lease()])) == []
    (found,) = replicas(other, "ns", [lease(holder="")])
    assert (found.level, found.subject) == (Level.ERROR, "controller")
    assert "5spot controller run" in found.remedy


@pytest.mark.parametrize(
    ("leases", "installed", "codes"),
    [
        ([], True, ["LeaseNotFound"]),
        ([], False, ["ControllerNotFound"]),
        ([lease(holder="")], True, ["LeaseNotHeld"]),
        ([lease(holder="")], False, ["ControllerNotFound"]),
        ([lease(ago=60)], False, ["ControllerNotFound", "LeaseNotRenewed"]),
        ([lease(), lease(holder="", namespace="old")], False, ["LeaseRenewed"]),
        ([lease(), lease(namespace="other")], True, ["LeaseRenewed", "InstalledTwice"]),
    ],
)
def test_missing_leader_is_reported_once(leases, installed, codes):
    found = [shipped(each, RUNNING) for each in ("controller", "providers")] if installed else []
    results = [*replicas(found, "ns", leases), *own_leader(leases, "ns", "leader", found)]
    results += other_installations(leases, "ns")
    assert [each.code for each in results if each.code != "DeploymentAvailable"] == codes


def test_our_pods_are_named_if_no_node_takes_them(subtests: pytest.Subtests) -> None:
    def taint(key: str, effect: str = "NoSchedule") -> dict[str, Any]:
        return {"spec.taints": [{"key": key, "effect": effect}]}

    pod = "spec.template.spec"
    rows: list[tuple[dict[str, Any], dict[str, Any], str]] = [
        ({}, {}, ""),
        (taint("master"), {}, "server: tainted with master"),
        (taint("master"), {f"{pod}.tolerations": [{"key": "master"}]}, ""),
        (taint("master", "PreferNoSchedule"), {}, ""),
        (taint("node.kubernetes.io/not-ready"), {}, ""),
        ({"spec.unschedulable": True}, {}, "server: cordoned"),
        ({}, {f"{pod}.nodeSelector": {"role": "infra"}}, "server: not selected"),
        ({"metadata.labels": {CONSENT_LABEL: "floor"}}, {}, "(desk, server: for lending)"),
    ]
    for of_server, of_pods, words in rows:
        with subtests.test(str((of_server, of_pods))):
            nodes = [{"metadata": {"name": "desk"}}, changed({"metadata": {"name": "server"}}, of_server)]
            both = [shipped("controller", of_pods), shipped("providers", of_pods)]
            found = [
                (each.level, words in each.text) for each in check_placement(both, nodes, {"desk"}, "ns")
            ]
            assert found == ([(Level.WARNING, True)] * 2 if words else [])


def test_account_of_a_renamed_installation_is_found() -> None:
    renamed = shipped("controller", {"metadata.name": "a", "spec.template.spec.serviceAccountName": "b"})
    assert controller_account([shipped("providers", {}), renamed]) == "b"


def test_only_problems_of_machines_are_reported(subtests: pytest.Subtests) -> None:
    rows: list[tuple[dict[str, Any], list[Level]]] = [
        (false("ScheduleInactive", "Ready", "Scheduled"), []),
        (false("Broken", "OfAnotherController"), []),
        (false("ProvisioningTimedOut", "Ready", "MachineReady"), [Level.WARNING]),
        (false("EmergencyReclaimDisabledSchedule", "Scheduled"), [Level.WARNING]),
        (false("PermissionDenied", "ChildClusterReachable"), [Level.ERROR]),
        (false("PatchFailed", "Ready", "MachineReady") | {"status.phase": "Error"}, [Level.ERROR]),
        (false("ReferencesInvalid", "Ready") | {"metadata.generation": 2}, [Level.WARNING]),
        ({"spec.infrastructureSpec.spec.useSudo": False}, [Level.WARNING]),
    ]
    for changes, levels in rows:
        with subtests.test(str(changes)):
            assert [each.level for each in problems([machine(changes)], {}, EVENING)] == levels


def test_problem_of_many_machines_is_one_finding() -> None:
    (found,) = problems([machine(false("NodeNotReady", "Ready"), f"d{n}") for n in range(9)], {}, EVENING)
    assert found.text == "floor/d0: why (also floor/d1, floor/d2, floor/d3 and 5 more)"
    assert found.remedy.endswith("kubectl describe sm d0 d1 d2 d3 d4 d5 d6 d7 d8 -n floor")


def test_dry_run_fails_only_if_the_machine_cannot_join(subtests: pytest.Subtests) -> None:
    new, from_before_the_upgrade = machine({}), machine({"status.phase": "Inactive"})
    for view, reason, level in (
        (new, "DryRunPassed", None),
        (new, "DryRunUnanswered", Level.WARNING),
        (new, "DryRunRefused", Level.ERROR),
        (new, "UnknownFields", Level.ERROR),
        (from_before_the_upgrade, "UnknownFields", Level.WARNING),
    ):
        with subtests.test(reason):
            found = dry_run_problem(view, SpecCheck(digest=view.digest, reason=reason))
            assert (found and found.level) == level


def test_start_up_taint_is_not_asked_of_a_plain_node() -> None:
    agent = {"killIfCommands": ["steam"], "reclaim": {"requireAgent": True}}
    joining = scheduled_machine(**agent)
    joining["spec"]["bootstrapSpec"]["kind"] = "KubeadmConfig"
    plain = joining | {"spec": {"schedule": joining["spec"]["schedule"], "node": {"name": "desk"}, **agent}}
    for document, warned in ((joining, True), (plain, False)):
        view = read_machine(document)
        assert view.spec is not None
        assert any("start-up taint" in each.text for each in problems([view], {}, EVENING)) is warned
