"""One finding for the machines with the same trouble, with a fix for all of them."""

from collections.abc import Callable, Sequence
from typing import Final

from fivespot.core.text import counted, listed
from fivespot.core.tools.remarks import MachineMessage, Statement, grouped, meaning_of, statements

_MOST: Final = 10
"""Findings for one reason."""
_NAMED: Final = 20
"""Machines that a command names."""


def findings_of(remarks: Sequence[MachineMessage], reason: str) -> list[Statement]:
    """Return the statements about one reason. Of too many, the smallest ones share one without fields."""
    found = statements(remarks, reason)
    if len(found) <= _MOST:
        return found
    found.sort(key=lambda each: -len(each.remarks))
    rest = [remark for each in found[_MOST - 1 :] for remark in each.remarks]
    return [*found[: _MOST - 1], Statement(meaning_of(reason), rest)]


def sentence(statement: Statement, *, glue: str = ": ", example: bool = True) -> str:
    """Return a statement with the names of some of its machines. `glue` is between a name and its message."""
    first, *others = statement.remarks
    if statement.is_quote:
        also = f" (also {listed([each.machine for each in others])})" if others else ""
        return f"{first.machine}{glue}{first.message}{also}"
    text = f"{counted(len(statement.remarks), 'machine')} ({listed(statement.machines)}): {statement.text}"
    if any(each.summary != statement.text for each in statement.remarks):
        return f"{text}; their causes differ"
    return f"{text}. For example, {first.machine}{glue}{first.message}" if example else text


def for_each(machines: Sequence[str], command: Callable[..., str]) -> str:
    """Return commands that cover all machines. `command` gets a namespace, then the names in it."""
    namespaces = grouped((key.split("/") for key in machines), lambda key: key[0])
    if len(machines) > _NAMED:
        namespace = next(iter(namespaces)) if len(namespaces) == 1 else "NAMESPACE"
        return f"{command(namespace, 'NAME')}; repeat it for each of `machines` in -o json"
    return "; ".join(
        command(namespace, *(name for _, name in keys)) for namespace, keys in namespaces.items()
    )
