"""A real API server with the committed CRDs gives the answers in the parity table."""

import pytest
import yaml

from tests.support.parity.row import Row
from tests.support.parity.server import CRDS, Answer, Server, server
from tests.support.parity.table import ROWS

__all__ = ["server"]  # a fixture


def test_crds_are_structural_and_their_names_are_accepted(server: Server) -> None:
    """If a schema is not structural, the server adds a condition for that."""
    for path in CRDS:
        conditions = server.conditions(yaml.safe_load(path.read_text()))
        assert conditions == {"NamesAccepted": "True", "Established": "True"}, path


def test_server_agrees_with_the_table(server: Server, subtests: pytest.Subtests) -> None:
    for row in ROWS:
        with subtests.test(row.id):
            answer = server.create(row.document) if row.before is None else _update(server, row)
            assert answer.accepted == (not row.refused_by("server")), answer.message
            if row.refused_at and row.refused_by("server") and answer.fields:
                assert any(_meet(field, row.refused_at) for field in answer.fields), answer.message


def _meet(one: str, other: str) -> bool:
    """Whether one field contains the other.

    In metadata, the server names an outer field where we name an inner one.
    """
    return one.startswith(other) or other.startswith(one)


def _update(server: Server, row: Row) -> Answer:
    stored = server.create(row.stored, dry_run=False)
    assert stored.accepted, stored.message
    try:
        if row.machine_exists:
            stored = server.merge_status(row.stored, {"machineRef": {"name": "desk-042"}})
        new = {**row.document, "metadata": {**stored.document["metadata"], **row.document["metadata"]}}
        return server.replace(new)
    finally:
        server.delete(row.stored)
