"""`5spot init SHEET` reads the cluster if it can, and works without one."""

import asyncio
import os
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final

import attrs
import click
from click.core import ParameterSource

from fivespot.cli.init.pattern import InitOptions
from fivespot.cli.options.cluster import ClusterAccess
from fivespot.cli.terminal import progress
from fivespot.core.bodies import labels_of
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.errors import FivespotError
from fivespot.core.text import one_line, warning
from fivespot.core.tools.fleet import DEFAULT_NAMESPACE
from fivespot.core.tools.inventory.existing import Existing, Manifest, host_of
from fivespot.core.tools.inventory.node_notes import system_notes

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway

UNCHECKED: Final = (
    "nothing was printed, because it might replace a schedule or a machine; "
    "--overwrite prints it without this check, and `kubectl create` replaces nothing"
)
_RESPONSE_TIMEOUT: Final = 5
"""Seconds to wait for the first response of the cluster, if the command also works without it."""
_REPLACES: Final = (
    "an apply replaces schedules and machines of the same names; preview it with `5spot diff FILE`"
)


@attrs.define
class ClusterReading:
    """The objects that `5spot init` could read from a cluster.

    Attributes:
        existing: the stored machines and schedules, by the namespace that a manifest names; None is the key
            for manifests without one.
        namespace: the default namespace of the kubeconfig's context.
        nodes: all Nodes by name; None if they were not read.
        node_labels: all labels of each Node.
        pods: the pods of each open Node that gets its first machine, by the name of the Node.
    """

    existing: dict[str | None, Existing] = attrs.field(factory=dict)
    namespace: str = DEFAULT_NAMESPACE
    nodes: Mapping[str, NodeView] | None = None
    node_labels: Mapping[str, Mapping[str, str]] = attrs.field(factory=dict)
    pods: Mapping[str, Sequence[PodView] | None] = attrs.field(factory=dict)
    notes: list[str] = attrs.field(factory=list)

    @property
    def with_machine(self) -> set[str]:
        """The hosts that have a machine in a namespace of the sheet."""
        return {host_of(it) for existing in self.existing.values() for it in existing.here}


def unread_note(what: str, why: str) -> str:
    """Return the warning that `what`, the cluster or a namespace, could not be read, with the error `why`.

    `5spot init` then cannot check which stored objects an apply of its output would replace.
    """
    return warning(f"{what} could not be read, so {_REPLACES}\n  {one_line(why)}")


def read_cluster(
    cluster: ClusterAccess, options: InitOptions, machines: Sequence[Manifest]
) -> ClusterReading:
    """Return the objects of the cluster that applying `machines` could affect.

    If the cluster cannot be read, this raises FivespotError. In three cases, it only adds a note to the
    result: there is no kubeconfig; `--overwrite` is given; or the sheet is for Cluster API and no option
    names the cluster. Scripts for earlier releases print such a sheet without a cluster.
    """
    from fivespot.adapters.kube.client.errors import NoKubeconfig  # noqa: PLC0415 - not for --help
    from fivespot.adapters.kube.client.existing import require_response  # noqa: PLC0415

    source = click.get_current_context().get_parameter_source
    is_named = ParameterSource.COMMANDLINE in map(source, ("kubeconfig", "context", "acting_as", "as_group"))
    is_required = (is_named or options.pattern.is_plain) and not options.overwrite
    limit = None if is_required else _RESPONSE_TIMEOUT
    read = ClusterReading()

    async def connect_and_read() -> None:
        """Fill `read` with the stored machines and schedules, and for plain Nodes with the Nodes and pods.

        If the command also works without a cluster, `limit` has the seconds to wait for its first response.
        """
        # At a terminal, a person may be logging in through an exec plugin.
        async with await asyncio.wait_for(cluster.connect(), None if os.isatty(0) else limit) as gateway:
            read.namespace = gateway.namespace
            with progress("reading the cluster"):
                await asyncio.wait_for(require_response(gateway), limit)
                await _read_namespaces(gateway, read, options, machines, is_required=is_required)
                # With a kubeconfig, the Nodes are those of another cluster.
                if options.pattern.is_plain and "kubeconfigSecretRef" not in options.pattern.machine["spec"]:
                    await _read_nodes(gateway, read, machines)
            if read.existing:
                read.notes.append(f"compared with {gateway.label}")

    try:
        asyncio.run(connect_and_read())
    except (FivespotError, TimeoutError) as error:
        if isinstance(error, NoKubeconfig) and not is_named:
            read.notes.append(f"there is no kubeconfig, so no cluster was read: {_REPLACES}")
        elif is_required:
            raise FivespotError(f"{error}\n{UNCHECKED}") from error
        else:
            read.notes.append(unread_note("the cluster", str(error) or f"no answer within {limit} s"))
    return read


async def _read_namespaces(
    gateway: "Gateway",
    read: ClusterReading,
    options: InitOptions,
    machines: Sequence[Manifest],
    *,
    is_required: bool,
) -> None:
    """Fill `read.existing` with the stored objects of each namespace that `machines` name.

    `5spot init` compares its output with them. If the user may not read a namespace, raise Forbidden if
    `is_required`. Otherwise add a warning, and read only the stored schedules with the name of the machines'
    own.
    """
    from fivespot.adapters.kube.client import errors, existing  # noqa: PLC0415 - not for --help

    stored = await existing.read_all_machines(gateway)
    for named in dict.fromkeys(it["metadata"].get("namespace") for it in machines):
        namespace = named or gateway.namespace
        try:
            here = await existing.read_namespace(gateway, namespace, options.pattern.providers)
        except errors.Forbidden as error:
            if is_required:
                raise
            read.notes.append(unread_note(f"the namespace {namespace}", str(error)))
            here = await existing.read_namesakes(gateway, namespace, options.pattern.providers)
        others = stored and [it for it in stored if it["metadata"]["namespace"] != namespace]
        read.existing[named] = Existing(here=here, elsewhere=others)


async def _read_nodes(gateway: "Gateway", read: ClusterReading, machines: Sequence[Manifest]) -> None:
    """Fill `read` with the Nodes, their labels, and the pods of those that get their first machine.

    `5spot init` needs them to check the Node names, and to name the pods that the first drain evicts. If the
    user may not list Nodes, only add a warning.
    """
    from fivespot.adapters.kube.client import errors, existing  # noqa: PLC0415 - not for --help

    try:
        bodies = await existing.read_nodes(gateway)
    except errors.Forbidden as error:
        read.notes.append(warning(f"the Nodes could not be read\n  {one_line(str(error))}"))
        return
    read.nodes = {name: read_node(body) for name, body in bodies.items()}
    read.node_labels = {name: labels_of(body) for name, body in bodies.items()}
    names = [name for name in map(host_of, machines) if name in bodies]
    with_machine = read.with_machine
    read.pods = await existing.read_pods(
        gateway, [read.nodes[name] for name in names if name not in with_machine]
    )
    read.notes += system_notes(bodies[name] for name in names)
