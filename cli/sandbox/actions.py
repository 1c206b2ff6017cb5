"""The actions behind the keyboard shortcuts of the live table. kubectl could send the same requests."""

from collections.abc import Mapping
from typing import Any, Final

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, Object, Resource
from fivespot.adapters.kube.runtime.watch_state import Key
from fivespot.cli.sandbox.local_cluster.agents import OWNER_PRESENT
from fivespot.cli.shared.fleets.in_cluster import MACHINES
from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.reclaim.manual import node_to_ask, reclaimed
from fivespot.core.names import PROVIDER_GROUP, RECLAIM_RELEASE
from fivespot.core.ports import Clock
from fivespot.core.protocol.node_metadata import node_patch
from fivespot.core.protocol.request import reason_of_program, request_annotations

_PROGRAM: Final = "java"


class Actions:
    """Sends the API requests for the keyboard shortcuts. Each method returns a sentence about what it did.

    All raise FivespotError if the machine is not in a state for that, or if the server refuses the request.
    """

    def __init__(self, gateway: Gateway, clock: Clock) -> None:
        self._gateway = gateway
        self._clock = clock
        self._deleted: dict[tuple[str, str, str], tuple[Resource, Object]] = {}

    async def start_program(self, key: Key) -> str:
        """Request a reclaim, as the node agent does when the owner starts a program.

        For a machine with `awayFor`, toggle the owner's presence instead: one call starts the program, and
        the next call ends it.
        """
        machine = read_machine(await self._gateway.get(MACHINES, *key))
        _, name = key
        away_for = machine.intent.away_for
        if away_for is not None:
            is_owner_present = await self._toggle_owner(machine.intent.node_name)
            if is_owner_present:
                return f"the owner of {name} has started {_PROGRAM}, and stays until you press the key again"
            return f"the owner of {name} has left, and counts as away in {away_for.text}"
        node, uid = node_to_ask(machine)
        patch = node_patch(uid, request_annotations(reason_of_program(_PROGRAM), self._clock.now()))
        await self._gateway.merge_patch(NODES, None, node, patch)
        return f"the owner of {name} has started {_PROGRAM}"

    async def _toggle_owner(self, node: str) -> bool:
        """Let the simulated owner of a plain Node arrive or leave. Return whether the owner is there now."""
        body_of_node = await self._gateway.get(NODES, None, node)
        arrives = OWNER_PRESENT not in body_of_node["metadata"].get("annotations", {})
        patch = {"metadata": {"annotations": {OWNER_PRESENT: "true" if arrives else None}}}
        await self._gateway.merge_patch(NODES, None, node, patch)
        return arrives

    async def release(self, key: Key) -> str:
        """Let a reclaimed machine join again."""
        _, name = key
        reclaim = reclaimed(read_machine(await self._gateway.get(MACHINES, *key)))
        if reclaim is None:
            return f"{name} is not out after a reclaim: nothing to release"
        patch = {"metadata": {"annotations": {RECLAIM_RELEASE: reclaim.release}}}
        await self._gateway.merge_patch(MACHINES, *key, patch)
        return f"{name} is released: its schedule decides again"

    async def toggle_kill_switch(self, key: Key) -> str:
        """Toggle the kill switch of a machine."""
        _, name = key
        machine = await self._gateway.get(MACHINES, *key)
        on = not machine["spec"].get("killSwitch")
        await self._gateway.merge_patch(MACHINES, *key, {"spec": {"killSwitch": on}})
        return f"spec.killSwitch of {name} is {str(on).lower()}"

    async def break_provider(self, key: Key) -> str:
        """Delete the provider of a machine, to simulate an outage; or create it again."""
        reference: Mapping[str, Any] = (await self._gateway.get(MACHINES, *key))["spec"]["schedule"]
        return await self.toggle_provider((reference["kind"], key[0], reference["name"]))

    async def toggle_provider(self, provider_key: tuple[str, str, str]) -> str:
        """Delete the provider with this kind, namespace and name; or create it again."""
        kind, namespace, name = provider_key
        if (deleted := self._deleted.pop(provider_key, None)) is not None:
            resource, body = deleted
            await self._gateway.create(resource, namespace, body)
            return f"the provider {name} is back"
        resource = await self._gateway.resolve(PROVIDER_GROUP, kind)
        body = await self._gateway.get(resource, namespace, name)
        await self._gateway.delete(resource, namespace, name)
        metadata = {key: body["metadata"][key] for key in ("name", "annotations") if key in body["metadata"]}
        self._deleted[provider_key] = resource, {"metadata": metadata, "spec": body["spec"]}
        return f"the provider {name} cannot be read; the last known state holds"
