"""Holds logind's sleep lock for `spec.reclaim.keepAwake` and `wakeUp`, in a thread of its own."""

from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from datetime import UTC, datetime
from threading import Event, Thread
from typing import TYPE_CHECKING, Final

from fivespot.adapters.node.power import power_supplies
from fivespot.agent.daemon.presence import OwnerPresence
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.node import NodeState
from fivespot.core.agent.owner import sleep
from fivespot.core.agent.owner.power import Lid, is_on_battery
from fivespot.core.agent.owner.sleep import LOCK_REASONS, Sleep, lock_end
from fivespot.core.agent.owner.waking import alarms_of, has_slept, was_woken
from fivespot.core.errors import FivespotError
from fivespot.core.protocol.duties import KEEP_AWAKE
from fivespot.core.protocol.heartbeat import Heartbeat, of_duty

if TYPE_CHECKING:
    from fivespot.adapters.node.sleep import Inhibitor

_CHECK: Final = 5.0
"""Seconds between two checks of the battery, the lid, the lock, and its end."""
_PART: Final = "sleep lock"


class SleepLock:
    """The lock ends with the loan, at the time in the Node's label, by lid or battery, and with this process.

    Args:
        telemetry: gets the changes, and the problem.
        presence: says whether the owner is there.
        supplies: reads the power supplies.
    """

    def __init__(
        self,
        telemetry: Telemetry,
        presence: OwnerPresence,
        supplies: Callable[[], Iterable[Mapping[str, str]]] = power_supplies,
    ) -> None:
        self._supplies = supplies
        self._telemetry = telemetry
        self._presence = presence
        self._node: NodeState | None = None
        self._lock: Inhibitor | None = None
        self._owed_since: datetime | None = None
        self._checked = datetime.now(UTC)
        self._thread: Thread | None = None
        self._wake = Event()
        self.state = Sleep.ALLOWED
        """As of the last check."""

    def see(self, node: NodeState | None) -> None:
        """Take the Node of this host after a read."""
        before, self._node = self._node, node
        if self._is_asked and self._thread is None:
            self._thread = Thread(target=self._run, name="sleep lock", daemon=True)
            self._thread.start()
        if (lock_end(before), alarms_of(before)) != (lock_end(node), alarms_of(node)):
            self._wake.set()

    def report(self) -> Heartbeat | None:
        """Return its part of a heartbeat; None while logind has yet to answer."""
        state = self.state
        if lock_end(self._node) is None:
            return Heartbeat()
        return None if state is Sleep.ALLOWED else of_duty(KEEP_AWAKE, works=state is not Sleep.REFUSED)

    @property
    def _is_asked(self) -> bool:
        return bool(lock_end(self._node) or alarms_of(self._node))

    def _run(self) -> None:
        while True:
            self._wake.clear()
            self.check(self._node, datetime.now(UTC))
            if self._is_asked or self._owed_since is not None:
                self._wake.wait(_CHECK)
            else:
                self._wake.wait()
                self._checked = datetime.now(UTC)

    def check(self, node: NodeState | None, now: datetime) -> None:
        """Take or end the lock, and settle an owed sleep. The thread calls this."""
        wanted = sleep.wanted_sleep(node, now, owner_there=bool(self._presence.now()[0]))
        kept_awake = self._lock is not None
        if has_slept(self._checked, now):
            self._owed_since, kept_awake = None, was_woken(node, self._checked, now)
        self._checked, lid, needed = now, Lid.OPEN, None
        # By day, neither logind nor the battery is asked.
        if wanted in LOCK_REASONS or kept_awake or self._owed_since is not None:
            lid = _lid()
            needed = sleep.needed_sleep(lid, on_battery=is_on_battery(self._supplies()))
        self._enter((needed or wanted) if wanted in LOCK_REASONS else wanted)
        self._owed_since = sleep.owed_since(self._owed_since, needed, now, kept_awake=kept_awake)
        failure = ""
        if sleep.is_due(self._owed_since, lid, now) and not (failure := self._make_up(lid)):
            self._owed_since = None
        self._telemetry.problem("suspend", failure, level="warning")

    def _enter(self, state: Sleep) -> None:
        """Take or end the lock. A new one begins before the old one ends."""
        old, problem = self._lock, ""
        if state not in LOCK_REASONS:
            self._lock = None
        elif old is None or state is not self.state or not old.is_held():
            from fivespot.adapters.node.sleep import block_sleep  # noqa: PLC0415 - saves memory

            try:
                self._lock = block_sleep(LOCK_REASONS[state])
            except FivespotError as error:
                self._lock, state, problem = None, Sleep.REFUSED, str(error)
        if old is not None and old is not self._lock:
            old.close()
        self._telemetry.problem(_PART, problem)
        before, self.state = self.state, state
        if state is not before and state is not Sleep.REFUSED:
            self._telemetry.log("info", f"{_PART}: {state.name.lower().replace('_', ' ')}")

    def _make_up(self, lid: Lid) -> str:
        """Suspend the host if that is up to the agent. Return why it has to try again; else an empty text."""
        from fivespot.adapters.node.logind import sessions  # noqa: PLC0415 - saves memory
        from fivespot.adapters.node.sleep import suspend  # noqa: PLC0415

        why = "it runs on battery" if lid is Lid.OPEN else "its lid is closed"
        try:
            if sleep.has_to_suspend(lid, sessions()):
                suspend()
                self._telemetry.log("info", f"suspending the host: {why}, and 5-Spot has kept it awake")
        except FivespotError as error:
            return f"the host stays awake although {why}: {error}"
        return ""


def _lid() -> Lid:
    from fivespot.adapters.node.sleep import lid  # noqa: PLC0415 - saves memory

    # Without logind there is no lock either, and that is reported.
    with suppress(FivespotError):
        return lid()
    return Lid.OPEN
