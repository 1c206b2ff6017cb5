"""The entries of a script, as a program writes them, and their types for mypy."""

from collections.abc import Hashable, Iterable, Mapping, Sequence
from datetime import date, timedelta
from typing import TYPE_CHECKING, ClassVar, Final, Literal, NotRequired, Protocol, TypedDict

from fivespot.core.library.simulation.script.events import ScriptEvent

type _Time = str | date | timedelta
type _Names = str | Sequence[str]
_End = TypedDict("_End", {"for": str | timedelta, "until": _Time}, total=False)


class _Reclaim(TypedDict):
    at: _Time
    reclaim: _Names
    reason: NotRequired[str]


class _Release(TypedDict):
    at: _Time
    release: _Names


class _Edit(TypedDict):
    at: _Time
    edit: _Names
    spec: Mapping[str, object]


class _Unreadable(_End):
    at: _Time
    unreadable: _Names


class _Answer(TypedDict):
    at: _Time
    answer: _Names
    active: bool


class _Present(_End):
    at: _Time
    present: _Names


type ScriptEntry = _Reclaim | _Release | _Edit | _Unreadable | _Answer | _Present
"""One entry of a script, such as `{"at": "tuesday 22:00", "reclaim": "desk-7"}`."""

ENTRY_OF_VERB: Final[Mapping[str, type]] = {
    "reclaim": _Reclaim,
    "release": _Release,
    "edit": _Edit,
    "unreadable": _Unreadable,
    "answer": _Answer,
    "present": _Present,
}
type Field = Literal[
    "at", "reclaim", "release", "edit", "unreadable", "answer", "present", "reason", "spec", "active", "for",
    "until",
]  # fmt: skip

if TYPE_CHECKING:
    # `Iterable[ScriptEntry]` would refuse right programs that pass a `list[dict[str, str]]` or a
    # `list[object]`, and a union with these types would accept any key. So the protocols have two jobs:
    #
    # * `_...Literal` tell mypy which type to infer for a literal in the call. Its keys must be a `Field`.
    # * `_Any...` accept a value that has a type already. They name no type of keys or items, so mypy infers
    #   nothing from them.
    #
    # mypy drops a member of a union that is a subtype of another. So no `_...Literal` may have `__iter__` or
    # `items`, or be hashable.

    class _DictLiteral(Protocol):
        __hash__: ClassVar[None]  # type: ignore[assignment]

        def keys(self) -> Iterable[Field]: ...

    class _AnyMapping(Protocol):
        def items(self) -> object: ...

    type _Item = _DictLiteral | _AnyMapping | Hashable  # the type `object` is hashable

    class _ListLiteral(Protocol):
        def pop(self) -> _Item: ...

        # Without this, mypy 2.5 infers the items' type from a variable in the list, and checks no key.
        def append(self, item: _Item, /) -> None: ...

    class _GeneratorLiteral(Protocol):
        def __next__(self) -> _Item: ...

    class _AnyIterable(Protocol):
        def __iter__(self) -> object: ...

    type ScriptArgument = (
        _ListLiteral | _GeneratorLiteral | tuple[_Item, ...] | _DictLiteral | ScriptEvent | _AnyIterable
    )
else:
    ScriptArgument = Iterable[ScriptEntry | ScriptEvent]
