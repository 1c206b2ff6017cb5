"""A controller runs, but no provider controller: each report names the command that is missing."""

from pathlib import Path

import pytest

from tests.cli.running import one_line, run
from tests.cli.services import service_cluster

COMMANDS = "`5spot provider run`, or `5spot controller run --with-providers`"


@pytest.mark.quick(0)
def test_new_machine_names_the_provider_controller(tmp_path: Path) -> None:
    with service_cluster(tmp_path) as here, here.running("controller run"):
        here.add_desk("desk-1")
        here.wait_for_phase("desk-1", "Inactive")
        assert here.is_closed("desk-1")
        assert "None" not in here.log()
        reports = [one_line(here.log(), "StatusActiveMissing")]
        reports += [
            run(*command.split(), "--kubeconfig", here.kubeconfig).out
            for command in ("status", "explain desk-1", "doctor")
        ]
    for report in reports:
        text = " ".join(report.split())
        assert COMMANDS in text
        assert "counts as inactive" in text
