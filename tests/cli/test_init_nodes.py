"""`5spot init --nodes` writes machines for the Nodes of names or a selector, and says how they consent."""

import json
from pathlib import Path

import pytest
import yaml

from fivespot.core.names import (
    CAPI_DRAIN_LABEL,
    CLAIMED_BY_ANNOTATION,
    CLOSED_TAINT,
    CONSENT_LABEL,
    LENT_LABEL_AND_TAINT,
    NODE_MACHINE_ANNOTATION,
)
from fivespot.core.texts.object_names import shortened_name
from tests.cli.floors import Floors, on_floors
from tests.cli.init_runs import add_node, codes, of_sheet, printed, refusal, remarks, says, warned
from tests.cli.running import run, written
from tests.support import builders

DESKS = "init --nodes role=desk --timezone UTC"
LONG = f"{'a' * 53}.floor-2.example.com"


@on_floors
def test_each_lendable_node_gets_a_machine(floors: Floors) -> None:
    add_node(floors, "desk-7")
    add_node(floors, LONG)
    add_node(floors, "server", ("role", "server"))
    add_node(floors, "master", ("node-role.kubernetes.io/control-plane", ""))
    add_node(floors, "joined", annotations={NODE_MACHINE_ANNOTATION: "m-1"})
    ended = floors.run(f"{DESKS} --program steam --program java --taint")
    schedule, *machines = printed(ended)
    assert [one["spec"]["node"]["name"] for one in machines] == [LONG, "desk-7"]
    assert machines[1]["metadata"] == {"name": "desk-7", "namespace": "default"}
    assert machines[1]["spec"]["killIfCommands"] == ["steam", "java"]
    assert machines[1]["spec"]["nodeTaints"][0]["key"] == LENT_LABEL_AND_TAINT
    for body in (schedule, *machines):
        floors.add(body["metadata"]["namespace"], body)
    consent = f"kubectl label node {LONG} desk-7 --overwrite {CONSENT_LABEL}=default"
    assert ended.err.endswith(f"\n{consent} --kubeconfig {floors.kubeconfig}\n")
    assert [each.text.split()[6] for each in remarks(ended, "NodeNeverLent")] == ["joined", "master"]
    assert says(ended, "RegisterClosed", f"--register-with-taints={CLOSED_TAINT}")
    assert not [word for word in ("k0s", "SSH", "--reserve") if word in ended.err]


@pytest.mark.quick(0)
@on_floors
def test_consent_names_the_namespace_of_the_machines(floors: Floors) -> None:
    add_node(floors, "desk-7", (CONSENT_LABEL, "tokyo"), annotations={CLAIMED_BY_ANNOTATION: "tokyo/older"})
    consented = floors.run(f"{DESKS} -n tokyo -o json")
    assert {one["metadata"]["namespace"] for one in json.loads(consented.out)["items"]} == {"tokyo"}
    assert "OptNodesIn" not in codes(consented)
    assert says(consented, "NodeRefused", "tokyo/older", "desk-7")
    config = yaml.safe_load(floors.server.kubeconfig())
    config["contexts"][0]["context"]["namespace"] = "delhi"
    floors.kubeconfig.write_text(yaml.safe_dump(config))
    ended = floors.run(DESKS)
    assert {one["metadata"]["namespace"] for one in printed(ended)} == {"delhi"}
    assert ended.err.endswith(f"{CONSENT_LABEL}=delhi --kubeconfig {floors.kubeconfig}\n")
    assert says(ended, "ConsentToOtherNamespace", "desk-7 (tokyo)")


@on_floors
def test_selector_without_a_lendable_node_is_an_error(floors: Floors) -> None:
    nothing = floors.run(DESKS)
    assert (nothing.status, nothing.out, "no Node has the labels role=desk" in nothing.err) == (1, "", True)
    add_node(floors, "master", ("node-role.kubernetes.io/etcd", "true"))
    refused = floors.run(DESKS)
    assert (refused.status, refused.out, "control plane" in refused.err) == (1, "", True)


