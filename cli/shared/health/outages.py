"""Read the Leases of controller and providers, and in an outage the requests that wait on Nodes.

Many users may read none of them. That is no error, but it is reported.
"""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Collection, Sequence
from datetime import UTC, datetime, timedelta
from typing import Final

import attrs

from fivespot.adapters.kube.client.denials import reported_denials
from fivespot.adapters.kube.client.errors import ApiError, Forbidden, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import LEASES, NODES, Object
from fivespot.adapters.kube.runtime.election.lease import read_lease
from fivespot.cli.shared.fleets.server_time import sandbox_time
from fivespot.cli.shared.health.rules import checks
from fivespot.cli.shared.health.rules.outages import (
    Outages,
    WaitingOwner,
    missing_leader,
    no_lease,
    provider_of,
    stopped_providers,
    waiting_owners,
)
from fivespot.cli.shared.health.unchecked import not_checked
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.library.statements import grouped
from fivespot.core.names import LEADER_LEASE, PROVIDER_LEASE
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names, one_line
lazy from fivespot.adapters.kube.control.machine.children import ChildKey, child_key
lazy from fivespot.cli.shared.fleets.child_gateway import child_gateway

_FEW_NODES: Final = 20
"""So many Nodes are read by name. A list would bring all Nodes of the cluster."""
_CHILD_TIMEOUT: Final = 10.0
_NEVER: Final = datetime.fromtimestamp(0, UTC)


async def read_outages(
    gateway: Gateway, machines: Sequence[MachineView], lease_namespace: str, lease: str | None
) -> Outages:
    """Return whether the controller or the machines' providers have stopped, judged by their Leases.

    The result also says what could not be checked. `lease` names the controller's Lease; None for the
    default.
    """
    # Only a sandbox has a `sandbox_time`. It runs its controllers without a Lease.
    if not machines or await sandbox_time(gateway):
        return Outages()
    lease = lease or LEADER_LEASE
    name = f"{lease_namespace}/{lease}"
    try:
        leases = await _leases_named(gateway, lease_namespace, lease)
    except ApiError as error:
        return Outages(unchecked=(not_checked(f"leader (Lease {name})", error),))
    namespaces = {each["metadata"]["namespace"] for each in leases} or {lease_namespace}
    provider_outages = await _read_provider_outages(gateway, machines, namespaces)
    now = datetime.now(UTC)
    no_leader_warnings = missing_leader([check_lease(each, "controller", now) for each in leases])
    led_until = None
    if no_leader_warnings:
        led_until = max(read_lease(each).renewed or _NEVER for each in leases)
    unchecked = provider_outages.unchecked if leases else (no_lease(name), *provider_outages.unchecked)
    return attrs.evolve(
        provider_outages, no_leader=no_leader_warnings, led_until=led_until, unchecked=unchecked
    )


async def why_no_leader(gateway: Gateway, lease_namespace: str, lease: str | None) -> str:
    """Return why no controller is known to lead; empty if a Lease proves that one does, or in a sandbox."""
    if await sandbox_time(gateway):
        return ""
    lease = lease or LEADER_LEASE
    try:
        leases = await _leases_named(gateway, lease_namespace, lease)
    except ApiError as error:
        return f"Lease {lease_namespace}/{lease} could not be read: {error}"
    if not leases:
        return f"Lease {lease_namespace}/{lease} does not exist"
    results = [check_lease(each, "controller", datetime.now(UTC)) for each in leases]
    return f"{results[0].subject}: {results[0].text}" if missing_leader(results) else ""


async def _read_provider_outages(
    gateway: Gateway, machines: Sequence[MachineView], namespaces: Collection[str]
) -> Outages:
    if not any(map(provider_of, machines)):
        return Outages()
    leases: list[Object] = []
    try:
        for namespace in sorted(namespaces):
            leases += await _leases_in(gateway, namespace)
    except ApiError as error:
        return Outages(unchecked=(not_checked(f"provider (Lease {PROVIDER_LEASE})", error),))
    now = datetime.now(UTC)
    states = [(each["metadata"]["name"], check_lease(each, "provider", now)) for each in leases]
    return Outages(no_provider=tuple(stopped_providers(states, machines)))


