"""Run Cluster API's core manager, with its CRDs and webhooks, in a control plane."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any, Final
from urllib.parse import urlsplit

import yaml

from tests.support.clusterapi.binaries import LOOPBACK, Found
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import ControlPlaneFailed
from tests.support.controlplane.health import answers
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.processes import StoppedAtTheEnd, SupervisedProcesses
from tests.support.controlplane.waiting import wait_until

BOTH: Final = ("v1beta1", "v1beta2")
"""The versions of Cluster API's own kinds, and of its contract with providers."""

_START_SECONDS: Final = 90.0
_NAME: Final = "cluster-api"
_LOADER: Final = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


class ClusterApi(StoppedAtTheEnd):
    """Cluster API's core manager and CRDs in one control plane, from `install` and `start` until `stop`.

    Its webhooks convert its objects between API versions, and validate and default them, as in a real
    installation.

    Args:
        found: the program and its CRDs (`binaries.find_or_build`).
        plane: the management cluster.
        child: the cluster that machines join. The manager's network namespace reaches only these two
            clusters.
        limited: whether each object is reconciled at most once a second, as in production.
    """

    was_started = False

    def __init__(
        self, found: Found, plane: ControlPlane, child: ControlPlane | None = None, *, limited: bool = False
    ) -> None:
        self._found = found
        self._plane = plane
        self._reaches = {urlsplit(cluster.url).port for cluster in (plane, child or plane)}
        self._limited = limited
        self._webhooks, self._health = free_ports(2)
        self._processes = SupervisedProcesses()

    def install(self, served: Iterable[str] = BOTH) -> None:
        """Install the CRDs and webhooks, and wait until the kinds are served. `served` has the versions."""
        definitions = [self._definition(document, set(served)) for document in _documents(self._found.crds)]
        self._apply(definitions)
        names = [f"crd/{definition['metadata']['name']}" for definition in definitions]
        self._plane.wait_for_definitions(*names)
        self._apply([self._configuration(document) for document in _documents(self._found.webhooks)])

    def start(self) -> None:
        """Start the manager, and wait until it is ready.

        Raises:
            ControlPlaneFailed: the manager died or did not become ready. The message ends with the tail of
                its log.
        """
        self._processes.start(_NAME, self._command())
        self.was_started = True

        def ready_or_dead() -> bool:
            if (code := self._processes.returncode(_NAME)) is not None:
                raise ControlPlaneFailed(f"the manager ended with {code}:\n{self.log()}")
            return answers(self._health, "/readyz")

        try:
            wait_until(ready_or_dead, seconds=_START_SECONDS, what="Cluster API's manager ready")
        except TimeoutError as error:
            raise ControlPlaneFailed(f"{error}:\n{self.log()}") from error

    def stop(self) -> None:
        """Stop the manager. The CRDs and objects stay. A second call does nothing."""
        self._processes.close()

    def log(self) -> str:
        """Return the end of the manager's log."""
        return self._processes.log(_NAME)

    def _command(self) -> list[str]:
        plane = self._plane
        return [
            *LOOPBACK,
            *("--inward", str(self._webhooks), str(self._health)),
            *("--outward", *map(str, self._reaches)),
            *("--", str(self._found.program)),
            f"--kubeconfig={plane.kubeconfig('test:cluster-api', ['system:masters'])}",
            f"--webhook-port={self._webhooks}",
            # The API server's certificate is also valid for the webhooks: it is for 127.0.0.1.
            f"--webhook-cert-dir={plane.folder}",
            "--webhook-cert-name=server.crt",
            "--webhook-key-name=server.key",
            f"--health-addr=127.0.0.1:{self._health}",
            "--diagnostics-address=0",
            f"--feature-gates=ReconcilerRateLimiting={str(self._limited).lower()}",
            # The tests decide which versions are stored and served, so the manager must not migrate the CRDs.
            "--skip-crd-migration-phases=StorageVersionMigration,CleanupManagedFields",
        ]

    def _definition(self, document: dict[str, Any], served: set[str]) -> dict[str, Any]:
        """Return a CRD as in Cluster API's own manifests, but with the webhook's URL on this machine."""
        document["metadata"].setdefault("labels", {}).update(
            {f"cluster.x-k8s.io/{contract}": contract for contract in BOTH}
        )
        versions = document["spec"]["versions"]
        for version in versions:
            # `served` concerns only the kinds in BOTH versions. Other API groups have other versions.
            version["served"] = version["name"] not in BOTH or version["name"] in served
        document["spec"]["conversion"] = {
            "strategy": "Webhook",
            "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": self._client("/convert")},
        }
        return document

    def _configuration(self, document: dict[str, Any]) -> dict[str, Any]:
        for webhook in document["webhooks"]:
            webhook["clientConfig"] = self._client(webhook["clientConfig"]["service"]["path"])
        document["metadata"]["name"] = f"capi-{document['metadata']['name']}"
        return document

    def _client(self, path: str) -> dict[str, str]:
        authority = base64.b64encode(self._plane.ca_file.read_bytes()).decode()
        return {"url": f"https://127.0.0.1:{self._webhooks}{path}", "caBundle": authority}

    def _apply(self, documents: list[dict[str, Any]]) -> None:
        body = json.dumps({"apiVersion": "v1", "kind": "List", "items": documents})
        # Apply on the server: some CRDs are too long for the annotation that a client-side apply adds.
        options = ("--server-side", "--force-conflicts", "--validate=false")
        self._plane.kubectl("apply", *options, "-f", "-", input=body)


def _documents(path: Path) -> list[dict[str, Any]]:
    """Return the documents of a YAML file, or of all YAML files in a folder."""
    paths = sorted(path.glob("*.yaml")) if path.is_dir() else [path]
    return [document for one in paths for document in yaml.load_all(one.read_text(), Loader=_LOADER)]
