"""The least that a controller has to do when machines are new, killed or reclaimed.

It follows the watches and sends the requests. It has no rules, and does not survive an error.
"""

import asyncio
import sys

from fivespot.adapters.clock import SystemClock
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, PODS, Object
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import whole
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES as CAPI_MACHINES
from fivespot.core.names import CLUSTER_LABEL, FINALIZER, MACHINE_LABEL, RECLAIM_REQUESTED
from tests.bench.fleets import AT_ONCE, SM
from tests.support.k0smotron.releases import V2


async def run(kubeconfig: str, namespace: str) -> None:
    """Create new machines. Remove those that are killed, or whose Node NAMESPACE-NAME is reclaimed.

    Print a line when the watches have begun.
    """
    removals: dict[str, asyncio.Task[None]] = {}
    new_machines: asyncio.Queue[Object] = asyncio.Queue()

    def changed(key: tuple[str, str], old: Object | None, new: Object | None) -> None:
        name = key[1].removeprefix(f"{namespace}-")
        if new is None or name in removals:
            return
        if old is None and key[0] and not new["metadata"].get("finalizers"):
            new_machines.put_nowait(new)
        reclaimed = RECLAIM_REQUESTED in new["metadata"].get("annotations", {})
        if reclaimed or new["spec"].get("killSwitch"):
            removal = remove(gateway, namespace, name, node=key[1] if reclaimed else "")
            removals[name] = asyncio.create_task(removal)

    async def creator() -> None:
        while True:
            await create(gateway, namespace, await new_machines.get())

    async with await Gateway.connect(kubeconfig=kubeconfig) as gateway, asyncio.TaskGroup() as group:
        for resource, where in ((SM, namespace), (NODES, None)):
            watch = Reflector(
                gateway, resource, clock=SystemClock(), read=whole, namespace=where, on_change=changed
            )
            group.create_task(watch.run())
            await watch.synced.wait()
        for _ in range(AT_ONCE):
            group.create_task(creator())
        print("ready", flush=True)


async def create(gateway: Gateway, namespace: str, machine: Object) -> None:
    """Send the finalizer and three creates."""
    name, spec = machine["metadata"]["name"], machine["spec"]
    await gateway.merge_patch(SM, namespace, name, {"metadata": {"finalizers": [FINALIZER]}})
    owner = {"apiVersion": SM.api_version, "kind": SM.kind, "name": name, "uid": machine["metadata"]["uid"]}
    labels = {MACHINE_LABEL: name, CLUSTER_LABEL: spec["clusterName"]}
    metadata = {"name": name, "labels": labels, "ownerReferences": [owner]}
    references = []
    for kind, field in ((V2.configs, "bootstrapSpec"), (V2.remote_machines, "infrastructureSpec")):
        await gateway.create(kind, namespace, {"metadata": metadata, "spec": spec[field]["spec"]})
        references.append({"apiGroup": kind.group, "kind": kind.kind, "name": name})
    body = {
        "clusterName": spec["clusterName"],
        "bootstrap": {"configRef": references[0]},
        "infrastructureRef": references[1],
    }
    await gateway.create(CAPI_MACHINES, namespace, {"metadata": metadata, "spec": body})


async def remove(gateway: Gateway, namespace: str, name: str, node: str) -> None:
    """Send what a removal needs: the annotations against Cluster API's drain, the deletion, and the status.

    A reclaim of a `node` first stores its status, and meanwhile makes sure that the Node is empty.
    """
    status = {"status": {"phase": "ShuttingDown", "ready": False, "message": "removed"}}
    write = gateway.merge_patch(SM, namespace, name, status, subresource="status")
    if node:
        await asyncio.gather(write, check_empty(gateway, node))
    excluded = {"metadata": {"annotations": {"example.com/excluded": ""}}}
    await gateway.merge_patch(CAPI_MACHINES, namespace, name, excluded)
    await gateway.delete(CAPI_MACHINES, namespace, name)
    await (gateway.delete(NODES, None, node) if node else write)


async def check_empty(gateway: Gateway, node: str) -> None:
    """Cordon the Node, then list its pods live. With less, it could be deleted under a running pod."""
    await gateway.merge_patch(NODES, None, node, {"spec": {"unschedulable": True}})
    await gateway.list(PODS, field_selector=f"spec.nodeName={node}")


if __name__ == "__main__":
    asyncio.run(run(*sys.argv[1:]))
