"""Check what else runs on the Nodes of machines with `spec.node`: DaemonSets, our pods, and the agent."""

import math
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Final

from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.observation import MachineView
from fivespot.core.names import AGENT_TAINT, CLOSED_TAINT, CONSENT
from fivespot.core.text import counted, listed
from fivespot.core.tools.doctor.checks import Diagnosis, ok, warning
from fivespot.core.tools.doctor.deployments import APPS

_Object = Mapping[str, Any]

_CLOSED: Final = {"key": CLOSED_TAINT, "effect": "NoSchedule"}
_PASSING: Final = ("node.kubernetes.io/", CLOSED_TAINT, AGENT_TAINT)
"""Taints that come and go. They do not show where a DaemonSet belongs."""
_NAMED: Final = 10


def daemon_sets(found: Iterable[_Object], nodes: Sequence[_Object], subject: str) -> list[Diagnosis]:
    """Check the DaemonSets of a cluster against its `nodes` that machines lend."""
    there = {_key(each): each for each in found if any(_runs_on(each, node) for node in nodes)}
    findings = []
    if names := [key for key, each in there.items() if not _tolerates(each, _CLOSED)]:
        text = f"these get no new pod on a closed Node, and count as misscheduled: {listed(names, _NAMED)}"
        fix = f"add the toleration {{key: {CLOSED_TAINT}, operator: Exists}}, or keep them off these Nodes"
        findings.append(warning(subject, text, fix))
    if names := [key for key, each in there.items() if _rolls_one_by_one(each)]:
        text = f"one lent Node that sleeps stops the rollout of these on all Nodes: {listed(names, _NAMED)}"
        fix = "set updateStrategy.rollingUpdate.maxUnavailable above the number of Nodes that may sleep"
        findings.append(warning(subject, text, fix))
    text = f"{len(there)} on {counted(len(nodes), 'Node')} of spec.node, and none needs a change"
    return findings or ([ok(subject, text)] if nodes else [])


def own_pods(pods: Iterable[_Object], nodes: Iterable[_Object]) -> list[Diagnosis]:
    """Find pods of the controller and the providers on Nodes that consent. An affinity moves no pod."""
    consenting = {node["metadata"]["name"] for node in nodes if CONSENT in _labels(node)}
    return [
        warning(
            f"Pod {_key(pod)}",
            f"is on Node {node}, which consents to be lent: 5-Spot would end its own pod",
            f"kubectl delete pod {pod['metadata']['name']} -n {pod['metadata']['namespace']}",
        )
        for pod in pods
        if _labels(pod).get("app") in APPS and (node := pod["spec"].get("nodeName")) in consenting
    ]


def agents(machines: Iterable[MachineView]) -> list[Diagnosis]:
    """Say where no condition tells about the agent: on a closed Node, it writes no heartbeat."""
    names = [
        machine.intent.node_name
        for machine in machines
        if machine.intent.node_name
        and machine.spec
        and machine.spec.has_agent
        and not is_lent(machine.status)
    ]
    text = f"not checked on {listed(names)}: it reports only while lent; on the host, run: 5spot-agent check"
    return [ok("node agent", text)] if names else []


def _key(found: _Object) -> str:
    return f"{found['metadata']['namespace']}/{found['metadata']['name']}"


def _labels(found: _Object) -> Mapping[str, str]:
    return found["metadata"].get("labels") or {}


def _runs_on(daemon_set: _Object, node: _Object) -> bool:
    """Whether a DaemonSet belongs on the open Node. A misscheduled pod may be older than a taint."""
    taints = [
        taint
        for taint in node.get("spec", {}).get("taints", ())
        if taint["effect"] != "PreferNoSchedule" and not taint["key"].startswith(_PASSING)
    ]
    admitted = all(_tolerates(daemon_set, taint) for taint in taints)
    misscheduled = daemon_set.get("status", {}).get("numberMisscheduled", 0) > 0
    return (admitted or misscheduled) and _selects(daemon_set["spec"]["template"]["spec"], node)


def _selects(pod: _Object, node: _Object) -> bool:
    affinity = pod.get("affinity", {}).get("nodeAffinity", {})
    required = affinity.get("requiredDuringSchedulingIgnoredDuringExecution")
    labels, fields = _labels(node), {"metadata.name": node["metadata"]["name"]}
    return pod.get("nodeSelector", {}).items() <= labels.items() and (
        required is None
        or any(
            all(_holds(each, labels) for each in term.get("matchExpressions", ()))
            and all(_holds(each, fields) for each in term.get("matchFields", ()))
            for term in required["nodeSelectorTerms"]
        )
    )


def _holds(requirement: _Object, found: Mapping[str, str]) -> bool:
    """Evaluate a requirement of a node affinity. Gt and Lt count as Exists, which errs towards a warning."""
    key, operator = requirement["key"], requirement["operator"]
    if operator in ("In", "NotIn"):
        return (found.get(key) in requirement["values"]) is (operator == "In")
    return (key in found) is (operator != "DoesNotExist")


def _tolerates(daemon_set: _Object, taint: _Object) -> bool:
    return any(
        (each.get("key") or taint["key"]) == taint["key"]
        and (each.get("effect") or taint["effect"]) == taint["effect"]
        and (each.get("operator") == "Exists" or each.get("value", "") == taint.get("value", ""))
        for each in daemon_set["spec"]["template"]["spec"].get("tolerations", ())
    )


def _rolls_one_by_one(daemon_set: _Object) -> bool:
    """Whether one pod that cannot start uses up the budget of a rollout. Kubernetes rounds percentages up."""
    strategy = daemon_set["spec"]["updateStrategy"]
    pods = daemon_set.get("status", {}).get("desiredNumberScheduled", 0)
    budgets = (
        math.ceil(int(limit[:-1]) * pods / 100) if isinstance(limit, str) else limit
        for limit in strategy.get("rollingUpdate", {}).values()
    )
    return strategy["type"] == "RollingUpdate" and pods > 1 and max(budgets, default=1) <= 1
