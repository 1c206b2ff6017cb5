"""`fivespot.show`. test_page.py opens its frame in a browser."""

from datetime import UTC, datetime, timedelta
from html import unescape
from pathlib import Path

import attrs
import pytest

from fivespot import load, show
from fivespot.core import InvalidSpec, simulate
from tests.cli.running import WEEK, run, written
from tests.support import builders

START = datetime(2026, 3, 2, tzinfo=UTC)


def test_notebook_shows_the_page_of_the_command(tmp_path: Path) -> None:
    path = written(tmp_path, builders.time_based(), *map(builders.scheduled_machine, ("desk-1", "desk-2")))
    result = simulate(load(path), start=START, end=START + timedelta(weeks=1))
    page = show(result, timezone="Asia/Tokyo")
    assert f"{page.html}\n" == run("simulate", path, *WEEK, "-o", "html", "--display-tz", "Asia/Tokyo").out
    frame = page._repr_html_()
    assert (frame.count("<"), unescape(frame.split('srcdoc="')[1].split('"')[0])) == (2, page.html)
    part = show(attrs.evolve(result, machines=result.machines[:1])).html
    assert ("desk-2" in part, '<dt>Machines</dt><dd class="figure">1<' in part) == (False, True)
    with pytest.raises(InvalidSpec, match="Europe/Londn"):
        show(result, timezone="Europe/Londn")


def test_page_names_what_was_not_simulated(tmp_path: Path) -> None:
    result = simulate(load(tmp_path / "typo.yaml", strict=False), start=START, end=START + timedelta(days=1))
    assert f"not simulated: {result.problems[0]}" in show(result).html
