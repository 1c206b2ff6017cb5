"""Whether the controller has to know the pods of a machine's Node, and how soon."""

from enum import IntEnum

from fivespot.core.decision.lending import is_reclaimed, owner_waits
from fivespot.core.decision.node.memory import asks_to_end_pods
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.ways import way_of
from fivespot.core.reconcile.urgency import is_host_stopping


class PodNeed(IntEnum):
    """Why the pods of a Node are needed, least urgent first."""

    MONITOR = 0
    """The Node is closed. A pod may still arrive there."""
    DRAIN = 1
    """The pods have to leave, but no person waits for the host."""
    STOP = 2
    """The owner waits for the host or for its memory, or the host waits to sleep."""
    RECLAIM = 3
    """A reclaim has just begun. Its Node may be gone in a moment."""

    @property
    def accepts_stale_list(self) -> bool:
        """Whether a list that lags behind will do. Otherwise an empty one would count as a finished drain.

        A reclaim ends only after a live read, and nothing waits for a closed Node to be empty.
        """
        return self in (PodNeed.MONITOR, PodNeed.RECLAIM)


def pod_need(machine: MachineView, node: NodeView, *, head_start_is_over: bool) -> PodNeed | None:
    """Return why the pods of the machine's Node are needed; None while no decision needs them.

    After the removal's head start, the controller deletes the pods directly, so it always needs them.
    """
    way = way_of(machine)
    if not (head_start_is_over or way.needs_pods(machine, node)):
        return None
    if way.is_idle(machine, node):
        return PodNeed.MONITOR
    if head_start_is_over:
        return PodNeed.STOP
    if is_reclaimed(machine, node):
        return PodNeed.RECLAIM
    cannot_wait = owner_waits(machine, node) or asks_to_end_pods(node) or is_host_stopping(node)
    return PodNeed.STOP if cannot_wait else PodNeed.DRAIN
