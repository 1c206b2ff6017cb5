"""Decide whether a process matches a configured pattern. Pure, on bytes: process names may not be text.

A command pattern is compared with everything that *names the program*: the executable, `comm`, and the
operand of an interpreter. It is not searched in other arguments: `grep java` and `vim java.txt` are not java.
An argv pattern is searched in the command line, but not in arguments that are about other programs.
"""

import enum
import re
from collections.abc import Callable, Iterator, Sequence

import attrs

from fivespot.core.agent.config.file import AgentConfig, Scope
from fivespot.core.agent.config.patterns import Pattern
from fivespot.core.agent.matching.command_line import WORD_BYTE, TextSearch, command_line
from fivespot.core.agent.matching.ownership import is_borrowers, is_system_job
from fivespot.core.agent.matching.process import Exclusion, Itself, ProcessFacts, excluded_by_nature, is_agent
from fivespot.core.agent.matching.programs import (
    INTERPRETERS,
    bare,
    basename,
    interpreter,
    is_shell,
    only_mentions,
    started,
    undeleted,
)
from fivespot.core.text import one_line

COMM_BYTES = 15
"""Bytes of a program's name that the kernel keeps (TASK_COMM_LEN, without the NUL)."""

_MAX_NESTING = 4
"""Interpreters that start each other, such as `env sh`. Real ones have fewer, and the loop must end."""


class Field(enum.StrEnum):
    """The part of a process that a pattern matched."""

    EXE = "exe"
    COMM = "comm"
    OPERAND = "operand"
    EXE_WORD = "exe-word"
    OPERAND_WORD = "operand-word"
    ARGV = "argv"


@attrs.frozen
class Hit:
    """The process matches `pattern`, which has no prefixes, in `field`.

    `executable` is its path, or its name if the path is unknown. It is printable, and has no arguments.
    """

    pattern: str
    field: Field
    executable: str = attrs.field(default="", eq=False)


@attrs.frozen
class Miss:
    """The process does not match. `excluded` says why it does not count although its name may match."""

    excluded: Exclusion | None = None


@attrs.frozen
class Undecided:
    """Not known yet: the process is in the middle of an exec, or was not read completely. Read it again."""


MatchResult = Hit | Miss | Undecided

MISS = Miss()
UNDECIDED = Undecided()
NOBODY = Itself()


