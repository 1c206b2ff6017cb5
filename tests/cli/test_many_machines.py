"""`override` and `reclaim` with several names, `-l`, `--all` and `--dry-run`."""

import json

import pytest

from fivespot.cli.shared.changes.machines import MachineResult, merged_messages
from fivespot.core.names import OVERRIDE, RECLAIM_RELEASE, RECLAIM_REQUESTED
from tests.cli.floors import Floors, on_floors
from tests.cli.running import lines
from tests.support.desks import add_leader


@pytest.mark.quick(0)
@on_floors
def test_floor_stays_out_until_a_time_in_its_zone(floors: Floors) -> None:
    done = floors.run("override -n tokyo -l row=a off --until 2999-03-02T08:00")
    assert floors.annotated(OVERRIDE) == dict.fromkeys(
        ("tokyo/desk-1", "tokyo/desk-2"), "off until 2999-03-01T23:00:00Z"
    )
    assert "is 2999-03-01T23:00:00Z (Sat 2999-03-02 08:00:00 +09:00, Asia/Tokyo)" in done.err
    done = floors.run("override --all -A --clear")
    assert done.err.endswith("6 machines: 2 changed, 4 with nothing to do, 0 failed\n")
    assert floors.annotated(OVERRIDE) == {}


@on_floors
def test_mistake_changes_no_machine(floors: Floors) -> None:
    for line, status, said in (
        ("--all -A off --until 08:00", 2, "several time zones (Asia/Kolkata, Asia/Tokyo)"),
        ("tokyo/desk-1 off --until 2020-03-02", 2, "2020-03-01T15:00:00Z is not in the future"),
        ("tokyo/desk-1 tokyo/desk-9 off", 1, "sm/desk-9 does not exist in namespace tokyo"),
        ("desk-1 -A off", 1, "say which: delhi/desk-1, tokyo/desk-1"),
        ("-l row=a off", 1, "no machine with the labels row=a in namespace default"),
    ):
        done = floors.run(f"override {line}")
        assert (done.status, said in done.err, floors.annotated(OVERRIDE)) == (status, True, {}), done


@pytest.mark.quick(0)
@on_floors
def test_patch_is_enough_unless_the_zone_is_missing(floors: Floors) -> None:
    floors.server.authorizer = lambda _, asked: asked.verb == "patch"
    assert "needs a zone" in floors.run("override tokyo/desk-1 off --until 08:00").err
    assert floors.run("override tokyo/desk-1 delhi/desk-2 off --until", "08:00 Asia/Tokyo").status == 0


@pytest.mark.quick(0)
@on_floors
def test_refused_machine_does_not_stop_the_others(floors: Floors) -> None:
    floors.server.authorizer = lambda _, asked: (asked.verb, asked.name) != ("patch", "desk-1")
    done = floors.run("override --all -n tokyo on -o json")
    assert [one["result"] for one in json.loads(done.out)["machines"]] == ["failed", "changed", "changed"]
    assert (done.status, set(floors.annotated(OVERRIDE))) == (1, {"tokyo/desk-2", "tokyo/desk-3"})


@pytest.mark.quick(0)
@on_floors
def test_dry_run_lists_machines_and_writes_nothing(floors: Floors) -> None:
    for command, count in (("override off", 6), ("reclaim request", 4), ("reclaim release", 2)):
        done = floors.run(f"{command} --all -A --dry-run")
        assert (done.status, len(lines(done.out, " would "))) == (0, count)
    assert not floors.server.writes


@pytest.mark.quick(0)
@on_floors
def test_request_for_many_needs_yes(floors: Floors) -> None:
    for chosen in ("--all", "-l row=a", "desk-1 sm/desk-2"):
        done = floors.run(f"reclaim request -n tokyo {chosen}")
        assert (done.status, len(lines(done.out, "would leave")), len(floors.server.writes)) == (1, 2, 0)
        assert done.err.endswith("add --yes\n")
    assert floors.run("reclaim request -n tokyo --all --yes").status == 0
    assert set(floors.annotated(RECLAIM_REQUESTED, "nodes")) == {"tokyo-desk-1", "tokyo-desk-2"}


@pytest.mark.quick(0)
@on_floors
def test_release_takes_the_names_that_status_prints(floors: Floors) -> None:
    names = [one["machine"] for one in json.loads(floors.run("reclaim status -o json").out)["machines"]]
    assert floors.run("reclaim release", *names).status == 0
    assert sorted(floors.annotated(RECLAIM_RELEASE)) == names == ["delhi/desk-3", "tokyo/desk-3"]


