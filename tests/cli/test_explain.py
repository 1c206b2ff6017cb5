"""`5spot explain` shows why a machine is up or down."""

import json
from pathlib import Path

import pytest

from tests.cli.running import EXAMPLES, one_line, run, written
from tests.support import builders

DUMP = Path(__file__).with_name("dump.yaml")


def explained(machine: str, path: Path, *arguments: str) -> str:
    """Return the output of `5spot explain`."""
    done = run("explain", machine, "-f", path, *arguments)
    assert done.status == 0, done.err
    return done.out


def test_explain_shows_answer_since_and_next_change() -> None:
    done = run("explain", "sm/desk-7", "-f", str(EXAMPLES), "--at", "2026-03-02T22:00:00Z")
    assert (done.status, done.err) == (0, "")
    told = done.out
    assert told.splitlines()[0] == "floor-2/desk-7 should be up: TimeBasedSpotSchedule/out-of-hours is active"
    assert one_line(told, "  provider  ").endswith(
        "TimeBasedSpotSchedule/out-of-hours: Active, computed for this instant"
    )
    assert one_line(told, "since 2026-03-02T18:30:00Z (Mon 2026-03-02 18:30:00 +00:00), 3h30m ago")
    assert one_line(told, "  next  ").endswith(
        "down 2026-03-03T06:30:00Z (Tue 2026-03-03 06:30:00 +00:00), in 8h30m"
    )
    assert one_line(told, "  controller  ").endswith(
        "to be created: K0sWorkerConfig desk-7, RemoteMachine desk-7, Machine desk-7"
    )
    assert one_line(told, "  phase  ").endswith("unknown: it has no status")


def test_explain_marks_the_rule_that_decides() -> None:
    told = explained("sm/floor-2/desk-7", EXAMPLES, "--at", "2026-03-02T12:00:00Z")
    steps = told[told.index("The first of these") :].splitlines()[1:]
    assert [line[4:22].strip().split()[0] for line in steps] == [
        *("Deleted", "KillSwitch", "Reclaim", "Disabled", "ClusterDeleting", "Override", "Provider"),
    ]
    assert [line.startswith("  =>") for line in steps] == [False] * 6 + [True]


@pytest.mark.parametrize(
    ("name", "first", "then"),
    [
        ("desk-11", "should be up: TimeBasedSpotSchedule/nights is active", "down 2026-11-30T13:02:00Z"),
        ("desk-21", "should be down: TimeBasedSpotSchedule/nights is inactive", "up 2026-11-30T13:02:00Z"),
        ("desk-31", "should be up: TimeBasedSpotSchedule/nights does not exist",
            "when TimeBasedSpotSchedule/nights can be read again"),
        ("desk-41", "should be down: kept out of the cluster after a reclaim: process-match: java",
            "released with: 5spot reclaim release sm/desk-41 -n floor-4"),
        ("desk-42", "should be down: spec.enabled is false", "when spec.enabled is set to true"),
        ("desk-43", "should be down: spec.killSwitch is true", "when spec.killSwitch is set to false"),
    ],
)  # fmt: skip
def test_explain_uses_the_stored_status_of_a_dump(name: str, first: str, then: str) -> None:
    told = explained(f"sm/{name}", DUMP)
    assert first in told.splitlines()[0]
    assert then in one_line(told, "  next  ")


def test_explain_shows_deadlines_and_blocked_pods_of_a_removal() -> None:
    told = explained("sm/desk-21", DUMP)
    assert one_line(told, "  phase  ").endswith("ShuttingDown, according to its status")
    assert one_line(told, "  removal  ", "Graceful, since 2026-11-30T11:02:55Z")
    assert one_line(told, "drains until 2026-11-30T11:07:55Z")
    assert one_line(told, "  1 pod left")
    assert one_line(told, "  protected: floor-2/db-0: The disruption budget db")
    assert one_line(told, "  controller  ", "draining Node desk-21")


def test_explain_shows_the_last_answer_that_counts() -> None:
    told = explained("sm/desk-31", DUMP)
    assert "Unresolved(ProviderNotFound)" in one_line(told, "  provider  ")
    assert one_line(told, "  last answer  ").endswith(
        "active, from TimeBasedSpotSchedule/nights; it counts now"
    )


