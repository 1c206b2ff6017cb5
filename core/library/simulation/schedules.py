"""Providers in virtual time: the status that a provider's controller would publish, and when it changes.

The code of production computes the answers of 5-Spot's own kinds. Other kinds, and those that send queries,
keep the `status` that they have in the documents, up to the change that it announces.
"""

import heapq
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime
from typing import NamedTuple

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.codec import encode
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown
from fivespot.core.decision.observation import ProviderView
from fivespot.core.decision.want.verdict import Verdict, pending_change, verdict_of
from fivespot.core.errors import InvalidSpec
from fivespot.core.library.fleet import Provider
from fivespot.core.library.simulation.announcements import status_after_announcement
from fivespot.core.provider.answer import Logic, Members
from fivespot.core.provider.forecast import Forecast
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from fivespot.core.provider.publish import compute_publication, stored_status
from fivespot.core.provider.timed import Timed
from fivespot.core.schedule import Schedule
from fivespot.core.times.instant import FIRST_SECOND
from fivespot.core.times.zones import names as zone_names

ProviderKey = tuple[str, str, str]
"""Kind, namespace, name."""


@attrs.define(kw_only=True)
class SimulatedProvider:
    """One provider and its present answer.

    Attributes:
        logic: computes the answer from its spec; None for a kind whose answer only its own controller can
            compute.
        refusal: why its spec is invalid; empty if it is valid.
        next_update_at: when to compute the answer again, None for never.
        answer_changes: every instant at which `active` changed, with the new value; None while it is unknown.
        outages: the number of scripted outages that last now. During one, the provider cannot be read.
        disturbed: whether a script has changed the provider since its last update.
    """

    provider: Provider
    logic: Logic | None = None
    refusal: str = ""
    status: ProviderStatus = attrs.field(factory=ProviderStatus)
    generation: int = 1
    next_update_at: datetime | None = None
    answer_changes: list[tuple[datetime, bool | None]] = attrs.field(factory=list)
    outages: int = 0
    disturbed: bool = False
    _view: ProviderView | None = None

    @property
    def read_result(self) -> Known[ProviderView]:
        """The result of reading the provider now."""
        if self.outages:
            return Unknown(reasons.PROVIDER_UNREADABLE, "an outage in the script")
        return Present(self.view)

    @property
    def view(self) -> ProviderView:
        """The provider's generation and published status, as the machine controller reads them."""
        if self._view is None:
            self._view = ProviderView(generation=self.generation, status=encode(self.status))
        return self._view

    @property
    def verdict(self) -> Verdict:
        """Its published answer, as a machine reads it."""
        own = self.provider
        reference = ScheduleReference(api_version=own.api_version, kind=own.kind, name=own.name)
        return verdict_of(Present(self.view), reference)

    @property
    def announced_at(self) -> datetime | None:
        """When its stored answer turns; None if it is computed, or has no announcement that counts."""
        if self.logic is not None or self.refusal:
            return None
        at = pending_change(self.verdict)
        read_at = self.provider.read_at
        return None if at is None or (read_at is not None and at <= read_at) else at

    @property
    def schedule(self) -> Schedule | None:
        """The compiled schedule; None for kinds that have none."""
        return self.logic.schedule if isinstance(self.logic, Timed) else None

    @property
    def references(self) -> tuple[ScheduleReference, ...]:
        """The providers whose answers it combines."""
        return self.logic.references if self.logic is not None else ()

    @property
    def member_keys(self) -> list[ProviderKey]:
        """The keys of its `references`, also of those that do not exist."""
        return [(it.kind, self.provider.namespace, it.name) for it in self.references]

    def advance(self, now: datetime, members: Members) -> bool:
        """Compute and publish the provider's answer for `now`, or follow its announcement.

        Return whether its status is new, or a script has changed the provider since the last call.
        """
        was_changed_by_script = self.disturbed
        self.disturbed = False
        if self.logic is None:
            has_turned = self._follow_announcement(now)
            self._record_answer(now, self.verdict.active)
            return was_changed_by_script or has_turned
        published = compute_publication(self.logic, members, self.generation, self.status, now)
        self.next_update_at = published.wake_at
        if published.status == self.status and not was_changed_by_script:
            if not self.answer_changes:
                self._record_answer(now, self.verdict.active)
            return False
        self.status = published.status
        self._view = None
        self._record_answer(now, published.answer)
        return True

    def _follow_announcement(self, now: datetime) -> bool:
        at = self.announced_at
        if at is None or now < at:
            self.next_update_at = at
            return False
        self.status = status_after_announcement(stored_status(self.view.status), self.verdict, at)
        self.next_update_at = None
        self._view = None
        return True

    def set_answer(self, now: datetime, *, active: bool | None) -> None:
        """Publish a scripted answer, for a provider whose answer cannot be computed."""
        since = self.status.last_transition_time if self.status.active is active else now
        self.status = ProviderStatus(active=active, last_transition_time=since)
        self._view = None

    def _record_answer(self, now: datetime, active: bool | None) -> None:  # noqa: FBT001 - a value, not a flag
        active = None if self.outages else active
        if not self.answer_changes or self.answer_changes[-1][1] is not active:
            self.answer_changes.append((now, active))


