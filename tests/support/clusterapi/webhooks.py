"""Run a manager of controller-runtime, with its CRDs, and with its webhooks on loopback."""

import base64
import json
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

_START_SECONDS: Final = 90.0
_LOADER: Final = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


class WebhookManager(StoppedAtTheEnd):
    """A manager in `plane`. Its network namespace reaches only that cluster and `child`."""

    was_started = False

    def __init__(
        self, name: str, found: Found, plane: ControlPlane, child: ControlPlane | None = None
    ) -> None:
        self._name = name
        self._found = found
        self._plane = plane
        self._reaches = {urlsplit(cluster.url).port for cluster in (plane, child or plane)}
        self._webhooks, self._health = free_ports(2)
        self._processes = SupervisedProcesses()

    def start(self) -> None:
        """Start the manager, and wait until it is ready.

        Raises:
            ControlPlaneFailed: the manager died or did not become ready. The message ends with the tail of
                its log.
        """
        self._processes.start(self._name, self._command())
        self.was_started = True

        def ready_or_dead() -> bool:
            if (code := self._processes.returncode(self._name)) is not None:
                raise ControlPlaneFailed(f"the manager ended with {code}:\n{self.log()}")
            return answers(self._health, "/readyz")

        try:
            wait_until(ready_or_dead, seconds=_START_SECONDS, what=f"{self._found.program.name} ready")
        except TimeoutError as error:
            raise ControlPlaneFailed(f"{error}:\n{self.log()}") from error

    def stop(self) -> None:
        """Stop the manager. The CRDs and objects stay. A second call does nothing."""
        self._processes.close()

    def log(self) -> str:
        """Return the end of the manager's log."""
        return self._processes.log(self._name)

    def _program(self) -> list[str]:
        """Return a command with which the manager listens on the ports `_webhooks` and `_health`."""
        raise NotImplementedError

    def _command(self) -> list[str]:
        kubeconfig = self._plane.kubeconfig(f"test:{self._name}", ["system:masters"])
        return [*self._confinement(), *self._program(), f"--kubeconfig={kubeconfig}"]

    def _confinement(self) -> list[str]:
        """Return the command prefix that keeps other machines from reaching the manager."""
        return [
            *LOOPBACK,
            *("--inward", str(self._webhooks), str(self._health)),
            *("--outward", *map(str, self._reaches)),
            "--",
        ]

    def _install(self, definitions: list[dict[str, Any]]) -> None:
        """Install these CRDs and the webhooks, with URLs on this machine. Wait until the kinds are served."""
        for document in filter(self._converts, definitions):
            document["spec"]["conversion"] = {
                "strategy": "Webhook",
                "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": self._client("/convert")},
            }
        self._apply(definitions)
        names = [f"crd/{definition['metadata']['name']}" for definition in definitions]
        self._plane.wait_for_definitions(*names)
        self._apply([self._configuration(document) for document in documents_in(self._found.webhooks)])

    def _converts(self, definition: dict[str, Any]) -> bool:
        """Whether the manager converts between the versions of this CRD."""
        return True

    def _configuration(self, document: dict[str, Any]) -> dict[str, Any]:
        for webhook in document["webhooks"]:
            webhook["clientConfig"] = self._client(webhook["clientConfig"]["service"]["path"])
        document["metadata"]["name"] = f"{self._name}-{document['metadata']['name']}"
        return document

    def _client(self, path: str) -> dict[str, str]:
        authority = base64.b64encode(self._plane.ca_file.read_bytes()).decode()
        return {"url": f"https://127.0.0.1:{self._webhooks}{path}", "caBundle": authority}

    def _apply(self, documents: list[dict[str, Any]]) -> None:
        body = json.dumps({"apiVersion": "v1", "kind": "List", "items": documents})
        # Apply on the server: some CRDs are too long for the annotation that a client-side apply adds.
        options = ("--server-side", "--force-conflicts", "--validate=false")
        self._plane.kubectl("apply", *options, "-f", "-", input=body)


def documents_in(path: Path) -> list[dict[str, Any]]:
    """Return the documents of a YAML file, or of all YAML files in a folder."""
    paths = sorted(path.glob("*.yaml")) if path.is_dir() else [path]
    return [document for one in paths for document in yaml.load_all(one.read_text(), Loader=_LOADER)]
