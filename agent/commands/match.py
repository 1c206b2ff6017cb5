"""`5spot-agent match`: which processes of this machine match the program list, and which nearly do."""

import functools
import json
import time
from collections.abc import Iterator, Sequence
from typing import Any

import attrs
import click

from fivespot.adapters.extras import how_to_install
from fivespot.adapters.node.details import HAS_PSUTIL, Details, details_of
from fivespot.adapters.node.files import is_missing
from fivespot.adapters.node.proc_files import ProcessFiles
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.workers import JOB_WAIT_SECONDS, Job
from fivespot.adapters.options import is_given, setting
from fivespot.agent.commands.program_option import config_of_programs
from fivespot.agent.config.file import load
from fivespot.agent.config.node_list import service_follows_node
from fivespot.core.agent.config.errors import NothingToMatch
from fivespot.core.agent.config.file import DEFAULT_PATH, AgentConfig
from fivespot.core.agent.config.mistakes import config_mistakes
from fivespot.core.agent.config.node_list import COPY_PATH, NO_LIST
from fivespot.core.agent.matching.match import Hit, Matcher, Miss, Undecided
from fivespot.core.agent.matching.near import NearMiss, NearMisses
from fivespot.core.agent.matching.process import AgentIdentity, ProcessFacts
from fivespot.core.texts.phrases import count_with_noun
from fivespot.core.times.instant import format_instant

_READINGS = 5
_BETWEEN_READINGS = 0.005
"""Seconds. An exec that is in progress ends long before the last reading."""


@attrs.frozen
class Found:
    """A process that matches, is a near miss, or is undecided."""

    facts: ProcessFacts
    answer: Hit | NearMiss | Undecided
    details: Details | None


@attrs.frozen
class Survey:
    """The result for one machine. `unreadable` counts the processes whose executable may not be read.

    `hanging` has the pids of the processes that were matched only by their names, because a read hangs.
    """

    processes: int
    unreadable: int
    found: tuple[Found, ...]
    hanging: tuple[int, ...] = ()


@click.command("match")
@setting(
    "--config",
    type=click.Path(),
    default=DEFAULT_PATH,
    metavar="FILE",
    help="File that names the programs to look for.",
)
@click.option(
    "--program",
    "programs",
    multiple=True,
    metavar="NAME",
    help="An entry of killIfCommands to try, instead of a file; may be repeated.",
)
@setting(
    "--proc-root",
    type=click.Path(),
    default="/proc",
    metavar="DIR",
    help="Folder from which the command reads the processes.",
)
@setting("--output", "-o", type=click.Choice(["table", "json"]), default="table", help="Output format.")
def command(config: str, programs: Sequence[str], proc_root: str, output: str) -> None:
    """Show which running programs match, and which nearly match.

    For a program that matches, `run` requests the machine back. This command changes nothing. It reads the
    arguments of programs, but never shows them: they may contain secrets.

    Without --config and --program, it uses the list of the installed agent.
    """
    if programs:
        if is_given("config"):
            raise click.UsageError("--program and --config both say what to look for; give only one")
        config = "--program"
    elif service_follows_node():
        # The installed agent gets its list from the Node, and keeps a copy in this file.
        config = COPY_PATH
        if is_missing(config):
            raise NothingToMatch(NO_LIST)
    settings = config_of_programs(programs) if programs else load(config)
    procfs = Procfs(proc_root)
    surveyed = survey(settings, procfs)
    if hidden := procfs.why_processes_are_hidden():
        click.echo(f"Warning: {hidden}.", err=True)
    if output == "json":
        click.echo(json.dumps(_as_json(config, settings, surveyed), indent=2))
        return
    for line in (*_table(surveyed), *_notes(config, settings, surveyed)):
        click.echo(line)


def survey(config: AgentConfig, procfs: Procfs) -> Survey:
    """Match every process as the installed agent would. Only the process of this command is left out."""
    itself = _only_this_process(procfs)
    process_count = 0
    unreadable_exe_count = 0
    found = []
    hanging_pids = []
    for facts, reported in _examine_all(procfs, config, itself):
        if facts.read_hangs:
            hanging_pids.append(facts.pid)
        process_count += 1
        if facts.exe is None and not facts.is_kernel_thread and not facts.is_dead:
            unreadable_exe_count += 1
        if reported is not None:
            found.append(Found(facts, reported, details_of(facts.pid, procfs.root)))
    return Survey(
        process_count, unreadable_exe_count, tuple(sorted(found, key=_sort_key)), tuple(hanging_pids)
    )


def _only_this_process(procfs: Procfs) -> AgentIdentity:
    """Leave out no ancestor: it may be a listed program, such as the editor in whose terminal this runs."""
    itself = procfs.own_process_family()
    family = frozenset((pid, started) for pid, started in itself.family if pid == itself.pid)
    return AgentIdentity(pid=itself.pid, family=family)


