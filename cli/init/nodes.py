"""`5spot init --nodes`: print a machine for each Node that is named, or matches a label selector."""

import asyncio
from collections.abc import Sequence
from typing import TYPE_CHECKING

import attrs

from fivespot.cli.init.cluster import UNCHECKED, unread_note
from fivespot.cli.init.options import require_agent
from fivespot.cli.init.pattern import InitOptions
from fivespot.cli.options.cluster import ClusterAccess
from fivespot.cli.output import echo_manifests, echo_remarks
from fivespot.cli.terminal import progress
from fivespot.core.bodies import labels_of
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.errors import FivespotError
from fivespot.core.text import counted, warning
from fivespot.core.tools.inventory.addition import addition
from fivespot.core.tools.inventory.choice import chosen
from fivespot.core.tools.inventory.existing import Existing, Output, host_of, stored_machines
from fivespot.core.tools.inventory.labels import without_host_metadata
from fivespot.core.tools.inventory.node_notes import consent_notes, drain_notes, system_notes
from fivespot.core.tools.inventory.nodes import lendable, node_manifests, with_node_labels
from fivespot.core.tools.inventory.reclaim import plain_node_notes, waits_for_owner
from fivespot.core.tools.inventory.stock_schedule import with_stored_schedule
from fivespot.core.tools.inventory.update import update

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway


def print_machines(options: InitOptions, cluster: ClusterAccess, texts: Sequence[str]) -> None:
    """Print the manifests for the Nodes of `--nodes`, and on standard error what to do next.

    `texts` are the values of `--nodes`: names, or label selectors. Each Node gets a copy of
    `options.pattern`, the template machine, without the labels that describe only the template's own host.
    """
    require_agent(options.pattern, has_programs=False, give="--program NAME")
    pattern, of_labels = without_host_metadata(options.pattern, (), (), options.labels)
    unprotected = warning("these hosts stay lent while their owners work; add --program NAME or --on-unlock")
    notes = [
        *options.notes,
        *of_labels,
        *(plain_node_notes(pattern.machine, has_programs=False) or [unprotected]),
    ]
    found, notes = asyncio.run(_compute(attrs.evolve(options, pattern=pattern, notes=notes), cluster, texts))
    echo_manifests([*found.providers, *found.machines], options.output)
    echo_remarks(notes)


async def _compute(
    options: InitOptions, cluster: ClusterAccess, texts: Sequence[str]
) -> tuple[Output, list[str]]:
    """Read the cluster; return the manifests for `5spot init --nodes`, and the lines for standard error.

    `texts` are the Node names or label selectors. Each of these Nodes that can be lent gets a copy of the
    template machine, `options.pattern`. The lines say which Nodes are left out, which pods the first drain
    evicts, and how to give each Node its consent label.
    """
    from fivespot.adapters.kube.client.existing import read_nodes, read_pods  # noqa: PLC0415 - not for --help

    async with await cluster.connect() as gateway:
        with progress("reading the cluster"):
            bodies = await read_nodes(gateway)
            namespace = options.pattern.machine["metadata"].get("namespace") or gateway.namespace
            labels = {name: labels_of(it) for name, it in bodies.items()}
            names, of_choice = chosen(texts, labels)
            nodes, refused = lendable([read_node(bodies[name]) for name in names])
            wanted = node_manifests(nodes, options.pattern, namespace)
            machines, of_labels = with_node_labels(wanted.machines, options.labels, labels)
            existing, unread = await _existing(gateway, namespace, options)
            found = _output(options, attrs.evolve(wanted, machines=machines), nodes, existing)
            printed = set(map(host_of, found.machines))
            with_machine = set(map(host_of, stored_machines(found.machines, existing)))
            nodes = [node for node in nodes if node.name in printed]
            new = [node for node in nodes if node.name not in with_machine]
            pods = await read_pods(gateway, new)
    heading = f"{counted(len(nodes), 'machine')} in namespace {namespace}"
    of_found = [*of_choice, *refused, *of_labels, *unread, *found.notes]
    if not nodes:
        return found, [heading, *of_found]
    return found, [
        heading if found.follows_stored else f"{heading} {options.pattern.summary}",
        *drain_notes(new, pods, at_once=waits_for_owner(options.pattern.machine)),
        *options.notes,
        *of_found,
        *system_notes(bodies[node.name] for node in nodes),
        *consent_notes(nodes, namespace, with_machine=with_machine),
    ]


def _output(options: InitOptions, wanted: Output, nodes: Sequence[NodeView], existing: Existing) -> Output:
    """Return the manifests to print: all with `--overwrite`, else those that change no stored object.

    `wanted` has a machine for each of `nodes`, and their schedules. `options.stock` is set if the schedule is
    the built-in one; a stored schedule of the same name is then used instead.
    """
    if options.overwrite:
        namespace = wanted.machines[0]["metadata"]["namespace"]
        return update([*wanted.providers, *wanted.machines], {namespace: existing}, namespace, options.stock)
    if options.stock is not None:
        wanted = with_stored_schedule(wanted, options.stock, existing.here)
    # This output is no whole fleet, so it needs no copy of the cluster's schedule.
    return addition(attrs.evolve(wanted, providers=[]) if wanted.follows_stored else wanted, nodes, existing)


async def _existing(gateway: "Gateway", namespace: str, options: InitOptions) -> tuple[Existing, list[str]]:
    """Return the stored machines and schedules of the cluster, and warnings.

    If the user may not read them, raise FivespotError; with `--overwrite`, return a warning instead.
    `5spot init --nodes` needs them, so that an apply of its output replaces nothing unnoticed.
    """
    from fivespot.adapters.kube.client.errors import Forbidden  # noqa: PLC0415 - not for --help
    from fivespot.adapters.kube.client.existing import read_existing, read_namesakes  # noqa: PLC0415

    try:
        return await read_existing(gateway, namespace, options.pattern.providers), []
    except Forbidden as error:
        if options.overwrite:
            schedules = await read_namesakes(gateway, namespace, options.pattern.providers)
            return Existing(here=schedules), [unread_note(f"the namespace {namespace}", str(error))]
        raise FivespotError(f"{error}\n{UNCHECKED}") from error
