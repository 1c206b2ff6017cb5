"""Faults that tests inject: into which requests, and how often.

    server.faults.add(Answer(503), verb="patch", resource="nodes", times=2)
    server.faults.add(Cut(after=True), verb="create", resource="machines")     # created, but no answer
    rule = server.faults.add(Hold(event), verb="list", resource="pods")
    await rule.hit()                                                            # until such a request arrives
    server.faults.on_streams(CutStream(), resource="pods")                      # the streams open now

The oldest rule that matches a request applies. An effect on an open stream comes after the events that are
already queued there.
"""

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from fivespot.cli.sandbox.apiserver.errors import label
from fivespot.cli.sandbox.apiserver.requests import RequestInfo


@dataclass(frozen=True, slots=True)
class Answer:
    """Answer with this Status, or with `body` unchanged. With `after`, the request is still carried out."""

    code: int
    reason: str = ""
    message: str = "a fault of the test's making"
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes | None = None
    details: Mapping[str, Any] | None = None
    after: bool = False


@dataclass(frozen=True, slots=True)
class Cut:
    """Reset the connection instead of answering. With `after`, the server still carries out the request."""

    after: bool = False


@dataclass(frozen=True, slots=True)
class Hold:
    """Delay the request until the event is set. With `after`, carry it out at once and delay the answer."""

    until: asyncio.Event
    after: bool = False


@dataclass(frozen=True, slots=True)
class Delay:
    """Delay the request as a slow webhook does. If the client gives up meanwhile, it is not carried out."""

    seconds: float
    after: bool = False


@dataclass(frozen=True, slots=True)
class Silence:
    """Never answer. With `after`, the server still carries out the request."""

    after: bool = False


@dataclass(frozen=True, slots=True)
class CutStream:
    """Close the connection after this many more bytes, even in the middle of a frame."""

    after_bytes: int = 0


@dataclass(frozen=True, slots=True)
class EndStream:
    """End the stream properly after this many more frames."""

    after_frames: int = 0


@dataclass(frozen=True, slots=True)
class MuteStream:
    """A half-open connection: hold back everything, even the stream's end, until the event is set."""

    until: asyncio.Event


@dataclass(frozen=True, slots=True)
class ErrorEvent:
    """Send an ERROR frame with this object, which need not be a valid Status."""

    status: Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class RawBytes:
    """Send these bytes, which need not be a valid frame."""

    data: bytes


@dataclass(frozen=True, slots=True)
class Pieces:
    """From now on, send an HTTP chunk for every `size` bytes."""

    size: int = 1


@dataclass(frozen=True, slots=True)
class Split:
    """From now on, send each frame in two HTTP chunks, the first of `offset` bytes."""

    offset: int


RequestEffect = Answer | Cut | Delay | Hold | Silence
StreamEffect = CutStream | EndStream | MuteStream | ErrorEvent | RawBytes | Pieces | Split
Effect = RequestEffect | StreamEffect


@dataclass(frozen=True, slots=True, kw_only=True)
class Match:
    """A condition on requests; None matches all. `resource` is a plural, with or without group, or a path.

    `when` is called only if everything else matches.
    """

    verb: str | None = None
    resource: str | None = None
    namespace: str | None = None
    name: str | None = None
    subresource: str | None = None
    when: Callable[[RequestInfo], bool] | None = None

    def __call__(self, asked: RequestInfo) -> bool:
        wanted = (
            (self.verb, (asked.verb,)),
            (self.resource, (asked.resource, label(asked.group, asked.resource))),
            (self.namespace, (asked.namespace,)),
            (self.name, (asked.name,)),
            (self.subresource, (asked.subresource,)),
        )
        found = all(value is None or value in found for value, found in wanted)
        return found and (self.when is None or self.when(asked))


class Rule:
    """Effects on matching requests: on a number of them, or on all until the rule is removed.

    Attributes:
        hits: the number of requests that it has affected.
    """

    def __init__(self, effects: tuple[Effect, ...], match: Match, times: int | None) -> None:
        self.effects = effects
        self.hits = 0
        self._match = match
        self._times = times
        self._news = asyncio.Condition()

    def remove(self) -> None:
        """Affect no further requests."""
        self._times = self.hits

    async def hit(self, count: int = 1) -> None:
        """Wait until the rule has affected `count` requests."""
        async with self._news:
            await self._news.wait_for(lambda: self.hits >= count)

    async def _take(self, asked: RequestInfo) -> bool:
        if self.hits == self._times or not self._match(asked):
            return False
        self.hits += 1
        async with self._news:
            self._news.notify_all()
        return True


class Faults:
    """The rules of one server."""

    def __init__(
        self,
        streams: Callable[[], list[RequestInfo]],
        on_streams: Callable[[Callable[[RequestInfo], bool], StreamEffect], int],
    ) -> None:
        self._rules: list[Rule] = []
        self._streams = streams
        self._on_streams = on_streams
        self._opened = asyncio.Condition()

    def add(
        self,
        *effects: Effect,
        times: int | None = 1,
        when: Callable[[RequestInfo], bool] | None = None,
        **match: str | None,
    ) -> Rule:
        """Add a rule for future requests.

        Args:
            effects: applied in this order.
            times: the number of requests to affect; None affects all until the rule is removed.
            when: called for each request that matches otherwise, in the order of arrival.
            match: the fields of Match: verb, resource, namespace, name, subresource.
        """
        rule = Rule(effects, Match(**match, when=when), times)
        self._rules.append(rule)
        return rule

    def clear(self) -> None:
        """Remove all rules."""
        for rule in self._rules:
            rule.remove()
        self._rules.clear()

    def on_streams(self, effect: StreamEffect, **match: str | None) -> int:
        """Apply an effect to the matching streams that are open now, and return their number.

        Raises:
            LookupError: no open stream matches, so the test would test nothing.
        """
        if not (count := self._on_streams(Match(**match), effect)):
            raise LookupError(f"no open stream is for {match}")
        return count

    async def watched(self, count: int = 1, **match: str | None) -> None:
        """Wait until at least `count` open streams match."""
        wanted = Match(**match)
        async with self._opened:
            await self._opened.wait_for(lambda: sum(map(wanted, self._streams())) >= count)

    async def opened(self) -> None:
        """Wake the callers of `watched`: a stream was opened."""
        async with self._opened:
            self._opened.notify_all()

    async def take(self, asked: RequestInfo) -> tuple[Effect, ...]:
        """Return the effects of the first rule that matches a request."""
        for rule in self._rules:
            if await rule._take(asked):
                return rule.effects
        return ()
