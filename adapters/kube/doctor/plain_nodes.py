"""Read the Nodes of machines with `spec.node`, and what else runs on them."""

from collections.abc import Iterable
from typing import Final

from fivespot.adapters.kube.client.errors import ApiError, NotFound
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import NODES, PODS, Resource
from fivespot.adapters.kube.doctor.access import unread
from fivespot.core.decision.observation import MachineView
from fivespot.core.names import CONSENT
from fivespot.core.tools.doctor import plain_nodes
from fivespot.core.tools.doctor.checks import Diagnosis

_DAEMON_SETS: Final = Resource("apps", "v1", "daemonsets", "DaemonSet", namespaced=True)


async def daemon_sets(gateway: Gateway, machines: Iterable[MachineView], subject: str) -> list[Diagnosis]:
    """Check the DaemonSets on the Nodes that these machines name, also before the Nodes consent."""
    if not (names := {machine.intent.node_name for machine in machines} - {""}):
        return []
    try:
        found = list((await gateway.list(_DAEMON_SETS)).each())
        nodes = [node for node in (await gateway.list(NODES)).each() if node["metadata"]["name"] in names]
    except NotFound:  # The sandbox does not serve the kind.
        return []
    except ApiError as error:
        return [unread(subject, error)]
    return plain_nodes.daemon_sets(found, nodes, subject)


async def own_pods(gateway: Gateway, namespace: str) -> list[Diagnosis]:
    """Check that no pod of 5-Spot in its `namespace` is on a Node that consents."""
    try:
        pods, nodes = await gateway.list(PODS, namespace), await gateway.list(NODES, label_selector=CONSENT)
    except ApiError as error:
        return [unread("pods of 5-Spot", error)]
    return plain_nodes.own_pods(pods.each(), nodes.each())