class _Zone(NamedTuple):
    name: str
    is_constant: bool


class Providers(Mapping[ProviderKey, SimulatedProvider]):
    """All providers of a fleet, and the composites that refer to each of them."""

    def __init__(self, providers: Iterable[Provider]) -> None:
        """Prepare each provider for a simulation, with its stored status. No answer is computed yet."""
        self._by_key = {provider.key: simulated_provider_of(provider) for provider in providers}
        self._updated_once: set[ProviderKey] = set()
        self.rebuild_indexes()

    def rebuild_indexes(self) -> None:
        """Index the composites' members, update order and time zones. Call it after each edit of a spec."""
        self._members = {namespace: self._member_lookups(namespace) for _, namespace, _ in self._by_key}
        self._composites_above: dict[ProviderKey, list[ProviderKey]] = {}
        self._update_order = {key: rank for rank, key in enumerate(self.members_first())}
        self._zones: dict[ProviderKey, frozenset[_Zone]] = {}
        for key in self._update_order:
            self._zones[key] = self._own_zones(key)
            for member in self._members_of(key):
                self._composites_above.setdefault(member, []).append(key)
                # A composite also has the time zones of its members.
                self._zones[key] |= self._zones.get(member, frozenset())

    def _own_zones(self, key: ProviderKey) -> frozenset[_Zone]:
        schedule = self._by_key[key].schedule
        status = self._by_key[key].view.status
        own_zone = schedule.timezone if schedule is not None else stored_status(status).effective_timezone
        is_constant = schedule is not None and schedule.next_transition_s(FIRST_SECOND) is None
        return frozenset(_Zone(name, is_constant) for name in zone_names() & {own_zone})

    def __getitem__(self, key: ProviderKey) -> SimulatedProvider:
        return self._by_key[key]

    def __iter__(self) -> Iterator[ProviderKey]:
        return iter(self._by_key)

    def __len__(self) -> int:
        return len(self._by_key)

    def advance(self, key: ProviderKey, now: datetime) -> list[ProviderKey]:
        """Update a provider for `now`, and the composites that depend on it. Return the changed keys."""
        changed = []
        # The heap yields members before their composite. So a composite is updated only once, even if several
        # of its members change.
        heap = [(self._update_order[key], key)]
        queued = {key}
        while heap:
            _, current = heapq.heappop(heap)
            if self.advance_one(current, now):
                changed.append(current)
            if changed:  # a composite reads the leaves at any depth
                # Skip a composite that has never been updated. Its first update comes after all its members.
                dependents = self._updated_once.intersection(self._composites_above.get(current, ()))
                for composite in dependents - queued:
                    queued.add(composite)
                    heapq.heappush(heap, (self._update_order[composite], composite))
        return changed

    def advance_one(self, key: ProviderKey, now: datetime) -> bool:
        """Update one provider for `now`, but no composite that depends on it. Return whether it changed."""
        self._updated_once.add(key)
        _, namespace, _ = key
        provider = self._by_key[key]
        if provider.disturbed or provider.announced_at is not None:
            # The lookups cache predictions, which a script or an announced change makes stale.
            self._members[namespace] = self._member_lookups(namespace)
        members = self._members[namespace]
        has_changed = provider.advance(now, members)
        if has_changed and not provider.references:
            members.shared_cache.by_leaves.clear()
        return has_changed

    def answer_since(self, key: ProviderKey, now: datetime) -> datetime | None:
        """Return when the provider's answer last changed before `now`; None if that is unknown."""
        logic = self._by_key[key].logic
        active = self._by_key[key].status.active
        if logic is None or active is None:
            return None
        _, namespace, _ = key
        return Forecast(self._members[namespace], now, searches_past=True).find_change_time(logic, active)

    def members(self, namespace: str) -> Members:
        """Return the providers that a composite in this namespace can refer to."""
        return self._members[namespace]

    def _member_lookups(self, namespace: str) -> Members:
        def find(reference: ScheduleReference) -> SimulatedProvider | None:
            return self._by_key.get((reference.kind, namespace, reference.name))

        def seen(reference: ScheduleReference) -> Known[ProviderView]:
            found = find(reference)
            missing = Absent(live=True, why=reasons.PROVIDER_NOT_FOUND)
            return found.read_result if found is not None else missing

        def logic(reference: ScheduleReference) -> Logic | None:
            found = find(reference)
            return found.logic if found is not None and not found.outages else None

        return Members(seen, logic)

    def timezone(self, key: ProviderKey) -> str:
        """Return the time zone of a provider and its members; UTC if they have none, or several."""
        zones = self.timezones([key])
        return zones.pop() if len(zones) == 1 else "UTC"

    def timezones(self, keys: Iterable[ProviderKey]) -> set[str]:
        """Return the known time zones of these providers and their members.

        That of a schedule which never changes, such as `no-owner`, counts only if there is no other.
        """
        zones = {zone for key in keys for zone in self._zones[key]}
        return {zone.name for zone in zones if not zone.is_constant} or {zone.name for zone in zones}

    def members_first(self) -> list[ProviderKey]:
        """Return the providers so that each composite follows its members, whose answers it needs.

        The order within a reference cycle is arbitrary.
        """
        ordered: dict[ProviderKey, None] = {}
        visited: set[ProviderKey] = set()
        for root in self._by_key:
            # Depth first: a key stays on the stack until its members are in `ordered`.
            stack = [root]
            while stack:
                key = stack[-1]
                new_members = []
                if key not in visited:
                    new_members = [member for member in self._members_of(key) if member not in visited]
                    visited.add(key)
                if new_members:
                    stack += new_members
                else:
                    ordered[stack.pop()] = None
        return list(ordered)

    def at_or_below(self, roots: Iterable[ProviderKey]) -> set[ProviderKey]:
        """Return these providers and their members at any depth, also those that do not exist."""
        found = set(roots)
        pending = list(found)
        while pending:
            provider = self._by_key.get(pending.pop())
            members = set(provider.member_keys if provider is not None else ()) - found
            found |= members
            pending += members
        return found

    def _members_of(self, key: ProviderKey) -> list[ProviderKey]:
        return [member for member in self._by_key[key].member_keys if member in self._by_key]


def simulated_provider_of(provider: Provider) -> SimulatedProvider:
    """Return a SimulatedProvider for a provider, with its stored status, before its first update."""
    body = provider.body
    status = body.get("status")
    generation = (body.get("metadata") or {}).get("generation") or 1
    status_fields = status if isinstance(status, Mapping) else None
    kind = PROVIDER_KIND_BY_NAME.get(provider.kind)
    refusal = ""
    try:
        logic = kind.read(body.get("spec") or {}) if kind is not None else None
    except InvalidSpec as error:
        # The API server accepts some invalid specs, such as an unknown time zone, so do not raise. Without
        # `logic`, the stored status applies, which reports the error.
        logic = None
        refusal = str(error)
    if logic is not None and logic.query is not None:
        # A simulation sends no queries.
        logic = None
    return SimulatedProvider(
        provider=provider,
        view=ProviderView(generation=generation, status=status_fields),
        logic=logic,
        refusal=refusal,
        status=stored_status(status_fields) if logic is not None else ProviderStatus(),
        generation=generation,
    )


def answer_in(status: object) -> bool | None:
    """Return `active` of a provider's stored status; None if it is absent or has another type."""
    active = status.get("active") if isinstance(status, Mapping) else None
    return active if isinstance(active, bool) else None
