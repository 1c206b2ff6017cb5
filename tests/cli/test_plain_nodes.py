"""`uninstall`, `reclaim`, `override`, `lint` and `migrate` for machines with `spec.node`."""

from pathlib import Path

import pytest
import yaml

from fivespot.core.decision.plain_node.messages import open_command
from fivespot.core.names import CLAIMED_BY_ANNOTATION, CLOSED_TAINT, FINALIZER, RECLAIM_REASON
from tests.cli.floors import HELD, Floors, on_floors
from tests.cli.plain_desks import CLOSED, add_desk, controller, plain
from tests.cli.running import lines, one_line, run, written
from tests.support import builders
from tests.support.command_server import command_server
from tests.support.site.site import MACHINES


def is_closed(floors: Floors, node: str) -> bool:
    return CLOSED in floors.server.world.store.get("nodes", ("", node))["spec"]["taints"]


@pytest.mark.quick(0)
@on_floors
def test_uninstall_closes_nodes_and_names_open_ones(floors: Floors) -> None:
    add_desk(floors, "desk-7")
    add_desk(floors, "desk-8", consent="lab")
    with controller(floors):
        done = floors.run("uninstall --yes -n default")
    assert done.status == 0, done.err
    assert (is_closed(floors, "desk-7"), is_closed(floors, "desk-8")) == (True, False)
    assert floors.annotated(CLAIMED_BY_ANNOTATION, "nodes") == {}
    assert f"for good:\n  {open_command(['desk-7'])}\nThese Nodes are NOT closed" in done.out
    assert (
        f"kubectl taint node desk-8 --overwrite {CLOSED_TAINT}:NoSchedule --field-manager=5spot\n" in done.out
    )
    assert "reset" not in done.out + done.err


@on_floors
def test_uninstall_without_a_controller_fails(floors: Floors) -> None:
    add_desk(floors, "desk-7")
    refused = {"type": "Ready", "status": "False", "reason": "NoConsent"}
    add_desk(floors, "desk-8", {"conditions": [refused]}, consent="lab")
    shown = floors.run("uninstall")
    assert one_line(shown.out, "default/desk-7").endswith("Node desk-7, drained and closed")
    assert one_line(shown.out, "default/desk-8").endswith("Node desk-8, as it is, and maybe open")
    assert (shown.out.endswith(f"  {open_command(['desk-7'])}\n"), floors.server.writes) == (True, [])
    failed = floors.run("uninstall --yes --timeout 0s")
    assert (failed.status, failed.out) == (1, "")
    assert one_line(failed.err, "may still be open: desk-7", "desk-8")
    assert one_line(failed.err, "Only the controller gives them back", "5spot controller run")
    left = floors.server.world.store.items(MACHINES)
    assert [body["metadata"]["finalizers"] for _, body in left] == [[FINALIZER]] * 2


@on_floors
def test_uninstall_spares_the_node_of_another_machine(floors: Floors) -> None:
    metadata = {"name": "desk-7", "annotations": {CLAIMED_BY_ANNOTATION: "lab/desk-7"}}
    floors.server.create("v1", "nodes", {"metadata": metadata, "spec": {"taints": [CLOSED]}})
    floors.add("default", plain("desk-7"))
    done = floors.run("uninstall --yes -n default")
    assert (done.status, lines(done.out, "kubectl taint")) == (0, [])


@on_floors
def test_uninstall_says_if_it_may_not_read_nodes(floors: Floors) -> None:
    floors.add("default", plain("desk-7"))
    floors.server.authorizer = lambda _, asked: asked.is_document or asked.namespace == "default"
    done = floors.run("uninstall --yes -n default")
    assert (done.status, "The Nodes could not be checked" in done.out) == (0, True)


@on_floors
def test_request_goes_to_the_own_cluster(floors: Floors) -> None:
    add_desk(floors, "desk-7")
    child = floors.kubeconfig.with_name("child")
    with command_server(child):
        done = floors.run("reclaim request desk-7 --reason java --child-kubeconfig", str(child))
    assert done.out.endswith("will close its Node: java\n")
    assert floors.annotated(RECLAIM_REASON, "nodes") == {"desk-7": "java"}


@on_floors
def test_commands_speak_of_open_and_closed(floors: Floors) -> None:
    add_desk(floors, "closed", {"phase": "Inactive"})
    add_desk(floors, "held", {"reclaim": {**HELD["reclaim"], "runningPods": ["kube-system/cni"]}})
    refused = {"type": "Ready", "status": "False", "reason": "NoConsent", "message": "no label"}
    add_desk(floors, "alone", {"conditions": [{**refused, "lastTransitionTime": "2026-03-02T19:00:00Z"}]})
    for line, status, said in (
        ("reclaim request closed", 1, "to keep Node closed closed: 5spot override default/closed off"),
        ("reclaim request held", 1, "is reclaimed already: java"),
        ("reclaim request alone", 1, "cannot close its Node: no label"),
        ("reclaim request closed held --yes", 0, "2 with nothing to do"),
        ("reclaim status held -n default", 0, "may still run on the closed Node: kube-system/cni"),
        ("override held on", 0, "Another rule keeps it closed now"),
        ("override closed on", 0, "is kept open until"),
        ("override closed off", 0, "is kept closed until"),
        ("reclaim release held", 0, "its Node opens when its schedule is active\n"),
    ):
        ended = floors.run(line)
        text = ended.out + ended.err
        assert (ended.status, said in text) == (status, True), text
        assert not [word for word in ("reset", "its cluster", "it out of") if word in text], text
    assert floors.annotated(RECLAIM_REASON, "nodes") == {}


def test_lint_has_only_notes_on_the_kubelet(tmp_path: Path) -> None:
    reclaim = {"requireAgent": True, "ownerFirst": False}
    careful = plain("desk-7", killIfCommands=["steam"], reclaim=reclaim)
    done = run("lint", "--strict", written(tmp_path, builders.time_based(), careful, plain("desk-8")))
    assert (done.status, len(lines(done.out, "desk-7")), lines(done.out, "desk-8")) == (0, 2, [])
    assert CLOSED_TAINT in one_line(done.out, "note", "spec.reclaim.requireAgent")
    assert "ownerFirst" in one_line(done.out, "note", "spec.node: unless the kubelet reserves")
    assert "bootstrap" not in done.out


def test_lint_finds_two_machines_of_one_node(tmp_path: Path) -> None:
    elsewhere = plain("far", "desk-7", kubeconfigSecretRef={"name": "child"})
    fleet = (
        plain("desk-7"),
        plain("again", "desk-7"),
        elsewhere,
        builders.changed(elsewhere, {"metadata.namespace": "lab"}),
        plain("both", clusterName="grid"),
    )
    done = run("lint", written(tmp_path, builders.time_based(), *fleet))
    assert len(lines(done.out, "warning", "spec.node.name", "names the same Node")) == 2
    assert "remove one of them" in one_line(done.out, "error", "spec.clusterName")


def test_migrate_keeps_a_machine_with_a_node(tmp_path: Path) -> None:
    assert yaml.safe_load(run("migrate", written(tmp_path, plain("desk-7"))).out) == plain("desk-7")
