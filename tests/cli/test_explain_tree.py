"""`5spot explain` on a cluster, and the tree of a composite."""

import json
from pathlib import Path

import attrs
import pytest

from fivespot.core.api.kinds import COMPOSITE, MANUAL, TIME_BASED, crd
from tests.cli.floors import Floors, on_floors, provider, reference
from tests.cli.running import lines, one_line, run, written
from tests.support import builders

NIGHTS = reference(TIME_BASED.name, "nights")


@on_floors
def test_tree_leads_to_a_third_party_provider(floors: Floors) -> None:
    floors.server.install([crd(attrs.evolve(MANUAL, name="Badge", plural="badges", short="b"))])
    ready = {"type": "Ready", "status": "True", "reason": "In", "message": "Ann is [b]in"}
    floors.add("tokyo", provider("Badge", "ann", active=True), {"active": True, "conditions": [ready]})
    floors.add("tokyo", provider(COMPOSITE.name, "away", **{"not": [reference("Badge", "ann")]}))
    members = [NIGHTS, reference(COMPOSITE.name, "away"), reference("Unserved", "x")]
    floors.add("tokyo", provider(COMPOSITE.name, "free", allOf=members))
    floors.add("tokyo", builders.scheduled_machine("desk-7", schedule=reference(COMPOSITE.name, "free")))
    done = floors.run("explain sm/desk-7 -n tokyo --at 2026-03-02T20:00")
    assert [line.partition(":")[0] for line in done.out.split("\n\n")[2].splitlines()] == [
        "  => CompositeSpotSchedule/free (allOf) is inactive",
        "  ├── TimeBasedSpotSchedule/nights is active",
        "  ├── => CompositeSpotSchedule/away (not) is inactive",
        "  │   └── => Badge/ann is active",
        "  └── Unserved/x has no answer",
    ]
    assert one_line(done.out, "=> Badge").endswith(": Ann is [b]in")
    floors.server.authorizer = lambda _, asked: "badges" not in str(asked)
    assert 'grant verb "list" on resource "badges"' in floors.run("explain desk-7 -A").err
    assert floors.run("explain tokyo/desk-1").status == 0


@on_floors
def test_answer_that_was_never_published_does_not_count(floors: Floors) -> None:
    found = json.loads(floors.run("explain tokyo/desk-1 -o json").out)
    assert (found["verdictComputed"], found["tree"]["active"]) == (False, None)


@on_floors
def test_deleted_cluster_is_named_as_the_cause(floors: Floors) -> None:
    floors.add("tokyo", builders.scheduled_machine("desk-7"), {"decidedBy": "ClusterDeleting"})
    assert json.loads(floors.run("explain tokyo/desk-7 -o json").out)["decidedBy"] == "ClusterDeleting"


@on_floors
def test_stored_objects_with_invalid_specs_are_explained(floors: Floors) -> None:
    floors.add("tokyo", provider(TIME_BASED.name, "typo", timezone="Asia/Tokio"))
    floors.add("tokyo", builders.scheduled_machine("desk-7", schedule=reference(TIME_BASED.name, "typo")))
    done = floors.run("explain tokyo/desk-7 --at friday --bootstrap-group other.example.com")
    assert done.out.startswith("tokyo/desk-7 should be down"), done


@pytest.mark.quick(0)
def test_shared_members_and_cycles_are_listed_once(tmp_path: Path) -> None:
    def layer(number: int) -> list[dict[str, str]]:
        return [reference(COMPOSITE.name, f"{name}{number}") for name in "abcd"]

    for last in ([reference(MANUAL.name, "switch")], layer(0)[:1]):
        composites = [
            provider(COMPOSITE.name, member["name"], allOf=layer(number + 1) if number < 7 else last)
            for number in range(8)
            for member in layer(number)
        ]
        machine = builders.scheduled_machine("desk-7", schedule=layer(0)[0])
        done = run(
            "explain",
            "desk-7",
            written(tmp_path, machine, provider(MANUAL.name, "switch", active=True), *composites),
        )
        assert len(lines(done.out, "── ")) == 4 + 6 * 16 + 4, done.err
