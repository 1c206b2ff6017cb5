"""The readings of the host beside its processes. The watcher takes them once a second."""

import os
from collections.abc import Callable, Mapping

import attrs

from fivespot.adapters.node.files import file_stamp, is_missing
from fivespot.agent.daemon.monitors.memory import MemoryMonitor
from fivespot.agent.daemon.monitors.programs import Programs
from fivespot.agent.daemon.monitors.sessions import SessionMonitor
from fivespot.core.agent.events import HostChecked
from fivespot.core.agent.rules.joins import needs_kubelet_files
from fivespot.core.agent.rules.triggers import load_limit, needs_sessions
from fivespot.core.agent.state import AgentState
from fivespot.core.errors import FivespotError


@attrs.frozen
class HostMonitor:
    """Reads the sessions, the load and the memory, as far as the program list and the Node ask for them.

    `processor_times` reads the owner's control groups. `files_of_join` are the paths that a join writes.
    """

    sessions: SessionMonitor
    memory: MemoryMonitor
    processor_times: Callable[[], Mapping[str, float]]
    files_of_join: tuple[str, ...]

    def check(self, state: AgentState, programs: Programs) -> HostChecked:
        """Return the state of the host as an event.

        Also start to follow logind if `onUnlock` needs that, and pass the Node to the memory monitor.
        """
        if needs_sessions(state):
            self.sessions.start()
        self.memory.check(state)
        times = None
        load_problem = ""
        if load_limit(state) is not None:
            try:
                times = self.processor_times()
            except FivespotError as error:
                load_problem = str(error)
        file = state.settings.while_exists
        return HostChecked(
            program_runs=programs.any_runs(),
            why_arguments_unread=programs.problem,
            reading_since=programs.oldest_read_started_at,
            desktop=self.sessions.desktop(),
            processor_times=times,
            load_problem=load_problem,
            # An unreadable folder must not make the agent uninstall itself.
            file_is_missing=bool(file) and is_missing(file),
            kubelet_files=self._kubelet_files() if needs_kubelet_files(state) else None,
        )

    def _kubelet_files(self) -> frozenset[object]:
        # Most paths are missing, and `access` is much cheaper than the exception of `stat`.
        stamps = (file_stamp(path) for path in self.files_of_join if os.access(path, os.F_OK))
        return frozenset(filter(None, stamps))
