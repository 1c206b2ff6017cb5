"""The core-hours and GPU-hours of `5spot history`. An unknown size never counts as 0."""

import csv
import io
import json
from pathlib import Path

import pytest

import fivespot
from tests.cli.running import one_line, run, written
from tests.cli.views.recorded_nights import MORNING, history, office
from tests.support.records import LENT, LOST, record_of

SIZE = {"millicores": 7500, "memoryBytes": 2**35, "gpus": 2}
NIGHT = [(12, LENT)]


def export_of(folder: Path, *desks: tuple[dict | None, list]) -> Path:
    """Write three desks, each with its size and one night. The first two are in room a."""
    schedule, *machines = office()
    for machine, (size, night) in zip(machines, desks, strict=True):
        machine["status"] |= {"record": record_of([night], MORNING), "lastSize": size}
    return written(folder, schedule, *machines)


@pytest.fixture
def export(tmp_path: Path) -> Path:
    return export_of(tmp_path, (SIZE, NIGHT), (None, NIGHT), (None, NIGHT))


def sums(period: dict) -> tuple:
    return period["coreHours"], period["gpuHours"], period["unknownSizeHours"]


@pytest.mark.parametrize("options", [(), ("--month",), ("--by", "room"), ("-o", "html")])
def test_total_says_that_it_lacks_hosts(export: Path, options: tuple[str, ...]) -> None:
    out = history(export, *options)
    assert "Core-hours: at least 90.0. GPU-hours: at least 24.0. For 24.0 lent hours" in out
    assert "in its last loan" in out


def test_rows_are_exact_or_partial_or_unknown(export: Path) -> None:
    assert one_line(history(export, "desk-01"), "March").split()[-2:] == ["90.0", "24.0"]
    assert one_line(history(export, "desk-02"), "March").split()[-2:] == ["unknown", "unknown"]
    rooms = [" ".join(line.split()) for line in history(export, "--by", "room").splitlines()[4:6]]
    assert [each.rpartition(" 0.0 ")[2] for each in rooms] == [
        "at least 90.0 at least 24.0",
        "unknown unknown",
    ]


def test_json_has_null_for_unknown(export: Path) -> None:
    found = json.loads(history(export, "--by", "room", "-o", "json"))
    known, unknown, _ = found["machines"]
    assert (known["lastSize"], unknown["lastSize"]) == (SIZE, None)
    assert [sums(each) for each in (*known["windows"], *unknown["months"])] == [(90, 24, 0), (None, None, 12)]
    assert [sums(each["total"]) for each in (found, *found["groups"])] == [
        (90, 24, 24),
        (90, 24, 12),
        (None, None, 12),
    ]


def test_csv_appends_its_columns(export: Path) -> None:
    def ends(*options: str) -> list[list[str]]:
        head, *rows = csv.reader(io.StringIO(history(export, "-o", "csv", *options)))
        return [row[head.index("faults") + 1 :] for row in (head, *rows)]

    assert ends() == [["core_hours", "gpu_hours"], ["90.0", "24.0"], ["", ""], ["", ""]]
    assert ends("--by", "room") == [
        ["core_hours", "gpu_hours", "unknown_size_hours"],
        ["90.0", "24.0", "12.0"],
        ["", "", "12.0"],
    ]


def test_notes_name_the_last_loan_and_the_unknown_hosts(export: Path) -> None:
    done = run("history", "-f", export, "-o", "csv")
    assert done.remark("SizeUnknown").machines == ("default/desk-02", "default/desk-03")
    assert "SizeOfLastLoan" in done.codes()


def test_library_has_none_for_unknown(export: Path) -> None:
    found = fivespot.core.histories(fivespot.load(export))
    hours = [(each.core_hours(each.last_window), each.gpu_hours(each.month(MORNING))) for each in found]
    assert hours == [(90, 24), (None, None), (None, None)]


@pytest.mark.parametrize(
    ("desks", "total"),
    [
        (((SIZE, NIGHT), (None, LOST), (None, LOST)), (90, 24, 0)),
        (((SIZE, LOST), (None, NIGHT), (None, LOST)), (None, None, 12)),
        ((({}, NIGHT), (SIZE | {"gpus": -1}, NIGHT), (SIZE, NIGHT)), (90, 24, 24)),
    ],
    ids=["never lent", "only unknown hosts lent", "damaged"],
)
def test_total_lacks_only_lent_hours_without_a_size(tmp_path: Path, desks: tuple, total: tuple) -> None:
    assert sums(json.loads(history(export_of(tmp_path, *desks), "-o", "json"))["total"]) == total
