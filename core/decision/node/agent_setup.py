"""Set up the node agent in the child cluster: a ConfigMap with the owner's programs, and a label on the Node.

The agent's DaemonSets select Nodes by this label. The Node owns the ConfigMap, so both are deleted together.
"""

import functools

from fivespot.core.agent.commands import config_from, origins, render
from fivespot.core.agent.config import AgentConfig
from fivespot.core.agent.node import is_labelled
from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.actions import Action, DeleteAgentConfig, LabelNode, WriteAgentConfig
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Unknown, value_of
from fivespot.core.decision.messages import step_failed
from fivespot.core.decision.node import messages
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.plan import ConditionState


def set_up_agent(context: ReconcileContext, node: NodeView) -> tuple[Action, ...]:
    """Return the next change to the ConfigMap or the label; none if both match the spec.

    The label is set after the ConfigMap, so that a new agent finds its configuration. It is also removed
    after the ConfigMap, because it shows that there is something to remove.
    """
    spec, labelled, known = context.machine.spec, is_labelled(node.labels), context.obs.agent_config
    if spec is None or isinstance(known, Unknown) or not (spec.has_agent or labelled):
        return ()
    config = value_of(known)
    if spec.has_agent:
        text = agent_file(spec)
        first = bool(spec.reclaim and spec.reclaim.owner_first)
        if (
            config is None
            or (config.text, config.node_uid) != (text, node.uid)
            or config.owner_first not in {None, first}
        ):
            return (WriteAgentConfig(node=node.name, node_uid=node.uid, text=text, owner_first=first),)
    elif config is not None:
        return (DeleteAgentConfig(node=node.name, uid=config.uid),)
    wanted = spec.has_agent
    return () if labelled is wanted else (LabelNode(node=node.name, uid=node.uid, agent=wanted),)


def agent_condition(context: ReconcileContext) -> ConditionState | None:
    """Return the condition AgentProjected; None if no agent is wanted, and none is left to remove."""
    spec, node = context.machine.spec, context.joined
    if spec is None or node is None or not (spec.has_agent or is_labelled(node.labels)):
        return None
    failure, config = context.obs.failure, context.obs.agent_config
    if failure is not None and failure.of_agent:
        remedy = "; apply deploy/child-cluster to the child cluster" if failure.reason == "NotFound" else ""
        return ConditionState(
            "False", reasons.PATCH_FAILED, step_failed(failure.step, failure.message + remedy)
        )
    if isinstance(config, Unknown):
        return ConditionState("Unknown", config.reason, config.why)
    for step in set_up_agent(context, node):
        what = "label" if isinstance(step, LabelNode) else "ConfigMap"
        text = messages.setting_up_agent(what, wanted=spec.has_agent)
        return ConditionState("False", reasons.PROVISIONING, text)
    return ConditionState("True", reasons.APPLIED, messages.AGENT_SET_UP)


def agent_file(spec: ScheduledMachineSpec) -> str:
    """Return the text of `reclaim.toml` for a machine."""
    return _rendered(spec.kill_if_commands or (), on_unlock=spec.reclaims_on_unlock)


@functools.lru_cache(maxsize=256)
def _rendered(commands: tuple[str, ...], *, on_unlock: bool) -> str:
    entries = origins(commands)
    return render(config_from(entries, AgentConfig(on_unlock=on_unlock)), entries)


def needs_agent_config(machine: MachineView, node: NodeView | None) -> bool:
    """Whether the machine asks for the node agent, or its Node still has the label of one."""
    wanted = machine.spec is not None and machine.spec.has_agent
    return wanted or (node is not None and is_labelled(node.labels))
