"""The controllers' text for a refused value. It leaves the value out, which may be a secret (ADR/0085)."""

from fivespot.core.errors import MAX_FIELD_LENGTH, InvalidSpec


def without_value(error: InvalidSpec) -> str:
    """Return the field and the remedy, for a status, an Event or a log."""
    return f"{error.field[:MAX_FIELD_LENGTH] or 'a value'} is refused: {error.remedy}"