def test_explain_shows_reason_and_release_of_a_reclaim() -> None:
    told = explained("sm/desk-41", DUMP)
    assert one_line(told, "  reclaim  ").endswith("kept out of the cluster: process-match: java")
    assert "5spot.finos.org/reclaim-release=" in one_line(told, "  controller  ")


def test_explain_computes_answers_only_for_an_instant() -> None:
    stored = json.loads(explained("sm/desk-21", DUMP, "-o", "json"))
    assert (stored["up"], stored["verdict"], stored["verdictComputed"]) == (False, "Inactive", False)
    assert (stored["verdictSince"], stored["nextTransition"]) == (
        "2026-11-30T11:02:55Z",
        "2026-11-30T13:02:00Z",
    )
    later = json.loads(explained("sm/desk-21", DUMP, "-o", "json", "--at", "2026-11-30T13:30:00Z"))
    assert (later["up"], later["verdict"], later["verdictComputed"]) == (True, "Active", True)
    assert (later["verdictSince"], later["until"]) == ("2026-11-30T13:02:00Z", "2026-11-30T14:02:00Z")


def test_explain_uses_a_stored_condition_that_is_not_ready(tmp_path: Path) -> None:
    nights = builders.time_based()
    nights["status"] = {
        "active": True,
        "conditions": [{"type": "Ready", "status": "False", "reason": "InvalidSpec", "message": "bad hours"}],
    }
    told = explained("sm/desk-1", written(tmp_path, builders.scheduled_machine("desk-1"), nights))
    assert (
        "Unresolved(ProviderNotReady): TimeBasedSpotSchedule/nights is not Ready: InvalidSpec bad hours"
        in told
    )


def test_explain_prints_rules_and_removal_as_json() -> None:
    found = json.loads(explained("sm/floor-2/desk-21", DUMP, "-o", "json"))
    assert found["machine"] == "floor-2/desk-21"
    assert [step["step"] for step in found["chain"] if step["decides"]] == ["Provider"]
    assert found["shutdown"]["remainingPods"] == 1
    assert (found["held"], found["heldFrom"], found["phase"]) == (
        False,
        "TimeBasedSpotSchedule/nights",
        "ShuttingDown",
    )
    assert found["reclaim"] is None


def test_explain_refuses_a_name_in_two_namespaces(tmp_path: Path) -> None:
    one, other = builders.scheduled_machine("desk-1"), builders.scheduled_machine("desk-1")
    other["metadata"]["namespace"] = "lab"
    path = written(tmp_path, one, other)
    done = run("explain", "sm/desk-1", "-f", path)
    assert done.status == 2
    assert done.err.splitlines()[-1].endswith("several namespaces; say which: default/desk-1, lab/desk-1")
    assert explained("sm/lab/desk-1", path).startswith("lab/desk-1 should be ")


def test_explain_reads_several_files_and_any_time_zone() -> None:
    done = run(
        "explain", "desk-7", "-f", EXAMPLES / "lab.yaml", "-f", EXAMPLES / "trading-floor.yaml",
        "--at", "2026-03-02T22:00:00Z", "--display-tz", "Asia/Tokyo",
    )  # fmt: skip
    assert done.status == 0
    assert "Tue 2026-03-03 07:00:00 +09:00, Asia/Tokyo" in done.out


def test_explain_shows_how_the_agent_finds_each_program(tmp_path: Path) -> None:
    path = tmp_path / "fleet.json"
    machine = builders.scheduled_machine(killIfCommands=["java", "argv:blender"], reclaim={"onUnlock": True})
    path.write_text(
        json.dumps({"kind": "List", "apiVersion": "v1", "items": [machine, builders.time_based()]})
    )
    told = explained("sm/desk-042", path)
    assert 'node agent  "java" matches programs of this name\n' in told
    assert '"argv:blender" is written argv:' in told
    assert "an unlock or a login" in told


def test_saved_explanation_names_an_ignored_kustomization(tmp_path):
    written(tmp_path, builders.scheduled_machine("desk-1"), builders.time_based())
    (tmp_path / "kustomization.yaml").write_text("resources: [fleet.yaml, example.org/base]\n")
    for output in ("table", "json"):
        assert "kustomization.yaml: it has remote" in run("explain", "desk-1", tmp_path, "-o", output).out
