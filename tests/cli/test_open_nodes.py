"""`5spot uninstall --open-nodes`: what it removes from Nodes, and what it spares."""

import json
from typing import Any

import pytest

from fivespot.cli.uninstall.rules.node_cleanup import cleanup_notes, cleanup_of
from fivespot.core import names
from tests.cli.floors import Floors, on_floors
from tests.cli.plain_desks import CLOSED, add_desk, controller, plain
from tests.cli.running import one_line
from tests.support.site.site import MACHINES

GPU = {"key": "example.com/gpu", "effect": "NoExecute", "timeAdded": "2026-03-02T19:00:00Z"}
NIGHTS = {"key": "example.com/nights", "value": "only", "effect": "NoSchedule"}
LOOKALIKES = {"not5spot.finos.org/a": "b", "5spot.finos.org": "c", "5spot.finos.org.example.com/d": "e"}


def node(name: str, labels: Any = None, annotations: Any = None, **spec: Any) -> dict[str, Any]:
    metadata = {"name": name, "labels": labels or {}, "annotations": annotations or {}}
    return {"metadata": metadata, "spec": spec}


def left_behind(name: str, namespace: str = "default") -> dict[str, Any]:
    """Return a Node with all that 5-Spot may leave, also keys of a later release, among those of others."""
    labels = {
        names.CONSENT_LABEL: namespace,
        names.LENT_LABEL_AND_TAINT: "true",
        names.EXCLUDE_DISRUPTION: "5spot",
    }
    annotations = {
        names.CLAIMED_BY_ANNOTATION: f"former/{name}",
        names.CORDONED_BY: f"{namespace}/{name}",
        names.RECLAIM_HOLD: "{}",
        names.APPLIED_TAINTS: json.dumps([NIGHTS]),
        "5spot.finos.org/of-a-later-release": "",
    }
    taints = [CLOSED, GPU, NIGHTS, {"key": names.LEAVING_TAINT, "effect": "NoSchedule"}]
    return node(name, labels | LOOKALIKES, annotations | LOOKALIKES, taints=taints, unschedulable=True)


def marks(floors: Floors, name: str) -> tuple[Any, Any, Any]:
    found = floors.server.world.store.get("nodes", ("", name))
    meta, spec = found["metadata"], dict(found["spec"])
    # The server taints each new Node.
    if taints := [each for each in spec.pop("taints") if each["key"] != "node.kubernetes.io/not-ready"]:
        spec["taints"] = taints
    return meta.get("labels") or {}, meta.get("annotations") or {}, spec


@pytest.mark.quick(0)
@on_floors
def test_lent_node_ends_with_nothing_of_ours(floors: Floors) -> None:
    add_desk(floors, "desk-7")
    with controller(floors):
        done = floors.run("uninstall --yes --open-nodes -n default")
    assert (done.status, marks(floors, "desk-7")) == (0, ({}, {}, {})), done.err
    assert one_line(done.out, "default/desk-7").endswith("drained and then opened")
    assert "kubectl taint" not in done.out


@pytest.mark.quick(0)
@on_floors
def test_only_ours_goes_also_without_machines(floors: Floors) -> None:
    others = {
        "of-lab": left_behind("of-lab", "lab"),
        "moved": node("moved", {names.CONSENT_LABEL: "lab"}, {names.CLAIMED_BY_ANNOTATION: "default/moved"}),
        "unknown": node("unknown", taints=[CLOSED]),
    }
    repaired = {names.CONSENT_LABEL: "default", names.EXCLUDE_DISRUPTION: "true"}
    for each in (left_behind("desk-7"), node("repaired", repaired, unschedulable=True), *others.values()):
        floors.server.create("v1", "nodes", each)
    before = [marks(floors, name) for name in others]

    shown = floors.run("uninstall --open-nodes -n default")
    assert (shown.status, floors.server.writes) == (0, [])
    assert "--yes removes from Node desk-7:\n  taint 5spot.finos.org/closed:NoSchedule\n" in shown.out
    assert one_line(shown.out, "Pods may then run on these Nodes at any hour")

    done = floors.run("uninstall --yes --open-nodes -n default")
    assert marks(floors, "desk-7") == (LOOKALIKES, LOOKALIKES, {"taints": [GPU]})
    assert marks(floors, "repaired") == ({names.EXCLUDE_DISRUPTION: "true"}, {}, {"unschedulable": True})
    assert [marks(floors, name) for name in others] == before
    assert one_line(done.out, "kubectl uncordon").endswith("repaired")
    assert one_line(done.out, "Pods may now run on these Nodes at any hour")

    again = floors.run("uninstall --yes --open-nodes -n default -o json")
    assert (again.status, json.loads(again.out)["nodes"]) == (0, [])


