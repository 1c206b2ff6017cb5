"""The least that takes a host back and spares its Jobs: list its pods, and mark and delete each.

It sends no cordon and no status, and does not survive an error.
"""

import asyncio
import sys
from datetime import UTC, datetime

from fivespot.adapters.clock import SystemClock
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, PODS, Object
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import whole
from fivespot.core.names import RECLAIM_REQUESTED
from fivespot.core.times.instant import format_instant
from tests.bench.fleets import AT_ONCE, SM


async def run(kubeconfig: str, grace_seconds: int) -> None:
    """End the pods of each reclaimed Node, and of each killed plain Node. Print a line when it is ready."""
    slots = asyncio.Semaphore(AT_ONCE)

    def changed(key: tuple[str, str], _old: Object | None, new: Object) -> None:
        if RECLAIM_REQUESTED in new["metadata"].get("annotations", {}) or new["spec"].get("killSwitch"):
            group.create_task(empty(node=key[1]))

    async def empty(node: str) -> None:
        for pod in (await gateway.list(PODS, field_selector=f"spec.nodeName={node}")).each():
            group.create_task(end(pod["metadata"]))

    async def end(pod: Object) -> None:
        now = format_instant(datetime.now(UTC).replace(microsecond=0))
        mark = {"conditions": [{"type": "DisruptionTarget", "status": "True", "lastTransitionTime": now}]}
        target = PODS, pod["namespace"], pod["name"], pod["uid"]
        async with slots:
            await gateway.unfenced.merge_status(*target, mark)
            await gateway.unfenced.delete(*target, grace_seconds=grace_seconds)

    async with await Gateway.connect(kubeconfig=kubeconfig) as gateway, asyncio.TaskGroup() as group:
        for resource in (SM, NODES):
            watch = Reflector(gateway, resource, clock=SystemClock(), read=whole, on_change=changed)
            group.create_task(watch.run())
            await watch.synced.wait()
        print("ready", flush=True)


if __name__ == "__main__":
    asyncio.run(run(sys.argv[1], int(sys.argv[2])))