class Matcher:
    """One configuration, prepared to match many processes."""

    def __init__(self, config: AgentConfig) -> None:
        """Prepare the patterns of the program list, so that matching each process of the host is cheap.

        Windows programs under Wine get a second set that ignores case. `_paths` has the absolute paths in
        patterns by their file name, to recognize a program that was started through a symbolic link.
        """
        self.config = config
        self._wanted, self._exceptions = _lists(config.patterns)
        self._for_windows = _lists([attrs.evolve(pattern, ignore_case=True) for pattern in config.patterns])
        self._paths: dict[bytes, list[bytes]] = {}
        for pattern in config.patterns:
            if pattern.text.startswith("/"):
                path = pattern.text.encode().partition(b" ")[0]
                self._paths.setdefault(basename(path), []).append(path)

    def possible_links(self, facts: ProcessFacts) -> list[bytes]:
        """Return the paths in patterns that may be symbolic links to the process's executable.

        The caller resolves them, and adds those that are to `facts.links`. Only paths with the name by which
        the process was started are returned: `/usr/bin/vi` may link to busybox, which is also `ls`.
        """
        if not self._paths or facts.exe is None:
            return []
        names = {facts.comm, *map(basename, facts.argv[:1])}
        return [path for name in names for path in self._paths.get(name, ())]

    def match(
        self,
        facts: ProcessFacts,
        itself: Itself = NOBODY,
        *,
        announced: bool = False,
        earlier: Hit | None = None,
    ) -> MatchResult:
        """Return whether a process is one of the owner's listed programs: a Hit, a Miss, or Undecided.

        A miss needs neither `cgroup` nor `lineage`. A hit without `cgroup` is undecided, and so is one
        without `lineage` if the agent has no cgroup of its own.
        The caller reads an undecided process again. A Miss names the exclusion, if one applies.

        Args:
            facts: the process.
            itself: the agent, which never counts.
            announced: whether the kernel has just reported that this process became another program.
            earlier: a hit of the same process. A launcher still counts when it has become another program.
        """
        excluded = excluded_by_nature(facts, announced=announced)
        if excluded is not None:
            return Miss(excluded)
        in_exec = facts.in_exec and not announced
        wanted, exceptions = self._for_windows if facts.is_of_windows else (self._wanted, self._exceptions)
        hit = _first_hit(wanted, facts, comm_is_old=in_exec) or earlier
        if hit is None:
            return UNDECIDED if in_exec else MISS
        if facts.cgroup is None or (facts.lineage is None and itself.needs_lineage):
            return UNDECIDED
        if is_agent(facts, itself):
            return Miss(Exclusion.AGENT)
        if self.config.scope is Scope.HOST and is_borrowers(facts):
            return Miss(Exclusion.POD)
        exe, operands = names_of(facts)
        if is_system_job(facts, (exe, *operands), hit.pattern):
            return Miss(Exclusion.SYSTEM_JOB)
        if exceptions and (spared := _spared(exceptions, facts)):
            return spared
        executable = undeleted(facts.exe or facts.comm).decode(errors="backslashreplace")
        return attrs.evolve(hit, executable=one_line(executable))

    def by_name(self, facts: ProcessFacts) -> Hit | None:
        """Match only a process's names and arguments, and ignore all exclusions. Return the hit, or None.

        `5spot-agent match` uses this to name the pattern that an excluded process would have matched.
        """
        wanted = self._for_windows[0] if facts.is_of_windows else self._wanted
        return _first_hit(wanted, facts, comm_is_old=False)

    def entries_of(self, hit: Hit) -> frozenset[Pattern]:
        """Return the patterns that may have caused a hit. They differ only in their prefixes.

        After a change of the program list, the caller compares these to decide whether an earlier hit still
        counts.
        """
        return frozenset(it for it in self.config.patterns if it.text == hit.pattern and not it.exception)

    def words_in(self, arguments: Sequence[bytes]) -> Iterator[str]:
        """Yield the listed program names that are whole words in arguments, as `java` is in `sudo java`.

        That alone is not a match. `5spot-agent match` shows it as a near miss.
        """
        return (word for argument in arguments for group in self._wanted for word in group.words_in(argument))


