"""The phases in the words of the views. Unlike phases, they tell a reclaimed machine from a disabled one."""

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
    RECLAIMED = "reclaimed"
    DISABLED = "disabled"
    KILLED = "kill switch"
    ERROR = "error"
    UNKNOWN = "no status"


WANTED: Final = frozenset({Activity.JOINING, Activity.LENT})
_OF_PHASE: Final = {
    Phase.ACTIVE.value: Activity.LENT,
    Phase.PENDING.value: Activity.JOINING,
    Phase.SHUTTING_DOWN.value: Activity.LEAVING,
    Phase.INACTIVE.value: Activity.NOT_LENT,
    Phase.EMERGENCY_REMOVE.value: Activity.RECLAIMED,
    Phase.DISABLED.value: Activity.DISABLED,
    Phase.TERMINATED.value: Activity.KILLED,
    Phase.ERROR.value: Activity.ERROR,
}


def activity_of(phase: str | None, decided_by: str | None) -> Activity:
    """Return the activity for `status.phase` and `status.decidedBy`."""
    found = _OF_PHASE.get(phase or "", Activity.UNKNOWN)
    return Activity.RECLAIMED if found is Activity.DISABLED and decided_by == Decider.RECLAIM.value else found
