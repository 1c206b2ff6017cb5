"""Which changes of logind's sessions show that a person is back at the desktop (ADR/0057)."""

from collections.abc import Mapping
from typing import Any, Final

import attrs

LOGIN: Final = "desktop-session: login"
UNLOCK: Final = "desktop-session: unlock"
"""The reasons of a request. They name no user, since everyone who can read the Node sees them."""

_GRAPHICAL: Final = frozenset({"x11", "wayland", "mir"})
_FIELDS: Final = {"TimestampMonotonic": "started", "Type": "type", "Class": "role", "LockedHint": "locked"}


@attrs.frozen(kw_only=True)
class Session:
    """One session, as in org.freedesktop.login1(5).

    Attributes:
        started: microseconds since the boot. After its restart, logind may use the id of a session again.
        type: `tty` for SSH and the text console, `unspecified` for cron.
        role: its class, such as `user`, `user-early` or `greeter`.
        locked: what the desktop has reported. It stays False on a desktop that reports nothing.
    """

    started: int = 0
    type: str = ""
    role: str = ""
    locked: bool = False

    @property
    def is_desktop(self) -> bool:
        """Whether it is the graphical session of a person, at the desk or remote."""
        return self.type in _GRAPHICAL and self.role.partition("-")[0] == "user"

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
