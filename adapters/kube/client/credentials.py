"""The credentials for one API server: address, TLS, proxy, impersonation and token.

The only module that imports kr8s (ADR/0029): kr8s reads the kubeconfig and runs its exec plugin. Files may be replaced
while the process runs; `Credentials.outdated` notices that.
"""

import asyncio
import contextlib
import ipaddress
import logging
import os
import ssl
import time
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any, Final, Self
from urllib.parse import quote, urlsplit
from urllib.request import getproxies, proxy_bypass

import yaml
from kr8s.asyncio import Api

from fivespot.adapters.kube.client.errors import NoCluster
from fivespot.adapters.kube.client.resources import Object
from fivespot.core.text import is_one_word

_LOG: Final = logging.getLogger(__name__)

_REREAD: Final = 10.0
"""Seconds after which a token file is read again; the kubelet replaces it long before the old token expires."""

_GRAIN_NS: Final = 100_000_000
"""The precision of file times, with a margin. A file that has just changed may seem to be older by this."""

_LOADING: Final = (ValueError, LookupError, TypeError, AttributeError, RuntimeError, OSError, yaml.YAMLError)
"""What kr8s raises for a kubeconfig or a plugin that it cannot use."""

_Stamps = tuple[tuple[int, int, int] | None, ...]


class Token:
    """The bearer token of requests; None for those without one (client certificates)."""

    def __init__(self, text: str | None = None) -> None:
        self._text = _one_word(text) if text is not None else None

    def current(self) -> str | None:
        """The token to send."""
        return self._text

    async def renewed(self, _refused: str | None) -> str | None:
        """Return the token to send after a 401: a new one, if there is one."""
        return self._text


class TokenFile(Token):
    """A token in a file that is replaced from time to time: a ServiceAccount's, or a kubeconfig's `tokenFile`."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        self._path = path
        self._read_at = float("-inf")

    def current(self) -> str | None:
        """The token in the file, read at most 10 s ago."""
        if time.monotonic() - self._read_at >= _REREAD:
            self._read()
        return self._text

    async def renewed(self, _refused: str | None) -> str | None:
        """The token that is in the file now."""
        self._read()
        return self._text

    def _read(self) -> None:
        # The file is small and in memory: reading it takes less time than starting a thread.
        try:
            self._text = _one_word(self._path.read_text())
        except (OSError, ValueError) as error:
            _LOG.warning("token file %s cannot be read; keeping the previous token: %s", self._path, error)
        self._read_at = time.monotonic()


class PluginToken(Token):
    """The token of a kubeconfig's exec plugin. `run` runs the plugin again and returns its new token."""

    def __init__(self, text: str | None, run: Callable[[], Any]) -> None:
        super().__init__(text)
        self._run = run
        self._lock = asyncio.Lock()

    async def renewed(self, refused: str | None) -> str | None:
        """Run the plugin once for all requests that were refused with the same token."""
        async with self._lock:
            if self._text == refused:
                self._text = await self._run()
            return self._text


def _one_word(text: str) -> str:
    """Return the token without the newline at its end; raise ValueError if a header cannot contain it."""
    word = text.strip()
    if not word or not is_one_word(word):
        message = "a token is one word of printable ASCII"
        raise ValueError(message)
    return word


class Credentials:
    """One set of credentials for one API server.

    Attributes:
        server: the URL of the API server.
        namespace: of the kubeconfig's context.
        tls: the authorities that verify the server's certificate, and the client certificate; True for the system's
            authorities.
        tls_server_name: the name in the server's certificate, where it is not the URL's host.
        proxy: the URL of an HTTP proxy.
        headers: the user and groups to impersonate.
        token: the bearer token.
    """

    def __init__(
        self,
        api: Api,
        *,
        tls: ssl.SSLContext | bool,
        token: Token | None,
        acting_as: str | None,
        groups: tuple[str, ...],
    ) -> None:
        context, _, user = _entries(api)
        self._api = api
        self._stamps: _Stamps | None = self._look()
        self.server = api.auth.server
        self.namespace = str(context.get("namespace") or "default")
        self.tls = tls
        self.tls_server_name = api.auth.tls_server_name
        self.proxy = api.auth.proxy or _proxy_of_environment(self.server)
        self.headers = _impersonation(
            {"as": acting_as, "as-groups": groups} if acting_as is not None else user
        )
        self.token = token or self._token(user)

    @classmethod
    async def load(
        cls,
        kubeconfig: Object | str | None,
        shown: str,
        *,
        context: str | None = None,
        acting_as: str | None = None,
        groups: tuple[str, ...] = (),
        token: Token | None = None,
    ) -> Self:
        """Read a kubeconfig, the files that it names, and run its exec plugin. No request is sent.

        Args:
            kubeconfig: its content, its path, or None for $KUBECONFIG and ~/.kube/config.
            shown: how messages name it.
            context: instead of the current one.
            acting_as: a user to impersonate.
            groups: the groups of that user.
            token: instead of the kubeconfig's.

        Raises:
            NoCluster: there is no kubeconfig, or it cannot be used.
        """
        begun = time.time_ns() - _GRAIN_NS
        # Without a ServiceAccount folder, kr8s cannot fall back on the pod's own account.
        api = Api(kubeconfig=kubeconfig, context=context, serviceaccount="", bypass_factory=True)
        try:
            try:
                await api.auth
                tls: ssl.SSLContext | bool = await api.auth.ssl_context()  # type: ignore[no-untyped-call]
            finally:
                _delete_written_files(api)
            made = cls(api, tls=tls, token=token, acting_as=acting_as, groups=groups)
        except _LOADING as error:
            message = f"{shown} cannot be used: {error}; name another kubeconfig or context"
            raise NoCluster(message) from error
        if any(stamp is not None and stamp[1] >= begun for stamp in made._stamps or ()):
            # The file changed while it was read: perhaps only half of it was there.
            made._stamps = None
        return made

    def outdated(self) -> bool:
        """Whether one of the files has changed since loading, or the exec plugin has returned another certificate."""
        return self._look() != self._stamps

    def _look(self) -> _Stamps:
        return _stamps(_files(self._api))

    def _token(self, user: Mapping[str, Any]) -> Token:
        auth = self._api.auth
        if "exec" in user:
            return PluginToken(auth.token or None, self._run_plugin)
        if path := user.get("tokenFile"):
            # Relative to the kubeconfig that names it, as for kubectl.
            return TokenFile(Path(str(auth.kubeconfig.get_path(auth.active_context))).parent / str(path))
        return Token(auth.token or None)

    async def _run_plugin(self) -> str | None:
        auth = self._api.auth
        before = _entries(self._api)[2].get("client-certificate-data")
        try:
            await auth.reauthenticate()
            return _one_word(auth.token) if auth.token else None
        except _LOADING as error:
            _LOG.warning("the kubeconfig's exec plugin failed; keeping the previous credentials: %s", error)
            return self.token.current()
        finally:
            _delete_written_files(self._api)
            if _entries(self._api)[2].get("client-certificate-data") != before:
                # A client certificate belongs to the connection: a new connection is needed.
                self._stamps = None


