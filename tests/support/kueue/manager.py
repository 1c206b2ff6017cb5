"""Run Kueue's manager with the configuration of its release.

It differs in its ports and certificates, and has no leader election, no metrics and no visibility API.
"""

import json

from tests.support.clusterapi.binaries import Found
from tests.support.clusterapi.webhooks import WebhookManager, documents_in
from tests.support.controlplane.controlplane import ControlPlane

_CERTIFICATES = "/etc/kueue/metrics/certs"
"""Kueue needs a certificate in this folder, even without metrics. So it gets an /etc of its own."""
# The API server's certificate is also valid for the webhooks: it is for 127.0.0.1.
_OWN_ETC = f"""\
mount -t tmpfs tmpfs /etc
mkdir -p {_CERTIFICATES}
for kind in crt key; do cp "$0/server.$kind" {_CERTIFICATES}/tls.$kind; done
exec "$@"
"""


class Kueue(WebhookManager):
    """Kueue in one control plane, from `install` and `start` until `stop`. It needs root."""

    def __init__(self, found: Found, plane: ControlPlane) -> None:
        super().__init__("kueue", found, plane)

    def install(self) -> None:
        """Install the CRDs and webhooks, and wait until the kinds are served."""
        definitions = documents_in(self._found.crds)
        # Serve only the stored version: Kueue's webhook does not convert every kind.
        for spec in (definition["spec"] for definition in definitions):
            spec["versions"] = [version for version in spec["versions"] if version["storage"]]
        self._install(definitions)

    def _program(self) -> list[str]:
        (settings,) = documents_in(self._found.webhooks.parents[1] / "manager/controller_manager_config.yaml")
        settings |= {
            "health": {"healthProbeBindAddress": f"127.0.0.1:{self._health}"},
            "webhook": {"host": "127.0.0.1", "port": self._webhooks, "certDir": _CERTIFICATES},
            "internalCertManagement": {"enable": False},
            "leaderElection": {"leaderElect": False},
            "metrics": {"bindAddress": "0"},
            "featureGates": {"VisibilityOnDemand": False},
        }
        file = self._processes.folder / "config.json"
        file.write_text(json.dumps(settings))
        shell = ("unshare", "--mount", "--propagation=private", "sh", "-ec")
        return [*shell, _OWN_ETC, str(self._plane.folder), str(self._found.program), f"--config={file}"]
