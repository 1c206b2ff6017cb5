"""The table of roles agrees with the commands and the manual. tests/live/test_roles.py runs its rows."""

import itertools
from collections.abc import Iterator

import click
import pytest

from fivespot.adapters.files.installation import shipped_objects
from fivespot.cli.main import cli
from fivespot.cli.shared.installation.rules.roles import ROLE_OF_COMMAND, allows, command_of, role_notes
from fivespot.core.errors import Denial
from tests.docs.roles_table import LEAST_ROLE


def _cluster_commands(command: click.Command, *words: str) -> Iterator[str]:
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            yield from _cluster_commands(command.get_command(context, name), *words, name)
    elif any("--context" in param.opts for param in command.params):
        yield " ".join(words)


def test_each_command_for_a_cluster_has_a_row() -> None:
    assert LEAST_ROLE == ROLE_OF_COMMAND
    rows = {command.partition(" --")[0] for command in LEAST_ROLE}
    assert set(_cluster_commands(cli)) == rows | {"controller run", "provider run"}


@pytest.mark.parametrize(
    ("line", "command"),
    [
        ("reclaim release status", "reclaim release"),
        ("uninstall --yes --open-nodes", "uninstall --open-nodes"),
        ("controller run --context status", None),
        ("provider run", None),
        ("sandbox", None),
        ("reclaim", None),
    ],
)
def test_only_a_persons_command_gets_a_role(line: str, command: str | None) -> None:
    assert command_of(line.split()) == command


def test_each_role_includes_the_one_before() -> None:
    for lesser, greater in itertools.pairwise(shipped_objects("roles")):
        for rule in lesser["rules"]:
            names = rule.get("resourceNames", [None])
            for parts in itertools.product(
                rule["verbs"], rule["apiGroups"], rule["resources"], [None], names
            ):
                assert allows(greater, Denial(*parts))


@pytest.mark.parametrize("aborted", [True, False])
def test_namespace_is_advised_only_after_an_error(aborted: bool) -> None:
    """`diff` lists the other namespaces for a warning, whatever `-n` says."""
    denial = Denial("list", "5spot.finos.org", "scheduledmachines", None, None)
    (note,) = role_notes("diff", [denial], shipped_objects("roles"), aborted=aborted)
    assert ("-n NAMESPACE" in note) == aborted


def test_no_role_has_the_group_that_crosses_namespaces() -> None:
    groups = {it for role in shipped_objects("roles") for rule in role["rules"] for it in rule["apiGroups"]}
    assert ("infrastructure.cluster.x-k8s.io" in groups, "k0smotron.io" in groups) == (True, False)
