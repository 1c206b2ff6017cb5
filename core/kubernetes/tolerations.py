"""Which toleration of a pod applies to a taint."""

from collections.abc import Iterable, Mapping
from typing import Any


def toleration_for(
    tolerations: Iterable[Mapping[str, Any]], key: str, value: str, effect: str
) -> Mapping[str, Any] | None:
    """Return the first toleration that matches a taint; else None. An empty key or effect matches any."""
    for each in tolerations:
        has_value = each.get("operator") == "Exists" or (each.get("value") or "") == value
        if has_value and (each.get("key") or key) == key and (each.get("effect") or effect) == effect:
            return each
    return None