async def with_waiting_owners(
    gateway: Gateway, machines: Sequence[MachineView], outages: Outages, *, allow_local: bool
) -> Outages:
    """Return `outages` with the reclaim requests that no controller answers.

    Without an outage, this reads nothing.
    """
    blocked = [each for each in machines if outages.hides_requests(each) and each.host_node_name]
    if not blocked:
        return outages

    reads = [
        _read_waiting_owners(gateway, cluster, members, allow_local=allow_local)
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


async def nodes_named(gateway: Gateway, names: Collection[str]) -> dict[str, NodeView]:
    """Return those of these Nodes that exist."""
    selectors = [f"metadata.name={name}" for name in sorted(names)] if len(names) <= _FEW_NODES else [None]
    bodies: list[Object] = []
    for selector in selectors:
        bodies += (await gateway.list(NODES, field_selector=selector)).each()
    return {body["metadata"]["name"]: read_node(body) for body in bodies if body["metadata"]["name"] in names}


@contextlib.asynccontextmanager
async def cluster_gateway(
    gateway: Gateway, machine: MachineView, seconds: float, *, allow_local: bool
) -> AsyncIterator[Gateway]:
    """Yield a client for the cluster of a machine's Node. For a child cluster, the block has `seconds`."""
    if machine.intent.in_own_cluster:
        yield gateway
        return

    async with (
        asyncio.timeout(seconds),
        await child_gateway(gateway, child_key(machine), allow_local=allow_local) as child,
    ):
        yield child


async def _read_waiting_owners(
    gateway: Gateway, cluster: ChildKey, machines: Sequence[MachineView], *, allow_local: bool
) -> list[WaitingOwner] | Remark:
    names = {each.host_node_name for each in machines}
    reached = gateway
    try:
        async with cluster_gateway(gateway, machines[0], _CHILD_TIMEOUT, allow_local=allow_local) as reached:
            return list(waiting_owners(machines, await nodes_named(reached, names)))
    # Any error is possible: a tenant may have written anything into the Secret with the kubeconfig.
    except Exception as error:  # noqa: BLE001
        # A child cluster refuses the account in the Secret, so no role of the user would help.
        with contextlib.nullcontext() if reached is gateway else reported_denials():
            why = one_line(str(error)) or f"no answer within {_CHILD_TIMEOUT:g} s"
    where = f" in the cluster of Secret {cluster.namespace}/{cluster.secret}" if cluster.secret else ""
    fix = "look for the annotation 5spot.finos.org/reclaim-requested on these Nodes, or ask their owners"
    return warning(
        "CouldNotCheck",
        f"requests on the Nodes {join_first_names(names)}{where}",
        f"could not be checked: {why}",
        fix,
    )


async def _leases_named(gateway: Gateway, namespace: str, name: str) -> list[Object]:
    """Return the Leases of this name in all namespaces; without that permission, the one in `namespace`."""
    with contextlib.suppress(Forbidden):
        return list((await gateway.list(LEASES, field_selector=f"metadata.name={name}")).each())
    return await _lease_if_exists(gateway, namespace, name)


async def _leases_in(gateway: Gateway, namespace: str) -> list[Object]:
    """Return the Leases of a namespace; without that permission, the usual one of the providers."""
    with contextlib.suppress(Forbidden):
        return list((await gateway.list(LEASES, namespace)).each())
    return await _lease_if_exists(gateway, namespace, PROVIDER_LEASE)


async def _lease_if_exists(gateway: Gateway, namespace: str, name: str) -> list[Object]:
    with contextlib.suppress(NotFound):
        return [await gateway.get(LEASES, namespace, name)]
    return []


def check_lease(body: Object, process: str, now: datetime) -> Remark:
    """Check whether a `process`, "controller" or "provider", holds this Lease and still renews it."""
    lease = read_lease(body)
    name = f"{body['metadata']['namespace']}/{body['metadata']['name']}"
    lasts = timedelta(seconds=lease.duration)
    return checks.leader(name, lease.holder, lease.renewed, lasts, now, process=process)
