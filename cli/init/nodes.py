"""`5spot init --nodes`: print a machine for each Node that is named, or matches a label selector."""

import asyncio
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import Final

import attrs

from fivespot.cli.init.cluster import NOTHING_PRINTED_TEXT, read_forbidden_namespace, read_node_list
from fivespot.cli.init.options import require_agent
from fivespot.cli.init.pattern import InitOptions
from fivespot.cli.init.rules.addition import output_of_new_objects
from fivespot.cli.init.rules.choice import select_node_names
from fivespot.cli.init.rules.defaults import endless_hold_warnings, with_defaults
from fivespot.cli.init.rules.existing import Existing, Output, host_of, stored_machines
from fivespot.cli.init.rules.labels import without_host_metadata
from fivespot.cli.init.rules.node_notes import consent_notes, drain_notes, foreign_taint_notes
from fivespot.cli.init.rules.nodes import lendable, node_manifests, with_node_labels
from fivespot.cli.init.rules.notes import program_notes
from fivespot.cli.init.rules.programs import require_no_programs_on_windows
from fivespot.cli.init.rules.reclaim import agent_notes
from fivespot.cli.init.rules.report import report
from fivespot.cli.init.rules.stock_schedule import with_stored_schedule
from fivespot.cli.init.rules.taint import taint_notes
from fivespot.cli.init.rules.update import output_with_apply_notes
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.printing.output import echo_manifests
from fivespot.cli.shared.printing.remarks import echo_groups, fail_with_remarks, take_deferred
from fivespot.cli.shared.printing.terminal import progress
from fivespot.core.decision.observation import NodeView
from fivespot.core.errors import FivespotError
from fivespot.core.public.remarks import Level, Remark, info, warning
from fivespot.core.texts.phrases import count_with_noun
lazy from fivespot.adapters.kube.client.errors import Forbidden
lazy from fivespot.adapters.kube.client.gateway import Gateway
lazy from fivespot.cli.init.existing import read_existing, read_pods

_NO_AGENT_WARNING: Final = warning(
    "OwnerUnprotected",
    "",
    "these hosts stay lent while their owners work",
    "add --program NAME or --on-unlock",
)


def print_machines(options: InitOptions, cluster: ClusterAccess, node_arguments: Sequence[str]) -> None:
    """Print the manifests for the Nodes of `--nodes`, and on standard error what to do next.

    `node_arguments` are the values of `--nodes`: names, or label selectors.
    """
    # `has_programs`, `rows` and `label_columns` describe a sheet, and `--nodes` reads no sheet.
    require_agent(options.pattern, has_programs=False, programs_hint="--program NAME")
    pattern, label_notes = without_host_metadata(
        options.pattern, rows=(), label_columns=(), keys=options.labels
    )
    options = attrs.evolve(options, pattern=pattern)
    output, notes = asyncio.run(_manifests_and_notes(options, cluster, node_arguments))
    if not output.providers and not output.machines:
        fail_with_remarks("nothing to add, so nothing was printed", output.notes)
    echo_manifests([*output.providers, *output.machines], options.output)
    echo_groups(report([*notes, *label_notes, *take_deferred(Level.INFO)], "How the Nodes were read:"))


async def _manifests_and_notes(
    options: InitOptions, cluster: ClusterAccess, node_arguments: Sequence[str]
) -> tuple[Output, list[Remark]]:
    async with await cluster.connect() as gateway:
        with progress("reading the cluster"):
            node_list = await read_node_list(gateway)
            namespace = options.pattern.machine["metadata"].get("namespace") or gateway.namespace
            names, choice_notes = select_node_names(node_arguments, node_list.labels)
            lendable_nodes, refusal_notes = lendable([node_list.view(name) for name in names])
            unlabelled = node_manifests(lendable_nodes, options.pattern, namespace)
            machines, label_notes = with_node_labels(unlabelled.machines, options.labels, node_list.labels)

            existing, access_notes = await _read_existing(gateway, namespace, options)
            only_adds = not options.overwrite
            machines = with_defaults(machines, options.defaults, {namespace: existing}, only_adds=only_adds)
            wanted = attrs.evolve(unlabelled, machines=machines)
            output = _manifests_to_print(options, wanted, lendable_nodes, existing)
            require_no_programs_on_windows(output.machines, node_list.windows_nodes)
            printed_hosts = set(map(host_of, output.machines))
            hosts_with_stored_machine = set(map(host_of, stored_machines(output.machines, existing)))
            printed_nodes = [node for node in lendable_nodes if node.name in printed_hosts]
            # Only a Node without a stored machine has its first drain ahead, so only its pods are read.
            new_nodes = [node for node in printed_nodes if node.name not in hosts_with_stored_machine]
            pods = await read_pods(gateway, new_nodes)
    heading = f"the output has {count_with_noun(len(printed_nodes), 'machine')} in namespace {namespace}"
    selection_notes = [*choice_notes, *refusal_notes, *label_notes, *access_notes, *output.notes]
    if not printed_nodes:
        return output, [info("OutputSummary", "", heading), *selection_notes]
    if not output.follows_stored:  # the summary describes the pattern's schedule
        heading += f" {options.pattern.summary}"
    nodes = {node.name: node for node in printed_nodes}
    return output, [
        info("OutputSummary", "", heading),
        *program_notes(output.machines),
        *drain_notes(new_nodes, pods),
        *(agent_notes(output.machines) or [_NO_AGENT_WARNING]),
        *endless_hold_warnings(output, options.allowed, datetime.now(UTC)),
        *taint_notes(output.machines),
        *selection_notes,
        *node_list.system_notes(nodes),
        *foreign_taint_notes(printed_nodes, options.pattern.machine),
        *consent_notes(nodes, output.machines, cluster.kubectl_flags, hosts_with_stored_machine),
    ]


def _manifests_to_print(
    options: InitOptions, wanted: Output, nodes: Sequence[NodeView], existing: Existing
) -> Output:
    if options.overwrite:
        namespace = wanted.machines[0]["metadata"]["namespace"]
        return output_with_apply_notes(
            [*wanted.providers, *wanted.machines], {namespace: existing}, namespace, options.stock
        )
    if options.stock is not None:
        wanted = with_stored_schedule(wanted, options.stock, existing.here)
    if wanted.follows_stored:
        # The output only adds to the cluster, so it omits the stored schedule.
        wanted = attrs.evolve(wanted, providers=[])
    return output_of_new_objects(wanted, nodes, existing, is_stock=options.stock is not None)


async def _read_existing(
    gateway: Gateway, namespace: str, options: InitOptions
) -> tuple[Existing, list[Remark]]:
    """Return the stored objects, and warnings. Only `--overwrite` goes on if the user may not list them."""
    try:
        return await read_existing(gateway, namespace, options.pattern.providers), []
    except Forbidden as error:
        if not options.overwrite:
            raise FivespotError(f"{error}\n{NOTHING_PRINTED_TEXT}") from error
        warnings: list[Remark] = []
        schedules = await read_forbidden_namespace(gateway, namespace, options, error, warnings)
        return Existing(here=schedules), warnings
