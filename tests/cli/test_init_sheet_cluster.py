"""`5spot init SHEET` prints every row, names what an apply does, and keeps the cluster's schedule."""

import socket
from pathlib import Path

import pytest
import yaml

from fivespot.cli.init.rules.existing import full_spec
from fivespot.cli.shared.fleets.rules.apply_patch import with_last_applied
from tests.cli.floors import Floors, on_floors, provider, reference
from tests.cli.init_runs import HOURS, init, live, names, printed, says, store, warned
from tests.cli.running import Ended, run
from tests.support.desks import nights

SHEET = "name,address,programs\nlab-1,192.0.2.201,java\nlab-2,192.0.2.202,java\n"
SPREAD = "name,address,namespace\na,192.0.2.201,tokyo\nb,192.0.2.202,default\nc,192.0.2.203,tokyo\n"


def beside(floors: Floors, sheet: str, *flags: str) -> Ended:
    """Run the command with the cluster in the environment, where kubectl finds it, too."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("KUBECONFIG", str(floors.kubeconfig))
        return init(floors.kubeconfig.parent, sheet, *flags)


@on_floors
def test_every_row_is_printed_and_each_effect_is_named(floors: Floors) -> None:
    folder = floors.kubeconfig.parent
    store(floors, init(folder, f"{SHEET}lab-3,192.0.2.203,java\n"))
    assert not warned(beside(floors, SHEET))
    edited = SHEET.replace("201,java", "201,steam") + "renamed,192.0.2.203,java\n"
    ended = beside(floors, edited)
    assert (ended.status, ended.out) == (0, init(folder, edited).out)
    assert says(ended, "ApplyReplacesFields", "spec.killIfCommands", "default/lab-1")
    assert says(ended, "ApplyAddsSecondMachine", "default/lab-3")
    assert "lab-2" not in ended.err
    moved = beside(floors, SHEET, "-n", "tokyo")
    assert names(moved) == [HOURS, "lab-1", "lab-2"]
    assert says(moved, "ApplyAddsSecondMachine", "default/lab-1, default/lab-2")


@on_floors
def test_warning_names_only_what_an_apply_changes(floors: Floors) -> None:
    store(floors, beside(floors, SHEET, "--rejoin=2h"))
    first, second = live(floors, "lab-1"), live(floors, "lab-2")
    first["spec"] |= {"killSwitch": True, "priority": 7}
    second["spec"] |= {"killSwitch": True}
    del second["metadata"]["annotations"]  # as after Flux
    assert not warned(beside(floors, SHEET, "--rejoin=2h"))
    assert says(
        beside(floors, SHEET), "ApplyReplacesFields", "spec.reclaim of", "default/lab-1, default/lab-2"
    )


@on_floors
def test_stock_schedule_never_replaces_a_stored_one(floors: Floors) -> None:
    stored = nights(name=HOURS, timezone="America/New_York")
    stored["metadata"] |= {"labels": {"of": "lab"}, "annotations": {"made": "by hand"}}
    floors.add("default", with_last_applied(stored))
    for flags in ([], ["--overwrite"], [f"--schedule={HOURS}", "--timezone=Asia/Tokyo"]):
        schedule, *machines = printed(ended := beside(floors, SHEET, *flags))
        assert (schedule["metadata"], full_spec(schedule)) == (stored["metadata"], full_spec(stored))
        assert ("enabled" in schedule["spec"], len(machines)) == (False, 2)
        assert says(
            ended, "TimezoneIgnored" if len(flags) > 1 else "StoredScheduleNotChosen", "America/New_York"
        )
        assert "simulate" not in ended.remark("OutputSummary").text
    assert not warned(beside(floors, SHEET, f"--schedule={HOURS}"))


@on_floors
def test_only_a_new_fleet_gets_a_schedule_for_its_zone(floors: Floors) -> None:
    floors.add("default", nights(name=HOURS, timezone="America/New_York"))
    for flags, name in {"--timezone=Asia/Tokyo": f"{HOURS}-asia-tokyo", "--schedule=lab": "lab"}.items():
        schedule, *machines = printed(ended := beside(floors, SHEET, flags))
        assert {schedule["metadata"]["name"], *(it["spec"]["schedule"]["name"] for it in machines)} == {name}
        assert not warned(ended)
    floors.add("default", printed(beside(floors, SHEET))[1])
    ended = beside(floors, SHEET, "--timezone=Asia/Tokyo")
    assert names(ended) == [HOURS, "lab-1", "lab-2"]
    assert says(ended, "TimezoneIgnored", f"kubectl edit timebasedspotschedule {HOURS}")


@on_floors
def test_forgotten_schedule_is_named(floors: Floors) -> None:
    store(floors, beside(floors, SHEET, "--schedule=timetable"))
    assert says(beside(floors, SHEET), "ApplyMovesMachines", "add --schedule timetable")


@on_floors
def test_namesake_of_another_kind_is_followed_or_named(floors: Floors) -> None:
    store(floors, beside(floors, SHEET, "--schedule=lab"))
    floors.add("default", provider("ManualSpotSchedule", "lab", active=True))
    ended = beside(floors, SHEET, "--schedule=lab")
    assert says(ended, "NamesakeNotFollowed", "ManualSpotSchedule default/lab")
    for kind, name in (("ManualSpotSchedule", "lab"), ("PowerPriceSchedule", "cheap")):
        for machine in ("lab-1", "lab-2"):
            live(floors, machine)["spec"]["schedule"] = reference(kind, name)
        followed = [it["spec"]["schedule"] for it in printed(beside(floors, SHEET, f"--schedule={name}"))]
        assert followed == [reference(kind, name)] * 2


@on_floors
def test_schedule_of_like_replaces_with_a_warning(floors: Floors) -> None:
    store(floors, first := beside(floors, f"{SHEET}lab-3,192.0.2.203,java\n", "--timezone=UTC"))
    (like := floors.kubeconfig.with_name("like.yaml")).write_text(first.out.replace("19:00", "22:00"))
    ended = beside(floors, SHEET, "--like", str(like))
    assert printed(ended)[0]["spec"]["windows"][0]["start"] == "22:00"
    assert says(ended, "ApplyReplacesFields", "spec.windows", HOURS)
    assert says(ended, "ScheduleDecidesForOthers", "ScheduledMachine default/lab-3;")


@pytest.mark.quick(0)
@on_floors
def test_each_namespace_is_compared_by_itself(floors: Floors) -> None:
    floors.add("default", nights(name=HOURS, timezone="Asia/Tokyo"))
    for is_tenant in (False, True):
        if is_tenant:
            floors.server.authorizer = lambda _, asked: asked.namespace == "default"
        ended = beside(floors, SPREAD)
        assert names(ended) == [HOURS, HOURS, "a", "b", "c"]
        assert [it["spec"]["timezone"] == "Asia/Tokyo" for it in printed(ended)[:2]] == [False, True]
        assert says(ended, "NamespaceUnread", "tokyo") == is_tenant
    named = ("--kubeconfig", str(floors.kubeconfig))
    refused = beside(floors, SPREAD, *named)
    assert (refused.status, refused.out, "--overwrite" in refused.err) == (1, "", True)
    assert beside(floors, SPREAD, *named, "--overwrite").out == ended.out


@pytest.mark.quick(0)
@pytest.mark.parametrize("listens", [False, pytest.param(True, marks=pytest.mark.ci(0))])
def test_dead_cluster_keeps_the_output(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, listens: bool
) -> None:
    offline = init(tmp_path, SHEET)
    assert not warned(offline)
    with socket.socket() as dead:
        dead.bind(("127.0.0.1", 0))
        if listens:
            dead.listen()
        config = {
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c"}}],
            "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{dead.getsockname()[1]}"}}],
        }
        (tmp_path / "config").write_text(yaml.safe_dump(config))
        monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
        ended = init(tmp_path, SHEET)
        if not listens:
            (nodes := tmp_path / "desks.csv").write_text("node\ndesk-7\n")
            assert [run("init", nodes, *flags).status for flags in ([], ["--overwrite"])] == [1, 0]
    assert (ended.status, ended.out) == (0, offline.out)
    assert says(ended, "ClusterUnread", "no answer within" if listens else "127.0.0.1")
