"""The order of waiting machines."""

from typing import Any

import attrs

from fivespot.core.api.common import ObjectReference
from fivespot.core.api.machine_status import Manner, ScheduledMachineStatus, Shutdown
from fivespot.core.decision.observation import FoundTaint, MachineView, NodeView, ProviderView
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL, OVERRIDE, RECLAIM_REQUESTED
from fivespot.core.reconcile.urgency import Urgency, sync_timeout, urgency_of
from tests.support import builders
from tests.support.desks import plain_desk


def _machine(**spec: Any) -> MachineView:
    body = builders.scheduled_machine(**spec)
    return read_machine({**body, "metadata": {**body["metadata"], "namespace": "ns", "uid": "u"}})


def test_killed_machine_is_urgent_until_its_capi_machine_goes() -> None:
    leaving = ScheduledMachineStatus(shutdown=Shutdown(manner=Manner.NOW))
    machine = attrs.evolve(_machine(killSwitch=True), status=leaving)
    assert urgency_of(machine) is Urgency.NOW
    assert urgency_of(machine, released=True) is Urgency.REMOVAL


def test_new_machine_that_only_lacks_its_report_waits_for_the_others_unless_it_is_killed() -> None:
    machine = _machine()
    assert urgency_of(machine) is Urgency.CHANGE
    assert urgency_of(machine, created=True) is Urgency.ROUTINE
    assert urgency_of(_machine(killSwitch=True), created=True) is Urgency.NOW


def test_removal_is_preferred_as_soon_as_it_is_due() -> None:
    machine, closed = _machine(), ProviderView(status={"active": False})
    off = attrs.evolve(machine, metadata=attrs.evolve(machine.metadata, annotations={OVERRIDE: "off"}))
    assert urgency_of(machine, provider=closed) is Urgency.CHANGE
    assert urgency_of(machine, provider=closed, created=True) is Urgency.REMOVAL
    assert urgency_of(_machine(enabled=False), created=True) is Urgency.REMOVAL
    assert urgency_of(off, created=True) is Urgency.REMOVAL


def test_reclaim_request_is_urgent_if_the_machine_exists() -> None:
    machine = _machine(reclaim={})
    node = NodeView(name="desk", uid="n", annotations={RECLAIM_REQUESTED: "true"})
    assert urgency_of(machine, node) is Urgency.CHANGE
    assert urgency_of(machine, node, created=True) is Urgency.NOW
    machine = attrs.evolve(machine, status=ScheduledMachineStatus(machine_ref=ObjectReference(name="desk")))
    assert urgency_of(machine, node) is Urgency.NOW


def test_large_fleet_waits_longer_for_its_first_lists() -> None:
    assert [sync_timeout(machines) for machines in (1, 500, 10_000)] == [5, 5, 100]


def test_request_on_a_lent_plain_node_is_urgent_without_status() -> None:
    machine = read_machine(builders.changed(plain_desk("desk-7", reclaim={}), {"metadata.namespace": "ns"}))
    node = NodeView(
        name="pc-7", uid="u", labels={CONSENT_LABEL: "ns"}, annotations={RECLAIM_REQUESTED: "true"}
    )
    closed = attrs.evolve(node, taints=(FoundTaint(key=CLOSED_TAINT, effect="NoSchedule"),))
    found = [urgency_of(machine, each) for each in (node, closed, attrs.evolve(node, labels={}))]
    assert found == [Urgency.NOW, Urgency.CHANGE, Urgency.CHANGE]
