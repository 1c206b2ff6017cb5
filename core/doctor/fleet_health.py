"""Check what the controller reports about the machines, and what `lint` would say about their hosts.

A fleet often has one problem a thousand times, so each kind of problem is one finding.
"""

from collections.abc import Iterable, Iterator
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.phase import Phase
from fivespot.core.doctor.checks import Finding, Level, failed, warning
from fivespot.core.linting.embedded import pitfalls
from fivespot.core.text import listed

_ROUTINE: Final = frozenset(
    {
        reasons.RECONCILE_SUCCEEDED, reasons.MACHINE_READY, reasons.RESOLVED, reasons.APPLIED, reasons.PROVISIONING,
        reasons.NO_NODE_YET, reasons.WAITING_FOR_SLOT, reasons.SCHEDULE_ACTIVE, reasons.SCHEDULE_INACTIVE,
        reasons.SCHEDULE_DISABLED, reasons.AWAITING_SCHEDULE, reasons.GRACE_PERIOD_ACTIVE, reasons.NODE_DRAINING,
        reasons.NODE_DRAINED, reasons.MACHINE_DELETED, reasons.KILL_SWITCH_ACTIVATED, reasons.EMERGENCY_RECLAIM,
    }
)  # fmt: skip
"""Reasons that need no action. Every other reason is at least a warning."""
_FAILURES: Final = frozenset(
    {
        reasons.MACHINE_CREATION_FAILED, reasons.MACHINE_DELETION_FAILED, reasons.FINALIZER_CLEANUP_TIMED_OUT,
        reasons.REFERENCES_INVALID, reasons.NAME_CONFLICT, reasons.PERMISSION_DENIED, reasons.KUBECONFIG_MISSING,
        reasons.KUBECONFIG_REJECTED, reasons.CHILD_CLUSTER_UNREACHABLE, reasons.CRD_OUTDATED,
    }
)  # fmt: skip
"""A host that is switched off is not among them: most fleets have one on most days."""


def problems(machines: Iterable[MachineView]) -> list[Finding]:
    """Return the problems in the conditions and the specs of the machines."""
    return grouped(
        (machine, found) for machine in machines for found in (*_status(machine), *_pitfalls(machine))
    )


def grouped(found: Iterable[tuple[MachineView, Finding]]) -> list[Finding]:
    """Return the first finding of each level and subject, with the names of the machines that have such a finding."""
    groups: dict[tuple[Level, str], dict[str, Finding]] = {}
    for machine, finding in found:
        name = f"{machine.metadata.namespace}/{machine.metadata.name}"
        groups.setdefault((finding.level, finding.subject), {}).setdefault(name, finding)
    merged = []
    for group in groups.values():
        first, *others = group
        also = f" (also {listed(others)})" if others else ""
        merged.append(attrs.evolve(group[first], message=f"{first}: {group[first].message}{also}"))
    return merged


def _status(machine: MachineView) -> Iterator[Finding]:
    meta, status = machine.metadata, machine.status
    if status.observed_generation != meta.generation:
        yield warning(
            "status",
            "the controller has not handled the latest spec",
            "if this lasts, read the controller's log",
        )
        return
    erring = {
        each.reason
        for each in status.conditions
        if each.type == reasons.READY and status.phase == Phase.ERROR.value
    }
    for each in status.conditions:
        if each.type in reasons.CONDITION_TYPES and each.reason not in _ROUTINE:
            report = failed if each.reason in _FAILURES | erring else warning
            fix = f"see its conditions and Events: kubectl describe sm {meta.name} -n {meta.namespace}"
            yield report(each.reason, each.message, fix)


def _pitfalls(machine: MachineView) -> Iterator[Finding]:
    for found in pitfalls(machine.spec) if machine.spec is not None else ():
        yield warning(found.field, found.effect, found.remedy)
