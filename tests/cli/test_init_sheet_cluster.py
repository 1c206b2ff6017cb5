"""`5spot init SHEET` prints every row, names what an apply does, and keeps the cluster's schedule."""

import socket
from pathlib import Path

import pytest
import yaml

from fivespot.adapters.kube.client.config.context import may_have_admin_kubeconfig
from fivespot.cli.init.rules.existing import full_spec
from fivespot.cli.shared.fleets.rules.apply_patch import with_last_applied
from fivespot.core.kubernetes.distributions import DISTRIBUTIONS
from tests.cli.floors import Floors, on_floors, provider, reference
from tests.cli.init_runs import HOURS, apply, init, live, names, printed, refusal, says, warned
from tests.cli.running import Ended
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
    apply(floors, init(folder, f"{SHEET}lab-3,192.0.2.203,java\n"))
    assert not warned(beside(floors, SHEET))
    edited = SHEET.replace("201,java", "201,steam") + "renamed,192.0.2.203,java\n"
    ended = beside(floors, edited)
    assert (ended.status, ended.out) == (0, init(folder, edited).out)
    assert says(ended, "OutputDiffers", "default/lab-1", "5spot diff")
    assert says(ended, "ApplyAddsSecondMachine", "default/lab-3")
    assert "lab-2" not in ended.err
    moved = beside(floors, SHEET, "-n", "tokyo")
    assert names(moved) == [HOURS, "lab-1", "lab-2"]
    assert says(moved, "ApplyAddsSecondMachine", "default/lab-1, default/lab-2")


@on_floors
def test_warning_names_only_what_an_apply_changes(floors: Floors) -> None:
    apply(floors, beside(floors, SHEET, "--rejoin=2h"))
    first, second = live(floors, "lab-1"), live(floors, "lab-2")
    first["spec"] |= {"killSwitch": True, "priority": 7}
    second["spec"] |= {"killSwitch": True}
    del second["metadata"]["annotations"]  # as after Flux
    assert not beside(floors, SHEET, "--rejoin=2h").codes()
    assert says(beside(floors, SHEET), "OutputDiffers", "default/lab-1, default/lab-2")


@on_floors
def test_stock_schedule_never_replaces_a_stored_one(floors: Floors) -> None:
    stored = nights(name=HOURS, timezone="America/New_York")
    stored["metadata"] |= {"labels": {"of": "lab"}, "annotations": {"made": "by hand"}}
    floors.add("default", with_last_applied(stored))
    for flags in ([], ["--overwrite"], [f"--schedule={HOURS}"], ["--timezone=US/Eastern"]):
        schedule, *machines = printed(ended := beside(floors, SHEET, *flags))
        assert (schedule["metadata"], full_spec(schedule)) == (stored["metadata"], full_spec(stored))
        assert ("enabled" in schedule["spec"], len(machines)) == (False, 2)
        assert says(ended, "StoredScheduleFollowed", "America/New_York")


@on_floors
def test_only_a_new_fleet_gets_a_schedule_for_its_zone(floors: Floors) -> None:
    floors.add("default", nights(name=HOURS, timezone="America/New_York"))
    schedule, *machines = printed(beside(floors, SHEET, "--timezone=Asia/Tokyo"))
    followed = {machine["spec"]["schedule"]["name"] for machine in machines}
    assert {schedule["metadata"]["name"], *followed} == {f"{HOURS}-asia-tokyo"}
    floors.add("default", printed(beside(floors, SHEET))[1])
    assert f"lab-1 ({HOURS})" in refusal(beside(floors, SHEET, "--timezone=Asia/Tokyo"))
    named = refusal(beside(floors, SHEET, f"--schedule={HOURS}", "--timezone=Asia/Tokyo"))
    assert f"kubectl edit timebasedspotschedule {HOURS}" in named


