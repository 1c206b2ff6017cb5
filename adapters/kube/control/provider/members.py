"""Watches the members of composite providers, with one stream for each kind of member."""

import contextlib
import functools
from collections.abc import Callable, Iterable
from datetime import datetime
from typing import Any

import attrs

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.control.streams import providers_stream, seen_provider
from fivespot.adapters.kube.runtime.index import ReverseIndex
from fivespot.adapters.kube.runtime.watches import Watches, WatchSpec
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.knowledge import Known, Present, value_of
from fivespot.core.decision.observation import ProviderView
from fivespot.core.errors import InvalidSpec
from fivespot.core.ports import Clock
from fivespot.core.provider.answer import Logic, Members, Shared
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME, ProviderKind
from fivespot.core.provider.nesting import MAX_NESTING_DEPTH

_Place = tuple[WatchSpec[Any], str, str]
"""A provider's stream, namespace and name."""
LogicOf = Callable[[str, ScheduleReference], Logic | None]
"""Returns the logic of a provider in a namespace."""


@attrs.frozen(kw_only=True)
class _Member(ProviderView):
    """What a member publishes, and the logic of its spec."""

    uid: str
    logic: Logic | None


@functools.lru_cache(maxsize=256)
def _members_stream(api_version: str, kind: str) -> WatchSpec[Known[ProviderView]]:
    """Return the watch for a provider kind whose objects are members of composite providers.

    For our own kinds, the cache also keeps each parsed spec, from which a composite forecasts its answer.
    """
    stream = providers_stream(api_version, kind)
    our_kind = PROVIDER_KIND_BY_NAME.get(kind)
    if our_kind is None or our_kind.kind.api_version != api_version:
        return stream  # a third party's kind

    def read(item: Object, before: Known[ProviderView] | None) -> Known[ProviderView]:
        found = stream.read(item, None)
        old = value_of(before)
        if not isinstance(found, Present):
            return found
        uid = str(item["metadata"].get("uid"))
        view = found.value
        same_spec = isinstance(old, _Member) and (old.uid, old.generation) == (uid, view.generation)
        logic = old.logic if isinstance(old, _Member) and same_spec else _logic(our_kind, item)
        return Present(_Member(generation=view.generation, status=view.status, uid=uid, logic=logic))

    return attrs.evolve(stream, read=read)


def _logic(kind: ProviderKind, item: Object) -> Logic | None:
    with contextlib.suppress(InvalidSpec):
        return kind.read(item.get("spec") or {})
    return None


