"""`5spot-agent check` tests the service as it is installed."""

import socket

import click
import pytest
from click.testing import CliRunner

from fivespot.agent.commands.check.installed import as_installed, is_about_service
from fivespot.agent.commands.options import Options, shared_options
from fivespot.core.agent.install.units import agent_unit

UNIT = agent_unit(kubeconfig="/k", node_name="desk-7", flags=["--poll", "--skip-host-id-check"], follows=True)


@pytest.mark.parametrize(
    ("unit", "arguments", "variable", "wanted"),
    [
        (UNIT, "", None, "True /k desk-7 poll True"),
        (UNIT, "--config=a --kubeconfig=/b --node-name=c --detector=auto", None, "False /b c auto True"),
        (UNIT, "", "/mine", "True None desk-7 poll True"),
        (agent_unit(flags=["--detector=netlink"]), "", None, "False None None netlink False"),
        ("", "", None, "False None None auto False"),
    ],
    ids=["installed", "given", "variable", "detector", "no service"],
)
def test_unit_fills_in_what_is_not_given(
    unit: str, arguments: str, variable: str | None, wanted: str
) -> None:
    @click.command()
    @shared_options
    def show(options: Options) -> None:
        it = as_installed(options, unit)
        click.echo(
            f"{it.from_node} {it.kubeconfig} {it.node_name} {it.detector_choice.value} "
            f"{it.skip_host_id_check}"
        )

    assert CliRunner().invoke(show, arguments, env={"KUBECONFIG": variable}).output.strip() == wanted


@pytest.mark.parametrize(
    ("unit", "arguments", "wanted"),
    [
        (UNIT, "--detector=auto --from-node --kubeconfig=/./k --node-name=desk-7", True),
        (UNIT, "--kubeconfig=/b", False),
        (UNIT, "--node-name=desk-8", False),
        (UNIT, "--config=/etc/5spot/reclaim.toml", False),
        (agent_unit(), "--config=/etc/5spot/reclaim.toml", True),
        (agent_unit(), "--config=mine.toml", False),
        (agent_unit(kubeconfig="/k"), f"--node-name={socket.gethostname().lower()}", True),
        ("ExecStart=/usr/local/bin/5spot-reclaim-agent", "", False),
        ("", "", False),
    ],
    ids=[
        "same",
        "kubeconfig",
        "Node",
        "file for a follower",
        "same file",
        "file",
        "default name",
        "finos",
        "none",
    ],
)
def test_only_another_option_skips_the_service(unit: str, arguments: str, wanted: bool) -> None:
    @click.command()
    @shared_options
    def show(options: Options) -> None:
        click.echo(is_about_service(options, unit))

    assert CliRunner().invoke(show, arguments, env={"KUBECONFIG": "/mine"}).output == f"{wanted}\n"
