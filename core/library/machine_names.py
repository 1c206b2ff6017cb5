"""Which machine a name means: `NAMESPACE/NAME`, or `NAME` in any namespace."""

import difflib
from collections.abc import Iterable, Sequence
from typing import Final, Protocol

from fivespot.core.errors import FivespotError
from fivespot.core.texts.phrases import join_first_names

_MAX_NAMES: Final = 10


class Named(Protocol):
    """A machine, or a result about one."""

    @property
    def name(self) -> str:
        """`metadata.name`."""

    @property
    def key(self) -> str:
        """`namespace/name`."""


class UnknownMachine(FivespotError):  # noqa: N818 - a fact about the name
    """A name matches no machine, or machines in several namespaces. `remedy` is the end of the message."""

    def __init__(self, problem: str, remedy: str = "") -> None:
        super().__init__(problem + remedy)
        self.remedy = remedy


def matching[T: Named](machines: Iterable[T], name: str) -> tuple[T, ...]:
    """Return the machines with this name; there may be none."""
    return tuple(each for each in machines if name in (each.key, each.name))


def at_least_one[T: Named](machines: Sequence[T], name: str) -> tuple[T, ...]:
    """Return the machines with this name. Without any, raise UnknownMachine, which suggests a known name."""
    found = matching(machines, name)
    if not found:
        raise UnknownMachine(f"{name!r}: ", advice_for_unknown(machines, name))
    return found


def exactly_one[T: Named](machines: Sequence[T], name: str) -> T:
    """Return the machine with this name. Raise UnknownMachine if there is none, or several."""
    found = at_least_one(machines, name)
    if len(found) > 1:
        keys = join_first_names(sorted(each.key for each in found), _MAX_NAMES)
        raise UnknownMachine(f"{name!r} is in several namespaces; ", f"say which: {keys}")
    return found[0]


def advice_for_unknown(machines: Iterable[Named], name: str) -> str:
    """Return the closest known name, or a list of the known names, as the end of a message."""
    known = sorted({each.key for each in machines})
    near = difflib.get_close_matches(name, [*known, *(key.partition("/")[2] for key in known)], n=1)
    if near:
        return f"no machine is called so; did you mean {near[0]}?"
    return f"no machine is called so; there are {join_first_names(known, _MAX_NAMES) or 'none'}"
