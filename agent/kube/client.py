"""Requests to the API server, over a connection that stays open."""

import json
import socket
from collections.abc import Callable, Mapping
from contextlib import suppress
from datetime import UTC, datetime
from email.utils import mktime_tz, parsedate_tz
from http.client import HTTP_PORT, HTTPS_PORT, HTTPConnection, HTTPException, HTTPResponse
from typing import Any, Final, TypeVar
from urllib.parse import quote, urlsplit

from fivespot.adapters.kube.client.config.proxy import host_and_port
from fivespot.adapters.kube.client.config.tunnel import open_tunnel
from fivespot.adapters.kube.client.errors import ApiRequest, Forbidden, NotFound, Unavailable, error_of
from fivespot.agent.kube.access import Access, NoAccess, find_access
from fivespot.agent.kube.connecting import first_connection
from fivespot.core.agent.node import NodeState, node_state
from fivespot.core.agent.owner.keeping import keep_patch
from fivespot.core.agent.resources.own_pods import own_uids
from fivespot.core.names import AGENT_HEARTBEAT, NODE_AGENT
from fivespot.core.protocol.heartbeat import Heartbeat
from fivespot.core.protocol.node_metadata import node_patch
from fivespot.core.protocol.request import request_annotations

T = TypeVar("T")
_SECONDS: Final = 10.0
"""The timeout for each step of a request. A request that takes longer is sent again."""
_OPEN_SECONDS: Final = 1.0
"""The timeout on a reused connection. After a suspend, that connection is dead without any sign."""
_PATCH_SECONDS: Final = 35.0
"""The timeout for a patch on a new connection. A webhook may take 30 s, and a cancelled patch is lost."""
_OK: Final = 200
_NOT_FOUND: Final = 404
_CONFLICT: Final = 409


class ApiClient:
    """Sends requests to the API server.

    After a failure other than a conflict or a missing object, or a change of the credentials' files, the next
    request reads them again and opens a new connection. While no server answers, it alternates between the
    credentials and their fallback.

    Args:
        access: reads the credentials.
        seconds: the timeout for each step of a request.
    """

    def __init__(self, access: Callable[[], Access], seconds: float = _SECONDS) -> None:
        self._find_access = access
        self._seconds = seconds
        self._access: Access | None = None
        self.kubeconfig = ""
        """Where the credentials of the last request came from."""
        self.kubelet_name = ""
        """The Node to whose kubelet they belong; empty for other credentials."""
        self._fallback = ""
        """The kubeconfig to try first, and only once, after a server has not answered."""
        self._connection: _Connection | None = None

    def request(
        self,
        request: ApiRequest,
        path: str,
        decode: Callable[[HTTPResponse], T],
        patch: Mapping[str, Any] | None = None,
    ) -> T:
        """Send a request, and return what `decode` makes of the response.

        Args:
            request: the verb and the resource, for error messages.
            path: the URL path, with its query.
            decode: reads the response. If it leaves a part unread, the connection is closed.
            patch: a merge patch; without one, the request is a GET.

        Raises:
            ApiError: the request did not succeed.
            NoAccess: there are no credentials.
        """
        access = self._current_access()
        self.kubeconfig = access.context.origin
        self.kubelet_name = access.node_name
        keep_connection = False
        try:
            connection = self._connection or _Connection(access, self._seconds)
            self._connection = connection
            response = connection.ask(path, patch)
            if response.status != _OK:
                content = _error_body(response.read())
                # After these the server is known to work, and a new connection would delay the retry.
                keep_connection = response.status in {_CONFLICT, _NOT_FOUND}
                raise error_of(request, response.status, content, response.headers.get("Retry-After"))
            result = decode(response)
            keep_connection = response.isclosed()  # a response closes itself once it is read to its end
        except Unavailable:
            self._fallback = access.fallback
            raise
        # A network error, or a body that `decode` cannot read, also counts as an unavailable server.
        except (
            OSError,
            HTTPException,
            ValueError,
            LookupError,
            TypeError,
            AttributeError,
            RecursionError,
        ) as error:
            self._fallback = access.fallback
            raise Unavailable(
                request, message=f"{access.context.server}: {str(error) or type(error).__name__}"
            ) from error
        finally:
            if not keep_connection:
                self.close()
        return result

    def _current_access(self) -> Access:
        if self._access is not None and self._access.outdated():
            self.close()  # also forgets the credentials
        fallback = self._fallback
        self._fallback = ""
        if fallback:
            with suppress(NoAccess):
                self._access = find_access(fallback)
        self._access = self._access or self._find_access()
        return self._access

    def close(self) -> None:
        """Close the connection, and forget the credentials."""
        if self._connection is not None:
            self._connection.close()
        self._connection = self._access = None


