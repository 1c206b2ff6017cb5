"""`5spot simulate -o calendar`."""

import contextlib
import io
from pathlib import Path

import pytest

from fivespot.cli import main
from fivespot.cli.shared.printing.words import name_ranges
from fivespot.cli.shared.views.rules.activity import Activity
from fivespot.cli.shared.views.rules.half_hours import Mark
from fivespot.cli.shared.views.symbols import SYMBOLS
from tests.cli.running import EXAMPLES, WEEK, one_line, run, written
from tests.support.builders import changed
from tests.support.desks import desks, nights
from tests.support.fake_terminal import Terminal


@pytest.mark.quick(0)
def test_sixty_desks_with_own_labels_fit_one_screen(tmp_path: Path) -> None:
    floor = [changed(desk, {"metadata.labels.seat": str(n)}) for n, desk in enumerate(desks(60))]
    out = run(
        "simulate", written(tmp_path, nights(), *floor), "-o", "calendar", "--from", "2026-03-26T12:00:00Z"
    ).out
    assert len(out.splitlines()) < 24
    assert max(map(len, out.splitlines())) <= 80
    assert "60 machines: desk-01..60" in out
    assert one_line(out, "Fri 27") == f"Fri 27 Mar  {'▇' * 13}{'·' * 24}{'▇' * 11}  12.0 h"
    assert one_line(out, "Sun 29").endswith("11.0 h clock +1h")


def test_calendar_is_the_default_only_on_a_terminal() -> None:
    for stream, options, drawn in (
        (Terminal(), (), True),
        (Terminal(), ("-o", "table"), False),
        (Terminal(), ("--at", WEEK[1]), False),
        (io.StringIO(), (), False),
    ):
        with contextlib.redirect_stdout(stream):
            assert main.run(["simulate", str(EXAMPLES / "lab.yaml"), *options]) == 0
        assert ("▇" in stream.getvalue()) == drawn


def test_schedule_without_machines_is_drawn_in_any_zone(tmp_path: Path) -> None:
    out = run(
        "simulate", written(tmp_path, nights()), "-o", "calendar", *WEEK, "--display-tz", "Asia/Tokyo"
    ).out
    assert one_line(out, "Tue 03") == f"Tue 03 Mar  {'·' * 7}{'▇' * 24}{'·' * 17}  12.0 h"


def test_picture_of_one_instant_is_refused() -> None:
    done = run("simulate", EXAMPLES, "-o", "html", "--at", WEEK[1])
    assert (done.status, done.out) == (2, "")


def test_each_cell_has_its_own_symbol() -> None:
    cells = [*Activity, *Mark, None]
    assert len({SYMBOLS[cell][0] for cell in cells}) == len(cells)


def test_range_of_names_has_no_gap() -> None:
    names = ["a", "a10", "a8", "a9", "a12", "b01", "b02", "b03", "b4"]
    assert name_ranges(names, 9) == "a, a8..10, a12, b4, b01..03"
    assert name_ranges(names, 2) == "a, a8..10 and 5 more"
