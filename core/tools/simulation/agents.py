"""What the stand-in for a node agent writes on its Node, in a simulation and in the sandbox."""

from fivespot.core.agent.duties import KEEP_AWAKE
from fivespot.core.agent.heartbeat import confirmation
from fivespot.core.agent.presence import answer
from fivespot.core.decision.observation import AgentConfigView, NodeView
from fivespot.core.decision.plain_node.steps import is_closed
from fivespot.core.names import AWAKE_UNTIL, WANTED_UNTIL


def healthy_heartbeat(config: AgentConfigView, node: NodeView, *, away: bool = True) -> str:
    """Return the heartbeat of a healthy agent, without its time. It is empty while the agent rests.

    `away`: the owner has been away for `spec.reclaim.awayFor`.

    Raises:
        InvalidConfig: an agent would refuse the list.
    """
    asked = WANTED_UNTIL in node.annotations
    if is_closed(node) and not asked:
        return ""
    words = (*(answer(away=away) if asked else ()), *[KEEP_AWAKE.word] * (AWAKE_UNTIL in node.labels))
    return confirmation(config.text, *words, owner_first=bool(config.owner_first))
