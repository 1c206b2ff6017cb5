"""`5spot init --nodes`: the machines for plain Nodes."""

import asyncio
from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

import attrs
import click

from fivespot.cli.init.options import require_agent
from fivespot.cli.init.pattern import Wish
from fivespot.cli.options.cluster import ClusterAccess
from fivespot.cli.output import echo_manifests, echo_remarks
from fivespot.cli.terminal import progress
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.plain_node.steps import is_closed
from fivespot.core.decision.reading.child_cluster import read_node, read_pod
from fivespot.core.errors import FivespotError, shown
from fivespot.core.text import counted, warning
from fivespot.core.tools.inventory.choice import chosen
from fivespot.core.tools.inventory.existing import UNCHECKED, Addition, Existing, addition, require_manifests
from fivespot.core.tools.inventory.labels import without_own_labels
from fivespot.core.tools.inventory.node_notes import consent_notes, drain_notes, system_notes
from fivespot.core.tools.inventory.nodes import lendable, node_manifests, program_mistake
from fivespot.core.tools.inventory.pattern import FleetPattern, beside_other_zone, with_value
from fivespot.core.tools.inventory.reclaim import agent_note, hold_notes, owner_first_notes, waits_for_owner

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway

_WITH_PODS: Final = 10
"""The pods of at most so many Nodes are named."""


def print_machines(wish: Wish, cluster: ClusterAccess, texts: Sequence[str], programs: Sequence[str]) -> None:
    """Print the manifests for the Nodes of `--nodes`, and on standard error what to do next."""
    require_agent(wish.pattern, has_programs=bool(programs), give="--program NAME")
    pattern, of_labels = without_own_labels(wish.pattern, (), ())
    machine, notes = pattern.machine, [*wish.notes, *of_labels]
    if programs:
        if lost := [it for it in machine["spec"].get("killIfCommands") or () if it not in programs]:
            notes.append(warning(f"--program replaces these programs of --like: {', '.join(lost)}"))
        machine = with_value(machine, "spec.killIfCommands", [*dict.fromkeys(programs)])
        if (mistake := program_mistake(machine, wish.allowed)) is not None:
            raise click.BadParameter(f"{shown(mistake.value)}: {mistake.text}", param_hint="'--program'")
    if note := agent_note(machine):
        notes.append(f"{note}, which gets its settings from the machine; see docs/agent.md")
        notes += owner_first_notes(machine) + hold_notes(machine)
    else:
        notes.append(
            warning("these hosts stay lent while their owners work; add --program NAME or --on-unlock")
        )
    if secret := machine["spec"].get("kubeconfigSecretRef"):
        notes.append(f"the Nodes must be those of the cluster in Secret {secret['name']}")
    wish = attrs.evolve(wish, pattern=attrs.evolve(wish.pattern, machine=machine), notes=notes)
    found, notes = asyncio.run(_compute(wish, cluster, texts))
    echo_manifests([*found.providers, *found.machines], wish.output)
    echo_remarks(notes)


async def _compute(wish: Wish, cluster: ClusterAccess, texts: Sequence[str]) -> tuple[Addition, list[str]]:
    """Return the manifests, and the lines for standard error."""
    from fivespot.adapters.kube.client.resources import NODES  # noqa: PLC0415 - not for --help

    async with await cluster.connect() as gateway:
        with progress("reading the cluster"):
            pattern, listed = wish.pattern, await gateway.list(NODES)
            namespace = pattern.machine["metadata"].get("namespace") or gateway.namespace
            labels = {it["metadata"]["name"]: it["metadata"].get("labels") or {} for it in listed.each()}
            names, of_choice = chosen(texts, labels)
            nodes, refused = lendable(
                [read_node(it) for it in listed.each() if it["metadata"]["name"] in names]
            )
            existing = Existing() if wish.overwrite else await _existing(gateway, namespace, pattern)
            pattern, renamed = beside_other_zone(pattern, existing.here) if wish.may_rename else (pattern, [])
            found = addition(node_manifests(nodes, pattern, namespace), nodes, existing)
            require_manifests(found)
            printed = {it["spec"]["node"]["name"]: it["metadata"]["name"] for it in found.machines}
            nodes = [node for node in nodes if node.name in printed]
            working = [node for node in nodes if not is_closed(node)]
            pods = {node.name: await _pods(gateway, node) for node in working[:_WITH_PODS]}
    heading = f"{counted(len(nodes), 'machine')} in namespace {namespace}"
    of_found = [*of_choice, *refused, *found.notes]
    if not nodes:
        return found, [heading, *of_found]
    schedule, *of_pattern = wish.notes
    return found, [
        heading if found.follows_stored else f"{heading} {schedule}",
        *renamed,
        *drain_notes(working, pods, at_once=waits_for_owner(pattern.machine)),
        *of_pattern,
        *of_found,
        *system_notes(it for it in listed.each() if it["metadata"]["name"] in printed),
        *consent_notes(nodes, namespace),
    ]


async def _existing(gateway: "Gateway", namespace: str, pattern: FleetPattern) -> Existing:
    from fivespot.adapters.kube.client.errors import Forbidden  # noqa: PLC0415 - not for --help
    from fivespot.adapters.kube.client.existing import read_existing  # noqa: PLC0415

    try:
        return await read_existing(gateway, namespace, pattern.providers)
    except Forbidden as error:
        raise FivespotError(f"{error}\n{UNCHECKED}") from error


async def _pods(gateway: "Gateway", node: NodeView) -> list[PodView] | None:
    """Return the pods of a Node; None if they cannot be read."""
    from fivespot.adapters.kube.client.errors import ApiError  # noqa: PLC0415 - not for --help
    from fivespot.adapters.kube.client.resources import PODS  # noqa: PLC0415

    try:
        listed = await gateway.list(PODS, field_selector=f"spec.nodeName={node.name}")
    except ApiError:
        return None
    return [read_pod(each) for each in listed.each()]
