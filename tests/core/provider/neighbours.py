"""The other providers of a namespace, for tests."""

from collections.abc import Mapping
from datetime import datetime
from typing import Any

import attrs

from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.knowledge import Absent, Known, Present
from fivespot.core.decision.observation import ProviderView
from fivespot.core.provider.answer import Logic, Shared

API = "spotschedules.5spot.finos.org/v1alpha1"
MANUAL, COMPOSITE = "ManualSpotSchedule", "CompositeSpotSchedule"


def ref(name: str, kind: str = MANUAL) -> ScheduleReference:
    return ScheduleReference(api_version=API, kind=kind, name=name)


def spec_ref(name: str, kind: str = MANUAL) -> dict[str, str]:
    return {"apiVersion": API, "kind": kind, "name": name}


def says(
    active: bool | None, ready: str | None = "True", reason: str = "X", **status: Any
) -> Known[ProviderView]:
    """Return a provider that publishes this answer for its first generation."""
    found: dict[str, Any] = {"observedGeneration": 1, **status}
    if active is not None:
        found["active"] = active
    if ready is not None:
        since = "2026-03-01T00:00:00Z"
        found["conditions"] = [
            {"type": "Ready", "status": ready, "reason": reason, "message": "m", "lastTransitionTime": since}
        ]
    return Present(ProviderView(generation=1, status=found))


def abstains(active: bool | None = True) -> Known[ProviderView]:
    """Return an expired provider."""
    return says(active, "False", "Expired")


@attrs.frozen
class Neighbours:
    """The published status of each provider, and the logic of its spec, by name."""

    known: Mapping[str, Known[ProviderView]] = attrs.field(factory=dict)
    specs: Mapping[str, Logic] = attrs.field(factory=dict)
    shared_cache: Shared = attrs.field(factory=Shared, init=False)
    leading_since: datetime | None = None

    def published_view_of(self, reference: ScheduleReference) -> Known[ProviderView]:
        return self.known.get(reference.name, Absent(live=True, why="ProviderNotFound"))

    def logic_of(self, reference: ScheduleReference) -> Logic | None:
        return self.specs.get(reference.name)
