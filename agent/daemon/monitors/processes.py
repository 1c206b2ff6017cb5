"""Matches the programs of this host: those that start, and those that already run."""

import functools
import time
from collections.abc import Callable
from threading import Event
from typing import Final, NoReturn

import attrs

from fivespot.adapters.node.detector import Choice, Detector, open_detector
from fivespot.adapters.node.processor_time import processor_times
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.workers import PATIENCE
from fivespot.agent.config.file import NothingToMatch, UnusableConfig
from fivespot.agent.config.lists import FileList, NodeList
from fivespot.agent.daemon.monitors.load import Load
from fivespot.agent.daemon.monitors.programs import Programs
from fivespot.agent.daemon.monitors.sessions import Unlocks
from fivespot.agent.daemon.presence import OwnerPresence
from fivespot.agent.daemon.trigger_source import TriggerSource
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.config.digest import list_digest
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.matching.proc_events import EventsLost
from fivespot.core.agent.owner.presence import Sign
from fivespot.core.agent.resources.weights import OWNER_GROUP
from fivespot.core.protocol.duties import LOAD, UNLOCK, Trigger
from fivespot.core.protocol.heartbeat import Heartbeat

_TICK: Final = 1.0
"""Seconds between two checks of the list and of `newly_armed`."""
_SCAN: Final = 15.0
"""Seconds between two scans. They find forks, and programs that change their name after the start."""
_RETRY: Final = 300.0
"""Seconds between two tries to use the kernel's events instead of polling."""


