"""The page of a simulation has the warnings that the terminal gets."""

import re
from datetime import UTC, datetime, timedelta
from html import unescape
from pathlib import Path

from fivespot import load, show
from fivespot.core import simulate
from tests.cli.running import WEEK, lines, run, written
from tests.support import builders
from tests.support.desks import desks, nights, stored

START = datetime(2026, 3, 2, tzinfo=UTC)
CANCELLED_HOLIDAY = {
    "holidays": ["2026-03-03"],
    "overrides": [{"dates": ["2026-03-03"], "windows": [{"start": "10:00", "end": "12:00"}]}],
}


def on_page(html: str) -> list[str]:
    return [unescape(text) for text in re.findall('"level">warning</span><p>([^<]*)</p>', html)]


def on_terminal(err: str) -> list[str]:
    return [" ".join(line.split()[1:]) for line in lines(err, "Warning: ")]


def test_page_and_notebook_have_the_warnings_of_a_run(tmp_path: Path) -> None:
    paused = builders.changed(
        builders.scheduled_machine("desk-2"), {"metadata.annotations": {"cluster.x-k8s.io/paused": ""}}
    )
    path = written(
        tmp_path, builders.time_based(**CANCELLED_HOLIDAY), builders.scheduled_machine("desk-1"), paused
    )
    script = tmp_path / "script.yaml"
    script.write_text("[{at: 1h, release: desk-1}]")
    done = run("simulate", path, *WEEK, "--script", script, "-o", "html", "--display-tz", "Asia/Tokyo")
    pause, event, holiday = on_page(done.out)
    assert [pause, event, holiday] == on_terminal(done.err)
    assert "keeps default/desk-2" in pause
    assert event.startswith("Mon 2026-03-02 01:00:00 +00:00 release: default/desk-1 has no effect")
    assert "no effect on 2026-03-03" in holiday
    entries = [{"at": "1h", "release": "desk-1"}]
    result = simulate(load(path), start=START, end=START + timedelta(weeks=1), script=entries)
    assert on_page(show(result, timezone="Asia/Tokyo").html) == [pause, event, holiday]


def test_page_warns_of_files_and_the_past_as_text(tmp_path: Path) -> None:
    folder = tmp_path / "<em>&amp;"
    folder.mkdir()
    written(folder, *stored([nights(), *desks(1)]))
    (folder / "kustomization.yaml").write_text("resources: [fleet.yaml, example.org/base]\n")
    done = run("simulate", folder, "--from", "2020-03-02T00:00:00Z", "-o", "html")
    kustomization, past = on_page(done.out)
    assert [kustomization, past] == on_terminal(done.err)
    assert "<em>&amp;/kustomization.yaml: it has remote" in kustomization
    assert "is in the past" in past
