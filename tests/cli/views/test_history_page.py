"""The page of `history -o html`, in a real Chromium."""

from pathlib import Path

import pytest

from tests.cli.running import written
from tests.cli.views.recorded_nights import MORNING, history, office
from tests.support.browser import Browser
from tests.support.desks import desks, nights
from tests.support.records import usual_record

pytestmark = [pytest.mark.slow, pytest.mark.xdist_group("test_page")]


def many(count: int) -> list[dict]:
    machines = desks(count)
    for number, each in enumerate(machines):
        each["metadata"]["labels"] = {"room": f"a10{number % 4}"}
        each["status"] = {"record": usual_record(number, MORNING)}
    return [nights(), *machines]


def page_of(folder: Path, objects: list[dict]) -> Path:
    page = folder / "hours.html"
    page.write_text(history(written(folder, *objects), "--by", "room", "-o", "html"), encoding="utf-8")
    return page


@pytest.mark.parametrize("width", [1280, 375])
def test_page_has_the_totals_and_fits(browser: Browser, tmp_path: Path, width: int) -> None:
    browser.open(page_of(tmp_path, office()), MORNING, (width, 800), has_script=False)
    assert browser.texts(".figure") == ["98", "77%", "24", "2 of 3"]
    assert browser.texts("#hosts td:first-child")[0] == "default/desk-03"
    assert browser.value("document.documentElement.scrollWidth") <= width


def test_large_fleet_is_one_click_away(browser: Browser, tmp_path: Path) -> None:
    browser.open(page_of(tmp_path, many(120)), MORNING, has_script=False)
    assert len(browser.texts("#hosts td:first-child")) == 50
    browser.click("#hosts summary")
    assert len(browser.texts("#hosts td:first-child")) == 120
