"""Generate the faults of a day from a seed, and inject them."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from random import Random

from tests.support.faultyapi import FakeApi
from tests.support.faultyapi.faults import (
    Answer,
    Cut,
    CutStream,
    EndStream,
    ErrorEvent,
    Hold,
    RequestEffect,
    Silence,
)

_GONE = {"kind": "Status", "code": 410, "reason": "Expired"}
_PASSING = (0, 429, 500, 503, 504)
ANY_CODE = (*_PASSING, 307, 400, 401, 403, 404, 409, 410, 422, 429, 502)
_OFTEN = ("requests fail",) * 6 + ("streams end",) * 4 + ("requests hang",) * 2
KINDS = (*_OFTEN, "history is forgotten", "a child is away", "the leader is killed", "the leader hands over")


@dataclass(frozen=True, kw_only=True)
class Fault:
    """One fault.

    Attributes:
        at: seconds since the start of the day.
        kind: what happens.
        cluster: the index of the server; 0 is the management cluster.
        verb: the verb of the affected requests; None for all.
        resource: their resource; None for all.
        code: the HTTP status of their answers; 0 cuts the connection instead.
        done: whether the server still carries out the requests.
        times: the most affected requests; None for all during `seconds`.
        seconds: the duration.
    """

    at: float
    kind: str
    cluster: int
    verb: str | None
    resource: str | None = None
    code: int
    done: bool
    times: int | None
    seconds: float


def forecast(seed: int, *, faults: int, begin: float, end: float, clusters: int) -> tuple[Fault, ...]:
    """Return the faults of a day in order. The same seed gives the same faults."""
    chance = Random(seed)
    found = [
        Fault(
            at=chance.uniform(begin, end),
            kind=chance.choice(KINDS),
            cluster=chance.randrange(clusters),
            verb=chance.choice(("create", "patch", "delete", "get", "list", "watch")),
            code=chance.choice(_PASSING),
            done=chance.random() < 0.5,
            times=chance.randint(1, 30),
            seconds=chance.uniform(1, 40),
        )
        for _ in range(faults)
    ]
    return tuple(sorted(found, key=lambda fault: fault.at))


class Weather:
    """Injects faults at their times. `more` has further kinds: each function returns when its fault ends.

    Attributes:
        ends: when each fault that has begun has ended, by the event loop's clock; infinite while it lasts.
    """

    def __init__(
        self, servers: Sequence[FakeApi], more: Mapping[str, Callable[[Fault], Awaitable[None]]]
    ) -> None:
        self._servers = servers
        self._more = more
        self._away: set[FakeApi] = set()
        self.ends: dict[Fault, float] = {}

    async def run(self, faults: Sequence[Fault]) -> None:
        """Inject all faults, and wait until the last one has ended."""
        await asyncio.gather(*map(self._at_its_time, faults))

    async def _at_its_time(self, fault: Fault) -> None:
        await asyncio.sleep(fault.at)
        self.ends[fault] = float("inf")
        await self._happen(fault)
        self.ends[fault] = asyncio.get_running_loop().time()

    async def _happen(self, fault: Fault) -> None:
        server = self._servers[fault.cluster]
        match fault.kind:
            case "requests fail":
                await _affect(server, fault, _failure(fault))
            case "requests are lost":
                await _affect(server, fault, Silence(after=fault.done))
            case "requests hang":
                go_on = asyncio.Event()
                await _affect(server, fault, Hold(go_on, after=fault.done))
                go_on.set()
            case "streams end":
                _end_streams(server, fault)
            case "history is forgotten":
                server.compact()
            case "a child is away" if not fault.cluster:
                pass
            case "a child is away" | "a server is away":
                await self.outage(server, fault.seconds)
            case kind:
                await self._more[kind](fault)

    async def outage(
        self, server: FakeApi, seconds: float, finish: Callable[[], None] = lambda: None
    ) -> None:
        """Stop a server for some seconds, unless it is stopped. Call `finish` before it starts again."""
        if server in self._away:
            return
        self._away.add(server)
        await server.stop()
        await asyncio.sleep(seconds)
        finish()
        await server.start()
        self._away.discard(server)


async def _affect(server: FakeApi, fault: Fault, effect: RequestEffect) -> None:
    rule = server.faults.add(
        effect,
        times=fault.times,
        verb=fault.verb,
        resource=fault.resource,
        # An opened stream has no single answer that could be lost.
        when=lambda asked: not (effect.after and asked.verb == "watch"),
    )
    if fault.verb in (None, "watch") and server.streams:
        server.faults.on_streams(EndStream())
    await asyncio.sleep(fault.seconds)
    rule.remove()


def _failure(fault: Fault) -> RequestEffect:
    if not fault.code:
        return Cut(after=fault.done)
    headers = {"Retry-After": str(1 + int(fault.seconds) % 30)} if fault.code == 429 else {}
    return Answer(fault.code, headers=headers, after=fault.done and fault.code >= 500)


def _end_streams(server: FakeApi, fault: Fault) -> None:
    if not server.streams:
        return
    if fault.code == 0:
        server.faults.on_streams(CutStream(after_bytes=fault.times or 0))
    elif fault.done:
        server.faults.on_streams(ErrorEvent(_GONE))
        server.faults.on_streams(EndStream())
    else:
        server.faults.on_streams(EndStream())
