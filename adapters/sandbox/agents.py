"""A stand-in for node agents: it confirms each list of programs with one heartbeat in each loan.

It renews none: that would take most of a virtual night. The sandbox sets `Policy.agent_silent_after` to None.
"""

import contextlib

from fivespot.adapters.kube.client.errors import NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, NODES, Object, Resource
from fivespot.adapters.sandbox.worker import Worker
from fivespot.core.agent.config import InvalidConfig
from fivespot.core.agent.heartbeat import heartbeat_patch, marked_digest_in
from fivespot.core.decision.reading import read_agent_config, read_node
from fivespot.core.names import AGENT_CONFIG_PREFIX, AGENT_HEARTBEAT, SYSTEM_NAMESPACE
from fivespot.core.ports import Clock
from fivespot.core.tools.simulation.agents import healthy_heartbeat


class Agents(Worker):
    """The node agents of one child cluster."""

    def __init__(self, child: Gateway, clock: Clock) -> None:
        super().__init__(clock, (child, CONFIG_MAPS), (child, NODES))
        self._child = child

    async def look_at(self, resource: Resource, body: Object) -> None:
        """Write the heartbeat on a Node that owns a ConfigMap, unless its agent rests."""
        name = body["metadata"]["name"].removeprefix(AGENT_CONFIG_PREFIX if resource == CONFIG_MAPS else "")
        config_map = self._seen.get((CONFIG_MAPS, SYSTEM_NAMESPACE, f"{AGENT_CONFIG_PREFIX}{name}"))
        if config_map is None or (found := self._seen.get((NODES, "", name))) is None:
            return
        config, node = read_agent_config(config_map), read_node(found)
        if config.node_uid != node.uid:
            return
        with contextlib.suppress(NotFound, InvalidConfig):
            digest = healthy_heartbeat(config, node)
            if digest and marked_digest_in(node.annotations.get(AGENT_HEARTBEAT, "")) != digest:
                patch = heartbeat_patch(node.uid, digest, self._clock.now())
                await self._child.merge_patch(NODES, None, name, patch)
