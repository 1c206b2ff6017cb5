"""The controllers' text for a refused value. It leaves the value out, which may be a secret (ADR/0085)."""

from typing import Final

from fivespot.core.errors import InvalidSpec

_MAX_FIELD_LENGTH: Final = 500


def without_value(error: InvalidSpec) -> str:
    """Return the field and the remedy, for a status, an Event or a log."""
    return f"{error.field[:_MAX_FIELD_LENGTH] or 'a value'} is refused: {error.remedy}"
