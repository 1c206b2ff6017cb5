"""The notes of `5spot init` on plain Nodes: their systems and taints, the first drain, and the consent."""

import shlex
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, Final

import attrs

from fivespot.cli.init.rules.nodes import machine_name
from fivespot.cli.init.rules.reclaim import waits_for_agent
from fivespot.cli.init.rules.report import Command, Step, note
from fivespot.cli.shared.health.rules.tainted_nodes import as_sentence, taint_remarks
from fivespot.core.api.codec import decode
from fivespot.core.api.common import Metadata
from fivespot.core.api.machine_spec import NodeTaint
from fivespot.core.decision.node.drain import has_to_go
from fivespot.core.decision.node.foreign_taints import foreign_taints
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.plain_node import messages
from fivespot.core.decision.plain_node.consent import refusal
from fivespot.core.decision.plain_node.steps import is_closed
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL
from fivespot.core.public.remarks import Level
from fivespot.core.texts.phrases import count_with_noun, join_first_names, warning

_MAX_PODS_NAMED: Final = 10
_LIST_PODS: Final = "kubectl get pods -A --field-selector spec.nodeName="
_ON_WINDOWS: Final = (
    "the node agent does not run on Windows, so no owner can reclaim these Nodes, "
    "and with a trigger they stay closed"
)
_IN_WSL: Final = (
    "in WSL, the node agent cannot see the programs of Windows, "
    "so no program or unlock of the owner gives these Nodes back"
)
_KUBELET_STEP: Final = Step(
    f"Start each kubelet with --register-with-taints={CLOSED_TAINT}:NoSchedule; "
    "see docs/plain-nodes.md#prepare-the-cluster."
)


def runs_windows(node: Mapping[str, Any]) -> bool:
    """Whether the Node's status or its label names Windows."""
    return "windows" in (
        value_at(node, "status", "nodeInfo", "operatingSystem"),
        value_at(node, "metadata", "labels", "kubernetes.io/os"),
    )


def system_notes(nodes: Iterable[Mapping[str, Any]]) -> list[str]:
    """Warn of Nodes that run Windows or WSL: no node agent can see the owner there, to give the host back."""
    windows = []
    wsl = []
    for node in nodes:
        name = node["metadata"]["name"]
        kernel = str(value_at(node, "status", "nodeInfo", "kernelVersion")).lower()
        if runs_windows(node):
            windows.append(name)
        elif "microsoft" in kernel or "wsl" in kernel:  # such as 5.4.72-microsoft-standard-WSL2
            wsl.append(name)
    return [
        warning(f"{why}: {join_first_names(names, 20)}")
        for names, why in (
            (windows, _ON_WINDOWS),
            (wsl, _IN_WSL),
        )
        if names
    ]


def foreign_taint_notes(nodes: Iterable[NodeView], machine: Mapping[str, Any]) -> list[str]:
    """Name the foreign taints that keep a borrower's pod off. `machine` is the pattern's, and valid."""
    in_spec = [decode(each, NodeTaint) for each in machine["spec"].get("nodeTaints") or ()]
    results = taint_remarks((node, taint) for node in nodes for taint in foreign_taints(node, in_spec))
    return [(note if it.level is Level.NOTE else warning)(as_sentence(it).message) for it in results]


def drain_notes(nodes: Sequence[NodeView], pods: Mapping[str, Sequence[PodView] | None]) -> list[str]:
    """Return notes on the pods that the first drain will evict from the open Nodes.

    `pods` has the pods by Node name, but only for some of the open Nodes; None where the list has failed.
    """
    notes = []
    empty_nodes = []

    for node, node_pods in pods.items():
        if text := _eviction_text(node, node_pods):
            notes.append(warning(text))
        else:
            empty_nodes.append(node)
    if empty_nodes:
        notes.append(f"No pod is to be evicted now from {join_first_names(empty_nodes, 20)}.")
    open_count = sum(not is_closed(node) for node in nodes)
    if unread_count := open_count - len(pods):
        notes.append(
            warning(
                f"5-Spot will evict any pods of {count_with_noun(unread_count, 'more Node')}; "
                f"see `{_LIST_PODS}NAME`"
            )
        )
    return notes


