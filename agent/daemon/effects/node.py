"""Performs the calls of the API server."""

from typing import TYPE_CHECKING

from fivespot.adapters.kube.client.errors import ApiError, Conflict, Forbidden, Invalid, NotFound
from fivespot.agent.kube.access import NoAccess, NotJoined
from fivespot.core.agent.actions import NodeCall, ReadNode, WriteHeartbeat, WriteKeep, WriteRequest
from fivespot.core.agent.events import CallFailed, CallFailure, NodeMissing, NodeRead
from fivespot.core.agent.node import NodeState

if TYPE_CHECKING:
    from fivespot.core.ports import ReclaimRequester


def call_node(client: "ReclaimRequester", call: NodeCall) -> NodeRead | NodeMissing | CallFailed:
    """Read or patch the Node, and return the result or the error as an event."""
    try:
        node = _send(client, call)
    except NotJoined as error:
        return NodeMissing(client.name, why_not_joined=str(error))
    except (ApiError, NoAccess) as error:
        if isinstance(error, NotFound) and not error.kind_not_served:
            return NodeMissing(client.name, kubeconfig=client.kubeconfig)
        return CallFailed(client.name, _failure_of(error), str(error))
    return NodeRead(client.name, node, client.kubeconfig)


def _send(client: "ReclaimRequester", call: NodeCall) -> NodeState:
    match call:
        case ReadNode():
            return client.read()
        case WriteRequest():
            return client.request_reclaim(call.node, call.match.reason, call.match.at)
        case WriteKeep():
            return client.write_kept_until(call.node, call.until, call.now)
        case WriteHeartbeat():
            return client.renew_heartbeat(call.node, call.heartbeat, call.now)


def _failure_of(error: Exception) -> CallFailure:
    if isinstance(error, Conflict):
        return CallFailure.CONFLICT
    return CallFailure.REFUSED if isinstance(error, Forbidden | Invalid) else CallFailure.OTHER
