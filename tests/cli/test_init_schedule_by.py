"""`5spot init --schedule-by`: each row follows the schedule that its cell names, and no other."""

from pathlib import Path

import pytest

from tests.cli.floors import Floors, provider, reference
from tests.cli.init_runs import (
    apply,
    codes,
    floors_with_nodes,
    live,
    of_sheet,
    printed,
    refusal,
    remarks,
    says,
)
from tests.cli.running import Ended, lines, one_line, run, written
from tests.support.desks import placed, plain_desk

CLOCK = "TimeBasedSpotSchedule"
COMPOSITE = "CompositeSpotSchedule"
SHEET = "node,Hours\nd1,London\nd2,Lab C6\nd3,tokyo\n"


def hours(name, zone="UTC", **spec):
    return provider(
        CLOCK, name, timezone=zone, windows=[{"days": ["mon-fri"], "start": "19:00", "end": "07:00"}], **spec
    )


def composite(name, *members):
    return provider(COMPOSITE, name, allOf=[reference(CLOCK, member) for member in members])


SCHEDULES = (
    *(composite(office, f"{office}-nights", "freeze") for office in ("london", "tokyo")),
    *(hours("london-nights", "Europe/London"), hours("tokyo-nights", "Asia/Tokyo"), hours("freeze")),
    *(hours("lab-c6", "Europe/Lisbon"), hours("last-term", validThrough="2020-06-30")),
)


@pytest.fixture
def floors(tmp_path):
    with floors_with_nodes(tmp_path, "d1", "d2", "d3") as cluster:
        apply(cluster, beside(cluster, SHEET))
        yield cluster


def by_hours(folder: Path, sheet: str, *flags, schedules=SCHEDULES) -> Ended:
    file = written(folder, *schedules, name="hours.yaml")
    return of_sheet(folder, sheet, "--schedule", file, "--schedule-by=hours", *flags)


def beside(floors: Floors, sheet: str, *flags, schedules=SCHEDULES) -> Ended:
    return by_hours(
        floors.kubeconfig.parent, sheet, "--kubeconfig", floors.kubeconfig, *flags, schedules=schedules
    )


def followed(ended: Ended) -> dict[str, str]:
    machines = [body for body in printed(ended) if body["kind"] == "ScheduledMachine"]
    return {body["metadata"]["name"]: body["spec"]["schedule"]["name"] for body in machines}


def providers(ended: Ended) -> list[str]:
    metadata = [body["metadata"] for body in printed(ended) if body["kind"] != "ScheduledMachine"]
    return sorted(f"{each.get('namespace')}/{each['name']}" for each in metadata)


def test_rows_follow_their_schedules_in_both_ways(tmp_path, subtests):
    sheet = "name,address,Hours\nd1,d1,London\nd2,d2,Lab C6\nd3,d3,tokyo\nd4,d4,lab-c6\n"
    for way in ("--cluster=night", "--column=node=name"):
        with subtests.test(way):
            ended = by_hours(tmp_path, sheet, way, "-n", "a")
            assert followed(ended) == {"d1": "london", "d2": "lab-c6", "d3": "tokyo", "d4": "lab-c6"}
            assert providers(ended) == [
                f"a/{name}"
                for name in ("freeze", "lab-c6", "london", "london-nights", "tokyo", "tokyo-nights")
            ]
            assert run("lint", "--strict", written(tmp_path, *printed(ended))).status == 0


def test_notes_show_the_hours_beside_the_machines(tmp_path):
    schedules = (
        *SCHEDULES,
        hours("20h-8h", enabled=False, holidays=["2030-01-01/2030-01-03"]),
        provider(CLOCK, "whole", daysOfWeek=["sat-sun"], hoursOfDay=["0-23"]),
        provider("DeskLock", "lock"),
    )
    ended = by_hours(tmp_path, f"{SHEET}d4,20h-8h\nd5,whole\nd6,lock\nd7,lab c6\n", schedules=schedules)
    exceptions = "with exceptions from 2030-01-01 to 2030-01-03, but disabled"
    assert [each.text.removeprefix("the schedule ") for each in remarks(ended, "ScheduleAssigned")] == [
        f"20h-8h (mon-fri 19:00-07:00 in UTC, {exceptions}) has 1 machine: d4",
        "lab-c6 (mon-fri 19:00-07:00 in Europe/Lisbon) has 2 machines: d2, d7",
        "lock (a DeskLock) has 1 machine: d6",
        "london (allOf london-nights, freeze) has 1 machine: d1",
        "tokyo (allOf tokyo-nights, freeze) has 1 machine: d3",
        "whole (sat-sun at the hours 0-23 in UTC) has 1 machine: d5",
    ]
    assert says(ended, "MemberCopied", "tokyo-nights (mon-fri 19:00-07:00 in Asia/Tokyo)")


