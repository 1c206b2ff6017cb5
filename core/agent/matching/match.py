"""Decide whether a process matches a configured pattern. Pure, on bytes: process names may not be text.

A command pattern is compared with everything that *names the program*: the executable, `comm`, and the
operand of an interpreter. It is not searched in other arguments: `grep java` and `vim java.txt` are not java.
An argv pattern is searched in the command line, but not in arguments that are about other programs.

The matcher first compares the process's original names and arguments. It computes the normal form only if
they do not match, so a slow file system cannot delay such a match. The loose names come last.
"""

import enum
import re
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

import attrs

from fivespot.core.agent.config.file import AgentConfig, Scope
from fivespot.core.agent.config.patterns import Pattern
from fivespot.core.agent.matching.command_line import WORD_BYTE, CommandLine, TextSearch, fold_case
from fivespot.core.agent.matching.form import Form, form_as_started
from fivespot.core.agent.matching.guess import Guess
from fivespot.core.agent.matching.loose_names import LooseNames
from fivespot.core.agent.matching.normal_form import (
    PathLookups,
    guessed_form,
    listed_paths,
    normal_form,
    r_or_julia_form,
)
from fivespot.core.agent.matching.ownership import belongs_to_pod, is_system_job
from fivespot.core.agent.matching.process import (
    COMM_BYTES,
    AgentIdentity,
    Exclusion,
    ProcessFacts,
    excluded_by_nature,
    is_agent,
)
from fivespot.core.agent.matching.programs import (
    INTERPRETERS,
    basename,
    interpreter,
    undeleted,
    without_extension,
)
from fivespot.core.agent.matching.wine import as_windows_pattern, fold_windows
from fivespot.core.texts.phrases import decoded_line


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
    `form_number` is 0 for the form as started, then counts the `_FURTHER_FORMS`, and ends with `_LOOSE`.
    """

    pattern: str
    field: Field
    executable: str = attrs.field(default="", eq=False)
    form_number: int = attrs.field(default=0, eq=False)
    guess: Guess | None = attrs.field(default=None, eq=False)

    @property
    def in_normal_form(self) -> bool:
        """Whether the hit is in one of the `_FURTHER_FORMS`."""
        return 0 < self.form_number < _LOOSE


@attrs.frozen
class Miss:
    """The process does not match. `excluded` says why it does not count although its name may match."""

    excluded: Exclusion | None = None


@attrs.frozen
class Undecided:
    """Not known yet: the process is in the middle of an exec, or was not read completely. Read it again."""


MatchResult = Hit | Miss | Undecided
_Fold = Callable[[bytes], bytes]
"""Removes the differences that a comparison ignores. `bytes` removes none."""

_FURTHER_FORMS = (normal_form, guessed_form, r_or_julia_form)
"""Tried in this order, up to the first hit. The exceptions of a later form do not apply to that hit.

