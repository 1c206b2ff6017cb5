"""Parse the agent's configuration, `reclaim.toml`: from the bytes of the file to `AgentConfig`."""

import enum
import functools
import re
import tomllib
from collections.abc import Callable, Mapping
from datetime import timedelta
from typing import Any, Final

import attrs

from fivespot.core.agent.config.patterns import ARGV_PREFIX, Pattern, read_entry
from fivespot.core.agent.config.toml_lines import Place, line_beyond, line_with_newer_escape, lines
from fivespot.core.errors import InvalidSpec
from fivespot.core.protocol.features import TRIGGERS, Trigger, events_of

DEFAULT_PATH: Final = "/etc/5spot/reclaim.toml"

MAX_PATTERNS: Final = 100
MAX_BYTES: Final = 2**20
"""A larger file is refused; 100 patterns of 256 bytes are a fortieth of that."""
MAX_UNQUOTED: Final = 2000
"""Characters outside strings, comments and blanks. All keys with 100 patterns need less than 400.

tomllib takes a kilobyte for each table, and memory by the square of a dotted key's length.
"""
MAX_INTERVAL: Final = timedelta(hours=1)

_ERROR_POSITION = re.compile(r" \(at (?:line (\d+), column \d+|end of document)\)$")


class InvalidConfig(InvalidSpec):
    """The whole configuration file is refused.

    Attributes:
        line: the wrong line, from 1; 0 if the error is not in a single line.
        field, value, remedy: as in InvalidSpec; the field is empty if the text is not TOML.
    """

    def __init__(self, line: int, field: str, value: Any, remedy: str) -> None:
        super().__init__(field, value, remedy)
        self.line = line
        self.args = (line, field, value, remedy)

    def __str__(self) -> str:
        return f"line {self.line}: {super().__str__()}" if self.line else super().__str__()

    def below(self, parent: str) -> "InvalidConfig":
        """Return the same error with `parent` in front of its field."""
        return InvalidConfig(self.line, super().below(parent).field, self.value, self.remedy)


class Scope(enum.StrEnum):
    """Which processes count."""

    HOST = "host"
    """All but the processes of pods, since these do not show that the owner needs the machine."""
    ALL = "all"
    """Processes of pods too."""


@attrs.frozen(kw_only=True)
class AgentConfig:
    """What the agent looks for, and how.

    Attributes:
        match_commands: names of programs; each is compared with all that names the program of a process.
        match_argv_substrings: texts to search in the command line.
        programs: patterns of any form, as in `spec.killIfCommands`.
        poll_interval: how often /proc is read if the kernel does not report new programs.
        ignore_case: whether all patterns count as `nocase:`.
        request_group: name or number of the group that may run `5spot-agent request`.
        triggers: the events that request the machine back, too.
    """

    match_commands: tuple[str, ...] = ()
    match_argv_substrings: tuple[str, ...] = ()
    programs: tuple[Pattern, ...] = ()
    poll_interval: timedelta = timedelta(milliseconds=250)
    scope: Scope = Scope.HOST
    ignore_case: bool = False
    request_group: str = "fivespot"
    triggers: tuple[Trigger, ...] = ()

    @property
    def patterns(self) -> tuple[Pattern, ...]:
        """The patterns of the two `match_` lists and of `programs`, with `ignore_case` applied."""
        patterns = (
            *map(Pattern, self.match_commands),
            *(Pattern(text, in_command_line=True) for text in self.match_argv_substrings),
            *self.programs,
        )
        if not self.ignore_case:
            return patterns
        return tuple(attrs.evolve(pattern, ignore_case=True) for pattern in patterns)

    @property
    def wanted_entries(self) -> tuple[Pattern, ...]:
        """The patterns that request the machine back, each once, and without `ignore_case` applied."""
        as_written = attrs.evolve(self, ignore_case=False).patterns
        return tuple(dict.fromkeys(it for it in as_written if not it.is_exception))

    def with_only(self, pattern: Pattern) -> "AgentConfig":
        """Return this configuration with one pattern in place of all that are no exceptions."""
        programs = (pattern, *(it for it in self.programs if it.is_exception))
        return attrs.evolve(self, match_commands=(), match_argv_substrings=(), programs=programs)

    @property
    def wanted_pattern_texts(self) -> tuple[str, ...]:
        """The texts of the patterns that request the machine back."""
        return tuple(dict.fromkeys(it.text for it in self.patterns if not it.is_exception))

    @property
    def exceptions(self) -> tuple[str, ...]:
        """The texts of the `except:` patterns. A process that matches one never requests the host back."""
        return tuple(dict.fromkeys(it.text for it in self.programs if it.is_exception))

    @functools.cached_property
    def request_cause_texts(self) -> tuple[str, ...]:
        """The programs and triggers that request the machine back, as texts for a person."""
        return (*self.wanted_pattern_texts, *events_of(self.triggers))

    @property
    def has_program_or_trigger(self) -> bool:
        """Whether the configuration has any program or trigger that requests the machine back."""
        return bool(self.request_cause_texts)