@pytest.mark.quick(0)
@on_floors
def test_words_are_names_unless_a_node_has_the_label(floors: Floors) -> None:
    add_node(floors, "desk-7", ("gpu", ""), ("row", "a"))
    add_node(floors, "desk-8", ("row", "b"))
    add_node(floors, "gpu")
    add_node(floors, LONG)
    for texts, names, code in (
        (["desk-7"], ["desk-7"], ""),
        ([f"desk-8, {LONG}"], [LONG, "desk-8"], ""),
        (["desk-8", "desk-7,desk-8"], ["desk-7", "desk-8"], ""),
        (["node/gpu\nnode/desk-8\n"], ["desk-8", "gpu"], ""),
        (["desk-8", "row=a"], ["desk-7", "desk-8"], ""),
        (["gpu"], ["desk-7"], "NameReadAsLabel"),
        (["row,role"], ["desk-7", "desk-8"], ""),
        (["row,!gpu"], ["desk-8"], ""),
    ):
        ended = floors.run("init", *(f"--nodes={text}" for text in texts))
        assert [one["spec"]["node"]["name"] for one in printed(ended)[1:]] == names, texts
        assert "".join(each.code for each in remarks(ended, "NameReadAsLabel")) == code
    assert "one selector" in refusal(floors.run("init --nodes row=a --nodes row=b"))


@on_floors
def test_one_misspelt_name_prints_nothing(floors: Floors) -> None:
    add_node(floors, "desk-7")
    add_node(floors, "den.example.com")
    for text, said in {
        "desk-7,dsek-7": "no Node is called dsek-7, or has such a label; did you mean desk-7?",
        "DEN": "did you mean den.example.com?",
        "xyz": "there are delhi-desk-1",
        "desk-7,role": "no Node is called role; as a label",
    }.items():
        ended = floors.run("init --nodes", text)
        assert (ended.status, ended.out, said in ended.err) == (1, "", True), ended


@pytest.mark.quick(0)
@on_floors
def test_rejoin_replaces_only_that_of_the_pattern(floors: Floors) -> None:
    add_node(floors, "desk-7")
    assert "reclaim" not in printed(floors.run(DESKS))[1]["spec"]
    schedule, machine = printed(floors.run(f"{DESKS} --rejoin next-window"))
    assert machine["spec"]["reclaim"] == {"rejoin": "NextWindow"}
    machine["spec"]["reclaim"]["onUnlock"] = True
    like = written(floors.kubeconfig.parent, schedule, machine)
    _, copy = printed(floors.run("init --nodes desk-7 --rejoin 2h --like", str(like)))
    assert copy["spec"]["reclaim"] == {"onUnlock": True, "rejoinAfter": "2h"}
    sheet = like.with_name("hosts.csv")
    sheet.write_text("name,address\ndesk-1,192.0.2.1\n")
    _, row = printed(run("init", sheet, "--cluster", "night", "--rejoin", "90m"))
    assert row["spec"]["reclaim"] == {"rejoinAfter": "90m"}


@on_floors
def test_owner_options_add_to_the_pattern(floors: Floors) -> None:
    add_node(floors, "desk-7")
    ended = floors.run(f"{DESKS} --program steam --away-for 1h30m")
    schedule, machine = printed(ended)
    assert machine["spec"]["reclaim"] == {"awayFor": "90m"}
    assert says(ended, "AwayWithoutTrigger", "--on-unlock")
    assert says(ended, "OptNodesIn", "at once")
    floors.add("default", {**machine, "metadata": {"name": "accepted"}})
    machine["spec"]["reclaim"]["rejoin"] = "NextWindow"
    like = written(floors.kubeconfig.parent, schedule, machine)
    ended = floors.run("init --nodes desk-7 --overwrite --on-unlock --keep-awake --like", str(like))
    added = {"onUnlock": True, "keepAwake": True}
    assert printed(ended)[1]["spec"]["reclaim"] == {**machine["spec"]["reclaim"], **added}
    assert not [word for word in ("reclaim release", "--on-unlock") if word in ended.err]
    ended = floors.run(f"{DESKS} --overwrite --on-load 1.5 --away-for 10m")
    assert printed(ended)[1]["spec"]["reclaim"] == {"onLoad": "1.5", "awayFor": "10m", "ownerFirst": True}
    ended = floors.run(f"{DESKS} --overwrite --on-unlock --owner-first")
    assert printed(ended)[1]["spec"]["reclaim"] == {"onUnlock": True, "ownerFirst": True}
    assert "--owner-first" not in ended.err
    ended = floors.run(f"{DESKS} --overwrite --on-unlock --wake-up")
    assert "ownerFirst" not in ended.out + ended.err
    assert printed(ended)[1]["spec"]["reclaim"] == {**added, "wakeUp": True}
    assert says(ended, "InstallAgent", "take no pods")
    assert says(ended, "OptNodesIn", "at once")
    sheet = like.with_name("hosts.csv")
    sheet.write_text("name,address\ndesk-1,192.0.2.1\n")
    ended = run("init", sheet, "--cluster", "night", "--on-unlock", "--keep-awake", "--rejoin", "1h30m")
    assert printed(ended)[1]["spec"]["reclaim"] == {"rejoinAfter": "90m", **added}


