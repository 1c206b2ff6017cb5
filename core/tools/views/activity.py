"""The phases in the words of the views. Unlike phases, they tell a reclaimed machine from a disabled one."""

from enum import Enum
from typing import Final, assert_never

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


def _activity(phase: Phase) -> Activity:
    match phase:
        case Phase.ACTIVE:
            return Activity.LENT
        case Phase.PENDING:
            return Activity.JOINING
        case Phase.SHUTTING_DOWN:
            return Activity.LEAVING
        case Phase.INACTIVE:
            return Activity.NOT_LENT
        case Phase.EMERGENCY_REMOVE:
            return Activity.RECLAIMED
        case Phase.DISABLED:
            return Activity.DISABLED
        case Phase.TERMINATED:
            return Activity.KILLED
        case Phase.ERROR:
            return Activity.ERROR
        case _:
            assert_never(phase)


_OF_PHASE: Final = {phase.value: _activity(phase) for phase in Phase}


def activity_of(phase: str | None, decided_by: str | None) -> Activity:
    """Return the activity for `status.phase` and `status.decidedBy`."""
    found = _OF_PHASE.get(phase or "", Activity.UNKNOWN)
    return Activity.RECLAIMED if found is Activity.DISABLED and decided_by == Decider.RECLAIM.value else found
