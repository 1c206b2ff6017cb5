"""Read the CRD of one of our kinds, for `doctor` and for the start of the controller."""

from typing import Any

from fivespot.adapters.kube.client.errors import Forbidden, KindNotServed, NotFound
from fivespot.adapters.kube.client.resources import CRDS, Resource
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.health.rules.checks import StoredKind
from fivespot.core.api.kinds import Kind


async def read_kind(connection: Connection, kind: Kind) -> StoredKind:
    """Return whether the cluster serves one of our kinds in our version, and its CRD."""
    try:
        served = await connection.gateway.resolve(kind.group, kind.name, kind.version)
    except KindNotServed:
        return StoredKind(kind, is_served=False)
    if served.version != kind.version:
        return StoredKind(kind, is_served=False)
    return StoredKind(kind, is_served=True, definition=await read_crd(connection, served))


async def read_crd(connection: Connection, resource: Resource) -> Any:
    """Return the CRD of a kind; None if we may not read it, or if the kind has none."""
    try:
        return await connection.once(connection.gateway.get, CRDS, None, resource.label)
    except Forbidden, NotFound:
        return None