@on_floors
def test_only_a_wait_for_the_owner_drains_at_once(floors: Floors) -> None:
    add_node(floors, "desk-7")
    for flags, is_at_once in {
        "": False,
        "--program=steam": False,
        "--program=steam --away-for=10m": True,
        "--on-unlock": True,
    }.items():
        for ended in (
            floors.run(f"{DESKS} {flags}"),
            of_sheet(floors.kubeconfig.parent, "node\ndesk-7\n", *flags.split()),
        ):
            assert ("at once" in ended.remark("OptNodesIn").remedy) == is_at_once, flags


@on_floors
def test_windows_and_wsl_nodes_get_a_warning(floors: Floors) -> None:
    add_node(floors, "labelled", ("kubernetes.io/os", "windows"))
    for name, info in {
        "reported": {"operatingSystem": "windows"},
        "inside": {"operatingSystem": "linux", "kernelVersion": "4.19.104-microsoft-standard"},
        "plain": {"operatingSystem": "linux", "kernelVersion": "6.12.48+deb13-amd64"},
    }.items():
        add_node(floors, name)
        floors.server.world.store.get("nodes", ("", name))["status"] = {"nodeInfo": info}
    ended = floors.run(DESKS, "--on-unlock")
    assert warned(ended) == ["NodeRunsWindows", "NodeRunsInWsl"]
    assert ended.remark("NodeRunsWindows").text.endswith(": labelled, reported")
    assert ended.remark("NodeRunsInWsl").text.endswith(": inside")
    assert not warned(floors.run("init --nodes plain --on-unlock"))


@on_floors
def test_first_drain_names_the_pods_that_it_evicts(floors: Floors) -> None:
    add_node(floors, "desk-7", (CONSENT_LABEL, "default"))
    add_node(floors, "desk-8")
    for name, node, owner, labels in (
        ("bare", "desk-7", "", {}),
        ("shop", "desk-7", "ReplicaSet", {}),
        ("cni", "desk-7", "DaemonSet", {}),
        ("upgrade", "desk-7", "Job", {CAPI_DRAIN_LABEL: "skip"}),
        ("far", "tokyo-desk-1", "", {}),
    ):
        owners = [{"apiVersion": "apps/v1", "kind": owner, "name": "o", "uid": "u", "controller": True}]
        metadata = {"name": name, "labels": labels, "ownerReferences": owners if owner else []}
        spec = {"nodeName": node, "containers": [{"name": "c", "image": "i"}]}
        floors.server.create("v1", "pods", {"metadata": metadata, "spec": spec}, "default")
    ended = floors.run(DESKS)
    assert ended.remark("PodsToEvict").message.endswith(
        "from desk-7: default/bare, default/shop; no controller replaces default/bare"
    )
    assert ended.remark("ConsentGiven").text.endswith(": desk-7")
    floors.server.authorizer = lambda _, asked: asked.resource != "pods"
    assert [each.subject for each in remarks(floors.run(DESKS), "PodsUnread")] == ["desk-7", "desk-8"]


@on_floors
def test_like_copies_all_but_the_node_and_its_state(floors: Floors) -> None:
    add_node(floors, "desk-7")
    folder = floors.kubeconfig.parent
    schedule, machine = printed(floors.run(f"{DESKS} -n tokyo --program steam"))
    machine["metadata"]["labels"] = {"room": "12", "team": "rates"}
    like = written(folder, schedule, {**machine, "spec": {**machine["spec"], "killSwitch": True}})
    add_node(floors, "desk-8", ("row", "b"))
    _, copy = printed(floors.run("init --nodes row=b --like", str(like)))
    assert copy["metadata"] == {"name": "desk-8", "namespace": "tokyo", "labels": {"team": "rates"}}
    assert copy["spec"] == {**machine["spec"], "node": {"name": "desk-8"}}
    assert "remove --cluster" in run("init", like, "--like", like, "--cluster=night").err
    joining = written(folder, builders.scheduled_machine("desk-1"))
    assert "desk-1 has no spec.node" in floors.run("init --nodes row=b --like", str(joining)).err


