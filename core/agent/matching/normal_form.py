"""The normal form of a process: its program, independent of the way in which it was started.

The files of a program are its executable, and the script or Windows program that this runs. The normal form
has each file by its absolute path, by its real path, and by the links of the program list that lead to it.
Other arguments get no further paths, so an editor that opens a file in a listed folder is no listed program.
"""

import posixpath
from collections.abc import Mapping, Sequence
from typing import NamedTuple, Protocol

from fivespot.core.agent.config.patterns import MAX_PATTERN_BYTES, Pattern
from fivespot.core.agent.matching import wine
from fivespot.core.agent.matching.command_line import NO_COMMAND_LINE, CommandLine
from fivespot.core.agent.matching.form import Form
from fivespot.core.agent.matching.guess import Guess
from fivespot.core.agent.matching.process import COMM_BYTES, ProcessFacts
from fivespot.core.agent.matching.programs import INTERPRETERS, Operand, basename, interpreter, only_mentions
from fivespot.core.agent.matching.r_and_julia import r_or_julia_script, script_name
from fivespot.core.agent.matching.variants import scripts_of


class PathLookups(Protocol):
    """Resolves the paths of one process. A lookup that fails or hangs returns fewer paths."""

    def paths_of(self, path: bytes, *, is_guess: bool = False) -> Sequence[bytes]:
        """Return a path as an absolute path, with its folder's links resolved, and with all links resolved.

        Return none if a relative path names no file. With `is_guess`, also if that cannot be checked.
        """

    def memory_map(self) -> bytes:
        """Return the text of /proc/PID/maps."""

    def listed_links(self, listed: "ListedPaths") -> Mapping[bytes, bytes]:
        """Return the real path of each of the `possible` paths that has another one."""

    def links_named(self, listed: "ListedPaths", name: bytes) -> Mapping[bytes, bytes]:
        """Return the real path of each link with this name in the listed `folders`."""

    def denied_folders(self, listed: "ListedPaths") -> Mapping[bytes, bytes]:
        """Return the real folder in which the lookup is denied, for each of the `wanted_files` with one."""


class ListedPaths(NamedTuple):
    """The absolute paths with which the entries of a program list begin.

    Attributes:
        possible: each text that may be a file or a folder. A blank may end a path, or be a part of it.
        folders: the folders that may be in PATH: each entry, and its `bin`.
        wanted_files: those of `possible` that may be the file of an entry, but not of an exception.
    """

    possible: frozenset[bytes]
    folders: tuple[bytes, ...]
    wanted_files: frozenset[bytes]


def listed_paths(patterns: Sequence[Pattern]) -> ListedPaths:
    """Return the paths of a program list."""
    texts = [pattern.text.encode() for pattern in patterns if pattern.text.startswith("/")]
    possible = set[bytes]()
    wanted_files = set[bytes]()
    for pattern in patterns:
        for path in leading_paths(pattern):
            possible |= {path.removesuffix(b"/"), path.rpartition(b"/")[0]}
            has_argument = b" /" in path or b" -" in path
            if not (pattern.is_exception or has_argument or path.endswith(b"/")):
                wanted_files.add(path)
    folders = tuple(text.removesuffix(b"/") + below for text in texts for below in (b"", b"/bin"))
    return ListedPaths(frozenset(possible - {b""}), folders, frozenset(wanted_files))


def leading_paths(pattern: Pattern) -> list[bytes]:
    """Return each absolute path with which an entry may begin, shortest first."""
    words = pattern.text.encode().split(b" ") if pattern.text.startswith("/") else []
    return [b" ".join(words[:count]) for count in range(1, len(words) + 1)]


def normal_form(
    facts: ProcessFacts, started: Form, listed: ListedPaths, lookups: PathLookups | None
) -> Form | None:
    """Return the names and command lines that the form as `started` lacks; None if there are none."""
    scripts = {script: _script_paths(script, facts, lookups) for script in scripts_of(facts, started.exe)}
    operands = [path for paths in scripts.values() for path in paths if path not in started.operands]
    return _nameless_form(_command_lines(facts, started, scripts, listed, lookups), operands)


def r_or_julia_form(
    facts: ProcessFacts, started: Form, listed: ListedPaths, lookups: PathLookups | None
) -> Form | None:
    """Return the part of the normal form that has the script of R or Julia; None without such a script."""
    script = r_or_julia_script(started.exe, facts.argv)
    if script is None:
        return None
    paths = _script_paths(script, facts, lookups)
    lines = _command_lines(facts, started, {script: paths}, listed, lookups)
    return _nameless_form(lines, [*paths, *map(script_name, paths)])


def _command_lines(
    facts: ProcessFacts,
    started: Form,
    paths_by_script: Mapping[Operand, Sequence[bytes]],
    listed: ListedPaths,
    lookups: PathLookups | None,
) -> list[tuple[bytes, bytes]]:
    if started.line is NO_COMMAND_LINE:
        return []
    links = lookups.listed_links(listed) if lookups and listed.possible else {}
    exe_paths = _executable_paths(facts, started.exe, listed, links, lookups) if lookups else []
    lines = [_line(path, facts.argv[1:]) for path in exe_paths]
    for script, paths in paths_by_script.items():
        spellings = [*paths, *_through_links(paths, links), *_other_spellings(script, paths, listed, lookups)]
        lines += _script_lines(facts, [started.exe, *facts.links, *exe_paths], script, spellings)
    return lines


