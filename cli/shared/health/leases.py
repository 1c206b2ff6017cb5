"""Read the Leases of the controller and of the providers. Without the right to list, get one by name."""

import contextlib
from collections.abc import Iterable, Sequence
from datetime import UTC, datetime, timedelta

from fivespot.adapters.kube.client.errors import Forbidden, NotFound
from fivespot.adapters.kube.client.resources import LEASES, Object
from fivespot.adapters.kube.runtime.election.lease import read_lease
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.health.rules.leaders import Lease
from fivespot.cli.shared.health.rules.outages import provider_of
from fivespot.core.decision.observation import MachineView
from fivespot.core.names import PROVIDER_LEASE


async def all_controller_leases(connection: Connection) -> list[Lease]:
    """Return the controller's Leases in all namespaces. Each installation has one."""
    return await connection.once(_listed, connection, None, f"metadata.name={connection.lease.name}")


async def controller_leases(connection: Connection) -> list[Lease]:
    """Return `all_controller_leases`; without that permission, the Lease that the options name."""
    with contextlib.suppress(Forbidden):
        return await all_controller_leases(connection)
    return await connection.once(_if_exists, connection, *connection.lease)


async def provider_leases(connection: Connection, machines: Sequence[MachineView]) -> list[Lease]:
    """Return the Leases beside those of the controller; none if no machine follows a provider of ours."""
    if not any(map(provider_of, machines)):
        return []
    namespaces = {each.namespace for each in await controller_leases(connection)}
    leases = []
    for namespace in sorted(namespaces or {connection.lease.namespace}):
        try:
            leases += await connection.once(_listed, connection, namespace, None)
        except Forbidden:
            leases += await connection.once(_if_exists, connection, namespace, PROVIDER_LEASE)
    return leases


async def _listed(connection: Connection, namespace: str | None, fields: str | None) -> list[Lease]:
    return _decoded((await connection.gateway.list(LEASES, namespace, field_selector=fields)).each())


async def _if_exists(connection: Connection, namespace: str, name: str) -> list[Lease]:
    with contextlib.suppress(NotFound):
        return _decoded([await connection.gateway.get(LEASES, namespace, name)])
    return []


def _decoded(bodies: Iterable[Object]) -> list[Lease]:
    now = datetime.now(UTC)
    return [
        Lease(
            namespace=record.body["metadata"]["namespace"],
            name=record.body["metadata"]["name"],
            holder=record.holder,
            renewed=record.renewed,
            lasts=timedelta(seconds=record.duration),
            read_at=now,
        )
        for record in map(read_lease, bodies)
    ]
