"""The switches of a machine, `killSwitch` and `enabled`.

A manifest should not set them, so that its apply does not undo what a person sets in an emergency.
"""

from collections.abc import Mapping
from typing import Any, Final

from fivespot.core.public.remarks import Remark, note

SWITCHES: Final = {"killSwitch": False, "enabled": True}
"""The fields of a machine's spec, with their defaults."""


def switches_set_to_default(machine: Mapping[str, Any]) -> tuple[str, ...]:
    """Return which switches a manifest explicitly sets to their default.

    An export from a cluster gives none, because there the API server has added the defaults.
    """
    if machine["metadata"].get("resourceVersion"):
        return ()
    return tuple(field for field, usual in SWITCHES.items() if machine["spec"].get(field) is usual)


def switch_advice(field: str) -> Remark:
    """Return the note on a switch that a manifest sets to its default."""
    other = str(not SWITCHES[field]).lower()
    text = f"this is the default, and each apply of it undoes a later `{field}: {other}`"
    return note.on_field("SwitchSetToDefault", f"spec.{field}", SWITCHES[field], text, "remove the field")
