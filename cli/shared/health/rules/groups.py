"""Merge the machines with the same trouble into one check result, with one fix for all of them."""

from collections.abc import Callable, Sequence
from typing import Final

from fivespot.core.library.statements import MachineMessage, Statement, grouped, meaning_of, statements
from fivespot.core.texts.phrases import count_with_noun, join_first_names

_MAX_RESULTS: Final = 10
"""The most check results for one reason."""
_MAX_NAMES: Final = 20
"""The most machines that a suggested command names."""


def limited_statements(remarks: Sequence[MachineMessage], reason: str) -> list[Statement]:
    """Group the machines' messages about one reason into at most `_MAX_RESULTS` statements.

    If there would be more, the smallest groups share one statement that has only the general meaning of the
    reason.
    """
    found = statements(remarks, reason)
    if len(found) <= _MAX_RESULTS:
        return found
    found.sort(key=lambda each: -len(each.messages))
    rest = [own for each in found[_MAX_RESULTS - 1 :] for own in each.messages]
    return [*found[: _MAX_RESULTS - 1], Statement(meaning_of(reason), rest)]


def sentence(statement: Statement, *, glue: str = ": ") -> str:
    """Return the message of a check result for machines with the same trouble, with some of their names.

    If all machines have the same message, it is quoted once. Otherwise the result has their count and a
    summary, and the first machine's message unless the machines' causes differ. `glue` is the text
    between a machine's name and its message.
    """
    first, *others = statement.messages
    if statement.is_quote:
        also = f" (also {join_first_names([each.machine for each in others])})" if others else ""
        return f"{first.machine}{glue}{first.message}{also}"
    text = (
        f"{count_with_noun(len(statement.messages), 'machine')} ({join_first_names(statement.machines)}): "
        f"{statement.text}"
    )
    causes_differ = any(each.summary != statement.text for each in statement.messages)
    if causes_differ:
        return f"{text}; their causes differ"
    return f"{text}. For example, {first.machine}{glue}{first.message}"


def commands_per_namespace(machines: Sequence[str], command: Callable[..., str]) -> str:
    """Return the text of the commands that cover all these machines, one command for each namespace.

    `command` is called with a namespace, then the names in it. For more than `_MAX_NAMES` machines, the
    result is one command with a placeholder.
    """
    namespaces = grouped((key.split("/") for key in machines), lambda key: key[0])
    if len(machines) > _MAX_NAMES:
        namespace = next(iter(namespaces)) if len(namespaces) == 1 else "NAMESPACE"
        return f"{command(namespace, 'NAME')}; repeat it for each of `machines` in -o json"
    return "; ".join(
        command(namespace, *(name for _, name in keys)) for namespace, keys in namespaces.items()
    )
