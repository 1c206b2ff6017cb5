"""The main thread: it matches the programs that start, performs scans, and checks the host once a second."""

import time
from collections import deque
from typing import Final, NoReturn

from fivespot.adapters.node.detector import Choice, Detector, open_detector
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.node.workers import JOB_WAIT_SECONDS
from fivespot.agent.config.file import ListFile
from fivespot.agent.daemon.monitors.host import HostMonitor
from fivespot.agent.daemon.monitors.programs import Programs
from fivespot.agent.daemon.store import StateStore
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.actions import BeginScan
from fivespot.core.agent.events import ExecsLost, HostChecked, Matched, ScanFinished
from fivespot.core.agent.matching.proc_events import EventsLost
from fivespot.core.agent.rules.joins import is_joining
from fivespot.core.agent.rules.requests import expects_request
from fivespot.core.agent.rules.scans import read_config

_CHECK_INTERVAL: Final = 1.0
"""Seconds between two checks of the host."""
_CHECK_INTERVAL_IN_JOIN: Final = 0.2
"""The same during a join. Only a check begins the scan for a new list."""
_DETECTOR_RETRY: Final = 300.0
"""Seconds between two tries to use the kernel's events instead of polling."""


class Watcher:
    """Watches the host's processes, and sends matches, scan results and readings to the store as events.

    Args:
        store: takes the events.
        file: the file with the program list; None if the list comes from the Node.
        procfs: reads the processes.
        choice: which detector to open.
        host: takes the readings that are not about processes, such as sessions and load.
        telemetry: gets the matches, and the detector in use.

    Raises:
        DetectorUnavailable: the chosen detector does not work.
    """

    def __init__(
        self,
        store: StateStore,
        file: ListFile | None,
        procfs: Procfs,
        choice: Choice,
        host: HostMonitor,
        telemetry: Telemetry,
    ) -> None:
        self.scans: deque[BeginScan] = deque()
        """The scans that the decision has asked for, and that have not begun."""
        self._store = store
        self._file = file
        self._procfs = procfs
        self._choice = choice
        self._host = host
        self._telemetry = telemetry
        self._config = store.state.scans.config
        self._programs = Programs(procfs, self._config, telemetry, self._report_match)
        self._is_scanning = False
        self._check_interval = _CHECK_INTERVAL
        self._next_check_at = 0.0
        self._detector = self._open_detector()

    def run(self) -> NoReturn:
        """Match each program that starts, and check the host once a second. Only an exception ends this.

        The SystemExit of a signal is such an exception.
        """
        try:
            while True:
                self.check_if_due()
                self.poll()
        finally:
            self.close()

    def close(self) -> None:
        """Close the detector, and stop reconnecting to logind."""
        self._detector.source.close()
        self._host.sessions.stop()

    def scan_once(self) -> None:
        """Match every process that runs now, for `run --once`. Triggers such as an unlock are not read.

        The empty `HostChecked` makes the decision ask for its first scan.
        """
        self._store.send(HostChecked())
        self._begin_requested_scans()
        self.finish_scan()

    def check_if_due(self) -> None:
        """`check` the host if the last check is old enough."""
        if self._store.clocks().awake_seconds >= self._next_check_at:
            self.check()

    def check(self) -> None:
        """Send a changed program list and the host's readings, and begin the scans that result."""
        clocks = self._store.clocks()
        now = clocks.awake_seconds
        polls_as_fallback = self._choice is Choice.AUTO and self._detector.name is Choice.POLL
        if polls_as_fallback and now >= self._retry_kernel_events_at:
            self._replace_detector()
        self._send_list_if_changed()
        state = self._store.send(self._host.check(self._store.state, self._programs))
        self._check_interval = _CHECK_INTERVAL_IN_JOIN if is_joining(state, clocks) else _CHECK_INTERVAL
        self._next_check_at = now + self._check_interval
        self._begin_requested_scans()

    def poll(self) -> None:
        """Wait briefly for a program to start, and match it against the list. Then advance a running scan.

        The scan advances by only one process, so that it does not delay the kernel's events: a program may
        run for only a millisecond.
        """
        source = self._detector.source
        try:
            pid = source.wait(self._longest_wait())
        except EventsLost:
            self._telemetry.overflows += 1
            self._store.send(ExecsLost())
            self._begin_requested_scans()
            return
        if pid is not None:
            # `announces`: true for the kernel's events, which report a start at once; false for polling.
            self._programs.examine(pid, announced=source.announces)
        self._advance_scan()

    def finish_scan(self) -> None:
        """Match the remaining processes of the scan."""
        while self._is_scanning:
            time.sleep(0 if self._programs.can_read_next else JOB_WAIT_SECONDS)
            self._advance_scan()

    def _longest_wait(self) -> float:
        """Return the seconds that `poll` may wait for a new program without delaying the scan."""
        if self._programs.can_read_next:
            return 0
        return self._check_interval if self._programs.is_done else JOB_WAIT_SECONDS

    def _report_match(self, reason: str, executable: str) -> bool:
        """Return False if the match cannot lead to a request now."""
        return expects_request(self._store.send(Matched(reason, executable)))

    def _send_list_if_changed(self) -> None:
        if self._file is not None and self._file.has_changed():
            self._store.send(read_config(self._file.load))

    def _begin_requested_scans(self) -> None:
        while self.scans:
            scan = self.scans.popleft()
            old_config = self._config
            self._config = scan.config
            if scan.config != old_config:
                self._programs.switch_list(scan.config)
            # Reopen only a polling detector. Reopening the kernel's would lose the events in its buffer.
            if self._detector.name is Choice.POLL and scan.config.poll_interval != old_config.poll_interval:
                self._replace_detector()
            if scan.reports_known_matches:
                self._programs.report_again()
            self._programs.begin_scan(whole=scan.reads_all_processes)
            self._is_scanning = True

    def _advance_scan(self) -> None:
        self._programs.advance_scan()
        if self._is_scanning and self._programs.is_done:
            self._is_scanning = False
            # If the program list has changed during the scan, tell the decision before the scan's result.
            self._send_list_if_changed()
            hidden = self._procfs.why_processes_are_hidden()
            memory = self._host.memory
            self._store.send(
                ScanFinished(
                    why_incomplete=hidden,
                    owner_first=memory.is_owner_first(),
                    owner_first_due=memory.is_owner_first_due(),
                )
            )

    def _open_detector(self) -> Detector:
        self._retry_kernel_events_at = self._store.clocks().awake_seconds + _DETECTOR_RETRY
        detector = open_detector(self._choice, self._procfs, self._config.poll_interval.total_seconds())
        self._telemetry.use_detector(detector.name, detector.reason)
        return detector

    def _replace_detector(self) -> None:
        previous = self._detector
        self._detector = self._open_detector()
        previous.source.close()
