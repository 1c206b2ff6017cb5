"""The options `--bootstrap-group` and `--infrastructure-group` of all commands that read machines."""

from pathlib import Path

import pytest

from tests.cli.running import run, written
from tests.support import builders
from tests.support.builders import changed

INFRASTRUCTURE = ("--infrastructure-group", "infra.example.com")


@pytest.fixture
def fleet(tmp_path: Path) -> Path:
    machine = changed(
        builders.scheduled_machine(), {"spec.infrastructureSpec.apiVersion": "infra.example.com/v1"}
    )
    return written(tmp_path, machine, builders.time_based())


def test_commands_accept_the_api_groups_of_their_options(fleet: Path) -> None:
    assert run("lint", fleet).status == 1
    assert run("lint", fleet, *INFRASTRUCTURE).status == 0
    assert run("simulate", fleet, *INFRASTRUCTURE, "--to", "1h").status == 0
    assert run("explain", "sm/desk-042", "-f", fleet, *INFRASTRUCTURE).status == 0


def test_environment_variable_adds_api_groups(fleet: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("FIVESPOT_INFRASTRUCTURE_GROUPS", "other.example.com infra.example.com")
    assert run("lint", fleet).status == 0


@pytest.mark.quick(0)
def test_printed_crds_accept_the_added_api_groups() -> None:
    assert "infra[.]example[.]com" in run("crds", *INFRASTRUCTURE).out
    assert "infrastructure[.]cluster" not in run("crds", *INFRASTRUCTURE).out


@pytest.mark.parametrize(
    "command", [("crds",), ("controller", "run"), ("doctor",), ("lint", "x"), ("simulate", "x")]
)
def test_invalid_api_group_is_refused_with_its_option(command: tuple[str, ...]) -> None:
    ended = run(*command, "--bootstrap-group", "apps")
    assert ended.status == 2
    assert (
        "Invalid value for '--bootstrap-group': 'apps' is refused: write an API group with a dot" in ended.err
    )
