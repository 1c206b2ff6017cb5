"""Sends queries to the operator's Prometheus server."""

import json
import ssl
from pathlib import Path
from typing import Any, Final, Self

import aiohttp

from fivespot._version import VERSION
from fivespot.adapters.network.failures import failure_cause
from fivespot.adapters.network.trust import client_context
from fivespot.core.api import reasons
from fivespot.core.provider.prometheus import truth_of
from fivespot.core.provider.query import Query, QueryError
from fivespot.core.texts.phrases import is_one_word

_TIMEOUT: Final = 10.0
"""Seconds for one query, from the DNS lookup to the last byte."""
_MAX_BYTES: Final = 1024 * 1024
"""The limit of a response, so that it cannot fill the memory."""


class Prometheus:
    """A Prometheus server, to use with `async with`.

    Args:
        url: base URL, without credentials.
        token_file: file with a bearer token.
        ca_file: PEM file with the certificate authorities to trust; None trusts those of the system.
        tenant: sent in the header X-Scope-OrgID, which Mimir requires.
    """

    def __init__(
        self,
        url: str,
        *,
        token_file: Path | None = None,
        ca_file: Path | None = None,
        tenant: str | None = None,
    ) -> None:
        self._url = url.rstrip("/")
        self._token_file = token_file
        self._ca_file = ca_file
        self._ca: bytes | None = None
        self._tls = client_context(trusts_system=ca_file is None)
        headers = {"User-Agent": f"5spot/{VERSION}"} | ({"X-Scope-OrgID": tenant} if tenant else {})
        # Do not set `trust_env`: besides using the proxy variables, aiohttp would send ~/.netrc's passwords.
        self._session = aiohttp.ClientSession(timeout=aiohttp.ClientTimeout(total=_TIMEOUT), headers=headers)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._session.close()

    async def run(self, query: Query) -> bool:
        """Return whether a schedule's query is true.

        Raise QueryError if the query fails, or is meant for another server.
        """
        if refusal := query.own_server.refusal(self._url):
            raise QueryError(reasons.PROMETHEUS_NOT_CONFIGURED, refusal)
        return await self.query(query.text, hold_if_empty=query.hold_if_empty)

    async def query(self, query: str, *, hold_if_empty: bool = False) -> bool:
        """Return whether a PromQL query counts as true. Raise QueryError if it has no usable result.

        An empty result counts as false. With `hold_if_empty`, it raises QueryError instead, so that the
        schedule keeps its last answer.
        """
        status, body = await self._post(query)
        return truth_of(self._decode(status, body), hold_if_empty=hold_if_empty)

    async def _post(self, query: str) -> tuple[int, bytes]:
        try:
            # POST, since a query may be longer than proxies accept in a URL.
            async with self._session.post(
                f"{self._url}/api/v1/query",
                data={"query": query},
                headers=self._authorization(),
                ssl=self._tls_settings(),
                allow_redirects=False,
            ) as response:
                return response.status, await _read_body(response)
        except aiohttp.ClientConnectorCertificateError as error:
            message = f"the certificate of {self._url} is not trusted; check --prometheus-ca-file"
            raise _query_failed(message, failure_cause(error)) from error
        except TimeoutError as error:
            raise _query_failed(f"no answer from {self._url} within {_TIMEOUT:g} s") from error
        except aiohttp.ClientError as error:
            raise _query_failed(f"no answer from {self._url}", failure_cause(error)) from error

    def _decode(self, status: int, body: bytes) -> dict[str, Any]:
        if status in (401, 403):
            raise _query_failed(
                f"{self._url} answered HTTP {status}; check --prometheus-token-file, "
                "and for Mimir --prometheus-tenant"
            )
        try:
            answer = json.loads(body)
        except ValueError, RecursionError:
            answer = None
        if not isinstance(answer, dict) or answer.get("status") not in ("success", "error"):
            message = f"{self._url} answered HTTP {status}, but not as Prometheus does; is it the base URL?"
            raise _query_failed(message)
        return answer

    def _authorization(self) -> dict[str, str]:
        """Return the header with the token. The file is read each time, since tokens are rotated."""
        if self._token_file is None:
            return {}
        try:
            token = self._token_file.read_text(errors="replace").strip()
        except OSError as error:
            raise _query_failed(
                f"--prometheus-token-file {self._token_file} cannot be read", str(error)
            ) from error
        if not token:
            raise _query_failed(
                f"--prometheus-token-file {self._token_file} is empty; write the token into it"
            )
        if not is_one_word(token):
            raise _query_failed(f"--prometheus-token-file {self._token_file} contains more than a token")
        return {"Authorization": f"Bearer {token}"}

    def _tls_settings(self) -> ssl.SSLContext:
        """Return the TLS context for the present content of the CA file, if there is one."""
        if self._ca_file is not None:
            try:
                ca = self._ca_file.read_bytes()
                if ca != self._ca:
                    tls = client_context(trusts_system=False)
                    tls.load_verify_locations(cafile=self._ca_file)
                    self._tls = tls
                    self._ca = ca
            except OSError as error:  # also ssl.SSLError
                message = f"--prometheus-ca-file {self._ca_file} is not a readable PEM file"
                raise _query_failed(message, str(error)) from error
        return self._tls


async def _read_body(response: aiohttp.ClientResponse) -> bytes:
    body = bytearray()
    async for piece in response.content.iter_any():
        body += piece
        if len(body) > _MAX_BYTES:
            message = f"the answer is larger than {_MAX_BYTES} bytes; aggregate the query"
            raise QueryError(reasons.QUERY_UNUSABLE, message)
    return bytes(body)


def _query_failed(message: str, detail: str = "") -> QueryError:
    return QueryError(reasons.QUERY_FAILED, message, detail)
