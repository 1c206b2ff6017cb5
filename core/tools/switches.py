"""The switches of a machine. A manifest should leave them to the people who handle an emergency."""

from collections.abc import Mapping
from typing import Any, Final

SWITCHES: Final = {"killSwitch": False, "enabled": True}
"""The fields of a machine's spec, with their defaults."""


def idle_switches(machine: Mapping[str, Any]) -> tuple[str, ...]:
    """Return the switches that a manifest sets to their default. An export has them from the server."""
    if machine["metadata"].get("resourceVersion"):
        return ()
    return tuple(field for field, usual in SWITCHES.items() if machine["spec"].get(field) is usual)


def switch_advice(field: str) -> str:
    """Return the advice for a switch that a manifest sets to its default."""
    other = str(not SWITCHES[field]).lower()
    return f"this is the default, and each apply of it undoes a later `{field}: {other}`; remove the field"
