"""Manifests of providers, and of a machine that follows one."""

from typing import Any

from tests.support import builders

API = "spotschedules.5spot.finos.org/v1alpha1"


def provider(kind: str, name: str, spec: dict[str, Any]) -> dict[str, Any]:
    return {"apiVersion": API, "kind": kind, "metadata": {"name": name}, "spec": spec}


def composite(name: str, operator: str, *members: str) -> dict[str, Any]:
    """Return a composite. Members are `Kind/name`, or `name` for a ManualSpotSchedule."""
    places = [
        (member.rpartition("/")[0] or "ManualSpotSchedule", member.rpartition("/")[2]) for member in members
    ]
    references = [{"apiVersion": API, "kind": kind, "name": called} for kind, called in places]
    return provider("CompositeSpotSchedule", name, {operator: references})


def manual(name: str, **spec: Any) -> dict[str, Any]:
    return provider("ManualSpotSchedule", name, spec)


def nights(name: str = "nights") -> dict[str, Any]:
    window = {"days": ["mon-sun"], "start": "20:00", "end": "22:00"}
    return provider("TimeBasedSpotSchedule", name, {"windows": [window]})


def machine_on(kind: str, name: str) -> dict[str, Any]:
    return builders.scheduled_machine("desk-1", schedule={"apiVersion": API, "kind": kind, "name": name})
