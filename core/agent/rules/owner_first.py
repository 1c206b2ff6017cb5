"""Whether the service `owner-first` should act: only while the agent's Node has a machine that wants it.

The service would otherwise limit the pods of any kubelet, also those of the owner's own cluster (ADR/0047).
"""

from fivespot.core.agent.state import KnownNode
from fivespot.core.protocol.owner_first import has_owner_first


def is_owner_first_wanted(known: KnownNode) -> bool | None:
    """Return the answer by the last read of the Node, which a failed read does not change.

    None means that the agent has read nothing since its start. The answer of the previous agent then stays.
    """
    node = known.node
    if node is None:
        return False if known.why_no_node else None
    return not known.identity_problem and node.managed and has_owner_first(node.config_text)
