"""`spec.reclaim.requireAgent`: a Node takes new pods only while its agent watches (ADR/0048).

A plain Node stays closed until then. A Node that is open already, or that has joined through Cluster API,
gets the taint `agent-not-ready`. Running pods stay.
"""

from collections.abc import Sequence
from typing import Final

from fivespot.core.api.machine_spec import NodeTaint, TaintEffect
from fivespot.core.api.machine_status import Taint
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.node.agent_readiness import agent_readiness, has_stopped_watching
from fivespot.core.decision.observation import NodeView
from fivespot.core.names import AGENT_TAINT, CLOSED_TAINT

_TAINT: Final = NodeTaint(key=AGENT_TAINT, effect=TaintEffect.NO_SCHEDULE)


def lacks_required_agent(context: ReconcileContext) -> bool:
    """Whether the machine requires an agent, and none is known to watch for the owner."""
    spec = context.machine.spec
    return spec is not None and spec.requires_agent and not agent_readiness(context).watches_for_owner


def agent_taints(context: ReconcileContext) -> tuple[NodeTaint, ...]:
    """Return the taint `agent-not-ready` if the Node should have it; else none.

    Only a lent Node gets it: the DaemonSets of a closed Node may not tolerate it.
    """
    spec = context.machine.spec
    node = context.joined_node
    if spec is None or node is None or not context.may_keep_host:
        return ()
    if lacks_required_agent(context):
        stays_closed = any(taint.key == CLOSED_TAINT for taint in node.taints)
        return () if stays_closed else (_TAINT,)
    # An explicit `true` also waits for what protects only the pods, such as `keepAwake`.
    is_explicit = spec.reclaim is not None and spec.reclaim.require_agent
    if not is_explicit and not has_stopped_watching(context):
        return ()
    state = agent_readiness(context).condition
    return () if state is not None and state.status == "True" else (_TAINT,)


def with_startup_taint(recorded: Sequence[Taint], node: NodeView) -> Sequence[Taint]:
    """Return the `recorded` taints plus the Node's taint `agent-not-ready`, if it has one.

    That taint counts as ours even if the kubelet has set it at start-up.
    """
    startup = [
        Taint(key=taint.key, value=taint.value, effect=taint.effect)
        for taint in node.taints
        if taint.key == AGENT_TAINT
    ]
    return [*(taint for taint in recorded if taint.key != AGENT_TAINT), *startup] if startup else recorded
