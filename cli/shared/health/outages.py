"""Read whether the controller or a provider has stopped, and in an outage the requests that wait on Nodes.

Many users may read none of this. That is no error, but it is reported.
"""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Collection, Sequence
from datetime import UTC, datetime
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.client.resources import NODES, Object
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.health.leases import controller_leases, provider_leases
from fivespot.cli.shared.health.rules.leaders import leader
from fivespot.cli.shared.health.rules.outages import Outages, WaitingOwner, stopped_providers, waiting_owners
from fivespot.cli.shared.health.unchecked import not_checked
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.errors import denial_of
from fivespot.core.library.statements import grouped
from fivespot.core.names import PROVIDER_LEASE
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names, one_line
lazy from fivespot.adapters.kube.control.machine.children import ChildKey, child_key

_FEW_NODES: Final = 20
"""So many Nodes are read by name. A list would bring all Nodes of the cluster."""
_CHILD_TIMEOUT: Final = 10.0
_NEVER: Final = datetime.fromtimestamp(0, UTC)


async def read_outages(connection: Connection, machines: Sequence[MachineView]) -> Outages:
    """Return the outages of the controller and the machines' providers. A failed read is a warning."""
    if not machines or await connection.is_sandbox():
        return Outages()
    try:
        leases = await controller_leases(connection)
    except ApiError as error:
        return Outages(unchecked=(not_checked(f"leader (Lease {connection.lease})", error),))
    results = tuple(leader(leases, str(connection.lease)))
    outages = Outages()
    if not leases:
        outages = Outages(unchecked=results)
    elif not any(each.has_leader for each in leases):
        outages = Outages(no_leader=results, led_until=max(each.renewed or _NEVER for each in leases))
    try:
        stopped = stopped_providers(await provider_leases(connection, machines), machines)
    except ApiError as error:
        unread = not_checked(f"provider (Lease {PROVIDER_LEASE})", error)
        return attrs.evolve(outages, unchecked=(*outages.unchecked, unread))
    return attrs.evolve(outages, no_provider=tuple(stopped))


async def with_waiting_owners(
    connection: Connection, machines: Sequence[MachineView], outages: Outages, *, list_all: bool = False
) -> Outages:
    """Return `outages` with the reclaim requests that no controller answers.

    Without an outage, this reads nothing. For `list_all`, see `nodes_named`.
    """
    blocked = [each for each in machines if outages.hides_requests(each) and each.host_node_name]
    reads = [
        _read_waiting_owners(connection, cluster, members, list_all=list_all)
        for cluster, members in grouped(blocked, child_key).items()
    ]
    warnings: list[Remark] = []
    owners: list[WaitingOwner] = []
    for result in await asyncio.gather(*reads):
        if isinstance(result, Remark):
            warnings.append(result)
        else:
            owners += result
    return attrs.evolve(outages, waiting=tuple(owners), unread_nodes=tuple(warnings))


async def nodes_named(
    connection: Connection, names: Collection[str], *, list_all: bool = False
) -> dict[str, NodeView]:
    """Return those of these Nodes that exist. `list_all` is for a report that needs all Nodes anyway."""
    is_whole = len(names) > (0 if list_all else _FEW_NODES)
    bodies: list[Object] = []
    for selector in [None] if is_whole else [f"metadata.name={name}" for name in sorted(names)]:
        bodies += (await connection.listed(NODES, fields=selector)).each()
    return {body["metadata"]["name"]: read_node(body) for body in bodies if body["metadata"]["name"] in names}


@contextlib.asynccontextmanager
async def cluster_of_node(
    connection: Connection, machine: MachineView, seconds: float
) -> AsyncIterator[Connection]:
    """Yield the connection to the cluster of a machine's Node. For a child, the block has `seconds`."""
    if machine.intent.in_own_cluster:
        yield connection
        return
    async with asyncio.timeout(seconds):
        yield await connection.child(child_key(machine))


async def _read_waiting_owners(
    connection: Connection, cluster: ChildKey, machines: Sequence[MachineView], *, list_all: bool
) -> list[WaitingOwner] | Remark:
    names = {each.host_node_name for each in machines}
    reached = connection
    try:
        async with cluster_of_node(connection, machines[0], _CHILD_TIMEOUT) as reached:
            return list(waiting_owners(machines, await nodes_named(reached, names, list_all=list_all)))
    except Exception as error:  # noqa: BLE001 - see `Connection.child`
        why = one_line(str(error)) or f"no answer within {_CHILD_TIMEOUT:g} s"
        # A child cluster refuses the account in the Secret, so no role of the user would help.
        denial = denial_of(error) if reached is connection else None
    where = f" in the cluster of Secret {cluster.namespace}/{cluster.secret}" if cluster.secret else ""
    subject = f"requests on the Nodes {join_first_names(names)}{where}"
    fix = "look for the annotation 5spot.finos.org/reclaim-requested on these Nodes, or ask their owners"
    return warning("CouldNotCheck", subject, f"could not be checked: {why}", fix, denial=denial)
