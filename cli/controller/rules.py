"""Decide from the machines and their Nodes which hosts stay lent."""

from collections.abc import Iterable, Mapping
from typing import Final

from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.plain_node.consent import refusal
from fivespot.core.decision.plain_node.messages import close_by_hand
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL
from fivespot.core.texts.phrases import join_first_names, natural_order

_UNANSWERED: Final = "Unless another controller runs, nothing answers its owner now, and nothing closes it"
MACHINES_UNREAD: Final = (
    f"not all machines could be read, so a Node may still be lent. {_UNANSWERED}. "
    f"To find such Nodes: kubectl get nodes -l {CONSENT_LABEL}"
)


def still_lent(machines: Iterable[MachineView], nodes: Mapping[str, NodeView] | None) -> list[str]:
    """Return a warning for each plain Node that is lent, or may be, and one for Cluster API's lent machines.

    `nodes` has at least the consenting Nodes of the controller's own cluster, by name; None if they are
    unknown.
    """
    warnings = set()
    lent_by_cluster_api = []
    for machine in machines:
        if machine.intent.node_name:  # a plain Node
            if warning := _plain_node_warning(machine, nodes):
                warnings.add(warning)
        elif is_lent(machine.status):
            lent_by_cluster_api.append(machine.metadata.key)
    if lent_by_cluster_api:
        names = join_first_names(lent_by_cluster_api, 20)
        warnings.add(
            f"still in their clusters: {names}. Unless another controller runs, no schedule and "
            "no owner takes them out. Start the controller again, or run: kubectl delete machine NAME"
        )
    return sorted(warnings, key=natural_order)


def _plain_node_warning(machine: MachineView, nodes: Mapping[str, NodeView] | None) -> str:
    intent = machine.intent
    name = intent.node_name
    where = "" if intent.in_own_cluster else f" (in the cluster of Secret {intent.kubeconfig_secret[0]})"
    if nodes is None or not intent.in_own_cluster:
        last_known = "was lent when last seen" if is_lent(machine.status) else "may be lent"
        state = f"could not be read, and {last_known}"
    elif is_lent(machine.status) or _is_open(machine, nodes.get(name)):
        state = "is still lent"
    else:
        return ""
    return f"Node {name}{where} {state}. {_UNANSWERED}. Start the controller again{close_by_hand(name)}"


def _is_open(machine: MachineView, node: NodeView | None) -> bool:
    """Whether the machine's Node takes pods. Status may not record that yet."""
    if node is None or refusal(machine.metadata, node) is not None:
        return False
    return all(taint.key != CLOSED_TAINT for taint in node.taints)
