"""The checks of `5spot doctor`."""

import copy
from datetime import UTC, datetime, timedelta
from typing import Any

import attrs
import pytest

from fivespot.cli.doctor.rules.cluster_api import check_cluster_api_runs, check_clusters, check_contract_label
from fivespot.cli.shared.health.rules import checks
from fivespot.cli.shared.health.rules.checks import shortened
from fivespot.cli.shared.health.rules.fleet_health import problems
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.api.kinds import KINDS, SCHEDULED_MACHINE, crd
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.knowledge import Absent, Present, Unknown
from fivespot.core.decision.observation import ClusterView, MachineView, ProviderView
from fivespot.core.decision.reading import read_capi_machine, read_machine
from fivespot.core.public.remarks import Level, failure, info
from tests.cli.findings import lease
from tests.support import builders

NOW = datetime(2026, 3, 2, 12, tzinfo=UTC)
NIGHTS = ScheduleReference(
    api_version="spotschedules.5spot.finos.org/v1alpha1", kind="TimeBasedSpotSchedule", name="nights"
)


def machine(name: str = "desk-1", **spec: Any) -> MachineView:
    body = builders.scheduled_machine(name, **spec)
    body["metadata"]["namespace"] = "floor"
    return read_machine(body)


def schema_of(definition: dict[str, Any]) -> dict[str, Any]:
    found: dict[str, Any] = definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    return found


# Kinds


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.name)
def test_crd_of_this_version_is_complete(kind: Any) -> None:
    assert checks.kind_installed(kind, crd(kind)).level is Level.INFO


def test_fields_that_an_older_crd_would_drop_are_named() -> None:
    old = copy.deepcopy(crd(SCHEDULED_MACHINE))
    properties = schema_of(old)["properties"]
    del properties["status"]["properties"]["reclaim"]
    del properties["spec"]["properties"]["nodeTaints"]["items"]["properties"]["effect"]
    found = checks.kind_installed(SCHEDULED_MACHINE, old)
    assert found.level is Level.ERROR
    assert "lacks spec.nodeTaints.effect, status.reclaim, which" in found.text
    assert "5spot crds" in found.remedy


def test_lax_or_newer_schema_is_accepted() -> None:
    lax = copy.deepcopy(crd(SCHEDULED_MACHINE))
    schema_of(lax)["properties"]["status"] = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    schema_of(lax)["properties"]["spec"]["properties"]["invented"] = {"type": "string"}
    assert checks.kind_installed(SCHEDULED_MACHINE, lax).level is Level.INFO


def test_crd_with_other_api_groups_is_a_warning() -> None:
    allowed = AllowedGroups(infrastructure=("infra.example.com",))
    own = attrs.evolve(SCHEDULED_MACHINE, allowed=allowed)
    assert checks.kind_installed(own, crd(own)).level is Level.INFO
    for kind, installed in ((own, SCHEDULED_MACHINE), (SCHEDULED_MACHINE, own)):
        found = checks.kind_installed(kind, crd(installed))
        assert found.level is Level.WARNING
        assert "spec.infrastructureSpec.apiVersion" in found.text
    found = checks.kind_installed(own, crd(SCHEDULED_MACHINE))
    assert "5spot crds --bootstrap-group bootstrap.cluster.x-k8s.io" in found.remedy
    assert "--infrastructure-group infra.example.com |" in found.remedy


def test_missing_version_of_a_crd_is_a_failure() -> None:
    other = copy.deepcopy(crd(SCHEDULED_MACHINE))
    other["spec"]["versions"][0]["name"] = "v1alpha1"
    assert checks.kind_installed(SCHEDULED_MACHINE, other).level is Level.ERROR


# Who leads


@pytest.mark.parametrize(
    ("holder", "ago", "level", "code", "data"),
    [
        ("", 0, Level.WARNING, "LeaseNotHeld", "controller"),
        ("box_1", 3, Level.INFO, "LeaseRenewed", "box_1"),
        ("box_1", 45, Level.INFO, "LeaseRenewed", "box_1"),
        ("box_1", 46, Level.WARNING, "LeaseNotRenewed", "2026-03-02T11:59:14Z"),
        ("box_1", None, Level.WARNING, "LeaseNotRenewed", "box_1"),
    ],
)
def test_lease_shows_whether_a_controller_leads(
    holder: str, ago: int | None, level: Level, code: str, data: str
) -> None:
    found = lease(holder, ago).checked("controller")
    assert (found.level, found.code, data in found.text) == (level, code, True)


# Machines and Clusters


def test_invalid_spec_is_reported_with_its_field() -> None:
    bad = machine("odd", clusterName="", nodeTaints=[{"key": "a", "effect": "Never"}])
    (found,) = (each for each in problems([machine(), bad], {}, NOW) if each.level is Level.ERROR)
    assert (found.code, found.subject) == ("ReferencesInvalid", "floor/odd")
    assert bad.problems[0].field in found.text


