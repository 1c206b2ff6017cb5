"""The two ways of lending a host, and the one place that chooses between them (ADR/0058)."""

from collections.abc import Callable
from datetime import datetime
from typing import Any, Final

import attrs

from fivespot.core.decision.actions import Decision
from fivespot.core.decision.cluster_api import build_context, findings, lend, nodes
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Known
from fivespot.core.decision.observation import CapiMachineView, MachineView, Nodes, NodeView, Observation
from fivespot.core.decision.plain_node import build_context as plain_context
from fivespot.core.decision.plain_node import lend as plain_lend
from fivespot.core.decision.plan import Findings, Plan
from fivespot.core.decision.policy import Policy


@attrs.frozen(kw_only=True)
class Way[C: ReconcileContext]:
    """The functions that a reconcile calls for one way of lending: Cluster API, or a plain Node.

    Attributes:
        has_objects: whether a machine has a Cluster and the three objects of `Role`, which must be watched.
        node_lookup_keys: returns the lookup keys, such as names and provider ids, of the Nodes whose changes
            concern a machine.
        find_nodes: returns `node` and `last_node` of the observation.
        recorded_node: returns the Node of a machine, as far as it is known without Cluster API's objects.
        shows_loan: returns whether the Node itself shows that the host is lent, even if status is lost.
        needs_pods: returns whether the pods of the Node have to be listed now.
        is_idle: returns whether no drain waits for these pods, so that their list is not urgent.
        plan_for: returns the plan, or a decision if something has to be stored before anything else happens.
        tends_node: returns whether the machine may do the upkeep of its Node now.
        findings_of: returns what the status report needs beside the plan.
        node_to_stop: returns the Node whose pods must be stopped at once, if any.
        needs_live_machine_read: returns whether `node_to_stop` depends on a live read of the Machine.
    """

    has_objects: bool
    node_lookup_keys: Callable[[MachineView, CapiMachineView | None, str], set[str]]
    find_nodes: Callable[
        [MachineView, CapiMachineView | None, Nodes, str], tuple[Known[NodeView], Known[NodeView]]
    ]
    recorded_node: Callable[[MachineView, Nodes], NodeView | None]
    shows_loan: Callable[[MachineView, NodeView], bool]
    needs_pods: Callable[[MachineView, NodeView], bool]
    is_idle: Callable[[MachineView, NodeView], bool]
    context_of: Callable[[Observation, datetime, Policy], C]
    plan_for: Callable[[C], Plan | Decision]
    tends_node: Callable[[C], bool]
    findings_of: Callable[[C, Plan], Findings]
    node_to_stop: Callable[[C], NodeView | None]
    needs_live_machine_read: Callable[[C], bool]


CLUSTER_API: Final = Way(
    has_objects=True,
    node_lookup_keys=nodes.node_lookup_keys,
    find_nodes=nodes.find_nodes,
    recorded_node=nodes.recorded_node,
    shows_loan=lambda _machine, _node: False,
    needs_pods=nodes.needs_pods,
    is_idle=lambda _machine, _node: False,
    context_of=build_context.context_of,
    plan_for=lend.plan_for,
    tends_node=lend.tends_node,
    findings_of=findings.findings_of,
    node_to_stop=lend.node_to_stop,
    needs_live_machine_read=lend.needs_live_machine_read,
)
PLAIN_NODE: Final = Way(
    has_objects=False,
    node_lookup_keys=lambda machine, _capi, _provider_id: {machine.intent.node_name},
    find_nodes=lambda machine, _capi, known, _provider_id: plain_context.find_nodes(machine, known),
    recorded_node=plain_context.recorded_node,
    shows_loan=plain_context.shows_loan,
    needs_pods=plain_context.needs_pods,
    is_idle=plain_context.only_monitors_pods,
    context_of=plain_context.context_of,
    plan_for=plain_lend.plan_for,
    tends_node=plain_lend.tends_node,
    findings_of=plain_lend.findings_of,
    node_to_stop=plain_lend.node_to_stop,
    needs_live_machine_read=lambda _: False,
)


def way_of(machine: MachineView) -> Way[Any]:
    """Return how a machine lends its host."""
    return PLAIN_NODE if machine.intent.node_name else CLUSTER_API