So add a new form at the end: an upgrade then takes no match away.
"""
_LOOSE = len(_FURTHER_FORMS) + 1
"""The last step compares the file names of all forms loosely. Only its hits have loose exceptions."""

MISS = Miss()
UNDECIDED = Undecided()
NO_AGENT_PROCESS = AgentIdentity()


class Matcher:
    """One configuration, prepared to match many processes."""

    def __init__(self, config: AgentConfig) -> None:
        self.config = config
        self._list = _prepared(config.patterns)
        self._windows_list = _prepared(config.patterns, fold_case)
        self._loose_list = _LooseList(
            wanted=[_LooseGroup(each for each in config.patterns if not each.is_exception)],
            exceptions=[_LooseGroup(each for each in config.patterns if each.is_exception)],
        )
        windows_patterns = [as_windows_pattern(pattern) for pattern in config.patterns]
        self._normal_windows_list = _prepared(windows_patterns, fold_windows)
        self._needs_line = any(pattern.in_command_line for pattern in windows_patterns)
        self._listed_paths = listed_paths(config.patterns)
        self._matcher_by_single_pattern: dict[Pattern, Matcher] = {}
        self._paths_by_file_name: dict[bytes, list[bytes]] = {}
        for pattern in config.patterns:
            if pattern.text.startswith("/"):
                path = pattern.text.encode().partition(b" ")[0]
                self._paths_by_file_name.setdefault(basename(path), []).append(path)

    def possible_links(self, facts: ProcessFacts) -> list[bytes]:
        """Return the paths in patterns that may be symbolic links to the process's executable.

        The caller resolves each path, and adds it to `facts.links` if it leads to the executable. A path is
        returned only if the process was started under its file name. Otherwise the pattern `/usr/bin/vi`, a
        link to busybox, would also match a busybox that runs as `ls`.
        """
        if not self._paths_by_file_name or facts.exe is None:
            return []
        names = {facts.comm, *map(basename, facts.argv[:1])}
        return [path for name in names for path in self._paths_by_file_name.get(name, ())]

    def match(
        self,
        facts: ProcessFacts,
        itself: AgentIdentity = NO_AGENT_PROCESS,
        *,
        announced: bool = False,
        earlier: Hit | None = None,
        lookups: PathLookups | None = None,
    ) -> MatchResult:
        """Return whether a process is one of the owner's listed programs.

        The result is Undecided during an exec, and if a pattern matches but `facts` lacks the cgroup or the
        ancestors that tell whether the process is the owner's.

        Args:
            facts: the process.
            itself: the agent, which never counts.
            announced: whether the kernel has just reported that this process became another program.
            earlier: an earlier hit of the same process. It applies if no pattern matches now.
            lookups: finds the other paths of the process's program; without it, no link is followed.
        """
        excluded = excluded_by_nature(facts, announced=announced)
        if excluded is not None:
            return Miss(excluded)
        # During an exec, `comm` may still name the previous program, unless the kernel has reported the exec.
        comm_is_old = facts.in_exec and not announced
        hit, forms = self._hit_in_any_form(facts, lookups, earlier, with_comm=not comm_is_old)
        if hit is None:
            return UNDECIDED if comm_is_old else MISS
        return self._apply_exclusions(hit, facts, itself, forms)

    def _hit_in_any_form(
        self, facts: ProcessFacts, lookups: PathLookups | None, earlier: Hit | None, *, with_comm: bool
    ) -> tuple[Hit | None, "_Forms"]:
        """Return the first hit, and the forms that were tried. An exclusion in any of them applies."""
        is_of_windows = facts.is_of_windows
        patterns = self._windows_list if is_of_windows else self._list
        started = form_as_started(facts, with_comm=with_comm, with_line=self._needs_line)
        forms: _Forms = [(started, patterns)]
        hit = _first_hit(patterns.wanted, facts, started)
        if hit:
            return hit, forms
        normal_patterns = self._normal_windows_list if is_of_windows else self._list
        further_forms = _FURTHER_FORMS[: earlier.form_number] if earlier else _FURTHER_FORMS
        for number, form_of in enumerate(further_forms, 1):
            form = form_of(facts, started, self._listed_paths, lookups)
            if form is None:
                continue
            patterns = self._list if form.guess else normal_patterns
            if not form.guess:  # a guess satisfies no exception
                forms.append((form, patterns))
            if hit := _first_hit(patterns.wanted, facts, form):
                return attrs.evolve(hit, form_number=number, guess=form.guess), forms
        if earlier and earlier.form_number < _LOOSE:
            return earlier, forms
        loose_forms = [(form, self._loose_list) for form, _ in forms]
        forms += loose_forms
        for form, loose in loose_forms:
            if hit := _first_hit(loose.wanted, facts, form):
                return attrs.evolve(hit, form_number=_LOOSE), forms
        return earlier, forms

    def _apply_exclusions(
        self, hit: Hit, facts: ProcessFacts, itself: AgentIdentity, forms: "_Forms"
    ) -> MatchResult:
        """Return the hit with its executable, unless the process is not the owner's, or is an exception."""
        lacks_ancestors = facts.ancestor_pids is None and itself.needs_lineage
        if facts.cgroup is None or lacks_ancestors:
            return UNDECIDED
        if is_agent(facts, itself):
            return Miss(Exclusion.AGENT)
        if self.config.scope is Scope.HOST and belongs_to_pod(facts):
            return Miss(Exclusion.POD)
        programs = [path for form, _ in forms for path in (form.exe, *form.operands)]
        if is_system_job(facts, programs, hit.pattern):
            return Miss(Exclusion.SYSTEM_JOB)
        if self._list.exceptions:
            overriding_result = _apply_exceptions(forms, facts)
            if overriding_result is not None:
                return overriding_result
        executable = undeleted(facts.exe or facts.comm)
        return attrs.evolve(hit, executable=decoded_line(executable))

    def match_without_exclusions(self, facts: ProcessFacts, lookups: PathLookups | None = None) -> Hit | None:
        """Match only a process's names and arguments, and ignore all exclusions. Return the hit, or None."""
        return self._hit_in_any_form(facts, lookups, None, with_comm=True)[0]

    def fires_alone(
        self, pattern: Pattern, facts: ProcessFacts, itself: AgentIdentity, lookups: PathLookups | None
    ) -> bool:
        """Whether a process would match if the list had only this pattern, and its exceptions."""
        matchers = self._matcher_by_single_pattern
        if pattern not in matchers:
            matchers[pattern] = Matcher(self.config.with_only(pattern))
        return isinstance(matchers[pattern].match(facts, itself, lookups=lookups), Hit)

    def entries_of(self, hit: Hit) -> frozenset[Pattern]:
        """Return the patterns that may have caused a hit: those with its text, whatever their prefixes."""
        return frozenset(
            pattern
            for pattern in self.config.patterns
            if pattern.text == hit.pattern and not pattern.is_exception
        )

    def words_in(self, arguments: Sequence[bytes]) -> Iterator[str]:
        """Yield the listed program names that are whole words in arguments, as `java` is in `sudo java`.

        That alone is not a match.
        """
        for argument in arguments:
            for group in self._list.wanted:
                yield from group.words_in(argument)