def test_equal_findings_are_shortened_after_ten() -> None:
    found = list(shortened(failure("Odd", f"odd-{n}", "is odd") for n in range(14)))
    assert len(found) == 11
    assert (found[-1].code, found[-1].level, "4" in found[-1].text) == ("Odd", Level.ERROR, True)


def test_missing_or_deleting_cluster_is_reported() -> None:
    machines = [machine(f"m-{name}", clusterName=name) for name in ("gone", "paused", "going", "well", "odd")]
    known = {
        ("floor", "paused"): Present(ClusterView(paused=True)),
        ("floor", "going"): Present(ClusterView(deleting=True, paused=True)),
        ("floor", "well"): Present(ClusterView()),
        ("floor", "odd"): Unknown("ReferencesInvalid", "it cannot be decoded"),
        ("elsewhere", "gone"): Present(ClusterView()),
    }
    found = {finding.subject: (finding.level, finding.code) for finding in check_clusters(machines, known)}
    assert found == {
        "Cluster floor/gone": (Level.ERROR, "ClusterNotFound"),
        "Cluster floor/going": (Level.WARNING, "ClusterDeleting"),
        "Cluster floor/odd": (Level.WARNING, "ObjectUnreadable"),
    }


def test_healthy_clusters_are_counted() -> None:
    found = list(check_clusters([machine(), machine("desk-2")], {("floor", "grid"): Present(ClusterView())}))
    assert found == [info("ClustersInUse", "Clusters", "1 in use")]


# Cluster API


def capi(name: str, age: float, phase: str) -> Any:
    created = f"{NOW - timedelta(seconds=age):%Y-%m-%dT%H:%M:%SZ}"
    meta = {"name": name, "namespace": "floor", "creationTimestamp": created}
    return read_capi_machine({"metadata": meta, "status": {"phase": phase}})


def test_machines_without_a_phase_show_a_stopped_cluster_api() -> None:
    seen = [capi("a", 3600, "Running"), capi("b", 121, ""), capi("c", 119, "")]
    found = check_cluster_api_runs(seen, NOW)
    assert found.level is Level.ERROR
    assert found.text == "1 Machine has had no phase for minutes, for example floor/b"
    assert check_cluster_api_runs([seen[0], seen[2]], NOW).level is Level.INFO
    assert check_cluster_api_runs([], NOW).code == "CheckSkipped"


def test_crd_without_a_contract_label_is_a_failure() -> None:
    name = "remotemachines.infrastructure.cluster.x-k8s.io"
    labels = {"cluster.x-k8s.io/v1beta2": "v1beta1", "other": "x"}
    assert check_contract_label({"metadata": {"name": name, "labels": labels}}) is None
    for none in ({}, {"labels": None}, {"labels": {"cluster.x-k8s.io/provider": "k0smotron"}}):
        found = check_contract_label({"metadata": {"name": name, **none}})
        assert found is not None
        assert (found.level, found.subject) == (Level.ERROR, name)


# Schedules


def published(**status: Any) -> Present[ProviderView]:
    return Present(ProviderView(generation=1, status=status))


@pytest.mark.parametrize(
    ("provider", "level", "code"),
    [
        (published(active=True), Level.INFO, "ProvidersAnswer"),
        (Absent(live=True, why="ProviderNotFound"), Level.ERROR, "ProviderNotFound"),
        (
            Absent(live=True, why="ProviderCRDNotInstalled"),
            Level.ERROR,
            "ProviderCRDNotInstalled",
        ),
        (Unknown("ProviderUnreadable", "403"), Level.ERROR, "ProviderUnreadable"),
        (published(), Level.ERROR, "StatusActiveMissing"),
        (
            published(active=True, nextTransitionTime="2026-03-02T11:56:00Z"),
            Level.INFO,
            "ProvidersAnswer",
        ),
        (
            published(active=True, nextTransitionTime="2026-03-02T11:55:00Z"),
            Level.ERROR,
            "ProviderOverdue",
        ),
    ],
)
def test_provider_without_a_current_answer_is_reported(provider: Any, level: Level, code: str) -> None:
    (found,) = checks.providers({("floor", NIGHTS): provider}, NOW)
    assert (found.level, found.code) == (level, code)


def test_missing_kind_is_a_failure_only_if_needed() -> None:
    assert checks.kind_missing(SCHEDULED_MACHINE, needed=True).level is Level.ERROR
    assert checks.kind_missing(SCHEDULED_MACHINE, needed=False).level is Level.WARNING


def test_empty_cluster_name_is_reported_only_as_invalid_spec() -> None:
    assert list(check_clusters([machine("odd", clusterName="")], {})) == []
