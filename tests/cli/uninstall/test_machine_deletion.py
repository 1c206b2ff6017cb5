"""How `uninstall` deletes a machine, and what stays of it."""

from fivespot.cli.uninstall.rules.machine_deletion import (
    finalizer_patch,
    kinds_that_stay,
    node_cleanup_notes,
    propagation,
    what_stays,
)
from fivespot.core.names import AGENT_LABEL, FINALIZER, MEMORY_TAINT, ORPHAN_FINALIZER
from fivespot.core.protocol.keys import KeyLocation, NodeStep, removed_by
from tests.cli.stored_machines import machine

NOON = "2026-03-02T12:00:00Z"
JOINING = {"machineRef": {"name": "desk"}}
JOINED = JOINING | {"nodeRef": {"name": "node"}}


def test_uninstall_does_not_keep_a_leaving_machine() -> None:
    assert propagation(machine()) == "Orphan"
    assert propagation(machine(deletionTimestamp=NOON, finalizers=[FINALIZER])) == "Background"
    assert propagation(machine(deletionTimestamp=NOON, finalizers=[FINALIZER, ORPHAN_FINALIZER])) == "Orphan"


def test_uninstall_removes_only_our_finalizer() -> None:
    patch = finalizer_patch(machine(resourceVersion="7", finalizers=[FINALIZER, ORPHAN_FINALIZER]))
    assert patch == {"metadata": {"resourceVersion": "7", "finalizers": [ORPHAN_FINALIZER]}}
    assert finalizer_patch(machine(finalizers=[ORPHAN_FINALIZER])) is finalizer_patch(machine()) is None


def test_uninstall_names_what_stays() -> None:
    assert what_stays(machine(JOINED)) == "Machine desk with Node node"
    assert what_stays(machine(JOINING)) == "Machine desk"
    assert what_stays(machine()) == "nothing: it is not in a cluster"
    assert what_stays(machine(JOINED, deletionTimestamp=NOON)).startswith("nothing, unless")


def test_uninstall_orphans_only_the_objects_that_stay() -> None:
    edited = machine({"infrastructureRef": {"apiVersion": "example.com/v1", "kind": "Host"}})
    assert [kind for _, kind in kinds_that_stay(edited)] == ["Machine", "K0sWorkerConfig", "Host"]
    assert kinds_that_stay(machine(JOINED, deletionTimestamp=NOON)) == []
    assert kinds_that_stay(machine(JOINED) | {"spec": {"node": {"name": "node"}}}) == []


def test_uninstall_names_the_temporary_marks_of_nodes() -> None:
    marks = {"appliedNodeTaints": [{"key": "gpu"}, {"key": MEMORY_TAINT}], "shutdown": {"cordoned": True}}
    statuses = (JOINED | marks, {"nodeRef": {"name": "calm"}}, JOINING)
    leaving = machine({"nodeRef": {"name": "leaving"}}, namespace="ns", deletionTimestamp=NOON)
    (note,) = node_cleanup_notes([*(machine(each, namespace="ns") for each in statuses), leaving])
    taints, cordon, labels = (line.split()[1:] for line in note.splitlines()[1:])
    assert (taints, cordon) == (["taint", "node", "node", f"{MEMORY_TAINT}-"], ["uncordon", "node"])
    assert labels[:4] == ["label", "node", "node", "calm"]
    assert {*labels[4:]} == {
        f"{key}-" for key in removed_by(NodeStep.LEAVE, KeyLocation.LABEL) if key != AGENT_LABEL
    }
