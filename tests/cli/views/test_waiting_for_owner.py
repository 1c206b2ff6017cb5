"""The commands of an operator on desks that wait for their owners. The decisions write the statuses."""

import json
from collections.abc import Iterator
from datetime import timedelta
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from fivespot.cli.doctor.rules.plain_nodes import check_closed_agents
from fivespot.cli.shared.health.rules.fleet_health import problems
from fivespot.cli.shared.views.rules.overview import of_cluster
from fivespot.cli.status.screen import StatusScreen
from fivespot.cli.uninstall.rules.node_cleanup import cleanup_notes, cleanup_of
from fivespot.core.api.common import condition
from fivespot.core.decision.reading import read_machine
from fivespot.core.library.fleet import Fleet
from fivespot.core.protocol.request import KEEP_REASON
from tests.cli.running import one_line, run, written
from tests.cli.views.settled_desks import END, KEPT, NOW, settled
from tests.core.decision.machine_gauges import gauges
from tests.support import builders
from tests.support.builders import Manifest
from tests.support.desks import plain_desk, reclaimed, serving, stored
from tests.support.faultyapi.server import FakeApi
from tests.support.heartbeats import NEVER_LOCKED, THERE

HEALTHY = ("waiting", "kept", "held", "kept-lent")
FAULTY = {"silent": "AgentSilent", "older": "AgentNotSeen", "unlocked": "LockNotReported"}


def desk(name: str, **reclaim: Any) -> Manifest:
    always = builders.reference("toggle", "ManualSpotSchedule")
    return plain_desk(name, schedule=always, killIfCommands=["steam"], reclaim={"awayFor": "10m", **reclaim})


@cache
def fleet() -> dict[str, Manifest]:
    machines = (
        *stored([builders.manual()], NOW),
        settled(desk("waiting", keepAwake=True), THERE),
        settled(desk("kept"), None, KEPT),
        settled(reclaimed(desk("held"), "process-match: steam"), THERE),
        settled(reclaimed(desk("kept-lent"), KEEP_REASON), None, KEPT),
        settled(desk("silent"), THERE, age=60),
        settled(desk("older"), None),
        settled(desk("unlocked", onUnlock=True), ("logind", *NEVER_LOCKED)),
    )
    return {each["metadata"]["name"]: each for each in machines}


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[FakeApi]:
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(tmp_path / "kubeconfig"))
    with serving(json.loads(json.dumps([*fleet().values()])), tmp_path / "kubeconfig") as found:
        yield found


@pytest.mark.quick(0)
def test_only_an_agent_without_an_answer_needs_a_person(subtests: pytest.Subtests) -> None:
    for name in (*HEALTHY, *FAULTY):
        with subtests.test(name):
            machine = read_machine(fleet()[name])
            assert " ".join(it.code for it in problems([machine], {}, NOW)) == FAULTY.get(name, "")
            counted = {key for key, count in gauges(machine, NOW).items() if count} - {"machines_by_phase"}
            expected = set() if name in ("held", "kept-lent") else {"machines_waiting_for_owner"}
            alerts = {"machines_agent_not_ready", "machine_faults"} if name in ("silent", "older") else set()
            assert counted == expected | alerts
            as_wanted = condition(machine.status.conditions, "AsWanted").status
            assert (as_wanted == "True") is (name in HEALTHY)
            assert bool(check_closed_agents([machine])) is name.startswith("kept")


def test_keep_that_has_passed_is_no_all_clear() -> None:
    for name in ("kept", "kept-lent"):
        (found,) = problems([read_machine(fleet()[name])], {}, NOW + timedelta(hours=10))
        assert found.text.endswith(f"has ended at {END}")


@pytest.mark.quick(0)
def test_status_counts_waiting_desks_apart(server: FakeApi) -> None:
    text = run("status").out
    assert one_line(text, "o 5 waiting for owner", "R 2 reclaimed")
    assert one_line(text, "machine-hours", "if the owners are away")
    found = json.loads(run("status", "-o", "json").out)
    assert {key: count for key, count in found["totals"].items() if count} == {
        "waitingForOwner": 5,
        "reclaimed": 2,
    }
    assert sorted(it["subject"] for it in found["attention"]) == sorted(FAULTY.values())
    joins = {key: it["at"] for it in found["nextChanges"] for key in it["machines"]}
    assert joins.keys() == {f"default/{name}" for name in HEALTHY}
    assert joins["default/kept"] == joins["default/kept-lent"] == END
    page = run("status", "-o", "html").out
    for said in ("5 waiting for owner", "waiting should be closed", "the owner keeps Node kept until"):
        assert said in page


def test_watch_in_a_pipe_is_quiet_while_a_desk_waits(capsys: pytest.CaptureFixture[str]) -> None:
    screen, found = (
        StatusScreen("json", None, ""),
        Fleet.from_documents([fleet()["toggle"], fleet()["waiting"]]),
    )
    for seconds in (0, 2):
        screen.show(of_cluster(found, NOW + timedelta(seconds=seconds)))
    assert capsys.readouterr().out.count("nextChanges") == 1


