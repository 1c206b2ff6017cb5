"""Matches single processes for the watcher, and remembers those that count."""

import functools
import math
import time
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Final, NamedTuple

import attrs

from fivespot.adapters.node.proc_files import LIMIT_OLD
from fivespot.adapters.node.procfs import Examined, Procfs
from fivespot.adapters.node.workers import JOB_WAIT, MAX_WORKERS, Job, waiting
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.matching.lasting import Earlier
from fivespot.core.agent.matching.match import Hit, Matcher, Miss, Undecided
from fivespot.core.agent.matching.process import Exclusion, ProcessFacts
from fivespot.core.agent.matching.scans import Scan, next_scan
from fivespot.core.protocol.request import reason_of_program
from fivespot.core.text import one_line

_MAX_LOGGED: Final = 50
"""Hanging processes that get a line. With more, the arguments of most other processes are unread, too."""
_PAUSE: Final = 0.05
"""Seconds for which a scan rests after its first report. The thread that sends it needs the interpreter."""
_TOO_MANY: Final = "many reads hang, so the arguments of other processes are unread; check the network mounts"
_BY_ARGUMENTS: Final = (Miss(Exclusion.EXCEPTION), Miss(Exclusion.SYSTEM_JOB))


@attrs.define
class _Counted:
    """A process that matches. `earlier` is None if the hit was a guess, because a read hung."""

    started: int
    earlier: Earlier | None = None
    reported: bool = False


class _Reading(NamedTuple):
    """A job that reads one process, with the matcher and the `_Counted` entry from when the job started."""

    job: Job[Examined | None]
    pid: int
    announced: bool
    matcher: Matcher
    counted: _Counted | None


