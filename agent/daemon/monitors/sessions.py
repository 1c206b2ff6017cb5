"""Requests the machine back when a person unlocks the screen or logs in, in a thread of its own."""

import time
from collections.abc import Callable
from datetime import UTC, datetime
from threading import Thread
from typing import TYPE_CHECKING, Final

from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner.presence import Sign
from fivespot.core.agent.owner.sessions import UNLOCKED

if TYPE_CHECKING:
    from fivespot.adapters.node.logind import Follower

_RETRY: Final = 1.0
"""Seconds between two tries to reach the bus."""


class Unlocks:
    """The source of the trigger `UNLOCK`.

    Args:
        submit: takes the reason and executable of a match.
        telemetry: gets the problem, and the matches.
    """

    def __init__(self, submit: Callable[[str, str], bool], telemetry: Telemetry) -> None:
        self._submit = submit
        self._telemetry = telemetry
        self._thread: Thread | None = None
        self._follower: Follower | None = None
        self.is_on = self._is_asked = False
        self.detail = ""
        self._problem: str | None = None

    @property
    def problem(self) -> str | None:
        """Why no unlock would be noticed; empty if it would. None while this is off, or starts."""
        return self._problem if self.is_on else None

    @property
    def sign(self) -> Sign | None:
        """Why the owner does not count as away now; None if no session is in use, or if this is off."""
        if not self.is_on:
            return None
        return self._follower.sign if self._follower is not None and self._problem == "" else Sign.UNKNOWN

    @property
    def lasting_reason(self) -> str:
        """The reason of a request while the owner is there, for a machine with `awayFor`; else empty."""
        return UNLOCKED if self._is_asked and self.sign not in {None, Sign.UNKNOWN} else ""

    def turn(self, node: NodeState | None, *, listed: bool) -> None:
        """Turn the requests on or off. Once started, the thread keeps following the sessions."""
        self.is_on, self._is_asked = listed, node is not None and node.is_asked(datetime.now(UTC))
        if listed and self._thread is None:
            self._thread = Thread(target=self._run, name="logind", daemon=True)
            self._thread.start()
        if self._problem is not None:
            self._telemetry.problem("logind", self.problem or "")

    def _run(self) -> None:
        from fivespot.adapters.node.bus import BusError  # noqa: PLC0415 - saves memory
        from fivespot.adapters.node.logind import Follower  # noqa: PLC0415

        follower = self._follower = Follower(self._returned, self._set_problem)
        while True:
            try:
                follower.follow()
            except BusError as error:
                self._set_problem(str(error))
            time.sleep(_RETRY)

    def _set_problem(self, problem: str) -> None:
        if self.is_on and not problem and self._problem != "":
            self._telemetry.log("info", "watching logind for an unlock or a login")
        self._problem = problem

    def _returned(self, reason: str) -> None:
        if self.is_on:
            self._submit(reason, "")
            self._telemetry.matches += 1
            self._telemetry.log("info", reason)
