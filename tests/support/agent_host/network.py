"""The agent's calls of the API server, on a Node in memory."""

from collections.abc import Mapping
from datetime import datetime
from enum import Enum, auto
from typing import Any, NamedTuple, Protocol

from fivespot.adapters.kube.client.errors import ApiRequest, Unavailable, error_of
from fivespot.adapters.kube.client.resources import Object
from fivespot.agent.daemon.effects.node import call_node
from fivespot.agent.kube.client import NodeClient
from fivespot.core.agent.actions import NodeCall
from fivespot.core.agent.events import Event
from fivespot.core.agent.node import NodeState, node_state
from fivespot.core.names import KEPT_UNTIL_ANNOTATION


class Cluster(Protocol):
    """The store of the Node with this name."""

    name: str

    def now(self) -> datetime:
        """Return the true time."""

    def body(self) -> Object:
        """Return the Node; empty if there is none."""

    def annotate(self, changes: Mapping[str, str | None]) -> None:
        """Store a write of the agent."""


class Link(Enum):
    """The state of the host's network."""

    UP = auto()
    DOWN = auto()
    LOSES_WRITES = auto()
    WRITES_ONLY_KEEPS = auto()
    LOSES_RESPONSES = auto()
    """A write is applied, but the agent does not learn that. Reads work."""


class Response(NamedTuple):
    """The result of a call. `body` is the Node in it: empty if that is missing, None after a failure."""

    event: Event
    body: Object | None


def respond(cluster: Cluster, link: Link, call: NodeCall, host_time: datetime) -> Response:
    """Perform a call with the patches of the real client."""
    client = _Client(cluster, link, host_time)
    event = call_node(client, call)
    return Response(event, client.received)


class _Client(NodeClient):
    """The agent's client without HTTP."""

    def __init__(self, cluster: Cluster, link: Link, host_time: datetime) -> None:
        self.name = cluster.name
        self.kubeconfig = ""
        self.received: Object | None = None
        self._cluster = cluster
        self._link = link
        self._host_time = host_time

    def read(self) -> NodeState:
        self.received = self._stored()
        return node_state(self.received, self._cluster.now().replace(microsecond=0), self._host_time)

    def patch(self, patch: Mapping[str, Any], *, dry_run: bool = False) -> NodeState:
        self._fail_if(Link.LOSES_WRITES)
        stored = self._stored()["metadata"]
        sent = patch["metadata"]
        if KEPT_UNTIL_ANNOTATION not in sent["annotations"]:
            self._fail_if(Link.WRITES_ONLY_KEEPS)
        if sent.get("resourceVersion") not in (None, stored["resourceVersion"]):
            raise self._error(409, "Conflict")
        if sent["uid"] != stored["uid"]:
            raise self._error(422, "Invalid")
        self._cluster.annotate(sent["annotations"])
        self._fail_if(Link.LOSES_RESPONSES)
        return self.read()

    def _stored(self) -> Object:
        self._fail_if(Link.DOWN)
        body = self._cluster.body()
        if not body:
            self.received = body
            raise self._error(404, "NotFound")
        return body

    def _fail_if(self, link: Link) -> None:
        if self._link is link:
            raise Unavailable(ApiRequest("get", "nodes", name=self.name), message="timed out")

    def _error(self, code: int, reason: str) -> Exception:
        status = {"kind": "Status", "reason": reason, "details": {"kind": "nodes", "name": self.name}}
        return error_of(ApiRequest("get", "nodes", name=self.name), code, status, None)


def mark_on(body: Object | None, key: str) -> str:
    """Return an annotation or a label of a Node; empty without it."""
    meta = body["metadata"] if body else {}
    return (meta.get("annotations") or {}).get(key) or (meta.get("labels") or {}).get(key) or ""
