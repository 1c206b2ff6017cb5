"""A row follows its working hours, and each schedule that it is given. No input is dropped silently."""

from datetime import UTC, datetime

import pytest

from fivespot.cli.init.rules.existing import full_spec
from tests.cli.floors import provider, reference
from tests.cli.init_runs import (
    apply,
    beside,
    floors_with_nodes,
    live,
    of_sheet,
    printed,
    refusal,
    says,
    switched_off,
)
from tests.cli.running import lines, one_line, run, written
from tests.cli.terms import followed, freeze, machines, timetable
from tests.support.desks import nights

HEADER = "node,Working hours,Timetable\n"
SHEET = f"{HEADER}d1,,g12; no-exam\nd2,9-17,\nd3,no owner,\n"
HOURS = "outside-mon-fri-0900-1700-utc"
LATER = f"{datetime.now(UTC).year + 1}-03-01"
UTC_ZONE = "--timezone=UTC"


@pytest.fixture
def floors(tmp_path):
    with floors_with_nodes(tmp_path, "d1", "d2", "d3") as cluster:
        yield cluster


@pytest.fixture
def by_cells(tmp_path):
    """The options for a folder with the timetables g12 and g14, and the freeze no-exam."""
    (folder := tmp_path / "schedules").mkdir()
    timetable(folder, "g12", LATER)
    timetable(folder, "g14", LATER)
    freeze(folder, LATER, name="no-exam")
    return (UTC_ZONE, "--schedule", folder, "--schedule-by=Timetable")


def members(ended, name):
    (spec,) = [it["spec"] for it in printed(ended) if it["metadata"]["name"] == followed(ended)[name]]
    return [it["name"] for it in spec["allOf"]]


def test_sheet_has_rooms_desks_and_servers(tmp_path, by_cells):
    ended = of_sheet(tmp_path, SHEET, *by_cells, "--on-unlock", f"--days-off={LATER}")
    assert (members(ended, "d1"), followed(ended)["d3"]) == (["g12", "no-exam"], "no-owner")
    assert run("lint", "--strict", written(tmp_path, *printed(ended))).status == 0
    assert says(ended, "ScheduleNotFollowed", "g14")


def test_order_and_repeats_in_a_cell_change_nothing(tmp_path, by_cells):
    other = SHEET.replace("g12; no-exam", "No exam;G12; g12;")
    assert of_sheet(tmp_path, other, *by_cells).out == of_sheet(tmp_path, SHEET, *by_cells).out != ""


def test_unknown_name_beside_a_known_one_is_refused(tmp_path, by_cells):
    for cell, name in {"g12; exams": "exams", '"g12, no-exam"': "g12-no-exam"}.items():
        err = refusal(of_sheet(tmp_path, SHEET.replace("g12; no-exam", cell), *by_cells))
        assert one_line(err, f"no schedule {name};", "semicolons")


def test_rows_without_hours_or_schedule_are_one_refusal(tmp_path, by_cells):
    rows = "".join(f"pc-{number},,\n" for number in range(40))
    assert one_line(
        refusal(of_sheet(tmp_path, SHEET + rows, *by_cells)), ".csv:", "6-44", "or name a schedule"
    )
    assert "it is empty" in refusal(
        of_sheet(tmp_path, "node,Working hours\nd1,\n", *by_cells[:2], by_cells[2] / "g12.yaml")
    )


def test_days_without_hours_are_not_dropped(tmp_path, by_cells):
    sheet = "node,Working hours,Working days,Timetable\nd1,,Mon-Wed,g12\n"
    assert "no hours for these days" in refusal(of_sheet(tmp_path, sheet, *by_cells))


def test_each_file_is_one_more_condition(tmp_path):
    files = ("--schedule", freeze(tmp_path, LATER), "--schedule", written(tmp_path, nights()))
    assert members(of_sheet(tmp_path, "node\nd1\n", *files), "d1") == ["nights", "no-freeze"]
    ended = of_sheet(tmp_path, "node,Working hours\nd1,9-17\n", UTC_ZONE, *files, *files[:2])
    assert (members(ended, "d1"), len(printed(ended))) == ([HOURS, "nights", "no-freeze"], 5)


def test_repeated_schedule_takes_no_name(tmp_path):
    ended = of_sheet(tmp_path, "node\nd1\n", "--schedule", freeze(tmp_path), "--schedule=nights")
    assert (ended.status, "takes only files" in ended.err) == (2, True)


