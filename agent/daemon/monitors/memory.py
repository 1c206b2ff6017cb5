"""The agent's part of `ownerFirst`: the unit has no network, so the two share files (ADR/0056)."""

import os
import time
from pathlib import Path
from threading import Event, Thread
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.node.shared_state import read_own_pods, read_shortage
from fivespot.adapters.node.state_files import write_state
from fivespot.adapters.node.weights import SHORTAGE, in_force
from fivespot.agent.daemon.store import Store
from fivespot.agent.kube.access import NoAccess
from fivespot.agent.kube.client import NodeClient
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.events import ShortageRead
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.resources.own_pods import OwnPods

_CHECK: Final = 0.2
"""Seconds between two reads of the unit's words. A Job counts a pod a second or two after its end."""
_FIRST_LIST: Final = 2.0
_LAST_LIST: Final = 300.0
"""Seconds between two lists of the pods. They double, because DaemonSets start soon after a join."""
_RETRY: Final = 30.0
_PART: Final = "own pods"


class MemoryMonitor:
    """Tells the unit which pods are the Node's own, and sends the unit's words for the heartbeat.

    Args:
        store: takes the words.
        client: lists the pods. It has a connection of its own, so that no request waits for a list.
        folder: the unit's. While it is missing, nothing is done.
        file: for the own pods.
        telemetry: gets the problem.
    """

    def __init__(
        self, store: Store, client: NodeClient, folder: Path, file: Path, telemetry: Telemetry
    ) -> None:
        self._store = store
        self._client = client
        self._folder = folder
        self._file = file
        self._telemetry = telemetry
        self._node: NodeState | None = None
        self._loan: str | None = None
        """The Node's `loan_id`; None without a Node, or without the unit."""
        self._changed = Event()
        self._thread = Thread(target=self._run, name="memory", daemon=True)

    def is_owner_first(self) -> bool:
        """Whether the unit gives the owner precedence over the pods."""
        return self._has_unit() and in_force(self._folder)

    def check(self, node: NodeState | None) -> None:
        """Follow the Node of this host. Also read the words, because the thread may wait for a list."""
        if node is not self._node:
            self._node = node
            self._follow(node.loan_id if node is not None and self._has_unit() else None)
        if self._loan:
            self._read_shortage()

    def _has_unit(self) -> bool:
        """Whether the unit's folder exists, and this user may enter it."""
        return os.access(f"{self._folder}/.", os.X_OK)

    def _follow(self, loan: str | None) -> None:
        if loan == self._loan:
            return
        self._loan = loan
        self._changed.set()
        if self._thread.ident is None:
            self._thread.start()

    def _read_shortage(self) -> str:
        """Return the unit's words, and send them if they are new."""
        words = read_shortage(self._folder / SHORTAGE)
        if words != self._store.state.heartbeats.shortage:
            self._store.send(ShortageRead(words))
        return words

    def _run(self) -> None:
        said, wait, list_at = self._read_shortage(), _FIRST_LIST, 0.0
        while True:
            if self._changed.wait(_CHECK if self._loan else _FIRST_LIST):
                self._changed.clear()
                wait, list_at = _FIRST_LIST, 0.0
            if (words := self._read_shortage()) != said:
                # The unit may have named the new pod of a DaemonSet.
                said, list_at = words, min(list_at, time.monotonic() + _FIRST_LIST)
            if time.monotonic() >= list_at:
                wait = wait if self._list() else min(wait, _RETRY)
                list_at, wait = time.monotonic() + wait, min(2 * wait, _LAST_LIST)

    def _list(self) -> bool:
        """Bring the file up to date, and return whether that has worked."""
        before, problem = read_own_pods(self._file), ""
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
        if own != before:
            write_state(self._file, own.encoded())
