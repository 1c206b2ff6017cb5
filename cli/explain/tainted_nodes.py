"""Read the Node of one machine for `5spot explain`, which names its foreign taints."""

from typing import Final

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.cli.shared.fleets.server_time import sandbox_time
from fivespot.cli.shared.health.outages import cluster_gateway, nodes_named
from fivespot.cli.shared.health.rules.tainted_nodes import NodeAndTaint, taints_of_machines
from fivespot.core.decision.lending import unreachable
from fivespot.core.decision.observation import MachineView

_CHILD_TIMEOUT: Final = 3.0
"""Seconds. It is short, because `explain` has its answer without the Node."""


async def read_foreign_taints(
    gateway: Gateway, machine: MachineView, *, allow_local: bool
) -> list[NodeAndTaint]:
    """Return the foreign taints of the machine's Node; none if it has no Node, or if that cannot be read.

    A failure is not reported: most roles may read neither Nodes nor the Secret of a child cluster.
    """
    name = machine.host_node_name
    if not name or (unreachable(machine.status.conditions) and not machine.intent.in_own_cluster):
        return []
    if not machine.intent.in_own_cluster:
        allow_local = allow_local or await sandbox_time(gateway) is not None
    try:
        async with cluster_gateway(gateway, machine, _CHILD_TIMEOUT, allow_local=allow_local) as reached:
            nodes = await nodes_named(reached, [name])
    # Any error is possible: a tenant may have written anything into the Secret with the kubeconfig.
    except Exception:  # noqa: BLE001
        return []
    return taints_of_machines([machine], nodes)
