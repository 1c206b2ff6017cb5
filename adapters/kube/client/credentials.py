"""The credentials of a context while a gateway uses them: TLS, and a token that can be renewed.

The only module that imports kr8s (ADR/0029): it gets one finished context, and makes the TLS context. Files
may be replaced while the process runs; `Credentials.outdated` notices that.
"""

import asyncio
import base64
import contextlib
import logging
import ssl
import time
from collections.abc import Awaitable, Callable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Final, Self
from urllib.parse import urlsplit

from fivespot.adapters.clock import cancel_and_wait
from fivespot.adapters.kube.client.config.context import Context
from fivespot.adapters.kube.client.config.plugin import Issued
from fivespot.adapters.kube.client.errors import NoCluster
from fivespot.adapters.kube.client.lazy_imports import lazy_dependencies
from fivespot.adapters.kube.client.login import run_plugin, unstopped_by_terminal
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.client.service_account import single_context
from fivespot.adapters.network.trust import client_context, configure_trust
from fivespot.core.texts.phrases import is_one_word

# Only kr8s' requests and objects need these packages, which take 20 MB and half a second.
with lazy_dependencies("kr8s", {"box", "cryptography", "httpx", "httpx_ws", "jsonpath"}):
    from kr8s.asyncio import Api

_LOG: Final = logging.getLogger(__name__)

_CHECK_INTERVAL: Final = 10.0
"""Seconds between checks of the kubeconfig's files. Certificates are renewed long before they expire."""
_REREAD_SECONDS: Final = 10.0
"""Seconds until a token file is read again; the kubelet replaces it long before the old token expires."""
_FIRST_LOGIN_LIMIT: Final = 180.0
_LONGEST_LOGIN_LIMIT: Final = 3600.0


class Token:
    """The bearer token of requests; None for those without one (client certificates)."""

    def __init__(self, text: str | None = None) -> None:
        self._text = _valid_token(text) if text is not None else None

    def current(self) -> str | None:
        """The token to send."""
        return self._text

    def renewed(self) -> str | None:
        """Return the token with which to repeat a request after a 401. A fixed token stays the same."""
        return self._text


class TokenFile(Token):
    """A token in a file that is replaced at times: a ServiceAccount's, or a kubeconfig's `tokenFile`."""

    def __init__(self, path: Path, text: str) -> None:
        super().__init__(text)
        self._path = path
        self._read_at = time.monotonic()

    def current(self) -> str | None:
        """The token in the file, read at most 10 s ago."""
        if time.monotonic() - self._read_at >= _REREAD_SECONDS:
            self._read()
        return self._text

    def renewed(self) -> str | None:
        """Read the token file again after a 401, and return its token: it may have been rotated."""
        self._read()
        return self._text

    def _read(self) -> None:
        # Read without a thread: the file is small and in memory, so starting a thread would take longer.
        try:
            self._text = _valid_token(self._path.read_text())
        except (OSError, ValueError) as error:
            _LOG.warning("token file %s cannot be read; keeping the previous token: %s", self._path, error)
        self._read_at = time.monotonic()


def _valid_token(text: str) -> str:
    """Return the token without the newline at its end; raise ValueError if a header cannot contain it."""
    word = text.strip()
    if not word or not is_one_word(word):
        raise ValueError("a token is one word of printable ASCII")
    return word


type Login = Callable[[Context], Awaitable[tuple[Context, Issued | None]]]
"""Runs the exec plugin of a context, if it has one. Returns the context to use, and the plugin's output."""


async def log_in(context: Context) -> tuple[Context, Issued | None]:
    """The `Login` of commands. Like kubectl, it has no time limit."""
    if context.plugin is None:
        return context, None
    issued = await run_plugin(context.plugin)
    return context.with_issued(issued), issued


async def log_in_with_restarts(
    read_context: Callable[[], Context], context: Context
) -> tuple[Context, Issued | None]:
    """The `Login` of controllers, which run unattended (ADR/0050)."""
    seconds = _FIRST_LOGIN_LIMIT
    while context.plugin is not None:
        with contextlib.suppress(TimeoutError), unstopped_by_terminal():
            async with asyncio.timeout(seconds):
                return await log_in(context)
        next_seconds = min(2 * seconds, _LONGEST_LOGIN_LIMIT)
        _LOG.warning(
            "the kubeconfig's exec plugin %s timed out after %g s; logging in again, with a limit of %g s",
            context.plugin.command[0],
            seconds,
            next_seconds,
        )
        seconds = next_seconds
        # The user may have replaced a plugin that always hangs.
        if context.files.changed():
            with contextlib.suppress(NoCluster):
                context = read_context()
    return context, None


class Credentials:
    """One set of credentials for one API server. Create it with `load`.

    Attributes:
        context: the kubeconfig's context, with the credentials that its exec plugin has issued.
        tls: the authorities that verify the server's certificate, and the client certificate.
    """

    def __init__(self, context: Context, *, tls: ssl.SSLContext, issued: Issued | None, login: Login) -> None:
        self.context = context
        self.tls = tls
        self._issued = issued
        self._login = login
        self.token = Token(context.token or None)
        if context.plugin is None and context.token_file is not None:
            self.token = TokenFile(context.token_file, context.token)

    @classmethod
    async def load(cls, context: Context, login: Login = log_in) -> Self:
        """Run the exec plugin of a context, and load its certificates. No request is sent.

        Raises:
            NoCluster: the plugin fails, or a certificate or key cannot be used.
        """
        context, issued = await login(context)
        return cls(context, tls=await _ssl_argument(context), issued=issued, login=login)

    def outdated(self) -> bool:
        """Return whether the credentials have to be loaded again, which needs a new connection.

        That is so if the kubeconfig or a certificate file has changed, or if the exec plugin's last output
        has expired.
        """
        issued = self._issued
        if issued is not None and issued.expires is not None and issued.expires <= datetime.now(UTC):
            return True
        # Ignore a change of the token file: a new token needs no new connection.
        return self.context.files.changed(but=self.context.token_file)

    async def reissued(self) -> Self:
        """Run the exec plugin again, as `load` does. Return `self` if it prints the same credentials."""
        new = await self.load(self.context, self._login)
        has_same_token = new.context.token == self.context.token
        has_same_certificate = new.context.certificate.content == self.context.certificate.content
        return self if has_same_token and has_same_certificate else new


