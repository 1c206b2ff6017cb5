"""Cluster API and k0smotron in a `bridged_network`, where they reach the hosts."""

import shutil
from typing import Any

import yaml

from tests.support.clusterapi.binaries import Found
from tests.support.clusterapi.manager import ClusterApi
from tests.support.clusterapi.webhooks import WebhookManager, documents_in
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.k0s.hosts import BRIDGE_ADDRESS, K0sHost
from tests.support.k0s.programs import K0sPrograms

ON_THE_BRIDGE = "--bind-address=0.0.0.0"
"""The management cluster's API server needs this flag. Use it only in a closed network."""

_WEBHOOK_PORT = 9443
_CONVERTED = ("K0smotronControlPlane", "K0sWorkerConfig", "PooledRemoteMachine", "RemoteMachine")


class BridgedClusterApi(ClusterApi):
    """Cluster API without a network namespace of its own."""

    def _confinement(self) -> list[str]:
        return []


class K0smotron(WebhookManager):
    """k0smotron's bootstrap and infrastructure providers. Its control-plane provider does not run.

    A process runs one provider or all, and its webhooks have a fixed port. So the infrastructure provider
    runs in the network of `server`. The bootstrap provider converts the kinds of both.
    """

    def __init__(self, programs: K0sPrograms, plane: ControlPlane, server: K0sHost) -> None:
        config = programs.k0smotron_config / "clusterapi"
        found = Found(programs.k0smotron, config, config / "bootstrap/webhook/manifests.yaml")
        super().__init__("k0smotron", found, plane)
        self._webhooks = _WEBHOOK_PORT
        self._server = server

    def install(self) -> None:
        """Install the CRDs and webhooks, and wait until the kinds are served."""
        self._install([crd for it in self._found.crds.glob("*/crd/bases") for crd in documents_in(it)])

    def start(self) -> None:
        """Start both providers, and wait until the first is ready."""
        certificates = self._processes.folder / "k8s-webhook-server/serving-certs"
        certificates.mkdir(parents=True)
        for ending in ("crt", "key"):
            shutil.copy(self._plane.folder / f"server.{ending}", certificates / f"tls.{ending}")
        super().start()
        content = yaml.safe_load(self._plane.kubeconfig_text("test:k0smotron", ["system:masters"]))
        url = self._plane.url.replace("127.0.0.1", BRIDGE_ADDRESS)
        content["clusters"][0]["cluster"] |= {"server": url, "tls-server-name": "localhost"}
        (kubeconfig := self._processes.folder / "kubeconfig").write_text(yaml.safe_dump(content))
        inside = ("nsenter", f"--target={self._server.pid}", "--net", "--")
        self._processes.start(
            "infrastructure", [*inside, *self._program("infrastructure"), f"--kubeconfig={kubeconfig}"]
        )

    def infrastructure_log(self) -> str:
        """Return the whole log of the provider that runs commands on hosts."""
        return (self._processes.folder / "infrastructure.log").read_text()

    def _confinement(self) -> list[str]:
        return []

    def _converts(self, definition: dict[str, Any]) -> bool:
        return definition["spec"]["names"]["kind"] in _CONVERTED

    def _program(self, provider: str = "bootstrap") -> list[str]:
        folder = self._processes.folder
        return [
            # It looks for its certificate below TMPDIR, and must not find the user's SSH agent.
            *("env", "--ignore-environment", f"HOME={folder}", f"TMPDIR={folder}"),
            str(self._found.program),
            f"--enable-controller={provider}",
            "--metrics-bind-address=0",
            f"--health-probe-bind-address=127.0.0.1:{self._health}",
        ]
