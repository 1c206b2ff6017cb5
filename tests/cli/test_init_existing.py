"""`5spot init --nodes | kubectl apply -f -` changes nothing that the cluster has."""

import json
from pathlib import Path

import pytest

from fivespot.cli.init.rules.existing import full_spec
from fivespot.cli.shared.fleets.rules.apply_patch import with_last_applied
from fivespot.core.names import CLAIMED_BY_ANNOTATION, CONSENT_LABEL, LAST_APPLIED, ONLY_ANNOTATION
from tests.cli.floors import Floors, on_floors, provider, reference
from tests.cli.init_runs import (
    HOURS,
    add_node,
    apply,
    beside,
    codes,
    live,
    names,
    printed,
    refusal,
    says,
    warned,
)
from tests.cli.running import one_line, run, written
from tests.support.builders import changed
from tests.support.command_server import command_server
from tests.support.desks import nights, plain_desk
from tests.support.faultyapi.faults import Answer

INIT = "init --nodes desk-7 --program steam --taint --rejoin next-window"


@pytest.mark.quick(0)
@on_floors
def test_second_run_prints_only_what_changes_nothing(floors: Floors) -> None:
    add_node(floors, "desk-7")
    first = floors.run(INIT)
    apply(floors, first)
    machine = live(floors, "desk-7")
    machine["metadata"]["annotations"]["set-by"] = "hand"
    machine["metadata"]["labels"] = {"set-by": "hand"}
    machine["spec"] |= {"priority": 50, "enabled": True}
    again = floors.run(INIT)
    assert (printed(again), "ObjectLeftOut" in codes(again)) == (printed(first), False)
    assert again.err.endswith(f"{CONSENT_LABEL}=default --kubeconfig {floors.kubeconfig}\n")
    recorded = json.dumps({"metadata": {field: {"set-by": "hand"} for field in ("labels", "annotations")}})
    for part, key, value, said in (
        ("spec", "killIfCommands", ["java"], "differs in spec.killIfCommands; to change it: kubectl edit"),
        ("spec", "killSwitch", True, "spec.killSwitch"),
        ("spec", "node", {"name": "other"}, "exists for another host"),
        (
            "metadata",
            "annotations",
            {"set-by": "hand", LAST_APPLIED: recorded},
            "annotations, metadata.labels",
        ),
        ("metadata", "deletionTimestamp", "2026-03-02T00:00:00Z", "is being deleted"),
    ):
        before, machine[part] = machine[part], {**machine[part], key: value}
        ended = floors.run(INIT)
        assert "nothing to add" in refusal(ended), key
        assert says(ended, "ObjectLeftOut", "default/desk-7", said)
        assert floors.run(INIT, "--overwrite").out == first.out
        machine[part] = before


@on_floors
def test_new_machine_follows_the_stored_schedule(floors: Floors) -> None:
    add_node(floors, "desk-7")
    floors.add("default", nights(name=HOURS, timezone="US/Eastern"))
    for ended in (floors.run(INIT), floors.run(INIT, "--timezone=America/New_York")):
        schedule, machine = printed(ended)
        assert (schedule["spec"]["timezone"], machine["spec"]["schedule"]["name"]) == ("US/Eastern", HOURS)
        assert says(ended, "StoredScheduleFollowed", "US/Eastern")
    assert names(floors.run(INIT, "-n", "tokyo")) == [HOURS, "desk-7"]
    schedule, machine = printed(floors.run(INIT, "--timezone=Asia/Tokyo"))
    assert schedule["metadata"]["name"] == machine["spec"]["schedule"]["name"] == f"{HOURS}-asia-tokyo"
    floors.add("default", plain_desk("desk-7", "desk-7"))
    nothing = floors.run(INIT)
    assert (nothing.status, nothing.out, warned(nothing)) == (1, "", ["ObjectLeftOut"])
    assert nothing.err.startswith("Error: nothing to add")


@on_floors
def test_node_of_another_machine_is_left_out(floors: Floors) -> None:
    remote = {"kubeconfigSecretRef": {"name": "far"}}
    for node, namespace, consent, spec in (
        ("renamed", "default", "default", {}),
        ("foreign", "tokyo", "tokyo", {}),
        ("pending", "tokyo", "", {}),
        ("claimed", "tokyo", "tokyo", remote),
        ("ours", "tokyo", "default", {}),
        ("remote", "default", "default", remote),
    ):
        claim = {CLAIMED_BY_ANNOTATION: "tokyo/of-claimed"} if node == "claimed" else {}
        add_node(floors, node, *([(CONSENT_LABEL, consent)] if consent else []), annotations=claim)
        floors.add(namespace, plain_desk(f"of-{node}", node, **spec))
    ended = floors.run("init --nodes role=desk")
    assert names(ended) == [HOURS, "ours", "remote"]
    assert says(ended, "ObjectLeftOut", "Node foreign", "kubectl edit scheduledmachine of-foreign -n tokyo")
    assert "OptNodesIn" not in codes(ended)
    floors.server.authorizer = lambda _, asked: asked.resource == "nodes" or asked.namespace == "default"
    tenant = floors.run("init --nodes role=desk")
    assert names(tenant) == [HOURS, "ours", "pending", "remote"]
    assert "NamespacesUnlisted" in warned(tenant)


