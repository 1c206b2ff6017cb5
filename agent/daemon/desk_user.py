"""Asks logind whether a caller sits at the desk. A logind that hangs costs one thread."""

from contextlib import suppress
from threading import Lock, Thread

from fivespot.core.agent.owner.sessions import Session, is_at_desk


class DeskUser:
    """Asks logind who is logged in at the screen. Concurrent callers share one call of logind."""

    def __init__(self) -> None:
        """Prepare to read the user at the screen from logind.

        `_call` is the thread of the latest call, and the list of sessions that it fills.
        """
        self._lock = Lock()
        self._call: tuple[Thread, list[Session]] | None = None

    def has_uid(self, uid: int, seconds: float) -> bool | None:
        """Whether this user has the active local session; None if logind does not answer in time.

        That user may run `5spot-agent request`. Concurrent callers share one call, so a logind that hangs
        costs only one thread.
        """
        with self._lock:
            if self._call is None or not self._call[0].is_alive():
                found: list[Session] = []
                self._call = Thread(target=_read, args=(found,), name="sessions", daemon=True), found
                self._call[0].start()
            thread, found = self._call
        thread.join(seconds)
        return None if thread.is_alive() else is_at_desk(uid, found)


def _read(found: list[Session]) -> None:
    """Add logind's sessions to `found`; none if logind cannot be reached."""
    from fivespot.adapters.node.bus import BusError  # noqa: PLC0415 - saves memory
    from fivespot.adapters.node.logind import sessions  # noqa: PLC0415

    with suppress(BusError):
        found.extend(sessions())
