"""Matches single processes for the watcher, and remembers those that count."""

import functools
import math
import time
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Final, NamedTuple

import attrs

from fivespot.adapters.node.proc_files import MAX_READS_IF_OLD_PROCESS
from fivespot.adapters.node.procfs import Examined, Procfs
from fivespot.adapters.node.workers import JOB_WAIT_SECONDS, MAX_WORKERS, Job, count_reads_in_flight
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.matching.lasting import EarlierHit
from fivespot.core.agent.matching.match import Hit, Matcher, MatchResult, Miss, Undecided
from fivespot.core.agent.matching.process import Exclusion, ProcessFacts
from fivespot.core.agent.matching.scans import Scan, next_scan
from fivespot.core.protocol.request import reason_of_program
from fivespot.core.texts.phrases import decoded_line

_MAX_LOGGED: Final = 50
"""Hanging processes that get a line. With more, the arguments of most other processes are unread, too."""
_PAUSE_AFTER_REPORT: Final = 0.05
"""Seconds for which a scan rests after its first report. The thread that sends the request needs the GIL."""
_TOO_MANY_HANGS: Final = (
    "many reads hang, so the arguments of other processes are unread; check the network mounts"
)
_MISSES_BY_ARGUMENTS: Final = (Miss(Exclusion.EXCEPTION), Miss(Exclusion.SYSTEM_JOB))


@attrs.define
class _MatchingProcess:
    """A process that matches. `earlier` is its last hit; None if that was a guess, because a read hung."""

    started: int
    earlier: EarlierHit | None = None
    is_reported: bool = False


class _Reading(NamedTuple):
    """A read of one process in a worker thread, with the matcher and the known match from when it began."""

    job: Job[Examined | None]
    pid: int
    announced: bool
    matcher: Matcher
    known_match: _MatchingProcess | None


