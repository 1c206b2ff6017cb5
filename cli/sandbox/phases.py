"""Record the phases of machines while a sandbox runs."""

from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.adapters.apiserver.store import Change, Store
from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.decision.phase import Phase

MACHINES: Final = f"{SCHEDULED_MACHINE.plural}.{SCHEDULED_MACHINE.group}"


@attrs.frozen
class PhaseChange:
    """A machine, `namespace/name`, changed its phase. `message` is that of its status."""

    at: datetime
    machine: str
    phase: Phase
    message: str


@attrs.define
class Phases:
    """The phases of all machines so far.

    Attributes:
        seen: the phases of each machine with the instants at which they began, in order.
    """

    _now: Callable[[], datetime]
    _report: Callable[[PhaseChange], None]
    seen: dict[str, list[tuple[datetime, Phase]]] = attrs.field(factory=dict)

    def follow(self, store: Store) -> Callable[[], None]:
        """Record every change in a store, until the returned function is called."""
        return store.listen(self._changed)

    def hours_active(self, end: datetime) -> float:
        """Return the hours in phase Active until `end`, of all machines together."""
        active = timedelta()
        for found in self.seen.values():
            ends = [*(at for at, _ in found[1:]), end]
            active += sum(
                (until - at for (at, phase), until in zip(found, ends, strict=True) if phase is Phase.ACTIVE),
                timedelta(),
            )
        return active / timedelta(hours=1)

    def _changed(self, change: Change) -> None:
        if change.resource != MACHINES or change.new is None:
            return
        before = ((change.old or {}).get("status") or {}).get("phase")
        status = change.new.get("status") or {}
        if not status.get("phase") or status["phase"] == before:
            return
        machine, phase = "/".join(change.key), Phase(status["phase"])
        self.seen.setdefault(machine, []).append((self._now(), phase))
        self._report(PhaseChange(self._now(), machine, phase, status.get("message") or ""))
