"""Explain why a process does not match although a person may expect it, for `match` and `check`.

Looser matchers each drop a rule. The one that matches the process shows which rule has kept it out.
"""

import enum
import itertools
import re
from collections.abc import Callable, Iterator

import attrs

from fivespot.core.agent.config.file import AgentConfig, Scope
from fivespot.core.agent.config.patterns import Pattern
from fivespot.core.agent.matching.command_line import fold_case
from fivespot.core.agent.matching.form import executable_of, mentions_only
from fivespot.core.agent.matching.match import MISS, NO_AGENT_PROCESS, Hit, Matcher, Miss
from fivespot.core.agent.matching.normal_form import PathLookups
from fivespot.core.agent.matching.possible_scripts import known_scripts, possible_scripts
from fivespot.core.agent.matching.process import COMM_BYTES, AgentIdentity, Exclusion, ProcessFacts, is_agent
from fivespot.core.agent.matching.programs import INTERPRETERS, basename, interpreter, is_launcher


class Nearness(enum.StrEnum):
    """Why a process does not match."""

    CASE = "case"
    """It would match with `nocase:`, by a folder, a word inside its name, or its command line."""
    TRUNCATED = "15-byte truncation"
    """Its `comm`, which the kernel cuts, begins a longer pattern, and no full name confirms the match."""
    WRAPPER = "wrapper"
    """It starts the program, or mentions it in shell code. The program itself matches when it runs."""
    POD = "inside a pod"
    """It would match, but processes of pods do not count."""
    POD_DESCENDANT = "started by a pod"
    """It would match, but an ancestor is in a pod, as for a container of a borrower's Docker."""
    SYSTEM_JOB = "job of the system"
    """It would match, but it is a package's script, a cron job of the system, or a part of an upgrade."""
    EXCEPTION = "exception"
    """It would match, but an `except:` entry matches it, too."""
    INEXACT = "not exact"
    """It would match without `exact:`."""
    NUMBER = "number after the name"
    """Its name is the pattern and a number, as `python3` is for `python`."""
    ARGUMENT = "file in an argument"
    """An argument is a file of this name. It may be the script of an interpreter that is unknown."""


@attrs.frozen
class NearMiss:
    """The pattern that a person may expect to match, and why it does not.

    `remedy` is a pattern that matches the process. Only ARGUMENT and CASE have one, and CASE has none if
    only a folder has the listed name.
    """

    pattern: str
    why: Nearness
    remedy: Pattern | None = attrs.field(default=None, eq=False)