@on_floors
def test_like_drops_the_defaults_of_an_export(floors: Floors) -> None:
    add_node(floors, "desk-7")
    schedule, machine = printed(floors.run(DESKS))
    exported = {**machine, "spec": {**machine["spec"], "killSwitch": False, "enabled": True}}
    ended = floors.run(
        "init --nodes desk-7 --like", str(written(floors.kubeconfig.parent, schedule, exported))
    )
    assert printed(ended)[1]["spec"] == machine["spec"]
    assert not remarks(ended, "HostMetadataNotCopied", "StateNotCopied")


@on_floors
def test_label_is_copied_from_the_nodes(floors: Floors) -> None:
    add_node(floors, "desk-7", ("example.com/Room", "a101"))
    add_node(floors, "desk-8")
    _, first, second = printed(ended := floors.run(DESKS, "--label", "example.com/Room"))
    assert (first["metadata"]["labels"], "labels" in second["metadata"]) == (
        {"example.com/Room": "a101"},
        False,
    )
    assert ended.remark("NodesLackLabel").text.endswith(": desk-8")
    wrong = floors.run(DESKS, "--label", "room")
    assert (wrong.status, wrong.out, "the Nodes have example.com/Room, role" in wrong.err) == (1, "", True)


def test_options_of_the_other_source_are_refused(tmp_path: Path, subtests: pytest.Subtests) -> None:
    sheet = tmp_path / "hosts.csv"
    sheet.write_text("name,address,room\ndesk-1,10.0.0.1,\n")
    for line, said in {
        "": "give SHEET or --nodes",
        "SHEET --nodes a=b": "not both",
        "--nodes=": "'--nodes'",
        "--nodes a=(": "'--nodes'",
        "--nodes desk-7 desk-8 desk-9": "put commas between the names: --nodes desk-7,desk-8",
        "SHEET --cluster c --schedule A_b": "'--schedule'",
        "--nodes a,,b": "'--nodes'",
        "--nodes a --rejoin tomorrow": "'--rejoin': 'tomorrow': write next-window",
        "--nodes a --rejoin 25h": "at most 24h",
        "--nodes a --away-for 10m": "--away-for needs the node agent",
        "--nodes a --keep-awake": "add --program NAME or --on-unlock",
        "--nodes a --on-load 500m": "--on-load needs --away-for",
        "--nodes a --on-load 50% --away-for 1m": "'--on-load': '50%': write a number of cores",
        "SHEET --cluster c --on-load 1": "--on-load does not work with Cluster API",
        "--nodes a --owner-first": "--owner-first needs the node agent",
        "--nodes a --wake-up": "--wake-up needs the node agent",
        "SHEET --cluster c --on-unlock --wake-up": "--wake-up does not work with Cluster API",
        "SHEET --cluster c --keep-awake": "add the column programs or --on-unlock",
        "SHEET --cluster c --on-unlock --away-for 10m": "--away-for does not work with Cluster API",
        "--nodes a --on-unlock --away-for 10": "'--away-for': '10': write a duration",
        "--nodes a --on-unlock --away-for 2d": "at most 24h",
        "--nodes a --on-unlock --away-for 1.5s": "whole seconds",
        "--nodes a=b --program=": "'--program'",
        "--nodes a=b --cluster c": "--cluster does not work with --nodes",
        "--nodes a=b --column a=b": "--column does not work with --nodes",
        "--nodes a=b --ignore a": "--ignore does not work with --nodes",
        "--nodes a=b --timezone GMT": "summer time",
        "SHEET --column node=name --reserve-disk 1Gi": "--reserve-disk does not work with plain Nodes",
        "--nodes a=b --k0s-version v1.2.3+k0s.0": "--k0s-version does not work with --nodes",
        "--nodes a=b --reserve-memory 1Gi": "--reserve-memory does not work with --nodes",
        "--nodes a=b --reserve-disk 1Gi": "--reserve-disk does not work with --nodes",
        "SHEET --cluster c --program steam": "--program does not work with Cluster API",
        "SHEET --cluster c --column place=room": "'--column': 'room': no such column has a value",
        "SHEET --cluster c --label room": "'--label': 'room': no such column has a value",
    }.items():
        with subtests.test(line):
            ended = run("init", *(sheet if word == "SHEET" else word for word in line.split()))
            assert (ended.status, ended.out) == (2, "")
            assert said in ended.err


def test_long_node_names_get_distinct_machine_names() -> None:
    names = {shortened_name(f"{'a' * 63}.{last}") for last in "bc"}
    assert [len(name) for name in names] == [63, 63]
    assert shortened_name("a" * 63) == "a" * 63
