"""Fields of other programs' objects. Any client may write them, so a field may have any type."""

import sys
from collections.abc import Mapping
from typing import Any


def mapping_field(of: Any, name: str) -> Mapping[str, Any]:
    """Return a field that is an object; empty if it is absent or has another type."""
    value = of.get(name) if isinstance(of, Mapping) else None
    return value if isinstance(value, Mapping) else {}


def entries(of: Any, name: str) -> list[Mapping[str, Any]]:
    """Return the objects in a field that is a list; empty if it is absent or has another type."""
    value = of.get(name) if isinstance(of, Mapping) else None
    return [entry for entry in value if isinstance(entry, Mapping)] if isinstance(value, list) else []


def text_of(of: Mapping[str, Any], name: str) -> str:
    """Return a field that is a string; empty if it is absent or has another type."""
    value = of.get(name)
    # Interning saves memory, because the objects of one machine repeat the same names.
    return sys.intern(value) if value.__class__ is str else ""


def condition_in(status: Mapping[str, Any], of_type: str) -> Mapping[str, Any]:
    """Return the condition of a type; empty without one."""
    return next((entry for entry in entries(status, "conditions") if entry.get("type") == of_type), {})


def condition_status(status: Mapping[str, Any], of_type: str) -> str:
    """Return the status of a condition; empty without it."""
    return text_of(condition_in(status, of_type), "status")
