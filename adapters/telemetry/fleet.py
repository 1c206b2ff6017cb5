"""The gauges that count machines. No label names a machine: a fleet may have ten thousand."""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from typing import Final, NamedTuple

import attrs

from fivespot.adapters.telemetry.metrics import Sample, State
from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider, ScheduledMachineStatus
from fivespot.core.api.reasons import ReasonSeverity
from fivespot.core.decision.lending import is_lent, is_switched_off, lost_access
from fivespot.core.decision.node.agent_readiness import AGENT_PROBLEMS
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.status.judge import MachineTrouble, due_back, is_joining, judge
from fivespot.core.ports import Clock
from fivespot.core.reconcile.memory import Memory

_BLOCKED: Final = frozenset({reasons.DRAIN_BLOCKED, reasons.NODE_DRAIN_FAILED, reasons.NODE_DRAIN_TIMED_OUT})


class _Judged(NamedTuple):
    """A machine with its cached troubles. They are valid until the machine changes, or until `due`."""

    view: MachineView
    troubles: Sequence[MachineTrouble]
    due: datetime | None


@attrs.define
class FleetGauges:
    """The gauges of a controller, which shares its cache and its memory with them.

    Attributes:
        leading: whether the controller leads. Only then does it report lent machines: a standby that has lost
            the API server would add machine-hours from its stale cache.
    """

    _machines: Mapping[str, MachineView]
    _memory: Mapping[str, Memory]
    _clock: Clock
    leading: bool = False
    _namespaces: set[str] = attrs.field(factory=set)
    _judged: dict[str, _Judged] = attrs.field(factory=dict)

    def states(self) -> tuple[State, ...]:
        """Return the Prometheus gauges that count machines, each with the function that a scrape calls."""
        return (
            State("machines_by_phase", "Number of machines, by phase.", ("phase",), self._by_phase),
            State("machines_active", "Number of machines that are ready.",
                  (), lambda: [Sample((), len(self._having(_is_ready)))]),
            State("machines_lent", "Number of machines that are ready. Only the leader reports it.",
                  ("namespace",),
                  lambda: self._by_namespace(self._having(_is_ready)) if self.leading else ()),
            State("machines_waiting_for_owner",
                  "Number of closed Nodes that only their owners keep closed.",
                  ("namespace",), lambda: self._by_namespace(self._having(_waits_for_owner))),
            State("machines_not_joining", "Number of hosts that are wanted, and fail to join.",
                  ("namespace",), lambda: self._by_namespace(self._troubled_by(_fails_to_join))),
            State("machines_drain_blocked", "Number of machines whose pods do not leave.",
                  ("namespace",), lambda: self._by_namespace(self._troubled_by(_is_blocked))),
            State("machines_out_of_reach", "Number of lent hosts whose Node is out of reach.",
                  ("namespace",), lambda: self._by_namespace(self._having(_is_out_of_reach))),
            State("machine_faults", "Number of machines with a condition that makes AsWanted False.",
                  ("namespace", "condition", "reason"), self._faults),
            State("machines_lent_too_long", "Number of hosts that should be back, and are not.",
                  (), lambda: [Sample((), self._late())]),
            State("machines_agent_not_ready",
                  "Number of lent or waiting hosts whose node agent is missing, silent, or outdated.",
                  (), lambda: [Sample((), len(self._troubled_by(_lacks_agent)))]),
            State("held_verdicts", "Number of machines whose provider cannot be read now.",
                  (), lambda: [Sample((), sum(map(_is_held, self._machines.values())))]),
        )  # fmt: skip

    def _having(self, counts: Callable[[ScheduledMachineStatus], bool]) -> list[MachineView]:
        """Return the cached machines whose status satisfies the predicate `counts`."""
        return [view for view in self._machines.values() if counts(view.status)]

    def _troubled_by(self, counts: Callable[[_Judged], bool]) -> list[MachineView]:
        """Return the machines that have troubles, and that satisfy the predicate `counts`."""
        return [each.view for each in self._troubled() if counts(each)]

    def _troubled(self) -> list[_Judged]:
        """Return the machines with troubles.

        No reconcile runs during a scrape, so only machines that have changed or are late are judged again.
        The others come from the cache `_judged`. A machine is late from `due`, when its host should be back.
        """
        now = self._clock.now()
        before = self._judged
        self._judged = {}
        troubled = []
        for key, view in self._machines.items():
            each = before.get(key)
            if each is None or each.view is not view or (each.due is not None and each.due <= now):
                each = _Judged(view, tuple(judge(view.status, now)), due_back(view.status))
            if each.due is None or now < each.due:
                self._judged[key] = each
            if each.troubles:
                troubled.append(each)
        return troubled

    def _by_namespace(self, machines: Sequence[MachineView]) -> list[Sample]:
        """Count these machines by namespace, with a sample for every namespace that was ever seen."""
        # A namespace without machines stays at 0: the query for machine-hours fills gaps with the last value.
        self._namespaces.update(view.metadata.namespace for view in self._machines.values())
        counted = Counter(view.metadata.namespace for view in machines)
        return [Sample((namespace,), counted[namespace]) for namespace in sorted(self._namespaces)]

    def _by_phase(self) -> list[Sample]:
        counted = Counter(view.status.phase for view in self._machines.values())
        return [Sample((phase.value,), counted[phase.value]) for phase in Phase]

    def _faults(self) -> list[Sample]:
        """Return the samples of `machine_faults`: the number of faults by namespace, condition and reason.

        A closed Node that is not Ready, as when its host sleeps, counts only as a failure to join.
        """
        counted = Counter(
            (view.metadata.namespace, each.condition, each.reason)
            for view, troubles, _ in self._troubled()
            for each in troubles
            if each.condition and each.severity >= ReasonSeverity.FAULT and not _sleeps_closed(view, each)
        )
        return [Sample(labels, count) for labels, count in counted.items()]

    def _late(self) -> int:
        """Return the number of hosts that should be back with their owners, and are still lent.

        The controller's memory of its last decision counts. For a machine without one, status does.
        """
        # The leader also knows of a machine whose status cannot be written.
        now = self._clock.now()
        known = sum(
            memory.late_at is not None and memory.late_at <= now and key in self._machines
            for key, memory in self._memory.items()
        )
        return known + sum(view.metadata.key not in self._memory for view in self._troubled_by(_is_late))


