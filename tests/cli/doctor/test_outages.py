"""Which provider has stopped, and which Node is out of reach. tests/cli/test_outages.py has the commands."""

import pytest

from fivespot.cli.shared.health.rules.outages import node_outage, stopped_providers, waiting_owners
from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.protocol.request import request_annotations
from fivespot.core.reconcile.access import CONNECTION_KEPT_TEXT
from tests.cli.findings import lease
from tests.support import builders
from tests.support.desks import MONDAY, plain_desk, reclaimed

ALL = "5spot-provider"


@pytest.mark.parametrize(
    ("kind", "running", "stopped", "named"),
    [
        ("TimeBasedSpotSchedule", [], [ALL], [ALL]),
        ("TimeBasedSpotSchedule", [ALL], [f"{ALL}-time-based"], []),
        ("TimeBasedSpotSchedule", [f"{ALL}-time-based-manual"], [ALL], []),
        ("TimeBasedSpotSchedule", [f"{ALL}-manual"], [ALL], [ALL]),
        ("TimeBasedSpotSchedule", [], [f"{ALL}-manual", "other-time-based"], []),
        ("TimeBasedSpotSchedule", [], [], []),
        ("CompositeSpotSchedule", [f"{ALL}-composite"], [f"{ALL}-manual"], [f"{ALL}-manual"]),
        ("CompositeSpotSchedule", [f"{ALL}-time-based-composite"], [ALL], []),
        ("WeatherSchedule", [], [ALL], []),
    ],
)
def test_provider_is_named_if_a_machine_needs_it(kind, running, stopped, named):
    machine = read_machine(builders.scheduled_machine("desk", schedule=builders.reference("nights", kind)))
    leases = [lease(name=it) for it in running] + [lease(holder="", name=it) for it in stopped]
    assert [it.subject for it in stopped_providers(leases, [machine])] == [f"Lease ns/{it}" for it in named]


@pytest.mark.parametrize(
    ("field", "message", "is_out_of_reach"),
    [
        (True, "other words", False),
        (False, CONNECTION_KEPT_TEXT, True),
        (None, CONNECTION_KEPT_TEXT, False),
        (None, "other words", True),
    ],
)
def test_kept_connection_is_read_from_its_field(field, message, is_out_of_reach):
    """Only a status up to stored format 6 lacks the field."""
    lost = {
        "type": "ChildClusterReachable",
        "status": "Unknown",
        "reason": "KubeconfigMissing",
        "message": message,
        "lastTransitionTime": "2026-03-02T12:00:00Z",
    }
    stored = builders.scheduled_machine("desk") | {"status": {"conditions": [lost], "connectionKept": field}}
    assert (node_outage(read_machine(stored)) is not None) is is_out_of_reach


@pytest.mark.parametrize(("day", "waits"), [(1, False), (3, True)])
def test_request_that_a_hold_has_answered_does_not_wait(day, waits):
    machine = read_machine(reclaimed(plain_desk("desk-7")))
    marks = request_annotations("game", MONDAY.replace(day=day))
    node = read_node({"metadata": {"name": "pc-7", "uid": "u", "annotations": marks}})
    assert bool([*waiting_owners([machine], {"pc-7": node})]) is waits
