"""What stays of a machine that `uninstall` deletes."""

from typing import Any

from fivespot.cli.uninstall.rules.deletions import Deletion, deletion_of
from fivespot.cli.uninstall.rules.machine_deletion import (
    finalizer_patch,
    kinds_that_stay,
    node_cleanup_notes,
    what_stays,
)
from fivespot.core.names import AGENT_LABEL, FINALIZER, MEMORY_TAINT, ORPHAN_FINALIZER
from fivespot.core.protocol.keys import KeyLocation, NodeStep, removed_by
from tests.cli.stored_machines import machine
from tests.model.observations import UNREADABLE

NOON = "2026-03-02T12:00:00Z"
JOINING = {"machineRef": {"name": "desk-042"}}
JOINED = JOINING | {"nodeRef": {"name": "node"}}


def kept(stored: dict[str, Any]) -> Deletion:
    return deletion_of(stored, UNREADABLE, keep=True)


def test_uninstall_removes_only_our_finalizer() -> None:
    patch = finalizer_patch(machine(resourceVersion="7", finalizers=[FINALIZER, ORPHAN_FINALIZER]))
    assert patch == {"metadata": {"resourceVersion": "7", "finalizers": [ORPHAN_FINALIZER]}}
    assert finalizer_patch(machine(finalizers=[ORPHAN_FINALIZER])) is finalizer_patch(machine()) is None


def test_uninstall_names_what_stays() -> None:
    assert what_stays(kept(machine(JOINED))) == "Machine desk-042 with Node node"
    assert what_stays(kept(machine(JOINING))) == "Machine desk-042"
    assert what_stays(kept(machine())) == "nothing: it is not in a cluster"
    assert what_stays(kept(machine(JOINED, deletionTimestamp=NOON))).endswith("goes back to its owner")


def test_uninstall_orphans_only_the_objects_that_stay() -> None:
    edited = machine({"infrastructureRef": {"apiVersion": "example.com/v1", "kind": "Host"}})
    assert [kind for _, kind in kinds_that_stay(kept(edited))] == ["Machine", "K0sWorkerConfig", "Host"]
    assert kinds_that_stay(kept(machine(JOINED, deletionTimestamp=NOON))) == []
    assert kinds_that_stay(kept(machine(JOINED) | {"spec": {"node": {"name": "node"}}})) == []


def test_uninstall_names_the_temporary_marks_of_nodes() -> None:
    marks = {
        "appliedNodeTaints": [{"key": "gpu"}, {"key": MEMORY_TAINT}],
        "shutdown": {"cause": "Provider", "cordoned": True},
    }
    machines = (
        machine(JOINED | marks, namespace="ns", deletionTimestamp=NOON, finalizers=[ORPHAN_FINALIZER]),
        machine(JOINING | {"nodeRef": {"name": "calm"}}, namespace="ns"),
        machine(JOINING, namespace="ns"),
        machine(JOINING | {"nodeRef": {"name": "leaving"}}, namespace="ns", deletionTimestamp=NOON),
    )
    (note,) = node_cleanup_notes([*map(kept, machines)])
    taints, cordon, labels = (line.split()[1:] for line in note.splitlines()[1:])
    assert (taints, cordon) == (["taint", "node", "node", f"{MEMORY_TAINT}-"], ["uncordon", "node"])
    assert labels[:4] == ["label", "node", "node", "calm"]
    assert {*labels[4:]} == {
        f"{key}-" for key in removed_by(NodeStep.LEAVE, KeyLocation.LABEL) if key != AGENT_LABEL
    }
