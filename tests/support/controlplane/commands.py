"""The command lines of etcd, kube-apiserver and kube-controller-manager, and the files that they need.

All programs listen on 127.0.0.1 only. Data is not durable: the folder is removed after the test run.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.support import certs

OUTSIDE = ("198.19.254.1", "198.19.255.1")
"""Addresses at which pods reach an API server (`outside.reachable`).

They are for benchmarks: no real host has them (RFC 2544).
"""

DEFAULT_CONTROLLERS = (
    "clusterrole-aggregation-controller",
    "daemonset-controller",
    "disruption-controller",
    "garbage-collector-controller",
    "namespace-controller",
    "node-lifecycle-controller",
    "pod-garbage-collector-controller",
    "root-ca-certificate-publisher-controller",
    "serviceaccount-controller",
    "serviceaccount-token-controller",
    "taint-eviction-controller",
    "validatingadmissionpolicy-status-controller",
)
"""The controllers that act on the product's objects. There is no scheduler: a test binds pods itself."""

# Log each request once, when it is answered, because tests count the writes.
_AUDIT_POLICY = """\
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: Metadata
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Ports:
    """The ports of the programs on 127.0.0.1."""

    etcd_client: int
    etcd_peer: int
    apiserver: int
    controller_manager: int


class Commands:
    """Builds the command lines for one folder of programs and one folder of data."""

    def __init__(self, programs: Path, folder: Path) -> None:
        self._programs = programs
        self._folder = folder
        self.audit_log = folder / "audit.log"

    def write_files(self, authority: certs.CertificateAuthority) -> None:
        """Write the certificates, keys and audit policy that the command lines refer to."""
        server, accounts = authority.server(*OUTSIDE), certs.key_pair()
        for name, content in {
            "ca.crt": authority.certificate,
            "server.crt": server.certificate,
            "server.key": server.key,
            "service-accounts.pub": accounts.certificate,
            "service-accounts.key": accounts.key,
            "audit-policy.yaml": _AUDIT_POLICY.encode(),
        }.items():
            (self._folder / name).write_bytes(content)

    def etcd_data(self, ports: Ports) -> Path:
        """Return etcd's folder. Each try has a new one: etcd refuses data from another peer address."""
        return self._folder / f"etcd-{ports.etcd_peer}"

    def etcd(self, ports: Ports) -> list[str]:
        """Return the command line of etcd. It does not wait for the disk."""
        client, peer = f"http://127.0.0.1:{ports.etcd_client}", f"http://127.0.0.1:{ports.etcd_peer}"
        return [
            str(self._programs / "etcd"),
            f"--data-dir={self.etcd_data(ports)}",
            f"--listen-client-urls={client}",
            f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster=default={peer}",
            "--unsafe-no-fsync",
            "--log-level=warn",
        ]

    def apiserver(self, ports: Ports, extra: Sequence[str]) -> list[str]:
        """Return the command line of kube-apiserver. `extra` comes last, so its flags override ours."""
        return [
            str(self._programs / "kube-apiserver"),
            f"--etcd-servers=http://127.0.0.1:{ports.etcd_client}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            f"--secure-port={ports.apiserver}",
            # Publish no endpoints for the service "kubernetes":
            # loopback addresses are not allowed, and no test needs them.
            "--endpoint-reconciler-type=none",
            "--service-cluster-ip-range=10.0.0.0/24",
            "--allow-privileged=true",
            "--authorization-mode=Node,RBAC",
            "--enable-admission-plugins=NodeRestriction",
            f"--client-ca-file={self._folder / 'ca.crt'}",
            f"--tls-cert-file={self._folder / 'server.crt'}",
            f"--tls-private-key-file={self._folder / 'server.key'}",
            f"--cert-dir={self._folder / 'apiserver-certs'}",
            "--service-account-issuer=https://kubernetes.default.svc",
            f"--service-account-key-file={self._folder / 'service-accounts.pub'}",
            f"--service-account-signing-key-file={self._folder / 'service-accounts.key'}",
            f"--audit-policy-file={self._folder / 'audit-policy.yaml'}",
            f"--audit-log-path={self.audit_log}",
            # In megabytes. The log must never be rotated while a test reads it.
            "--audit-log-maxsize=10000",
            *extra,
        ]

    def controller_manager(
        self, ports: Ports, kubeconfig: Path, controllers: Sequence[str], extra: Sequence[str]
    ) -> list[str]:
        """Return the command line of kube-controller-manager. Each controller uses its own ServiceAccount."""
        return [
            str(self._programs / "kube-controller-manager"),
            f"--kubeconfig={kubeconfig}",
            f"--controllers={','.join(controllers)}",
            "--bind-address=127.0.0.1",
            f"--secure-port={ports.controller_manager}",
            f"--tls-cert-file={self._folder / 'server.crt'}",
            f"--tls-private-key-file={self._folder / 'server.key'}",
            f"--cert-dir={self._folder / 'controller-manager-certs'}",
            f"--root-ca-file={self._folder / 'ca.crt'}",
            f"--service-account-private-key-file={self._folder / 'service-accounts.key'}",
            "--use-service-account-credentials",
            "--leader-elect=false",
            *extra,
        ]
