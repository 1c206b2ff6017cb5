"""The administrator's commands of the quick start need nothing that only Linux has."""

import signal
import socket
import subprocess
from pathlib import Path

import pytest
from click.testing import CliRunner

from fivespot.agent.main import cli
from fivespot.agent.packaging.archive import build
from tests.cli.running import MACOS, one_line
from tests.cli.services import SECONDS, service_cluster

pytestmark = pytest.mark.quick(0)


def on_macos(module: str, *arguments: str | Path) -> str:
    done = subprocess.run(
        [*MACOS, module, *arguments], capture_output=True, text=True, timeout=SECONDS, check=False
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


def test_trial_needs_no_linux(tmp_path: Path) -> None:
    main = "fivespot.cli.main"
    assert "CustomResourceDefinition" in on_macos(main, "manifests", "--trial")
    with (
        service_cluster(tmp_path) as here,
        here.running("controller run --with-providers", command=(*MACOS, main)) as process,
    ):
        here.add_desk("desk-7")
        here.wait_for_phase("desk-7", "Active")
        cluster = ("--kubeconfig", here.kubeconfig)
        assert "desk-7" in on_macos(main, "uninstall", *cluster)
        here.portal.call(
            here.server.create, "v1", "nodes", {"metadata": {"name": "pc", "labels": {"a": "b"}}}
        )
        assert "name: pc" in on_macos(main, "init", "--nodes", "a=b", "--program", "steam", *cluster)
        process.send_signal(signal.SIGINT)
        assert process.wait(SECONDS) == 0
    assert one_line(here.log(), "open files: ") == "open files: 10240"
    assert one_line(here.log(), "is still lent").startswith("Node desk-7 ")


def test_pack_needs_no_linux(tmp_path: Path) -> None:
    on_macos("fivespot.agent.main", "pack", tmp_path / "agent.pyz")
    assert (tmp_path / "agent.pyz").read_bytes() == build()


def test_other_commands_of_the_agent_ask_for_linux(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(socket, "AF_NETLINK")
    for name in cli.commands.keys() - {"pack"}:
        assert "runs only on Linux" in str(CliRunner().invoke(cli, [name]).exception), name