@on_floors
def test_node_keeps_its_consent_without_a_controller(floors: Floors) -> None:
    add_desk(floors, "desk-7")
    failed = floors.run("uninstall --yes --open-nodes -n default --timeout 0s")
    assert (failed.status, marks(floors, "desk-7")[0]) == (1, {names.CONSENT_LABEL: "default"})


@on_floors
def test_missing_permissions_are_failures(floors: Floors) -> None:
    for name in ("desk-7", "desk-8"):
        floors.server.create("v1", "nodes", left_behind(name))
    floors.server.authorizer = lambda _, asked: asked.is_document or asked.namespace == "tokyo"
    blind = floors.run("uninstall --yes --open-nodes -n tokyo")
    assert (blind.status, len(floors.server.world.store.items(MACHINES))) == (1, 6)

    floors.server.authorizer = lambda _, asked: asked.is_document or asked.name != "desk-7"
    half = floors.run("uninstall --yes --open-nodes -n default")
    assert (half.status, names.CONSENT_LABEL in marks(floors, "desk-8")[0]) == (1, False)
    assert one_line(half.err, "Node desk-7 is not opened", "patch")


@on_floors
def test_taint_that_arrives_meanwhile_stays(floors: Floors) -> None:
    floors.server.create("v1", "nodes", node("desk-7", {names.CONSENT_LABEL: "default"}, taints=[CLOSED]))
    store, late = floors.server.world.store, [GPU]

    def taint_before_the_first_patch(_: str, asked: Any) -> bool:
        if asked.verb == "patch" and late:
            found = store.get("nodes", ("", "desk-7"))
            store.put("nodes", ("", "desk-7"), found | {"spec": {"taints": [CLOSED, late.pop()]}})
        return True

    floors.server.authorizer = taint_before_the_first_patch
    done = floors.run("uninstall --yes --open-nodes -n default")
    assert (done.status, marks(floors, "desk-7")) == (0, ({}, {}, {"taints": [GPU]}))


def test_nodes_that_are_still_lent_are_spared() -> None:
    desk, stored = left_behind("desk-7"), {"metadata": {"namespace": "default", "name": "desk-7"}}
    machine = plain("desk-7") | stored
    desk["metadata"]["annotations"][names.CLAIMED_BY_ANNOTATION] = "default/desk-7"
    for machines, why in (([machine], "exists again"), ((), "in another cluster")):
        found = cleanup_of(desk, None, machines)
        assert (found.patch, why in found.why_spared) == (None, True)
    remote = plain("desk-7", kubeconfigSecretRef={"name": "lab"}) | stored
    assert cleanup_of(desk, None, [remote, plain("desk-8")], {"default/desk-7"}).patch is not None
    assert "Secret default/lab stay closed" in cleanup_notes([], [remote], done=True)[-1]
    for key, mark in (("annotations", names.NODE_MACHINE_ANNOTATION), ("labels", names.K0SMOTRON_MACHINE)):
        of_cluster_api = node("worker", {names.LENT_LABEL_AND_TAINT: "true"})
        of_cluster_api["metadata"][key][mark] = "worker"
        assert cleanup_of(of_cluster_api, None, ()) is None