@on_floors
def test_like_replaces_no_member_of_a_composite(floors: Floors) -> None:
    add_node(floors, "desk-7")
    members = [reference("TimeBasedSpotSchedule", name) for name in ("nights", "lunch")]
    either = provider("CompositeSpotSchedule", "either", anyOf=members)
    pattern = plain_desk("desk-1", schedule=reference("CompositeSpotSchedule", "either"))
    like = written(floors.kubeconfig.parent, either, nights(), nights(name="lunch"), pattern)
    line = f"init --nodes desk-7 --like {like}"
    assert "tokyo/nights exists, and differs" in refusal(floors.run(line, "-n", "tokyo"))
    assert sorted(names(floors.run(line))) == ["desk-7", "either", "lunch", "nights"]
    floors.add("default", changed(either, {"spec.anyOf": members[:1]}))
    assert "default/either exists, and differs" in refusal(floors.run(line))


@on_floors
def test_no_schedule_is_made_for_a_machine_that_lacks_it(floors: Floors) -> None:
    add_node(floors, "desk-7")
    floors.add("default", printed(floors.run(INIT))[1])
    assert names(floors.run(INIT)) == [HOURS, "desk-7"]  # the first apply has failed half way
    floors.add("default", plain_desk("desk-1", schedule=reference("TimeBasedSpotSchedule", HOURS)))
    ended = floors.run(INIT)
    assert (ended.status, ended.out) == (1, "")
    assert one_line(ended.err, "default/desk-1", HOURS, "does not exist")


@on_floors
def test_unreadable_objects_are_no_all_clear(floors: Floors) -> None:
    add_node(floors, "desk-7")
    for resource in ("scheduledmachines", "timebasedspotschedules"):
        floors.server.authorizer = lambda _, asked, hidden=resource: asked.resource != hidden
        ended = floors.run(INIT)
        assert (ended.status, ended.out) == (1, "")
        assert resource in ended.err
        assert "--overwrite" in ended.err
        assert names(floors.run(INIT, "--overwrite")) == [HOURS, "desk-7"]


@pytest.mark.quick(0)
@on_floors
def test_crd_that_is_not_served_yet_is_awaited(floors: Floors) -> None:
    add_node(floors, "desk-7")
    floors.add("default", nights(name=HOURS))
    floors.server.faults.add(Answer(404), verb="list", resource="timebasedspotschedules", times=1)
    assert names(floors.run(INIT)) == [HOURS, "desk-7"]


def test_cluster_without_crds_has_nothing_to_harm(tmp_path: Path) -> None:
    kubeconfig = tmp_path / "kubeconfig"
    with command_server(kubeconfig) as server:
        server.create("v1", "nodes", {"metadata": {"name": "desk-7"}})
        assert names(run(*INIT.split(), "--kubeconfig", kubeconfig)) == [HOURS, "desk-7"]


@on_floors
def test_named_schedule_is_followed_without_a_warning(floors: Floors) -> None:
    add_node(floors, "desk-7")
    floors.add("default", nights(name="timetable"))
    floors.add("default", provider("ManualSpotSchedule", "switch", active=True))
    for name, kind in {"timetable": "TimeBasedSpotSchedule", "switch": "ManualSpotSchedule"}.items():
        (machine,) = printed(ended := floors.run(INIT, "--schedule", name))
        assert machine["spec"]["schedule"] == reference(kind, name)
        assert not warned(ended)


@on_floors
def test_overwrite_replaces_machines_and_no_schedule(floors: Floors) -> None:
    add_node(floors, "desk-7")
    timetable = changed(nights(name="timetable"), {"spec.holidays": ["2027-02-08"]})
    floors.add("default", timetable)
    apply(floors, floors.run(INIT, "--schedule=timetable"))
    update = (INIT, "--schedule=timetable", "--program=java", "--overwrite")
    schedule, machine = printed(ended := floors.run(*update))
    assert full_spec(schedule) == full_spec(timetable)
    assert machine["spec"]["killIfCommands"] == ["steam", "java"]
    assert ended.remark("OutputDiffers").text.endswith(" in default/desk-7")
    floors.server.authorizer = lambda _, asked: asked.verb == "get" or asked.resource == "nodes"
    assert printed(floors.run(*update)) == [schedule, machine]


@on_floors
def test_machine_that_differs_is_printed_as_it_is_stored(floors: Floors) -> None:
    for name in ("desk-7", "desk-8", "desk-9"):
        add_node(floors, name)
    sheet = "node,Lend?,Working hours\ndesk-7,yes,9-17\ndesk-8,yes,9-17\n"
    flags = ("--only=Lend?=yes", "--program=java", "--timezone=UTC", "--schedule")
    for text in (sheet, sheet.replace("8,yes", "8,no")):
        apply(floors, first := beside(floors, text, *flags, written(floors.kubeconfig.parent, nights())))
    live(floors, "desk-7")["spec"] |= {"killIfCommands": ["java", "maya"], "killSwitch": True}

    def stored():
        bodies = [live(floors, name) for name in ("desk-7", "desk-8")]
        return [(it["spec"], it["metadata"]["annotations"][ONLY_ANNOTATION]) for it in bodies]

    before = stored()
    apply(floors, ended := floors.run("init --nodes desk-7,desk-8,desk-9"))
    assert sorted(names(ended)) == sorted([*names(first), "desk-9", HOURS])
    assert (stored(), "killSwitch" in ended.out) == (before, False)


@on_floors
def test_stock_schedule_of_an_apply_set_is_no_obstacle(floors: Floors) -> None:
    add_node(floors, "desk-7")
    schedule, _ = printed(floors.run(INIT))
    schedule["metadata"]["labels"] = {"applyset.kubernetes.io/part-of": "fleet"}
    floors.add("default", with_last_applied(schedule))
    assert names(floors.run(INIT)) == [HOURS, "desk-7"]
