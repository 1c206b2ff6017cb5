"""How a machine's `ownerFirst` reaches the agent: as a comment in the list of programs (ADR/0047).

An agent refuses a key that it does not know, but skips a comment. The digest of the list ignores it, too.
A controller rewrites the whole list, so a rollback leaves no such line behind.
"""

from typing import Final

_EXPLICIT: Final = "# ownerFirst: true"
_BY_DEFAULT: Final = "# ownerFirst: true by default"


def with_owner_first(text: str, *, explicit: bool) -> str:
    """Return a `reclaim.toml` with the line of a machine that puts its owner first."""
    return f"{text}{_EXPLICIT if explicit else _BY_DEFAULT}\n"


def has_owner_first(text: str) -> bool:
    """Whether this `reclaim.toml` is that of a machine that puts its owner first."""
    return not {_EXPLICIT, _BY_DEFAULT}.isdisjoint(text.split("\n"))


def has_default_owner_first(text: str) -> bool:
    """Whether it does so only because its spec lacks the field."""
    return _BY_DEFAULT in text.split("\n")