def _nameless_form(
    lines: list[tuple[bytes, bytes]], operands: list[bytes], guess: Guess | None = None
) -> Form | None:
    if not (operands or lines):
        return None
    line = CommandLine(b"", lines, whole_folders=True)
    return Form(exe=b"", comm=b"", operands=operands, line=line, guess=guess)


def guessed_form(
    facts: ProcessFacts, started: Form, listed: ListedPaths, lookups: PathLookups | None
) -> Form | None:
    """Return the command lines of the listed files that the executable may be (`guess.py`); else None."""
    if lookups is None or not listed.wanted_files:
        return None
    lines = []
    guess = None
    for path, folder in lookups.denied_folders(listed).items():
        if started.exe.startswith(folder + b"/") and basename(path) in _executable_names(facts, started.exe):
            lines.append(_line(path, facts.argv[1:]))
            guess = Guess(folder, started.exe)
    return _nameless_form(lines, operands=[], guess=guess)


def _executable_names(facts: ProcessFacts, exe: bytes) -> set[bytes]:
    return {facts.comm, *map(basename, facts.argv[:1]), basename(exe)}


def _script_paths(script: Operand, facts: ProcessFacts, lookups: PathLookups | None) -> list[bytes]:
    paths = [posixpath.normpath(script.path.replace(b"\\", b"/"))]
    if lookups is None:
        return paths
    paths += _completed_paths(script, lookups)
    if not script.is_path:
        return paths
    unix = wine.unix_path(script.path) if facts.is_of_windows else script.path
    if unix:
        paths += lookups.paths_of(unix)
    if facts.is_of_windows and (mapped := wine.mapped_program(lookups.memory_map(), script.path)):
        paths.append(mapped)
    return list(dict.fromkeys(paths))


def _completed_paths(script: Operand, lookups: PathLookups) -> list[bytes]:
    """Return the files of a module. A package is named by its folder, and not by its `__main__.py`."""
    paths: list[bytes] = []
    for stem, ending in script.completions:
        found = lookups.paths_of(stem + ending, is_guess=True)
        paths += [path.removesuffix(ending[1:]) for path in found] if ending.startswith(b"/") else found
    return paths


def _other_spellings(
    script: Operand, paths: Sequence[bytes], listed: ListedPaths, lookups: PathLookups | None
) -> list[bytes]:
    name = basename(script.path)
    links = lookups.links_named(listed, name) if lookups and len(paths) > 1 else {}
    in_working_directory = [b"./" + name] if script.is_path and script.path == name else []
    return [name, *in_working_directory, *(link for link, target in links.items() if target in paths)]


def _executable_paths(
    facts: ProcessFacts, exe: bytes, listed: ListedPaths, links: Mapping[bytes, bytes], lookups: PathLookups
) -> list[bytes]:
    """Return the executable's other paths. One file may be many programs, so a link needs its name."""
    started_as = facts.argv[0] if facts.argv else b""
    paths: list[bytes] = []
    if started_as[:COMM_BYTES] == facts.comm and b"/" not in started_as:
        paths += _links_in_folders(started_as, exe, listed, lookups)
    elif b"/" in started_as and started_as != exe:
        found = lookups.paths_of(started_as)
        paths += found if exe in found else ()
    if links:
        names = _executable_names(facts, exe)
        paths += [path for path in _through_links([exe, *paths], links) if basename(path) in names]
    return [path for path in paths if path not in (exe, started_as)]


def _links_in_folders(name: bytes, exe: bytes, listed: ListedPaths, lookups: PathLookups) -> list[bytes]:
    """Return the links by which PATH may have led to the executable. The agent may not read that PATH."""
    found = [link for link, target in lookups.links_named(listed, name).items() if target == exe]
    # A virtual environment links to the system's Python, which services start by PATH, too.
    return [] if found and (interpreter(name) in INTERPRETERS or only_mentions(name, comm=b"")) else found


def _through_links(paths: Sequence[bytes], links: Mapping[bytes, bytes]) -> list[bytes]:
    return [
        link + path.removeprefix(target)
        for path in paths
        for link, target in links.items()
        if path == target or path.startswith(target + b"/")
    ]


def _script_lines(
    facts: ProcessFacts, exe_paths: Sequence[bytes], script: Operand, paths: Sequence[bytes]
) -> list[tuple[bytes, bytes]]:
    """Return the command line with each path of the script: alone, and after its interpreter."""
    if facts.is_of_windows:
        paths = [*paths, *(wine.windows_path(path) for path in paths if path.startswith(b"/"))]
    options = facts.argv[1 : -len(script.arguments) - 1]
    interpreters = dict.fromkeys((facts.argv[0], *exe_paths)) if facts.argv[0] != script.path else ()
    lines = []
    for path in dict.fromkeys(paths):
        lines.append(_line(path, script.arguments))
        lines += [_line(first, (*options, path, *script.arguments)) for first in interpreters]
    return lines


def _line(path: bytes, arguments: Sequence[bytes]) -> tuple[bytes, bytes]:
    """A match begins in `path`, so the end of a long command line is not needed."""
    return path, b" ".join((path, *arguments[:MAX_PATTERN_BYTES]))[: len(path) + 2 * MAX_PATTERN_BYTES]
