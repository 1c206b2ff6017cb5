"""`5spot init --nodes`: the machines for plain Nodes."""

import asyncio
from collections.abc import Sequence

import attrs
import click

from fivespot.cli.options.cluster import ClusterAccess
from fivespot.cli.output import echo_manifests
from fivespot.cli.terminal import progress
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.errors import shown
from fivespot.core.text import counted
from fivespot.core.tools.inventory.choice import chosen
from fivespot.core.tools.inventory.nodes import consent_notes, lendable, node_manifests, program_mistake
from fivespot.core.tools.inventory.pattern import FleetPattern, with_value


def print_machines(
    texts: Sequence[str],
    cluster: ClusterAccess,
    pattern: FleetPattern,
    notes: Sequence[str],
    *,
    programs: Sequence[str],
    allowed: AllowedGroups,
    output: str,
) -> None:
    """Print the manifests for the Nodes of `--nodes`, and on standard error what to do next."""
    if programs:
        machine = with_value(pattern.machine, "spec.killIfCommands", [*dict.fromkeys(programs)])
        if (mistake := program_mistake(machine, allowed)) is not None:
            raise click.BadParameter(f"{shown(mistake.value)}: {mistake.text}", param_hint="'--program'")
        pattern = attrs.evolve(pattern, machine=machine)
        notes = [*notes, "programs give a host back only if it runs the node agent; see docs/agent.md"]
    if secret := pattern.machine["spec"].get("kubeconfigSecretRef"):
        notes = [*notes, f"the Nodes must be those of the cluster in Secret {secret['name']}"]
    found, of_choice, of_context = asyncio.run(_read(cluster, texts))
    nodes, left_out = lendable(found)
    namespace = pattern.machine["metadata"].get("namespace") or of_context
    echo_manifests(node_manifests(nodes, pattern, namespace), output)
    lines = "\n".join([*notes, *of_choice, *left_out, *consent_notes(nodes, namespace)])
    click.echo(f"{counted(len(nodes), 'machine')} in namespace {namespace} {lines}", err=True)


async def _read(cluster: ClusterAccess, texts: Sequence[str]) -> tuple[list[NodeView], list[str], str]:
    """Return the Nodes, and the namespace of the context."""
    from fivespot.adapters.kube.client.resources import NODES  # noqa: PLC0415 - not for --help

    async with await cluster.connect() as gateway:
        with progress("reading Nodes"):
            listed = await gateway.list(NODES)
        names, notes = chosen(
            texts, {it["metadata"]["name"]: it["metadata"].get("labels") or {} for it in listed.each()}
        )
        return (
            [read_node(it) for it in listed.each() if it["metadata"]["name"] in names],
            notes,
            gateway.namespace,
        )
