"""The gauges that count one machine."""

from datetime import datetime

import attrs

from fivespot.adapters.telemetry.fleet import FleetGauges
from fivespot.core.decision.observation import MachineView


@attrs.define
class Stopped:
    """A clock that shows one instant."""

    at: datetime

    def now(self) -> datetime:
        return self.at


def gauges(machine: MachineView, now: datetime) -> dict[str, float]:
    """Return what a standby reports, summed over the labels."""
    states = FleetGauges({"key": machine}, {}, Stopped(now)).states()
    return {state.name: sum(sample.value for sample in state.read()) for state in states}