def test_each_unknown_name_gets_one_error(tmp_path):
    sheet = (
        "node,Hours,namespace\nd1,20h-8h,a\nd2,,a\nd3,Out of hours,a\nd4,20H-8H,b\nd5,20h-8h,a\nd6,tokyo,a\n"
    )
    ended = by_hours(tmp_path, sheet)
    assert (ended.status, ended.out, "3 problems" in ended.err) == (1, "", True)
    known = "has freeze, lab-c6, last-term, london, london-nights, tokyo, tokyo-nights"
    assert one_line(ended.err, "desks.csv:2: Hours: '20h-8h' is refused", known, "here and in lines 5-6")
    assert one_line(ended.err, "desks.csv:3: Hours: it is empty", known)
    assert one_line(ended.err, "desks.csv:4: Hours: 'Out of hours' is refused", known)


def test_schedule_of_the_cluster_is_no_source(floors):
    ended = beside(floors, SHEET, schedules=[hours("lab-c6")])
    assert (ended.status, len(lines(ended.err, "write the name of a schedule"))) == (1, 2)


def test_only_printed_schedules_are_linted(tmp_path):
    ended = by_hours(tmp_path, SHEET)
    assert (says(ended, "ScheduleNotFollowed", "last-term"), says(ended, "CalendarEnds")) == (True, False)
    assert says(by_hours(tmp_path, f"{SHEET}d4,last-term\n"), "CalendarEnds", "last-term", "validThrough")


def test_member_of_a_composite_gets_a_warning(tmp_path):
    assert "MemberDecidesAlone" not in codes(by_hours(tmp_path, SHEET))
    assert says(
        by_hours(tmp_path, f"{SHEET}d4,Freeze\n"), "MemberDecidesAlone", "freeze", "d4", "london, tokyo"
    )


def test_name_of_two_kinds_means_the_composite_or_is_refused(tmp_path):
    ended = by_hours(tmp_path, "node,Hours\nd1,a\n", schedules=[hours("a"), composite("a", "a")])
    assert printed(ended)[-1]["spec"]["schedule"]["kind"] == COMPOSITE
    ended = by_hours(tmp_path, "node,Hours\nd1,a\n", schedules=[hours("a"), provider("DeskLock", "a")])
    assert one_line(ended.err, "desks.csv:2: ", f"a DeskLock and a {CLOCK} of this name")


def test_different_cells_never_name_one_schedule(tmp_path):
    ended = by_hours(tmp_path, "node,Hours\nd1,A+\nd2,A-\n", schedules=[hours("a")])
    assert one_line(ended.err, "desks.csv:3: ", "it becomes a, like 'A+' in line 2")
    alike = "node,Hours\nd1,Só dias\nd2,so-dias\nd3,SO_DIAS\n"
    assert {*followed(by_hours(tmp_path, alike, schedules=[hours("so-dias")])).values()} == {"so-dias"}


def test_cell_that_loses_a_mark_gets_a_note(tmp_path):
    ended = by_hours(tmp_path, f"{SHEET}d4,Tokyo\n".replace("London", "London?"))
    assert ended.remark("ScheduleCellHasMarks").text.endswith(": 'London?'")


def test_one_schedule_does_not_choose_the_namespace(tmp_path):
    ended = by_hours(
        tmp_path, "node,Hours\nd1,lab\n", schedules=[hours("lab"), *placed("b", [hours("unused")])]
    )
    assert providers(ended) == ["default/lab"]


def test_each_namespace_gets_its_schedules_once(tmp_path):
    ended = by_hours(tmp_path, "node,Hours,namespace\nd1,london,a\nd2,london,a\nd3,lab-c6,b\nd4,london,b\n")
    assert providers(ended) == [
        *("a/freeze", "a/london", "a/london-nights"),
        *("b/freeze", "b/lab-c6", "b/london", "b/london-nights"),
    ]


