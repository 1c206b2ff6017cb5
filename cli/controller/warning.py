"""Read the machines and their plain Nodes for the last time, and log the warnings."""

import asyncio
import logging
from collections.abc import Collection
from typing import Final

from fivespot.adapters.kube.client.errors import KindNotServed
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES
from fivespot.cli.controller.rules import MACHINES_UNREAD, still_lent
from fivespot.cli.shared.fleets.in_cluster import MACHINES, read_machines
from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading.child_cluster import read_node
from fivespot.core.errors import FivespotError
from fivespot.core.library.selection import Selection
from fivespot.core.names import CONSENT_LABEL

_LOG: Final = logging.getLogger(__name__)
_READ_SECONDS: Final = 5.0


async def warn_of_lent_nodes(
    gateway: Gateway, allowed: AllowedGroups, cached: Collection[MachineView]
) -> None:
    """Log the warnings about hosts that stay lent. If the read fails, judge by the `cached` machines."""
    # Raise the level so that the warnings appear even with --log-level error: no later message reports them.
    level = max(logging.WARNING, _LOG.getEffectiveLevel())
    for warning in await _warnings(gateway, allowed, cached):
        _LOG.log(level, "%s", warning, extra={"cluster": gateway.label})


async def _warnings(gateway: Gateway, allowed: AllowedGroups, machines: Collection[MachineView]) -> list[str]:
    try:
        async with asyncio.timeout(_READ_SECONDS):
            # This raises KindNotServed if the CRD is missing, even for a user who may not list the machines.
            await gateway.resolve(MACHINES.group, MACHINES.kind, MACHINES.version)
            fleet = await read_machines(gateway, Selection(all_namespaces=True), allowed)
            machines = [machine.view for machine in fleet.machines]
            nodes = {}
            if any(machine.intent.in_own_cluster for machine in machines):
                listed = await gateway.list(NODES, label_selector=CONSENT_LABEL)
                nodes = {node.name: node for node in map(read_node, listed.each())}
    except (FivespotError, TimeoutError) as error:
        if machines:
            return still_lent(machines, None)
        # Without the CRD, there is no machine.
        return [] if isinstance(error, KindNotServed) else [MACHINES_UNREAD]
    return still_lent(machines, nodes) + ([MACHINES_UNREAD] if fleet.problems else [])
