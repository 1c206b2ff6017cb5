"""Takes logind's sleep lock, reads the lid, and asks for a suspend. Each function may raise BusError.

Import it only when it is needed: the agent's memory is limited.
"""

import os
import select
from typing import Final

import attrs
from jeepney import DBusErrorResponse

from fivespot.adapters.node.bus import BusError, call, connected, is_error, value_of
from fivespot.adapters.node.logind import manager, sessions
from fivespot.core.agent.owner.power import LID_PROPERTIES, Lid, lid_of

_HEED_OTHER_LOCKS: Final = 1
"""SD_LOGIND_ROOT_CHECK_INHIBITORS of org.freedesktop.login1(5)."""


@attrs.frozen
class Inhibitor:
    """A lock of logind. It lasts while its descriptor is open, so it ends with this process."""

    descriptor: int

    def is_held(self) -> bool:
        """Return whether logind still has the other end of the pipe."""
        poll = select.poll()
        poll.register(self.descriptor, select.POLLERR)
        return not poll.poll(0)

    def close(self) -> None:
        """End the lock."""
        os.close(self.descriptor)


def block_sleep(why: str) -> Inhibitor:
    """Return a lock against the idle timer. Root and an administrator's password still suspend the host."""
    with connected("logind", descriptors=True) as bus:
        inhibit = (bus, manager(bus), "Inhibit", "ssss", "sleep", "5-Spot", why)
        try:
            try:
                (lock,) = call(*inhibit, "block-weak")
            except DBusErrorResponse as error:
                if not is_error(error, "InvalidArgs"):
                    raise
                # Before logind 257, this mode was the weak one.
                (lock,) = call(*inhibit, "block")
        except DBusErrorResponse as error:
            raise BusError(f"logind refuses the sleep lock: {error}; run the agent as root") from error
        return Inhibitor(lock.to_raw_fd())


def lid() -> Lid:
    """Return the state of the lid."""
    with connected("logind") as bus:
        logind = manager(bus)
        if not value_of(bus, logind, "LidClosed"):
            return Lid.OPEN
        # Not GetAll: for some properties, logind reads the firmware and the boot partition.
        properties = {name: value_of(bus, logind, name) for name in LID_PROPERTIES}
        (locks,) = call(bus, logind, "ListInhibitors")
    takers = [who for what, who, *_ in locks if "handle-lid-switch" in what.split(":")]
    return lid_of(properties, takers, [it.desktop for it in sessions() if it.is_local and not it.has_ended])


def suspend() -> None:
    """Suspend the host, unless another program has a sleep lock."""
    with connected("logind") as bus:
        logind = manager(bus)
        try:
            try:
                call(bus, logind, "SuspendWithFlags", "t", _HEED_OTHER_LOCKS)
            except DBusErrorResponse as error:
                if not is_error(error, "UnknownMethod"):
                    raise
                # Before logind 248, root cannot ask it to heed the locks.
                call(bus, logind, "Suspend", "b", False)  # noqa: FBT003
        except DBusErrorResponse as error:
            raise BusError(f"logind refuses the suspend: {error}") from error
