"""Which changes of logind's sessions show that a person is back (ADR/0057), and who is at the desk."""

from collections.abc import Iterable, Mapping
from typing import Any, Final

import attrs

from fivespot.core.agent.owner.presence import Sign
from fivespot.core.protocol import duties
from fivespot.core.protocol.request import reason_of_trigger

LOGIN: Final = reason_of_trigger(duties.UNLOCK, "login")
UNLOCK: Final = reason_of_trigger(duties.UNLOCK, "unlock")
UNLOCKED: Final = reason_of_trigger(duties.UNLOCK, "not locked")
"""The reasons of a request. They name no user, since everyone who can read the Node sees them."""

_GRAPHICAL: Final = frozenset({"x11", "wayland", "mir"})
_FIELDS: Final = {
    "TimestampMonotonic": "started",
    "Type": "type",
    "Class": "role",
    "LockedHint": "locked",
    "State": "state",
    "Active": "active",
    "Remote": "remote",
}


@attrs.frozen(kw_only=True)
class Session:
    """One session, as in org.freedesktop.login1(5).

    Attributes:
        started: microseconds since the boot. After its restart, logind may use the id of a session again.
        type: `tty` for SSH and the text console, `unspecified` for cron.
        role: its class, such as `user`, `user-early` or `greeter`.
        locked: what the desktop has reported. It stays False on a desktop that reports nothing.
        has_locked: whether it has ever reported a lock, as far as this agent knows.
        state: `closing` after a logout, while some of its processes remain.
        active, remote, uid, seat: whether it has the screen of its seat, and whose it is.
    """

    started: int = 0
    type: str = ""
    role: str = ""
    locked: bool = False
    has_locked: bool = False
    state: str = ""
    active: bool = False
    remote: bool = False
    uid: int = -1
    seat: str = ""

    @property
    def is_of_person(self) -> bool:
        """Whether a person has logged in, and not a greeter or a service."""
        return self.role.partition("-")[0] == "user"

    @property
    def is_desktop(self) -> bool:
        """Whether it is the graphical session of a person, at the desk or remote."""
        return self.type in _GRAPHICAL and self.is_of_person

    @property
    def is_unlocked(self) -> bool:
        """Whether it is a desktop that a person may be using."""
        return self.is_desktop and not self.locked and self.state != "closing"

    def after(self, before: "Session | None") -> "Session":
        """Return the session with what an earlier reading of it has shown."""
        known = before is not None and before.started == self.started and before.has_locked
        return attrs.evolve(self, has_locked=self.locked or known)

    def updated(self, properties: Mapping[str, Any]) -> "Session":
        """Return the session with these properties of logind."""
        return attrs.evolve(self, **{_FIELDS[key]: it for key, it in properties.items() if key in _FIELDS})


def request_reason(before: Session | None, after: Session, *, announced: bool) -> str:
    """Return the reason to request the machine back; empty if the change is no login and no unlock.

    Args:
        before: the session before the change; None for a new session.
        after: the session now.
        announced: whether logind has reported this change. Otherwise a lock that is gone proves nothing:
            logind 252 forgets all locks when it restarts.
    """
    if not after.is_desktop:
        return ""
    if before is None or before.started != after.started or not before.is_desktop:
        return LOGIN
    return UNLOCK if announced and before.locked and not after.locked else ""


def sign_of(sessions: Iterable[Session]) -> Sign | None:
    """Return why the sessions show that the owner may be there; None if each desktop is locked."""
    unlocked = [it for it in sessions if it.is_unlocked]
    if not unlocked:
        return None
    return Sign.UNLOCKED if all(it.has_locked for it in unlocked) else Sign.LOCK_UNREPORTED


def is_at_desk(uid: int, sessions: Iterable[Session]) -> bool:
    """Whether a user has the active session of a local seat. After a logout, it can stay active."""
    own = [it for it in sessions if it.uid == uid and it.is_of_person and it.state != "closing"]
    return any(it.seat and it.active and not it.remote for it in own)