def test_export_keeps_the_hours_of_each_namespace(tmp_path):
    export = [
        *placed("a", [hours("nights", "Asia/Tokyo")]),
        *placed("b", [hours("nights")]),
        *placed("b", [hours("lab")]),
    ]
    sheet = "node,Hours,namespace\nd1,nights,a\nd2,nights,b\n"
    zones = [body["spec"]["timezone"] for body in printed(by_hours(tmp_path, sheet, schedules=export))[:2]]
    assert zones == ["Asia/Tokyo", "UTC"]
    assert one_line(
        by_hours(tmp_path, f"{sheet}d3,lab,a\n", schedules=export).err, "has nights for namespace a"
    )
    assert providers(by_hours(tmp_path, "node,Hours\nd1,lab\n", schedules=export[1:])) == ["b/lab"]


def test_folder_is_read_only_with_its_path(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "hours").mkdir()
    for number, body in enumerate(SCHEDULES):
        written(tmp_path / "hours", body, name=f"{number}.yaml")
    assert "write ./hours" in refusal(of_sheet(tmp_path, SHEET, "--schedule=hours", "--ignore=Hours"))
    refused = of_sheet(tmp_path, SHEET, "--schedule=hours", "--schedule-by=Hours")
    assert (refused.status, "write ./hours" in refused.err) == (2, True)
    assert (
        of_sheet(tmp_path, SHEET, "--schedule=./hours", "--schedule-by=Hours").out
        == by_hours(tmp_path, SHEET).out
    )


def test_option_needs_a_sheet_its_column_and_a_file(tmp_path):
    assert of_sheet(tmp_path, SHEET, "--schedule-by=Hours").status == 2
    assert one_line(
        by_hours(tmp_path, "node,When\nd1,tokyo\n").err, "--schedule-by: no column", "has node, When"
    )
    ended = run("init", "--nodes=d1", "--schedule", tmp_path / "hours.yaml", "--schedule-by=Hours")
    assert (ended.status, "--schedule-by does not work with --nodes" in ended.err) == (2, True)


def test_forgotten_option_is_named(tmp_path):
    assert "--schedule-by Hours" in refusal(of_sheet(tmp_path, SHEET))
    assert not remarks(by_hours(tmp_path, SHEET), "ColumnsIgnored")
    assert one_line(of_sheet(tmp_path, SHEET, "--schedule", tmp_path / "hours.yaml").err, "--schedule-by")


def test_like_with_several_schedules_needs_the_column(tmp_path):
    first = by_hours(tmp_path, SHEET, "--on-unlock")
    like = written(tmp_path, *printed(first), name="fleet.yaml")
    assert "--schedule-by" in refusal(of_sheet(tmp_path, SHEET, "--like", like, "--ignore=Hours"))
    kept = by_hours(tmp_path, SHEET, "--like", like)
    assert (kept.out, "PatternMachinesDiffer" in codes(kept)) == (first.out, False)


def test_unchanged_sheet_changes_nothing(floors):
    assert not remarks(beside(floors, SHEET), "OutputDiffers")


def test_changed_cell_moves_only_its_machine(floors):
    assert (
        beside(floors, SHEET.replace("d3,tokyo", "d3,Lab C6"))
        .remark("OutputDiffers")
        .text.endswith(" in default/d3")
    )


def test_changed_member_replaces_that_of_the_cluster(floors):
    changed = [hours("freeze", "Asia/Tokyo") if each == hours("freeze") else each for each in SCHEDULES]
    assert (
        beside(floors, SHEET, schedules=changed).remark("OutputDiffers").text.endswith(" in default/freeze")
    )


def test_dropped_schedule_of_another_machine_gets_a_warning(floors, subtests):
    moved = SHEET.replace("d3,tokyo", "d3,london")
    assert "NeededScheduleDropped" not in codes(beside(floors, moved))
    left_out = "node,Hours,Lend\nd1,london,yes\nd2,lab-c6,yes\nd3,tokyo,no\n"
    assert "default/tokyo-nights" in providers(beside(floors, left_out, "--only=lend=yes"))
    floors.add("default", plain_desk("own", schedule=live(floors, "d3")["spec"]["schedule"]))
    assert "NeededScheduleDropped" not in codes(beside(floors, SHEET))
    without_tokyo = [each for each in SCHEDULES if "tokyo" not in each["metadata"]["name"]]
    for case, ended in {
        "moved": beside(floors, moved),
        "moved, and deleted from the file": beside(floors, moved, schedules=without_tokyo),
    }.items():
        with subtests.test(case):
            assert says(ended, "NeededScheduleDropped", ": default/own. ", "deletes tokyo, tokyo-nights, if")
