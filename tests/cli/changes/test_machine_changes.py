"""What `override` and `reclaim request` change on a machine."""

from fivespot.cli.shared.changes.rules.machine_changes import needs_request, override_patch
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.want.override import Override
from fivespot.core.names import OVERRIDE
from tests.cli.stored_machines import machine

NOON = "2026-03-02T12:00:00Z"
JOINING = {"machineRef": {"name": "desk"}}
JOINED = JOINING | {"nodeRef": {"name": "node"}}


def test_override_changes_only_a_machine_that_differs() -> None:
    on = read_machine(machine(annotations={OVERRIDE: "on"}))
    assert override_patch(on, Override(active=True), None) == (
        {"metadata": {"annotations": {OVERRIDE: "on"}}},
        False,
    )
    assert override_patch(on, None, None) == ({"metadata": {"annotations": {OVERRIDE: None}}}, True)


def test_one_patch_also_restores_the_own_schedule() -> None:
    own = ScheduleReference(api_version="g/v1", kind="Kind", name="own")
    patch, changes = override_patch(read_machine(machine()), None, own)
    assert (patch["spec"], changes) == (
        {"schedule": {"apiVersion": "g/v1", "kind": "Kind", "name": "own"}},
        True,
    )


def test_only_a_lent_machine_needs_a_request() -> None:
    leaving = JOINED | {"reclaim": {"state": "InProgress", "observedAt": NOON}}
    needs = [needs_request(read_machine(machine(status))) for status in (JOINING, JOINED, leaving, None)]
    assert needs == [True, True, False, False]
