"""Cluster API, the kinds that machines embed, and all that depends on these: rights and dry runs."""

import asyncio
import contextlib
import itertools
from collections import Counter
from collections.abc import Sequence
from typing import Any, Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError, KindNotServed
from fivespot.adapters.kube.client.resources import Resource
from fivespot.adapters.kube.control.machine.children import child_key
from fivespot.adapters.kube.control.machine.dry_run import dry_run
from fivespot.adapters.kube.control.streams import CAPI_MACHINES, CLUSTERS
from fivespot.adapters.kube.runtime.watch_state import Key, key_of
from fivespot.adapters.kube.runtime.watches import WatchSpec
from fivespot.cli.doctor.reads.access import access_of
from fivespot.cli.doctor.reads.installation import account
from fivespot.cli.doctor.rules import permissions
from fivespot.cli.doctor.rules.access import Access
from fivespot.cli.doctor.rules.cluster_api import ClusterApi
from fivespot.cli.doctor.rules.embedded import DryRuns, EmbeddedKind
from fivespot.cli.doctor.rules.permissions import Right
from fivespot.cli.doctor.site import Site
from fivespot.cli.shared.health.kinds import read_crd
from fivespot.cli.shared.health.unchecked import could_not_check
from fivespot.core.api import reasons
from fivespot.core.api.kinds import KINDS
from fivespot.core.api.machine_status import SpecCheck
from fivespot.core.decision.knowledge import Known, Present
from fivespot.core.decision.observation import CapiMachineView, ClusterView, MachineView
from fivespot.core.names import CAPI_GROUP, PROVIDER_GROUP

_DRY_RUNS_AT_ONCE: Final = 4


def its_machines(site: Site) -> list[MachineView]:
    """Return the machines without `spec.node`."""
    return [each for each in site.machines if not each.intent.node_name]


def may_be_needed(site: Site) -> bool:
    """Whether a machine uses Cluster API, or there is no machine yet."""
    return bool(its_machines(site)) or not site.machines


async def installed(site: Site) -> ClusterApi:
    """Return whether Machines are served. Without them, plain Nodes are all that the controller can lend."""
    try:
        return ClusterApi((await _resource(site, CAPI_MACHINES)).api_version)
    except KindNotServed as error:
        return ClusterApi(
            "", str(error), is_needed=bool(its_machines(site)) or await _may_not_lend_nodes(site)
        )


async def _may_not_lend_nodes(site: Site) -> bool:
    with contextlib.suppress(ApiError):  # the check of the permissions reports that
        access = await access_of(site.connection, permissions.PLAIN_NODE_RIGHTS, await account(site))
        return any(not right.effect_if_denied for right in access.denied)
    return False


async def is_in_use(site: Site) -> bool:
    """Whether Cluster API may be needed, and is installed."""
    return may_be_needed(site) and bool((await installed(site)).api_version)


async def capi_machines(site: Site) -> list[CapiMachineView]:
    """Return the Machines of 5-Spot."""
    return [each.value for each in (await _all(site, CAPI_MACHINES)).values() if isinstance(each, Present)]


async def clusters(site: Site) -> dict[Key, Known[ClusterView]]:
    """Return all Clusters, by namespace and name."""
    return await _all(site, CLUSTERS)


async def _resource(site: Site, stream: WatchSpec[Any]) -> Resource:
    return await site.connection.gateway.resolve(stream.group, stream.kind, stream.version)


async def _all[T](site: Site, stream: WatchSpec[T]) -> dict[Key, T]:
    """Return every object of a kind, as the controller's cache would keep it."""
    listed = await site.connection.listed(await _resource(site, stream), labels=stream.label)
    # The second argument of `read` is the object's previous value in a cache. There is no cache here.
    return {key: stream.read(item, None) for item in listed.each() if (key := key_of(item)) is not None}


async def embedded_kinds(site: Site) -> list[EmbeddedKind]:
    """Return the bootstrap and infrastructure kinds that the machines' specs name."""
    return await site.connection.once(_read_embedded_kinds, site)


async def _read_embedded_kinds(site: Site) -> list[EmbeddedKind]:
    specs = (each.spec for each in its_machines(site) if each.spec is not None)
    counts = Counter(
        (it.api_version, it.kind) for spec in specs for it in (spec.bootstrap_spec, spec.infrastructure_spec)
    )
    found = []
    for (api_version, name), count in sorted(counts.items()):
        group, _, version = api_version.rpartition("/")
        kind = EmbeddedKind(group=group, name=name, version=version, machine_count=count)
        try:
            resource = await site.connection.gateway.resolve(group, name, version)
            kind = attrs.evolve(kind, plural=resource.plural, served_version=resource.version)
            kind = attrs.evolve(kind, definition=await read_crd(site.connection, resource))
        except KindNotServed as error:
            kind = attrs.evolve(kind, why_missing=str(error))
        except ApiError as error:
            kind = attrs.evolve(kind, unread=could_not_check(kind.subject, error))
        found.append(kind)
    return found


async def served_embedded(site: Site) -> set[tuple[str, str]]:
    """Return the group and the plural of each embedded kind that is known to be served."""
    return {(each.group, each.plural) for each in await embedded_kinds(site) if each.plural}


def has_only_plain_nodes(site: Site) -> bool:
    """Whether the controller manages machines, and all of them have `spec.node`."""
    return bool(site.managed) and all(each.intent.node_name for each in site.managed)


async def controller_rights(site: Site) -> Access:
    """Review the controller's rights in the management cluster, for the kinds and Secrets in use."""
    in_use = await served_embedded(site) | {
        (kind.group, kind.plural) for kind in KINDS if kind.group == PROVIDER_GROUP
    }
    secrets = {(key.namespace, key.secret) for key in map(child_key, site.managed) if key.secret}
    rights = (
        *permissions.controller(site.allowed, *site.connection.lease),
        *permissions.KUBECONFIG_SECRET_RIGHTS,
    )
    wanted = permissions.narrow_wildcard_rights(rights, in_use, secrets)
    if has_only_plain_nodes(site):
        wanted = [right for right in wanted if right.group != CAPI_GROUP]
    return await access_of(site.connection, wanted, await account(site))


async def groups_without_kind(site: Site) -> Sequence[str]:
    """Return the allowed API groups if no kind of theirs is in use, so that no right there is reviewed."""
    return () if has_only_plain_nodes(site) or await served_embedded(site) else sorted(site.allowed.every)


async def dry_runs(site: Site) -> DryRuns:
    """Make the controller's dry run for every machine, with the credentials of the user."""
    capi = await _resource(site, CAPI_MACHINES)
    # Without these rights, a refused dry run would say nothing about a spec.
    creations = [(capi.group, capi.plural), *sorted(await served_embedded(site))]
    access = await access_of(site.connection, (Right(*each, "create") for each in creations), None)
    if access.denied:
        return DryRuns(access)
    valid = [each for each in its_machines(site) if each.spec is not None and not each.metadata.deleting]
    results: list[tuple[MachineView, SpecCheck]] = []
    for batch in itertools.batched(valid, _DRY_RUNS_AT_ONCE, strict=False):
        checks = await asyncio.gather(
            *(dry_run(site.connection.gateway, each, capi.version, site.now) for each in batch)
        )
        results += zip(batch, checks, strict=True)
        # Stop after a batch without any response: a webhook that hangs would cost a time-out per machine.
        if all(each.reason == reasons.DRY_RUN_UNANSWERED for each in checks):
            break
    return DryRuns(access, results, untried_count=len(valid) - len(results))
