"""A stand-in for node agents: it confirms each list of programs with one heartbeat.

It renews none: that would take most of a virtual night. The sandbox sets `Policy.agent_silent_after` to None.
"""

import contextlib

from fivespot.adapters.kube.client.errors import NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, NODES, Object, Resource
from fivespot.adapters.sandbox.worker import Worker
from fivespot.core.agent.config import InvalidConfig
from fivespot.core.agent.heartbeat import confirmation, heartbeat_patch
from fivespot.core.decision.reading import read_agent_config
from fivespot.core.names import AGENT_CONFIG_PREFIX
from fivespot.core.ports import Clock


class Agents(Worker):
    """The node agents of one child cluster."""

    def __init__(self, child: Gateway, clock: Clock) -> None:
        super().__init__(clock, (child, CONFIG_MAPS))
        self._child = child

    async def look_at(self, resource: Resource, body: Object) -> None:  # noqa: ARG002 - it watches one kind
        """Write the heartbeat on the Node that owns a ConfigMap."""
        name, config = body["metadata"]["name"], read_agent_config(body)
        if name.startswith(AGENT_CONFIG_PREFIX) and config.node_uid:
            with contextlib.suppress(NotFound, InvalidConfig):
                digest = confirmation(config.text, owner_first=bool(config.owner_first))
                patch = heartbeat_patch(config.node_uid, digest, self._clock.now())
                await self._child.merge_patch(NODES, None, name.removeprefix(AGENT_CONFIG_PREFIX), patch)
