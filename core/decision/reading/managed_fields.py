"""Read `metadata.managedFields`: the fields that each manager has written, and its time.

An entry has the time of its manager's last change, in whole seconds. So a field has had its value at least
since that time. The removal of a field leaves no time.
"""

from collections.abc import Mapping
from datetime import datetime
from typing import Any

from fivespot.core import names
from fivespot.core.decision.reading.fields import entries, mapping_field, text_of
from fivespot.core.times.instant import instant_or_none

_REQUEST = (f"f:{names.RECLAIM_REQUESTED}", f"f:{names.RECLAIM_REQUESTED_AT}")


def edits(metadata: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    """Return the entries of `managedFields` that users wrote: not the controller's, nor a subresource's."""
    return [
        entry
        for entry in entries(metadata, "managedFields")
        if not entry.get("subresource") and entry.get("manager") != names.FIELD_MANAGER
    ]


def edited_at(metadata: Mapping[str, Any]) -> datetime | None:
    """Return when a user last wrote a ScheduledMachine; None if unknown."""
    return _latest_time(edits(metadata))


def status_writes(metadata: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    """Return the entries of `managedFields` for the status, with only their times."""
    return [
        {"subresource": "status", "time": entry.get("time")}
        for entry in entries(metadata, "managedFields")
        if entry.get("subresource") == "status"
    ]


def status_stored_at(metadata: Mapping[str, Any]) -> datetime | None:
    """Return when an object's status was last written; None if unknown."""
    return _latest_time(status_writes(metadata))


def has_request(metadata: Mapping[str, Any]) -> bool:
    """Whether an object has the annotation of a reclaim request."""
    return text_of(mapping_field(metadata, "annotations"), names.RECLAIM_REQUESTED) == "true"


def requested_at(metadata: Mapping[str, Any]) -> datetime | None:
    """Return when the reclaim request of a Node was stored; None without one, or if unknown.

    This is the time of the `managedFields` entry that owns the request. A heartbeat would update the same
    entry, but the agent writes no heartbeat while its Node has a request.
    """
    if not has_request(metadata):
        return None
    return _latest_time([entry for entry in entries(metadata, "managedFields") if _manages_request(entry)])


def bypassed_scheduler(metadata: Mapping[str, Any]) -> bool:
    """Whether the creator of a pod has chosen its Node, and not the scheduler.

    Only then does an entry of `managedFields` own `spec.nodeName`: the scheduler's binding adds no entry.
    """
    specs = (
        mapping_field(mapping_field(entry, "fieldsV1"), "f:spec")
        for entry in entries(metadata, "managedFields")
    )
    return any("f:nodeName" in spec for spec in specs)


def _manages_request(entry: Mapping[str, Any]) -> bool:
    annotations = mapping_field(
        mapping_field(mapping_field(entry, "fieldsV1"), "f:metadata"), "f:annotations"
    )
    return any(key in annotations for key in _REQUEST)


def _latest_time(managed_fields: list[Mapping[str, Any]]) -> datetime | None:
    times = [instant_or_none(entry.get("time")) for entry in managed_fields]
    return max(filter(None, times), default=None)
