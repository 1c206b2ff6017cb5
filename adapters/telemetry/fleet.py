"""The gauges that count machines for each namespace. No label names a machine: a fleet may have ten thousand."""

from collections import Counter
from collections.abc import Callable, Collection

from fivespot.adapters.telemetry.metrics import Sample, State
from fivespot.core.api.scheduled_machine import ScheduledMachineStatus
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.status.health import is_fault
from fivespot.core.decision.status.troubles import drain_is_blocked, fails_to_join


class FleetGauges:
    """The gauges of a controller. `machines` is a live view of its cache.

    Attributes:
        leading: whether the controller leads. Only then does it report lent machines: a standby that has lost the API
            server would add machine-hours from its stale cache.
    """

    def __init__(self, machines: Collection[MachineView]) -> None:
        self.leading = False
        self._machines = machines
        self._namespaces: set[str] = set()

    def states(self) -> tuple[State, ...]:
        """Return the gauges."""
        return (
            State(
                "machines_lent",
                "Number of machines that are ready. Only the leader reports it.",
                ("namespace",),
                lambda: self._count(lambda status: status.ready is True) if self.leading else (),
            ),
            State(
                "machines_not_joining",
                "Number of hosts that are wanted, and fail to join.",
                ("namespace",),
                lambda: self._count(fails_to_join),
            ),
            State(
                "machines_drain_blocked",
                "Number of machines whose pods do not leave.",
                ("namespace",),
                lambda: self._count(drain_is_blocked),
            ),
            State(
                "machine_faults",
                "Number of machines with a condition that makes AsWanted False.",
                ("namespace", "condition", "reason"),
                self._faults,
            ),
        )

    def _count(self, counts: Callable[[ScheduledMachineStatus], bool]) -> list[Sample]:
        # A namespace without machines stays at 0, because the query for machine-hours fills gaps with the last value.
        self._namespaces.update(view.metadata.namespace for view in self._machines)
        found = Counter(view.metadata.namespace for view in self._machines if counts(view.status))
        return [Sample((namespace,), found[namespace]) for namespace in sorted(self._namespaces)]

    def _faults(self) -> list[Sample]:
        found = Counter(
            (view.metadata.namespace, each.type, each.reason)
            for view in self._machines
            for each in view.status.conditions
            if is_fault(each)
        )
        return [Sample(labels, count) for labels, count in found.items()]
