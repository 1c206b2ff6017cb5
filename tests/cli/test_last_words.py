"""A controller outside a pod names the Nodes that it leaves open."""

import shutil
import signal
from pathlib import Path

import pytest

from fivespot.core.decision.plain_node.messages import close_command
from tests.cli.running import FIVESPOT, ROOT, lines, one_line
from tests.cli.services import SECONDS, service_cluster

pytestmark = pytest.mark.quick(0)
TRIAL = "controller run --with-providers"


def test_hangup_names_only_open_nodes(tmp_path: Path) -> None:
    # The tests may run under nohup.
    command = ("env", "--default-signal=HUP", *FIVESPOT)
    with (
        service_cluster(tmp_path) as here,
        here.running(f"{TRIAL} --log-level error", command=command) as process,
    ):
        here.add_desk("desk-7")
        here.add_desk("desk-8", active=False)
        here.wait_for_phase("desk-7", "Active")
        here.wait_for_phase("desk-8", "Inactive")
        process.send_signal(signal.SIGHUP)
        assert process.wait(SECONDS) == -signal.SIGHUP
        assert not here.is_closed("desk-7")
    assert one_line(here.log(), "Node desk-7 is still lent", "nothing answers", close_command(["desk-7"]))
    assert "desk-8" not in here.log()
    assert (tmp_path / "out").read_text() == ""


def test_controller_outlasts_an_upgrade_of_its_files(tmp_path: Path) -> None:
    """The manual installs the new commands while the old controller runs."""
    installed = shutil.copytree(ROOT / "src/fivespot", tmp_path / "installed/fivespot")
    with (
        service_cluster(tmp_path) as here,
        here.running(TRIAL, {"PYTHONPATH": str(installed.parent), "PYTHONSAFEPATH": "1"}) as process,
    ):
        here.wait_for_log("leading")
        for module in installed.rglob("*.py"):
            module.write_text("raise ImportError('of another version')")
        here.add_desk("desk-7")
        here.wait_for_phase("desk-7", "Active")
        process.terminate()
        assert process.wait(SECONDS) == 0, here.log()
    assert one_line(here.log(), "Node desk-7 is still lent")


def test_pod_ends_without_naming_nodes(tmp_path: Path) -> None:
    """A standby or the next pod takes over."""
    line = f"{TRIAL} --metrics-port 0 --health-port 0"
    with (
        service_cluster(tmp_path) as here,
        here.running(line, {"KUBERNETES_SERVICE_HOST": "127.0.0.1"}) as process,
    ):
        here.add_desk("desk-7")
        here.wait_for_phase("desk-7", "Active")
        process.terminate()
        assert process.wait(SECONDS) == 0
    assert not lines(here.log(), "nothing answers")
