"""The messages of the validator: they name the place, the value and the remedy."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.core.api.admission import problems_of_document
from fivespot.core.api.kinds import KINDS, Kind
from fivespot.core.errors import InvalidSpec
from tests.core.api.models import JSON
from tests.support import builders
from tests.support.builders import ABSENT, changed


def messages(document: Any) -> list[str]:
    return [str(problem) for problem in problems_of_document(document)]


@pytest.mark.parametrize(
    ("field", "value", "words"),
    [
        ("spec.enabled", "false", ["'false'", "true or false, without quotes"]),
        ("spec.priority", 256, ["256", "0 to 255"]),
        ("spec.nodeDrainTimeout", "25h", ["'25h'", "at most 24h"]),
        ("spec.clusterName", ABSENT, ["missing", "name of the Cluster"]),
        ("spec.bootstrapSpec", ABSENT, ["missing", "or set spec.node"]),
        ("spec.schedule.apiVersion", "apps/v1", ["'apps/v1'", "spotschedules.5spot.finos.org/v1alpha1"]),
        ("spec.bootstrapSpec.apiVersion", "v1", ["bootstrap.cluster.x-k8s.io or k0smotron.io"]),
        ("spec.bootstrapSpec.metadata.name", "x", ["'x'", "leave `name` out"]),
        (
            "spec.machineTemplate.labels",
            {"cluster.x-k8s.io/paused": ""},
            ["cluster.x-k8s.io/paused", "no reserved key", "cluster.x-k8s.io/*"],
        ),
        ("spec.killifCommands", [], ["unknown field", "did you mean `killIfCommands`?"]),
        ("spec.xyzzy", 1, ["unknown field", "known here", "clusterName"]),
        ("metadata.name", "Desk 42", ["'Desk 42'", "lower case letters"]),
        ("apiVersion", "5spot.finos.org/v1", ["'5spot.finos.org/v1'", "write 5spot.finos.org/v1beta1"]),
        ("kind", "ScheduleMachine", ["did you mean ScheduledMachine?"]),
    ],
)
def test_message_names_field_value_and_remedy(field: str, value: Any, words: list[str]) -> None:
    (message,) = messages(changed(builders.scheduled_machine(), {field: value}))
    assert message.startswith(f"{field}: ")
    assert [word for word in words if word not in message] == [], message


def test_all_problems_are_reported_in_document_order() -> None:
    document = changed(
        builders.scheduled_machine(),
        {"metadata.name": "X", "spec.clusterName": "-", "spec.priority": -1, "spec.kubeconfigSecretRef": {}},
    )
    assert [problem.field for problem in problems_of_document(document)] == [
        "metadata.name",
        "spec.clusterName",
        "spec.priority",
        "spec.kubeconfigSecretRef.name",
    ]


def test_schedule_problem_has_its_place_in_the_document() -> None:
    (message,) = messages(builders.time_based(timezone="Europe/Lodon"))
    assert message.startswith("spec.timezone: 'Europe/Lodon' is refused: did you mean Europe/London")


def test_huge_value_gives_a_short_message() -> None:
    (message,) = messages(builders.scheduled_machine(killIfCommands=["x"] * 100_000))
    assert len(message) < 300


@pytest.mark.parametrize("value", [None, [], "text", 5, {}, {"apiVersion": 1, "kind": []}, {5: 6}])
def test_value_that_is_no_manifest_is_refused(value: Any) -> None:
    assert len(messages(value)) == 1


@pytest.mark.quick(0)
@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.name)
@given(parts=st.fixed_dictionaries({"metadata": JSON, "spec": JSON}, optional={"status": JSON, "x": JSON}))
def test_random_document_is_refused_with_a_message(kind: Kind, parts: dict[str, Any]) -> None:
    problems = problems_of_document({"apiVersion": kind.api_version, "kind": kind.name, **parts})
    assert problems
    assert all(isinstance(problem, InvalidSpec) and str(problem) for problem in problems)


@pytest.mark.quick(0)
@pytest.mark.parametrize("name", list(builders.scheduled_machine()["spec"]))
@given(value=JSON)
def test_random_field_is_accepted_or_refused_by_name(name: str, value: Any) -> None:
    for problem in problems_of_document(changed(builders.scheduled_machine(), {f"spec.{name}": value})):
        assert problem.field.startswith(f"spec.{name}")


@pytest.mark.parametrize("number", [float("nan"), float("inf"), 10**5000], ids=["nan", "inf", "huge"])
def test_numbers_that_json_lacks_are_refused(number: Any) -> None:
    assert [
        problem.field for problem in problems_of_document(builders.scheduled_machine(priority=number))
    ] == ["spec.priority"]
