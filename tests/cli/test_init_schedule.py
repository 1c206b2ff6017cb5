"""`5spot init --schedule` follows a schedule of any kind, in the cluster or in a file."""

import io
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.core.names import OVERRIDE_OF, PROVIDER_GROUP
from tests.cli.floors import Floors, on_floors, provider
from tests.cli.init_runs import add_node, codes, printed, refusal, says, warned
from tests.cli.running import EXAMPLES, Ended, manifests, one_line, run, written
from tests.support.builders import changed
from tests.support.desks import nights, plain_desk

LOCK = {
    "apiVersion": f"{PROVIDER_GROUP}/v1",
    "kind": "LockSpotSchedule",
    "metadata": {"name": "cab"},
    "spec": {"path": "/run/freeze"},
}
SWITCH = provider("ManualSpotSchedule", "cab", active=True)


def reference(schedule: dict[str, Any]) -> dict[str, str]:
    name = schedule["metadata"]["name"]
    return {"apiVersion": schedule["apiVersion"], "kind": schedule["kind"], "name": name}


BOTH = provider("CompositeSpotSchedule", "both", allOf=[reference(nights()), reference(LOCK)])


def prepare(floors: Floors) -> None:
    floors.server.install([yaml.safe_load((EXAMPLES / "third-party" / "crd.yaml").read_text())])
    add_node(floors, "desk-7")


def each_source(floors: Floors, *flags: str) -> Iterator[Ended]:
    """Run the command for a Node, a sheet of Nodes, and a sheet for Cluster API."""
    sheet = floors.kubeconfig.with_name("hosts.csv")
    yield floors.run("init --nodes desk-7 --on-unlock", *flags)
    sheet.write_text("node\ndesk-7\n")
    yield floors.run(f"init {sheet} --on-unlock", *flags)
    sheet.write_text("name,address\ndesk-7,192.0.2.7\n")
    yield floors.run(f"init {sheet} --on-unlock --cluster grid", *flags)


def followed(ended: Ended) -> dict[str, str]:
    return printed(ended)[-1]["spec"]["schedule"]


@on_floors
def test_stored_schedule_of_any_kind_is_followed(floors: Floors) -> None:
    prepare(floors)
    for namespace, schedule in (("tokyo", SWITCH), ("delhi", LOCK)):
        floors.add(namespace, schedule)
        for ended in each_source(floors, "-n", namespace, "--schedule=cab"):
            assert (len(printed(ended)), followed(ended)) == (1, reference(schedule))
    for ended in each_source(floors, "-n", "tokyo", "--schedule=cub"):
        assert "no such schedule in namespace tokyo, which has nights;" in refusal(ended)


@pytest.mark.quick(0)
@on_floors
def test_second_kind_of_a_name_is_chosen_by_its_export(floors: Floors) -> None:
    prepare(floors)
    floors.add("default", LOCK)
    floors.add("default", SWITCH)
    for ended in each_source(floors, "--schedule=cab"):
        assert "a LockSpotSchedule and a ManualSpotSchedule have this name" in refusal(ended)
    export = floors.server.world.store.get(f"lockspotschedules.{PROVIDER_GROUP}", ("default", "cab"))
    file = written(floors.kubeconfig.parent, export)
    for ended in each_source(floors, f"--schedule={file}"):
        assert (followed(ended), "OutputDiffers" in codes(ended)) == (reference(LOCK), False)


@pytest.mark.quick(0)
@on_floors
def test_kind_that_may_not_be_read_is_named(floors: Floors) -> None:
    prepare(floors)
    for plural, kind in (("lockspotschedules", LOCK["kind"]), ("manualspotschedules", SWITCH["kind"])):
        floors.server.authorizer = lambda _, asked, plural=plural: asked.resource != plural
        for ended in each_source(floors, "--schedule=cab"):
            assert f"it may be a {kind}: you may not get it" in refusal(ended)
    assert all(printed(ended) for ended in each_source(floors))
    floors.server.authorizer = lambda _, asked: asked.resource == "nodes"
    for ended in each_source(floors, "--schedule=cab", "--overwrite"):
        assert "the cluster was not read" in refusal(ended)


@pytest.mark.quick(0)
@on_floors
def test_schedule_is_found_without_the_right_to_list(floors: Floors) -> None:
    prepare(floors)
    floors.add("default", LOCK)
    floors.add("default", BOTH)
    unlisted = ("lockspotschedules", "compositespotschedules")
    floors.server.authorizer = lambda _, asked: asked.verb == "get" or asked.resource not in unlisted
    for schedule in map(reference, (LOCK, BOTH)):
        assert all(followed(it) == schedule for it in each_source(floors, "--schedule", schedule["name"]))


