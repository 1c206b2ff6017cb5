"""Convert `spec.killIfCommands` to the pattern lists of `reclaim.toml`, and write the text of that file."""

import zlib
from collections.abc import Iterable, Iterator, Sequence
from datetime import timedelta

import attrs

from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.patterns import ARGV_PREFIX, Pattern, read_entry, why_not_program_name
from fivespot.core.agent.config.toml_lines import quoted
from fivespot.core.public.values import TextEnum


class Destination(TextEnum):
    """Which list an entry belongs to."""

    COMMAND = "match_commands"
    ARGUMENT = "match_argv_substrings"
    PROGRAM = "programs"
    """For an entry with `except:`, `exact:` or `nocase:`."""
    NOWHERE = ""
    """The API accepts the entry, but it cannot be a pattern. `reason` says why."""


@attrs.frozen(kw_only=True)
class EntryPattern:
    """The pattern that one entry of `killIfCommands` becomes.

    Attributes:
        entry: the entry as it was written.
        reason: what the entry matches, or why it is left out. It ends a sentence that begins with the entry.
    """

    entry: str
    destination: Destination
    pattern: str
    reason: str


def entry_patterns(entries: Iterable[str]) -> tuple[EntryPattern, ...]:
    """Convert each entry of `killIfCommands` to a pattern, in order. Blanks around an entry are ignored."""
    return tuple(_entry_pattern(entry) for entry in entries)


def config_from(entries: Sequence[EntryPattern], base: AgentConfig | None = None) -> AgentConfig:
    """Return `base` (by default the agent's defaults) with the patterns of these entries."""
    return attrs.evolve(
        base or AgentConfig(),
        match_commands=_patterns_in_list(entries, Destination.COMMAND),
        match_argv_substrings=_patterns_in_list(entries, Destination.ARGUMENT),
        programs=tuple(map(read_entry, _patterns_in_list(entries, Destination.PROGRAM))),
    )


def render(config: AgentConfig, entries: Sequence[EntryPattern] = ()) -> str:
    """Return a `reclaim.toml` that parses to `config`. Its comments explain each entry's pattern."""
    lines = []
    if entries:
        lines.append(
            "# Generated from spec.killIfCommands of the ScheduledMachine. The controller reverts changes."
        )
    lines += [
        f"# Left out: {quoted(each.entry)} {each.reason}."
        for each in entries
        if each.destination is Destination.NOWHERE
    ]
    lines += _toml_list(Destination.COMMAND, config.match_commands, entries)
    lines += _toml_list(Destination.ARGUMENT, config.match_argv_substrings, entries)
    if config.programs:
        lines += _toml_list(Destination.PROGRAM, [pattern.entry for pattern in config.programs], entries)
    lines.append(f"poll_interval_ms = {config.poll_interval // timedelta(milliseconds=1)}")
    lines.append(f"scope = {quoted(config.scope.value)}")
    lines.append(f"ignore_case = {'true' if config.ignore_case else 'false'}")
    if config.request_group != AgentConfig().request_group:
        lines.append(f"request_group = {quoted(config.request_group)}")
    lines += [f"{trigger.key} = true" for trigger in config.triggers]
    return "\n".join(lines) + "\n"


def installed_file(config: AgentConfig) -> bytes:
    """Return the `reclaim.toml` of `5spot-agent install --program`.

    Its first line has a checksum of the rest, so that a later `install` does not overwrite an edited file.
    """
    body = render(config).encode(errors="surrogateescape")
    return _checksum_line(body) + body


def is_installed_file(text: bytes) -> bool:
    """Whether `install` has generated this `reclaim.toml`, and the checksum in its first line still fits."""
    _first_line, _, body = text.partition(b"\n")
    return text.startswith(_checksum_line(body))


def _checksum_line(body: bytes) -> bytes:
    checksum = zlib.crc32(body)
    return b"# Written by `5spot-agent install`, which replaces it unless it was edited (%08x).\n" % checksum


def _entry_pattern(entry: str) -> EntryPattern:
    pattern = read_entry(entry)
    if pattern.remedy_if_invalid:
        reason = f"cannot be looked for: {pattern.remedy_if_invalid}"
        return EntryPattern(entry=entry, destination=Destination.NOWHERE, pattern=pattern.text, reason=reason)
    if pattern.qualifiers:
        destination = Destination.PROGRAM
        text = pattern.entry
    else:
        destination = Destination.ARGUMENT if pattern.in_command_line else Destination.COMMAND
        text = pattern.text
    return EntryPattern(entry=entry, destination=destination, pattern=text, reason=_meaning(pattern))


def _meaning(pattern: Pattern) -> str:
    if pattern.in_command_line:
        why = why_not_program_name(pattern.text) or f"is written {ARGV_PREFIX}"
        meaning = f"{why}: looked for in the command line{', as whole arguments' if pattern.exact else ''}"
    else:
        meaning = f"matches programs of {'exactly ' if pattern.exact else ''}this name"
    if pattern.ignore_case:
        meaning += ", in upper or lower case"
    return f"{meaning}; such programs never count" if pattern.is_exception else meaning


def _patterns_in_list(entries: Sequence[EntryPattern], destination: Destination) -> tuple[str, ...]:
    return tuple(dict.fromkeys(each.pattern for each in entries if each.destination is destination))


def _toml_list(
    destination: Destination, patterns: Sequence[str], entries: Sequence[EntryPattern]
) -> Iterator[str]:
    if not patterns:
        yield f"{destination.value} = []"
        return
    yield f"{destination.value} = ["
    for pattern in patterns:
        sources = [each for each in entries if each.destination is destination and each.pattern == pattern]
        comment = "; ".join(dict.fromkeys(f"{quoted(each.entry)} {each.reason}" for each in sources))
        line = f"    {quoted(pattern)},"
        yield f"{line}  # {comment}" if comment else line
    yield "]"
