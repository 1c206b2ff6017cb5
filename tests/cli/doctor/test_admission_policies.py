"""`5spot doctor` finds each way in which a shipped admission policy refuses nothing."""

from typing import Any

import pytest
import yaml

from fivespot.cli.shared.health.rules.admission import (
    CHILD_CLUSTER_POLICIES,
    GRACE_POLICY,
    MANAGEMENT_CLUSTER_POLICIES,
    check_enforcement,
    partly_installed,
)
from fivespot.core.public.remarks import Level
from tests.cli.running import ROOT
from tests.support.builders import changed

SHIPPED = (*MANAGEMENT_CLUSTER_POLICIES, *CHILD_CLUSTER_POLICIES, GRACE_POLICY)
POLICY, BINDING = "ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"
OBJECTS = {
    (each["kind"], each["metadata"]["name"]): each
    for file in sorted({policy.file for policy in SHIPPED})
    for each in yaml.safe_load_all((ROOT / file).read_text())
}


def warnings(objects: dict[tuple[str, str], Any]) -> list[str]:
    kinds = (
        [each for each in objects.values() if each and each["kind"] == kind] for kind in (POLICY, BINDING)
    )
    return [each.text for each in check_enforcement(SHIPPED, *kinds) if each.level >= Level.WARNING]


def test_every_shipped_policy_is_checked() -> None:
    files = [path for path in (ROOT / "deploy").glob("*/*.yaml") if f"kind: {POLICY}\n" in path.read_text()]
    assert {path.resolve() for path in files} == {(ROOT / each.file).resolve() for each in SHIPPED}
    warns = "5spot-node-stays-closed"
    assert OBJECTS[BINDING, warns]["spec"]["validationActions"] == ["Warn"]
    names = (warns, *(each.name for each in SHIPPED))
    assert set(OBJECTS) == {(kind, name) for name in names for kind in (POLICY, BINDING)}
    assert warnings(OBJECTS) == []


def test_policy_that_was_never_applied_has_no_again() -> None:
    fixes = [each.remedy.partition(";")[0] for each in check_enforcement(SHIPPED, [], [])]
    assert fixes == [f"apply {each.file}" for each in SHIPPED]


def test_policy_that_refuses_nothing_is_one_warning(subtests: pytest.Subtests) -> None:
    for name in (each.name for each in SHIPPED):
        policy, binding = (POLICY, name), (BINDING, name)
        other = next(each.name for each in SHIPPED if each.name != name)
        rows: list[tuple[dict[tuple[str, str], Any], str]] = [
            ({binding: None}, f"it has no {BINDING}"),
            ({policy: None}, "does not exist, but its binding"),
            ({policy: None, binding: None}, "does not exist"),
            ({binding: changed(OBJECTS[binding], {"spec.policyName": other})}, f"names the policy {other}"),
            ({binding: changed(OBJECTS[binding], {"spec.validationActions": ["Warn"]})}, "lacks Deny"),
            ({policy: changed(OBJECTS[policy], {"metadata.name": f"a-{name}"})}, f"names the policy {name}"),
        ]
        for changes, words in rows:
            with subtests.test(f"{name}: {words}"):
                (found,) = warnings(OBJECTS | changes)
                assert name in found
                assert words in found


def test_policy_of_an_earlier_release_is_one_warning() -> None:
    policy = (POLICY, CHILD_CLUSTER_POLICIES[0].name)
    variables = [each for each in OBJECTS[policy]["spec"]["variables"] if "Controller" not in each["name"]]
    (found,) = warnings(OBJECTS | {policy: changed(OBJECTS[policy], {"spec.variables": variables})})
    assert "is outdated: it does not guard 5spot.finos.org/reclaim-hold" in found


def test_one_part_shows_that_a_policy_is_wanted() -> None:
    (policy,) = CHILD_CLUSTER_POLICIES
    assert (
        partly_installed(
            CHILD_CLUSTER_POLICIES, [each for (_, name), each in OBJECTS.items() if name != policy.name]
        )
        == []
    )
    for kind in (POLICY, BINDING):
        assert partly_installed(CHILD_CLUSTER_POLICIES, [OBJECTS[kind, policy.name]]) == [policy]


def test_renamed_policy_and_binding_count() -> None:
    policy, binding = (POLICY, SHIPPED[0].name), (BINDING, SHIPPED[0].name)
    name = f"a-{SHIPPED[0].name}"
    renamed = {
        policy: changed(OBJECTS[policy], {"metadata.name": name}),
        binding: changed(OBJECTS[binding], {"metadata.name": "ours", "spec.policyName": name}),
    }
    assert warnings(OBJECTS | renamed) == []
