"""A cluster with lent Nodes: the Nodes, what runs on them or is tied to them, and the borrowers' pool."""

import contextlib
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from fivespot.adapters.kube.client.errors import AlreadyExists, ApiError, Forbidden, Invalid, NotFound
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, DAEMON_SETS, NODES, PODS, Object, Resource
from fivespot.cli.doctor.reads import installation
from fivespot.cli.doctor.reads.access import access_to_nodes
from fivespot.cli.doctor.rules import plain_nodes, spread
from fivespot.cli.doctor.rules.pool import POOL_RIGHTS, PoolTrial
from fivespot.cli.doctor.site import Site
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.health.outages import nodes_named
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.errors import denial_of
from fivespot.core.kubernetes.bodies import labels_of, name_of
from fivespot.core.names import CONSENT_LABEL, FIELD_MANAGER, POOL_CONFIG_MAP, SYSTEM_NAMESPACE

CLAIMS: Final = Resource("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim", namespaced=True)


def lenders(site: Site) -> Sequence[MachineView]:
    """Return the machines whose Nodes are in this cluster."""
    return site.lenders


def hosts(site: Site) -> set[str]:
    """Return the names of their Nodes, in both ways of lending."""
    return {each.host_node_name for each in site.lenders} - {""}


def plain_names(site: Site) -> set[str]:
    """Return the names in their `spec.node`. Such a Node need not have consented yet."""
    return {each.intent.node_name for each in site.lenders} - {""}


def has_reclaims(site: Site) -> bool:
    """Whether the controller obeys requests on a Node of this cluster, so that a policy has to guard them."""
    return not site.is_sandbox and any(each.intent.reclaim_enabled for each in site.lenders)


async def _all_nodes(site: Site) -> Iterator[Object]:
    return (await site.connection.listed(NODES)).each()


async def host_views(site: Site) -> dict[str, NodeView]:
    """Return the Nodes of `hosts` that exist."""
    return await nodes_named(site.connection, hosts(site), list_all=True)


async def plain(site: Site) -> list[Object]:
    """Return the Nodes of `plain_names` that exist."""
    names = plain_names(site)
    return [each for each in await _all_nodes(site) if name_of(each) in names]


async def opted_in(site: Site) -> list[NodeView]:
    """Return the Nodes whose label consents to lending."""
    return [read_node(each) for each in await _all_nodes(site) if CONSENT_LABEL in labels_of(each)]


async def pods(site: Site) -> Iterator[Object]:
    """Return all pods, decoded one by one: a busy cluster has too many for a list."""
    return (await site.connection.listed(PODS)).each()


async def spreads(site: Site) -> list[spread.Spread]:
    """Return the groups of pods that have a mandatory spread constraint."""
    return await site.connection.once(_find_spreads, site.connection)


async def _find_spreads(connection: Connection) -> list[spread.Spread]:
    return list(spread.find_spreads((await connection.listed(PODS)).each()))


async def has_spreads(site: Site) -> bool:
    """Whether machines have Nodes here, and a pod has a mandatory spread constraint."""
    return bool(hosts(site) and await spreads(site))


async def needs_no_agent_policy(site: Site) -> bool:
    """Whether 5-Spot runs outside, and the agent's DaemonSet, which brings that policy, is not installed."""
    if site.secret or not await installation.runs_outside(site):
        return False
    with contextlib.suppress(ApiError):
        return not any(map(plain_nodes.is_agent, (await site.connection.listed(DAEMON_SETS)).each()))
    return False


async def may_have_own_pods(site: Site) -> bool:
    """Whether 5-Spot lends Nodes of the cluster in which its own pods may run."""
    return bool(site.lenders) and not site.secret and not await installation.runs_outside(site)


async def own_pods(site: Site) -> Iterable[Object]:
    """Return the pods in the namespace of 5-Spot."""
    namespace = installation.namespace(site)
    with contextlib.suppress(Forbidden):  # other checks have listed all pods, if the user may
        return [each for each in await pods(site) if each["metadata"]["namespace"] == namespace]
    return (await site.connection.listed(PODS, namespace)).each()


async def pool_trial(site: Site) -> PoolTrial:
    """Review the controller's rights on the pool. If it has them, send its write as a dry run."""
    access = await access_to_nodes(site, POOL_RIGHTS)
    if access.denied:
        return PoolTrial(access)
    gateway = site.connection.gateway
    body = {"metadata": {"name": POOL_CONFIG_MAP, "namespace": SYSTEM_NAMESPACE}, "data": {"summary": ""}}
    try:
        try:
            await gateway.dry_run_patch(CONFIG_MAPS, body, FIELD_MANAGER)
        except NotFound:
            await gateway.create(CONFIG_MAPS, SYSTEM_NAMESPACE, body, dry_run=True)
    except AlreadyExists:
        pass  # the controller has just created it
    except NotFound:
        return PoolTrial(access, has_namespace=False)
    except (Invalid, Forbidden) as error:
        if denial_of(error):
            raise
        return PoolTrial(access, refusal=str(error))
    return PoolTrial(access)
