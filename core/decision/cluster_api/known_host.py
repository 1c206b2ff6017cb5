"""`status.lastHost`: the host that has been a Node of this machine, and may therefore be reset.

An installation fails on a host that has k0s already. On the known host, that is our own k0s, which has missed
its reset, and the next reset repairs it. On any other host it may belong to another cluster.
"""

from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.knowledge import value_of


def last_host(context: CapiContext) -> str | None:
    """Return the new `status.lastHost`."""
    ours = value_of(context.infrastructure)
    if ours is not None and ours.host and (ours.done or _has_new_node(context)):
        return ours.host
    return context.status.last_host


def is_known_host(context: CapiContext, host: str) -> bool:
    """Whether this `address:port` has been a Node of the machine."""
    if (known := last_host(context)) is not None:
        return known == host
    # Up to stored format 10, status has no `lastHost`. An unedited spec still has the host of its last Node.
    is_unedited = context.machine.metadata.generation == 1
    return is_unedited and context.status.last_node is not None and host == context.machine.host


def _has_new_node(context: CapiContext) -> bool:
    """Whether an unfinished installation has got as far as a Node.

    The last Node proves nothing: after a missed reset, it comes back from the address that the spec had then.
    """
    node = context.joined_node
    capi = value_of(context.capi)
    if node is None or capi is None:
        return False
    last = context.status.last_node
    is_other_host = last is None or (bool(node.system_uuid) and node.system_uuid != last.system_uuid)
    return bool(capi.provider_id) or is_other_host