class _Group:
    """The patterns that share `exact` and `fold`, indexed for a fast comparison with each process."""

    def __init__(self, patterns: Sequence[Pattern], *, exact: bool, fold: _Fold) -> None:
        self._exact = exact
        self._fold = fold
        self._patterns_by_name: dict[bytes, str] = {}
        self._text_searches: dict[str, TextSearch] = {}
        for pattern in patterns:
            folded = self._fold(pattern.text.encode())
            if pattern.in_command_line:
                self._text_searches[pattern.text] = TextSearch(folded, exact=exact)
            else:
                self._patterns_by_name.setdefault(folded, pattern.text)
        self._names_cut_in_comm = [name for name in self._patterns_by_name if len(name) > COMM_BYTES]
        # Search for an interpreter only in the file name: /usr/lib/jvm/java-17/bin/javac is not java.
        interpreters = [name for name in self._patterns_by_name if interpreter(name) in INTERPRETERS]
        self._word_in_file_name = _whole_word_regex(interpreters)
        self._word_in_path = _whole_word_regex(
            [name for name in self._patterns_by_name if name not in interpreters]
        )

    def hit(self, facts: ProcessFacts, form: Form) -> Hit | None:
        """Try whole names, then words in paths (unless `exact`), then the command line."""
        if self._patterns_by_name:
            hit = self._hit_by_name(facts, self._fold(form.comm), form.exe, form.operands)
            if hit is None and not self._exact:
                hit = self._hit_by_word(form.exe, form.operands)
            if hit is not None:
                return hit
        return self._hit_by_argument(form.line) if self._text_searches else None

    def _hit_by_name(
        self, facts: ProcessFacts, comm: bytes, exe: bytes, operands: Sequence[bytes]
    ) -> Hit | None:
        executable = self._fold(basename(exe))
        if pattern := self._pattern_for_name(executable):
            return Hit(pattern, Field.EXE)
        if pattern := self._pattern_for_name(comm):
            return Hit(pattern, Field.COMM)
        # The kernel cuts `comm` to COMM_BYTES, so compare only the beginning of a longer name.
        for long_name in self._names_cut_in_comm:
            if long_name[:COMM_BYTES] == comm and self._may_have_full_name(facts, long_name):
                return Hit(self._patterns_by_name[long_name], Field.COMM)
        for operand in operands:
            if pattern := self._pattern_for_name(self._fold(basename(operand))):
                return Hit(pattern, Field.OPERAND)
        return None

    def _may_have_full_name(self, facts: ProcessFacts, name: bytes) -> bool:
        """Whether argv[0] confirms a `name` that `comm` has cut. If the read of argv hangs, assume so."""
        if not facts.argv:
            return facts.read_hangs
        return self._fold(basename(facts.argv[0])) == name

    def _pattern_for_name(self, name: bytes) -> str | None:
        return self._patterns_by_name.get(name) or self._patterns_by_name.get(without_extension(name))

    def _hit_by_word(self, exe: bytes, operands: Sequence[bytes]) -> Hit | None:
        pattern = self._pattern_in_path(exe)
        if pattern is not None:
            return Hit(pattern, Field.EXE_WORD)
        for operand in operands:
            pattern = self._pattern_in_path(operand)
            if pattern is not None:
                return Hit(pattern, Field.OPERAND_WORD)
        return None

    def _pattern_in_path(self, path: bytes) -> str | None:
        folded = self._fold(path)
        match = None
        if self._word_in_path is not None:
            match = self._word_in_path.search(folded)
        if match is None and self._word_in_file_name is not None:
            match = self._word_in_file_name.search(basename(folded))
        return None if match is None else self._patterns_by_name[match.group()]

    def _hit_by_argument(self, line: CommandLine) -> Hit | None:
        if self._fold is not bytes:
            line = line.folded(self._fold)
        for text, search in self._text_searches.items():
            if search.finds(line):
                return Hit(text, Field.ARGV)
        return None

    def words_in(self, argument: bytes) -> Iterator[str]:
        for regex in (self._word_in_path, self._word_in_file_name):
            if regex is None:
                continue
            for match in regex.finditer(self._fold(argument)):
                yield self._patterns_by_name[match.group()]