class NodeClient(ApiClient):
    """Reads and annotates one Node (`core.ports.ReclaimRequester`).

    Args:
        name: the name of the Node; None takes it from the credentials, so it may change with each join.
        access: reads the credentials.
    """

    def __init__(self, name: str | None, access: Callable[[], Access]) -> None:
        super().__init__(access)
        self.given_name = name
        self.name = name or _host_name()

    def current_name(self) -> str:
        """Set and return the Node's `name`: the given name, else the kubelet certificate's, else the host's.

        Raises:
            NoAccess: there are no credentials.
        """
        self.name = self.given_name or self._current_access().node_name or _host_name()
        return self.name

    def _path(self) -> str:
        return f"/api/v1/nodes/{quote(self.current_name(), safe='')}"

    def read(self) -> NodeState:
        """Return the Node as it is now. Raise ApiError if that fails, NoAccess without credentials."""
        return self._node_request("get", self._path())

    def own_pods(self) -> frozenset[str]:
        """Return the uids of the Node's DaemonSet and static pods, from the API server's cache.

        Raise ApiError if that fails, NoAccess without credentials.
        """
        selector = quote(f"spec.nodeName={self.current_name()}", safe="")
        path = f"/api/v1/pods?resourceVersion=0&fieldSelector={selector}"
        return self.request(ApiRequest("list", "pods"), path, lambda content: own_uids(json.load(content)))

    def request_reclaim(self, node: NodeState, reason: str, at: datetime) -> NodeState:
        """Ask the controller for the host back, by annotations on the Node, and return the Node with them.

        Raise Conflict if the Node has changed since `node` was read.
        """
        return self.patch(node_patch(node.uid, request_annotations(reason, at), node.resource_version))

    def write_kept_until(self, node: NodeState, until: datetime, now: datetime) -> NodeState:
        """Write on the Node until when the owner keeps the host, and return the updated Node.

        Raise Conflict if the Node has changed since `node` was read.
        """
        return self.patch(keep_patch(node, until, now))

    def renew_heartbeat(self, node: NodeState, beat: Heartbeat, at: datetime) -> NodeState:
        """Write the heartbeat, and return the Node with it. Raise Conflict if another loan may have begun."""
        # A plain Node has the same uid in every loan, so require its resourceVersion, too. Otherwise a late
        # heartbeat could open the Node for a later loan, before the agent has scanned the host again.
        version = node.resource_version if node.is_plain else ""
        return self.patch(node_patch(node.uid, {AGENT_HEARTBEAT: beat.text(at)}, version))

    def patch(self, patch: Mapping[str, Any], *, dry_run: bool = False) -> NodeState:
        """Apply a merge patch, and return the Node after it.

        Args:
            patch: the patch.
            dry_run: whether the API server only checks the patch and stores nothing.

        Raises:
            ApiError: the request did not succeed.
            NoAccess: there are no credentials.
        """
        path = f"{self._path()}?fieldManager={NODE_AGENT}{'&dryRun=All' if dry_run else ''}"
        return self._node_request("patch", path, patch)

    def _node_request(self, verb: str, path: str, patch: Mapping[str, Any] | None = None) -> NodeState:
        try:
            return self._request_with_retry(ApiRequest(verb, "nodes", name=self.name), path, patch)
        except (Forbidden, NotFound) as error:
            if self.kubelet_name not in ("", self.name):
                error.specific_advice = (
                    f"the credentials are those of the kubelet of Node {self.kubelet_name}; "
                    f"if --node-name {self.name} is a typo, write {self.kubelet_name}"
                )
            raise

    def _request_with_retry(
        self, request: ApiRequest, path: str, patch: Mapping[str, Any] | None
    ) -> NodeState:
        """If a reused connection times out, send the request again on a new one. Both may arrive."""
        if self._connection is not None and self._connection.sock is not None:
            self._connection.sock.settimeout(_OPEN_SECONDS)
            try:
                return self.request(request, path, _node, patch)
            except Unavailable as error:
                if not isinstance(error.__cause__, TimeoutError):
                    raise
        return self.request(request, path, _node, patch)


def _host_name() -> str:
    """Return the kubelet's default for the name of its Node."""
    return socket.gethostname().strip().lower()


def _node(response: HTTPResponse) -> NodeState:
    """Decode a response with a Node. Its Date header shows how far the host's clock is from the cluster's."""
    date = parsedate_tz(response.headers.get("Date"))
    server_time = datetime.fromtimestamp(mktime_tz(date), UTC) if date else None
    return node_state(json.load(response), server_time, datetime.now(UTC))


class _Connection(HTTPConnection):
    """A connection to the server of a context, with its proxy, server name and headers."""

    def __init__(self, access: Access, seconds: float) -> None:
        self.default_port = HTTPS_PORT if access.tls else HTTP_PORT
        super().__init__(*host_and_port(access.context.server), timeout=seconds)
        self._access = access
        self._seconds = seconds

    def connect(self) -> None:
        """Open the socket; http.client calls this when it needs one."""
        self.sock = first_connection(self._open, self._seconds)

    def _open(self) -> socket.socket:
        context = self._access.context
        tls = self._access.tls
        if context.proxy:
            plain = open_tunnel(context.proxy, context.server, self._seconds)
        else:
            plain = socket.create_connection((self.host, self.port), self._seconds)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return tls.wrap_socket(plain, server_hostname=context.tls_server_name or self.host) if tls else plain

    def ask(self, path: str, patch: Mapping[str, Any] | None) -> HTTPResponse:
        """Send a merge patch, or a GET if `patch` is None, and return the response."""
        context = self._access.context
        body = None if patch is None else json.dumps(patch).encode()
        headers = [("Accept", "application/json"), ("User-Agent", NODE_AGENT), *context.headers]
        if context.token:
            headers.append(("Authorization", f"{context.scheme} {context.token}"))
        if body:
            headers += [("Content-Type", "application/merge-patch+json"), ("Content-Length", str(len(body)))]
        self.putrequest("PATCH" if body else "GET", f"{urlsplit(context.server).path.rstrip('/')}{path}")
        for name, value in headers:
            self.putheader(name, value.encode())
        is_new_connection = self.sock is None
        self.endheaders(body)  # connects if necessary, and sends the request
        if body and is_new_connection and self.sock is not None:
            self.sock.settimeout(_PATCH_SECONDS)
        return self.getresponse()


def _error_body(content: bytes) -> Mapping[str, Any] | str:
    text = content.decode(errors="replace")
    try:
        body = json.loads(text)
    except (ValueError, RecursionError):
        return text
    return body if isinstance(body, Mapping) else text
