"""Read objects as `kubectl get` does, but without a process: tests poll, and kubectl costs 50 times more."""

import json
import ssl
import time
from collections.abc import Iterator
from contextlib import closing
from http import HTTPStatus
from http.client import HTTPResponse, HTTPSConnection
from typing import Any, NamedTuple
from urllib.parse import urlencode

from tests.support.controlplane.errors import ControlPlaneFailed
from tests.support.controlplane.waiting import AT_LEAST

_DISCOVERY = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"


class _Resource(NamedTuple):
    """A kind in one version, and the words by which kubectl finds it."""

    words: frozenset[str]
    api_version: str
    kind: str
    plural: str
    namespaced: bool

    def path(self, namespace: str) -> str:
        root = "apis" if "/" in self.api_version else "api"
        return f"/{root}/{self.api_version}{f'/namespaces/{namespace}' * self.namespaced}/{self.plural}"


def _resources(discovery: dict[str, Any]) -> Iterator[_Resource]:
    """Yield the resources of a discovery document, those of a group's preferred version first."""
    for entry in discovery["items"]:
        group = entry["metadata"].get("name", "")
        for served in entry["versions"]:
            version = served["version"]
            for found in served.get("resources", ()):
                names = (found["resource"], found["singularResource"], *found.get("shortNames", ()))
                yield _Resource(
                    frozenset(
                        name + end for name in names for end in ("", f".{group}", f".{version}.{group}")
                    ),
                    f"{group}/{version}".lstrip("/"),
                    found.get("responseKind", {}).get("kind", ""),
                    found["resource"],
                    found["scope"] == "Namespaced",
                )


def _ask(connection: HTTPSConnection, path: str, headers: dict[str, str]) -> tuple[HTTPResponse, bytes]:
    """GET a path. Like kubectl, ask again after a Retry-After, which a server sends while a cache fills."""
    deadline = time.monotonic() + AT_LEAST
    while True:
        connection.request("GET", path, headers=headers)
        response = connection.getresponse()
        body = response.read()
        if "Retry-After" not in response.headers or time.monotonic() > deadline:
            return response, body
        time.sleep(int(response.headers["Retry-After"]))


class Reader:
    """Reads from one API server. Each read has its own connection, because tests restart the server."""

    def __init__(self, port: int, tls: ssl.SSLContext) -> None:
        self._port, self._tls = port, tls
        self._discovered: dict[str, tuple[str, list[_Resource]]] = {}

    def get(self, kind: str, name: str | None, namespace: str, fields: str) -> Any:
        """See ControlPlane.get."""
        with closing(HTTPSConnection("127.0.0.1", self._port, timeout=400, context=self._tls)) as connection:
            resource = self._resolve(connection, kind)
            end = f"?{urlencode({'fieldSelector': fields})}" if name is None else f"/{name}"
            response, body = _ask(connection, path := resource.path(namespace) + end, {})
        if response.status == HTTPStatus.NOT_FOUND:
            return [] if name is None else None
        if response.status != HTTPStatus.OK:
            raise ControlPlaneFailed(f"GET {path}: {response.status} {body.decode(errors='replace')}")
        found = json.loads(body)
        for item in found["items"] if name is None else [found]:
            # The items of a list of a built-in kind lack these two.
            item |= {"apiVersion": resource.api_version, "kind": resource.kind}
            item["metadata"].pop("managedFields", None)
        return found["items"] if name is None else found

    def _resolve(self, connection: HTTPSConnection, kind: str) -> _Resource:
        """Ask each time, because tests install and remove kinds. An unchanged answer has no body."""
        for root in ("/api", "/apis"):
            tag, resources = self._discovered.get(root, ("", []))
            response, body = _ask(connection, root, {"Accept": _DISCOVERY, "If-None-Match": tag})
            if response.status == HTTPStatus.OK:
                resources = list(_resources(json.loads(body)))
                self._discovered[root] = response.headers["ETag"], resources
            for resource in resources:
                if kind.lower() in resource.words:
                    return resource
        raise ControlPlaneFailed(f"the API server has no resource {kind}")