class _LooseGroup(LooseNames):
    def hit(self, facts: ProcessFacts, form: Form) -> Hit | None:
        """Try only file names. With folders, `Maya` would match each program in `/home/maya`."""
        if pattern := self.text_for(basename(form.exe)):
            return Hit(pattern, Field.EXE)
        if pattern := self.text_for(_uncut(form.comm, facts)):
            return Hit(pattern, Field.COMM)
        for operand in form.operands:
            if pattern := self.text_for(basename(operand)):
                return Hit(pattern, Field.OPERAND)
        return None


def _uncut(comm: bytes, facts: ProcessFacts) -> bytes:
    """Return `comm` in full; empty if that is unknown. A cut may make a long ending look short."""
    if len(comm) < COMM_BYTES:
        return comm
    started_as = basename(facts.argv[0]) if facts.argv else b""
    return started_as if started_as.startswith(comm) else b""


class _PreparedList(NamedTuple):
    wanted: list[_Group]
    exceptions: list[_Group]


class _LooseList(NamedTuple):
    wanted: list[_LooseGroup]
    exceptions: list[_LooseGroup]


_Forms = list[tuple[Form, _PreparedList | _LooseList]]


def _apply_exceptions(forms: _Forms, facts: ProcessFacts) -> Miss | Undecided | None:
    """Apply the `except:` patterns to a matching process. Return None if the process still counts."""
    if facts.in_exec and not facts.is_dead:
        return UNDECIDED  # an exception may be in the arguments
    if any(_first_hit(patterns.exceptions, facts, form) for form, patterns in forms):
        return Miss(Exclusion.EXCEPTION)
    ended_unread = facts.is_dead and not facts.argv
    has_running_child = facts.has_orphan
    if ended_unread and not has_running_child:
        # The lost arguments may have matched an exception, and nothing runs that would need the host.
        return Miss(Exclusion.UNREAD)
    return None


def _prepared(patterns: Sequence[Pattern], fold_all: _Fold | None = None) -> _PreparedList:
    by_options: dict[tuple[bool, bool, _Fold], list[Pattern]] = {}
    for pattern in patterns:
        fold = fold_all or (fold_case if pattern.ignore_case else bytes)
        by_options.setdefault((pattern.is_exception, pattern.exact, fold), []).append(pattern)
    prepared = _PreparedList([], [])
    for (is_exception, exact, fold), members in by_options.items():
        groups = prepared.exceptions if is_exception else prepared.wanted
        groups.append(_Group(members, exact=exact, fold=fold))
    return prepared


def _first_hit(groups: Sequence[_Group | _LooseGroup], facts: ProcessFacts, form: Form) -> Hit | None:
    for group in groups:
        if hit := group.hit(facts, form):
            return hit
    return None


def _whole_word_regex(patterns: Sequence[bytes]) -> re.Pattern[bytes] | None:
    if not patterns:
        return None
    either = b"|".join(re.escape(pattern) for pattern in patterns)
    return re.compile(rb"(?<![" + WORD_BYTE + rb"])(?:" + either + rb")(?![" + WORD_BYTE + rb"])")