class NearMisses:
    """One configuration, prepared to explain many processes."""

    def __init__(self, config: AgentConfig) -> None:
        self._strict = Matcher(config)
        self._ignoring_case = Matcher(attrs.evolve(config, ignore_case=True))
        wanted = tuple(pattern for pattern in config.programs if not pattern.is_exception)
        self._without_pod_or_except_rule = Matcher(attrs.evolve(config, scope=Scope.ALL, programs=wanted))
        inexact = tuple(attrs.evolve(pattern, exact=False) for pattern in wanted)
        self._inexact = Matcher(attrs.evolve(config, programs=inexact))
        self._wanted = [pattern for pattern in config.patterns if not pattern.is_exception]
        self._names = [pattern for pattern in self._wanted if not pattern.in_command_line]
        names = [pattern.text for pattern in self._names]
        self._names_cut_in_comm = [name for name in names if len(name.encode()) > COMM_BYTES]
        self._followed_by_digit = {
            name: re.compile(re.escape(name.encode()) + rb"[0-9]", re.IGNORECASE) for name in names
        }

    def of(
        self,
        facts: ProcessFacts,
        itself: AgentIdentity = NO_AGENT_PROCESS,
        lookups: PathLookups | None = None,
    ) -> NearMiss | None:
        """Return the pattern that a process almost matches, and why; None for a match, or if none is near."""

        def near_miss_by(matcher: Matcher, why: Nearness) -> NearMiss | None:
            loose = matcher.match(facts, itself, lookups=lookups)
            return NearMiss(loose.pattern, why) if isinstance(loose, Hit) else None

        def would_match(pattern: Pattern) -> bool:
            return self._strict.fires_alone(pattern, facts, itself, lookups)

        result = self._strict.match(facts, itself, lookups=lookups)
        if result == Miss(Exclusion.POD):
            why = Nearness.POD if facts.in_pod else Nearness.POD_DESCENDANT
            return near_miss_by(self._without_pod_or_except_rule, why)
        if result == Miss(Exclusion.SYSTEM_JOB):
            # The looser matchers exclude system jobs, too. So find the pattern without any exclusion.
            hit = self._strict.match_without_exclusions(facts, lookups)
            return NearMiss(hit.pattern, Nearness.SYSTEM_JOB) if hit else None
        if result == Miss(Exclusion.EXCEPTION):
            return near_miss_by(self._without_pod_or_except_rule, Nearness.EXCEPTION)
        # `MISS` means that no pattern fits. Other results are a match, no decision, or another exclusion.
        if result != MISS or is_agent(facts, itself):
            return None
        if by_case := near_miss_by(self._ignoring_case, Nearness.CASE):
            remedies = filter(would_match, self._remedies_for_case(by_case.pattern, facts))
            return attrs.evolve(by_case, remedy=next(remedies, None))
        return (
            near_miss_by(self._inexact, Nearness.INEXACT)
            or self._by_truncated_comm(facts)
            or self._by_wrapper(facts)
            or self._by_trailing_number(facts)
            or self._by_argument(facts, would_match)
        )

    def _remedies_for_case(self, text: str, facts: ProcessFacts) -> Iterator[Pattern]:
        """`nocase:` also matches folders, so a name gets it only for a file such as `google-chrome`."""
        is_in_file_name = text in self._ignoring_case.words_in(_file_names(facts))
        for pattern in self._wanted:
            if pattern.text == text and (pattern.in_command_line or is_in_file_name):
                yield attrs.evolve(pattern, ignore_case=True)

    def _by_argument(self, facts: ProcessFacts, would_match: Callable[[Pattern], bool]) -> NearMiss | None:
        for (name, file), pattern in itertools.product(possible_scripts(facts).items(), self._names):
            fold = fold_case if pattern.ignore_case else bytes
            if fold(pattern.text.encode()) == fold(name):
                remedy = Pattern(file.decode(errors="replace"), in_command_line=True)
                if not remedy.remedy_if_invalid and would_match(remedy):
                    return NearMiss(pattern.text, Nearness.ARGUMENT, remedy)
        return None

    def _by_truncated_comm(self, facts: ProcessFacts) -> NearMiss | None:
        for name in self._names_cut_in_comm:
            if name.encode()[:COMM_BYTES] == facts.comm:
                return NearMiss(name, Nearness.TRUNCATED)
        return None

    def _by_trailing_number(self, facts: ProcessFacts) -> NearMiss | None:
        if facts.in_pod:
            return None
        names = _file_names(facts)
        for pattern, regex in self._followed_by_digit.items():
            if any(regex.match(name) for name in names):
                return NearMiss(pattern, Nearness.NUMBER)
        return None

    def _by_wrapper(self, facts: ProcessFacts) -> NearMiss | None:
        exe = executable_of(facts)
        name = basename(exe)
        if is_launcher(name) or (interpreter(name) in INTERPRETERS and mentions_only(facts, exe)):
            pattern = next(self._strict.words_in(facts.argv[1:]), None)
            return NearMiss(pattern, Nearness.WRAPPER) if pattern else None
        return None


def _file_names(facts: ProcessFacts) -> list[bytes]:
    paths = [executable_of(facts), *(script.path for script in known_scripts(facts))]
    return [facts.comm, *map(basename, paths)]
