"""Stand-ins for the agents and kubelets of many Nodes. They keep only views, to stay cheap.

An agent writes what the sandbox's does, and renews its heartbeat as the real one does. It learns of a change
from a watch, so it answers sooner, and does not read its Node every ten seconds. A kubelet only ends deleted
pods: it renews no Lease, and repeats no status.
"""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime

import attrs

from fivespot.adapters.clock import SystemClock
from fivespot.adapters.kube.client.errors import ApiError, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, NODES, PODS
from fivespot.adapters.kube.runtime.reflector import Reflector
from fivespot.adapters.kube.runtime.watch_state import Key
from fivespot.adapters.kube.runtime.workqueue import WorkQueue
from fivespot.core.decision.reading import read_agent_config, read_node
from fivespot.core.library.simulation.agents import ALWAYS_AWAY, agent_writes
from fivespot.core.names import AGENT_CONFIG_PREFIX, AGENT_HEARTBEAT, NODE_AGENT, SYSTEM_NAMESPACE
from fivespot.core.protocol.heartbeat import RENEW_AFTER
from fivespot.core.protocol.node_metadata import node_patch
from tests.bench.fleets import AT_ONCE
from tests.live.product import ADMINS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.standins.inthread import InThread
from tests.support.standins.working import Job

AGENTS = "agents"
"""The user of `running_agents`. The audit log tells its writes from those of a benchmark."""
POD_STOP_SECONDS = 2
_CLOCK = SystemClock()


def agents(gateway: Gateway, heartbeats: Counter[str]) -> Iterator[Job]:
    """Yield the jobs of the agents of all Nodes. Their owners are always away. Count each one's writes."""
    queue: WorkQueue[str] = WorkQueue(_CLOCK)
    renew_at: dict[str, float] = {}
    nodes = Reflector(
        gateway, NODES, _CLOCK, lambda body, _: read_node(body), lambda key, *_: queue.add(key[1])
    )
    configs = Reflector(
        gateway,
        CONFIG_MAPS,
        _CLOCK,
        lambda body, _: read_agent_config(body),
        lambda key, *_: queue.add(key[1].removeprefix(AGENT_CONFIG_PREFIX)),
        namespace=SYSTEM_NAMESPACE,
    )

    async def write(name: str) -> None:
        node = nodes.get(None, name)
        config = configs.get(SYSTEM_NAMESPACE, f"{AGENT_CONFIG_PREFIX}{name}")
        if node is None or config is None:
            return
        if _CLOCK.monotonic() >= renew_at.get(name, 0):
            others = {key: value for key, value in node.annotations.items() if key != AGENT_HEARTBEAT}
            node = attrs.evolve(node, annotations=others)
        else:
            queue.add_at(name, renew_at[name])
        if annotations := agent_writes(config, node, ALWAYS_AWAY, datetime.now(UTC)):
            patch = node_patch(node.uid, annotations, node.resource_version)
            written = await gateway.merge_patch(NODES, None, name, patch, field_manager=NODE_AGENT)
            renew_at[name] = _CLOCK.monotonic() + RENEW_AFTER
            queue.add_at(name, renew_at[name])
            nodes.feed(written)
            heartbeats[name] += 1

    yield nodes.run()
    yield configs.run()
    yield _work(queue, write)


@contextmanager
def running_agents(plane: ControlPlane) -> Iterator[Counter[str]]:
    """Run the agents of all Nodes in a thread. Yield the count of each one's writes."""
    heartbeats: Counter[str] = Counter()
    access = plane.kubeconfig(AGENTS, ADMINS)
    with InThread(access, access, lambda gateway, _: agents(gateway, heartbeats)):
        yield heartbeats


def kubelets(gateway: Gateway, namespace: str) -> Iterator[Job]:
    """Yield the jobs that remove each pod of a namespace, POD_STOP_SECONDS after its deletion."""
    queue: WorkQueue[Key] = WorkQueue(_CLOCK)

    def on_change(key: Key, was_deleted: bool | None, is_deleted: bool | None) -> None:
        if is_deleted and not was_deleted:
            queue.add_at(key, _CLOCK.monotonic() + POD_STOP_SECONDS)

    async def remove(key: Key) -> None:
        with suppress(NotFound):
            await gateway.delete(PODS, *key, grace_seconds=0)

    pods = Reflector(
        gateway,
        PODS,
        _CLOCK,
        lambda body, _: "deletionTimestamp" in body["metadata"],
        on_change,
        namespace=namespace,
    )
    yield pods.run()
    yield _work(queue, remove)


async def _work[K](queue: WorkQueue[K], handle: Callable[[K], Awaitable[None]]) -> None:
    async def worker() -> None:
        while (key := await queue.get()) is not None:
            try:
                await handle(key)
            except ApiError:
                queue.retry(key)
            else:
                queue.forget(key)
            finally:
                queue.done(key)

    await asyncio.gather(*(worker() for _ in range(AT_ONCE)))
