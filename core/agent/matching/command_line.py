"""Search a text in the command line of a process: its arguments, joined by blanks.

A program has several paths: the one that started it, its executable, and links to that. A text that begins
with the program may use any of them.
"""

import re
from collections.abc import Callable, Iterable
from typing import NamedTuple

from fivespot.core.agent.matching.programs import basename, is_runtime

WORD_BYTE = rb"0-9A-Za-z\x80-\xff"
"""The bytes of a word. Letters beyond ASCII are several bytes, all above 127."""
_START_OF_ARGUMENT = rb"(?<![^ ])"
_START_OF_NAME = rb"(?<![^ /])"
_END_OF_ARGUMENT = rb"(?![^ ])"
_END_OF_WORD = rb"(?![" + WORD_BYTE + rb"])"


class CommandLine(NamedTuple):
    """The spellings of one command line.

    Attributes:
        searched: the original command line; empty if its arguments are about other programs.
        by_path: each path of the program, and the line that begins with this path.
        whole_folders: whether `/opt/cad` spares `/opt/cad-old/run`.
    """

    searched: bytes
    by_path: list[tuple[bytes, bytes]]
    whole_folders: bool = False

    def folded(self, fold: Callable[[bytes], bytes]) -> "CommandLine":
        """Return the command line with `fold` applied to each text, for example to ignore case."""
        by_path = [(fold(path), fold(line)) for path, line in self.by_path]
        return CommandLine(fold(self.searched), by_path, self.whole_folders)


NO_COMMAND_LINE = CommandLine(b"", [])


def command_line(argv: tuple[bytes, ...], paths: Iterable[bytes], *, mentions_only: bool) -> CommandLine:
    """Return the original command line, and one line for each of the executable's `paths`.

    `mentions_only` means that the arguments only mention other programs, as in `grep java`. A match then has
    to begin in the program's path.
    """
    line = b" ".join(argv)
    arguments = line[len(argv[0]) :] if argv else b""
    by_path = {path: path + arguments for path in paths}
    # Add the original command line. Its path ends at the first blank, not at the end of argv[0]: Chromium
    # and Electron put all their arguments into argv[0].
    by_path[line.partition(b" ")[0]] = line
    return CommandLine(b"" if mentions_only else line, list(by_path.items()))


def fold_case(text: bytes) -> bytes:
    """Return a text in lower case. Bytes that are not UTF-8 stay as they are."""
    if text.isascii():
        return text.lower()
    return text.decode(errors="surrogateescape").casefold().encode(errors="surrogateescape")


def _whole_arguments_pattern(text: bytes) -> re.Pattern[bytes]:
    """Return a pattern that finds `text` as whole arguments. `java` is also found in `/usr/bin/java`."""
    start = _START_OF_ARGUMENT if text.startswith(b"/") else _START_OF_NAME
    return re.compile(start + re.escape(text) + _END_OF_ARGUMENT)


def _program_path_pattern(text: bytes) -> re.Pattern[bytes]:
    """Return a pattern that finds `text` in a program's path, but not from the middle of a file name."""
    start = b"" if text.startswith(b"/") else _START_OF_NAME
    ends_in_folder_or_arguments = text.endswith(b"/") or b" " in text
    # A program's name must end at the end of a word: /usr/bin/vi is not /usr/bin/vim.
    end = b"" if ends_in_folder_or_arguments else _END_OF_WORD
    return re.compile(start + re.escape(text) + end)


class TextSearch:
    """One text, prepared to search many command lines.

    With `exact`, it matches only whole arguments. Otherwise it may occur anywhere in the original command
    line, and boundaries apply only to the search in the program's paths.
    """

    def __init__(self, text: bytes, *, exact: bool) -> None:
        self._text = text
        self._exact = exact
        self._with_boundaries = _whole_arguments_pattern(text) if exact else _program_path_pattern(text)
        self._may_name_program = b"/" in text or b" " in text

    def finds(self, line: CommandLine) -> bool:
        """Whether the text is in a command line, as it was started or with another path of the program.

        The other paths are tried only for a text with a slash or a blank, such as `/usr/bin/java -jar`.
        """
        occurs = self._text in line.searched
        if occurs and (not self._exact or self._with_boundaries.search(line.searched)):
            return True
        if not self._may_name_program:
            return False
        for path, line_with_path in line.by_path:
            if self._text in line_with_path and self._starts_in_path(
                path, line_with_path, whole_folders=line.whole_folders
            ):
                return True
        return False

    def _starts_in_path(self, path: bytes, line: bytes, *, whole_folders: bool) -> bool:
        """Whether a match of the text in `line` starts within the program's `path`, which begins `line`."""
        match = self._with_boundaries.search(line, 0, len(path) + len(self._text))
        if match is None or match.start() >= len(path):
            return False
        ends_inside_folder_name = path.find(b"/", match.end() - 1) > match.end()
        if whole_folders and ends_inside_folder_name and b"/" in self._text:
            return False
        names_only_folder = match.end() < len(path)
        # A folder such as /usr/local/ must not match k0s or another runtime: they run during every loan.
        return not (names_only_folder and is_runtime(basename(path)))
