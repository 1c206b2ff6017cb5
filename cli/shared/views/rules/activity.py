"""The activities that the views show instead of phases. They tell a reclaimed machine from a disabled one."""

from collections.abc import Mapping
from enum import Enum
from typing import Final

from fivespot.core.api.machine_status import Decider
from fivespot.core.decision.phase import Phase


class Activity(Enum):
    """What a machine does, in the order of legends."""

    LENT = "lent"
    JOINING = "joining"
    LEAVING = "leaving"
    NOT_LENT = "not lent"
    WITH_OWNER = "waiting for owner"
    RECLAIMED = "reclaimed"
    DISABLED = "disabled"
    KILLED = "kill switch"
    ERROR = "error"
    UNKNOWN = "no status"


JOINING_OR_LENT: Final = frozenset({Activity.JOINING, Activity.LENT})
_OF_PHASE: Final[Mapping[str, Activity]] = {
    Phase.ACTIVE: Activity.LENT,
    Phase.PENDING: Activity.JOINING,
    Phase.SHUTTING_DOWN: Activity.LEAVING,
    Phase.INACTIVE: Activity.NOT_LENT,
    Phase.EMERGENCY_REMOVE: Activity.RECLAIMED,
    Phase.DISABLED: Activity.DISABLED,
    Phase.TERMINATED: Activity.KILLED,
    Phase.ERROR: Activity.ERROR,
}
_BY_DECIDER: Final[Mapping[tuple[Activity, str | None], Activity]] = {
    (Activity.DISABLED, Decider.RECLAIM.value): Activity.RECLAIMED,
    (Activity.NOT_LENT, Decider.OWNER.value): Activity.WITH_OWNER,
}


def activity_of(phase: str | None, decided_by: str | None) -> Activity:
    """Return the activity for `status.phase` and `status.decidedBy`."""
    by_phase = _OF_PHASE.get(phase or "", Activity.UNKNOWN)
    return _BY_DECIDER.get((by_phase, decided_by), by_phase)
