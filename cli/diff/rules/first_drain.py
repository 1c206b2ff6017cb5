"""Predict whether a new machine drains a plain Node that runs pods now.

A simulation cannot show that, because it begins with a closed Node. So `5spot diff` reads the Nodes that new
machines name, but only in the controller's own cluster. `nodes` has those that exist, by name. It is None if
they were not read.
"""

from collections.abc import Iterator, Mapping
from datetime import datetime

import attrs

from fivespot.cli.diff.rules.difference import Difference
from fivespot.cli.diff.rules.group_explanations import explain_groups
from fivespot.core.api import reasons
from fivespot.core.api.machine_status import Decider
from fivespot.core.decision.observation import NodeView
from fivespot.core.decision.plain_node import messages
from fivespot.core.decision.plain_node.closing import awaits_first_answer
from fivespot.core.decision.plain_node.consent import Refusal, refusal
from fivespot.core.decision.plain_node.steps import has_closed_taint, is_closed
from fivespot.core.library.explanation import Explanation
from fivespot.core.library.fleet import Fleet, Machine
from fivespot.core.library.simulation.grouping import group_machines
from fivespot.core.library.simulation.plain_nodes import by_node
from fivespot.core.protocol import keys
from fivespot.core.public.remarks import warning


def new_nodes(old: Fleet, new: Fleet) -> set[str]:
    """Return the names of the Nodes to read."""
    return {
        it.view.intent.node_name for it in _added_plain_machines(old, new) if it.view.intent.in_own_cluster
    }


def with_first_drains(
    found: Difference, old: Fleet, new: Fleet, nodes: Mapping[str, NodeView] | None
) -> Difference:
    """Return the simulated difference `found`, extended by the drains that new machines cause.

    A certain drain is added to `leaving`, and a conditional drain to `may_drain`.
    """
    machines = list(_one_new_machine_per_node(old, new, nodes))
    if not machines:
        return found
    explanations = _explanations(attrs.evolve(new, machines=tuple(machines)), found.start)
    if nodes is not None:
        found = _with_refusal_warnings(found, machines, nodes)
    leaving = dict(found.leaving)
    may_drain = {}
    for machine in machines:
        explanation = explanations[machine.key]
        conditions = _drain_conditions(machine, explanation, nodes)
        if conditions is None:
            continue
        message = _drain_message(machine, explanation)
        if conditions:
            may_drain[machine.key] = f"{', '.join(conditions)}: {message}"
        else:
            leaving[machine.key] = message
    return attrs.evolve(
        found,
        leaving=dict(sorted(leaving.items())),
        # A machine whose drain is certain is no longer listed among the changes that are only possible.
        possible={key: why for key, why in found.possible.items() if key not in leaving},
        may_drain=dict(sorted(may_drain.items())),
    )


def _with_refusal_warnings(
    found: Difference, machines: list[Machine], nodes: Mapping[str, NodeView]
) -> Difference:
    """Return the difference with a warning for each machine whose Node the controller would not touch.

    The simulation may have predicted that such a machine joins. If the Node exists, that prediction is
    removed. If the Node is missing, the join becomes conditional, because the Node may still register.
    """
    joining = dict(found.joining)
    possible = dict(found.possible)
    warnings = list(found.remarks)
    for machine in machines:
        intent = machine.view.intent
        if not intent.in_own_cluster or not (refused := _refusal_of(machine, nodes)):
            continue
        text = f"{machine.key} lends nothing: {refused.message}"
        warnings.append(warning(refused.reason, machine.key, text, machines=[machine.key]))
        node_exists = intent.node_name in nodes
        join_reason = joining.pop(machine.key, None)
        if join_reason and not node_exists:
            joining[machine.key] = f"if its Node registers and consents: {join_reason}"
        # With `awayFor`, the join depends on the owner's absence, so the simulation lists it in `possible`.
        if intent.away_for is not None and node_exists:
            possible.pop(machine.key, None)
    return attrs.evolve(found, joining=joining, possible=possible, remarks=tuple(warnings))


