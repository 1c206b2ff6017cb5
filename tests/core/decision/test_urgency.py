"""The order of waiting machines."""

from typing import Any

import attrs

from fivespot.core.api.common import ObjectReference
from fivespot.core.api.machine_status import Manner, ScheduledMachineStatus, Shutdown
from fivespot.core.decision.observation import MachineView, NodeView, ProviderView
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import OVERRIDE, RECLAIM_REQUESTED
from fivespot.core.reconcile.urgency import Urgency, patience_with, urgency_of
from tests.support import builders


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
    assert [patience_with(machines) for machines in (1, 500, 10_000)] == [5, 5, 100]
