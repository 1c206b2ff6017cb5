"""The agent's part of `ownerFirst`. That service has no network, so the two share files (ADR/0056)."""

import os
from pathlib import Path
from threading import Event, Thread
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.node.shared_state import read_own_pods, read_shortage
from fivespot.adapters.node.state_files import write_state
from fivespot.adapters.node.weights import SHORTAGE, in_force
from fivespot.agent.daemon.store import StateStore
from fivespot.agent.kube.access import NoAccess
from fivespot.agent.kube.client import NodeClient
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.events import ShortageRead
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.resources.own_pods import ListSchedule, OwnPods

_CHECK: Final = 0.2
"""Seconds between two reads of the shortage report. A Job counts a pod a second or two after its end."""
_IDLE_CHECK: Final = 2.0
"""Seconds between two such reads while the host is not lent."""
_PART: Final = "own pods"


class MemoryMonitor:
    """Exchanges files with the service `owner-first`: the Node's own pods, and the memory shortage.

    It writes which pods belong to the Node. It reads the service's shortage report, and sends that as an
    event for the heartbeat.

    Args:
        store: gets the shortage report as an event.
        client: lists the pods. It has a connection of its own, so that no request waits for a list.
        folder: the state folder of `owner-first`. While it is missing, nothing is done.
        file: the file to which the Node's own pods are written.
        telemetry: gets the problem if the pods cannot be listed, or the file cannot be written.
    """

    def __init__(
        self, store: StateStore, client: NodeClient, folder: Path, file: Path, telemetry: Telemetry
    ) -> None:
        """Prepare the exchange of files with the service `owner-first`, which has no network.

        `client` lists the Node's DaemonSet and static pods, which are written to `file`. The service's report
        of a memory shortage is read from its state `folder`, and sent to `store` for the heartbeat. The
        thread starts only when there is a Node and that folder.
        """
        self._store = store
        self._client = client
        self._folder = folder
        self._file = file
        self._telemetry = telemetry
        self._node: NodeState | None = None
        self._loan: str | None = None
        """The Node's `loan_id`; None without a Node, or without the unit."""
        self._changed = Event()
        self._schedule = ListSchedule()
        self._words = ""
        self._thread = Thread(target=self._run, name="memory", daemon=True)

    def is_owner_first(self) -> bool:
        """Whether `owner-first` gives the owner precedence over the pods now."""
        return self._has_unit() and in_force(self._folder)

    def check(self, node: NodeState | None) -> None:
        """Tell the thread if the Node's loan has changed. During a loan, also read the shortage report.

        The thread reads that report too, but it may be waiting for a list of pods.
        The thread then lists the Node's pods again. The report is that of `owner-first`, about the host's
        memory.
        """
        if node is not self._node:
            self._node = node
            self._follow(node.loan_id if node is not None and self._has_unit() else None)
        if self._loan:
            self._read_shortage()

    def _has_unit(self) -> bool:
        """Whether the state folder of `owner-first` exists, and this user may enter it."""
        return os.access(f"{self._folder}/.", os.X_OK)

    def _follow(self, loan: str | None) -> None:
        """If the loan has changed, wake or start the thread, so that it lists the pods again."""
        if loan == self._loan:
            return
        self._loan = loan
        self._changed.set()
        if self._thread.ident is None:
            self._thread.start()

    def _read_shortage(self) -> str:
        """Return the shortage report of `owner-first`, and send it as an event if it has changed."""
        words = read_shortage(self._folder / SHORTAGE)
        if words != self._store.state.heartbeats.shortage:
            self._store.send(ShortageRead(words))
        return words

    def _run(self) -> None:
        """Keep exchanging files with `owner-first`: often during a loan, and at once when it changes."""
        while True:
            self._changed.wait(_CHECK if self._loan else _IDLE_CHECK)
            self._poll()

    def _poll(self) -> None:
        """Read the memory shortage that `owner-first` reports, and list the Node's pods if that is due.

        A changed loan makes the list due at once. A changed report makes it due soon, because the report may
        name a DaemonSet's pod that has started since the last list.
        """
        if self._changed.is_set():
            self._changed.clear()
            self._schedule = ListSchedule()
        if (words := self._read_shortage()) != self._words:
            self._words = words
            self._schedule = self._schedule.after_shortage(self._store.clocks().awake)
        if self._store.clocks().awake >= self._schedule.due_at:
            succeeded = self._list()
            self._schedule = self._schedule.after_list(self._store.clocks().awake, succeeded=succeeded)

    def _list(self) -> bool:
        """Tell `owner-first` the Node's DaemonSet and static pods, which it ends last.

        Return whether that has worked. Whether the Node is closed (an empty `_loan`) is written first,
        because the list may fail. Without a Node, no pods are listed. A failure is reported as a warning.
        """
        before = read_own_pods(self._file)
        problem = ""
        own = attrs.evolve(before, closed=self._loan == "")
        try:
            self._write(before, own)
            if self._loan is not None:
                self._write(own, attrs.evolve(own, uids=self._client.own_pods()))
        except (ApiError, NoAccess, OSError) as error:
            problem = f"`ownerFirst` may take the pod of a DaemonSet for a borrower's: {error}"
        finally:
            self._client.close()
        self._telemetry.problem(_PART, problem, level="warning")
        return not problem

    def _write(self, before: OwnPods, own: OwnPods) -> None:
        """Write the file that names the Node's own pods for `owner-first`, if its content has changed."""
        if own != before:
            write_state(self._file, own.encoded())