@attrs.define(eq=False, repr=False, slots=False)
class Watcher:
    """Reports each process that matches, once.

    Args:
        source: of the configuration. It is read again when it changes.
        procfs: reads the processes.
        choice: of the detector.
        telemetry: gets problems, matches, and the detector in use.
        submit: takes a match's reason and executable. If it returns False, the next scan submits it again.
        scanned: takes the list and the triggers after each scan.
        newly_armed: when it is set, the programs that already run have to be submitted again.
        presence: gets each match, and the signs of the owner once a second.
        ticked: is called after that.
        load_cgroups: the owner's control groups, as for `processor_times`.

    Raises:
        UnusableConfig: a file cannot be used, or matches nothing. A Node may get its list later.
        DetectorUnavailable: the chosen detector does not work.
    """

    source: FileList | NodeList
    _procfs: Procfs
    _choice: Choice
    _telemetry: Telemetry
    _submit: Callable[[str, str], bool]
    _scanned: Callable[[Heartbeat], None]
    _newly_armed: Event
    presence: OwnerPresence
    _ticked: Callable[[], None]
    _load_cgroups: str = OWNER_GROUP

    def __attrs_post_init__(self) -> None:
        self._scanning = self._running = False
        self._hidden = ""
        self._stamp = self.source.stamp()
        self.config = AgentConfig()
        """The configuration in force."""
        self.config = self.source.load() if isinstance(self.source, FileList) else self._load()
        self._programs = Programs(self._procfs, self.config, self._telemetry, self._report)
        self._detector = self._open()
        self.sources: dict[Trigger, TriggerSource] = {
            UNLOCK: Unlocks(self._report, self._telemetry),
            LOAD: Load(functools.partial(processor_times, self._load_cgroups), self._telemetry),
        }
        self._working: dict[Trigger, bool] = {}
        """Whether each trigger's source worked at the last tick. One that is off, or starts, is missing."""
        self._lasting: list[str] = []
        """The states that counted like a running program at the last tick."""
        self._next_tick = self._next_scan = 0.0
        self._stepped_at = time.monotonic()

    @property
    def stalled_for(self) -> float:
        """Seconds since the last step, without suspends. The read of a list on dead NFS can hang."""
        return time.monotonic() - min(self._stepped_at, self._programs.waits_since)

    @property
    def triggers(self) -> tuple[Trigger, ...]:
        """The triggers that the list or the Node asks for."""
        return tuple(it for it, source in self.sources.items() if source.is_on or it in self.config.triggers)

    def run(self) -> NoReturn:
        """Watch until an exception, such as the SystemExit of a signal."""
        try:
            self._tick()
            while True:
                self._step()
                self._stepped_at = time.monotonic()
        finally:
            self._detector.source.close()

    def scan(self) -> None:
        """Match every process that runs now."""
        self._reload()
        self._begin_scan(whole=True)
        while self._scanning:
            self._scan_next()
            time.sleep(0 if self._programs.has_unread else PATIENCE)

    def _begin_scan(self, *, whole: bool = False) -> None:
        self._next_scan = time.monotonic() + _SCAN
        self._scanning = True
        self._programs.begin_scan(whole=whole)
        self._hidden = self._procfs.hidden_problem()
        self._telemetry.problem("processes", self._hidden)
        # With `awayFor`, a state counts like a program that runs: its beginning may have been missed.
        for source in self.sources.values():
            if why := source.lasting_reason:
                self._report(why, "")

    def _scan_next(self) -> None:
        self._programs.proceed()
        if self._scanning and self._programs.is_done:
            self._scanning = False
            # A heartbeat that says nothing about a trigger would look like that of an older agent.
            connecting = any(it not in self._working for it in self.triggers)
            # A heartbeat for the previous list would open a plain Node.
            outdated = self.source.stamp() != self._stamp
            if not (connecting or outdated or self._procfs.hidden_problem()):
                failed = frozenset([it for it in self.triggers if not self._working[it]])
                working = frozenset(self.triggers) - failed
                self._scanned(Heartbeat(digest=list_digest(self.config), fulfilled=working, failed=failed))

    def _step(self) -> None:
        """Compare the next program that starts with the configuration, and then one process of a scan.

        A scan must not delay the events, because a program may run for only a millisecond.
        """
        source, programs = self._detector.source, self._programs
        try:
            pid = source.wait(0 if programs.has_unread else _TICK if programs.is_done else PATIENCE)
        except EventsLost:
            self._telemetry.overflows += 1
            self._telemetry.log(
                "warning", "the kernel dropped events, because programs start too fast; reading all processes"
            )
            self._begin_scan(whole=True)
            return
        if pid is not None:
            programs.examine(pid, announced=source.announces)
        self._scan_next()
        if time.monotonic() >= self._next_tick:
            self._tick()

    def _tick(self) -> None:
        now = time.monotonic()
        self._next_tick = now + _TICK
        if self._choice is Choice.AUTO and self._detector.name is Choice.POLL and now >= self._next_try:
            self._replace_detector()
        self._reload()
        for trigger, source in self.sources.items():
            source.turn(self.presence.node, listed=trigger in self.config.triggers)
        problems = {trigger: source.problem for trigger, source in self.sources.items()}
        before = self._working, self._lasting
        self._working = {it: not why for it, why in problems.items() if why is not None}
        self._lasting = [it.lasting_reason for it in self.sources.values()]
        if self._newly_armed.is_set():
            self._newly_armed.clear()
            self._programs.report_again()
            self._begin_scan(whole=True)
        elif now >= self._next_scan or (self._working, self._lasting) != before:
            # The end of a scan renews the heartbeat.
            self._begin_scan()
        self._check_presence()
        self._ticked()

    def _check_presence(self) -> None:
        self._running = self._programs.any_runs()
        signs = [source.sign for source in self.sources.values()]
        signs += [Sign.PROGRAM] if self._running else []
        self._telemetry.problem("arguments", unread := self._programs.problem)
        signs += [Sign.UNKNOWN] if self._hidden or unread or not self.config.armed else []
        self.presence.checked([sign for sign in signs if sign is not None])

    def _report(self, why: str, executable: str) -> bool:
        self.presence.interrupt()
        return self._submit(why, executable)

    def _load(self) -> AgentConfig:
        """Return the configuration that is in force from now on, and report its problem."""
        try:
            config, problem = self.source.load(), ""
        except NothingToMatch as error:
            config, problem = AgentConfig(), str(error)
        except UnusableConfig as error:
            config, problem = self.config, f"{error}; the previous configuration stays in force"
        self._telemetry.problem("configuration", problem)
        return config

    def _reload(self) -> None:
        if (stamp := self.source.stamp()) == self._stamp:
            return
        # A scan that has ended since the change was not reported.
        self._stamp, self._next_scan = stamp, 0.0
        if (config := self._load()) == self.config:
            return
        self._telemetry.log("info", f"read {self.source.name}")
        interval = self.config.poll_interval
        self.config = config
        self._programs.use(config)
        self.presence.interrupt()
        # A new detector would lose the events that wait in the present one.
        if self._detector.name is Choice.POLL and config.poll_interval != interval:
            self._replace_detector()
        self._newly_armed.set()

    def _open(self) -> Detector:
        self._next_try = time.monotonic() + _RETRY
        detector = open_detector(self._choice, self._procfs, self.config.poll_interval.total_seconds())
        self._telemetry.use_detector(detector.name, detector.reason)
        return detector

    def _replace_detector(self) -> None:
        previous, self._detector = self._detector, self._open()
        previous.source.close()
