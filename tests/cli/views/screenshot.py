"""Make the pictures in docs/images again: `.venv/bin/python -m tests.cli.views.screenshot`.

Debian's fonts-inter has their font.
"""

import tempfile
from datetime import timedelta
from pathlib import Path

from fivespot.core.names import OVERRIDE
from tests.cli.running import ROOT, WEEK, run, written
from tests.support.browser import chromium
from tests.support.builders import Manifest
from tests.support.desks import MONDAY, desks, nights, placed, reclaimed, stored
from tests.support.records import HOUR, LATE, LOST, WHOLE, record_of

NOW = MONDAY + timedelta(days=1, hours=21)
MORNING = MONDAY + timedelta(days=17, hours=7)
IMAGES = ROOT / "docs" / "images"


def bank() -> list[Manifest]:
    """An invented fleet in three cities."""
    weekends = {"days": ["sat-sun"], "start": "06:30", "end": "06:30"}
    london, new_york = nights(), nights("18:00", timezone="America/New_York")
    for schedule in (london, new_york):
        schedule["spec"]["windows"].append(weekends)
    floor = desks(60, reclaim={"rejoinAfter": "24h"})
    floor[6] = reclaimed(floor[6])
    for desk in floor[48:]:
        desk["metadata"]["annotations"] = {OVERRIDE: "off until 2026-03-04T12:00:00Z"}
    return [
        *placed("london", [london, *floor]),
        *placed("new-york", [new_york, *desks(40, "trader")]),
        *placed(
            "tokyo",
            [nights("20:00", "07:00", "Asia/Tokyo"), *desks(24, "quant"), *desks(2, "spare", enabled=False)],
        ),
    ]


def lab() -> list[Manifest]:
    """An invented lab, an hour after a night. Some owners work late, and one host is off."""
    last_nights = [
        [],
        [LATE, WHOLE, WHOLE, LATE],
        [LOST, LOST],
        [],
        [LOST, WHOLE, WHOLE, WHOLE, WHOLE],
        [LATE, LATE, WHOLE],
    ]
    schedule, *machines = stored([nights("19:00", "07:00", "UTC"), *desks(len(last_nights))], MORNING + HOUR)
    for machine, last in zip(machines, last_nights, strict=True):
        machine["status"]["record"] = record_of([WHOLE] * (18 - len(last)) + last, MORNING)
        machine["status"]["lastSize"] = {"millicores": 16_000, "memoryBytes": 2**36, "gpus": 1}
    return placed("lab", [schedule, *machines])


def history_page(folder: Path) -> Path:
    """Write the page of `5spot history` for the lab."""
    done = run("history", "-f", written(folder, *lab()), "--month", "2026-03", "-o", "html")
    assert done.status == 0, done.err
    page = folder / "history.html"
    page.write_text(done.out, encoding="utf-8")
    return page


def page_of(folder: Path, documents: list[Manifest], *options: str | Path) -> Path:
    """Write the page of a simulated week."""
    done = run("simulate", written(folder, *documents), "-o", "html", *WEEK, *options)
    assert done.status == 0, done.err
    page = folder / "week.html"
    page.write_text(done.out, encoding="utf-8")
    return page


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch, chromium() as browser:
        browser.open(page_of(Path(scratch), bank()), NOW)
        browser.screenshot(IMAGES / "week.png")
        browser.open(history_page(Path(scratch)), MORNING, (1120, 800), has_script=False)
        browser.screenshot(IMAGES / "history.png")