def _eviction_text(node: str, pods: Sequence[PodView] | None) -> str:
    see_pods = f"; see `{_LIST_PODS}{node}`"
    if pods is None:
        return f"5-Spot will evict the pods of {node}, which could not be read{see_pods}"
    evicted = {pod.key: pod for pod in pods if has_to_go(pod) and not pod.skips_drain}
    if not evicted:
        return ""
    text = f"5-Spot will evict these pods from {node}: {join_first_names(evicted, _MAX_PODS_NAMED)}"
    if without_controller := [name for name, pod in evicted.items() if not pod.owner]:
        text += f"; no controller replaces {join_first_names(without_controller, _MAX_PODS_NAMED)}"
    if len(evicted) > _MAX_PODS_NAMED:
        text += see_pods
    return text


def consent_notes(
    nodes: Sequence[NodeView],
    namespace: str,
    kubectl_flags: Sequence[str],
    *,
    machines: Sequence[Mapping[str, Any]],
    with_machine: Collection[str],
) -> list[str]:
    """Return notes on what the Nodes need before they can be lent from `namespace`.

    A Node consents by a label whose value is the namespace. `with_machine` names the Nodes that have a
    machine already; such a Node gets no note if it has consented. `kubectl_flags` name the Nodes' cluster.
    `machines` are the printed ones.
    """
    nodes = [
        node for node in nodes if node.name not in with_machine or node.labels.get(CONSENT_LABEL) != namespace
    ]
    if not nodes:
        return []
    notes: list[str] = [_KUBELET_STEP]
    for node in nodes:
        # Warn if the controller would refuse the Node even after its consent.
        consenting = attrs.evolve(node, labels={**node.labels, CONSENT_LABEL: namespace})
        if refused := refusal(Metadata(name=machine_name(node.name), namespace=namespace), consenting):
            notes.append(warning(refused.message))
    return notes + _consent_label_notes(nodes, namespace, kubectl_flags, _consent_step(machines))


def _consent_label_notes(
    nodes: Sequence[NodeView], namespace: str, kubectl_flags: Sequence[str], step: str
) -> list[str]:
    notes = []
    consents = {node.name: node.labels.get(CONSENT_LABEL) for node in nodes}
    if given := [name for name, consent in consents.items() if consent == namespace]:
        notes.append(
            warning(
                "these Nodes have consented, so the apply may drain them at once: "
                f"{join_first_names(given, 20)}"
            )
        )
    if taken := [f"{name} ({other})" for name, other in consents.items() if other and other != namespace]:
        notes.append(
            warning(
                f"the consent below takes these Nodes from another namespace: {join_first_names(taken, 20)}"
            )
        )
    if missing := [name for name, consent in consents.items() if consent != namespace]:
        notes.append(step)
        notes.append(_consent_command(missing, namespace, kubectl_flags))
    return notes


def _consent_step(machines: Iterable[Mapping[str, Any]]) -> str:
    # Such a Node closes even within its hours, because its agent has not reported yet.
    is_at_once = any(map(waits_for_agent, machines))
    when = "at once, and later outside their hours" if is_at_once else "outside their hours"
    return Step(f"Apply the output, and opt the Nodes in. 5-Spot then drains them {when}:")


def _consent_command(nodes: Sequence[str], namespace: str, kubectl_flags: Sequence[str]) -> str:
    return Command(" ".join([messages.consent_command(nodes, namespace), *map(shlex.quote, kubectl_flags)]))


def unchecked_notes(
    names: Mapping[str, Sequence[str]], kubectl_flags: Sequence[str], machines: Sequence[Mapping[str, Any]]
) -> list[str]:
    """Return the notes for Nodes that could not be read. `names` has the Node names of each namespace."""
    return [
        warning("the names of the Nodes are not checked, and 5-Spot will evict the pods that run there"),
        _KUBELET_STEP,
        _consent_step(machines),
        *(_consent_command(nodes, namespace, kubectl_flags) for namespace, nodes in names.items()),
    ]
