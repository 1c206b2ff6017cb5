"""The condition AsWanted, which GitOps tools read: True at the goal, Unknown on the way, False during a fault (ADR/0054).

It follows from the phase and the other conditions alone, so it never causes a write of its own.
"""

from collections.abc import Mapping
from typing import Final

from fivespot.core.api import reasons
from fivespot.core.api.common import Condition
from fivespot.core.decision.agent_readiness import AGENT_PROBLEMS
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH
from fivespot.core.decision.phase import RESTING_VALUES
from fivespot.core.decision.plan import ConditionState

_FAULTS: Final[Mapping[str, frozenset[str]]] = {
    reasons.RETURNED_ON_TIME: frozenset({reasons.LENT_TOO_LONG}),
    reasons.STATUS_STORED: frozenset({reasons.CRD_OUTDATED}),
    reasons.REFERENCES_VALID: frozenset({reasons.REFERENCES_INVALID, reasons.PERMISSION_DENIED}),
    reasons.SPEC_ACCEPTED: frozenset({reasons.UNKNOWN_FIELDS, reasons.DRY_RUN_REFUSED}),
    reasons.SPOT_SCHEDULE_RESOLVED: frozenset({
        reasons.PROVIDER_CRD_NOT_INSTALLED, reasons.PROVIDER_NOT_FOUND, reasons.STATUS_ACTIVE_MISSING,
        reasons.PROVIDER_NOT_READY, reasons.PROVIDER_STALE, reasons.PROVIDER_UNREADABLE, reasons.PROVIDER_UNSTEADY,
    }),
    reasons.CHILD_CLUSTER_REACHABLE: frozenset(CHILD_OUT_OF_REACH),
    reasons.RECLAIM_HONOURED: frozenset({reasons.RECLAIM_NOT_ENABLED}),
    reasons.READY: frozenset({
        reasons.MACHINE_CREATION_FAILED, reasons.MACHINE_DELETION_FAILED, reasons.NODE_DRAIN_FAILED, reasons.PATCH_FAILED,
        reasons.PERMISSION_DENIED, reasons.REFERENCES_INVALID, reasons.NAME_CONFLICT, reasons.PROVISIONING_TIMED_OUT,
        reasons.NODE_NOT_READY, reasons.NODE_NOT_FOUND, reasons.FINALIZER_CLEANUP_TIMED_OUT,
    }),
    reasons.PROGRESSING: frozenset({reasons.STALLED}),
    reasons.AGENT_PROJECTED: frozenset({reasons.PATCH_FAILED}),
    reasons.AGENT_READY: AGENT_PROBLEMS,
    reasons.NODE_TAINTED: frozenset({reasons.TAINT_OWNERSHIP_CONFLICT}),
}  # fmt: skip
"""For each type of condition, the reasons that need a person. AsWanted names the first fault in this order."""


def is_fault(condition: Condition) -> bool:
    """Whether a condition of a machine makes AsWanted False."""
    return condition.reason in _FAULTS.get(condition.type, ())


def health_condition(phase: str | None, conditions: Mapping[str, Condition]) -> ConditionState:
    """Return AsWanted, with the reason and the message of the first fault, else with those of the step that it waits for.

    `conditions` has the machine's new conditions by type.
    """
    for of_type, faults in _FAULTS.items():
        if of_type in conditions and (found := conditions[of_type]).reason in faults:
            return "False", found.reason, found.message
    ready = conditions[reasons.READY]
    wanted = conditions[reasons.SCHEDULED].status == "True"
    arrived = ready.status == "True" if wanted else phase in RESTING_VALUES
    agent = conditions.get(reasons.AGENT_READY)
    if wanted and arrived and agent is not None and agent.status != "True":
        # Otherwise a commit that adds killIfCommands would pass although no agent is installed.
        return "Unknown", agent.reason, agent.message
    # During a wait, the phase may be the stored one.
    return (
        "True" if arrived and reasons.PROGRESSING not in conditions else "Unknown",
        ready.reason,
        ready.message,
    )
