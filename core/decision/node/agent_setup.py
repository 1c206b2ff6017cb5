"""Set up the node agent: the owner's programs in a ConfigMap and on the Node, and a label.

The agent's DaemonSets select Nodes by this label. The Node owns the ConfigMap, so both are deleted together.
An agent that was installed by hand without a list reads the annotation of its Node (ADR/0062).
"""

import functools

from fivespot.core.agent.config.commands import config_from, entry_patterns, render
from fivespot.core.agent.config.config_map import for_older_agents
from fivespot.core.agent.config.digest import list_digest
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.actions import Action, DeleteAgentConfig, LabelNode, WriteAgentConfig
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Unknown, value_of
from fivespot.core.decision.messages import step_failed
from fivespot.core.decision.node import messages
from fivespot.core.decision.observation import AgentConfigView, MachineView, NodeView
from fivespot.core.decision.plan import ConditionState
from fivespot.core.names import AGENT_CONFIG_ANNOTATION
from fivespot.core.protocol.features import Trigger
from fivespot.core.protocol.node_metadata import is_labelled
from fivespot.core.protocol.owner_first import with_owner_first


def set_up_agent(context: ReconcileContext, node: NodeView) -> tuple[Action, ...]:
    """Return the next actions on the agent's ConfigMap and on the Node; empty if both match the spec.

    The Node gets a label that starts the agent, and an annotation with a copy of the configuration. One
    request writes both, but only after the ConfigMap matches the spec. So a new agent finds its ConfigMap,
    and the label of a removed agent stays until its ConfigMap is deleted.

    If the ConfigMap cannot be read or written, the label stays as it is. The annotation is still written,
    because an agent that reads the annotation needs no ConfigMap.
    """
    spec = context.machine.spec
    if spec is None:
        return ()
    annotation = agent_file(spec, comments=False) if spec.has_agent else None  # None removes the annotation
    has_label = is_labelled(node.labels)
    config_map = context.obs.agent_config
    if isinstance(config_map, Unknown):
        return _label_steps(node, agent=has_label, config=annotation)
    # If no agent is wanted, only the label shows that a ConfigMap may be left to delete.
    manages_config_map = spec.has_agent or has_label
    config_map_steps = _config_map_steps(spec, node, value_of(config_map)) if manages_config_map else ()
    if not config_map_steps:
        return _label_steps(node, agent=spec.has_agent, config=annotation)
    failure = context.obs.failure
    agent_setup_has_failed = failure is not None and failure.of_agent
    if agent_setup_has_failed:  # retry the ConfigMap, but do not let the annotation wait for it
        return (*config_map_steps, *_label_steps(node, agent=has_label, config=annotation))
    return config_map_steps


def withdraw_agent_config(node: NodeView) -> tuple[LabelNode, ...]:
    """Return the action that removes the annotation `agent-config` from a Node that 5-Spot gives up.

    The agent's label stays as it is.
    """
    return _label_steps(node, agent=is_labelled(node.labels), config=None)


def _config_map_steps(
    spec: ScheduledMachineSpec, node: NodeView, existing: AgentConfigView | None
) -> tuple[Action, ...]:
    if not spec.has_agent:
        return () if existing is None else (DeleteAgentConfig(node=node.name, uid=existing.uid),)
    text = agent_file(spec)
    owner_first = spec.puts_owner_first
    if (
        existing is not None
        and (existing.text, existing.node_uid) == (text, node.uid)
        and existing.owner_first in {None, owner_first}  # None: the key was not read, so it is not compared
    ):
        return ()
    return (WriteAgentConfig(node=node.name, node_uid=node.uid, text=text, owner_first=owner_first),)


def _label_steps(node: NodeView, *, agent: bool, config: str | None) -> tuple[LabelNode, ...]:
    if (is_labelled(node.labels), node.annotations.get(AGENT_CONFIG_ANNOTATION)) == (agent, config):
        return ()
    return (LabelNode(node=node.name, uid=node.uid, agent=agent, config=config),)


def agent_condition(context: ReconcileContext) -> ConditionState | None:
    """Return the condition AgentProjected; None if no agent is wanted, and none is left to remove."""
    spec = context.machine.spec
    node = context.joined_node
    if spec is None or node is None or not (spec.has_agent or is_labelled(node.labels)):
        return None
    failure = context.obs.failure
    config = context.obs.agent_config
    if failure is not None and failure.of_agent:
        lacks_namespace = failure.reason == "NotFound"
        remedy = messages.no_namespace(plain=spec.node is not None) if lacks_namespace else ""
        return ConditionState(
            "False", reasons.PATCH_FAILED, step_failed(failure.step, failure.message + remedy)
        )
    if isinstance(config, Unknown):
        return ConditionState("Unknown", config.reason, config.why)
    if pending := set_up_agent(context, node):
        # "The list" is the program list in the Node's annotation.
        what = "label and the list" if isinstance(pending[0], LabelNode) else "ConfigMap"
        text = messages.setting_up_agent(what, wanted=spec.has_agent)
        return ConditionState("False", reasons.PROVISIONING, text)
    return ConditionState("True", reasons.APPLIED, messages.AGENT_SET_UP)


def agent_file(spec: ScheduledMachineSpec, *, comments: bool = True) -> str:
    """Return a machine's `reclaim.toml`. Without the comments on its entries, it fits into an annotation."""
    text = _rendered(spec.kill_if_commands or (), spec.triggers, comments=comments)
    if not spec.puts_owner_first:
        return text
    return with_owner_first(text, explicit=spec.reclaim is not None and spec.reclaim.owner_first is True)


@functools.lru_cache(maxsize=512)
def _rendered(commands: tuple[str, ...], triggers: tuple[Trigger, ...], *, comments: bool) -> str:
    """Cache the text, because each reconcile compares it with the cluster."""
    entries = entry_patterns(commands)
    text = render(config_from(entries, AgentConfig(triggers=triggers)), entries if comments else ())
    return text if comments else for_older_agents(text)


@functools.lru_cache(maxsize=512)
def programs_digest(commands: tuple[str, ...] | None) -> str:
    """Return the digest that an agent reports for this `killIfCommands`, without parsing `agent_file`."""
    return list_digest(config_from(entry_patterns(commands or ())))


def needs_agent_config(machine: MachineView, node: NodeView | None) -> bool:
    """Whether the machine asks for the node agent, or its Node still has the label of one.

    Only then does the controller watch and read the agent's ConfigMap.
    """
    wanted = machine.spec is not None and machine.spec.has_agent
    return wanted or (node is not None and is_labelled(node.labels))