class Programs:
    """Matches the host's processes with the program list, and remembers those that match.

    Worker threads only read /proc. Their results are handled in the watcher's thread, so no lock is needed.
    Only `any_runs` may wait for a slow read.

    `report` takes a match's reason and executable. If it returns False, the next scan calls it again.
    """

    def __init__(
        self, procfs: Procfs, config: AgentConfig, telemetry: Telemetry, report: Callable[[str, str], bool]
    ) -> None:
        self._procfs = procfs
        self._telemetry = telemetry
        self._report = report
        self._agent_identity = procfs.own_process_family()
        self._matcher = Matcher(config)
        self._scan = Scan()
        self._pids_to_read: list[int] = []
        """The pids that the current scan still has to match."""
        self._paused_until = 0.0
        """The monotonic time at which the scan's one pause ends; 0 until it has begun."""
        self._slow_reads: list[_Reading] = []
        """The unfinished reads. The list is replaced and never changed, because any thread may read it."""
        self._matching: dict[int, _MatchingProcess] = {}
        self._pids_to_reread: set[int] = set()
        self._logged_hangs: dict[int, int] = {}
        """By pid, the start time of each process for which a read of /proc has hung."""
        self._excluded_by_arguments: dict[int, tuple[int, bytes]] = {}
        """By pid, the start time and name of each process that does not count because of its arguments."""

    @property
    def can_read_next(self) -> bool:
        """Whether the scan can read another process now: one is left, a worker is free, and no pause runs."""
        if not self._pids_to_read or len(self._slow_reads) >= MAX_WORKERS:
            return False
        return time.monotonic() >= self._paused_until

    @property
    def is_done(self) -> bool:
        """Whether no process of the scan is left to read, and no slow read of /proc is still running."""
        return not (self._pids_to_read or self._slow_reads)

    @property
    def oldest_read_started_at(self) -> float:
        """The monotonic time at which the oldest unfinished read of /proc began; else infinity.

        A time long ago reveals a hang. Any thread may read this property.
        """
        return min((reading.job.begun_at for reading in self._slow_reads), default=math.inf)

    @property
    def problem(self) -> str:
        """Why a listed program may run unnoticed; empty if none can."""
        return _TOO_MANY_HANGS if count_reads_in_flight() >= MAX_READS_IF_OLD_PROCESS else ""

    def switch_list(self, config: AgentConfig) -> None:
        """Use the program list in `config`. Forget the processes that matched by a pattern now removed."""
        old_matcher = self._matcher
        self._matcher = Matcher(config)
        self._matching = {
            pid: process
            for pid, process in self._matching.items()
            if self._is_still_listed(process, old_matcher)
        }

    def _is_still_listed(self, process: _MatchingProcess, old_matcher: Matcher) -> bool:
        if process.earlier is None:  # a guess has no recorded pattern, so it stays
            return True
        hit = process.earlier.hit
        return old_matcher.entries_of(hit).issubset(self._matcher.entries_of(hit))

    def report_again(self) -> None:
        """Make the next scan report all matching processes, also those that were reported before."""
        for process in self._matching.values():
            process.is_reported = False

    def begin_scan(self, *, whole: bool) -> None:
        """Begin a scan of all processes (`whole`), or of those that are due. `advance_scan` does the reading.

        A process is due if it is new, matches, was undecided, or was not reached by the last scan. So are a
        few of the other processes, which take turns.
        """
        self._scan = next_scan(self._scan, self._procfs.pids())
        self._forget_ended_processes(running=self._scan.listed)
        if whole:
            pids = self._scan.listed
        else:
            pids = self._scan.due.union(self._pids_to_read, self._matching, self._pids_to_reread)
        self._pids_to_read = sorted(pids)
        self._pids_to_reread = set()
        self._paused_until = 0.0

    def _forget_ended_processes(self, running: frozenset[int]) -> None:
        self._matching = {pid: process for pid, process in self._matching.items() if pid in running}
        self._logged_hangs = {pid: started for pid, started in self._logged_hangs.items() if pid in running}
        self._excluded_by_arguments = {
            pid: identity for pid, identity in self._excluded_by_arguments.items() if pid in running
        }

    def advance_scan(self) -> None:
        """Handle the slow reads that have finished meanwhile, and match the next process of the scan."""
        finished = [reading for reading in self._slow_reads if reading.job.wait(0)]
        for reading in finished:
            self._slow_reads = [other for other in self._slow_reads if other is not reading]
            self._handle_finished_read(reading)
        if self.can_read_next:
            self.examine(self._pids_to_read.pop(), announced=False)

    def examine(self, pid: int, *, announced: bool) -> None:
        """Match one process, and report a new match. If the read is slow, `advance_scan` handles it later.

        `announced`: the kernel has just reported the exec of this process, so it counts even if it has ended
        by now.
        """
        known_match = self._matching.get(pid)
        earlier = known_match.earlier if known_match else None
        read_and_match = functools.partial(
            self._procfs.examine,
            pid,
            self._matcher,
            self._agent_identity,
            announced=announced,
            earlier=earlier,
        )
        reading = _Reading(Job(read_and_match), pid, announced, self._matcher, known_match)
        if reading.job.wait(JOB_WAIT_SECONDS):
            self._handle_finished_read(reading)
        else:
            self._slow_reads = [*self._slow_reads, reading]

    def any_runs(self) -> bool:
        """Return whether any matching process still runs. Stop at the first one: a browser has dozens."""
        while self._matching:
            pid, process = next(iter(self._matching.items()))
            if self._procfs.is_running(pid, process.started):
                return True
            del self._matching[pid]
        return False

    def _handle_finished_read(self, reading: _Reading) -> None:
        """Remember and report a process that matches, and forget a process that no longer matches.

        If a file in /proc has hung, the result rests on the process's name alone. The next scan reads such a
        process again, and also a process whose result is undecided.
        """
        if reading.matcher is not self._matcher:
            # The program list has changed during the read.
            self.examine(reading.pid, announced=reading.announced)
            return
        examined = reading.job.result()
        if examined is None:
            return  # the process has ended
        facts, result = examined
        if facts.read_hangs or isinstance(result, Undecided):
            self._pids_to_reread.add(facts.pid)
        if facts.read_hangs:
            self._log_hang(facts)
            if self._was_excluded_by_arguments(facts):
                return  # an earlier, complete read counts for more than the name
        else:
            self._update_exclusion_by_arguments(facts, result)
        if isinstance(result, Hit):
            self._handle_hit(facts, result)
        elif isinstance(result, Miss):
            self._handle_miss(facts.pid, reading)

    def _was_excluded_by_arguments(self, facts: ProcessFacts) -> bool:
        """A read that hangs has only the name, and must not turn an excluded process into a match."""
        return self._excluded_by_arguments.get(facts.pid) == (facts.started, facts.comm)

    def _update_exclusion_by_arguments(self, facts: ProcessFacts, result: MatchResult) -> None:
        if result in _MISSES_BY_ARGUMENTS:
            self._excluded_by_arguments[facts.pid] = facts.started, facts.comm
        else:
            self._excluded_by_arguments.pop(facts.pid, None)

    def _handle_miss(self, pid: int, reading: _Reading) -> None:
        """If another read has recorded a match for this pid since `reading` began, keep that newer one."""
        if self._matching.get(pid) is reading.known_match:
            self._matching.pop(pid, None)

    def _handle_hit(self, facts: ProcessFacts, hit: Hit) -> None:
        noticed_at = datetime.now(UTC)
        process = self._remember_match(facts, hit)
        if process.is_reported:
            return
        may_lead_to_request = self._report(reason_of_program(hit.pattern), hit.executable)
        if not may_lead_to_request:
            return  # the next scan reports it again
        process.is_reported = True
        self._pause_scan_once()
        self._log_match(facts, hit, noticed_at)

    def _remember_match(self, facts: ProcessFacts, hit: Hit) -> _MatchingProcess:
        """Create or update the record of a matching process. A reused pid gets a new record."""
        process = self._matching.get(facts.pid)
        if process is None or process.started != facts.started:
            process = _MatchingProcess(facts.started)
            self._matching[facts.pid] = process
        is_new_hit = process.earlier is None or process.earlier.hit != hit
        # If the read has hung, the hit is only a guess from the process's name.
        if is_new_hit and not facts.read_hangs:
            process.earlier = EarlierHit(hit, facts.started, facts.exe, facts.comm)
        return process

    def _pause_scan_once(self) -> None:
        has_paused = bool(self._paused_until)
        if not has_paused:
            self._paused_until = time.monotonic() + _PAUSE_AFTER_REPORT

    def _log_match(self, facts: ProcessFacts, hit: Hit, at: datetime) -> None:
        self._telemetry.matches += 1
        text = f"{hit.pattern} runs"
        if hit.guess:
            text = (
                f"{hit.pattern} may be running: {hit.guess.reason('the agent')}. "
                f"Check with `5spot-agent match` as root; {hit.guess.remedy}"
            )
        level = "warning" if hit.guess else "info"
        self._telemetry.log(level, text, at=at, pid=facts.pid, field=hit.field.value, **_log_fields(facts))

    def _log_hang(self, facts: ProcessFacts) -> None:
        if self._logged_hangs.get(facts.pid) == facts.started:
            return
        self._logged_hangs[facts.pid] = facts.started
        if len(self._logged_hangs) <= _MAX_LOGGED:
            text = "a read hangs, so only the name of this process counts; check the host's network mounts"
            rest = ". Further processes are not logged" if len(self._logged_hangs) == _MAX_LOGGED else ""
            self._telemetry.log("warning", text + rest, at=None, pid=facts.pid, **_log_fields(facts))


def _log_fields(facts: ProcessFacts) -> dict[str, str]:
    """Arguments are left out: they may be secret."""
    names = {"comm": facts.comm, "exe": facts.exe or b""}
    return {key: decoded_line(name) for key, name in names.items()}
