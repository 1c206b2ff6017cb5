"""The requests and waits of `5spot uninstall`."""

import asyncio
import contextlib
import itertools
from collections.abc import Callable, Collection, Sequence

from fivespot.adapters.kube.client.conflicts import despite_conflicts
from fivespot.adapters.kube.client.errors import ApiError, Forbidden, KindNotServed, NotFound, unless_gone
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, NODES, Object, Resource
from fivespot.adapters.kube.control.machine.children import OWN_CLUSTER, ChildKey, child_key
from fivespot.adapters.kube.runtime.deletion import disown
from fivespot.cli.shared.connection import Connection
from fivespot.cli.uninstall.rules.deletions import Deletion
from fivespot.cli.uninstall.rules.machine_deletion import (
    annotations_patch,
    finalizer_patch,
    has_changed,
    kinds_that_stay,
)
from fivespot.cli.uninstall.rules.node_cleanup import Cleanup, cleanup_of
from fivespot.core.decision.reading import read_machine
from fivespot.core.errors import InvalidSpec, denial_of
from fivespot.core.names import POOL_CONFIG_MAP, SYSTEM_NAMESPACE
from fivespot.core.public.remarks import Remark, warning

_POOL_TIMEOUT = 10.0


async def release(
    gateway: Gateway, resource: Resource, deletion: Deletion, warn: Callable[[Remark], None]
) -> bool:
    """Delete a ScheduledMachine, and return whether the controller has to finish that deletion.

    If it need not, also orphan the dependents that stay, and remove our finalizer. `warn` gets a warning for
    each dependent that the user has no permission to orphan, also if a later request fails.
    """

    async def drop_finalizer(body: Object) -> bool:
        """Return whether our finalizer is gone."""
        if patch := finalizer_patch(body):
            if has_changed(deletion, body):
                return False
            await gateway.merge_patch(resource, meta.namespace, meta.name, patch)
        return True

    meta = deletion.view.metadata
    try:
        terminating = await gateway.delete(
            resource,
            meta.namespace,
            meta.name,
            meta.uid,
            propagation="Orphan" if deletion.orphans else "Background",
        )
        if deletion.needs_controller:
            return True
        # Never orphan before the deletion: the controller would adopt the CAPI Machine again. If that write
        # arrived late, it would name an owner that is gone, and the garbage collector would end the loan.
        for problem in await _orphan_dependents(gateway, deletion):
            warn(problem)
        if terminating is not None:  # a finalizer still keeps the ScheduledMachine
            return not await despite_conflicts(gateway, resource, terminating, drop_finalizer)
    except NotFound as error:
        # A machine that is gone needs nothing more. A missing CRD is an error.
        if error.kind_not_served:
            raise
    return False


async def _orphan_dependents(gateway: Gateway, deletion: Deletion) -> list[Remark]:
    """Remove the owner reference to a ScheduledMachine from the objects that have to outlive it.

    Kubernetes' garbage collector would orphan them too, but it misses kinds that it has not discovered yet.

    Returns:
        A warning for each object that the user may not change.
    """
    problems = []
    meta = deletion.view.metadata
    for group, kind in kinds_that_stay(deletion):
        try:
            resource = await gateway.resolve(group, kind)
            kept = await unless_gone(disown(gateway, resource, meta.namespace, meta.name, meta.uid))
            if kept is not None and (patch := annotations_patch(kept)):
                await unless_gone(gateway.merge_patch(resource, meta.namespace, meta.name, patch))
        except KindNotServed:
            continue
        except Forbidden as error:
            text = f"the garbage collector has to orphan this {kind}: {error}"
            problems.append(warning("NotOrphaned", "", text, denial=error.denial))
    return problems


async def wait_until_gone(
    gateway: Gateway,
    resource: Resource,
    namespace: str | None,
    deletions: Sequence[Deletion],
    seconds: float,
) -> list[Object]:
    """Wait about `seconds` at most until these machines are gone, and return those that still exist."""
    uids = {each.view.metadata.uid for each in deletions}
    for waited_seconds in itertools.count():
        listed = await gateway.list(resource, namespace)
        remaining = [each for each in listed.each() if each["metadata"]["uid"] in uids]
        if not remaining or waited_seconds >= seconds:
            break
        await asyncio.sleep(1)
    return remaining


async def clean_nodes(
    gateway: Gateway,
    namespace: str | None,
    machines: Sequence[Object],
    deleted: Collection[str],
    *,
    dry_run: bool,
) -> list[Cleanup]:
    """Remove all of 5-Spot from the plain Nodes, and return each change, or why a Node is spared.

    The arguments are those of `cleanup_of`. A failure on one Node does not stop the others.

    Raises:
        ApiError: the Nodes cannot be listed.
    """

    async def clean(node: Object) -> Cleanup | None:
        cleanup = cleanup_of(node, namespace, machines, deleted)
        if not dry_run and cleanup is not None and cleanup.patch is not None:
            await gateway.merge_patch(NODES, None, cleanup.node, cleanup.patch)  # Nodes have no namespace
        return cleanup

    results = []
    for node in (await gateway.list(NODES)).each():
        try:
            results.append(await despite_conflicts(gateway, NODES, node, clean))
        except NotFound:
            continue
        except ApiError as error:
            results.append(
                Cleanup(node=node["metadata"]["name"], why_spared=str(error), denial=denial_of(error))
            )
    return [each for each in results if each is not None]


async def delete_pools(connection: Connection, machines: Sequence[Object]) -> list[str]:
    """Delete the pool in this cluster, and in those of the machines, in case no controller runs.

    Returns:
        A sentence for each cluster in which that has failed.
    """

    async def delete_in(key: ChildKey) -> str:
        try:
            async with asyncio.timeout(_POOL_TIMEOUT):
                cluster = connection if key == OWN_CLUSTER else await connection.child(key)
                await unless_gone(cluster.gateway.delete(CONFIG_MAPS, SYSTEM_NAMESPACE, POOL_CONFIG_MAP))
        except Exception as error:  # noqa: BLE001 - anything may be in a Secret
            where = f"the cluster of Secret {key.namespace}/{key.secret}" if key.secret else "this cluster"
            return (
                f"{where} may still have its pool ({str(error) or 'no response'}); to remove it, run there: "
                f"kubectl delete configmap {POOL_CONFIG_MAP} -n {SYSTEM_NAMESPACE} --ignore-not-found"
            )
        return ""

    keys = {OWN_CLUSTER}
    for machine in machines:
        with contextlib.suppress(InvalidSpec):
            keys.add(child_key(read_machine(machine)))
    return sorted(filter(None, await asyncio.gather(*map(delete_in, keys))))
