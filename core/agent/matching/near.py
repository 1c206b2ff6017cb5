"""Explain why a process does not match although a person may expect it, for `5spot-agent match`."""

import enum
import re

import attrs

from fivespot.core.agent.config.file import AgentConfig, Scope
from fivespot.core.agent.matching.match import (
    COMM_BYTES,
    MISS,
    NOBODY,
    Hit,
    Matcher,
    Miss,
    mentions_only,
    names_of,
)
from fivespot.core.agent.matching.process import Exclusion, Itself, ProcessFacts, is_agent
from fivespot.core.agent.matching.programs import INTERPRETERS, basename, interpreter, launches


class Nearness(enum.StrEnum):
    """Why a process does not match."""

    CASE = "case"
    """Its name differs from the pattern only in upper and lower case."""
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
    """Its name is the pattern and a number, as `idea64` is for `idea`."""


@attrs.frozen
class NearMiss:
    """The pattern that a person may expect to match, and why it does not."""

    pattern: str
    why: Nearness


class NearMisses:
    """One configuration, prepared to explain many processes."""

    def __init__(self, config: AgentConfig) -> None:
        """Prepare the real matcher, and looser ones that show why a process does not match.

        Each looser one drops a restriction: case, the exclusion of pods and exceptions, or `exact:`.
        `_longer` has the names that the kernel cuts in `comm`, and `_numbered` finds a name that a digit
        follows.
        """
        self._strict = Matcher(config)
        self._folded = Matcher(attrs.evolve(config, ignore_case=True))
        wanted = tuple(pattern for pattern in config.programs if not pattern.exception)
        self._everywhere = Matcher(attrs.evolve(config, scope=Scope.ALL, programs=wanted))
        inexact = tuple(attrs.evolve(pattern, exact=False) for pattern in wanted)
        self._inexact = Matcher(attrs.evolve(config, programs=inexact))
        self._longer = [
            (pattern.text.encode()[:COMM_BYTES], pattern.text)
            for pattern in config.patterns
            if not (pattern.in_command_line or pattern.exception) and len(pattern.text.encode()) > COMM_BYTES
        ]
        self._numbered = [
            (re.compile(re.escape(pattern.text.encode()) + rb"[0-9]", re.IGNORECASE), pattern.text)
            for pattern in config.patterns
            if not (pattern.in_command_line or pattern.exception)
        ]

    def of(self, facts: ProcessFacts, itself: Itself = NOBODY) -> NearMiss | None:
        """Return the pattern that a process almost matches, and why it does not, for `5spot-agent match`.

        Return None if it matches, or resembles no pattern. `itself` identifies the agent's own processes.
        """
        answer = self._strict.match(facts, itself)
        if answer == Miss(Exclusion.POD):
            why = Nearness.POD if facts.in_pod else Nearness.POD_DESCENDANT
            return self._hit_of(self._everywhere, facts, itself, why)
        if answer == Miss(Exclusion.SYSTEM_JOB) and (hit := self._strict.by_name(facts)):
            return NearMiss(hit.pattern, Nearness.SYSTEM_JOB)
        if answer == Miss(Exclusion.EXCEPTION):
            return self._hit_of(self._everywhere, facts, itself, Nearness.EXCEPTION)
        if answer != MISS or is_agent(facts, itself):
            return None
        return (
            self._hit_of(self._folded, facts, itself, Nearness.CASE)
            or self._hit_of(self._inexact, facts, itself, Nearness.INEXACT)
            or self._truncated(facts)
            or self._wrapper(facts)
            or self._with_number(facts)
        )

    @staticmethod
    def _hit_of(matcher: Matcher, facts: ProcessFacts, itself: Itself, why: Nearness) -> NearMiss | None:
        """Return a near miss with the reason `why` if a looser `matcher` matches the process; else None."""
        answer = matcher.match(facts, itself)
        return NearMiss(answer.pattern, why) if isinstance(answer, Hit) else None

    def _truncated(self, facts: ProcessFacts) -> NearMiss | None:
        """Return a near miss if the process's `comm`, which the kernel cuts, begins a longer pattern."""
        found = next((pattern for start, pattern in self._longer if start == facts.comm), None)
        return NearMiss(found, Nearness.TRUNCATED) if found else None

    def _with_number(self, facts: ProcessFacts) -> NearMiss | None:
        """Return a near miss if a name of the process is a pattern followed by a digit, as in `idea64`."""
        if facts.in_pod:
            return None
        exe, operands = names_of(facts)
        names = (facts.comm, *map(basename, (exe, *operands)))
        found = next((text for start, text in self._numbered if any(map(start.match, names))), None)
        return NearMiss(found, Nearness.NUMBER) if found else None

    def _wrapper(self, facts: ProcessFacts) -> NearMiss | None:
        """Return a near miss if the arguments of a launcher or a shell name a listed program."""
        exe, _ = names_of(facts)
        name = basename(exe)
        if launches(name) or (interpreter(name) in INTERPRETERS and mentions_only(facts, exe)):
            found = next(self._strict.words_in(facts.argv[1:]), None)
            return NearMiss(found, Nearness.WRAPPER) if found else None
        return None
