"""The result of reading an object: it is present, it is absent, or it could not be read.

*Never treat `Unknown` as `Absent`.* After a 401, a 403, a time-out or an undecodable answer, the object may
exist or not. So nothing is created, drained or deleted because of an `Unknown`.
"""

from collections.abc import Sequence
from typing import Final

import attrs

from fivespot.core.public.values import short_repr


@attrs.frozen
class Present[T]:
    """The object was read; `value` has its content."""

    value: T

    __repr__ = short_repr()


@attrs.frozen
class Absent:
    """The object does not exist.

    Attributes:
        live: whether this comes from a live read, and not from a cache, which lags. Four steps require a live
            read: to remove the finalizer, to clear references, to create again, and to skip the drain.
        why: the reason for the verdict if a provider is absent: its kind is not served, or the object is not
            found.
    """

    live: bool = False
    why: str = ""


@attrs.frozen
class Unknown:
    """The object could not be read. `reason` is the reason for a condition, and `why` a sentence for people.

    `served` is False if the API server serves no such kind. A CRD can stop serving objects that still exist.
    """

    reason: str
    why: str = ""
    served: bool = True

    __repr__ = short_repr()


CHILD_OUT_OF_REACH: Final = frozenset(
    {"KubeconfigMissing", "KubeconfigRejected", "ChildClusterUnreachable", "PermissionDenied"}
)
"""The reasons of an `Unknown` if the child cluster is out of reach. With others, a read should soon work."""

type Known[T] = Present[T] | Absent | Unknown


def value_of[T](known: Known[T] | None) -> T | None:
    """Return the value if present, else None. Use it only where absent and unknown have the same effect."""
    return known.value if isinstance(known, Present) else None


def all_of[T](reads: Sequence[Known[T]]) -> Known[tuple[T, ...]]:
    """Combine several reads: return the first Unknown if there is one, else all present values as a tuple."""
    for read in reads:
        if isinstance(read, Unknown):
            return read
    return Present(tuple(read.value for read in reads if isinstance(read, Present)))


def gone(known: object) -> bool:
    """Whether a live read has shown that the object does not exist.

    A cache may lag, so a step that cannot be undone needs this proof, and not just `Absent`.
    """
    return isinstance(known, Absent) and known.live
