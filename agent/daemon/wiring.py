"""Connects the agent's decision to the threads that send its events and perform its actions."""

import functools
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from queue import SimpleQueue
from threading import Thread
from typing import Any, Final, NoReturn

import attrs

from fivespot.adapters.node.detector import Choice
from fivespot.adapters.node.power import power_supplies
from fivespot.adapters.node.procfs import Procfs
from fivespot.agent.config.file import ListFile
from fivespot.agent.config.node_list import read_copy
from fivespot.agent.daemon.effects.action_queue import ActionQueue
from fivespot.agent.daemon.effects.delay_lock import DelayLock
from fivespot.agent.daemon.effects.files import StateFiles
from fivespot.agent.daemon.effects.node import call_node
from fivespot.agent.daemon.effects.process import KubernetesSearch, log_or_exit
from fivespot.agent.daemon.effects.sleep_lock import LockHolder
from fivespot.agent.daemon.effects.wake_timer import call_systemd
from fivespot.agent.daemon.monitors.clock import host_clocks, send_ticks
from fivespot.agent.daemon.monitors.host import HostMonitor
from fivespot.agent.daemon.monitors.memory import MemoryMonitor
from fivespot.agent.daemon.monitors.sessions import SessionMonitor
from fivespot.agent.daemon.monitors.watcher import Watcher
from fivespot.agent.daemon.store import StateStore
from fivespot.agent.kube.client import NodeClient
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent import actions
from fivespot.core.agent.decide import start
from fivespot.core.agent.events import StatusAsked
from fivespot.core.agent.state import Clocks, Settings

_FLUSH_TIMEOUT: Final = 3.0
"""Seconds to wait for the disk, and for the reader of the log."""
_SYNC_TIMEOUT: Final = 120.0
"""Seconds for one sync of `run --once`. Each of its calls has a shorter limit."""


@attrs.frozen(kw_only=True)
class Surroundings:
    """What the agent reads and writes.

    Attributes:
        new_client: returns a client for the Node, with a connection of its own.
        files_of_join: the paths at which a new file shows that the host joins its cluster.
        choice: which detector to open.
        processor_times: reads the owner's control groups.
        owner_first_dir: the folder of `owner-first`.
        own_pods: the file that tells `owner-first` the Node's own pods.
        owner_first_unit: the file of its systemd unit; None if no unit uses that folder.
        supplies: reads the power supplies.
    """

    new_client: Callable[[], NodeClient]
    files_of_join: tuple[str, ...]
    procfs: Procfs
    choice: Choice
    processor_times: Callable[[], Mapping[str, float]]
    files: StateFiles
    owner_first_dir: Path
    own_pods: Path
    telemetry: Telemetry
    owner_first_unit: Path | None = None
    supplies: Callable[[], Iterable[Mapping[str, str]]] = power_supplies
    clocks: Callable[[], Clocks] = host_clocks


class Daemon:
    """The running agent. Its work begins with the first event.

    A test gives a `new_queue` without a thread, to choose the order of events.

    Raises:
        UnusableConfig: its file cannot be used, or matches nothing. A Node may get its list later.
        DetectorUnavailable: the chosen detector does not work.
    """

    def __init__(
        self, settings: Settings, around: Surroundings, new_queue: type[ActionQueue[Any]] = ActionQueue
    ) -> None:
        client = around.new_client()
        telemetry = around.telemetry
        list_file = None if settings.list_file is None else ListFile(settings.list_file)
        initial = start(
            settings,
            around.clocks(),
            node_name=client.given_name or "",
            # Without a list file, the program list comes from the Node. Start with its stored copy.
            listed=read_copy(around.files.list_copy) if list_file is None else list_file.load(),
            waiting=around.files.read_matches(),
            keep=None if settings.dry_run else around.files.read_keep(),
            loan=around.files.read_loan(),
        )
        self.store = StateStore(initial.state, self._enqueue, around.clocks)
        send = self.store.send

        self._node = new_queue("node", functools.partial(call_node, client), send)
        self._sleep_lock = new_queue("sleep lock", LockHolder(around.supplies).perform, send)
        self._delay_lock = new_queue("delay lock", DelayLock(send, around.supplies).perform, send)
        self._timer = new_queue("wake-up timer", call_systemd, send)
        self._files = new_queue("files", around.files.perform, send)
        self._log = new_queue("log", functools.partial(log_or_exit, telemetry), send)
        self._removal = new_queue("removal", KubernetesSearch(around.procfs).perform, send)
        self._ticks: SimpleQueue[actions.ScheduleTick] = SimpleQueue()
        for action in initial.actions:
            self._enqueue(action)
        self.flush()

        # Last, the monitors that send the events.
        memory = MemoryMonitor(
            self.store,
            around.new_client(),
            around.owner_first_dir,
            around.own_pods,
            telemetry,
            unit=around.owner_first_unit,
        )
        host = HostMonitor(SessionMonitor(send), memory, around.processor_times, around.files_of_join)
        self.watcher = Watcher(self.store, list_file, around.procfs, around.choice, host, telemetry)

    def run(self) -> NoReturn:
        """Run until an exception, such as the SystemExit of a signal."""
        self._start_clock()
        try:
            self.watcher.run()
        finally:
            self.flush()

    def run_once(self) -> None:
        """For `run --once`: read the Node, match the programs that run now, and deliver the request."""
        self._start_clock()
        self._sync()
        self.watcher.scan_once()
        self._sync()  # delivers the request, if the scan found a program
        self.flush()

    def flush(self) -> None:
        """Wait until the pending files and lines of the log are written."""
        self._files.flush(_FLUSH_TIMEOUT)
        self._log.flush(_FLUSH_TIMEOUT)

    def _start_clock(self) -> None:
        Thread(target=send_ticks, args=(self.store, self._ticks), name="clock", daemon=True).start()

    def _sync(self) -> None:
        """Make the agent read the Node and send its pending writes. Wait for both."""
        if not self.store.state.settings.dry_run:
            self.store.send_and_sync(StatusAsked(), _SYNC_TIMEOUT)

    def _enqueue(self, action: actions.Action) -> None:
        if isinstance(action, actions.NodeCall):
            self._node.put(action)
        elif isinstance(action, actions.SleepCall):
            self._sleep_lock.put(action)
        elif isinstance(action, actions.SetDelayLock):
            self._delay_lock.put(action)
        elif isinstance(action, actions.SetTimer):
            self._timer.put(action)
        elif isinstance(action, actions.FileWrite):
            self._files.put(action)
        elif isinstance(action, actions.BeginScan):
            self.watcher.scans.append(action)
        elif isinstance(action, actions.ScheduleTick):
            self._ticks.put(action)
        elif isinstance(action, actions.FindKubernetes):
            self._removal.put(action)
        else:
            self._log.put(action)