def test_two_schedules_never_get_one_name(tmp_path, by_cells):
    other = written(tmp_path, nights(name="g12"), name="other.yaml")
    assert "different schedules g12" in refusal(of_sheet(tmp_path, SHEET, *by_cells, "--schedule", other))
    files = ("--schedule", other, "--schedule", by_cells[2] / "g12.yaml")
    assert "different schedules g12" in refusal(of_sheet(tmp_path, "node\nd1\n", *files))
    either = [reference("TimeBasedSpotSchedule", name) for name in ("g12", "g14")]
    written(by_cells[2], provider("CompositeSpotSchedule", "g12-and-no-exam", anyOf=either))
    assert "another schedule" in refusal(of_sheet(tmp_path, f"{SHEET}d4,,g12 and no-exam\n", *by_cells))


def test_no_owner_keeps_triggers_only_with_a_timetable(tmp_path, by_cells):
    sheet = f"{HEADER}d1,no owner,g12\nd2,no owner,no-exam\nd3,no owner,\n"
    specs = machines(of_sheet(tmp_path, sheet, *by_cells, "--on-unlock", "--program=java")).values()
    assert [("reclaim" in it, "killIfCommands" in it) for it in specs] == [
        (True, True),
        *[(False, False)] * 2,
    ]
    flags = (UTC_ZONE, "--on-unlock", "--schedule", by_cells[2] / "g12.yaml")
    assert "reclaim" in machines(of_sheet(tmp_path, "node,Working hours\nd1,no owner\n", *flags))["d1"]


def test_name_of_a_schedule_does_not_make_a_server(tmp_path):
    file = written(tmp_path, nights("00:00", "24:00", name="no-owner"))
    assert says(of_sheet(tmp_path, "node\nd1\n", "--schedule", file), "OwnerUnprotected", "d1")


def test_like_skips_a_server_but_not_a_teaching_room(tmp_path, by_cells):
    sheet = f"{HEADER}d1,no owner,no-exam\nd2,no owner,g12\n"
    first = of_sheet(tmp_path, sheet, *by_cells, "--on-unlock")
    for bodies in (printed(first), printed(first)[-2:]):
        like = written(tmp_path, *bodies)
        assert of_sheet(tmp_path, sheet, *by_cells, "--like", like).out == first.out


def test_option_that_fits_no_row_is_refused(tmp_path, by_cells, subtests):
    servers = f"{HEADER}# staff follow\nd1,no owner,no-exam\n"
    flags = ("--on-unlock", "--program=java", f"--days-off={LATER}", f"--schedule={freeze(tmp_path, LATER)}")
    for flag in flags:
        with subtests.test(flag):
            assert one_line(refusal(of_sheet(tmp_path, servers, *by_cells, flag)), flag.partition("=")[0])
            assert printed(of_sheet(tmp_path, f"{servers}#d2,9-17,no-freeze\n", *by_cells, flag))
    assert "--days-off" in refusal(of_sheet(tmp_path, "node\nd1\n", UTC_ZONE, f"--days-off={LATER}"))


def test_no_without_its_cells_gets_through(floors):
    sheet = "node,Working hours\nd1,no owner\nd2,9-17\n"
    flags = (UTC_ZONE, "--on-unlock", f"--days-off={LATER}")
    apply(floors, beside(floors, sheet, *flags))
    ended = beside(floors, sheet.replace("d2,9-17", "#d2 has left"), *flags)
    assert (switched_off(ended), says(ended, "OnlySwitchedOff", "--on-unlock")) == (["default/d2"], True)


def test_no_gets_through_a_refusal_and_nothing_else_does(floors, by_cells):
    first = beside(floors, SHEET, *by_cells, "--on-unlock")
    apply(floors, first)
    edited = SHEET.replace("d2,", "#d2,").replace("g12;", "g14;")
    apply(floors, ended := beside(floors, edited, *by_cells))
    assert (switched_off(ended), says(ended, "OnlySwitchedOff", "onUnlock from d1")) == (["default/d2"], True)
    before = {it["metadata"]["name"]: full_spec(it) for it in printed(first)}
    before["d2"]["enabled"] = False
    assert {it["metadata"]["name"]: full_spec(it) for it in printed(ended)} == before
    assert "onUnlock from d1" in refusal(beside(floors, edited, *by_cells))


def test_last_host_leaves_the_room_of_a_file(floors, by_cells):
    files = [f"--schedule={by_cells[2]}/{room}.yaml" for room in ("g12", "g14")]
    for room in ("g14", "g12"):
        apply(floors, beside(floors, f"node,Timetable\nd1,g12\nd2,{room}\n", *files, by_cells[3]))
    assert printed(beside(floors, "node,Timetable\nd1,g12\nd2,g12\n", files[0], by_cells[3]))


def test_night_shift_before_a_day_off_needs_no_advice(tmp_path):
    ended = of_sheet(tmp_path, "node,Working hours\nd1,22:00-06:00\n", UTC_ZONE, "--days-off=2099-03-04")
    assert "ClosedDateOpen" not in run("lint", written(tmp_path, *printed(ended)), "-o", "json").out


