"""Find the pods that could keep an owner waiting for longer than a drain.

A kubelet keeps the grace period of a pod's first deletion. If the pod's author deletes it first, as by a
scale-down, neither a reclaim nor the kill switch ends it sooner.
"""

from collections.abc import Iterable
from typing import Final

from fivespot.cli.doctor.rules.scheduling import Object
from fivespot.cli.shared.health.rules.checks import shortened
from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.node.drain import has_to_go
from fivespot.core.decision.observation import MachineView, PodView
from fivespot.core.decision.plain_node.consent import NODE_LEFT_ALONE_REASONS
from fivespot.core.decision.reading.child_cluster import read_pod
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.public.remarks import Remark, warning

SUBJECT: Final = "grace periods"
_FIX_RUNNING: Final = (
    "lower terminationGracePeriodSeconds in its workload, also of its probes, or keep it off lent hosts; "
    "to refuse such pods, see docs/reclaim.md#long-grace-periods"
)
_FIX_TERMINATING: Final = f"if the owner needs the host, {reasons.how_to_end_grace_period()}"


def long_grace_warnings(pods: Iterable[Object], machines: Iterable[MachineView]) -> list[Remark]:
    """Warn of each pod whose grace period is longer than the drain of its Node, the longest first.

    `machines` are those of the pods' cluster.
    """
    by_node = {
        each.host_node_name: each for each in machines if each.host_node_name and _may_have_borrowers(each)
    }
    found = []
    for body in pods:
        node = value_at(body, "spec", "nodeName")
        if node not in by_node or not has_to_go(pod := read_pod(body)):
            continue
        intent = by_node[node].intent
        drain = min(intent.node_drain_timeout.seconds, intent.graceful_shutdown_timeout.seconds)
        grace = _longest_period(body, pod)
        if grace > drain:
            state = "is terminating, and may keep" if pod.deleting else "has"
            message = (
                f"pod {pod.key} on Node {node} {state} a grace period of {grace} s, but a drain ends after "
                f"{drain} s; a reclaim or the kill switch cannot shorten a grace period that has begun"
            )
            found.append(
                (
                    grace,
                    warning(
                        "LongGracePeriod",
                        SUBJECT,
                        message,
                        _FIX_TERMINATING if pod.deleting else _FIX_RUNNING,
                    ),
                )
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


def _may_have_borrowers(machine: MachineView) -> bool:
    if not machine.intent.node_name or is_lent(machine.status):
        return True
    # A closed plain Node may still have terminating pods of its last loan.
    ready = condition(machine.status.conditions, reasons.READY)
    return ready is None or ready.reason not in NODE_LEFT_ALONE_REASONS
