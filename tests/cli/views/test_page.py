"""The page of `-o html`, in a real Chromium."""

from pathlib import Path

import pytest

from fivespot import show
from fivespot.cli.shared.views.page import page_of as page_text
from fivespot.core import simulate
from fivespot.core.library.fleet import Fleet
from tests.cli.findings import checked_overview
from tests.cli.views.screenshot import NOW, bank, page_of
from tests.support.browser import DOWN, ENTER, ESCAPE, TAB, UP, Browser
from tests.support.desks import EVENING, WEEK, all_different, desks, nights, reclaimed, stored

pytestmark = [pytest.mark.slow, pytest.mark.xdist_group("test_page")]


@pytest.fixture(scope="module")
def week(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return page_of(tmp_path_factory.mktemp("page"), bank())


@pytest.mark.parametrize("scheme", ["light", "dark"])
@pytest.mark.parametrize("size", [(1440, 900), (920, 700), (375, 700)], ids=["desktop", "tablet", "phone"])
def test_page_fits_each_size_and_scheme(
    browser: Browser, week: Path, size: tuple[int, int], scheme: str
) -> None:
    browser.open(week, NOW, size, scheme)
    browser.click(".row summary")
    assert browser.value(
        "[...document.querySelectorAll('body *')].every(e => e.getBoundingClientRect().right <= innerWidth)"
    )
    assert browser.value(
        "[...document.querySelectorAll('#days span')].every(e => e.scrollWidth <= e.clientWidth)"
    )
    red = browser.value("parseInt(getComputedStyle(document.body).backgroundColor.slice(4))")
    assert (red < 128) == (scheme == "dark")
    assert browser.texts(".figure")[1:] == ["126", "87", "124"]


def test_bars_and_now_are_at_their_times(browser: Browser, week: Path) -> None:
    browser.open(week, NOW)
    track = "document.querySelector('.row .track')"
    hour = browser.value(f"{track}.offsetWidth") / 168
    night = browser.value(f"(bar => [bar.offsetLeft, bar.offsetWidth])({track}.querySelectorAll('.lent')[1])")
    assert night == pytest.approx([18.5 * hour, 12 * hour], abs=1.5)
    assert browser.value(f"parseFloat(getComputedStyle({track}, '::after').left)") == pytest.approx(
        45 * hour, abs=1
    )
    assert browser.texts("#now") == ["Now 21:00"]
    browser.open(week, NOW + WEEK)
    assert browser.texts("#now") == ["Start 00:00"]


def test_keyboard_searches_and_explains(browser: Browser, week: Path) -> None:
    browser.open(week, NOW)
    browser.press("/London/desk-4")
    assert browser.texts("#count") == ["10 machines in 2 groups"]
    browser.press(TAB + DOWN + ENTER)
    assert browser.texts(".why") == ["For example, desk-49 should be out of the cluster."]
    assert browser.texts("[aria-current] span")[0] == "Override"
    browser.press(ESCAPE)
    assert browser.texts(".why") == []
    browser.press(UP + UP + "x")
    assert browser.texts(".row, #empty") == ["No machine found."]


def test_times_follow_a_clock_change(browser: Browser, tmp_path: Path) -> None:
    browser.open(page_of(tmp_path, [nights(timezone="America/New_York"), *desks(1)]), NOW)
    browser.click(".row summary")
    assert browser.texts("tr:has(.leaving) td:first-child")[-2:] == ["Sat 07 Mar 06:30", "Sun 08 Mar 06:30"]


def test_markup_in_a_status_stays_text(browser: Browser, tmp_path: Path) -> None:
    text = "</script><!--<em>\"'&amp; {{ 1 }}</em>"
    fleet = Fleet.from_documents(stored([nights(), reclaimed(desks(1)[0], text)]))
    page = tmp_path / "status.html"
    page.write_text(page_text(checked_overview(fleet, EVENING), None, text), encoding="utf-8")
    browser.open(page, EVENING)
    browser.click(".row summary")
    for part in (".dates", ".attention", ".why", ".steps", ".periods"):
        assert text in browser.texts(part)[0]
    assert browser.texts("em") == []


@pytest.mark.ci(0)
def test_thousand_different_machines_take_less_than_3_mb(browser: Browser, tmp_path: Path) -> None:
    page = page_of(tmp_path, all_different(1000))
    assert page.stat().st_size < 3_000_000
    browser.open(page, NOW)
    assert browser.value("document.querySelectorAll('.row').length") == 1000
    browser.value("document.querySelector('.row:last-child').scrollIntoView()")
    browser.wait_for("document.querySelector('.row:last-child .lent')")


def test_page_in_a_notebook_keeps_to_its_frame(tab: Browser, tmp_path: Path) -> None:
    result = simulate(Fleet.from_documents(bank()), start=NOW, end=NOW + WEEK)
    cell = show(result)._repr_html_()
    notebook = tmp_path / "notebook.html"
    notebook.write_text(
        '<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,">'
        f"<p id=data class=lent>text</p>{cell}{cell}<script>onload = () => performance.mark('drawn')</script>"
    )
    tab.open(notebook, NOW)
    assert (
        tab.value("getComputedStyle(document.querySelector('.lent')).backgroundColor") == "rgba(0, 0, 0, 0)"
    )
    assert tab.value("[typeof byId, document.styleSheets.length]") == ["undefined", 0]
    tab.enter_frame(1)
    assert tab.value("document.querySelectorAll('.row .lent').length") > 10
    assert tab.value("origin") == "null"
    assert tab.console() == []
