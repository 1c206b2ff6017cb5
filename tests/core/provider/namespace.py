"""Providers whose statuses a test publishes one by one, and independent truth tables for composites."""

from datetime import UTC, datetime, timedelta
from typing import Any

import attrs

from fivespot.core.api.codec import encode
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.decision.knowledge import Known, Present
from fivespot.core.decision.observation import ProviderView
from fivespot.core.decision.want.verdict import Verdict, verdict_of
from fivespot.core.provider.answer import Logic
from fivespot.core.provider.composite import read_composite
from fivespot.core.provider.publish import Publication, compute_publication
from fivespot.core.times.instant import format_instant
from tests.core.provider.neighbours import COMPOSITE, Neighbours, ref, says, spec_ref

NOW = datetime(2026, 3, 2, 12, tzinfo=UTC)
HOUR, SECOND = timedelta(hours=1), timedelta(seconds=1)
LOCK = "LockSpotSchedule"


@attrs.define
class Namespace:
    """Providers that publish at `now`, members first."""

    now: datetime = NOW
    known: dict[str, Known[ProviderView]] = attrs.field(factory=dict)
    specs: dict[str, Logic] = attrs.field(factory=dict)
    kinds: dict[str, str] = attrs.field(factory=dict)
    statuses: dict[str, ProviderStatus] = attrs.field(factory=dict)
    leading_since: datetime | None = None

    def leaf(
        self, name: str, active: bool, due: datetime | None = None, kind: str = LOCK, **status: Any
    ) -> None:
        self.kinds[name] = kind
        self.known[name] = says(
            active, **status, **({"nextTransitionTime": format_instant(due)} if due else {})
        )

    def composite(self, name: str, operator: str, *members: str) -> Publication:
        self.kinds[name] = COMPOSITE
        self.specs[name] = read_composite({operator: [spec_ref(each, self.kinds[each]) for each in members]})
        return self.publish(name)

    def publish(self, name: str) -> Publication:
        stored = self.statuses.get(name, ProviderStatus())
        members = Neighbours(self.known, self.specs, self.leading_since)
        made = compute_publication(self.specs[name], members, 1, stored, self.now)
        self.statuses[name] = made.status
        self.known[name] = Present(ProviderView(generation=1, status=encode(made.status)))
        return made

    def verdict(self, name: str) -> Verdict:
        return verdict_of(self.known[name], ref(name, COMPOSITE))

    def begins_loans(self, name: str) -> bool:
        verdict = self.verdict(name)
        return verdict.active is True and verdict.overdue_members.unconfirmed_since is None


Value = bool | str | None
ABSTAINS = "abstains"


def combine(operator: str, values: list[Value]) -> Value:
    if operator == "firstOf":
        return next((each for each in values if each != ABSTAINS), ABSTAINS)
    levels = [{False: 0, True: 2}.get(each, 1) for each in values]
    level = {"allOf": min(levels), "anyOf": max(levels), "not": 2 - levels[0]}[operator]
    return (False, None, True)[level]
