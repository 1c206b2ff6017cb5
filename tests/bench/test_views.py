"""The size and the drawing time of the page, and `status`, `history` and `diff` on a cluster."""

from datetime import UTC, datetime
from pathlib import Path

from tests.bench.large_files import FLOORS, exported, fleet_text, measure
from tests.cli.views.screenshot import NOW, page_of
from tests.support.browser import chromium
from tests.support.desks import all_different, serving
from tests.support.records import usual_record


def test_page_of_a_thousand_different_machines(tmp_path: Path) -> None:
    page = page_of(tmp_path, all_different(1000))
    with chromium() as browser:
        browser.open(page, NOW)
        seconds = browser.value("performance.getEntriesByName('drawn')[0].startTime") / 1000
    print(f"\n1,000 rows: {page.stat().st_size / 1e6:.2f} MB (target 3), drawn in {seconds:.2f} s (target 1)")


def test_status_and_diff_of_a_cluster(tmp_path: Path) -> None:
    new, kubeconfig = tmp_path / "new.yaml", tmp_path / "kubeconfig"
    new.write_text(fleet_text(leaving=19))
    access = ("--kubeconfig", kubeconfig)
    with serving(exported(datetime.now(UTC)), kubeconfig):
        measure("status -A -o html", ("status", "-A", "-o", "html", *access), new)
        measure("diff NEW", ("diff", new, "-o", "json", *access), new, status=1)


def test_history_of_a_cluster(tmp_path: Path) -> None:
    """The target: with full records, `history` takes no longer than `status`."""
    file, kubeconfig, now = tmp_path / "fleet.yaml", tmp_path / "kubeconfig", datetime.now(UTC)
    file.write_text(fleet_text())
    objects = exported(now)
    for number, machine in enumerate(objects[FLOORS:]):
        machine["status"]["record"] = usual_record(number, now.replace(microsecond=0))
    with serving(objects, kubeconfig):
        for output in ((), ("-o", "json"), ("-o", "html")):
            for command in ("status", "history"):
                line = (command, "-A", *output)
                measure(" ".join(line), (*line, "--kubeconfig", kubeconfig), file)
