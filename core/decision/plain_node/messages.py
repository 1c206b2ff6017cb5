"""The wording of a plain Node, and the commands for it."""

from collections.abc import Sequence
from typing import Final

from fivespot.core.decision.observation import PodView
from fivespot.core.names import CLAIMED_BY, CLOSED_TAINT, CONSENT, DRAIN
from fivespot.core.text import listed, one_line


def consent_command(nodes: Sequence[str], namespace: str) -> str:
    return f"kubectl label node {' '.join(nodes)} --overwrite {CONSENT}={namespace}"


def close_command(nodes: Sequence[str]) -> str:
    return f"kubectl taint node {' '.join(nodes)} --overwrite {CLOSED_TAINT}:NoSchedule"


def open_command(nodes: Sequence[str]) -> str:
    return f"kubectl taint node {' '.join(nodes)} {CLOSED_TAINT}:NoSchedule-"


# Nodes that are left alone

STILL_OPEN: Final = "the host is still lent, and cannot be given back: "


def no_consent(node: str, namespace: str, other: str | None) -> str:
    found = f"lets only the namespace {other} lend it" if other else "has not consented to be lent"
    return (
        f"Node {node} {found}, so 5-Spot does not touch it; to consent: {consent_command([node], namespace)}"
    )


def of_control_plane(node: str, label: str) -> str:
    return f"Node {node} has the label {label}, and a Node of the control plane is never lent"


def of_cluster_api(node: str, machine: str) -> str:
    return f"Node {node} belongs to Machine {one_line(machine, 253)} of Cluster API: spec.node cannot lend it"


def claimed(node: str, first: str) -> str:
    return (
        f"ScheduledMachine {one_line(first, 127)} lends Node {node} already; "
        f"if that no longer exists: kubectl annotate node {node} {CLAIMED_BY}-"
    )


def not_found(node: str) -> str:
    return f"Node {node} is not in the cluster; compare spec.node.name with `kubectl get nodes`"


def node_unreadable(node: str, why: str) -> str:
    return f"Node {node} cannot be read: {why}"


# Opening


def closed_until_ready(node: str) -> str:
    return f"Node {node} is not Ready, and stays closed until it is"


def scan(node: str) -> str:
    return f"Node {node} opens when its agent has found no program of the owner"


def opening(node: str) -> str:
    return f"opening Node {node}"


def foreign_cordon(node: str) -> str:
    return (
        f"Node {node} takes no pods: somebody else has cordoned it, and 5-Spot keeps that; "
        f"to lift it: kubectl uncordon {node}"
    )


# Closing


def closing(node: str, why: str) -> str:
    return f"closing Node {node}: {why}"


def pods_unreadable(node: str, why: str) -> str:
    return f"waiting for the pods of Node {node}: {why}"


# A closed Node


def pods_arrived(node: str, pods: Sequence[PodView]) -> str:
    return (
        f"Node {node} is closed, but has pods, which 5-Spot ends: {_named(pods)}. Remove their nodeName or "
        f"their toleration of {CLOSED_TAINT}, or label them {DRAIN}: skip"
    )


def pods_spared(node: str, pods: Sequence[PodView]) -> str:
    return (
        f"Node {node} is closed, but these pods stay, because they have the label {DRAIN}: skip: "
        f"{_named(pods)}. If the owner needs the host, delete them, or set spec.killSwitch"
    )


def pods_wait(node: str, pods: Sequence[PodView]) -> str:
    return (
        f"Node {node} does not answer, so these pods cannot end, and may get no successor: {_named(pods)}. "
        "Only if its host stays off, and writes to no volume: "
        f"kubectl taint node {node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
    )


def left_closed(node: str) -> str:
    return f"Node {node} stays closed; to open it for good: {open_command([node])}"


def left_open(node: str) -> str:
    return (
        f"Node {node} is still lent, but 5-Spot may no longer touch it, and this machine is deleted; "
        f"to keep new pods away: {close_command([node])}"
    )


def _named(pods: Sequence[PodView]) -> str:
    return listed(sorted(f"{pod.namespace}/{pod.name}" for pod in pods))


def node_shared(machine: str, other: str, node: str) -> str:
    return (
        f"{machine} and {other} name the same Node {node}: only the one that has claimed it first lends it; "
        "delete the one that reports NodeRefused"
    )
