"""A stand-in for node agents: it confirms each list of programs with one heartbeat in each loan.

It renews none: that would take most of a virtual night. The sandbox sets `Policy.agent_silent_after` to None.
"""

import contextlib

from fivespot.adapters.kube.client.errors import NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, NODES, Object, Resource
from fivespot.adapters.sandbox.worker import Worker
from fivespot.core.agent.config import InvalidConfig
from fivespot.core.agent.heartbeat import confirmation, heartbeat_patch, marked_digest_in
from fivespot.core.decision.plain_node.steps import is_closed
from fivespot.core.decision.reading import read_agent_config, read_node
from fivespot.core.names import AGENT_CONFIG_PREFIX, AGENT_HEARTBEAT, SYSTEM_NAMESPACE
from fivespot.core.ports import Clock


class Agents(Worker):
    """The node agents of one child cluster."""

    def __init__(self, child: Gateway, clock: Clock) -> None:
        super().__init__(clock, (child, CONFIG_MAPS), (child, NODES))
        self._child = child

    async def look_at(self, resource: Resource, body: Object) -> None:
        """Write the heartbeat on a Node that owns a ConfigMap, unless the Node is closed."""
        name = body["metadata"]["name"].removeprefix(AGENT_CONFIG_PREFIX if resource == CONFIG_MAPS else "")
        config_map = self._seen.get((CONFIG_MAPS, SYSTEM_NAMESPACE, f"{AGENT_CONFIG_PREFIX}{name}"))
        if config_map is None or (found := self._seen.get((NODES, "", name))) is None:
            return
        config, node = read_agent_config(config_map), read_node(found)
        if config.node_uid != node.uid or is_closed(node):
            return
        with contextlib.suppress(NotFound, InvalidConfig):
            digest = confirmation(config.text, owner_first=bool(config.owner_first))
            if marked_digest_in(node.annotations.get(AGENT_HEARTBEAT, "")) != digest:
                patch = heartbeat_patch(node.uid, digest, self._clock.now())
                await self._child.merge_patch(NODES, None, name, patch)
