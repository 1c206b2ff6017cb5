"""HTTP requests to an API server, limited in time, size and number. Failures raise exceptions of `errors`.

This module knows no Kubernetes kinds. The gateway provides the function that sends a request (`Send`).
"""

import asyncio
import functools
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Iterator, Mapping
from contextlib import (
    AbstractAsyncContextManager,
    AsyncExitStack,
    asynccontextmanager,
    contextmanager,
    nullcontext,
    suppress,
)
from http import HTTPStatus
from typing import Protocol

import aiohttp
import attrs

from fivespot.adapters.kube.client import frames
from fivespot.adapters.kube.client.backoff import JITTER, seconds_after_throttling, seconds_before_retry
from fivespot.adapters.kube.client.errors import (
    ApiError,
    ApiRequest,
    LeadershipLost,
    Throttled,
    Unavailable,
    error_of,
)
from fivespot.adapters.kube.client.hedging import hedged
from fivespot.adapters.kube.client.in_flight import InFlight
from fivespot.adapters.network.failures import failure_cause

CONNECT_TIMEOUT = 5.0
"""Seconds to open a connection, with TCP and TLS, or to get a free one."""
SILENCE_TIMEOUT = 30.0
"""Seconds between two bytes of an answer."""
REQUEST_TIMEOUT = 60.0
"""Seconds for a whole request. The API server's own limit is 60, too."""

_MAX_YIELD_SECONDS = 1.0
"""The most seconds that a request waits for urgent work, which may itself wait for a silent child cluster."""

_BUFFERING_ADVICE = (
    "if other requests work, the cause may be a proxy that buffers responses: turn its buffering off"
)

JSON = "application/json"

# A host name such as `a..b` raises UnicodeError.
_TRANSPORT_ERRORS = (aiohttp.ClientError, OSError, UnicodeError, frames.BadAnswer)
# These fail before the first byte of the request is sent.
_NOT_SENT_ERRORS = (
    aiohttp.ClientConnectorError,
    aiohttp.ConnectionTimeoutError,
    aiohttp.InvalidURL,
    UnicodeError,
)

Params = Mapping[str, str | int]

type Fence = Callable[[], float]
"""Returns for how many seconds this process may still write; raises LeadershipLost if it may not."""


type Answered = Callable[[str, int], None]
"""Called after each request with its verb and the HTTP code of the answer, or 0 if none came."""


def uncounted(_verb: str, _code: int) -> None:
    """Do nothing: the default `Answered`."""


def unfenced() -> float:
    """Return infinity: the `Fence` for writes that need no leadership, and so have no deadline."""
    return float("inf")


class Send(Protocol):
    """Sends a request and yields the response before its body is read."""

    def __call__(
        self,
        method: str,
        path: str,
        *,
        params: Params,
        content: bytes | None,
        headers: Mapping[str, str],
        timeout: aiohttp.ClientTimeout,
        fence: Fence = unfenced,
    ) -> AbstractAsyncContextManager[aiohttp.ClientResponse]:
        """Send a request. Raise only the errors of aiohttp and `fence`: an HTTP error code is a response."""


class UrgentGate:
    """Makes ordinary requests wait during urgent work, so that they do not compete for CPU and server."""

    def __init__(self) -> None:
        self._urgent_blocks = 0
        self._no_urgent_work = asyncio.Event()

    @contextmanager
    def urgent(self) -> Iterator[None]:
        """Mark the block as urgent work: ordinary requests wait while it runs."""
        self._urgent_blocks += 1
        self._no_urgent_work.clear()
        try:
            yield
        finally:
            self._urgent_blocks -= 1
            if not self._urgent_blocks:
                self._no_urgent_work.set()

    async def wait_for_turn(self) -> None:
        """Wait until no urgent work is in progress, but at most _MAX_YIELD_SECONDS."""
        if self._urgent_blocks:
            with suppress(TimeoutError):
                async with asyncio.timeout(_MAX_YIELD_SECONDS):
                    # A machine's next urgent reconcile may have begun before this task has resumed.
                    while self._urgent_blocks:
                        await self._no_urgent_work.wait()


async def no_wait() -> None:
    """Return at once: the default `wait_for_turn`."""


