"""Delivers matches to the Node, in a thread of its own."""

from contextlib import suppress
from datetime import UTC, datetime
from random import Random
from threading import Event
from typing import TYPE_CHECKING, Final

import attrs

from fivespot.adapters.kube.client.backoff import URGENT, Backoff
from fivespot.adapters.kube.client.errors import ApiError, Conflict, NotFound
from fivespot.agent.access import NoAccess
from fivespot.agent.status import Status
from fivespot.core.agent.node import HostIdentity, NodeState, identity_problem

if TYPE_CHECKING:
    from fivespot.core.ports import ReclaimRequester

_REFRESH: Final = 10.0
"""Seconds between two reads of the Node. They also keep the connection open."""
_RETRY: Final = Backoff(first=0.1, most=URGENT.most)
_PART: Final = "node"


@attrs.frozen
class Match:
    """A match that is not delivered yet; `uid` is the Node's at that time."""

    uid: str
    reason: str
    at: datetime


class Reporter:
    """Writes the reclaim request, as soon as there is a match and the API server accepts it.

    It is armed while its Node exists, is the Node of this host, and has no request. Only then `submit` takes matches.

    Args:
        client: for the Node.
        host: to compare with the Node; None compares nothing.
        status: gets problems, and the number of requests.
    """

    def __init__(self, client: "ReclaimRequester", host: HostIdentity | None, status: Status) -> None:
        self._client = client
        self._host = host
        self._status = status
        self._uid = ""
        self._node: NodeState | None = None
        self._pending: Match | None = None
        self._wake = Event()
        self._random = Random()  # noqa: S311 - for the jitter of retries
        self.requested = False
        """Whether the Node carries a request."""
        self.labelled = True
        """Whether the Node has the label of the agent; also False if there is no Node."""
        self.first_look = Event()
        """Set after the first request, whatever its result."""
        self.newly_armed = Event()
        """Set when the reporter arms: the programs that already run have to be matched."""
        status.problem(_PART, f"Node {client.name} has not been read yet", level="info")

    def submit(self, reason: str) -> bool:
        """Take a match, and return whether the reporter is armed. The first match is enough for a request."""
        uid = self._uid
        if uid and self._pending is None:
            self._pending = Match(uid, reason, datetime.now(UTC))
            self._wake.set()
        return bool(uid)

    def run(self) -> None:
        """Read the Node every _REFRESH seconds, and deliver matches at once. It never returns."""
        failures = 0
        while True:
            failures = 0 if self.look() else failures + 1
            self.first_look.set()
            urgent = self._pending is not None and failures
            self._wake.wait(_RETRY.delay(failures, self._random) if urgent else _REFRESH)
            self._wake.clear()

    def look(self) -> bool:
        """Read the Node, arm or disarm, and deliver the match that waits. Return False if it has to be retried."""
        try:
            self._look()
        except (ApiError, NoAccess) as error:
            if not isinstance(error, NotFound) or error.kind_not_served:
                self._status.problem(_PART, str(error))
                return False
            self._uid, self._pending, self.requested, self.labelled = "", None, False, False
            self._status.problem(
                _PART, f"there is no Node {self._client.name}; if it has another name, set --node-name"
            )
        return True

    def _look(self) -> None:
        match, known, self._node = self._pending, self._node, None
        node = None
        if match is not None and known is not None:
            # The Node was read a few seconds ago. If it has not changed since, one request is enough.
            with suppress(Conflict):
                node = self._deliver(match, known)
        if node is None:
            node, match = self._client.read(), self._pending
            if match is not None:
                node = self._deliver(match, node)
        self._node = node
        problem = self._identity_problem(node)
        self._status.problem(_PART, problem)
        self.requested, self.labelled = node.requested, node.labelled
        before, self._uid = self._uid, "" if problem or node.requested else node.uid
        if match is not None:
            # Do this after the change of `_uid`: a match in between would lead to a second request.
            self._pending = None
        if self._uid not in {"", before}:
            self.newly_armed.set()

    def _deliver(self, match: Match, node: NodeState) -> NodeState:
        """Request the machine back, unless the Node has a request or is not the Node of the match. Return the Node.

        Raises:
            Conflict: the Node has changed since it was read.
        """
        if match.uid != node.uid or node.requested or self._identity_problem(node):
            return node
        node = self._client.request_reclaim(node, match.reason, match.at)
        self._status.requests += 1
        self._status.log("info", f"requested the machine back: {match.reason}", node=self._client.name)
        return node

    def _identity_problem(self, node: NodeState) -> str:
        return "" if self._host is None else identity_problem(self._client.name, self._host, node.identity)
