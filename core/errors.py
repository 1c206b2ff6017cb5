"""Errors that name the field, the refused value and the remedy.

They do not know the file, line or cluster. The caller that read the document adds them.
"""

import math
from collections.abc import Mapping
from typing import Any, NamedTuple

_MAX_EXACT_INTEGER = 2**53
"""Every JSON reader keeps integers exact up to here."""
_MAX_SHOWN_LENGTH = 120
"""Characters of a refused value in a message; a 2 MB list must not become a 2 MB message."""


MAX_FIELD_LENGTH = 500
"""Characters of a field path in a message; a key may be as long as the file."""
_MAX_NESTED_VALUES = 100_000
"""A container with more nested values than this is not shown by its repr."""


def short_repr_for_message(value: object) -> str:
    """Return the repr of `value` for a message, shortened."""
    # Cut a long value before its repr is made. With the `+ 1`, a cut value is still too long, and gets "...".
    part = value[: _MAX_SHOWN_LENGTH + 1] if isinstance(value, str | bytes | list) else value
    try:
        text = "" if is_large(part) else repr(part)
    except (RecursionError, ValueError):  # nested too deep, or an integer of thousands of digits
        text = ""
    if not text:
        return f"a {type(value).__name__} too large to show"
    return text if len(text) <= _MAX_SHOWN_LENGTH else f"{text[:_MAX_SHOWN_LENGTH]}..."


def is_large(value: object) -> bool:
    """Whether `value` has too many nested values for a repr. YAML aliases can repeat a list exponentially."""
    unvisited = [value]
    count = 0
    while unvisited and count <= _MAX_NESTED_VALUES:
        node = unvisited.pop()
        count += 1
        if isinstance(node, Mapping):
            unvisited.extend(node.values())
        elif isinstance(node, list | tuple | set | frozenset):
            unvisited.extend(node)
    return count > _MAX_NESTED_VALUES


def as_json_scalar(value: object) -> str | int | float | bool | None:
    """Return a value that validation has refused as a JSON scalar, for the JSON output of commands.

    Long texts, large integers, NaN and containers become a short text.
    """
    if value is None or isinstance(value, bool):
        return value
    if isinstance(value, int):
        return value if abs(value) <= _MAX_EXACT_INTEGER else short_repr_for_message(value)
    if isinstance(value, float):
        return value if math.isfinite(value) else short_repr_for_message(value)
    return (
        value if isinstance(value, str) and len(value) <= _MAX_SHOWN_LENGTH else short_repr_for_message(value)
    )


class Denial(NamedTuple):
    """A request that RBAC has refused. `namespace` is None for the whole cluster, `name` for a collection."""

    verb: str
    group: str
    resource: str
    namespace: str | None
    name: str | None


class FivespotError(Exception):
    """Base class of this project's errors. The message is for people."""


def denial_of(error: BaseException | None) -> Denial | None:
    """Return the `denial` of an error, or of the nearest error from which it was raised."""
    while error is not None and getattr(error, "denial", None) is None:
        error = error.__cause__
    return getattr(error, "denial", None)


class RequestFailed(FivespotError):  # noqa: N818 - a fact, as StepFailed is
    """A request to a cluster failed. `retry_after` is in seconds, if the server asks for a delay."""

    retry_after: float | None = None


class Outdated(RequestFailed):
    """The precondition of a write failed, because the object has changed."""


class InvalidSpec(FivespotError):  # noqa: N818 - the design's public name; it states a fact about the spec
    """A value in a document is invalid, so the whole document, or a whole part of it, is refused.

    Attributes:
        field: path of the field inside the refused mapping, such as `windows[0].start`; empty for the whole.
        value: the refused value.
        remedy: what to write instead, as one sentence without a full stop.
    """

    def __init__(self, field: str, value: Any, remedy: str) -> None:
        super().__init__(field, value, remedy)
        self.field = field
        self.value = value
        self.remedy = remedy

    def __str__(self) -> str:
        where = f"{self.field[:MAX_FIELD_LENGTH]}: " if self.field else ""
        return f"{where}{short_repr_for_message(self.value)} is refused: {self.remedy}"

    def __repr__(self) -> str:
        return (
            f"{type(self).__name__}({short_repr_for_message(self.field)}, "
            f"{short_repr_for_message(self.value)}, {self.remedy!r})"
        )

    def below(self, parent: str) -> "InvalidSpec":
        """Return the error with `parent` before its field (`spec` and `enabled` give `spec.enabled`)."""
        needs_dot = parent and self.field and not self.field.startswith("[")
        path = f"{parent}.{self.field}" if needs_dot else f"{parent}{self.field}"
        return InvalidSpec(path, self.value, self.remedy)