@attrs.define(eq=False, repr=False)
class Transport:
    """Sends requests through one `Send`.

    Args:
        slots: limits the requests in flight; None for requests that must not wait for others.
        bound: the size limit of one response, in bytes.
        server: the server's name in messages.
        on_data: called whenever the server sends something.
        wait_for_turn: awaited before each request, but not before a watch.
        fence: called immediately before each write. A write is cancelled when the fence no longer allows
            it. Else it could wait in a queue here and be applied while another process leads.
        urgent: whether to hedge requests. A creation is never hedged, because it is not safe to repeat. Other
            writes are idempotent or conditional.
        patient: whether to repeat any request after a 429. A command has no queue that would retry it later.
        waits_for_login: whether the time limit begins with the response, so that a request outlasts a login.
            It must not be combined with a fence.
        is_logging_in: returns whether a login runs, which explains a time-out.
    """

    _send: Send
    _slots: InFlight | None
    _bound: int
    _server: str
    _answered: Answered = uncounted
    _on_data: Callable[[], None] = lambda: None
    _wait_for_turn: Callable[[], Awaitable[None]] = no_wait
    _fence: Fence = unfenced
    urgent: bool = False
    _patient: bool = False
    _waits_for_login: bool = False
    _is_logging_in: Callable[[], bool] = lambda: False

    async def read(self, request: ApiRequest, path: str, params: Params | None = None) -> bytes:
        """Send a GET, and return the body. Retry for a few seconds if the server is down or throttles.

        Raises:
            ApiError: the server answered with an error, or not at all.
        """
        return await self.send(request, "GET", path, params=params)

    async def send(
        self,
        request: ApiRequest,
        method: str,
        path: str,
        *,
        params: Params | None = None,
        body: object = None,
        content_type: str = JSON,
    ) -> bytes:
        """Call `send_once`, and retry a failed GET. If `patient`, retry a throttled write, too."""
        now = asyncio.get_running_loop().time
        begun = now()
        tries = 0
        while True:
            tries += 1
            try:
                return await self.send_once(
                    request, method, path, params=params, body=body, content_type=content_type
                )
            except ApiError as error:
                delay = None
                if self._patient and isinstance(error, Throttled):
                    delay = seconds_after_throttling(error, tries, now() - begun, JITTER)
                elif method == "GET":
                    delay = seconds_before_retry(error, tries, now() - begun, JITTER, urgent=self.urgent)
                if delay is None:
                    raise
            await asyncio.sleep(delay)

    async def send_once(
        self,
        request: ApiRequest,
        method: str,
        path: str,
        *,
        params: Params | None = None,
        body: object = None,
        content_type: str = JSON,
    ) -> bytes:
        """Send a request once, and return the body of the response.

        Raises:
            ApiError: the server answered with an error, or not at all.
            LeadershipLost: the request is a write, and this process does not lead. Nothing was sent.
        """
        content = None if body is None else frames.encode(body)
        fence = self._fence if request.writes else unfenced
        send = functools.partial(
            self._send,
            method,
            path,
            params=params or {},
            content=content,
            headers={"Accept": JSON, "Content-Type": content_type},
            timeout=aiohttp.ClientTimeout(total=None, connect=CONNECT_TIMEOUT, sock_read=SILENCE_TIMEOUT),
            fence=fence,
        )
        await self._wait_for_turn()
        slot = nullcontext() if self._slots is None else self._slots.slot(request)
        limit = nullcontext() if self._waits_for_login else _time_limit(fence)
        async with slot:
            try:
                async with limit, AsyncExitStack() as stack:
                    response = await self._open_response(request, stack, send)
                    if self._waits_for_login:
                        await stack.enter_async_context(_time_limit(fence))
                    response_body = await self._read_body(response)
            except _TRANSPORT_ERRORS as error:
                self._answered(request.verb, 0)
                raise self._unavailable(request, error) from error
        self._record_response(request, response)
        if _succeeded(response):
            return response_body
        raise _error_of_response(request, response, response_body)

    async def lines(
        self,
        request: ApiRequest,
        path: str,
        params: Params,
        silence: float,
        opened: Callable[[], None] = lambda: None,
    ) -> AsyncGenerator[list[bytes]]:
        """Yield the lines of a stream in batches, as they arrive, until the server ends the stream.

        After `silence` seconds without a byte, the connection counts as dead. `opened` is called when the
        server accepts the request, which may be long before the first line.

        Raises:
            ApiError: the server refuses the request, or the connection breaks.
        """
        send = functools.partial(
            self._send,
            "GET",
            path,
            params=params,
            content=None,
            # A proxy that compresses would hold events back until it has enough of them.
            headers={"Accept": JSON, "Accept-Encoding": "identity"},
            timeout=aiohttp.ClientTimeout(total=None, connect=CONNECT_TIMEOUT, sock_read=silence),
        )
        try:
            async with AsyncExitStack() as stack:
                # This limit ends with the headers. It detects a server that connects but never answers.
                async with asyncio.timeout(SILENCE_TIMEOUT):
                    response = await self._open_response(request, stack, send)
                    self._record_response(request, response)
                    if not _succeeded(response):
                        raise _error_of_response(request, response, await self._read_body(response))
                opened()
                splitter = frames.Frames(min(self._bound, frames.FRAME_BYTES))
                async for chunk in response.content.iter_any():
                    self._on_data()
                    yield splitter.feed(chunk)
        except _TRANSPORT_ERRORS as error:
            self._answered(request.verb, 0)
            unavailable = self._unavailable(request, error)
            if _is_silence(error) and not self._is_logging_in():
                unavailable.specific_advice = _BUFFERING_ADVICE
            raise unavailable from error

    def _record_response(self, request: ApiRequest, response: aiohttp.ClientResponse) -> None:
        self._on_data()
        self._answered(request.verb, response.status)

    async def _open_response(
        self,
        request: ApiRequest,
        stack: AsyncExitStack,
        send: Callable[[], AbstractAsyncContextManager[aiohttp.ClientResponse]],
    ) -> aiohttp.ClientResponse:
        """Send a request, and return the response as soon as its headers have arrived. `stack` closes it."""
        if not self.urgent or request.verb == "create":
            return await stack.enter_async_context(send())
        return await hedged(lambda: stack.enter_async_context(send()))

    async def _read_body(self, response: aiohttp.ClientResponse) -> bytes:
        pieces = []
        size = 0
        async for piece in response.content.iter_any():
            size += len(piece)
            if size > self._bound:
                raise frames.BadAnswer(f"the answer is larger than {self._bound} bytes")
            pieces.append(piece)
        return b"".join(pieces)

    def _unavailable(self, request: ApiRequest, error: Exception) -> Unavailable:
        explanation = failure_cause(error)
        if not explanation and isinstance(error, TimeoutError):
            explanation = "no answer in time"
        if not isinstance(error, frames.BadAnswer):
            explanation += f" ({type(error).__name__})"
        message = f"{self._server}: {explanation.strip()}"
        return Unavailable(request, sent=not isinstance(error, _NOT_SENT_ERRORS), message=message)


