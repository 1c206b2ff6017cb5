"""`5spot init --rejoin`: when a machine is lent again after a reclaim."""

from collections.abc import Mapping
from typing import Any, Final

from fivespot.core.api.duration import REMEDY, Duration
from fivespot.core.api.machine_spec import Rejoin
from fivespot.core.errors import InvalidSpec
from fivespot.core.tools.inventory.pattern import with_value

_NEXT_WINDOW: Final = "next-window"
_FIELDS: Final = ("rejoin", "rejoinAfter")


def rejoin_field(text: str) -> dict[str, str]:
    """Return the field of `spec.reclaim` for `next-window` or a duration. Raise InvalidSpec otherwise."""
    if text in (_NEXT_WINDOW, Rejoin.NEXT_WINDOW.value):
        return {"rejoin": Rejoin.NEXT_WINDOW.value}
    try:
        return {"rejoinAfter": Duration.parse(text).text}
    except InvalidSpec as error:
        raise InvalidSpec("", text, f"write {_NEXT_WINDOW}; for a duration, {REMEDY}") from error


def with_rejoin(machine: Mapping[str, Any], field: Mapping[str, str]) -> dict[str, Any]:
    """Return a manifest with this field instead of its own: the two exclude each other."""
    others = {key: value for key, value in _reclaim(machine).items() if key not in _FIELDS}
    return with_value(machine, "spec.reclaim", {**others, **field})


def rejoin_notes(machine: Mapping[str, Any]) -> list[str]:
    """Return a note if only a person ends the hold of this machine."""
    if any(_reclaim(machine).get(key) for key in _FIELDS):
        return []
    return [
        f"a reclaimed machine stays out until `5spot reclaim release`, unless you add --rejoin {_NEXT_WINDOW}"
    ]


def _reclaim(machine: Mapping[str, Any]) -> Mapping[str, Any]:
    return machine["spec"].get("reclaim") or {}
