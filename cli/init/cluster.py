"""Read the cluster for `5spot init`. For a sheet, the command may also work without one."""

import asyncio
import os
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final

import attrs
import click
from click.core import ParameterSource

from fivespot.cli.init.pattern import InitOptions
from fivespot.cli.init.rules.existing import Existing, Manifest, host_of
from fivespot.cli.init.rules.node_notes import runs_windows, system_notes
from fivespot.cli.init.rules.stock_schedule import unsearched_warning
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.printing.terminal import progress
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.bodies import labels_of, name_of
from fivespot.core.library.fleet import DEFAULT_NAMESPACE
from fivespot.core.names import MACHINE_KIND
from fivespot.core.public.remarks import Remark, info, note, warning
from fivespot.core.texts.phrases import one_line
lazy from fivespot.adapters.kube.client import errors
lazy from fivespot.adapters.kube.client.errors import NoKubeconfig
lazy from fivespot.adapters.kube.client.gateway import Gateway
lazy from fivespot.adapters.kube.client.resources import Object
lazy from fivespot.cli.init import existing
lazy from fivespot.cli.init.existing import read_namesakes, read_nodes, require_response

NOTHING_PRINTED_TEXT: Final = (
    "nothing was printed, because it might replace a schedule or a machine; "
    "--overwrite prints it without this check, and `kubectl create` replaces nothing"
)
_RESPONSE_TIMEOUT: Final = 5
"""Seconds to wait for the first response of the cluster, if the command also works without it."""
_APPLY_REPLACES_TEXT: Final = "an apply replaces schedules and machines of the same names"
_PREVIEW: Final = "preview it with `5spot diff FILE`"


@attrs.define
class ClusterReading:
    """The objects that `5spot init` could read from a cluster.

    Attributes:
        existing: the stored machines and schedules, by the namespace that a manifest names; None is the key
            for manifests without one.
        is_complete: whether every namespace of the manifests was listed.
        namespace: the default namespace of the kubeconfig's context.
        nodes: all Nodes by name; None if they were not read.
        node_labels: all labels of each Node.
        windows_nodes: the names of the Nodes that run Windows.
        pods: the pods of each open Node that gets its first machine, by the name of the Node.
    """

    existing: dict[str | None, Existing] = attrs.field(factory=dict)
    is_complete: bool = False
    namespace: str = DEFAULT_NAMESPACE
    nodes: Mapping[str, NodeView] | None = None
    node_labels: Mapping[str, Mapping[str, str]] = attrs.field(factory=dict)
    windows_nodes: Collection[str] = ()
    pods: Mapping[str, Sequence[PodView] | None] = attrs.field(factory=dict)
    notes: list[Remark] = attrs.field(factory=list)

    @property
    def hosts_with_machine(self) -> set[str]:
        """The hosts that have a machine in a namespace of the sheet."""
        return {host_of(machine) for existing in self.existing.values() for machine in existing.here}

    @property
    def machines(self) -> list[Manifest]:
        """The stored machines of all namespaces that could be read, each once."""
        by_name = {
            name_of(body): body
            for existing in self.existing.values()
            for body in (*existing.here, *(existing.elsewhere or ()))
            if body["kind"] == MACHINE_KIND
        }
        return [*by_name.values()]


@attrs.frozen(kw_only=True)
class NodeList:
    """The objects of a cluster's Nodes, and their labels, both by the name of the Node."""

    bodies: Mapping[str, Object]
    labels: Mapping[str, Mapping[str, str]]

    @property
    def windows_nodes(self) -> set[str]:
        """The names of the Nodes that run Windows."""
        return {name for name, body in self.bodies.items() if runs_windows(body)}

    def view(self, name: str) -> NodeView:
        """Return the view of the Node of this name."""
        return read_node(self.bodies[name])

    def system_notes(self, names: Iterable[str]) -> list[Remark]:
        """Return warnings about those of the named Nodes that run Windows or WSL."""
        return system_notes(self.bodies[name] for name in names)


def _unread_warning(code: str, what: str, why: str) -> Remark:
    return warning(
        code, what, f"{what} could not be read ({one_line(why)}), so {_APPLY_REPLACES_TEXT}", _PREVIEW
    )


