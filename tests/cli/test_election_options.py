"""The options of the leader election."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from fivespot.cli.main import cli


@pytest.mark.parametrize("count", ["2", "0", "many"])
def test_sharded_instances_are_refused(count: str) -> None:
    """Otherwise, several instances would all handle the whole fleet."""
    done = CliRunner().invoke(cli, ["controller", "run"], env={"OPERATOR_INSTANCE_COUNT": count})
    assert done.exit_code == 2
    assert f"Invalid value for 'OPERATOR_INSTANCE_COUNT': {count} is refused" in done.output
    assert "replicas with leader election" in " ".join(done.output.split())


@pytest.mark.parametrize("count", ["", " ", "1"])
def test_single_instance_setting_is_accepted(count: str, tmp_path: Path) -> None:
    environment = {"OPERATOR_INSTANCE_COUNT": count, "HOME": str(tmp_path), "KUBECONFIG": ""}
    done = CliRunner().invoke(cli, ["controller", "run"], env=environment)
    assert "no kubeconfig found" in done.output
