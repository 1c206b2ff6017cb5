"""Delivers `5spot-agent request --until` to the Node, and again if the Node registers again."""

from datetime import UTC, datetime
from pathlib import Path
from threading import Lock
from typing import TYPE_CHECKING

from fivespot.adapters.kube.client.errors import ApiError, Conflict, Forbidden, Invalid
from fivespot.adapters.node.waiting import read_keep, write_keep
from fivespot.agent.presence import uptime
from fivespot.agent.status import Status
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.keeping import Keep, keep_on

if TYPE_CHECKING:
    from fivespot.core.ports import ReclaimRequester


class Keeper:
    """Has the last wish of the owner until a Node has it, then follows that Node. `folder` stores it."""

    def __init__(self, folder: Path | None, status: Status) -> None:
        self._folder, self._status, self._lock = folder, status, Lock()
        self.keep: Keep | None = None
        self.has_failed, self.refusals = False, 0
        """Whether the last write has failed, and how many in a row were refused."""
        try:
            self.keep = read_keep(folder) if folder else None
        except OSError as error:
            self._report(error)
        self._stays = self.keep is not None and bool(self.keep.node_uid)
        """Whether the host is known to have a plain Node."""

    def waiting(self, node: NodeState | None, now: datetime) -> datetime | None:
        """Return the end that this Node does not have yet. One that has passed takes the request back."""
        return keep.waiting(node, now, uptime()) if (keep := self.keep) else None

    def ask(self, until: datetime) -> None:
        """Take a new end."""
        with self._lock:
            self._store(Keep(until, max((until - datetime.now(UTC)).total_seconds(), 0), uptime()))

    def deliver(self, client: "ReclaimRequester", node: NodeState) -> NodeState:
        """Try to write the waiting end, and return the Node. Raise Conflict if the Node has changed."""
        keep, now = self.keep, datetime.now(UTC)
        until, self._stays = self.waiting(node, now), self._stays or node.is_plain
        try:
            if node.is_plain and until is not None and (now < until or node.kept_until):
                node = client.keep(node, until, now)
        except Conflict:
            raise
        except ApiError as error:
            refused = isinstance(error, Forbidden | Invalid)
            self.has_failed, self.refusals = True, self.refusals + 1 if refused else 0
            self._status.problem("keep", f"`request --until` was not written: {error}")
            return node
        if self.has_failed:
            self._status.problem("keep", "")
        self.has_failed, self.refusals = False, 0
        with self._lock:
            # A Node of Cluster API cannot be kept. A plain Node looks the same until its machine claims it.
            settled = node.is_plain or (until is not None and (until <= now or not self._stays))
            if self.keep is keep and settled and keep != keep_on(node):
                self._store(keep_on(node))
        return node

    def _store(self, keep: Keep | None) -> None:
        self.keep = keep
        try:
            if self._folder:
                write_keep(self._folder, keep)
        except OSError as error:
            self._report(error)

    def _report(self, error: OSError) -> None:
        self._status.log("warning", f"a restart of the agent may lose a `request --until`: {error}")
