"""Read what the output could affect in the cluster. For a sheet, the command also works without one."""

import asyncio
import contextlib
import os
from collections.abc import Collection, Mapping, Sequence
from typing import Final

import attrs

from fivespot.cli.init.options import InitOptions
from fivespot.cli.init.rules.existing import Manifest, Output, Stored, host_of, key_of
from fivespot.cli.init.rules.pattern import FleetPattern, with_value
from fivespot.cli.init.rules.stock_schedule import STOCK_NAME, STOCK_TYPE
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.cli.shared.printing.terminal import progress
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.errors import Denial, FivespotError, denial_of
from fivespot.core.library.fleet import DEFAULT_NAMESPACE
from fivespot.core.public.remarks import Remark, info, warning
from fivespot.core.texts.phrases import one_line
lazy from fivespot.adapters.kube.client import errors
lazy from fivespot.adapters.kube.client.config.context import may_have_admin_kubeconfig
lazy from fivespot.adapters.kube.client.gateway import Gateway
lazy from fivespot.cli.init import existing

_NOTHING_PRINTED: Final = (
    "nothing was printed, because it might replace a schedule or a machine; "
    "--overwrite prints it without this check, and `kubectl create` replaces nothing"
)
_RESPONSE_TIMEOUT: Final = 5
"""Seconds to wait for the first response of the cluster, if the command also works without it."""


@attrs.define
class ClusterReading:
    """The objects that `5spot init` could read from a cluster.

    Attributes:
        namespace: the default namespace of the kubeconfig's context.
        why_unread: why `stored` lacks a namespace of the machines; empty if it has all.
        why_unsearched: why it may lack the schedule of `--schedule NAME`.
        nodes: all Nodes by name; None if they were not read.
        views: the views of those that the machines name.
        pods: the pods of each open Node that gets its first machine, by the name of the Node.
        denials: the missing permissions that have left something unread.
    """

    stored: Stored = attrs.field(factory=Stored)
    namespace: str = DEFAULT_NAMESPACE
    why_unread: str = ""
    why_unsearched: list[str] = attrs.field(factory=list)
    nodes: Mapping[str, Manifest] | None = None
    views: Mapping[str, NodeView] = attrs.field(factory=dict)
    pods: Mapping[str, Sequence[PodView] | None] = attrs.field(factory=dict)
    notes: list[Remark] = attrs.field(factory=list)
    denials: list[Denial | None] = attrs.field(factory=list)

    def placed(self, body: Manifest) -> Manifest:
        """Return a manifest with a namespace: its own, or else that of the kubeconfig's context."""
        return with_value(body, "metadata.namespace", body["metadata"].get("namespace", self.namespace))


def list_nodes(cluster: ClusterAccess) -> Mapping[str, Manifest]:
    """Return all Nodes by name."""

    async def connect_and_list() -> Mapping[str, Manifest]:
        async with await cluster.connect() as gateway:
            with progress("reading the cluster"):
                return await existing.read_nodes(gateway)

    return asyncio.run(connect_and_list())


def read_cluster(
    options: InitOptions,
    pattern: FleetPattern,
    wanted: Output,
    *,
    also: Collection[str | None] = (),
    nodes: Mapping[str, Manifest] | None = None,
) -> ClusterReading:
    """Return the objects that an apply could affect, and those of the namespaces `also` if they may be read.

    `nodes` are those of `list_nodes`, if they are known.

    Raises:
        FivespotError: the cluster cannot be read, unless there is `--overwrite`, or no sign of a cluster.
    """
    timeout_seconds = _RESPONSE_TIMEOUT if options.overwrite else None
    reading = ClusterReading(nodes=nodes)

    async def connect_and_read() -> None:
        # No time limit if standard input is a terminal: a person may be logging in through an exec plugin.
        connect_timeout = None if os.isatty(0) else timeout_seconds
        async with await asyncio.wait_for(options.cluster.connect(), connect_timeout) as gateway:
            reading.namespace = gateway.namespace
            with progress("reading the cluster"):
                await asyncio.wait_for(existing.require_response(gateway), timeout_seconds)
                namespaces = {it["metadata"].get("namespace", gateway.namespace) for it in wanted.machines}
                for namespace in sorted(namespaces):
                    await _read_namespace(gateway, reading, options, namespace, wanted.providers)
                await _read_other_namespaces(gateway, reading, {it or gateway.namespace for it in also})
                # With `kubeconfigSecretRef`, the machines' Nodes are in another cluster than this one.
                if nodes or (pattern.is_plain and "kubeconfigSecretRef" not in pattern.machine["spec"]):
                    await _read_nodes(gateway, reading, wanted.machines)
            reading.notes.append(info("ClusterRead", "", f"compared with {gateway.label}"))

    try:
        asyncio.run(connect_and_read())
    except (FivespotError, TimeoutError) as error:
        # The kubectl of k3s and of k0s finds a kubeconfig that 5-Spot uses only on request.
        expects_cluster = options.cluster != ClusterAccess() or may_have_admin_kubeconfig()
        if isinstance(error, errors.NoKubeconfig) and not expects_cluster:
            reading.why_unread = "no kubeconfig"
        elif options.overwrite:
            reading.why_unread = one_line(str(error)) or f"no answer within {timeout_seconds} s"
            reading.denials.append(denial_of(error))
        else:
            raise FivespotError(f"{error}\n{_NOTHING_PRINTED}") from error
    return reading


async def _read_namespace(
    gateway: Gateway,
    reading: ClusterReading,
    options: InitOptions,
    namespace: str,
    providers: Sequence[Manifest],
) -> None:
    name = options.schedule_name
    objects = []
    kinds = [*providers, *([STOCK_TYPE] if options.uses_stock_hours else [])]
    try:
        objects = await existing.read_namespace(gateway, namespace, kinds)
    except errors.Forbidden as error:
        if not options.overwrite:
            raise
        reading.why_unread = f"namespace {namespace}: {one_line(str(error))}"
        reading.denials.append(error.denial)
        name = name or STOCK_NAME
    if name:
        namesakes, reasons = await existing.read_namesakes(gateway, namespace, name)
        objects += namesakes
        reading.why_unsearched += reasons
    reading.stored.objects[namespace] = {key_of(body): body for body in objects}


async def _read_other_namespaces(gateway: Gateway, reading: ClusterReading, wanted: Collection[str]) -> None:
    stored = reading.stored
    machines = await existing.read_all_machines(gateway)
    stored.knows_all_namespaces = machines is not None
    # A row that is left out may have any text as its namespace.
    for namespace in [it for it in wanted if it not in stored.objects and it.replace("-", "").isalnum()]:
        with contextlib.suppress(errors.Forbidden):
            objects = await existing.read_namespace(gateway, namespace, ())
            stored.objects[namespace] = {key_of(body): body for body in objects}
    stored.elsewhere = [it for it in machines or () if it["metadata"]["namespace"] not in stored.objects]


async def _read_nodes(gateway: Gateway, reading: ClusterReading, machines: Sequence[Manifest]) -> None:
    try:
        nodes = reading.nodes = reading.nodes or await existing.read_nodes(gateway)
    except errors.Forbidden as error:
        text = f"the Nodes and their pods are not checked: {one_line(str(error))}"
        reading.notes.append(warning("NodesUnread", "", text))
        reading.denials.append(error.denial)
        return
    reading.views = {name: read_node(nodes[name]) for name in map(host_of, machines) if name in nodes}
    with_machine = reading.stored.hosts
    new_nodes = [node for name, node in reading.views.items() if name not in with_machine]
    reading.pods = await existing.read_pods(gateway, new_nodes)
