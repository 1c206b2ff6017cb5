"""`status.lastSize`, for both ways of lending: the size by which `5spot history` multiplies the lent hours.

It is read up to the start of the removal. A host reports its GPUs late, and may lose them in its drain.
"""

from fivespot.core.api.machine_status import HostSize, ScheduledMachineStatus
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import value_of


def next_size(context: ReconcileContext, status: ScheduledMachineStatus) -> HostSize | None:
    """Return the size to write with the new `status`: that of a lent Node, else the stored one."""
    node = value_of(context.node)
    is_in_loan = status.ready or context.status.ready
    return (node.size if node is not None and is_in_loan else None) or context.status.last_size


def due_size(context: ReconcileContext, status: ScheduledMachineStatus) -> HostSize | None:
    """Return the size to write although the new `status` equals the stored one; None if it can wait.

    It is due if the history would lack or miscount cores or GPUs: an endless loan may cause no other write.
    """
    size = next_size(context, status)
    stored = context.status.last_size
    if size is None or not context.obs.keeps_record or status != context.status:
        return None
    if stored is None:
        # An outdated CRD drops the field. `obs.unseen` ends with the first write, so a process tries once.
        return size if context.obs.unseen is not None else None
    return size if (size.millicores, size.gpus) != (stored.millicores, stored.gpus) else None
