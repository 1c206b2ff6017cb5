"""Read the Node of one machine for `5spot explain`, which names its foreign taints and its borrowers' pods.

A failure is not reported: no shipped role may list pods, or read the Secret of a child cluster.
"""

import asyncio
import contextlib
from collections.abc import Sequence
from typing import Final

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import PODS
from fivespot.cli.shared.connection import Connection
from fivespot.cli.shared.health.outages import cluster_of_node, nodes_named
from fivespot.cli.shared.health.rules.tainted_nodes import NodeAndTaint, taints_of_machines
from fivespot.core.decision.lending import is_lent, unreachable
from fivespot.core.decision.node.drain import has_to_go
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading import read_pod
from fivespot.core.texts.phrases import natural_order

_TIMEOUT: Final = 3.0
"""Seconds. It is short, because `explain` has its answer without the Node and its pods."""


async def read_taints_and_pods(
    connection: Connection, machine: MachineView
) -> tuple[Sequence[NodeAndTaint], Sequence[str] | None]:
    """Return the foreign taints of the machine's Node, and the `namespace/name` of its borrowers' pods.

    A Node that cannot be read has no taints. The pods are None if the host is not lent, or they are unknown.
    """
    taints: Sequence[NodeAndTaint] = ()
    pods = None
    name = machine.host_node_name
    if not name or (unreachable(machine.status.conditions) and not machine.intent.in_own_cluster):
        return taints, pods
    # Any error is possible: a tenant may have written anything into the Secret with the kubeconfig.
    with contextlib.suppress(Exception):
        async with cluster_of_node(connection, machine, _TIMEOUT) as reached:
            with contextlib.suppress(ApiError):  # the user may still have the right to list pods
                taints = taints_of_machines([machine], await nodes_named(reached, [name]))
            if is_lent(machine.status):
                pods = await _borrowers_pods(reached.gateway, name)
    return taints, pods


async def _borrowers_pods(gateway: Gateway, node: str) -> list[str]:
    async with asyncio.timeout(_TIMEOUT):
        listed = await gateway.list(PODS, field_selector=f"spec.nodeName={node}")
    return sorted((pod.key for pod in map(read_pod, listed.each()) if has_to_go(pod)), key=natural_order)
