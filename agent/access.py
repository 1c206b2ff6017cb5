"""Finds the API server and the credentials for it. This reads only files, and runs no program."""

import base64
import os
import ssl
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Final
from urllib.parse import urlsplit

import attrs

from fivespot.adapters.kube.client.kubeconfig import KubeconfigRejected, entries_in_use, parse
from fivespot.adapters.kube.client.service_account import in_cluster
from fivespot.agent.settings import file_stamp
from fivespot.core.agent.certificate import node_name_in
from fivespot.core.errors import FivespotError

KUBELET_KUBECONFIGS: Final = (
    "/var/lib/k0s/kubelet.conf",
    "/etc/kubernetes/kubelet.conf",
    "/var/lib/rancher/k3s/agent/kubelet.kubeconfig",
    "/var/lib/rancher/rke2/agent/kubelet.kubeconfig",
)
"""Where k0s, kubeadm, k3s and RKE2 keep the kubeconfig of the kubelet, from the join until the host is reset."""

_PLACES: Final = ("/run/k0s/nllb/kubeconfig.yaml", *KUBELET_KUBECONFIGS)
"""The first exists only while k0s runs with its node-local load balancer (pkg/component/worker/nllb/reconciler.go).

Then kubelet.conf names only one of the controllers, which may be down.
"""

_NOT_SUPPORTED: Final = ("exec", "auth-provider", "proxy-url", "tls-server-name")


class NoAccess(FivespotError):  # noqa: N818 - it states what is missing
    """There are no credentials, or they cannot be used; the message names the file and the remedy."""


class NotJoined(NoAccess):
    """There is no kubeconfig: the host is in no cluster now."""


@attrs.frozen(kw_only=True)
class Access:
    """An API server, and the credentials for it.

    Attributes:
        origin: the file that they come from, or the pod's ServiceAccount.
        server: the URL.
        tls: with the server's authority and the client certificate; None for http.
        token: the bearer token, if there is one.
        stamps: the states of the files that were read (`file_stamp`).
        node_name: the Node that the client certificate belongs to; empty if it is not a kubelet's.
    """

    origin: str
    server: str
    tls: ssl.SSLContext | None
    token: str
    stamps: Mapping[Path, object]
    node_name: str = ""

    def outdated(self) -> bool:
        """Whether one of the files has changed: the kubelet replaces tokens and certificates before they expire."""
        return any(file_stamp(path) != stamp for path, stamp in self.stamps.items())


def find_access(kubeconfig: str | None, places: Sequence[str] = _PLACES) -> Access:
    """Read the first credentials that exist.

    The order: --kubeconfig, $KUBECONFIG, the ServiceAccount of the pod, the kubeconfig of the kubelet.

    Raises:
        NotJoined: there are none.
        NoAccess: they cannot be used.
    """
    path = kubeconfig or os.environ.get("KUBECONFIG")
    if not path and (pod := in_cluster()) is not None:
        (_, cluster), _ = entries_in_use(pod.kubeconfig)
        return _Reader("the ServiceAccount of this pod", {}).access(
            cluster, {"tokenFile": str(pod.token_file)}
        )
    if path and _is_missing(path):
        raise NotJoined(
            f"{path} cannot be read: No such file or directory; check the path, or wait until this host joins a cluster"
        )
    places = [path] if path else places
    # A kubeconfig that appears later at a better place also makes the access outdated.
    stamps = {Path(place): file_stamp(place) for place in places}
    path = next((place for place in places if not _is_missing(place)), None)
    if path is None:
        raise NotJoined(
            f"there is no kubeconfig at {' or '.join(places)}; wait until this host joins a cluster, "
            "or name a kubeconfig with --kubeconfig"
        )
    reader = _Reader(path, stamps)
    try:
        (_, cluster), (_, user) = entries_in_use(parse(reader.file(Path(path).name).decode()))
    except (KubeconfigRejected, UnicodeDecodeError) as error:
        raise NoAccess(f"{path}: {error}") from None
    return reader.access(cluster, user)


def _is_missing(path: str) -> bool:
    """Whether a file is known not to exist. In a folder that this user cannot read, it may exist."""
    try:
        return not Path(path).exists()
    except OSError:
        return False


class _Reader:
    """Reads the files of one kubeconfig, and remembers their state before it reads them."""

    def __init__(self, origin: str, stamps: Mapping[Path, object]) -> None:
        self._origin = origin
        self._stamps = dict(stamps)

    def file(self, name: str) -> bytes:
        """Read a file. A relative name starts in the folder of the kubeconfig."""
        path = Path(self._origin).parent / name
        self._stamps.setdefault(path, file_stamp(path))
        try:
            return path.read_bytes()
        except OSError as error:
            raise NoAccess(
                f"{path} cannot be read: {error.strerror}; check the path and its permissions"
            ) from None

    def access(self, cluster: Mapping[str, Any], user: Mapping[str, Any]) -> Access:
        for field in _NOT_SUPPORTED:
            if cluster.get(field) or user.get(field):
                raise NoAccess(
                    f"{self._origin}: the agent does not support {field}; name a kubeconfig that has a client certificate "
                    f"or a token, and a server that this host reaches directly"
                )
        server = str(cluster.get("server"))
        if urlsplit(server).scheme not in {"http", "https"}:
            raise NoAccess(
                f"{self._origin}: server is {server!r}; write an address such as https://10.0.0.1:6443"
            )
        try:
            token = user.get("token") or (
                self.file(user["tokenFile"]).decode() if "tokenFile" in user else ""
            )
            tls = self._tls(cluster, user) if server.startswith("https:") else None
            node_name = node_name_in(self._content(user, "client-certificate"))
        except (ValueError, ssl.SSLError) as error:
            raise NoAccess(f"{self._origin}: a certificate, key or token cannot be used: {error}") from None
        return Access(
            origin=self._origin,
            server=server,
            tls=tls,
            token=token.strip(),
            stamps=self._stamps,
            node_name=node_name,
        )

    def _tls(self, cluster: Mapping[str, Any], user: Mapping[str, Any]) -> ssl.SSLContext:
        authority = self._content(cluster, "certificate-authority")
        tls = ssl.create_default_context(cadata=authority.decode() if authority else None)
        if cluster.get("insecure-skip-tls-verify"):
            tls.check_hostname = False
            tls.verify_mode = ssl.CERT_NONE
        certificate, key = self._content(user, "client-certificate"), self._content(user, "client-key")
        if certificate:
            # The kubelet keeps both in one file, and names it twice.
            _load_certificate(tls, certificate if key == certificate else certificate + b"\n" + key)
        return tls

    def _content(self, entry: Mapping[str, Any], field: str) -> bytes:
        """Return the content of a field, inline or from the file that it names; empty if the field is missing."""
        if inline := entry.get(f"{field}-data"):
            return base64.b64decode(inline)
        return self.file(entry[field]) if entry.get(field) else b""


def _load_certificate(tls: ssl.SSLContext, pem: bytes) -> None:
    """Load a certificate with its key. OpenSSL reads only files, so both are written to a file in memory."""
    descriptor = os.memfd_create("client-certificate")
    try:
        os.write(descriptor, pem)
        tls.load_cert_chain(f"/proc/self/fd/{descriptor}")
    finally:
        os.close(descriptor)