def parse(data: bytes) -> AgentConfig:
    """Parse a `reclaim.toml`, and drop repeated patterns. Raise InvalidConfig if anything is invalid."""
    text = _decode(data)
    file = _File(_parse_toml(text), lines(text))
    file.refuse_unknown_keys()
    file.refuse_too_many()
    commands = file.patterns("match_commands")
    substrings = file.patterns("match_argv_substrings")
    programs = file.patterns("programs")
    # `match_commands` can hold only plain names, so its entries with a prefix move to `programs`.
    # An entry has no prefix, such as `exact:`, if it equals the pattern that is made of its text alone.
    plain_commands = [pattern for pattern in commands if pattern == Pattern(pattern.text)]
    with_prefix = [pattern for pattern in commands if pattern != Pattern(pattern.text)]
    moved = [pattern for pattern in with_prefix if pattern not in programs]
    return AgentConfig(
        match_commands=tuple(pattern.text for pattern in plain_commands),
        match_argv_substrings=tuple(pattern.text for pattern in substrings),
        programs=(*moved, *programs),
        poll_interval=file.interval("poll_interval_ms"),
        scope=file.scope("scope"),
        ignore_case=file.flag("ignore_case"),
        request_group=file.group("request_group"),
        triggers=tuple(trigger for trigger in TRIGGERS if file.flag(trigger.key)),
    )


def _decode(data: bytes) -> str:
    """Accept a byte order mark and Windows line ends."""
    if len(data) > MAX_BYTES:
        raise InvalidConfig(0, "", f"a file of {len(data)} bytes", f"write at most {MAX_BYTES}")
    try:
        return data.decode("utf-8-sig").replace("\r\n", "\n")
    except UnicodeDecodeError as error:
        read = error.object  # without the byte order mark
        line = read.count(b"\n", 0, error.start) + 1
        raise InvalidConfig(line, "", read[error.start : error.end], "save the file as UTF-8") from None


def _parse_toml(text: str) -> dict[str, Any]:
    if line := line_beyond(text, MAX_UNQUOTED):
        remedy = (
            f"write at most {MAX_UNQUOTED} characters outside quotes and comments, "
            f"and at most {MAX_PATTERNS} patterns, each in quotes"
        )
        raise InvalidConfig(line, "", _text_of_line(text, line), remedy)
    try:
        document = tomllib.loads(text)
    except RecursionError:
        raise InvalidConfig(0, "", "a list in a list in a list ...", "write flat lists of strings") from None
    except ValueError as error:
        raise _not_toml(text, _line_of_error(str(error), text), _ERROR_POSITION.sub("", str(error))) from None
    if line := line_with_newer_escape(text):
        raise _not_toml(text, line, "unescaped '\\' in a string")
    return document


def _not_toml(text: str, line: int, message: str) -> InvalidConfig:
    wrong_text = _text_of_line(text, line) if line else "the file"
    return InvalidConfig(line, "", wrong_text, f"it is not TOML: {message[:1].lower()}{message[1:]}")


def _text_of_line(text: str, line: int) -> str:
    return text.split("\n")[line - 1].strip()


def _line_of_error(message: str, text: str) -> int:
    """Return the line of `text` that an error message of tomllib names; 0 if it names none."""
    position = _ERROR_POSITION.search(message)
    if position is None:
        return 0
    last_line = text.rstrip("\n").count("\n") + 1
    named_line = position.group(1)  # None if the message says "at end of document"
    return int(named_line or last_line)