def _examine_all(
    procfs: Procfs, config: AgentConfig, itself: AgentIdentity
) -> Iterator[tuple[ProcessFacts, Hit | Undecided | NearMiss | None]]:
    """Read and match each process in a job with a deadline, because a read of /proc can hang."""
    matcher = Matcher(config)
    near_misses = NearMisses(config)
    jobs = []
    for pid in _pids(procfs):
        job = Job(functools.partial(_examine, procfs, pid, matcher, near_misses, itself))
        # Start the next job soon even if this one hangs, so that the time-outs overlap and do not add up.
        job.wait(JOB_WAIT_SECONDS)
        jobs.append(job)
    for job in jobs:
        if examined := job.result():
            yield examined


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
) -> tuple[ProcessFacts, Hit | Undecided | NearMiss | None] | None:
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
        examined = lookups.with_hangs(facts), reported
        if not isinstance(result, Undecided):
            break
    return examined


def _sort_key(process: Found) -> tuple[bool, bool, int]:
    return not isinstance(process.answer, Hit), not isinstance(process.answer, NearMiss), process.facts.pid


def _table(surveyed: Survey) -> Iterator[str]:
    if not surveyed.found:
        return
    rows = [("PID", "COMM", "ANSWER", "PATTERN", "FIELD", "EXECUTABLE", "USER", "STARTED")]
    for process in surveyed.found:
        facts = process.facts
        exe = _printable(facts.exe) if facts.exe is not None else "?"
        user_and_start = (
            (process.details.user, format_instant(process.details.started)) if process.details else ("-", "-")
        )
        rows.append(
            (str(facts.pid), _printable(facts.comm), *_answer_cells(process.answer), exe, *user_and_start)
        )
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    for row in rows:
        yield "  ".join(map(str.ljust, row, widths)).rstrip()
    yield ""


def _answer_cells(answer: Hit | NearMiss | Undecided) -> tuple[str, str, str]:
    match answer:
        case Hit(pattern, field):
            return "fires", _printable(pattern), field.value
        case NearMiss(pattern, why):
            return f"near miss: {why.value}", _printable(pattern), "-"
        case Undecided():
            return "undecided", "-", "-"


def _notes(config: str, settings: AgentConfig, surveyed: Survey) -> Iterator[str]:
    """`config` names the source of the program list, and `settings` is its content."""
    fires = sum(isinstance(each.answer, Hit) for each in surveyed.found)
    near = sum(isinstance(each.answer, NearMiss) for each in surveyed.found)
    yield (
        f"{count_with_noun(surveyed.processes, 'process', 'processes')}: "
        f"{count_with_noun(fires, 'fires', 'fire')}, "
        f"{count_with_noun(near, 'near miss', 'near misses')}."
    )
    if not settings.has_program_or_trigger:
        yield f"Nothing can fire: {config} names no program to look for."
    yield from (f"Warning: {text}." for text in config_mistakes(settings))
    if surveyed.unreadable:
        yield (
            f"The executable of {count_with_noun(surveyed.unreadable, 'process', 'processes')} may not "
            "be read; "
            f"root, or CAP_SYS_PTRACE, sees more."
        )
    if surveyed.hanging:
        count = count_with_noun(len(surveyed.hanging), "process", "processes")
        yield (
            f"A read hangs, so only the name counts for {count}, such as {surveyed.hanging[0]}; "
            "check the host's network mounts."
        )
    if surveyed.found and not HAS_PSUTIL:
        yield f"psutil is not installed; to see user and start, {how_to_install('agent')}."


def _as_json(config: str, settings: AgentConfig, surveyed: Survey) -> dict[str, Any]:
    return {
        "config": config,
        "armed": settings.has_program_or_trigger,
        "processes": surveyed.processes,
        "unreadable": surveyed.unreadable,
        "hanging": list(surveyed.hanging),
        "fires": [
            {**_process_json(each), "pattern": each.answer.pattern, "field": each.answer.field.value}
            for each in surveyed.found
            if isinstance(each.answer, Hit)
        ],
        "nearMisses": [
            {**_process_json(each), "pattern": each.answer.pattern, "why": each.answer.why.value}
            for each in surveyed.found
            if isinstance(each.answer, NearMiss)
        ],
        "undecided": [_process_json(each) for each in surveyed.found if isinstance(each.answer, Undecided)],
    }


def _process_json(process: Found) -> dict[str, Any]:
    """Arguments are left out: they may contain secrets."""
    facts = process.facts
    details = process.details
    return {
        "pid": facts.pid,
        "comm": _printable(facts.comm),
        "exe": None if facts.exe is None else _printable(facts.exe),
        "user": details and details.user,
        "started": details and format_instant(details.started),
    }


def _printable(name: bytes | str) -> str:
    """Return a name that a terminal can show: a program may have control characters in its name."""
    text = name.decode("utf-8", "backslashreplace") if isinstance(name, bytes) else name
    # `ascii` gives the escape sequence in quotes, which the slice removes.
    return "".join(character if character.isprintable() else ascii(character)[1:-1] for character in text)