@pytest.mark.quick(0)
def test_explain_repeats_what_the_controller_saw(server: FakeApi, tmp_path: Path) -> None:
    dump = written(tmp_path, *fleet().values())
    for name, label, said in (
        ("waiting", "should be down", "waiting until the owner of Node waiting has been away for 10m"),
        ("waiting", "next", "needs no command"),
        ("kept", "next", f"request ends {END}"),
        ("held", "next", "released when the owner has been away for 10m, or with"),
        ("kept-lent", "next", END),
        ("older", "should be down", "waiting for the node agent"),
        ("silent", "warning", "has stopped reporting"),
        ("unlocked", "warning", "has reported no lock since its agent started"),
    ):
        for source in ((), (dump, "--at", "now")):
            out = run("explain", name, *source).out
            assert one_line(out, label, said)
            assert "opening" not in out
            assert ("warning" in out) is (name in FAULTY), out
            assert name not in FAULTY or "needs no command" not in out


def test_explain_of_a_manifest_opens_no_node(tmp_path: Path) -> None:
    path = written(tmp_path, builders.manual(), desk("new", onUnlock=True, keepAwake=True, wakeUp=True))
    found = json.loads(run("explain", "new", path, "-o", "json").out)
    assert (found["awayFor"], found["keepAwake"], found["onUnlock"], found["wakeUp"]) == ("10m", *[True] * 3)
    assert found["why"].endswith("if the owner is away")
    assert found["waiting"].startswith("waiting for the node agent")
    out = run("explain", "new", path).out
    assert all(one_line(out, said) for said in ("an unlock or a login", "awayFor:", "keepAwake:", "wakeUp:"))


@pytest.mark.quick(0)
def test_changes_say_that_the_owner_comes_first(server: FakeApi, subtests: pytest.Subtests) -> None:
    first = "Its owner still comes first: the "
    for line, status, said in (
        ("reclaim status held", 0, "  the owner has been away for 10m  "),
        ("reclaim status kept-lent -o json", 0, f'"ends": "at the time that the owner has named ({END})"'),
        ("reclaim request waiting", 1, "5spot override default/waiting off"),
        ("reclaim request held", 1, "5spot override default/held off"),
        ("reclaim request waiting held --yes", 0, "held in namespace default will be lent again"),
        ("reclaim release waiting", 0, f"nothing to release. {first}Node opens only when"),
        ("reclaim release held", 0, f"{first}Node opens only when the owner has been away for 10m"),
        ("reclaim release kept-lent", 0, f"{first}Node opens only at the time"),
        ("override waiting on", 0, f"{first}Node opens only when"),
        ("override kept on", 0, f"{first}owner keeps Node kept until {END}"),
        ("override waiting off", 0, "toggle decides\n"),
    ):
        with subtests.test(line):
            done = run(*line.split())
            assert (done.status, said in done.out + done.err) == (status, True), done


@pytest.mark.quick(0)
def test_diff_opens_a_waiting_node_without_away_for(server: FakeApi, tmp_path: Path) -> None:
    assert run("diff", written(tmp_path, desk("waiting", keepAwake=True))).status == 0
    without = builders.changed(desk("waiting"), {"spec.reclaim": {}})
    found = json.loads(run("diff", written(tmp_path, without), "-o", "json").out)
    assert [it["machine"] for it in found["joinNow"]] == ["default/waiting"]


def test_diff_counts_hosts_whose_agents_cannot_report(tmp_path: Path, subtests: pytest.Subtests) -> None:
    toggle, waiting = fleet()["toggle"], fleet()["waiting"]
    others = [each for each in waiting["status"]["conditions"] if each["type"] != "Ready"]
    not_ready = {"type": "Ready", "status": "False", "reason": "NodeNotReady", "message": "off"}
    machines = {name: fleet()[name] for name in FAULTY}
    machines["off"] = builders.changed(waiting, {"status.conditions": [*others, not_ready]})

    def lost(machine: Manifest) -> object:
        old = written(tmp_path, toggle, machine, name="old.yaml")
        new = written(tmp_path, toggle, builders.changed(machine, {"spec.enabled": False}))
        report = json.loads(run("diff", old, new, "--from", NOW.isoformat(), "-o", "json").out)
        return [group["lost"] for group in report["groups"]]

    with_agent = lost(waiting)
    assert with_agent
    for name, machine in machines.items():
        with subtests.test(name):
            assert lost(machine) == with_agent


def test_opening_for_good_names_the_keep_that_it_ends() -> None:
    node = {"metadata": {"name": "kept", "annotations": KEPT}, "spec": {}}
    assert one_line("\n".join(cleanup_notes([cleanup_of(node, None, [])], [], done=False)), "owner's", END)


def test_lint_knows_that_away_for_ends_holds(tmp_path: Path) -> None:
    always = builders.provider(
        "TimeBasedSpotSchedule", "nights", windows=[{"days": ["mon-sun"], "start": "00:00", "end": "00:00"}]
    )
    machine = builders.changed(desk("new", rejoin="NextWindow"), {"spec.schedule": builders.reference()})
    done = run("lint", written(tmp_path, always, machine))
    assert one_line(done.out, "note", "no window ends the hold of a request by hand")
