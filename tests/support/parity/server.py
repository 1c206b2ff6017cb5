"""Send manifests to a real API server with strict field validation. By default, nothing is stored."""

import ssl
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from types import TracebackType
from typing import Any, Self

import attrs
import httpx
import pytest
import yaml

from fivespot.core.api.kinds import KINDS
from tests.support.builders import Manifest
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until

NAMESPACE = "parity"
CRDS = sorted((Path(__file__).parents[3] / "deploy" / "crds").glob("*.yaml"))
_PLURALS = {kind.name: kind.plural for kind in KINDS}
_CRD_COLLECTION = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


@attrs.frozen(kw_only=True)
class Answer:
    """One response.

    Attributes:
        accepted: whether the request succeeded.
        code: the HTTP status.
        fields: the fields that a refusal names as causes.
        message: the message of a refusal.
        document: the body.
        warning: the `Warning` header, or an empty text.
    """

    accepted: bool
    code: int
    fields: tuple[str, ...]
    message: str
    document: Mapping[str, Any]
    warning: str


class Server:
    """A connection to the API server as its administrator."""

    def __init__(self, url: str, ca_file: Path, client_certificate: Path) -> None:
        context = ssl.create_default_context(cafile=str(ca_file))
        context.load_cert_chain(client_certificate)
        self._client = httpx.Client(base_url=url, verify=context, timeout=240)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self._client.close()

    def create(self, manifest: Manifest, *, dry_run: bool = True) -> Answer:
        """POST a manifest to the collection of its group, kind and namespace, like kubectl."""
        return self._send("POST", _collection(manifest), manifest, dry_run=dry_run)

    def replace(self, manifest: Manifest, *, dry_run: bool = True) -> Answer:
        """PUT a manifest."""
        return self._send("PUT", _object(manifest), manifest, dry_run=dry_run)

    def merge_status(self, manifest: Manifest, status: Mapping[str, Any]) -> Answer:
        """Store a merge patch of the status subresource."""
        return self._send("PATCH", f"{_object(manifest)}/status", {"status": status}, dry_run=False)

    def delete(self, manifest: Manifest) -> Answer:
        """DELETE an object."""
        return self._send("DELETE", _object(manifest), None, dry_run=False)

    def get(self, path: str) -> Answer:
        """GET any path."""
        return self._send("GET", path, None, dry_run=False)

    def install(self, crd: Manifest) -> Answer:
        """Create or replace a CustomResourceDefinition."""
        found = self.get(f"{_CRD_COLLECTION}/{crd['metadata']['name']}")
        if not found.accepted:
            return self._send("POST", _CRD_COLLECTION, crd, dry_run=False)
        version = found.document["metadata"]["resourceVersion"]
        replaced = {**crd, "metadata": {**crd["metadata"], "resourceVersion": version}}
        return self._send("PUT", f"{_CRD_COLLECTION}/{crd['metadata']['name']}", replaced, dry_run=False)

    def conditions(self, crd: Manifest) -> dict[str, str]:
        """Return the conditions of a CustomResourceDefinition: each type with its status."""
        found = self.get(f"{_CRD_COLLECTION}/{crd['metadata']['name']}").document
        return {entry["type"]: entry["status"] for entry in found.get("status", {}).get("conditions", [])}

    def install_all(self, files: Sequence[Path]) -> None:
        """Install CRDs from files, wait until they are served, and create the test's namespace."""
        self.create_namespace()
        crds = [yaml.safe_load(file.read_text()) for file in files]
        for crd in crds:
            answer = self.install(crd)
            assert answer.accepted, answer.message
            assert not answer.warning, answer.warning
        wait_until(
            lambda: all(self.get(f"{_collection(_any_of(crd))}").accepted for crd in crds),
            seconds=30,
            what="every kind is served",
        )

    def read(self, manifest: Manifest) -> Answer:
        """GET an object."""
        return self.get(_object(manifest))

    def create_namespace(self) -> None:
        """Create the default namespace of the manifests."""
        namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}}
        self._send("POST", "/api/v1/namespaces", namespace, dry_run=False)

    def _send(self, method: str, path: str, body: object, *, dry_run: bool) -> Answer:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        params = {"fieldValidation": "Strict"} if body is not None else {}
        if dry_run:
            params["dryRun"] = "All"
        response = self._client.request(
            method,
            path,
            params=params,
            headers={"Content-Type": kind},
            **({} if body is None else {"json": body}),
        )
        document = response.json() if "json" in response.headers.get("Content-Type", "") else {}
        causes = (document.get("details") or {}).get("causes") or [] if response.is_error else []
        return Answer(
            accepted=response.is_success,
            code=response.status_code,
            fields=tuple(cause["field"] for cause in causes if "field" in cause),
            message=document.get("message", response.text) if response.is_error else "",
            document=document,
            warning=response.headers.get("Warning", ""),
        )


def _any_of(crd: Manifest) -> Manifest:
    """Return an empty manifest of the kind that a CustomResourceDefinition defines."""
    version = crd["spec"]["versions"][0]["name"]
    return {"apiVersion": f"{crd['spec']['group']}/{version}", "kind": crd["spec"]["names"]["kind"]}


def _collection(manifest: Manifest) -> str:
    namespace = (manifest.get("metadata") or {}).get("namespace") or NAMESPACE
    plural = _PLURALS.get(str(manifest.get("kind")), "unknown")
    return f"/apis/{manifest.get('apiVersion', 'none')}/namespaces/{namespace}/{plural}"


def _object(manifest: Manifest) -> str:
    return f"{_collection(manifest)}/{manifest['metadata']['name']}"


@pytest.fixture(scope="module")
def server(control_plane: ControlPlane) -> Iterator[Server]:
    """A real API server with the committed CRDs."""
    with Server(control_plane.url, control_plane.ca_file, control_plane.folder / "admin.pem") as server:
        server.install_all(CRDS)
        yield server
