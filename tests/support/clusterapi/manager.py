"""Run Cluster API's core manager, with its CRDs and webhooks, in a control plane."""

from collections.abc import Iterable
from typing import Any, Final

from tests.support.clusterapi.binaries import Found
from tests.support.clusterapi.webhooks import WebhookManager, documents_in
from tests.support.controlplane.controlplane import ControlPlane

BOTH: Final = ("v1beta1", "v1beta2")
"""The versions of Cluster API's own kinds, and of its contract with providers."""


class ClusterApi(WebhookManager):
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

    def __init__(
        self, found: Found, plane: ControlPlane, child: ControlPlane | None = None, *, limited: bool = False
    ) -> None:
        super().__init__("cluster-api", found, plane, child)
        self._limited = limited

    def install(self, served: Iterable[str] = BOTH) -> None:
        """Install the CRDs and webhooks, and wait until the kinds are served. `served` has the versions."""
        self._install([self._definition(it, set(served)) for it in documents_in(self._found.crds)])

    def _program(self) -> list[str]:
        return [
            str(self._found.program),
            f"--webhook-port={self._webhooks}",
            # The API server's certificate is also valid for the webhooks: it is for 127.0.0.1.
            f"--webhook-cert-dir={self._plane.folder}",
            "--webhook-cert-name=server.crt",
            "--webhook-key-name=server.key",
            f"--health-addr=127.0.0.1:{self._health}",
            "--diagnostics-address=0",
            f"--feature-gates=ReconcilerRateLimiting={str(self._limited).lower()}",
            # The tests decide which versions are stored and served, so the manager must not migrate the CRDs.
            "--skip-crd-migration-phases=StorageVersionMigration,CleanupManagedFields",
        ]

    def _definition(self, document: dict[str, Any], served: set[str]) -> dict[str, Any]:
        """Return a CRD as in Cluster API's own manifests, but with only these versions served."""
        document["metadata"].setdefault("labels", {}).update(
            {f"cluster.x-k8s.io/{contract}": contract for contract in BOTH}
        )
        versions = document["spec"]["versions"]
        for version in versions:
            # `served` concerns only the kinds in BOTH versions. Other API groups have other versions.
            version["served"] = version["name"] not in BOTH or version["name"] in served
        return document
