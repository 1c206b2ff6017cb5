"""Find the pods that could keep an owner waiting for longer than a drain.

A kubelet keeps the grace period of a pod's first deletion. If the pod's author deletes it first, as by a
scale-down, neither a reclaim nor the kill switch ends it sooner.
"""

from collections.abc import Iterable, Mapping
from typing import Final

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.bodies import value_at
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.node.drain import has_to_go
from fivespot.core.decision.observation import MachineView, PodView
from fivespot.core.decision.plain_node.consent import NODE_LEFT_ALONE_REASONS
from fivespot.core.decision.reading.child_cluster import read_pod
from fivespot.core.tools.doctor.checks import CheckResult, shortened, warning
from fivespot.core.tools.doctor.scheduling import Object

SUBJECT: Final = "grace periods"
_FIX_RUNNING: Final = (
    "lower terminationGracePeriodSeconds in its workload, also of its probes, or keep it off lent hosts; "
    "to refuse such pods, see docs/reclaim.md#long-grace-periods"
)
_FIX_TERMINATING: Final = f"if the owner needs the host, {reasons.how_to_end_grace_period()}"


def machines_by_node(machines: Iterable[MachineView]) -> dict[str, MachineView]:
    """Return the machines whose hosts may have borrowers' pods, by the name of their Node.

    A closed plain Node counts, too: the pods of its last loan may still be terminating.
    """
    return {node: machine for machine in machines if (node := _lent_node(machine))}


def long_grace_warnings(
    pods: Iterable[Object], machines: Mapping[str, MachineView], subject: str
) -> list[CheckResult]:
    """Warn of each pod whose grace period is longer than the drain of its Node, the longest first.

    `machines` is the result of `machines_by_node`, for the cluster of the pods.
    """
    found = []
    for body in pods:
        node = value_at(body, "spec", "nodeName")
        if node not in machines or not has_to_go(pod := read_pod(body)):
            continue
        intent = machines[node].intent
        drain = min(intent.node_drain_timeout.seconds, intent.graceful_shutdown_timeout.seconds)
        grace = _longest_period(body, pod)
        if grace > drain:
            state = "is terminating, and may keep" if pod.deleting else "has"
            message = (
                f"pod {pod.key} on Node {node} {state} a grace period of {grace} s, but a drain ends after "
                f"{drain} s; a reclaim or the kill switch cannot shorten a grace period that has begun"
            )
            found.append(
                (grace, warning(subject, message, _FIX_TERMINATING if pod.deleting else _FIX_RUNNING))
            )
    found.sort(key=lambda each: -each[0])
    return list(shortened(result for _grace, result in found))


def _longest_period(body: Object, pod: PodView) -> int:
    """Return the longest grace period, in seconds, for which the kubelet may wait for a pod."""
    # A deletion can have a longer period than the spec. A very short one may be that of a second deletion,
    # which hides the first: then the spec is the best guess at the period that the kubelet keeps.
    of_deletion = value_at(body, "metadata", "deletionGracePeriodSeconds")
    of_pod: int = of_deletion if of_deletion is not None and pod.has_long_grace else pod.grace_seconds
    # After a failed probe, the kubelet waits for the probe's own period, despite any deletion.
    of_probes: list[int] = [
        value_at(container, probe, "terminationGracePeriodSeconds") or 0
        for field in ("containers", "initContainers")
        for container in body["spec"].get(field) or ()
        for probe in ("livenessProbe", "startupProbe")
    ]
    return max([of_pod, *of_probes])


def _lent_node(machine: MachineView) -> str:
    """Return the name of the Node that the machine lends, now or at other hours; empty if it has none."""
    status = machine.status
    if not machine.intent.node_name:
        return status.node_ref.name if status.node_ref is not None else ""
    ready = condition(status.conditions, reasons.READY)
    is_left_alone = ready is not None and ready.reason in NODE_LEFT_ALONE_REASONS
    return "" if is_left_alone and not is_lent(status) else machine.intent.node_name
