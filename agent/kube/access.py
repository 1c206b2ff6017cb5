"""Finds the API server and the credentials for it. This reads only files, and runs no program."""

import os
import ssl
from collections.abc import Sequence
from pathlib import Path
from typing import IO, Final
from urllib.parse import urlsplit

import attrs

from fivespot.adapters.kube.client.config.context import Context, ContextChoice, pod_context, resolve
from fivespot.adapters.kube.client.config.files import Files, listed_paths, merge
from fivespot.adapters.kube.client.errors import NoCluster
from fivespot.adapters.kube.client.service_account import in_cluster
from fivespot.adapters.network.trust import client_context
from fivespot.adapters.node.files import is_missing
from fivespot.core.agent.install.certificate import node_name_in
from fivespot.core.errors import FivespotError
from fivespot.core.kubernetes.distributions import (
    K0S_BALANCER_KUBECONFIG,
    K0S_KUBELET_PID_FILE,
    KUBELET_KUBECONFIGS,
)

_PLACES: Final = (K0S_BALANCER_KUBECONFIG, *KUBELET_KUBECONFIGS)


class NoAccess(FivespotError):  # noqa: N818 - it states what is missing
    """There are no credentials, or they cannot be used; the message names the file and the remedy."""


class NotJoined(NoAccess):
    """There is no kubeconfig: the host is in no cluster now."""


@attrs.frozen(kw_only=True)
class Access:
    """An API server, and the credentials for it.

    Attributes:
        context: the context of the kubeconfig, or of the pod's ServiceAccount.
        tls: the TLS settings, with the server's authority and the client certificate; None for http.
        node_name: the Node that the client certificate belongs to; empty if it is not a kubelet's.
        fallback: the kubeconfig to try if this server does not answer; empty if there is none.
    """

    context: Context
    tls: ssl.SSLContext | None
    node_name: str = ""
    fallback: str = ""

    def outdated(self) -> bool:
        """Whether a file has changed: the kubelet replaces tokens and certificates before they expire."""
        return self.context.files.changed()


def find_access(kubeconfig: str | None, places: Sequence[str] = _PLACES) -> Access:
    """Read the first credentials that exist.

    The order: --kubeconfig, $KUBECONFIG, the ServiceAccount of the pod, the kubeconfig of the kubelet.

    `places` are the paths at which a kubelet may have its kubeconfig. `places[0]` connects through k0s's
    local load balancer. If that kubeconfig is used, `places[1]` becomes the `fallback`, to try if the
    balancer does not answer. A later path is no fallback, because it may be left over from another cluster.

    Raises:
        NotJoined: there are no credentials.
        NoAccess: the credentials cannot be used.
    """
    given_paths = [kubeconfig] if kubeconfig else listed_paths()
    try:
        access = _access_for(_find_context(given_paths, places))
    except NoCluster as error:
        raise NoAccess(str(error)) from None
    uses_balancer = not given_paths and len(places) > 1 and access.context.origin == places[0]
    return attrs.evolve(access, fallback=places[1]) if uses_balancer else access


def kubelet_kubeconfig(places: Sequence[str] = _PLACES) -> str:
    """Return the first of the kubelets' kubeconfigs that may exist; empty if none does."""
    return next((place for place in places if not is_missing(place)), "")


def files_of_join(kubeconfig: str | None) -> tuple[str, ...]:
    """Return the paths at which a new file shows a join. After a missed reset, k0s keeps its kubeconfig."""
    given_paths = [kubeconfig] if kubeconfig else listed_paths()
    return (*(given_paths or KUBELET_KUBECONFIGS), K0S_KUBELET_PID_FILE)


def _find_context(given_paths: list[str], places: Sequence[str]) -> Context:
    if not given_paths and (pod := in_cluster()) is not None:
        return pod_context(pod, ContextChoice())
    files = Files()
    for place in given_paths or places:
        # Remember missing files too, so that `Access.outdated` notices a kubeconfig that appears.
        files.remember_state(Path(place))
    if given_paths:
        merged = merge(given_paths, files)
        if not merged.existing_paths:
            raise NotJoined(
                f"{', '.join(given_paths)} cannot be read: No such file or directory; check the path, "
                "or wait until this host joins a cluster"
            )
    else:
        found = kubelet_kubeconfig(places)
        merged = merge([found] if found else [], files)
        if not merged.existing_paths:
            raise NotJoined(
                f"there is no kubeconfig at {' or '.join(places)}; wait until this host joins a cluster, "
                "or name a kubeconfig with --kubeconfig"
            )
    # The agent has no --context, so a single context needs no current-context.
    only_context = next(iter(merged.contexts)) if len(merged.contexts) == 1 else ""
    name = merged.current or only_context
    if name not in merged.contexts:
        raise NoAccess(
            f"{', '.join(merged.existing_paths)}: current-context: name one of the entries of contexts"
        )
    return resolve(merged, ContextChoice(name))


def _access_for(context: Context) -> Access:
    if context.plugin is not None:
        raise NoAccess(
            f"{context.origin}: the agent does not support exec, because it starts no program; "
            "name a kubeconfig that has a client certificate or a token"
        )
    if context.proxy and urlsplit(context.proxy).scheme == "https":
        raise NoAccess("the agent does not support a proxy with https://; name one with http:// or socks5://")
    try:
        tls = _tls(context) if context.server.startswith("https:") else None
        return Access(context=context, tls=tls, node_name=node_name_in(context.certificate.content))
    except (ValueError, ssl.SSLError) as error:
        raise context.unusable_tls_error(error) from None


def _tls(context: Context) -> ssl.SSLContext:
    tls = client_context(trusts_system=context.trusts_system)
    if context.authority.content:
        # Bundles have comments in any language, but cadata must be ASCII.
        tls.load_verify_locations(cadata=context.authority.content.decode("ascii", "ignore"))
    if context.insecure:
        tls.check_hostname = False
        tls.verify_mode = ssl.CERT_NONE
    certificate = context.certificate.content
    key = context.key.content
    if certificate:
        # The kubelet keeps certificate and key in one file, so `key` may equal `certificate`.
        _load_certificate(tls, certificate if key == certificate else certificate + b"\n" + key)
    return tls


def _load_certificate(tls: ssl.SSLContext, pem: bytes) -> None:
    """OpenSSL reads only files, so certificate and key are written to a file in memory."""
    try:
        with _nameless_file() as file:
            file.write(pem)
            file.flush()
            tls.load_cert_chain(f"/proc/self/fd/{file.fileno()}")
    except ssl.SSLError:
        raise  # a subclass of OSError; it means an unusable certificate or key, which the caller reports
    except OSError as error:
        raise NoAccess(
            f"cannot pass the client certificate to OpenSSL: {error}; "
            "the agent needs /proc, and memfd_create or a writable /dev/shm"
        ) from None


def _nameless_file() -> IO[bytes]:
    """Return a temporary file that exists only in memory, so that the private key reaches no disk."""
    try:
        return os.fdopen(os.memfd_create("client-certificate"), "wb")
    except (AttributeError, OSError):  # Python was built for an old libc, or the kernel refuses the call
        import tempfile  # noqa: PLC0415 - saves memory

        # Not /tmp, which may be on a disk.
        return tempfile.TemporaryFile(dir="/dev/shm")