@on_floors
def test_stock_hours_replace_a_schedule_only_on_request(floors: Floors) -> None:
    floors.add("default", nights(name="timetable"))
    apply(floors, beside(floors, SHEET, "--schedule=timetable"))
    assert "lab-1, lab-2 (timetable)" in refusal(beside(floors, SHEET))
    assert names(beside(floors, SHEET, "--overwrite")) == [HOURS, "lab-1", "lab-2"]


@on_floors
def test_new_stock_hours_need_the_zone_of_a_place(floors: Floors) -> None:
    with pytest.MonkeyPatch.context() as patch:
        for zone in ("UTC", "Etc/UTC", "GMT", "CET-1CEST"):
            patch.setenv("TZ", zone)
            assert "add --timezone" in refusal(beside(floors, SHEET))
        apply(floors, first := beside(floors, SHEET, "--timezone=UTC"))
        assert beside(floors, SHEET).out == first.out


@on_floors
def test_namesake_that_the_machines_follow_wins(floors: Floors) -> None:
    floors.add("default", nights(name="lab"))
    apply(floors, beside(floors, SHEET, "--schedule=lab"))
    floors.add("default", provider("ManualSpotSchedule", "lab", active=True))
    for kind, name in (("ManualSpotSchedule", "lab"), ("PowerPriceSchedule", "cheap")):
        for machine in ("lab-1", "lab-2"):
            live(floors, machine)["spec"]["schedule"] = reference(kind, name)
        followed = [it["spec"]["schedule"] for it in printed(beside(floors, SHEET, f"--schedule={name}"))]
        assert followed == [reference(kind, name)] * 2


@on_floors
def test_schedule_of_like_replaces_the_stored_one(floors: Floors) -> None:
    apply(floors, first := beside(floors, f"{SHEET}lab-3,192.0.2.203,java\n", "--timezone=UTC"))
    (like := floors.kubeconfig.with_name("like.yaml")).write_text(first.out.replace("19:00", "22:00"))
    ended = beside(floors, SHEET, "--like", str(like))
    assert printed(ended)[0]["spec"]["windows"][0]["start"] == "22:00"
    assert says(ended, "OutputDiffers", HOURS)


@pytest.mark.quick(0)
@on_floors
def test_each_namespace_is_compared_by_itself(floors: Floors) -> None:
    floors.add("default", nights(name=HOURS, timezone="Asia/Tokyo"))
    ended = beside(floors, SPREAD)
    assert names(ended) == [HOURS, HOURS, "a", "c", "b"]
    assert [it["spec"]["timezone"] == "Asia/Tokyo" for it in printed(ended)[:2]] == [False, True]
    floors.server.authorizer = lambda _, asked: asked.namespace == "default"
    assert "--overwrite" in refusal(beside(floors, SPREAD))
    tenant = beside(floors, SPREAD, "--overwrite")
    assert (tenant.out, says(tenant, "ClusterUnread", "tokyo")) == (ended.out, True)


@pytest.mark.quick(0)
@pytest.mark.parametrize("listens", [False, pytest.param(True, marks=pytest.mark.ci(0))])
def test_dead_cluster_needs_overwrite(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, listens: bool) -> None:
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
        ended = init(tmp_path, SHEET, "--overwrite")
        if not listens:
            assert "--overwrite" in refusal(init(tmp_path, SHEET))
    assert (ended.status, ended.out) == (0, offline.out)
    assert says(ended, "ClusterUnread", "no answer within" if listens else "127.0.0.1")


def test_kubeconfig_of_a_distribution_is_a_sign_of_a_cluster(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("KUBECONFIG", raising=False)
    k3s = [DISTRIBUTIONS[0]._replace(admin_kubeconfig=str(tmp_path / "k3s.yaml"))]
    assert not may_have_admin_kubeconfig(k3s)
    (tmp_path / "k3s.yaml").touch()
    assert may_have_admin_kubeconfig(k3s)
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    assert not may_have_admin_kubeconfig(k3s)
