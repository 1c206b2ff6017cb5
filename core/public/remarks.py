"""One value for all that a command or the library says beside its result.

A rule returns remarks, and knows nothing of the output. Programs and tests select them by `code`, so a code
stays the same in later releases, while its words may change.
"""

from collections.abc import Iterable
from typing import Any, Final, NamedTuple

import attrs

from fivespot.core.errors import Denial, short_repr_for_message
from fivespot.core.public.arguments import require_type
from fivespot.core.public.values import TextEnum, short_repr


class ObjectKey(NamedTuple):
    """An object of the API. A part is empty if it is unknown, as in a broken document."""

    kind: str
    namespace: str = ""
    name: str = ""

    @property
    def key(self) -> str:
        """`namespace/name`, without the part that is unknown."""
        return "/".join(filter(None, (self.namespace, self.name)))

    @property
    def label(self) -> str:
        """Name for messages: `ScheduledMachine floor-2/desk-7`."""
        return " ".join(filter(None, (self.kind, self.key)))


class Level(TextEnum):
    """The severity of a remark. Levels are ordered: info, note, warning, error.

    An error is refused, or does not work. A warning needs a person: something is lost, left out or unsafe. A
    note is about something that may be meant. An info reports input, a passed check or a next step.
    """

    ERROR = "error"
    WARNING = "warning"
    NOTE = "note"
    INFO = "info"

    # By severity. The order of the texts would put a warning above an error.
    def __lt__(self, other: str) -> bool:
        return _RANK[self] > _RANK[Level(other)]

    def __gt__(self, other: str) -> bool:
        return Level(other) < self

    def __le__(self, other: str) -> bool:
        return not self > other

    def __ge__(self, other: str) -> bool:
        return not self < other


_RANK: Final = {level: rank for rank, level in enumerate(Level)}


@attrs.frozen(kw_only=True)
class Remark:
    """An error, a warning, a note or an info.

    Attributes:
        level: how bad it is.
        code: the name of its cause, such as `CalendarEnds`.
        subject: what it is about, such as `ScheduledMachine floor-2/desk-7`; empty for the whole input.
        text: the fact and its effect, without a full stop.
        remedy: what to do, often a command; empty if there is nothing to add to `text`.
        file: path as given or found; empty if the subject came from no file.
        line: the line number, from 1; 0 if unknown.
        field: path of the subject's field, such as `spec.windows[0].start`.
        value: the value of the field, None if it is missing.
        machines: `namespace/name` of each machine, if the remark is about several machines.
        about: the object that `subject` names, for rules; None if it names no single object.
        denial: the missing permission that has caused the remark, if one has.
    """

    level: Level
    code: str
    subject: str = ""
    text: str
    remedy: str = ""
    file: str = ""
    line: int = 0
    field: str = ""
    value: Any = attrs.field(default=None, hash=False)
    machines: tuple[str, ...] = ()
    about: ObjectKey | None = attrs.field(default=None, eq=False, repr=False)
    denial: Denial | None = attrs.field(default=None, eq=False, repr=False)

    __repr__ = short_repr()

    @property
    def object(self) -> str:
        """The `subject`, as `lint` calls it: kind, namespace and name."""
        return self.subject

    @property
    def words(self) -> str:
        """The text and the remedy as one sentence."""
        return "; ".join(filter(None, (self.text, self.remedy)))

    @property
    def message(self) -> str:
        """The remark without its level. The subject comes first, unless the text names it."""
        return self._line("" if self.subject in self.text else self.subject)

    def concerns(self, namespace: str | None) -> bool:
        """Whether the remark may be about this namespace; None means all namespaces.

        It is true if the subject's own namespace is unknown, as for a broken document.
        """
        require_type("namespace", namespace, str | None, "a name or None")
        return namespace is None or self.about is None or self.about.namespace in ("", namespace)

    def __str__(self) -> str:
        return self._line(self.level.value, self.subject)

    def _line(self, *heads: str) -> str:
        value = "" if omits_value(self.file, self.value) else short_repr_for_message(self.value)
        return located(self.file, self.line, *heads, self.field, value, self.words)


Finding = Remark
"""The name for a remark of `lint`."""


@attrs.frozen
class Maker:
    """Makes the remarks of one level."""

    level: Level

    def __call__(
        self,
        code: str,
        subject: str,
        text: str,
        remedy: str = "",
        machines: Iterable[str] = (),
        *,
        denial: Denial | None = None,
    ) -> Remark:
        """Return a remark of this level."""
        return Remark(
            level=self.level,
            code=code,
            subject=subject,
            text=text,
            remedy=remedy,
            machines=tuple(machines),
            denial=denial,
        )

    def on_field(self, code: str, field: str, value: Any, text: str, remedy: str = "") -> Remark:
        """Return a remark on a field. The caller that knows the object adds the subject and its place."""
        return Remark(level=self.level, code=code, field=field, value=value, text=text, remedy=remedy)


failure: Final = Maker(Level.ERROR)
warning: Final = Maker(Level.WARNING)
note: Final = Maker(Level.NOTE)
info: Final = Maker(Level.INFO)


def by_severity(remarks: Iterable[Remark]) -> list[Remark]:
    """Return each remark once, the most severe first. Those of one level keep their order."""
    return sorted(dict.fromkeys(remarks), key=lambda remark: _RANK[remark.level])


def messages_of(remarks: Iterable[Remark], level: Level) -> tuple[str, ...]:
    """Return the `message` of each remark of this level."""
    return tuple(remark.message for remark in remarks if remark.level is level)


def attach_remarks(error: Exception, remarks: Iterable[Remark]) -> None:
    """Let an error carry remarks that may explain it: for `attached_remarks`, and for a traceback."""
    added = by_severity(remarks)
    vars(error)["remarks"] = [*added, *attached_remarks(error)]
    for remark in added:
        error.add_note(str(remark))


def attached_remarks(error: BaseException) -> Iterable[Remark]:
    """Return the remarks of `attach_remarks`."""
    return getattr(error, "remarks", ())


def located(file: str, line: int, *parts: str) -> str:
    """Return `file:line` and the parts, joined by colons. Empty parts are left out, and so is line 0."""
    place = f"{file}:{line}" if line else file
    return ": ".join(part for part in (place, *parts) if part)


def omits_value(file: str, value: object) -> bool:
    """Whether the line of a remark in `file` leaves out its value."""
    # The value of an unreadable file is its path, which the line already begins with.
    return value is None or value == file
