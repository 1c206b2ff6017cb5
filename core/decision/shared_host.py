"""Machines of one namespace that have the same host take turns (ADR/0042)."""

from fivespot.core.decision import messages
from fivespot.core.decision.observation import MachineView
from fivespot.core.names import RECLAIM_HOLD


def use_of_host(machine: MachineView, host: str, *, created: bool) -> str:
    """Return why no other machine may have this machine's host now, as a message; empty if one may.

    `created` says that its CAPI Machine exists or is being created, which status records later. The other objects of an interrupted
    create do not count: they leave the host alone, and two machines with such objects would block each other.
    """
    meta, status = machine.metadata, machine.status
    if RECLAIM_HOLD in meta.annotations or (status.reclaim is not None and status.reclaim.state is not None):
        return messages.host_reclaimed(host, meta.name)
    lent = created or status.machine_ref is not None or status.return_deadline is not None
    return messages.host_in_use(host, meta.name) if lent else ""
