"""Check each machine: its conditions, the warnings of `lint` about its host, and the result of its dry run."""

from collections.abc import Iterable, Iterator
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.scheduled_machine import SpecCheck
from fivespot.core.decision.knowledge import Present
from fivespot.core.decision.messages import OWNER_NOT_FIRST
from fivespot.core.decision.observation import MachineView, Observation
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.spec_check import blocks_creation, current_check, spec_condition
from fivespot.core.doctor.checks import Finding, Level, failed, warning
from fivespot.core.linting.embedded import pitfalls
from fivespot.core.linting.startup_taint import startup_taint_pitfalls
from fivespot.core.text import listed

_ROUTINE: Final = frozenset(
    {
        reasons.RECONCILE_SUCCEEDED, reasons.MACHINE_READY, reasons.RESOLVED, reasons.APPLIED, reasons.PROVISIONING,
        reasons.NO_NODE_YET, reasons.WAITING_FOR_SLOT, reasons.SCHEDULE_ACTIVE, reasons.SCHEDULE_INACTIVE,
        reasons.SCHEDULE_DISABLED, reasons.AWAITING_SCHEDULE, reasons.GRACE_PERIOD_ACTIVE, reasons.NODE_DRAINING,
        reasons.NODE_DRAINED, reasons.MACHINE_DELETED, reasons.KILL_SWITCH_ACTIVATED, reasons.EMERGENCY_RECLAIM,
        reasons.DRY_RUN_PASSED, reasons.AGENT_WATCHING, reasons.AGENT_STARTING,
    }
)  # fmt: skip
"""Reasons that need no action. Every other reason is at least a warning."""
_FAILURES: Final = frozenset(
    {
        reasons.MACHINE_CREATION_FAILED, reasons.MACHINE_DELETION_FAILED, reasons.FINALIZER_CLEANUP_TIMED_OUT,
        reasons.REFERENCES_INVALID, reasons.NAME_CONFLICT, reasons.PERMISSION_DENIED, reasons.KUBECONFIG_MISSING,
        reasons.KUBECONFIG_REJECTED, reasons.CHILD_CLUSTER_UNREACHABLE, reasons.CRD_OUTDATED, reasons.STALLED,
    }
)  # fmt: skip
"""A host that is switched off is not among them: most fleets have one on most days."""


def problems(machines: Iterable[MachineView]) -> list[Finding]:
    """Return the problems in the conditions and the specs of the machines. A problem of many machines is one finding."""
    return _grouped(
        (machine, found) for machine in machines for found in (*_status(machine), *_pitfalls(machine))
    )


def dry_run_problem(machine: MachineView, result: SpecCheck) -> Finding | None:
    """Return what the controller would report about a dry run, as a failure if the machine cannot join; None if it passed."""
    check = current_check(Observation(machine=machine, spec_check=Present(result)), None)
    condition = spec_condition(check)
    if condition is None or result.reason == reasons.DRY_RUN_PASSED:
        return None
    _, reason, text = condition
    subject = f"dry run of {machine.metadata.namespace}/{machine.metadata.name}"
    if reason == reasons.DRY_RUN_UNANSWERED:
        return warning(subject, text, "do the webhooks of Cluster API and its providers run?")
    if reason == reasons.DRY_RUN_REFUSED:
        return failed(subject, text, "correct the spec, or the rule of the cluster that refuses it")
    return (failed if blocks_creation(check) else warning)(subject, text, "correct the spec")


def _grouped(found: Iterable[tuple[MachineView, Finding]]) -> list[Finding]:
    """Return the first finding of each level and subject, with the names of the machines that have such a finding."""
    groups: dict[tuple[Level, str], dict[str, Finding]] = {}
    for machine, finding in found:
        name = machine.metadata.key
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
        elif each.type == reasons.AGENT_READY and OWNER_NOT_FIRST in each.message:
            fix = "if the agent was installed by hand, run `5spot-agent install --owner-first`; see docs/owner-first.md"
            yield warning("spec.reclaim.ownerFirst", each.message, fix)


def _pitfalls(machine: MachineView) -> Iterator[Finding]:
    spec = machine.spec
    for found in (*pitfalls(spec), *startup_taint_pitfalls(spec)) if spec is not None else ():
        yield warning(found.field, found.effect, found.remedy)