@attrs.define(eq=False, repr=False, slots=False)
class MemberWatches:
    """The members of each composite, and what they publish.

    Args:
        own: the stream of the controller's own kind.
        on_news: gets the keys of composites whose members have changed, directly or through other composites.
        logic_of: returns the logic of an object of that kind.
    """

    _gateway: Gateway
    _clock: Clock
    _own: WatchSpec[Any]
    _on_news: Callable[[Iterable[str]], None]
    _logic_of: LogicOf
    _metrics: Metrics

    def __attrs_post_init__(self) -> None:
        self._shared: dict[str, Shared] = {}  # the cached forecasts of each namespace
        self._users: ReverseIndex[str, _Place] = ReverseIndex()  # from each member to its composites
        self._stale: dict[_Place, datetime] = {}  # since when a member's status has lagged behind its spec
        self._watches = Watches(
            self._gateway,
            self._clock,
            on_change=self._changed,
            on_state=self._state_changed,
            metrics=self._metrics,
        )

    def want(self, key: str, namespace: str, references: Iterable[ScheduleReference]) -> None:
        """Set the providers that the composite provider `key` combines, and watch their kinds.

        `references` is empty if the provider was deleted or is no composite.
        """
        places = [
            (_members_stream(reference.api_version, reference.kind), namespace, reference.name)
            for reference in references
        ]
        self._users.put(key, places)
        self._stale = {
            place: since for place, since in self._stale.items() if self._users.keys_referring_to(place)
        }
        self._watches.want(key, [stream for stream, _, _ in places])

    def spec_changed(self, namespace: str, name: str) -> None:
        """Requeue the composites that contain the named provider, at any level, after a change of its spec.

        Their forecast or nesting may differ now, so the namespace's cached forecasts are dropped, too.
        """
        self._shared.pop(namespace, None)
        self._on_news(self._containing_composites((self._own, namespace, name), MAX_NESTING_DEPTH))

    def _changed(self, stream: WatchSpec[Any], of: tuple[str, str], _old: object, _new: object) -> None:
        namespace, _ = of
        is_composite = stream == self._own
        if is_composite:
            # A composite's status is read only by the composites that contain it directly, so one level is
            # enough. `spec_changed` handles a change of its spec.
            self._on_news(self._containing_composites((stream, *of), levels=1))
        else:
            # The change can alter the forecasts at every level, so drop the namespace's cached ones.
            self._shared.pop(namespace, None)
            self._on_news(self._containing_composites((stream, *of), levels=MAX_NESTING_DEPTH))

    def _state_changed(self, _stream: WatchSpec[Any], users: Iterable[str]) -> None:
        self._shared.clear()
        for key in users:
            namespace, _, name = key.partition("/")
            self._on_news(
                [key, *self._containing_composites((self._own, namespace, name), MAX_NESTING_DEPTH)]
            )

    def _containing_composites(self, place: _Place, levels: int) -> list[str]:
        """Return the keys of the composites that contain a provider, the lowest of `levels` levels first."""
        namespace = place[1]
        found: dict[str, None] = {}  # an ordered set of keys, each `namespace/name`
        members = [place]
        for _ in range(levels):
            composites = dict.fromkeys(
                key for member in members for key in self._users.keys_referring_to(member) if key not in found
            )
            found |= composites
            # These composites are the members of the next level.
            members = [(self._own, namespace, key.partition("/")[2]) for key in composites]
        return list(found)

    def pending(self, key: str) -> bool:
        """Return whether a kind of member that this composite needs has not been listed yet."""
        return self._watches.pending_for(key)

    def pending_below(self, key: str) -> bool:
        """Return whether a composite that this one contains, at any level, is `pending`."""
        namespace = key.partition("/")[0]
        keys = {key}
        for _ in range(MAX_NESTING_DEPTH):
            places = (place for each in keys for place in self._users.things_of(each))
            keys = {f"{namespace}/{name}" for stream, _, name in places if stream == self._own}
            if any(map(self.pending, keys)):
                return True
        return False

    def members_in(self, namespace: str, leading_since: datetime | None) -> Members:
        """Return the lookups for the members in this namespace. They share one cache of forecasts."""
        return Members(
            functools.partial(self.seen, namespace),
            functools.partial(self.logic, namespace),
            self._shared.setdefault(namespace, Shared()),
            leading_since,
        )

    async def close(self) -> None:
        """Stop every stream."""
        await self._watches.close()

    def seen(self, namespace: str, reference: ScheduleReference) -> Known[ProviderView]:
        """Return a member's cached status.

        If the status is for an older generation of the spec, remember since when. The provider does not
        publish that time.
        """
        place = (_members_stream(reference.api_version, reference.kind), namespace, reference.name)
        provider, since = seen_provider(self._watches, *place, self._stale.get(place), self._clock.now())
        if since is None:
            self._stale.pop(place, None)
        else:
            self._stale[place] = since
        return provider

    def logic(self, namespace: str, reference: ScheduleReference) -> Logic | None:
        """Return a member's logic; None if the member is missing, invalid or of a third party's kind."""
        stream = _members_stream(reference.api_version, reference.kind)
        if stream == self._own:  # the member is itself a composite, which the controller has cached
            return self._logic_of(namespace, reference)
        reflector = self._watches.reflector(stream)
        member = value_of(reflector.get(namespace, reference.name)) if reflector is not None else None
        return member.logic if isinstance(member, _Member) else None
