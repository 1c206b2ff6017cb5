"""The phases in the words of the views. Unlike phases, they tell a reclaimed machine from a disabled one."""

from collections.abc import Mapping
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
    WITH_OWNER = "waiting for owner"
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
_BY_DECIDER: Final[Mapping[tuple[Activity, str | None], Activity]] = {
    (Activity.DISABLED, Decider.RECLAIM.value): Activity.RECLAIMED,
    (Activity.NOT_LENT, Decider.OWNER.value): Activity.WITH_OWNER,
}


def activity_of(phase: str | None, decided_by: str | None) -> Activity:
    """Return the activity for `status.phase` and `status.decidedBy`."""
    found = _OF_PHASE.get(phase or "", Activity.UNKNOWN)
    return _BY_DECIDER.get((found, decided_by), found)
