"""The notes of `5spot init` on plain Nodes: their systems and taints, the first drain, and the consent."""

import shlex
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, Final

import attrs

from fivespot.cli.init.rules.existing import Manifest, host_of
from fivespot.cli.init.rules.reclaim import away_for
from fivespot.cli.init.rules.report import step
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
from fivespot.core.library.statements import grouped
from fivespot.core.names import CLOSED_TAINT, CONSENT_LABEL
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import count_with_noun, join_first_names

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
_KUBELET_STEP: Final = step(
    "RegisterClosed",
    f"start each kubelet with --register-with-taints={CLOSED_TAINT}:NoSchedule; "
    "see docs/plain-nodes.md#prepare-the-cluster",
)


def runs_windows(node: Mapping[str, Any]) -> bool:
    """Whether the Node's status or its label names Windows."""
    return "windows" in (
        value_at(node, "status", "nodeInfo", "operatingSystem"),
        value_at(node, "metadata", "labels", "kubernetes.io/os"),
    )


def system_notes(nodes: Iterable[Mapping[str, Any]]) -> list[Remark]:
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
    causes = (("NodeRunsWindows", _ON_WINDOWS, windows), ("NodeRunsInWsl", _IN_WSL, wsl))
    return [
        warning(code, "", f"{why}: {join_first_names(names, 20)}") for code, why, names in causes if names
    ]


def foreign_taint_notes(nodes: Iterable[NodeView], machine: Mapping[str, Any]) -> list[Remark]:
    """Name the foreign taints that keep a borrower's pod off. `machine` is the pattern's, and valid."""
    in_spec = [decode(each, NodeTaint) for each in machine["spec"].get("nodeTaints") or ()]
    results = taint_remarks((node, taint) for node in nodes for taint in foreign_taints(node, in_spec))
    return [*map(as_sentence, results)]


def drain_notes(nodes: Sequence[NodeView], pods: Mapping[str, Sequence[PodView] | None]) -> list[Remark]:
    """Return notes on the pods that the first drain will evict from the open Nodes.

    `pods` has the pods by Node name, but only for some of the open Nodes; None where the list has failed.
    """
    notes = [*filter(None, (_eviction_warning(it.name, pods[it.name]) for it in nodes if it.name in pods))]
    if unread_count := sum(not is_closed(node) and node.name not in pods for node in nodes):
        text = f"5-Spot will evict any pods of {count_with_noun(unread_count, 'more Node')}"
        notes.append(warning("PodsUnread", "", text, f"see `{_LIST_PODS}NAME`"))
    return notes


def _eviction_warning(node: str, pods: Sequence[PodView] | None) -> Remark | None:
    see_pods = f"see `{_LIST_PODS}{node}`"
    if pods is None:
        text = f"5-Spot will evict the pods of {node}, which could not be read"
        return warning("PodsUnread", node, text, see_pods)
    evicted = {pod.key: pod for pod in pods if has_to_go(pod) and not pod.skips_drain}
    if not evicted:
        return None
    text = f"5-Spot will evict these pods from {node}: {join_first_names(evicted, _MAX_PODS_NAMED)}"
    if without_controller := [name for name, pod in evicted.items() if not pod.owner]:
        text += f"; no controller replaces {join_first_names(without_controller, _MAX_PODS_NAMED)}"
    return warning("PodsToEvict", node, text, see_pods if len(evicted) > _MAX_PODS_NAMED else "")


def consent_notes(
    nodes: Mapping[str, NodeView],
    machines: Sequence[Manifest],
    kubectl_flags: Sequence[str],
    with_machine: Collection[str],
) -> list[Remark]:
    """Return notes on what the Nodes of the printed `machines` need before they can be lent.

    A Node consents by a label whose value is the namespace. `with_machine` names the Nodes that have a
    machine already; such a Node gets no note if it has consented. `kubectl_flags` name the Nodes' cluster.
    """
    notes = []
    given = []
    taken = []
    missing = []
    for machine in machines:
        if (node := nodes.get(host_of(machine))) is None:
            continue
        namespace = machine["metadata"]["namespace"]
        consent = node.labels.get(CONSENT_LABEL)
        if consent != namespace:
            missing.append(machine)
            taken += [f"{node.name} ({consent})"] if consent else []
        elif node.name in with_machine:
            continue
        else:
            given.append(node.name)
        # Warn if the controller would refuse the Node even after its consent.
        consenting = attrs.evolve(node, labels={**node.labels, CONSENT_LABEL: namespace})
        if refused := refusal(Metadata(name=machine["metadata"]["name"], namespace=namespace), consenting):
            notes.append(warning(refused.reason, "", refused.message))
    if given:
        text = "these Nodes have consented, so the apply may drain them at once"
        notes.append(warning("ConsentGiven", "", f"{text}: {join_first_names(given, 20)}"))
    if taken:
        text = f"the consent below takes these Nodes from another namespace: {join_first_names(taken, 20)}"
        notes.append(warning("ConsentToOtherNamespace", "", text))
    if given or missing:
        notes.append(_KUBELET_STEP)
    return [*notes, _consent_step(missing, kubectl_flags)] if missing else notes


def _consent_step(machines: Sequence[Manifest], kubectl_flags: Sequence[str]) -> Remark:
    # No agent has reported the owner's absence yet. A Node that only waits for its agent keeps its pods.
    is_at_once = any(map(away_for, machines))
    when = "at once" if is_at_once else "outside their hours"
    lines = [f"apply, and opt the Nodes in; 5-Spot drains them {when}:"]
    for namespace, members in grouped(machines, lambda each: each["metadata"]["namespace"]).items():
        command = messages.consent_command([*map(host_of, members)], namespace)
        lines.append(" ".join([command, *map(shlex.quote, kubectl_flags)]))
    return step("OptNodesIn", "\n".join(lines))


def unchecked_steps(machines: Sequence[Manifest], kubectl_flags: Sequence[str]) -> list[Remark]:
    """Return the next steps for the machines of Nodes that could not be read."""
    return [_KUBELET_STEP, _consent_step(machines, kubectl_flags)]
