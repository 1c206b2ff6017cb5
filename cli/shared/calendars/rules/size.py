"""The size of a schedule for `kubectl apply`, which copies the whole object into one of its annotations."""

from collections.abc import Mapping
from typing import Any, Final

from fivespot.cli.shared.fleets.rules.apply_patch import with_last_applied
from fivespot.core.api.manifest import MAX_ANNOTATION_BYTES, annotation_bytes
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import CALENDAR_DAYS

_LONGEST_NAMESPACE: Final = "n" * 63
"""kubectl adds the namespace of its context to a manifest without one."""


def applied_bytes(manifest: Mapping[str, Any]) -> int:
    """Return the size of all annotations after a client-side apply, in any namespace that it may go to."""
    placed = {**manifest, "metadata": {"namespace": _LONGEST_NAMESPACE, **manifest["metadata"]}}
    return annotation_bytes(with_last_applied(placed)["metadata"]["annotations"])


def require_applicable(manifest: Mapping[str, Any]) -> None:
    """Raise InvalidSpec if the API server would refuse `kubectl apply` of a generated schedule."""
    size = applied_bytes(manifest)
    if size > MAX_ANNOTATION_BYTES:
        remedy = (
            f"these days need {size:,} bytes, and `kubectl apply` takes {MAX_ANNOTATION_BYTES:,}; "
            "name fewer days with --years"
        )
        raise InvalidSpec("years", manifest["metadata"]["annotations"][CALENDAR_DAYS], remedy)
