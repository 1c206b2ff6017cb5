"""Run the unit tests of promtool, beside the alerts that we ship."""

import shutil
import subprocess
from pathlib import Path

from tests.support.gobuild.programs import skip_or_fail
from tests.support.prometheus.shipped import RULE_FILE


def promtool(folder: Path, cases: str, rules: str = RULE_FILE) -> None:
    program = shutil.which("promtool") or skip_or_fail(
        "no promtool: install the distribution's package prometheus"
    )
    (folder / "rules.yaml").write_text(rules)
    (folder / "cases.yaml").write_text(cases)
    done = subprocess.run(
        [program, "test", "rules", "cases.yaml"], cwd=folder, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