class Programs:
    """Matches the host's processes with the program list, and remembers those that match.

    Only `any_runs` may wait for a slow read of /proc.

    `report` takes a match's reason and executable. If it returns False, the next scan calls it again.
    """

    def __init__(
        self, procfs: Procfs, config: AgentConfig, telemetry: Telemetry, report: Callable[[str, str], bool]
    ) -> None:
        """Prepare to match the host's processes with the program list in `config`.

        `report` takes the reason and the executable of a match. If it returns False, the next scan calls it
        again. `_late` has the reads of /proc that are still running, `_counted` the processes that match, and
        `_undecided` the pids to read again.
        """
        self._procfs = procfs
        self._telemetry = telemetry
        self._report = report
        self._itself = procfs.itself()
        self._matcher = Matcher(config)
        self._scan = Scan()
        self._unread: list[int] = []
        """The pids that the current scan still has to match."""
        self._paused_until = 0.0
        self._late: list[_Reading] = []
        self._counted: dict[int, _Counted] = {}
        self._undecided: set[int] = set()
        self._hanging: dict[int, int] = {}
        """The start of each process of which a read has hung."""
        self._spared: dict[int, tuple[int, bytes]] = {}
        """The start and name of each process that its arguments spare. A later hang leaves no doubt."""

    @property
    def has_unread(self) -> bool:
        """Whether the scan can read another process now: one is left, a worker is free, and no pause runs."""
        return bool(self._unread) and len(self._late) < MAX_WORKERS and time.monotonic() >= self._paused_until

    @property
    def is_done(self) -> bool:
        """Whether no process of the scan is left to read, and no slow read of /proc is still running."""
        return not (self._unread or self._late)

    @property
    def waits_since(self) -> float:
        """The monotonic start of the oldest unfinished read of /proc, which reveals a hang; else infinity.

        Any thread may ask.
        """
        return min((it.job.begun for it in self._late), default=math.inf)

    @property
    def problem(self) -> str:
        """Why a listed program may run unnoticed; empty if none can."""
        return _TOO_MANY if waiting() >= LIMIT_OLD else ""

    def use(self, config: AgentConfig) -> None:
        """Switch to another program list. Forget the processes that matched by an entry which it lacks."""
        before = self._matcher
        self._matcher = Matcher(config)
        self._counted = {
            pid: it
            for pid, it in self._counted.items()
            if not it.earlier or before.entries_of(it.earlier.hit) <= self._matcher.entries_of(it.earlier.hit)
        }

    def report_again(self) -> None:
        """Make the next scan report all matching processes, also those that were reported before.

        A program that already runs has to request the host again when a loan begins.
        """
        for counted in self._counted.values():
            counted.reported = False

    def begin_scan(self, *, whole: bool) -> None:
        """Begin a scan of all processes, or of those that are due. It includes the rest of the last one.

        Due are the new, the matching and the undecided processes, and some older ones in turn. Processes that
        have ended are forgotten. `proceed` does the reading.
        """
        self._scan = scan = next_scan(self._scan, self._procfs.pids())
        self._counted = {pid: it for pid, it in self._counted.items() if pid in scan.listed}
        self._hanging = {pid: it for pid, it in self._hanging.items() if pid in scan.listed}
        self._spared = {pid: it for pid, it in self._spared.items() if pid in scan.listed}
        due = scan.listed if whole else scan.due.union(self._unread, self._counted, self._undecided)
        self._unread = sorted(due)
        self._undecided = set()
        self._paused_until = 0.0

    def proceed(self) -> None:
        """Handle the slow reads that have finished meanwhile, and match the next process of the scan."""
        for reading in [it for it in self._late if it.job.wait(0)]:
            self._late = [it for it in self._late if it is not reading]
            self._take(reading)
        if self.has_unread:
            self.examine(self._unread.pop(), announced=False)

    def examine(self, pid: int, *, announced: bool) -> None:
        """Match one process, and report a new match. If the read is slow, `proceed` handles it later.

        `announced`: the kernel has just reported the exec of this process, so it counts even if it has ended
        by now.
        """
        counted = self._counted.get(pid)
        earlier = counted.earlier if counted else None
        examine = functools.partial(
            self._procfs.examine, pid, self._matcher, self._itself, announced=announced, earlier=earlier
        )
        reading = _Reading(Job(examine), pid, announced, self._matcher, counted)
        if reading.job.wait(JOB_WAIT):
            self._take(reading)
        else:
            self._late = [*self._late, reading]

    def any_runs(self) -> bool:
        """Return whether any matching process still runs. Stop at the first one: a browser has dozens."""
        while self._counted:
            pid, counted = next(iter(self._counted.items()))
            if self._procfs.runs(pid, counted.started):
                return True
            del self._counted[pid]
        return False

    def _take(self, reading: _Reading) -> None:
        """Record the result of a finished read. If the program list has changed since, read again.

        A match is remembered and reported, and a miss forgets the process. An undecided or hanging one is
        read again by the next scan. `_spared` has the processes that their arguments have excluded, so that a
        later hang does not make them count by their name. A miss forgets only the match that was known when
        its read began.
        """
        if reading.matcher is not self._matcher:
            self.examine(reading.pid, announced=reading.announced)
            return
        if (examined := reading.job.result()) is None:
            return
        facts, answer = examined
        if facts.hangs or isinstance(answer, Undecided):
            self._undecided.add(facts.pid)
        if facts.hangs:
            self._log_hang(facts)
            if self._spared.get(facts.pid) == (facts.started, facts.comm):
                return
        elif answer in _BY_ARGUMENTS:
            self._spared[facts.pid] = facts.started, facts.comm
        else:
            self._spared.pop(facts.pid, None)
        if isinstance(answer, Hit):
            self._count(facts, answer)
        # A late miss may be older than the hit of the same pid.
        elif isinstance(answer, Miss) and self._counted.get(facts.pid) is reading.counted:
            self._counted.pop(facts.pid, None)

    def _count(self, facts: ProcessFacts, hit: Hit) -> None:
        """Remember a matching process. Report and log it, unless that was done before.

        The report requests the host back. If it cannot lead to a request now, the next scan repeats it. After
        its first report a scan pauses, so that the thread that sends the request gets the interpreter.
        """
        at = datetime.now(UTC)
        counted = self._counted.get(facts.pid)
        if counted is None or counted.started != facts.started:
            counted = self._counted[facts.pid] = _Counted(facts.started)
        if not facts.hangs and (counted.earlier is None or counted.earlier.hit != hit):
            counted.earlier = Earlier(hit, facts.started, facts.exe, facts.comm)
        if counted.reported or not self._report(reason_of_program(hit.pattern), hit.executable):
            return
        counted.reported = True
        self._paused_until = self._paused_until or time.monotonic() + _PAUSE
        self._telemetry.matches += 1
        self._telemetry.log(
            "info", f"{hit.pattern} runs", at=at, pid=facts.pid, field=hit.field.value, **_names(facts)
        )

    def _log_hang(self, facts: ProcessFacts) -> None:
        """Warn once for each process whose read from /proc hangs. Stop after `_MAX_LOGGED` processes."""
        if self._hanging.get(facts.pid) == facts.started:
            return
        self._hanging[facts.pid] = facts.started
        if len(self._hanging) <= _MAX_LOGGED:
            text = "a read hangs, so only the name of this process counts; check the host's network mounts"
            rest = ". Further processes are not logged" if len(self._hanging) == _MAX_LOGGED else ""
            self._telemetry.log("warning", text + rest, at=None, pid=facts.pid, **_names(facts))


def _names(facts: ProcessFacts) -> dict[str, str]:
    """Return a process's name and executable as log fields. Arguments are left out: they may be secret."""
    names = {"comm": facts.comm, "exe": facts.exe or b""}
    return {key: one_line(name.decode("utf-8", "backslashreplace")) for key, name in names.items()}
