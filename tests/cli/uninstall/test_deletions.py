"""Which hosts `uninstall` gives back, and which Machines it keeps."""

from typing import Any

import pytest

from fivespot.cli.uninstall.rules.deletions import Deletion, deletion_of, killed_hosts, unless_due_back
from fivespot.core.decision.knowledge import Absent
from fivespot.core.names import FINALIZER, MACHINE_LABEL, ORPHAN_FINALIZER
from tests.cli.stored_machines import machine
from tests.model.observations import UNREADABLE, capi
from tests.support.builders import changed

LENT = machine({"machineRef": {"name": "desk-042"}, "nodeRef": {"name": "node"}}, namespace="ns")
DELETED = {"metadata.deletionTimestamp": "2026-03-02T12:00:00Z", "metadata.finalizers": [FINALIZER]}
ORPHANED = DELETED | {"metadata.finalizers": [FINALIZER, ORPHAN_FINALIZER]}
OWNED = capi()
DISOWNED = capi(ours=False, labels={MACHINE_LABEL: "desk-042"})


def deletion(changes: dict[str, Any], found: Any = OWNED, *, keep: bool = True) -> Deletion:
    return deletion_of(changed(LENT, changes), found, keep=keep)


def test_only_the_option_keeps_a_lent_host() -> None:
    assert (deletion({}).keeps_host, deletion({}, keep=False).returns_host) == (True, True)


def test_host_that_is_due_back_is_not_kept(subtests: pytest.Subtests) -> None:
    for changes in (
        {"spec.killSwitch": True},
        {"status.reclaim": {"state": "InProgress"}},
        {"status.reclaim": {"state": "Held"}},
        {"status.shutdown": {"cause": "Provider"}},
        DELETED,
        ORPHANED | {"spec.killSwitch": True},
    ):
        with subtests.test(str(changes)):
            assert deletion(changes).returns_host
    assert deletion({}, capi(deleting=True)).returns_host


def test_earlier_orphaning_keeps_its_host_without_the_option() -> None:
    assert deletion(ORPHANED, keep=False).keeps_host
    assert deletion(DELETED, DISOWNED, keep=False).keeps_host


def test_kill_switch_of_a_twin_counts_only_in_its_namespace() -> None:
    for namespace, goes_back in (("ns", True), ("lab", False)):
        twin = deletion({"metadata.namespace": namespace, "metadata.name": "twin", "spec.killSwitch": True})
        assert unless_due_back(deletion({}), None, killed_hosts([twin])).returns_host is goes_back


def test_listed_machines_outrank_the_status() -> None:
    assert deletion({"status": None}).has_machine
    assert deletion({}, UNREADABLE).has_machine
    assert not deletion({}, Absent(live=True)).has_machine
    assert not deletion({}, capi(ours=False)).has_machine


def test_machine_with_a_damaged_status_is_deleted() -> None:
    assert deletion({"status.reclaim": "broken"}, keep=False).returns_host