@attrs.frozen
class _File:
    """A parsed document, and the lines of its parts."""

    document: Mapping[str, Any]
    places: Mapping[Place, int]

    def invalid_value_error(
        self, key: str, value: object, remedy: str, *, entry: int | None = None
    ) -> InvalidConfig:
        """`entry` is the index of `value`, if `key` has a list."""
        line = self.places.get((key, entry), self.places.get((key, None), 0))
        return InvalidConfig(line, key if entry is None else f"{key}[{entry}]", value, remedy)

    def refuse_unknown_keys(self) -> None:
        for key, value in self.document.items():
            if key not in KEYS:
                raise self.invalid_value_error(
                    key, value, f"there is no such key; there are {', '.join(KEYS)}"
                )

    def patterns(self, key: str) -> tuple[Pattern, ...]:
        entries = self.document.get(key, [])
        if not isinstance(entries, list):
            raise self.invalid_value_error(key, entries, 'write a list of strings, such as ["java"]')
        patterns = []
        for index, entry in enumerate(entries):
            if not isinstance(entry, str):
                raise self.invalid_value_error(key, entry, "write a string in quotes", entry=index)
            pattern = _ENTRY_PARSERS[key](entry)
            if pattern.remedy_if_invalid:
                raise self.invalid_value_error(key, entry, pattern.remedy_if_invalid, entry=index)
            patterns.append(pattern)
        return tuple(dict.fromkeys(patterns))

    def refuse_too_many(self) -> None:
        lists = [key for key in _ENTRY_PARSERS if isinstance(self.document.get(key), list)]
        entries = [(key, index) for key in lists for index in range(len(self.document[key]))]
        if len(entries) > MAX_PATTERNS:
            key, entry = entries[MAX_PATTERNS]
            remedy = f"write at most {MAX_PATTERNS} in all lists together"
            raise self.invalid_value_error(key, f"{len(entries)} patterns", remedy, entry=entry)

    def interval(self, key: str) -> timedelta:
        value = self.document.get(key)
        if value is None:
            return AgentConfig().poll_interval
        if type(value) is not int or not 0 < value <= MAX_INTERVAL // timedelta(milliseconds=1):
            raise self.invalid_value_error(
                key, value, "write a whole number of milliseconds from 1 to 3600000"
            )
        return timedelta(milliseconds=value)

    def scope(self, key: str) -> Scope:
        value = self.document.get(key, Scope.HOST)
        if not isinstance(value, str) or value not in list(Scope):
            raise self.invalid_value_error(key, value, 'write "host" (all but pods) or "all"')
        return Scope(value)

    def group(self, key: str) -> str:
        value = self.document.get(key, AgentConfig().request_group)
        if type(value) not in (str, int) or not re.fullmatch(r"\w[\w .@$-]{0,255}", str(value)):
            raise self.invalid_value_error(
                key, value, 'write the name or the number of a group, such as "users"'
            )
        return str(value)

    def flag(self, key: str) -> bool:
        value = self.document.get(key, False)
        if not isinstance(value, bool):
            raise self.invalid_value_error(key, value, "write true or false, without quotes")
        return value


def _parse_command_entry(text: str) -> Pattern:
    """Parse an entry of `match_commands`. Without a prefix, it is always the name of a program.

    A prefix such as `exact:` has the same meaning as in `killIfCommands`. If it were read as part of the
    name, `exact:code` would never match.
    """
    pattern = read_entry(text)
    has_prefix = bool(pattern.qualifiers) or text.lstrip().startswith(ARGV_PREFIX)
    return pattern if has_prefix else Pattern(pattern.text)


_ENTRY_PARSERS: Final[Mapping[str, Callable[[str], Pattern]]] = {
    "match_commands": _parse_command_entry,
    "match_argv_substrings": lambda text: Pattern(text, in_command_line=True),
    "programs": read_entry,
}
KEYS = (
    *_ENTRY_PARSERS,
    "poll_interval_ms",
    "scope",
    "ignore_case",
    "request_group",
    *(it.key for it in TRIGGERS),
)
