"""Read what keeps a schedule from having an effect: a missing leader, a pause, and the state of a Node.

Many users may read none of them. That is no error, but it is reported.
"""

import contextlib
from collections.abc import Collection, Iterable
from datetime import UTC, datetime, timedelta

from fivespot.adapters.kube.client.errors import ApiError, Forbidden, KindNotServed, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import LEASES, NODES, Object
from fivespot.adapters.kube.client.sandbox_time import sandbox_time
from fivespot.adapters.kube.doctor.access import unread
from fivespot.adapters.kube.runtime.election.lease import read_lease
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.names import CAPI_GROUP, LEADER_LEASE, MACHINE_LABEL, V1BETA2
from fivespot.core.tools.doctor import checks
from fivespot.core.tools.doctor.checks import Diagnosis
from fivespot.core.tools.fleet import Machine
from fivespot.core.tools.pauses import Pauses
from fivespot.core.tools.views.obstacles import Obstacles, missing_leader, no_lease


async def read_obstacles(
    gateway: Gateway, machines: Iterable[Machine], lease_namespace: str, lease: str | None
) -> Obstacles:
    """Return the obstacles for these machines, and what could not be checked. `lease` is its name."""
    if not (machines := list(machines)):
        return Obstacles()
    pauses, unchecked = await read_pauses(gateway, machines)
    found = await read_leader(gateway, lease_namespace, lease)
    return Obstacles(pauses=pauses, no_leader=found.no_leader, unchecked=(*unchecked, *found.unchecked))


async def read_leader(gateway: Gateway, lease_namespace: str, lease: str | None) -> Obstacles:
    """Return whether no controller leads, or why that is unknown."""
    leaders: list[Diagnosis] = []
    unchecked: list[Diagnosis] = []
    # A sandbox runs its controllers without a Lease.
    if not await sandbox_time(gateway):
        lease = lease or LEADER_LEASE
        name = f"{lease_namespace}/{lease}"
        try:
            leaders = [_leader(each) for each in await _leases(gateway, lease_namespace, lease)]
            unchecked += [] if leaders else [no_lease(name)]
        except ApiError as error:
            unchecked.append(_unknown(f"leader (Lease {name})", error))
    return Obstacles(no_leader=missing_leader(leaders), unchecked=tuple(unchecked))


async def read_pauses(gateway: Gateway, machines: Iterable[Machine]) -> tuple[Pauses, list[Diagnosis]]:
    """Return the Clusters and Machines in the machines' namespaces, and a warning for an unreadable kind."""
    views = [each.view for each in machines if not each.view.intent.node_name]
    pauses, unchecked = Pauses(), {}
    lent = [each for each in views if is_lent(each.status)]
    for kind, label, users in (("Cluster", None, views), ("Machine", MACHINE_LABEL, lent)):
        for namespace in sorted({each.metadata.namespace for each in users}):
            try:
                # Without Cluster API, nothing is paused.
                with contextlib.suppress(KindNotServed, NotFound):
                    resource = await gateway.resolve(CAPI_GROUP, kind, V1BETA2)
                    for body in (await gateway.list(resource, namespace, label)).each():
                        pauses.add(kind, body)
            except ApiError as error:
                unchecked[kind] = _unknown(f"pause of {kind}s", error)
    return pauses, list(unchecked.values())


async def read_nodes(
    gateway: Gateway, names: Collection[str]
) -> tuple[dict[str, NodeView] | None, list[Diagnosis]]:
    """Return those of these Nodes that exist; or None and a warning, if they cannot be read."""
    try:
        listed = (await gateway.list(NODES)).each() if names else ()
        return {name: read_node(it) for it in listed if (name := it["metadata"]["name"]) in names}, []
    except ApiError as error:
        return None, [_unknown("Nodes of new machines", error)]


def _unknown(subject: str, error: ApiError) -> Diagnosis:
    """Return that a read has failed. A tenant sees a refusal at every call, so its text is short."""
    if isinstance(error, Forbidden):
        return checks.warning(subject, "could not be checked: you lack the permission", error.advice())
    return unread(subject, error)


async def _leases(gateway: Gateway, namespace: str, name: str) -> list[Object]:
    """Return the Leases of this name in all namespaces; without that permission, the one in `namespace`."""
    with contextlib.suppress(Forbidden):
        return list((await gateway.list(LEASES, field_selector=f"metadata.name={name}")).each())
    with contextlib.suppress(NotFound):
        return [await gateway.get(LEASES, namespace, name)]
    return []


def _leader(body: Object) -> Diagnosis:
    lease, meta = read_lease(body), body["metadata"]
    name, lasts = f"{meta['namespace']}/{meta['name']}", timedelta(seconds=lease.duration)
    return checks.leader(name, lease.holder, lease.renewed, lasts, datetime.now(UTC))