@asynccontextmanager
async def _time_limit(fence: Fence) -> AsyncIterator[None]:
    """End the block with TimeoutError after REQUEST_TIMEOUT, or earlier if the leadership ends.

    When the fence's seconds are over, it is called again, because the Lease may have been renewed. So a slow
    request, such as a write that waits for a webhook, can use all of REQUEST_TIMEOUT.
    """
    loop = asyncio.get_running_loop()
    timer: asyncio.TimerHandle

    def check() -> None:
        nonlocal timer
        try:
            timer = loop.call_later(min(REQUEST_TIMEOUT, fence()), check)
        except LeadershipLost:
            if not limit.expired():
                limit.reschedule(loop.time())  # makes the time-out below expire now

    timer = loop.call_later(min(REQUEST_TIMEOUT, fence()), check)
    try:
        async with asyncio.timeout(REQUEST_TIMEOUT) as limit:
            yield
    finally:
        timer.cancel()


def _is_silence(error: Exception) -> bool:
    """Whether our time limit has expired on an open connection. The kernel's time-outs have an `errno`."""
    return isinstance(error, TimeoutError) and error.errno is None and not isinstance(error, _NOT_SENT_ERRORS)


def _succeeded(response: aiohttp.ClientResponse) -> bool:
    """Whether the request succeeded. A redirect is an error, because redirects are not followed."""
    return response.status < HTTPStatus.MULTIPLE_CHOICES


def _error_of_response(request: ApiRequest, response: aiohttp.ClientResponse, content: bytes) -> ApiError:
    retry_after = response.headers.get("Retry-After")
    return error_of(request, response.status, frames.decode_error(content), retry_after)