def _proxy_of_environment(server: str) -> str | None:
    """Return the proxy for a URL by HTTPS_PROXY, HTTP_PROXY and NO_PROXY, as kubectl does; None if there is none."""
    parts = urlsplit(server)
    if not parts.hostname or proxy_bypass(parts.hostname) or _in_no_proxy_network(parts.hostname):
        return None
    return getproxies().get(parts.scheme)


def _in_no_proxy_network(host: str) -> bool:
    """Whether an address is in a network of NO_PROXY, such as 10.96.0.0/12. Python's own check knows only names."""
    listed = os.environ.get("no_proxy") or os.environ.get("NO_PROXY") or ""
    for entry in listed.split(","):
        with contextlib.suppress(ValueError):
            if ipaddress.ip_address(host) in ipaddress.ip_network(entry.strip(), strict=False):
                return True
    return False


def _impersonation(user: Mapping[str, Any]) -> list[tuple[str, str]]:
    """Return the headers that impersonate the user of a kubeconfig (`kubectl --as`).

    The names: kubernetes.io/docs/reference/access-authn-authz/authentication, "User impersonation".
    """
    found = [("Impersonate-User", user.get("as")), ("Impersonate-Uid", user.get("as-uid"))]
    found += [("Impersonate-Group", group) for group in user.get("as-groups") or ()]
    for key, values in (user.get("as-user-extra") or {}).items():
        found += [(f"Impersonate-Extra-{quote(str(key), safe='')}", value) for value in values]
    return [(name, str(value)) for name, value in found if value]


def _stamps(paths: Iterable[Path]) -> _Stamps:
    """Return the inode, change time (ns) and size of each file, to notice changes; None for a missing file."""

    def stamp(path: Path) -> tuple[int, int, int] | None:
        try:
            found = path.stat()
        except OSError:
            return None
        return found.st_ino, found.st_ctime_ns, found.st_size

    return tuple(map(stamp, paths))


def _files(api: Api) -> list[Path]:
    """Return the paths of the kubeconfig, if it is a file, and of the certificates and keys that it names."""
    paths = [str(getattr(part, "path", "") or "") for part in getattr(api.auth.kubeconfig, "_configs", ())]
    _, cluster, user = _entries(api)
    base = Path(paths[0]).expanduser().parent if paths and paths[0] else Path()
    named = [cluster.get("certificate-authority"), user.get("client-certificate"), user.get("client-key")]
    return [Path(path).expanduser() for path in paths if path] + [base / str(path) for path in named if path]


def _delete_written_files(api: Api) -> None:
    """Delete the files that kr8s writes for inline certificates and keys; the TLS context has read them."""
    _, cluster, user = _entries(api)
    written = (
        (user, "client-key-data", api.auth.client_key_file),
        (user, "client-certificate-data", api.auth.client_cert_file),
        (cluster, "certificate-authority-data", api.auth.server_ca_file),
    )
    for entry, field, path in written:
        if path is not None and field in entry:
            Path(path).unlink(missing_ok=True)


def _entries(api: Api) -> tuple[Mapping[str, Any], Mapping[str, Any], Mapping[str, Any]]:
    """Return the current context, its cluster and its user, with the exec plugin's certificate; each empty if unknown."""
    try:
        config = api.auth.kubeconfig
        context = config.get_context(api.auth.active_context)
        return context, config.get_cluster(context["cluster"]), config.get_user(context["user"])
    except (AttributeError, LookupError, TypeError, ValueError):
        return {}, {}, {}
