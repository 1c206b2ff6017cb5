"""`5spot init --nodes`: a machine for each Node that is named, or matches a label selector."""

import click

from fivespot.cli.init.cluster import list_nodes, read_cluster
from fivespot.cli.init.fleet import fit_to_cluster, print_fleet
from fivespot.cli.init.options import InitOptions, require_agent
from fivespot.cli.init.pattern import pattern_for_hosts
from fivespot.cli.init.rules.addition import only_new_objects
from fivespot.cli.init.rules.choice import select_node_names
from fivespot.cli.init.rules.dropped_schedules import as_stored, schedules_to_keep
from fivespot.cli.init.rules.existing import Manifest, Output, key_of
from fivespot.cli.init.rules.labels import without_host_metadata
from fivespot.cli.init.rules.manifests import in_namespace
from fivespot.cli.init.rules.nodes import for_node, lendable
from fivespot.cli.init.rules.pattern import FleetPattern
from fivespot.cli.shared.remark_log import RemarkLog
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.kubernetes.bodies import labels_of
from fivespot.core.public.remarks import Level


def print_machines(log: RemarkLog, options: InitOptions, pattern: FleetPattern) -> None:
    """Print the manifests for the Nodes of `--nodes`, and on standard error what to do next."""
    pattern, pattern_remarks = pattern_for_hosts(options, pattern, columns=())
    log.add(pattern_remarks)
    require_agent(options, pattern, has_programs=False)
    pattern, label_notes = without_host_metadata(pattern, rows=(), label_columns=(), keys=options.labels)
    nodes = list_nodes(options.cluster)
    node_labels = {name: labels_of(node) for name, node in nodes.items()}
    names, choice_notes = select_node_names(options.nodes, node_labels)
    lendable_nodes, refusal_notes = lendable([read_node(nodes[name]) for name in names])
    log.add([*label_notes, *choice_notes, *refusal_notes])
    machines = [for_node(pattern.machine, node.name) for node in lendable_nodes]
    providers = in_namespace(pattern.providers, pattern.machine["metadata"].get("namespace"))
    wanted = Output(providers=providers, machines=machines)
    reading = read_cluster(options, pattern, wanted, nodes=nodes)
    log.add_denials(reading.denials)
    output = fit_to_cluster(options, pattern, wanted, reading, node_labels=options.labels)
    differing: list[Manifest] = []
    if not options.overwrite:
        output, differing = only_new_objects(output, reading.views, reading.stored)
    if not output.machines:
        click.ClickException("nothing to add, so nothing was printed").show()  # above its many reasons
        log.add(remark for remark in output.notes if remark.level is Level.WARNING)
        raise click.exceptions.Exit(1)
    kept = as_stored(differing, reading.stored, output.providers)
    printed = [*output.providers, *kept.providers, *output.machines]
    offered = {*map(key_of, pattern.schedules_of_files)}
    kept += Output(providers=schedules_to_keep(printed, reading.stored.beside(output.machines[0]), offered))
    print_fleet(log, options, pattern, output, kept, reading)