@pytest.mark.quick(0)
@on_floors
def test_commands_that_change_name_context_and_server(floors: Floors) -> None:
    for line in ("override desk-1 on", "reclaim request desk-1", "reclaim release desk-3", "uninstall --yes"):
        done = floors.run(f"{line} -n tokyo -o json")
        assert lines(done.err, "Using context ", f", server {floors.server.url}")
        assert json.loads(done.out)["dryRun"] is False


@on_floors
def test_change_in_one_and_all_namespaces_is_refused(floors: Floors) -> None:
    for line in (
        "uninstall --yes",
        "override --all on",
        "reclaim request --all --yes",
        "reclaim release --all",
    ):
        done = floors.run(f"{line} -n tokyo -A")
        assert (done.status, "-n and -A" in done.err, len(floors.server.writes)) == (2, True, 0)


def test_equal_outcomes_share_a_sentence() -> None:
    outcomes = [MachineResult(f"a/d{n}", "changed", f"is {'in' if n == 4 else 'out'}") for n in range(1, 6)]
    assert list(merged_messages([*outcomes, MachineResult("b/d6", "changed", "is out")])) == [
        "each of sm/d1..3, sm/d5 in namespace a is out",
        "sm/d4 in namespace a is in",
        "sm/d6 in namespace b is out",
    ]


@pytest.mark.quick(0)
@on_floors
def test_off_for_many_never_shortens_an_off(floors: Floors) -> None:
    early, late = "2998-01-01T00:00:00Z", "2999-01-01T00:00:00Z"
    for line in ("desk-1 off", f"desk-2 off --until {late}", "desk-3 on"):
        floors.run(f"override -n tokyo {line}")
    for chosen in ("--all --dry-run", "desk-1 desk-2 desk-3"):
        done = floors.run(f"override -n tokyo {chosen} off --until {early}")
        assert len(lines(done.err, "keeps its longer override")) == 2
        assert lines(done.err, "desk-3", "the override 'on'", "replace")
    assert list(floors.annotated(OVERRIDE).values()) == ["off", f"off until {late}", f"off until {early}"]
    for more in ("--dry-run", ""):
        done = floors.run(f"override -n tokyo desk-1 off --until {early} {more}")
        assert lines(done.err, "desk-1", "the override 'off'", "replace")
    assert floors.annotated(OVERRIDE)["tokyo/desk-1"] == f"off until {early}"


@pytest.mark.quick(0)
@on_floors
def test_selector_spares_a_hosts_own_endless_off(floors: Floors) -> None:
    floors.run("override -n tokyo desk-1 off")
    for line, neighbour in (
        ("-l row=a on", "on"),
        ("--all --clear --dry-run", "on"),
        ("--all --clear", None),
    ):
        done = floors.run(f"override -n tokyo {line}")
        spared = done.remark("EndlessOverrideKept")
        overrides = floors.annotated(OVERRIDE)
        assert (spared.machines, done.status) == (("tokyo/desk-1",), 0)
        assert (overrides["tokyo/desk-1"], overrides.get("tokyo/desk-2")) == ("off", neighbour)


@on_floors
def test_clear_removes_an_off_that_is_no_hosts_own(floors: Floors) -> None:
    for first, second in (
        ("-l row=a off", "-l row=a"),
        ("desk-1 off --until 2999-01-01T00:00:00Z", "-l row=a"),
        ("desk-1 off", "desk-1 desk-2"),
    ):
        floors.run(f"override -n tokyo {first}")
        floors.run(f"override -n tokyo {second} --clear")
        assert floors.annotated(OVERRIDE) == {}, first


@pytest.mark.quick(0)
@on_floors
def test_repeated_option_is_not_dropped_silently(floors: Floors) -> None:
    add_leader(floors.server)
    assert floors.run("override -n tokyo -l row -l", "", "on").status == 2
    done = floors.run("override -n tokyo -l row!=a -l row on")
    assert (set(floors.annotated(OVERRIDE)), done.codes()) == ({"tokyo/desk-3"}, [])
    done = floors.run("reclaim release -n tokyo --namespace delhi --all")
    assert done.remark("OptionRepeated").subject == "--namespace"
    assert lines(done.err, "desk-3", "delhi", "was reclaimed: java")
