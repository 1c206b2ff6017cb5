"""Matches all processes of this machine for `match` and `check`, and explains doubtful results."""

import functools
import os
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final, NamedTuple, TypeVar

import attrs
import click

from fivespot.adapters.node.details import Details, details_of
from fivespot.adapters.node.path_lookups import ServicePaths
from fivespot.adapters.node.proc_files import ProcessFiles
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.workers import JOB_WAIT_SECONDS, Job
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.patterns import Pattern
from fivespot.core.agent.matching.match import Hit, Matcher, Miss, Undecided
from fivespot.core.agent.matching.near import NearMiss, NearMisses, Nearness
from fivespot.core.agent.matching.normal_form import listed_paths
from fivespot.core.agent.matching.process import AgentIdentity, ProcessFacts

T = TypeVar("T")

_READINGS = 5
_BETWEEN_READINGS = 0.005
"""Seconds. An exec that is in progress ends long before the last reading."""
_ADVICE: Final = {
    Nearness.CASE: "only because of upper and lower case; if you mean that program, write",
    Nearness.ARGUMENT: "which has a file of that name as an argument; if that is its script, add",
}


@attrs.frozen
class Found:
    """A process that matches, is a near miss, or is undecided.

    `service_hit` is set if the service would match it by a guess. Only root can tell that. A hit names one
    entry; `firing_entries` has each that matches the process.
    """

    facts: ProcessFacts
    answer: Hit | NearMiss | Undecided
    details: Details | None
    service_hit: Hit | None = None
    firing_entries: frozenset[Pattern] = frozenset()


@attrs.frozen
class Survey:
    """The result for one machine. `itself` is this command, which never matches."""

    examined: tuple[ProcessFacts, ...]
    itself: AgentIdentity
    found: tuple[Found, ...]

    @property
    def processes(self) -> int:
        """How many processes were examined."""
        return len(self.examined)

    @property
    def unreadable(self) -> int:
        """How many processes have an executable that may not be read."""
        return sum(it.exe is None and not it.is_kernel_thread and not it.is_dead for it in self.examined)

    @property
    def hanging(self) -> tuple[int, ...]:
        """The pids of the processes that were matched only by their names, because a read hangs."""
        return tuple(facts.pid for facts in self.examined if facts.read_hangs)


class _Examined(NamedTuple):
    facts: ProcessFacts
    answer: Hit | Undecided | NearMiss | None
    firing_entries: frozenset[Pattern]


def survey(config: AgentConfig, procfs: Procfs) -> Survey:
    """Match every process as the installed agent would. Only the process of this command is left out."""
    itself = _only_this_process(procfs)
    guesses = _guesses_of_service(procfs.root, config, itself)
    examined = _examine_all(procfs, config, itself)
    found = []
    for facts, own_answer, own_entries in examined:
        service_hit, guessed_entries = guesses.get(facts.pid, (None, frozenset()))
        answer = own_answer if isinstance(own_answer, Hit) else service_hit or own_answer
        if answer is not None:
            details = details_of(facts.pid, procfs.root)
            found.append(Found(facts, answer, details, service_hit, own_entries | guessed_entries))
    return Survey(tuple(each.facts for each in examined), itself, tuple(sorted(found, key=_sort_key)))


def _guesses_of_service(
    proc_root: str, config: AgentConfig, itself: AgentIdentity
) -> dict[int, tuple[Hit, frozenset[Pattern]]]:
    if os.geteuid() != 0 or not listed_paths(config.patterns).wanted_files:
        return {}
    return {
        facts.pid: (answer, entries)
        for facts, answer, entries in _examine_all(Procfs(proc_root, ServicePaths), config, itself)
        if isinstance(answer, Hit) and answer.guess
    }


def _only_this_process(procfs: Procfs) -> AgentIdentity:
    """Leave out no ancestor: it may be a listed program, such as the editor in whose terminal this runs."""
    itself = procfs.own_process_family()
    family = frozenset((pid, started) for pid, started in itself.family if pid == itself.pid)
    return AgentIdentity(pid=itself.pid, family=family)


