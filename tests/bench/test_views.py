"""The size and the drawing time of the page, and the memory of `status` and `diff`. test_large_file.py has `simulate`."""

import json
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path

import yaml

from tests.bench.test_large_file import FLOORS, MACHINES, MEASURE, fleet_text
from tests.cli.running import FIVESPOT
from tests.cli.views.screenshot import NOW, page_of
from tests.support.browser import chromium
from tests.support.desks import all_different, serving, stored


def test_page_of_a_thousand_different_machines(tmp_path: Path) -> None:
    page = page_of(tmp_path, all_different(1000))
    with chromium() as browser:
        browser.open(page, NOW)
        seconds = browser.value("performance.getEntriesByName('drawn')[0].startTime") / 1000
    print(f"\n1,000 rows: {page.stat().st_size / 1e6:.2f} MB (target 3), drawn in {seconds:.2f} s (target 1)")


def test_status_and_diff_of_ten_thousand_machines(tmp_path: Path) -> None:
    text = fleet_text(MACHINES, FLOORS)
    (tmp_path / "old.yaml").write_text(text)
    (tmp_path / "new.yaml").write_text(text.replace('"18:', '"19:'))
    # One desk of each floor is simulated. The others are copies of it.
    few = stored(list(yaml.load_all(fleet_text(FLOORS, FLOORS), yaml.CSafeLoader)), datetime.now(UTC))
    copies = (
        json.dumps(few[FLOORS + n % FLOORS]).replace(f"desk-{n % FLOORS}", f"desk-{n}")
        for n in range(MACHINES)
    )
    print(f"\n{MACHINES:,} machines")
    with serving([*few[:FLOORS], *map(json.loads, copies)], tmp_path / "kubeconfig"):
        for line in (
            "status -A -o html",
            "diff old.yaml new.yaml -o json",
            "diff new.yaml -o json",
        ):
            # Status 1 of `diff` is no failure.
            accepting = ("sh", "-c", f'"$@"; test $? = {int(line.startswith("diff"))}', "sh")
            command = (*accepting, *FIVESPOT, *line.split(), "--kubeconfig", "kubeconfig")
            told = subprocess.check_output([sys.executable, "-c", MEASURE, *command], text=True, cwd=tmp_path)
            seconds, megabytes = map(float, told.split())
            print(f"{line:32} {seconds:5.2f} s of CPU, {megabytes:.0f} MB (target 250)")