def test_days_off_are_those_of_one_zone(tmp_path):
    sheet = "node,Working hours,Timezone\nd1,9-17,Europe/Warsaw\nd2,9-17,America/Toronto\nd3,no owner,UTC\n"
    assert one_line(refusal(of_sheet(tmp_path, sheet, f"--days-off={LATER}")), "America/Toronto", "--only")
    assert printed(of_sheet(tmp_path, sheet, f"--days-off={LATER}", "--only=node=d2", "--only=node=d3"))


def test_days_off_take_only_what_holidays_take(tmp_path):
    for text in ("26.03.2027", "2027-02-30", "2027-03-29/2027-03-26", "20270326", "", "2027-03-26,"):
        ended = of_sheet(tmp_path, "node,Working hours\nd1,9-17\n", UTC_ZONE, f"--days-off={text}")
        assert (ended.status, len(lines(ended.err, "'--days-off'", "real dates"))) == (2, 1), text


def test_mistyped_year_of_days_off_is_refused_or_shown(tmp_path):
    def ended(text):
        return of_sheet(tmp_path, "node,Working hours\nd1,9-17\n", UTC_ZONE, f"--days-off={text}")

    assert "longer than a year" in ended("2027-03-26/2028-03-30").err
    assert says(ended("2020-04-01,2099-01-01/2099-12-31"), "DaysOff", "2020-04-01 (past)", "(365 days)")


def test_host_that_does_not_follow_its_room_is_named(tmp_path, by_cells):
    sheet = "node,Room,Timetable\nd1,G12,g12\nd2,G14,g12\nd3,Attic,g12\n"
    ended = of_sheet(tmp_path, sheet, *by_cells[1:])
    assert ended.remark("RoomScheduleNotFollowed").text.endswith("g14, but do not follow its schedule: d2")


def test_server_makes_no_local_time_ambiguous(tmp_path):
    sheet = "node,Working hours\nd1,9-17\nd2,no owner\n"
    fleet = written(tmp_path, *printed(of_sheet(tmp_path, sheet, "--timezone=Asia/Tokyo")))
    assert "2027-06-01T01:00:00Z" in run("explain", "d1", fleet, "--at=2027-06-01T10:00").out
    assert run("simulate", fleet, "--at=2027-06-01T10:00").status == 0


def test_other_days_off_give_another_schedule(tmp_path):
    def name(*flags):
        return followed(of_sheet(tmp_path, "node,Working hours\nd1,9-17\n", UTC_ZONE, *flags))["d1"]

    both = name("--days-off=2027-03-26,2027-03-29")
    assert both == name("--days-off=2027-03-29", "--days-off=2027-03-26") != name("--days-off=2027-03-26")


def test_changed_cells_and_days_off_need_no_overwrite(floors, by_cells):
    apply(floors, beside(floors, "node\nd1\nd2\nd3\n", UTC_ZONE, "--on-unlock"))
    for rows, days_off in (
        ("d1,,g12; no-exam\nd2,9-17,\nd3,no owner,no-exam\n", [f"--days-off={LATER}"]),
        ("d1,,g14\nd2,9-17,no-exam\nd3,no owner,\n", [f"--days-off={LATER}/{LATER[:4]}-03-31"]),
        ("d1,9-17,\nd2,9-17,\nd3,no owner,g12\n", []),
        ("d1,9-17,g12\nd2,,g12\nd3,,g14; no-exam\n", []),
    ):
        apply(floors, ended := beside(floors, HEADER + rows, *by_cells, "--on-unlock", *days_off))
        assert live(floors, "d1")["spec"]["schedule"]["name"] == followed(ended)["d1"]


def test_changed_cell_needs_no_column_of_hours(floors, by_cells):
    for cell in ("g12; no-exam", "g14"):
        apply(floors, beside(floors, f"node,Timetable\nd1,{cell}\n", *by_cells[1:]))
    apply(floors, beside(floors, f"{HEADER}d1,9-17,g12\n", *by_cells))
    assert "would replace the hours" in refusal(beside(floors, "node,Timetable\nd1,g12\n", *by_cells[1:]))


def test_loss_of_a_schedule_that_is_not_offered_is_refused(floors, by_cells):
    apply(floors, beside(floors, SHEET, *by_cells))
    (by_cells[2] / "no-exam.yaml").unlink()
    assert "obey no-exam (" in refusal(beside(floors, SHEET.replace("; no-exam", ""), *by_cells))


def test_forgotten_second_file_is_refused(floors, tmp_path):
    files = ("--schedule", written(tmp_path, nights()), "--schedule", freeze(tmp_path))
    apply(floors, beside(floors, "node\nd1\n", *files))
    assert "no-freeze (a further condition)" in refusal(beside(floors, "node\nd1\n", *files[:2]))
    assert printed(beside(floors, "node\nd1\n", *files[:3], freeze(tmp_path, name="no-exam")))
