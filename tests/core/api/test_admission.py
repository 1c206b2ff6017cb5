"""The validator on every row of the parity table. `tests/live/test_parity.py` compares the API server."""

import pytest

from fivespot.core.api.admission import problems_of_document
from fivespot.core.api.kinds import kind_of
from fivespot.core.errors import InvalidSpec
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from tests.support.parity.row import Row
from tests.support.parity.table import BROKEN, ROWS
from tests.support.sizes import sized


def _refused_fields(row: Row) -> list[str]:
    found = [problem.field for problem in problems_of_document(row.document)]
    return _forbidden_changes(row) if row.before is not None and not found else found


def _forbidden_changes(row: Row) -> list[str]:
    """Return the fields of an update that the transition rules of the CRD refuse."""
    status = {"machineRef": {"name": "desk-042"}} if row.machine_exists else {}
    kind = kind_of(row.document["apiVersion"], row.kind)
    assert kind is not None
    rules = [rule for rule in kind.schema.bounds.rules if rule.transition]
    return [rule.field for rule in rules if not rule.holds(row.document, {**row.stored, "status": status})]


@pytest.mark.quick(0)
def test_validator_refuses_the_fields_of_the_table(subtests: pytest.Subtests) -> None:
    assert len({row.id for row in ROWS}) == len(ROWS) >= 1000
    for row in ROWS[:: sized(3, 1)]:
        with subtests.test(row.id):
            assert _refused_fields(row) == ([row.refused_at] if row.refused_by("ours") else [])


@pytest.mark.quick(0)
def test_provider_controller_refuses_what_the_validator_refuses(subtests: pytest.Subtests) -> None:
    """A server with another CRD may have stored the spec."""
    for kind in PROVIDER_KIND_BY_NAME:
        assert sum(row.kind == kind for row in BROKEN) >= 12
    for row in BROKEN:
        with subtests.test(row.id), pytest.raises(InvalidSpec) as refused:
            PROVIDER_KIND_BY_NAME[row.kind].read(row.document["spec"])
        assert refused.value.remedy, row.id
