"""Delivers `5spot-agent request --until` to the Node, and again if the Node registers again."""

from datetime import UTC, datetime
from pathlib import Path
from threading import Lock
from typing import TYPE_CHECKING, Final

from fivespot.adapters.kube.client.errors import ApiError, Conflict, Forbidden, Invalid
from fivespot.adapters.node.waiting import read_keep, write_keep
from fivespot.agent.daemon.presence import uptime
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.authors import Asker, ends_after, overruling_author
from fivespot.core.agent.owner.keeping import Keep, keep_of, keep_on
from fivespot.core.instant import format_instant

if TYPE_CHECKING:
    from fivespot.core.ports import ReclaimRequester

_ROOT: Final = Asker(0, is_privileged=True)


class Keeper:
    """Has the last wish of the owner until a Node has it, then follows that Node. `folder` stores it."""

    def __init__(self, folder: Path | None, telemetry: Telemetry) -> None:
        self._folder, self._telemetry, self._lock = folder, telemetry, Lock()
        self.keep: Keep | None = None
        self._node: NodeState | None = None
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

    def ask(self, until: datetime, asker: Asker = _ROOT) -> int | None:
        """Take a user's new end, and log it. Return the uid of another user whose later end stays."""
        with self._lock:
            now, since_boot = datetime.now(UTC), uptime()
            before = self.keep.ends(self._node, now, since_boot) if self.keep else {}
            ends = ends_after(before, asker, until, now)
            author = overruling_author(ends, until)
            if author is None or asker.uid in before:
                self._store(keep_of(ends, now, since_boot))
        wish = f"`request --until {format_instant(until)}`" if now < until else "`request --cancel`"
        if author is None:
            self._telemetry.log("info", f"accepted {wish}", uid=asker.uid)
        else:
            why = f"uid {author} keeps this machine until {format_instant(ends[author])}"
            verb = "changed only the user's own end by" if asker.uid in before else "refused"
            self._telemetry.log("warning", f"{verb} {wish}: {why}", uid=asker.uid)
        return author

    def deliver(self, client: "ReclaimRequester", node: NodeState) -> NodeState:
        """Try to write the waiting end, and return the Node. Raise Conflict if the Node has changed."""
        keep, now, self._node = self.keep, datetime.now(UTC), node
        until, self._stays = self.waiting(node, now), self._stays or node.is_plain
        try:
            if node.is_plain and until is not None and (now < until or node.kept_until):
                node = client.keep(node, until, now)
        except Conflict:
            raise
        except ApiError as error:
            refused = isinstance(error, Forbidden | Invalid)
            self.has_failed, self.refusals = True, self.refusals + 1 if refused else 0
            self._telemetry.problem("keep", f"`request --until` was not written: {error}")
            return node
        if self.has_failed:
            self._telemetry.problem("keep", "")
        self.has_failed, self.refusals = False, 0
        with self._lock:
            # A Node of Cluster API cannot be kept. A plain Node looks the same until its machine claims it.
            settled = node.is_plain or (until is not None and (until <= now or not self._stays))
            found = keep_on(node, keep, written=until is not None)
            if self.keep is keep and settled and keep != found:
                self._store(found)
        return node

    def _store(self, keep: Keep | None) -> None:
        self.keep = keep
        try:
            if self._folder:
                write_keep(self._folder, keep)
        except OSError as error:
            self._report(error)

    def _report(self, error: OSError) -> None:
        self._telemetry.log("warning", f"a restart of the agent may lose a `request --until`: {error}")