def _drain_conditions(
    machine: Machine, explanation: Explanation, nodes: Mapping[str, NodeView] | None
) -> list[str] | None:
    """Return the clauses that say under which conditions a new machine drains its Node.

    The list is empty if the drain is certain. Return None if the machine does not drain its Node.
    """
    intent = machine.view.intent
    if nodes is None or not intent.in_own_cluster:  # the state of the Node is unknown
        node = None
        conditions = ["if its Node is open and has consented"]
    else:
        refused = _refusal_of(machine, nodes)
        if refused and refused.reason != reasons.NO_CONSENT:
            return None  # the controller would not touch the Node, even with its consent
        node = nodes.get(intent.node_name)
        conditions = ["as soon as its Node consents"] if refused else []
    if not _would_drain(machine, explanation, node):
        return None
    return conditions + _delay_clauses(machine, explanation)


def _added_plain_machines(old: Fleet, new: Fleet) -> list[Machine]:
    known = {it.key for it in old.machines}
    return [it for it in new.machines if it.view.intent.node_name and it.key not in known]


def _one_new_machine_per_node(
    old: Fleet, new: Fleet, nodes: Mapping[str, NodeView] | None
) -> Iterator[Machine]:
    """Yield one new machine for each Node; if possible, one that the controller would allow to touch it.

    An unread Node that an old machine lends is skipped: the simulation of the old fleet covers its state.
    """
    old_hosts = {it.host_key for it in old.machines}
    for machines_of_node in by_node(_added_plain_machines(old, new)):
        first = machines_of_node[0]
        if nodes is not None and first.view.intent.in_own_cluster:
            permitted = (it for it in machines_of_node if _refusal_of(it, nodes) is None)
            yield next(permitted, first)
        elif first.host_key not in old_hosts:
            yield first


def _explanations(fleet: Fleet, at: datetime) -> dict[str, Explanation]:
    groups = group_machines(fleet.machines, script={})
    return explain_groups(fleet, ([member.machine.key for member in group.members] for group in groups), at)


def _refusal_of(machine: Machine, nodes: Mapping[str, NodeView]) -> Refusal | None:
    """Return why the controller would not touch the machine's Node; None if it would."""
    name = machine.view.intent.node_name
    if name not in nodes:
        return Refusal(reasons.NODE_NOT_FOUND, messages.not_found(name))
    return refusal(machine.view.metadata, nodes[name])


def _would_drain(machine: Machine, explanation: Explanation, node: NodeView | None) -> bool:
    """Whether the new machine would drain its Node now. A `node` of None is assumed to be open."""
    # With `awayFor`, even a wanted Node is drained first: its agent has not reported an absence yet.
    if explanation.target.up and machine.view.intent.away_for is None:
        return False
    if node is None:
        return True
    if is_closed(node):
        return False
    # An open Node is drained, unless 5-Spot has opened it and the new machine only awaits information.
    opened_by_us = not has_closed_taint(node) and keys.LENT_SINCE.value_on(node) is not None
    awaits_agent = explanation.target.up  # a wanted machine reaches this line only with `awayFor`
    awaits_provider = explanation.target.decider is Decider.NEVER_RESOLVED
    stays_open = opened_by_us and (awaits_agent or awaits_provider)
    return not stays_open


def _delay_clauses(machine: Machine, explanation: Explanation) -> list[str]:
    """Return the clauses that say what may delay or prevent the first drain, such as a pause."""
    if machine.view.intent.kill_switch:
        return []  # the kill switch waits for neither a pause nor a provider
    awaits_answer = awaits_first_answer(explanation.target, explanation.verdict)
    clauses = ["after its pause"] if machine.paused_by else []
    if awaits_answer:
        clauses.append("unless its provider is active at once")
    return clauses


def _drain_message(machine: Machine, explanation: Explanation) -> str:
    intent = machine.view.intent
    # Omit a Node name that equals the machine's, so that the diff can show many machines in one line.
    node = "the Node" if intent.node_name == machine.view.metadata.name else f"Node {intent.node_name}"
    effect = f"{node} is drained by deleting its pods at once" if intent.kill_switch else f"{node} is drained"
    # A machine that is wanted (`target.up`) drains its Node only because of `awayFor`.
    why = (
        "awayFor opens it only after its agent has reported"
        if explanation.target.up
        else explanation.target.why
    )
    return f"{effect}, because {why}"