def _examine_all(procfs: Procfs, config: AgentConfig, itself: AgentIdentity) -> list[_Examined]:
    matcher = Matcher(config)
    near_misses = NearMisses(config)
    return results_of_jobs(
        functools.partial(_examine, procfs, pid, matcher, near_misses, itself) for pid in _pids(procfs)
    )


def results_of_jobs(functions: Iterable[Callable[[], T | None]]) -> list[T]:
    """Run each function in a job, because a read of /proc can hang. Return the results that are not None."""
    jobs = []
    for function in functions:
        job = Job(function)
        # Start the next job soon even if this one hangs, so that the time-outs overlap and do not add up.
        job.wait(JOB_WAIT_SECONDS)
        jobs.append(job)
    return [result for job in jobs if (result := job.result()) is not None]


def _pids(procfs: Procfs) -> list[int]:
    try:
        if pids := procfs.pids():
            return pids
        why: str | None = "there are no processes in it"
    except (OSError, ValueError) as error:
        why = error.strerror if isinstance(error, OSError) else str(error)
    raise click.ClickException(f"--proc-root {procfs.root}: {why}; name a folder where proc is mounted")


def _examine(
    procfs: Procfs, pid: int, matcher: Matcher, near_misses: NearMisses, itself: AgentIdentity
) -> _Examined | None:
    """Read and match one process, and again while it is undecided. Return None if it has ended."""
    examined = None
    for reading in range(_READINGS):
        if reading > 0:
            time.sleep(_BETWEEN_READINGS)
        facts = procfs.read(pid)
        if facts is None:
            return None
        facts = procfs.with_links(facts, matcher)
        lookups = procfs.lookups(ProcessFiles(procfs.root, pid), matcher)
        result = matcher.match(facts, itself, lookups=lookups)
        reported = near_misses.of(facts, itself, lookups) if isinstance(result, Miss) else result
        entries = matcher.config.wanted_entries if isinstance(result, Hit) else ()
        firing = frozenset(each for each in entries if matcher.fires_alone(each, facts, itself, lookups))
        examined = _Examined(lookups.with_hangs(facts), reported, firing)
        if not isinstance(result, Undecided):
            break
    return examined


def _sort_key(process: Found) -> tuple[bool, bool, int]:
    return not isinstance(process.answer, Hit), not isinstance(process.answer, NearMiss), process.facts.pid


def guess_warnings(found: Sequence[Found]) -> Iterator[str]:
    """Yield a warning for each executable that matches only by a guess, with all of its processes."""
    pids_by_text = dict[str, list[str]]()
    for process in found:
        hit = process.service_hit or process.answer
        if isinstance(hit, Hit) and hit.guess:
            reason = hit.guess.reason("the service" if process.service_hit else "this command")
            is_listed = isinstance(process.answer, Hit) and not process.answer.guess
            remedy = "it is a listed program, so add no exception" if is_listed else hit.guess.remedy
            text = f"{hit.pattern!r}: {reason}; {remedy}"
            pids_by_text.setdefault(text, []).append(str(process.facts.pid))
    for text, pids in pids_by_text.items():
        subject = f"process {pids[0]} counts" if len(pids) == 1 else f"processes {', '.join(pids)} count"
        yield f"{subject} as {text}"


def near_miss_advice(found: Sequence[Found], why: Nearness) -> Iterator[str]:
    """Yield each remedy for the near misses with this reason once, with its first process."""
    advised = set[Pattern]()
    for process in found:
        near = process.answer
        if isinstance(near, NearMiss) and near.why is why and near.remedy and near.remedy not in advised:
            advised.add(near.remedy)
            yield (
                f"{near.pattern!r} does not match process {process.facts.pid} "
                f"({printable(process.facts.comm)}), {_ADVICE[why]} {printable(near.remedy.entry)}"
            )


def printable(name: bytes | str) -> str:
    """Return a name that a terminal can show: a program may have control characters in its name."""
    text = name.decode("utf-8", "backslashreplace") if isinstance(name, bytes) else name
    # `ascii` gives the escape sequence in quotes, which the slice removes.
    return "".join(character if character.isprintable() else ascii(character)[1:-1] for character in text)
