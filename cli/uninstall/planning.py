"""The reads by which `5spot uninstall` decides on each deletion, before it deletes anything."""

import asyncio
from collections.abc import Callable, Sequence
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError, KindNotServed, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.control.machine.children import child_key
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.health.leases import controller_leases
from fivespot.cli.shared.health.outages import cluster_of_node, nodes_named
from fivespot.cli.shared.health.rules.leaders import leader
from fivespot.cli.shared.health.rules.outages import node_outage
from fivespot.cli.shared.health.unchecked import could_not_check
from fivespot.cli.uninstall.rules import refusals
from fivespot.cli.uninstall.rules.deletions import Deletion, deletion_of, killed_hosts, unless_due_back
from fivespot.cli.uninstall.rules.machine_deletion import embedded_references
from fivespot.core.api.common import ObjectReference
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown
from fivespot.core.decision.observation import CapiMachineView, NodeView
from fivespot.core.decision.reading.cluster_api import read_capi_machine
from fivespot.core.errors import denial_of
from fivespot.core.kubernetes.bodies import name_of
from fivespot.core.library.statements import grouped
from fivespot.core.names import CAPI_GROUP, CAPI_MACHINE_KIND
from fivespot.core.public.remarks import Level, Remark

_CHILD_TIMEOUT: Final = 10.0


async def plan_deletions(
    connection: Connection, namespace: str | None, machines: Sequence[Object], *, keep: bool
) -> tuple[list[Deletion], str]:
    """Return the deletion of each machine, and the remedy if one is refused for lack of a leader.

    `keep` is the option `--keep-machines`.
    """
    gateway = connection.gateway
    capi_machine = await read_capi_machines(gateway, namespace)
    deletions = [deletion_of(each, capi_machine(name_of(each)), keep=keep) for each in machines]
    if not any(each.has_machine for each in deletions):
        return deletions, ""
    no_leader = await _why_no_leader(connection)
    nodes = await _nodes_with_possible_requests(connection, deletions)
    killed = killed_hosts(deletions)

    async def checked(deletion: Deletion) -> Deletion:
        node = nodes.get(deletion.view.metadata.key)
        deletion = unless_due_back(deletion, node if isinstance(node, NodeView) else None, killed)
        if deletion.returns_host:
            deletion = await _with_reset_checked(gateway, deletion)
            if no_leader and not deletion.refusal:
                return attrs.evolve(
                    deletion, refusal=refusals.without_leader(deletion), denial=no_leader.denial
                )
        elif isinstance(node, str) and (no_leader or node_outage(deletion.view)):
            # A leader that reaches the Node would have stored a request in the status.
            denial = no_leader.denial if no_leader else None
            return attrs.evolve(deletion, refusal=refusals.request_unread(deletion, node), denial=denial)
        return deletion

    deletions = await asyncio.gather(*map(checked, deletions))
    if no_leader and any(each.returns_host for each in deletions):
        return deletions, refusals.leader_remedy(f"{no_leader.subject}: {no_leader.text}")
    return deletions, ""


async def _why_no_leader(connection: Connection) -> Remark | None:
    """Return why no controller is known to lead; None if a Lease proves that one does, or in a sandbox."""
    if await connection.is_sandbox():
        return None
    try:
        first, *_ = leader(await controller_leases(connection), str(connection.lease))
    except ApiError as error:
        return could_not_check(f"Lease {connection.lease}", error)
    return None if first.level is Level.INFO else first


async def read_capi_machines(
    gateway: Gateway, namespace: str | None
) -> Callable[[str], Known[CapiMachineView]]:
    """List the Machines of Cluster API, and return a lookup by `namespace/name`."""
    try:
        listed = await gateway.list(await gateway.resolve(CAPI_GROUP, CAPI_MACHINE_KIND), namespace)
    except (ApiError, KindNotServed) as error:
        unknown = Unknown(type(error).__name__)
        return lambda _: unknown
    found = {name_of(body): read_capi_machine(body) for body in listed.each()}
    return lambda key: Present(found[key]) if key in found else Absent(live=True)


async def _nodes_with_possible_requests(
    connection: Connection, deletions: Sequence[Deletion]
) -> dict[str, NodeView | str | None]:
    """Return the Node of each kept host that accepts requests, by machine; or the error, as a text."""

    async def read(members: Sequence[Deletion]) -> dict[str, NodeView | str | None]:
        try:
            async with cluster_of_node(connection, members[0].view, _CHILD_TIMEOUT) as cluster:
                nodes = await nodes_named(cluster, {each.node_name for each in members})
        except Exception as error:  # noqa: BLE001 - anything may be in a Secret
            why = str(error) or f"no answer within {_CHILD_TIMEOUT:g} s"
            return {each.view.metadata.key: why for each in members}
        return {each.view.metadata.key: nodes.get(each.node_name) for each in members}

    kept = [
        each for each in deletions if each.keeps_host and each.node_name and each.view.intent.reclaim_enabled
    ]
    by_cluster = grouped(kept, lambda each: child_key(each.view))
    results = await asyncio.gather(*map(read, by_cluster.values()))
    return {key: node for result in results for key, node in result.items()}


async def _with_reset_checked(gateway: Gateway, deletion: Deletion) -> Deletion:
    """Judge the live objects: an edit of the ScheduledMachine does not change the reset of its loan."""

    async def get(reference: ObjectReference) -> Object:
        group, _, version = reference.api_version.rpartition("/")
        resource = await gateway.resolve(group, reference.kind, version)
        return await gateway.get(resource, deletion.view.metadata.namespace, reference.name)

    bootstrap, infrastructure = embedded_references(deletion.machine)
    try:
        try:
            host = await get(infrastructure)
        except NotFound as error:
            if error.kind_not_served:
                raise
            return deletion  # only the deletion of this object resets a host
        return attrs.evolve(deletion, refusal=refusals.harmful_reset(deletion, await get(bootstrap), host))
    except (ApiError, KindNotServed) as error:
        return attrs.evolve(
            deletion, refusal=refusals.reset_unread(deletion, str(error)), denial=denial_of(error)
        )