def read_cluster(
    cluster: ClusterAccess, options: InitOptions, machines: Sequence[Manifest], providers: Sequence[Manifest]
) -> ClusterReading:
    """Return the objects of the cluster that applying `machines` and `providers` could affect.

    If the cluster cannot be read, raise FivespotError. In these cases, only add a note to the result:

    * `--overwrite` is given.
    * No option names the cluster, and there is no kubeconfig.
    * No option names the cluster, and the machines are for Cluster API. Their manifests need nothing
      from a cluster.
    """
    is_named = _is_cluster_named()
    is_required = (is_named or options.pattern.is_plain) and not options.overwrite
    timeout_seconds = None if is_required else _RESPONSE_TIMEOUT
    reading = ClusterReading()

    async def connect_and_read() -> None:
        # No time limit if standard input is a terminal: a person may be logging in through an exec plugin.
        connect_timeout = None if os.isatty(0) else timeout_seconds
        async with await asyncio.wait_for(cluster.connect(), connect_timeout) as gateway:
            reading.namespace = gateway.namespace
            with progress("reading the cluster"):
                await asyncio.wait_for(require_response(gateway), timeout_seconds)
                await _read_namespaces(
                    gateway, reading, options, machines, providers, is_required=is_required
                )
                # With `kubeconfigSecretRef`, the machines' Nodes are in another cluster than this one.
                if options.pattern.is_plain and "kubeconfigSecretRef" not in options.pattern.machine["spec"]:
                    await _read_nodes(gateway, reading, machines)
            if reading.existing:
                reading.notes.append(info("ClusterRead", "", f"the output is compared with {gateway.label}"))

    try:
        asyncio.run(connect_and_read())
    except (FivespotError, TimeoutError) as error:
        if isinstance(error, NoKubeconfig) and not is_named:
            text = f"there is no kubeconfig, so no cluster was read: {_APPLY_REPLACES_TEXT}"
            reading.notes.append(note("NoKubeconfig", "", text, _PREVIEW))
        elif is_required:
            raise FivespotError(f"{error}\n{NOTHING_PRINTED_TEXT}") from error
        else:
            why = str(error) or f"no answer within {timeout_seconds} s"
            reading.notes.append(_unread_warning("ClusterUnread", "the cluster", why))
    return reading


def _is_cluster_named() -> bool:
    context = click.get_current_context()
    return any(
        context.get_parameter_source(name) is ParameterSource.COMMANDLINE
        for name in ("kubeconfig", "context", "acting_as", "as_group")
    )


async def _read_namespaces(
    gateway: Gateway,
    reading: ClusterReading,
    options: InitOptions,
    machines: Sequence[Manifest],
    providers: Sequence[Manifest],
    *,
    is_required: bool,
) -> None:
    all_machines = await existing.read_all_machines(gateway)
    may_list_each = True
    for manifest_namespace in dict.fromkeys(manifest["metadata"].get("namespace") for manifest in machines):
        namespace = manifest_namespace or gateway.namespace
        try:
            stored = await existing.read_namespace(gateway, namespace, providers)
        except errors.Forbidden as error:
            if is_required:
                raise
            namesakes = await read_forbidden_namespace(gateway, namespace, options, error, reading.notes)
            stored = Existing(here=namesakes)
            may_list_each = False
        elsewhere = None
        if all_machines is not None:
            elsewhere = [machine for machine in all_machines if machine["metadata"]["namespace"] != namespace]
        reading.existing[manifest_namespace] = attrs.evolve(stored, elsewhere=elsewhere)
    reading.is_complete = may_list_each


async def read_forbidden_namespace(
    gateway: Gateway, namespace: str, options: InitOptions, error: FivespotError, notes: list[Remark]
) -> Sequence[Manifest]:
    """Return the stored schedules that have the name of the pattern's, if the user may not list `namespace`.

    `error` is the refusal of the list; it is appended to `notes` as a warning.
    """
    notes.append(_unread_warning("NamespaceUnread", f"the namespace {namespace}", str(error)))
    namesakes = await read_namesakes(gateway, namespace, options.pattern.providers)
    is_named = options.stock is not None and options.stock.has_name
    if is_named and namesakes.why_unsearched and not namesakes.here:
        name = options.pattern.machine["spec"]["schedule"]["name"]
        notes.append(unsearched_warning(name, namesakes.why_unsearched))
    return namesakes.here


async def read_node_list(gateway: Gateway) -> NodeList:
    """List the Nodes of the cluster. Raise Forbidden if the user may not."""
    bodies = await read_nodes(gateway)
    return NodeList(bodies=bodies, labels={name: labels_of(body) for name, body in bodies.items()})


async def _read_nodes(gateway: Gateway, reading: ClusterReading, machines: Sequence[Manifest]) -> None:
    """Fill `reading` with the Nodes, their labels, and the pods of each Node that gets its first machine."""
    try:
        node_list = await read_node_list(gateway)
    except errors.Forbidden as error:
        text = f"the Nodes could not be read\n  {one_line(str(error))}"
        reading.notes.append(warning("NodesUnread", "", text))
        return
    reading.nodes = {name: node_list.view(name) for name in node_list.bodies}
    reading.node_labels = node_list.labels
    reading.windows_nodes = node_list.windows_nodes
    names = [name for name in map(host_of, machines) if name in reading.nodes]
    with_machine = reading.hosts_with_machine
    reading.pods = await existing.read_pods(
        gateway, [reading.nodes[name] for name in names if name not in with_machine]
    )
    reading.notes += node_list.system_notes(names)
