"""`5spot init` refuses a spreadsheet's error in each cell that it would use."""

from tests.cli.init_runs import names, of_sheet, refusal
from tests.cli.running import lines, one_line, written
from tests.support.desks import nights

ROW = {
    "Farm": "yes",
    "node": "d1",
    "Working hours": "9-17",
    "Time zone": "UTC",
    "namespace": "lab",
    "programs": "java",
    "room": "a1",
    "floor": "2",
    "Timetable": "nights",
    "Notes": "new",
}
USED = [heading for heading in ROW if heading != "Notes"]


def with_rows(folder, *changes):
    rows = [",".join((ROW | change).values()) for change in changes]
    schedules = ("--schedule", written(folder, nights()), "--schedule-by=Timetable")
    return of_sheet(folder, "\n".join([",".join(ROW), *rows]), "--only=Farm=yes", "--label=floor", *schedules)


def test_error_is_refused_in_each_used_column(tmp_path, subtests):
    for heading in USED:
        with subtests.test(heading):
            error = refusal(with_rows(tmp_path, {heading: "#REF!"}))
            assert one_line(error, "desks.csv:2: ", f"{heading}: '#REF!' is refused", "formula")


def test_translated_error_comments_no_row_out(tmp_path, subtests):
    for cell in ("#N/A", "#NAME?", "#DIV/0!", "#NV", "#BEZUG!", "#N/D", "#¡REF!", "#Н/Д", "Err:502"):  # noqa: RUF001
        for heading in ("Farm", "node"):
            with subtests.test(cell, heading=heading):
                assert f"{cell!r} is refused" in refusal(with_rows(tmp_path, {heading: cell}))


def test_broken_column_is_named_once(tmp_path):
    error = refusal(with_rows(tmp_path, *({"node": f"d{number}", "Farm": "#REF!"} for number in range(50))))
    assert lines(error, "#REF!") == [one_line(error, "lines 2-51")]


def test_no_of_an_unknown_machine_is_refused(tmp_path):
    for heading in ("node", "namespace"):
        says_no = {"Farm": "no", "node": "d2", heading: "#REF!"}
        assert f"desks.csv:3: {heading}: " in refusal(with_rows(tmp_path, {}, says_no))


def test_error_without_an_effect_is_spared(tmp_path):
    broken = dict.fromkeys(ROW, "#REF!")
    says_no = broken | {"Farm": "no", "node": "d2", "namespace": "lab"}
    commented = broken | {"node": "#d3"}
    assert names(with_rows(tmp_path, {"Notes": "#N/A"}, says_no, commented))[-1] == "d1"


def test_error_is_no_heading(tmp_path):
    assert one_line(refusal(of_sheet(tmp_path, "node,#REF!\nd1,java\n")), "#REF!", "no heading")
