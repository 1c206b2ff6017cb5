"""Asks logind and the database of groups about a caller. Both can hang, so each lookup has a deadline."""

import grp
from collections.abc import Callable
from contextlib import suppress
from threading import Lock, Thread
from typing import Any, TypeVar

from fivespot.adapters.node.local_socket import Caller
from fivespot.core.agent.owner.sessions import Session, is_at_desk

T = TypeVar("T")


class CallerLookups:
    """Concurrent callers share a lookup, so one that hangs costs only one thread.

    Each method returns None if its lookup takes longer than `seconds`.
    """

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._lock = Lock()
        self._latest: dict[str, tuple[Thread, list[Any]]] = {}

    def is_at_desk(self, caller: Caller) -> bool | None:
        """Whether the caller's user has the active local session."""
        sessions = self._look_up("sessions", _sessions)
        return None if sessions is None else is_at_desk(caller.uid, sessions)

    def is_in_group(self, caller: Caller, group: str) -> bool | None:
        """Whether the caller is a member of the group with this name or number."""
        ids = self._look_up(f"group {group}", lambda: _group_ids(group))
        return None if ids is None else not caller.groups.isdisjoint(ids)

    def _look_up(self, name: str, read: Callable[[], list[T]]) -> list[T] | None:
        with self._lock:
            thread, found = self._latest.get(name, (None, []))
            if thread is None or not thread.is_alive():
                found = []
                thread = Thread(target=lambda: found.extend(read()), name=name, daemon=True)
                self._latest[name] = thread, found
                thread.start()
        thread.join(self._seconds)
        return None if thread.is_alive() else found


def _group_ids(group: str) -> list[int]:
    with suppress(KeyError, ValueError):
        return [int(group) if group.isdecimal() else grp.getgrnam(group).gr_gid]
    return []


def _sessions() -> list[Session]:
    from fivespot.adapters.node.bus import BusError  # noqa: PLC0415 - saves memory
    from fivespot.adapters.node.logind import sessions  # noqa: PLC0415

    with suppress(BusError):
        return sessions()
    return []
