"""The wording of a plain Node, and the commands for it."""

from collections.abc import Iterable, Sequence
from datetime import timedelta
from typing import Final

from fivespot.core.api.reasons import how_to_end_grace_period
from fivespot.core.decision.observation import PodView
from fivespot.core.names import (
    CAPI_DRAIN_LABEL,
    CLAIMED_BY_ANNOTATION,
    CLOSED_TAINT,
    CONSENT_LABEL,
    KUBECTL_FIELD_MANAGER,
    OUT_OF_SERVICE,
)
from fivespot.core.texts.phrases import join_first_names, one_line


def consent_command(nodes: Sequence[str], namespace: str) -> str:
    return f"kubectl label node {' '.join(nodes)} --overwrite {CONSENT_LABEL}={namespace}"


def close_command(nodes: Sequence[str]) -> str:
    return (
        f"kubectl taint node {' '.join(nodes)} --overwrite {CLOSED_TAINT}:NoSchedule {KUBECTL_FIELD_MANAGER}"
    )


def open_command(nodes: Sequence[str]) -> str:
    return f"kubectl taint node {' '.join(nodes)} {CLOSED_TAINT}:NoSchedule-"


# Nodes that are left alone

STILL_OPEN: Final = "the host is still lent, and cannot be given back: "


def no_consent(node: str, namespace: str, *, other: bool) -> str:
    """`other` is true if the consent label names another namespace."""
    found = "lets only another namespace lend it" if other else "has not consented to be lent"
    return (
        f"Node {node} {found}, so 5-Spot does not touch it; to consent: {consent_command([node], namespace)}"
    )


def consent_withdrawn(node: str, namespace: str) -> str:
    return (
        f"Node {node} no longer consents to be lent by this namespace, so 5-Spot ends its loan, and leaves "
        f"it closed; to consent again: {consent_command([node], namespace)}"
    )


def returned_without_consent(node: str, namespace: str) -> str:
    return (
        f"Node {node} has registered again without its opt-in label, so 5-Spot drains it once, and leaves "
        f"it closed; to consent again: {consent_command([node], namespace)}"
    )


def takes_any_pod(node: str) -> str:
    return f"Node {node} is open, so any pod may run there; to close it: {close_command([node])}"


def of_control_plane(node: str, label: str) -> str:
    return f"Node {node} has the label {label}, and a Node of the control plane is never lent"


def of_cluster_api(node: str) -> str:
    return f"Node {node} belongs to a Machine of Cluster API: spec.node cannot lend it"


def claimed(node: str, first: str) -> str:
    return (
        f"ScheduledMachine {one_line(first, 127)} lends Node {node} already; "
        f"if that no longer exists: kubectl annotate node {node} {CLAIMED_BY_ANNOTATION}-"
    )


def not_found(node: str) -> str:
    return f"Node {node} is not in the cluster; compare spec.node.name with `kubectl get nodes`"


def node_unreadable(node: str, why: str) -> str:
    return f"Node {node} cannot be read: {why}"


def close_by_hand(node: str) -> str:
    drain = f"kubectl drain {node} --ignore-daemonsets --delete-emptydir-data --force"
    return f". To give the host back by hand: {close_command([node])} && {drain}"


# Opening


def closed_until_ready(node: str) -> str:
    return f"Node {node} is not Ready, and stays closed until it is"


def awaits_first_scan(node: str, opens_anyway_after: timedelta | None) -> str:
    text = f"Node {node} opens when its agent has found no program of the owner"
    if opens_anyway_after is None:
        return text
    return f"{text}, or after {opens_anyway_after.total_seconds():g} s if no agent reports"


def opening(node: str) -> str:
    return f"opening Node {node}"


# Closing


def closing(node: str, why: str) -> str:
    return f"closing Node {node}: {why}"


def awaits_answer(why: str) -> str:
    return f"its pods stay for a moment, because the provider may answer soon: {why}"


def pods_unreadable(node: str, why: str) -> str:
    return f"waiting for the pods of Node {node}: {why}"


# A closed Node


def pods_arrived(node: str, names: Iterable[str]) -> str:
    """`names` are pods or their controllers."""
    return (
        f"Node {node} is closed, but has pods, which 5-Spot ends: {join_first_names(sorted(names))}. "
        "Remove their "
        f"nodeName or their toleration of {CLOSED_TAINT}, or label them {CAPI_DRAIN_LABEL}: skip"
    )


def pods_completing(node: str, pods: Sequence[PodView]) -> str:
    return (
        f"Node {node} is closed, but these pods may run for spec.nodeDrainTimeout, because they have the "
        f"label {CAPI_DRAIN_LABEL}: wait-completed: {_named(pods)}. If the owner needs the host, delete them"
    )


def pods_in_grace(node: str, pods: Sequence[PodView]) -> str:
    first = min(pods, key=lambda pod: pod.key)
    return (
        f"Node {node} is closed, but these pods run until their grace period ends: {_named(pods)}. "
        f"To end one sooner, {how_to_end_grace_period(first.name, first.namespace)}"
    )


def pods_ending(node: str, pods: Sequence[PodView]) -> str:
    # A grace period that was shortened late looks like a short one. Only a restarted kubelet uses it.
    return (
        f"the kubelet of Node {node} has yet to confirm the end of these pods: {_named(pods)}. "
        "If that lasts, restart the kubelet"
    )


def pods_survive(pods: Sequence[str]) -> str:
    return f"a reclaim does not end these pods, which still run: {join_first_names(pods, 10)}"


def awaits_pods(node: str) -> str:
    return f"waiting until the closed Node {node} has no pods"


def taint_removed(node: str) -> str:
    return (
        f"another program or a person has removed the taint {CLOSED_TAINT} from Node {node}, which has to "
        "stay closed; 5-Spot sets it again, with a cordon"
    )


def out_of_service(node: str) -> str:
    return (
        f"Node {node} is Ready again, but takes no pods while it has the taint {OUT_OF_SERVICE}; "
        f"to remove it: kubectl taint node {node} {OUT_OF_SERVICE}-"
    )


def pods_spared(node: str, pods: Sequence[PodView]) -> str:
    return (
        f"Node {node} is closed, but these pods stay, because they have the label {CAPI_DRAIN_LABEL}: skip: "
        f"{_named(pods)}. If the owner needs the host, delete them, or use `5spot kill-switch`"
    )


def pods_wait(node: str, pods: Sequence[PodView]) -> str:
    if all(pod.given_up for pod in pods):
        effect = "these given-up pods may still run"
    else:
        effect = "these pods cannot end, and may get no successor"
    return (
        f"Node {node} does not answer, so {effect}: {_named(pods)}. "
        "Only if its host stays off, and writes to no volume, set this taint until it is back: "
        f"kubectl taint node {node} {OUT_OF_SERVICE}=nodeshutdown:NoExecute"
    )


def left_closed(node: str) -> str:
    return f"Node {node} stays closed; to open it for good: {open_command([node])}"


def left_open(node: str) -> str:
    return (
        f"Node {node} is still lent, but 5-Spot may no longer touch it, and this machine is deleted; "
        f"to keep new pods away: {close_command([node])}"
    )


def _named(pods: Sequence[PodView]) -> str:
    return join_first_names(sorted(pod.key for pod in pods))


def node_shared(machine: str, other: str, node: str) -> str:
    return (
        f"{machine} and {other} name the same Node {node}: only the one that has claimed it first lends it; "
        "delete the one that reports NodeRefused"
    )
