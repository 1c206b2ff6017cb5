"""Which machines the alerts about joins and drains count. Status alone decides, so a standby counts the same."""

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.scheduled_machine import ScheduledMachineStatus
from fivespot.core.decision.phase import Phase


def fails_to_join(status: ScheduledMachineStatus) -> bool:
    """Whether a wanted host is not in its cluster because of a fault, or needs more than one attempt."""
    if status.phase not in (Phase.PENDING.value, Phase.ERROR.value):
        return False
    states = {each.type: each.status for each in status.conditions}
    if states.get(reasons.SCHEDULED) != "True" or states.get(reasons.MACHINE_READY) == "True":
        return False
    # The replacement of a failed Machine reports no fault for a while. That must not reset the alert.
    replaced = status.provisioning is not None and bool(status.provisioning.attempt)
    return replaced or states.get(reasons.AS_WANTED) == "False"


def drain_is_blocked(status: ScheduledMachineStatus) -> bool:
    """Whether a budget protects a pod that has to leave, evictions fail, or a drain is held after its time-out."""
    if status.shutdown is None or (ready := condition(status.conditions, reasons.READY)) is None:
        return False
    if ready.reason == reasons.NODE_DRAINING:
        return bool(status.shutdown.blocked_by)
    return ready.reason in (reasons.NODE_DRAIN_FAILED, reasons.NODE_DRAIN_TIMED_OUT)
