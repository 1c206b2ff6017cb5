"""Delivers `5spot-agent request --until` to the Node. Until then, a file keeps it through a reboot."""

from datetime import UTC, datetime
from pathlib import Path
from threading import Lock
from typing import TYPE_CHECKING

from fivespot.adapters.node.files import read_file, remove_file, replace_file
from fivespot.agent.status import Status
from fivespot.core.agent.node import NodeState
from fivespot.core.instant import format_instant, instant_or_none

if TYPE_CHECKING:
    from fivespot.core.ports import ReclaimRequester


class Keeper:
    """Has the owner's last wish until the Node has it. From then on, only the Node counts.

    Args:
        path: of the file; None for none.
        status: gets the problems of the file.
    """

    def __init__(self, path: Path | None, status: Status) -> None:
        self._path, self._status = path, status
        self._lock = Lock()
        self.waiting: datetime | None = None
        """The end that the Node does not have yet. One that has passed takes the request back."""
        try:
            if path is not None:
                self.waiting = instant_or_none((read_file(path) or b"").decode(errors="replace").strip())
        except OSError as error:
            self._report(error)

    def ask(self, until: datetime) -> None:
        """Take a new end."""
        with self._lock:
            self._store(until)

    def deliver(self, client: "ReclaimRequester", node: NodeState) -> NodeState:
        """Write the waiting end, and return the Node with it. A Node of Cluster API cannot be kept.

        Raises:
            FivespotError: the request has failed, and the end still waits.
        """
        if (until := self.waiting) is None:
            return node
        node = client.keep(node, until, datetime.now(UTC)) if node.is_plain else node
        with self._lock:
            if self.waiting is until:
                self._store(None)
        return node

    def drop(self, *, ended_by: datetime) -> None:
        """Forget an end that is not later than this, because the host has no Node."""
        with self._lock:
            if self.waiting is not None and self.waiting <= ended_by:
                self._store(None)

    def _store(self, until: datetime | None) -> None:
        self.waiting = until
        try:
            if self._path is not None and until is None:
                remove_file(self._path)
            elif self._path is not None and until is not None:
                self._path.parent.mkdir(exist_ok=True)
                replace_file(self._path, f"{format_instant(until)}\n".encode())
        except OSError as error:
            self._report(error)

    def _report(self, error: OSError) -> None:
        why = (
            f"{self._path}: {error.strerror}; a restart would lose a `request --until` that is not delivered"
        )
        self._status.log("warning", why)
