"""Which workloads `5spot doctor` names for their spread constraints, and which it spares."""

import re
from collections.abc import Sequence

import pytest
import yaml

from fivespot.adapters.files.installation import shipped_objects
from fivespot.cli.doctor.rules.spread import find_spreads, spread_warnings
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import LENT_LABEL_AND_TAINT
from fivespot.core.public.remarks import Remark, warning
from tests.cli.doctor.spread_cases import CASES, HOST, NODES, SERVERS, Case, node
from tests.cli.running import ROOT
from tests.support.builders import Manifest, changed, scheduled_machine
from tests.support.desks import plain_desk

LENT = {"key": LENT_LABEL_AND_TAINT, "value": "true", "effect": "NoSchedule"}
PODS = CASES["by-host"].pods()
DESKS = [plain_desk(f"desk-{n}") for n in (7, 8)]
LOAN_LABELS = {LENT_LABEL_AND_TAINT: "true", "5spot.finos.org/stays-4h": "true"}
AT_NIGHT = [*SERVERS, *(node(f"pc-{n}", LENT, role="desk", **LOAN_LABELS) for n in (7, 8))]


def warnings(
    pods: Sequence[Manifest], nodes: Sequence[Manifest] = NODES, machines: Sequence[Manifest] = DESKS
) -> list[Remark]:
    return spread_warnings(find_spreads(pods), nodes, map(read_machine, machines))


def test_workload_is_named_only_if_pods_stay_pending(subtests: pytest.Subtests) -> None:
    before_first_drain = [changed(each, {"spec.taints": []}) for each in NODES]
    for name, case in CASES.items():
        with subtests.test(name):
            found = warnings(case.pods())
            figures = re.findall(r"room for (\d+) of (\d+)", " ".join(each.text for each in found))
            assert [int(pods) - int(room) for room, pods in figures] == (
                [case.pending] if case.pending else []
            )
            assert warnings(case.pods(), before_first_drain) == found


@pytest.mark.parametrize(
    ("kind", "named"), [("ReplicaSet", "Deployment web/wiki"), ("CloneSet", "CloneSet web/wiki-5d8")]
)
def test_warning_names_workload_node_and_remedy(kind: str, named: str) -> None:
    owner = {"kind": kind, "name": "wiki-5d8", "controller": True}
    owned = {"metadata.ownerReferences": [owner], "metadata.labels.pod-template-hash": "5d8"}
    assert warnings([changed(each, owned) for each in PODS]) == [
        warning(
            "SpreadLeavesPodsPending",
            "spread constraints",
            f"{named}: the spread over {HOST} has room for 2 of 3 pods while a taint of 5-Spot "
            "keeps them off pc-7; beyond that, new pods stay Pending",
            "in its topologySpreadConstraints, set nodeTaintsPolicy: Honor, "
            "or whenUnsatisfiable: ScheduleAnyway",
        )
    ]


def test_remedy_lowers_min_domains() -> None:
    (found,) = warnings(Case(1, {"minDomains": 3}).pods())
    assert "set nodeTaintsPolicy: Honor and minDomains: 2," in found.remedy


def test_pods_count_as_for_the_scheduler(subtests: pytest.Subtests) -> None:
    rows: list[tuple[Manifest, bool]] = [
        ({"spec.nodeName": "pc-7"}, True),
        ({"spec.topologySpreadConstraints": []}, True),
        ({"spec.nodeName": "elsewhere"}, False),
        ({"status": {"phase": "Succeeded"}}, False),
        ({"metadata.deletionTimestamp": "2026-03-02T19:00:00Z"}, False),
        ({"metadata.namespace": "other"}, False),
    ]
    for changes, counts in rows:
        with subtests.test(str(changes)):
            assert bool(warnings([*PODS[:2], changed(PODS[2], changes)])) is counts


def test_node_of_cluster_api_blocks_only_with_a_taint() -> None:
    joined = [
        scheduled_machine("box")
        | {"status": {"nodeRef": {"apiVersion": "v1", "kind": "Node", "name": "box"}}}
    ]
    tainted = [*SERVERS, node("box", LENT)]
    assert warnings(PODS, tainted, joined)
    assert not warnings(PODS, [*SERVERS, node("box")], joined)
    assert not warnings(Case(0, spec={"tolerations": [LENT]}, count=9).pods(), tainted, joined)


def test_taint_of_others_is_not_blamed_on_us() -> None:
    reserved = node("server-3", {"key": "reserved", "effect": "NoSchedule"})
    assert not warnings(PODS, [*SERVERS, reserved])
    (found,) = warnings(PODS, [*NODES, reserved])
    assert "room for 2 of 3 pods while a taint of 5-Spot keeps them off pc-7;" in found.text


def test_borrower_is_named_if_it_selects_closed_nodes() -> None:
    def borrower(selector: dict[str, str]) -> list[Remark]:
        return warnings(Case(0, spec={"tolerations": [LENT], "nodeSelector": selector}).pods(), AT_NIGHT)

    assert not borrower({LENT_LABEL_AND_TAINT: "true"})
    assert not borrower({HOST: "pc-7"})
    (found,) = borrower({"role": "desk"})
    assert "room for 1 of 3 pods while a taint of 5-Spot keeps them off one of pc-7, pc-8;" in found.text


def test_our_deployments_and_examples_are_spared() -> None:
    shipped = [*shipped_objects("controller"), *shipped_objects("providers")]
    templates = [each["spec"]["template"] for each in shipped if each["kind"] == "Deployment"]
    page = (ROOT / "docs/borrowers.md").read_text()
    (hours,) = re.findall(r"^topologySpreadConstraints:\n.*", page, re.MULTILINE)
    for template in (*templates, *Case(0, spec=yaml.safe_load(hours), count=1).pods()):
        pod = changed(template, {"metadata.name": "a", "metadata.namespace": "b"})
        assert not warnings([pod] * 9, AT_NIGHT)
