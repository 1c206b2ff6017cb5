"""The agent's part of `ownerFirst`. That service has no network, so the two share files (ADR/0056).

The agent writes whether the Node's machine wants the service, which pods are the Node's own, and whether the
Node is closed. The service writes a report when memory is short, and the agent sends that as an event, for
the heartbeat.
"""

import os
from pathlib import Path
from threading import Event, Thread
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.node.shared_state import read_own_pods, read_shortage
from fivespot.adapters.node.state_files import set_flag_file, write_state
from fivespot.adapters.node.weights import SHORTAGE_REPORT_FILE, is_owner_first_in_force
from fivespot.agent.daemon.store import StateStore
from fivespot.agent.kube.access import NoAccess
from fivespot.agent.kube.client import NodeClient
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.events import ShortageRead
from fivespot.core.agent.resources.own_pods import WANTED_NAME, ListSchedule, OwnPods
from fivespot.core.agent.rules.owner_first import is_owner_first_wanted
from fivespot.core.agent.state import AgentState, KnownNode

_POLL_INTERVAL: Final = 0.2
"""Seconds between two reads of the shortage report. A Job counts a pod a second or two after its end."""
_IDLE_POLL_INTERVAL: Final = 2.0
"""Seconds between two such reads while the host is not lent."""
_START_TIMEOUT: Final = 20.0
"""Seconds for `owner-first` to act once it is wanted.

If it starts after the agent, it learns that at the next read of the Node. It looks every two seconds.
"""
_PART: Final = "own pods"


class MemoryMonitor:
    """Exchanges the files with `owner-first`. Its thread starts when there is a Node, and `folder` exists.

    Args:
        store: gets the shortage report as an event.
        client: lists the pods. It has a connection of its own, so that no request waits for a list.
        folder: the state folder of `owner-first`. While it is missing, nothing is done.
        file: the file to which the Node's own pods are written.
        telemetry: gets the problem if the pods cannot be listed, or the file cannot be written.
        unit: the file of the systemd unit of `owner-first`; None if no unit uses `folder`.
    """

    def __init__(
        self,
        store: StateStore,
        client: NodeClient,
        folder: Path,
        file: Path,
        telemetry: Telemetry,
        *,
        unit: Path | None,
    ) -> None:
        self._store = store
        self._client = client
        self._folder = folder
        self._file = file
        self._telemetry = telemetry
        self._unit = unit
        self._known_node: KnownNode | None = None
        self._wanted_since: float | None = None
        self._loan_id: str | None = None
        """Empty while the Node is closed; None without a Node, or without the folder of `owner-first`."""
        self._loan_changed = Event()
        self._schedule = ListSchedule()
        self._last_shortage = ""
        self._thread = Thread(target=self._run, name="memory", daemon=True)

    def is_owner_first(self) -> bool:
        """Whether `owner-first` gives the owner precedence over the pods now."""
        return self._has_state_folder() and is_owner_first_in_force(self._folder)

    def is_owner_first_due(self) -> bool:
        """Whether `owner-first` is installed, and has been wanted for long enough to be in force."""
        if self._unit is None or self._wanted_since is None:
            return False
        waited = self._store.clocks().awake_seconds - self._wanted_since
        return waited >= _START_TIMEOUT and os.path.lexists(self._unit)

    def check(self, state: AgentState) -> None:
        """Pass each read of the Node on. During a loan, also read the shortage report.

        The memory thread reads it too, but may be blocked while it lists pods. This method runs in another
        thread, so a slow list delays no report.
        """
        if state.known_node is not self._known_node:
            self._known_node = state.known_node
            wanted = is_owner_first_wanted(state.known_node)
            if wanted is not None:
                self._publish_wanted(wanted=wanted)
            node = state.node
            if node is not None and self._has_state_folder():
                self._set_loan_id(node.loan_id)
            else:
                self._set_loan_id(None)
        if self._loan_id:
            self._read_shortage()

    def _publish_wanted(self, *, wanted: bool) -> None:
        if not wanted:
            self._wanted_since = None
        elif self._wanted_since is None:
            self._wanted_since = self._store.clocks().awake_seconds
        if not self._has_state_folder():
            return
        problem = ""
        try:
            set_flag_file(self._file.with_name(WANTED_NAME), on=wanted)
        except OSError as error:
            problem = f"`owner-first` cannot learn whether the machine has `ownerFirst`: {error}"
        self._telemetry.set_problem("ownerFirst", problem, level="warning")

    def _has_state_folder(self) -> bool:
        """Whether the state folder of `owner-first` exists, and this user may enter it."""
        return os.access(f"{self._folder}/.", os.X_OK)

    def _set_loan_id(self, loan_id: str | None) -> None:
        """If the loan has changed, wake or start the thread, so that it lists the pods again."""
        if loan_id == self._loan_id:
            return
        self._loan_id = loan_id
        self._loan_changed.set()
        if self._thread.ident is None:
            self._thread.start()

    def _read_shortage(self) -> str:
        """Return the report, empty without one. Also send it if the agent's state has another text."""
        shortage = read_shortage(self._folder / SHORTAGE_REPORT_FILE)
        if shortage != self._store.state.heartbeats.memory_shortage_words:
            self._store.send(ShortageRead(shortage))
        return shortage

    def _run(self) -> None:
        while True:
            self._loan_changed.wait(_POLL_INTERVAL if self._loan_id else _IDLE_POLL_INTERVAL)
            self._poll()

    def _poll(self) -> None:
        if self._loan_changed.is_set():
            self._loan_changed.clear()
            self._schedule = ListSchedule()  # a new schedule is due at once
        shortage = self._read_shortage()
        if shortage != self._last_shortage:
            self._last_shortage = shortage
            self._schedule = self._schedule.after_shortage(self._store.clocks().awake_seconds)
        if self._store.clocks().awake_seconds >= self._schedule.due_at:
            succeeded = self._publish_own_pods()
            self._schedule = self._schedule.after_list(
                self._store.clocks().awake_seconds, succeeded=succeeded
            )

    def _publish_own_pods(self) -> bool:
        """Return whether the file is up to date."""
        stored = read_own_pods(self._file)
        problem = ""
        is_node_closed = self._loan_id == ""
        with_closed_flag = attrs.evolve(stored, closed=is_node_closed)
        try:
            # Write the flag first, because the request that lists the pods may fail.
            self._write_if_changed(old=stored, new=with_closed_flag)
            has_node_and_owner_first = self._loan_id is not None
            if has_node_and_owner_first:
                with_pods = attrs.evolve(with_closed_flag, uids=self._client.own_pods())
                self._write_if_changed(old=with_closed_flag, new=with_pods)
        except (ApiError, NoAccess, OSError) as error:
            problem = f"`ownerFirst` may take the pod of a DaemonSet for a borrower's: {error}"
        finally:
            self._client.close()
        self._telemetry.set_problem(_PART, problem, level="warning")
        return not problem

    def _write_if_changed(self, old: OwnPods, new: OwnPods) -> None:
        if new != old:
            write_state(self._file, new.encoded())
