"""Read what keeps a schedule from having an effect: an outage, a pause, and the state of a Node.

Many users may read none of them. That is no error, but it is reported.
"""

import contextlib
from collections.abc import Collection, Iterable, Sequence

import attrs

from fivespot.adapters.kube.client.errors import ApiError, KindNotServed, NotFound
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.health.outages import nodes_named, read_outages, with_waiting_owners
from fivespot.cli.shared.health.rules.obstacles import Obstacles
from fivespot.cli.shared.health.unchecked import not_checked
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.observation import NodeView
from fivespot.core.library.fleet import Machine
from fivespot.core.library.pauses import Pauses
from fivespot.core.names import CAPI_GROUP, MACHINE_LABEL, V1BETA2
from fivespot.core.public.remarks import Remark


async def read_obstacles(connection: Connection, machines: Sequence[Machine]) -> Obstacles:
    """Read what keeps these machines from following their schedules, and what could not be checked."""
    pauses, pause_warnings = await read_pauses(connection, machines)
    outages = await read_outages(connection, [each.view for each in machines])
    return Obstacles(pauses=pauses, unread=tuple(pause_warnings), outages=outages)


async def read_obstacles_and_owners(connection: Connection, machines: Sequence[Machine]) -> Obstacles:
    """Return the result of `read_obstacles`, plus the owners whose requests wait because of an outage."""
    obstacles = await read_obstacles(connection, machines)
    outages = await with_waiting_owners(connection, [each.view for each in machines], obstacles.outages)
    return attrs.evolve(obstacles, outages=outages)


async def read_pauses(
    connection: Connection, machines: Iterable[Machine], *, list_all: bool = False
) -> tuple[Pauses, list[Remark]]:
    """Read which Clusters and CAPI Machines in the machines' namespaces are paused.

    Cluster API does not act on paused objects, so a schedule has no effect there. The second result has a
    warning for each kind that cannot be read. `list_all` is for a report that lists all namespaces anyway.
    """
    capi_views = [each.view for each in machines if not each.view.intent.node_name]
    pauses = Pauses()
    warning_by_kind = {}
    lent = [each for each in capi_views if is_lent(each.status)]
    # Any machine depends on its Cluster, but only a lent machine depends on a CAPI Machine.
    for kind, affected in (("Cluster", capi_views), ("Machine", lent)):
        for namespace in dict.fromkeys(None if list_all else each.metadata.namespace for each in affected):
            try:
                await _add_pauses(pauses, connection, kind, namespace)
            except ApiError as error:
                warning_by_kind[kind] = not_checked(f"pause of {kind}s", error)
    return pauses, list(warning_by_kind.values())


async def _add_pauses(pauses: Pauses, connection: Connection, kind: str, namespace: str | None) -> None:
    selector = MACHINE_LABEL if kind == "Machine" else None
    with contextlib.suppress(KindNotServed, NotFound):  # without Cluster API, nothing is paused
        resource = await connection.gateway.resolve(CAPI_GROUP, kind, V1BETA2)
        for body in (await connection.listed(resource, namespace, selector)).each():
            pauses.add(kind, body)


async def read_nodes(
    connection: Connection, names: Collection[str]
) -> tuple[dict[str, NodeView] | None, list[Remark]]:
    """Return those of these Nodes that exist; or None and a warning, if they cannot be read."""
    try:
        return await nodes_named(connection, names), []
    except ApiError as error:
        return None, [not_checked("Nodes of new machines", error)]
