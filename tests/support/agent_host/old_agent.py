"""An agent that knows no `awayFor`, `onLoad` and `keepAwake`, as any agent lacks the features after it."""

from datetime import datetime

import attrs

from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.agent.node import NodeState
from fivespot.core.names import AGENT_HEARTBEAT
from fivespot.core.protocol.features import LOAD
from fivespot.core.protocol.request import reason_of_program, request_annotations


def old_agent_writes(node: NodeState, program: str, now: datetime, *, renews: bool = False) -> dict[str, str]:
    """Return the annotations that it writes while this program runs, if any. It rests on a closed Node."""
    if node.closed or node.has_reclaim_request or not node.config_text:
        return {}
    if program:
        return request_annotations(reason_of_program(program), now)
    beat = expected_heartbeat(node.config_text)
    beat = attrs.evolve(beat, fulfilled=beat.fulfilled - {LOAD})
    return {AGENT_HEARTBEAT: beat.text(now)} if renews or beat != node.heartbeat else {}
