"""The agent's part of `ownerFirst`: the unit has no network, so the two share files (ADR/0056)."""

import time
from collections.abc import Callable
from pathlib import Path
from threading import Event, Thread
from typing import Final

import attrs

from fivespot.adapters.kube.client.errors import ApiError
from fivespot.adapters.node.shared_state import read_own_pods, read_shortage
from fivespot.adapters.node.state_files import write_state
from fivespot.adapters.node.weights import SHORTAGE
from fivespot.agent.kube.access import NoAccess
from fivespot.agent.kube.client import NodeClient
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.resources.own_pods import OwnPods
from fivespot.core.protocol.heartbeat import Heartbeat, of_words

_CHECK: Final = 0.2
"""Seconds between two reads of the unit's words. A Job counts a pod a second or two after its end."""
_FIRST_LIST: Final = 2.0
_LAST_LIST: Final = 300.0
"""Seconds between two lists of the pods. They double, because DaemonSets start soon after a join."""
_RETRY: Final = 30.0
_PART: Final = "own pods"


class MemoryDuty:
    """Tells the unit which pods are the Node's own, and gives the heartbeat the unit's words.

    Args:
        client: lists the pods. It has a connection of its own, so that no request waits for a list.
        state: the unit's folder. While it is missing, nothing is done.
        file: for the own pods.
        telemetry: gets the problem.
    """

    def __init__(self, client: NodeClient, state: Path, file: Path, telemetry: Telemetry) -> None:
        self._client, self._state, self._file, self._telemetry = client, state, file, telemetry
        self._loan: str | None = None
        """The Node's `loan_id`; None without a Node, or without the unit."""
        self._changed = Event()
        self._started = False
        self.on_news: Callable[[], None] = lambda: None

    def see(self, node: NodeState | None) -> None:
        """Take the Node of this host after a read."""
        before, self._loan = self._loan, node.loan_id if node is not None and self._state.is_dir() else None
        if before != self._loan:
            self._changed.set()
        if self._loan is not None and not self._started:
            self._started = True
            Thread(target=self._run, name="memory", daemon=True).start()

    def report(self) -> Heartbeat:
        """Return the unit's part of a heartbeat."""
        return of_words(self._shortage().split() if self._loan else ())

    def _shortage(self) -> str:
        return read_shortage(self._state / SHORTAGE)

    def _run(self) -> None:
        said, wait, list_at = self._shortage(), _FIRST_LIST, 0.0
        while True:
            if self._changed.wait(_CHECK if self._loan else _FIRST_LIST):
                self._changed.clear()
                wait, list_at = _FIRST_LIST, 0.0
            if (words := self._shortage()) != said:
                self.on_news()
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
