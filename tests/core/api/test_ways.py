"""The spec of the two ways of lending: with the fields of Cluster API, or with `node`."""

import pytest

from fivespot.core.api.admission import problems_of_document
from fivespot.core.api.codec import decode, encode
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from tests.support.builders import Manifest, changed, scheduled_machine
from tests.support.parity.machines import WITH_NODE

WAYS = {"Cluster API": scheduled_machine(), "a Node": changed(scheduled_machine(), WITH_NODE)}


@pytest.mark.parametrize("document", WAYS.values(), ids=WAYS)
def test_encoded_spec_is_valid_and_has_no_field_of_the_other_way(document: Manifest) -> None:
    spec = decode(document["spec"], ScheduledMachineSpec)
    written = encode(spec)
    assert decode(written, ScheduledMachineSpec) == spec
    assert not problems_of_document({**document, "spec": written})
    of_a_way = {"node", "clusterName", "bootstrapSpec", "infrastructureSpec"}
    assert of_a_way & written.keys() == of_a_way & document["spec"].keys()


def test_fields_that_are_missing_are_reported_beside_other_problems() -> None:
    document = changed(scheduled_machine(priority=-1), {**WITH_NODE, "spec.node": None})
    problems = problems_of_document(document)
    assert [problem.field for problem in problems] == [
        "spec.clusterName",
        "spec.bootstrapSpec",
        "spec.infrastructureSpec",
        "spec.priority",
    ]
    assert all("this field is missing" in str(problem) for problem in problems[:3])


def test_field_of_cluster_api_beside_node_is_refused_with_a_remedy() -> None:
    (problem,) = problems_of_document(changed(WAYS["a Node"], {"spec.clusterName": "grid"}))
    assert str(problem).startswith("spec.clusterName: 'grid' is refused: clusterName is for Cluster API")
