"""Record the phases of machines while a sandbox runs."""

from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.cli.sandbox.apiserver.store import ObjectStore, Revision
from fivespot.core.api.kinds import SCHEDULED_MACHINE
from fivespot.core.api.machine_status import reason_of
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.reading import read_machine
from fivespot.core.library.statements import MachineMessage, summarized_message

MACHINES: Final = f"{SCHEDULED_MACHINE.plural}.{SCHEDULED_MACHINE.group}"


@attrs.frozen
class PhaseChange:
    """A machine, `namespace/name`, changed its phase. `reason` is that of its condition Ready."""

    at: datetime
    machine: str
    phase: Phase
    reason: str
    remark: MachineMessage


@attrs.define
class Phases:
    """Records the phase changes of all machines, and reports each one to a callback.

    `phases_by_machine` has the phases of each machine so far, in order, each with the instant at which it
    began.
    """

    _now: Callable[[], datetime]
    _report: Callable[[PhaseChange], None]
    phases_by_machine: dict[str, list[tuple[datetime, Phase]]] = attrs.field(factory=dict)

    def follow(self, store: ObjectStore) -> None:
        """Subscribe to the store, and record each phase change of its machines from now on."""
        store.listen(self._on_store_change)

    def hours_active(self, end: datetime) -> float:
        """Return the hours in phase Active until `end`, of all machines together."""
        active = timedelta()
        for phases in self.phases_by_machine.values():
            for (at, phase), (until, _) in zip(phases, [*phases[1:], (end, None)], strict=True):
                if phase is Phase.ACTIVE:
                    active += until - at
        return active / timedelta(hours=1)

    def _on_store_change(self, change: Revision) -> None:
        if change.resource != MACHINES or change.new is None:
            return
        before = ((change.old or {}).get("status") or {}).get("phase")
        status = change.new.get("status") or {}
        if not status.get("phase") or status["phase"] == before:
            return
        machine = "/".join(change.key)
        phase = Phase(status["phase"])
        self.phases_by_machine.setdefault(machine, []).append((self._now(), phase))
        view = read_machine(change.new)
        reason = reason_of(view.status)
        remark = summarized_message(view, reason, view.status.message or "")
        self._report(PhaseChange(self._now(), machine, phase, reason, remark))