class _Group:
    """The patterns that are compared in the same way."""

    def __init__(self, patterns: Sequence[Pattern], *, exact: bool, ignore_case: bool) -> None:
        """Index patterns that share `exact` and `ignore_case`, for a fast comparison with each process.

        `_commands` has the program names, and `_texts` the searches in the command line. `_longer` has the
        names that the kernel cuts in `comm`. `_in_names` finds a name as a word in a file name, and
        `_in_paths` in a whole path.
        """
        self._exact = exact
        self._fold: Callable[[bytes], bytes] = _lower if ignore_case else bytes
        self._commands: dict[bytes, str] = {}
        self._texts: dict[str, TextSearch] = {}
        for pattern in patterns:
            folded = self._fold(pattern.text.encode())
            if pattern.in_command_line:
                self._texts[pattern.text] = TextSearch(folded, exact=exact)
            else:
                self._commands.setdefault(folded, pattern.text)
        self._longer = [name for name in self._commands if len(name) > COMM_BYTES]
        # Do not search runtimes in folder names: /usr/lib/jvm/java-17/bin/javac is not java.
        runtimes = [name for name in self._commands if interpreter(name) in INTERPRETERS]
        self._in_names = _words(runtimes)
        self._in_paths = _words([name for name in self._commands if name not in runtimes])

    def hit(self, facts: ProcessFacts, *, comm_is_old: bool) -> Hit | None:
        """Return the first of these patterns that matches a process, with the matching field; else None.

        Try whole names, then words in paths (unless `exact`), then the command line. `comm_is_old`: the
        process is in an exec, so its `comm` may still be that of the previous program, and is ignored.
        """
        exe, operands = names_of(facts)
        if self._commands:
            comm = b"" if comm_is_old else self._fold(facts.comm)
            hit = self._by_name(facts, comm, exe, operands)
            if hit is None and not self._exact:
                hit = self._by_word(exe, operands)
            if hit is not None:
                return hit
        return self._by_argument(facts, exe) if self._texts else None

    def _by_name(self, facts: ProcessFacts, comm: bytes, exe: bytes, operands: Sequence[bytes]) -> Hit | None:
        """Return a hit if a pattern equals the name of the executable, `comm`, or an interpreted program.

        `operands` are the scripts or modules that an interpreter runs. The kernel cuts `comm` to 15 bytes, so
        a longer pattern also has to equal the name in the first argument, unless the read of the arguments
        hangs.
        """
        executable = self._fold(basename(exe))
        if pattern := self._named(executable):
            return Hit(pattern, Field.EXE)
        if pattern := self._named(comm):
            return Hit(pattern, Field.COMM)
        for long in self._longer:
            if long[:COMM_BYTES] == comm and (
                self._fold(basename(facts.argv[0])) == long if facts.argv else facts.hangs
            ):
                return Hit(self._commands[long], Field.COMM)
        for operand in operands:
            if pattern := self._named(self._fold(basename(operand))):
                return Hit(pattern, Field.OPERAND)
        return None

    def _named(self, name: bytes) -> str | None:
        """Return the pattern that equals a program's name, with or without an extension such as `.py`."""
        return self._commands.get(name) or self._commands.get(bare(name))

    def _by_word(self, exe: bytes, operands: Sequence[bytes]) -> Hit | None:
        """Return a hit if a pattern is a whole word in the path of the executable or of its script."""
        for field, path in ((Field.EXE_WORD, exe), *((Field.OPERAND_WORD, operand) for operand in operands)):
            folded = self._fold(path)
            match = (self._in_paths and self._in_paths.search(folded)) or (
                self._in_names and self._in_names.search(basename(folded))
            )
            if match:
                return Hit(self._commands[match.group()], field)
        return None

    def _by_argument(self, facts: ProcessFacts, exe: bytes) -> Hit | None:
        """Return a hit if the text of a pattern occurs in the command line."""
        paths = (exe, *facts.links)
        line = command_line(facts.argv, paths, self._fold, mentions_only=mentions_only(facts, exe))
        return next(
            (Hit(text, Field.ARGV) for text, search in self._texts.items() if search.finds(line)), None
        )

    def words_in(self, argument: bytes) -> Iterator[str]:
        """Yield the listed program names that occur in one argument as whole words, for a near miss."""
        for words in (self._in_paths, self._in_names):
            for match in words.finditer(self._fold(argument)) if words else ():
                yield self._commands[match.group()]


def _spared(exceptions: Sequence[_Group], facts: ProcessFacts) -> Miss | Undecided | None:
    """Apply the `except:` patterns to a matching process. Return None if the process still counts.

    Return a Miss if an exception matches, or if the process has ended before its arguments were read and has
    left no child running. Return Undecided while it has no arguments yet.
    """
    if facts.in_exec and not facts.is_dead:
        return UNDECIDED  # an exception may be in the arguments
    if _first_hit(exceptions, facts, comm_is_old=False):
        return Miss(Exclusion.EXCEPTION)
    # A program that has ended and left nothing running does not need the machine.
    return Miss(Exclusion.UNREAD) if facts.is_dead and not facts.argv and not facts.has_orphan else None