def _fails_to_join(machine: _Judged) -> bool:
    """Whether a machine counts in the gauge `machines_not_joining`.

    It does if it has a fault or a retry while it joins, or if it is a fault that its closed Node is not
    Ready.
    """
    if any(
        _sleeps_closed(machine.view, it) and it.severity >= ReasonSeverity.FAULT for it in machine.troubles
    ):
        return True
    return is_joining(machine.view.status) and any(
        it.severity >= ReasonSeverity.FAULT or it.reason == reasons.JOIN_RETRIED for it in machine.troubles
    )


def _sleeps_closed(machine: MachineView, found: MachineTrouble) -> bool:
    """Whether a trouble is that a closed plain Node is not Ready, as when its host sleeps.

    The gauges count it only as a failure to join, so that a site can turn that one alert off.
    """
    closed = bool(machine.intent.node_name) and not is_lent(machine.status)
    return closed and found.reason == reasons.NODE_NOT_READY


def _is_blocked(machine: _Judged) -> bool:
    """Whether a machine is being given back, and its drain is blocked, has failed or has timed out."""
    return machine.view.status.shutdown is not None and any(it.reason in _BLOCKED for it in machine.troubles)


def _is_late(machine: _Judged) -> bool:
    return any(it.reason == reasons.LENT_TOO_LONG for it in machine.troubles)


def _lacks_agent(machine: _Judged) -> bool:
    return any(it.reason in AGENT_PROBLEMS for it in machine.troubles)


def _waits_for_owner(status: ScheduledMachineStatus) -> bool:
    """Whether a machine is not lent, and the rule that decides this is its owner's presence."""
    return status.decided_by == Decider.OWNER.value and not is_lent(status)


def _is_ready(status: ScheduledMachineStatus) -> bool:
    return status.ready is True


def _is_out_of_reach(status: ScheduledMachineStatus) -> bool:
    return lost_access(status) is not None


def _is_held(machine: MachineView) -> bool:
    """Whether a machine needs its provider's answer, and the provider cannot be read.

    A machine that is switched off and not lent does not need the answer.
    """
    status = machine.status
    unread = status.spot_schedule is not None and not status.spot_schedule.resolved
    # Only status shows the kill switch of another machine with the same host.
    killed = status.decided_by == Decider.KILL_SWITCH.value and not is_lent(status)
    return unread and not is_switched_off(machine) and not killed