@pytest.mark.quick(0)
@on_floors
def test_schedule_of_a_file_is_printed_with_its_members(floors: Floors) -> None:
    prepare(floors)
    override = changed(SWITCH, {"metadata.labels": {OVERRIDE_OF: "desk-1"}})
    for wanted, others in (
        ([SWITCH], []),
        ([LOCK], []),
        ([BOTH, LOCK, nights()], [override, plain_desk("a")]),
    ):
        file = written(floors.kubeconfig.parent, *others, *reversed(wanted))
        for ended in each_source(floors, f"--schedule={file}", "-n", "default"):
            *schedules, _ = printed(ended)
            assert [(reference(it), it["spec"]) for it in schedules] == [
                (reference(it), it["spec"]) for it in wanted
            ]
            assert (followed(ended), says(ended, "ScheduleOfFile", wanted[0]["metadata"]["name"])) == (
                reference(wanted[0]),
                True,
            )


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The current folder, with a sheet. There is no kubeconfig."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "desks.csv").write_text("node,programs\ndesk-7,java\n")
    return tmp_path


def offline(*flags: str) -> Ended:
    return run("init", "desks.csv", *flags)


def test_name_without_a_cluster_is_refused(folder: Path) -> None:
    written(folder, LOCK, name="cab")
    (folder / "empty.yaml").touch()
    for name, said in {
        "cab": "write ./cab",
        "empty.yaml": "missing or empty",
        "a.ics": "--ics a.ics",
    }.items():
        assert one_line(refusal(offline("--schedule", name)), said, "the cluster was not read")
    assert followed(offline("--schedule=./cab")) == reference(LOCK)


def test_output_of_calendar_is_read_from_a_pipe(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (folder / "a.ics").write_text(
        "BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20200302\nEND:VEVENT\nEND:VCALENDAR\n"
    )
    calendar = run(
        "calendar",
        "--ics=a.ics",
        "--name=term",
        "--timezone=UTC",
        "--years=2020-03-02/2020-03-02",
        "-n",
        "lab",
    ).out
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(calendar.encode())))
    schedule, machine = printed(ended := offline("--schedule", "-", "--on-unlock"))
    assert (schedule, machine["metadata"]["namespace"]) == (yaml.safe_load(calendar), "lab")
    assert says(ended, "CalendarEnds", "2020-03-02")
    assert "only one of" in run("init", "-", "--schedule", "-").err


def test_file_replaces_the_schedule_of_like(folder: Path) -> None:
    written(folder, plain_desk("desk-1", priority=7), name="like.yaml")
    written(folder, LOCK, name="cab.yaml")
    schedule, machine = printed(ended := offline("--like=like.yaml", "--schedule=cab.yaml"))
    assert (schedule["spec"], followed(ended), machine["spec"]["priority"]) == (
        LOCK["spec"],
        reference(LOCK),
        7,
    )
    assert warned(ended) == []


def test_what_a_copy_lacks_or_changes_is_named(folder: Path) -> None:
    metadata = {"name": "both", "namespace": "a", "annotations": {"by": "hand"}}
    written(folder, {**BOTH, "metadata": metadata}, name="both.yaml")
    ended = offline("--schedule=both.yaml", "-n", "b")
    assert [it["metadata"]["namespace"] for it in printed(ended)] == ["b", "b"]
    assert printed(ended)[0]["metadata"]["annotations"] == {"by": "hand"}
    assert says(ended, "ScheduleCopiedToNamespace", "namespace b")
    for said in ("TimeBasedSpotSchedule", "LockSpotSchedule"):
        assert says(ended, "ProviderNotFound", said)


def test_file_without_one_schedule_is_refused(folder: Path, subtests: pytest.Subtests) -> None:
    loop = changed(BOTH, {"spec.allOf": [reference(BOTH)]})
    for text, flags, status, said in (
        (manifests(LOCK, nights()), [], 1, "several schedules: LockSpotSchedule default/cab, TimeBased"),
        (manifests(plain_desk("a")), [], 1, "a.yaml has no schedule"),
        (manifests(loop), [], 1, "members of each other"),
        (manifests({**LOCK, "spec": "open"}), [], 1, "spec: 'open' is refused"),
        (manifests(changed(SWITCH, {"spec.active": 3})), [], 1, "spec.active"),
        (manifests(LOCK), ["--timezone=UTC"], 2, "remove --timezone"),
        ("", ["--schedule=./b.yaml"], 2, "there is no such file"),
    ):
        with subtests.test(said):
            (folder / "a.yaml").write_text(text)
            ended = offline("--schedule=a.yaml", *flags)
            assert (ended.status, ended.out, said in ended.err) == (status, "", True), ended.err