def _lists(patterns: Sequence[Pattern]) -> tuple[list[_Group], list[_Group]]:
    """Split the patterns into wanted programs and `except:` entries, and prepare each part for matching."""
    wanted = [pattern for pattern in patterns if not pattern.exception]
    return _groups(wanted), _groups([pattern for pattern in patterns if pattern.exception])


def _groups(patterns: Sequence[Pattern]) -> list[_Group]:
    """Group the patterns by `exact` and `ignore_case`, so that each group is compared in one pass."""
    alike: dict[tuple[bool, bool], list[Pattern]] = {}
    for pattern in patterns:
        alike.setdefault((pattern.exact, pattern.ignore_case), []).append(pattern)
    return [_Group(found, exact=exact, ignore_case=folds) for (exact, folds), found in alike.items()]


def _first_hit(groups: Sequence[_Group], facts: ProcessFacts, *, comm_is_old: bool) -> Hit | None:
    """Return the first match of a process with any group of patterns; None if there is none.

    `comm_is_old`: the process is in an exec, so its `comm` may still name the previous program.
    """
    for group in groups:
        if hit := group.hit(facts, comm_is_old=comm_is_old):
            return hit
    return None


def _lower(text: bytes) -> bytes:
    """Fold the case of a name for `nocase:`. Bytes that are not UTF-8 stay as they are."""
    if text.isascii():
        return text.lower()
    return text.decode(errors="surrogateescape").casefold().encode(errors="surrogateescape")


def _words(patterns: Sequence[bytes]) -> re.Pattern[bytes] | None:
    """Return a regular expression that finds any of the patterns as a whole word; None without patterns."""
    if not patterns:
        return None
    either = b"|".join(re.escape(pattern) for pattern in patterns)
    return re.compile(rb"(?<![" + WORD_BYTE + rb"])(?:" + either + rb")(?![" + WORD_BYTE + rb"])")


def names_of(facts: ProcessFacts) -> tuple[bytes, list[bytes]]:
    """Return the executable's path (empty: unknown), and the programs that it interprets, in order.

    For `python3 train.py`, these are the path of Python and `[train.py]`. A pattern may name any of them.
    """
    exe = undeleted(facts.exe) if facts.exe is not None else _claimed(facts.argv)
    operands: list[bytes] = []
    argv = facts.argv
    name = interpreter(basename(exe))
    while name in INTERPRETERS and len(operands) < _MAX_NESTING:
        program = started(name, argv)
        if program.operand is None:
            break
        operands.append(program.operand)
        argv = program.argv
        name = interpreter(basename(program.operand))
    return exe, operands


def _claimed(argv: tuple[bytes, ...]) -> bytes:
    """Return argv[0] as a stand-in for an unknown executable; empty for a title such as `nginx: worker`."""
    first = argv[0] if argv else b""
    return b"" if any(byte <= ord(" ") for byte in first) else first.removeprefix(b"-")


def mentions_only(facts: ProcessFacts, exe: bytes) -> bool:
    """Whether the arguments name other programs, as for `sudo`, `less`, `kubectl`, `sh -c`, `busybox vi`.

    A pattern is then not searched in these arguments: `less /opt/app/run` does not run that program.
    """
    name = basename(exe)
    kind = interpreter(name)
    if kind not in INTERPRETERS:
        return only_mentions(name, facts.comm)
    program = started(kind, facts.argv)
    if is_shell(kind):
        return program.from_code
    return only_mentions(kind, facts.comm) or (
        kind == b"busybox" and program.operand is not None and _applet_mentions(program.operand, program.argv)
    )


def _applet_mentions(applet: bytes, argv: tuple[bytes, ...]) -> bool:
    """Whether the arguments of a busybox applet only name other programs, as for `vi` or `sh -c`."""
    name = basename(applet)
    return started(name, argv).from_code if is_shell(name) else only_mentions(name, b"")