class NewestCredentials:
    """The credentials that all clients of one account share. So a new client never goes back to older ones.

    `reload` reads the kubeconfig again. Without it, the credentials never change.

    One renewal runs at a time, in its own task: a request that times out must not end a slow login.
    """

    def __init__(
        self, first: Credentials, reload: Callable[[], Awaitable[Credentials]] | None = None
    ) -> None:
        self.current = first
        self._reload = reload
        self._renewal: asyncio.Task[None] | None = None
        self._closed = False
        self._next_login_at = 0.0
        self._next_check_at = time.monotonic() + _CHECK_INTERVAL

    def is_renewing(self) -> bool:
        """Whether requests may be waiting for a login."""
        return self._renewal is not None

    def check_at_next_request(self) -> None:
        """Check the files at the next request: the server has refused the credentials."""
        self._next_check_at = 0.0

    async def checked(self) -> Credentials:
        """Return the credentials for the next request: new ones if their files have changed and are usable.

        The files are checked only every few seconds, and after a 401. During a renewal, other requests
        use the previous credentials, which the server may still accept.
        """
        if self._reload is None or self._renewal is not None or time.monotonic() < self._next_check_at:
            return self.current
        self._next_check_at = time.monotonic() + _CHECK_INTERVAL
        if self.current.outdated():
            previous = self.current
            await self._await_renewal(self._reload)
            if self.current is previous and previous.context.plugin is not None:
                # The login has failed. Without a pause, the next 401 would prompt the user again.
                self._next_login_at = time.monotonic() + _CHECK_INTERVAL
        return self.current

    async def log_in_again(self, refused: Credentials) -> bool:
        """After a 401, wait for the exec plugin, if there is one. Return whether the credentials are new."""
        if refused.context.plugin is None:
            return False
        if refused is self.current:
            await self._await_renewal(refused.reissued)
        return refused is not self.current

    async def close(self) -> None:
        """End a running login, and begin no other."""
        self._closed = True
        if self._renewal is not None:
            await cancel_and_wait(self._renewal)

    async def _await_renewal(self, load: Callable[[], Awaitable[Credentials]]) -> None:
        if self._closed or time.monotonic() < self._next_login_at:
            return
        if self._renewal is None:
            self._renewal = asyncio.create_task(self._renew(load))
        renewal = self._renewal
        # Unlike `await`, this passes no cancellation on, in either direction.
        await asyncio.wait([renewal])
        if not renewal.cancelled():
            renewal.result()

    async def _renew(self, load: Callable[[], Awaitable[Credentials]]) -> None:
        try:
            loaded = await load()
        except NoCluster as error:
            # The login has failed, or a file is being written. A later request tries again.
            _LOG.warning("the new credentials cannot be used; keeping the previous ones: %s", error)
        else:
            if loaded is not self.current:
                _LOG.info("the credentials have changed; using the new ones")
            self.current = loaded
        finally:
            self._renewal = None


async def _ssl_argument(context: Context) -> ssl.SSLContext:
    """Return aiohttp's `ssl` argument, which kr8s builds from a minimal kubeconfig."""
    cluster: Object = {"server": context.server, "insecure-skip-tls-verify": context.insecure}
    user: Object = {}
    for entry, field, pem in (
        (cluster, "certificate-authority", context.authority),
        (user, "client-certificate", context.certificate),
        (user, "client-key", context.key),
    ):
        if pem.path is not None:
            entry[field] = str(pem.path)
        elif pem.content:
            entry[f"{field}-data"] = base64.b64encode(pem.content).decode()
    # Without a ServiceAccount folder, kr8s cannot fall back on the pod's own account.
    auth = Api(kubeconfig=single_context(cluster, user), serviceaccount="", bypass_factory=True).auth
    try:
        await auth
        tls: ssl.SSLContext | bool = await auth.ssl_context()  # type: ignore[no-untyped-call]
    # kr8s raises TypeError for a file that has just been deleted.
    except (OSError, ValueError, TypeError) as error:
        raise context.unusable_tls_error(error) from error
    finally:
        _delete_written_files(auth, context)
    if isinstance(tls, ssl.SSLContext):
        return configure_trust(tls, trusts_system=context.trusts_system)
    # kr8s makes no context for a kubeconfig without certificates. The system's authorities take long to load.
    uses_tls = any(urlsplit(url).scheme == "https" for url in (context.server, context.proxy or ""))
    return client_context(trusts_system=uses_tls)


def _delete_written_files(auth: Any, context: Context) -> None:
    """Delete the files that kr8s writes for inline certificates and keys; the TLS context has read them."""
    for pem, written in (
        (context.authority, auth.server_ca_file),
        (context.certificate, auth.client_cert_file),
        (context.key, auth.client_key_file),
    ):
        if pem.path is None and written is not None:
            Path(written).unlink(missing_ok=True)
