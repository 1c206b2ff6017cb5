"""Check what else runs on the Nodes of machines with `spec.node`: DaemonSets, our pods, and the agent."""

import math
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import ScheduledMachineSpec, TaintEffect
from fivespot.core.api.machine_status import reason_of
from fivespot.core.bodies import labels_of, name_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.node.taints import applied_taints
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.phase import Phase
from fivespot.core.names import (
    AGENT_LABEL,
    AGENT_PROGRAM,
    AGENT_TAINT,
    CLOSED_TAINT,
    CONSENT,
    LEAVING_TAINT,
    LENT,
    MEMORY_TAINT,
)
from fivespot.core.text import counted, listed
from fivespot.core.tools.doctor.add_ons import Rebooter, rebooter, serves_pods
from fivespot.core.tools.doctor.checks import CheckResult, ok, warning
from fivespot.core.tools.doctor.deployments import APPS
from fivespot.core.tools.doctor.scheduling import Barrier, Object, barriers, selects, tolerates

_PASSING: Final = frozenset({CLOSED_TAINT, LEAVING_TAINT, AGENT_TAINT, MEMORY_TAINT})
"""The keys of our taints that come and go. The others stay all day."""
_NAMED: Final = 10


class _Desk(NamedTuple):
    """A lent Node, the taints that it has or will get from 5-Spot, and those of others."""

    node: Object
    ours: set[Barrier]
    foreign: set[Barrier]


def daemon_sets(
    found: Iterable[Object], nodes: Sequence[Object], subject: str, machines: Iterable[MachineView] = ()
) -> list[CheckResult]:
    """Warn of DaemonSets that our taints keep off lent Nodes, that reboot them, or whose rollout can stall.

    `found` are the DaemonSets of a cluster, and `nodes` are its Nodes that `machines` lend.
    """
    specs = {machine.intent.node_name: machine.spec for machine in machines}
    desks = [_desk(node, specs.get(name_of(node))) for node in nodes]
    there: list[Object] = []
    kept_off: dict[tuple[frozenset[str], bool], list[str]] = {}
    findings = []
    for each in found:
        missing = {name_of(it.node): _untolerated(each, it.ours) for it in desks if _belongs_on(each, it)}
        reached = [node for node, keys in missing.items() if keys <= _PASSING or _is_misscheduled(each)]
        if add_on := rebooter(each):
            findings += [_reboots(subject, name_of(each), add_on, reached)] if reached else []
            continue
        if keys := frozenset[str]().union(*missing.values()):
            kept_off.setdefault((keys, serves_pods(each)), []).append(name_of(each))
        if reached:
            there.append(each)
    for (keys, is_needed), names in kept_off.items():
        findings.append(_kept_off(subject, keys, names, is_needed=is_needed))
    # The rollout of our agent reaches only lent Nodes, so no server waits for it.
    if names := [name_of(each) for each in there if _rolls_one_by_one(each) and not is_agent(each)]:
        text = f"one lent Node that sleeps stops the rollout of these on all Nodes: {listed(names, _NAMED)}"
        fix = "set updateStrategy.rollingUpdate.maxUnavailable above the number of Nodes that may sleep"
        findings.append(warning(subject, text, fix))
    text = f"{len(there)} on {counted(len(nodes), 'Node')} of spec.node, and none needs a change"
    return findings or ([ok(subject, text)] if nodes else [])


def is_agent(daemon_set: Object) -> bool:
    """Whether a DaemonSet is that of our node agent. A kustomization may have changed its name."""
    return AGENT_LABEL in _pod(daemon_set).get("nodeSelector", {})


def own_pods(pods: Iterable[Object], nodes: Iterable[Object], *, movable: bool = True) -> list[CheckResult]:
    """Return a warning for each pod of the controller or the providers on a Node that consents to be lent.

    A node affinity does not move a pod that runs there already. `movable` says that another Node would take
    the pods; otherwise deleting them would stop 5-Spot.
    """
    first = "" if movable else "first let another Node take it; then: "
    consenting = {node["metadata"]["name"] for node in nodes if CONSENT in labels_of(node)}
    return [
        warning(
            f"Pod {name_of(pod)}",
            f"is on Node {node}, which consents to be lent: 5-Spot would end its own pod",
            f"{first}kubectl delete pod {pod['metadata']['name']} -n {pod['metadata']['namespace']}",
        )
        for pod in pods
        if labels_of(pod).get("app") in APPS and (node := pod["spec"].get("nodeName")) in consenting
    ]


def agents(machines: Iterable[MachineView]) -> list[CheckResult]:
    """Report the plain Nodes whose node agent is not confirmed, although no condition shows a fault.

    These are closed Nodes, and Nodes in the first minutes of a loan.
    """
    watched = [each for each in machines if each.intent.node_name and each.spec and each.spec.has_agent]
    found = []
    closed = {each.intent.node_name: _agent_reason(each) for each in watched if not is_lent(each.status)}
    if names := [name for name, reason in closed.items() if reason in {"", reasons.AGENT_STARTING}]:
        asked = ", or while awayFor asks it" if any(each.intent.away_for for each in watched) else ""
        text = f"not checked on {listed(names)}: it reports only while lent{asked}"
        found.append(ok("node agent", f"{text}; on the host, run: 5spot-agent check"))
    if names := [each.intent.node_name for each in watched if _awaits_agent(each)]:
        text = f"has not confirmed the spec on {listed(names)} yet, so the owner may not get the host back"
        fix = f"none, if it is just starting; else install it, or run on the host: sudo {AGENT_PROGRAM} check"
        found.append(warning("node agent", text, fix))
    return found


def _awaits_agent(machine: MachineView) -> bool:
    """Whether the machine is lent, but its node agent has not confirmed the spec yet."""
    return machine.status.phase == Phase.ACTIVE.value and _agent_reason(machine) == reasons.AGENT_STARTING


def _agent_reason(machine: MachineView) -> str:
    """Return the reason of the machine's condition AgentReady; empty without that condition."""
    return reason_of(machine.status, reasons.AGENT_READY)


def _desk(node: Object, spec: ScheduledMachineSpec | None) -> _Desk:
    """Return the Node with its taints, split into those that 5-Spot sets or will set, and all others.

    `doctor` needs the split to tell whether it is 5-Spot that keeps a DaemonSet off the Node. Only taints
    that block new pods count. `spec` is that of the machine that lends the Node.
    """
    ours = {Barrier(CLOSED_TAINT)}
    if spec is not None:
        hard = (each for each in spec.node_taints if each.effect is not TaintEffect.PREFER_NO_SCHEDULE)
        ours |= {Barrier(each.key, each.value or "", each.effect.value) for each in hard}
        if spec.notice is not None:
            ours.add(Barrier(LEAVING_TAINT))
        if spec.reclaim is not None and spec.reclaim.require_agent:
            ours.add(Barrier(AGENT_TAINT))
    recorded = applied_taints(node["metadata"].get("annotations") or {})
    keys = {LENT, *_PASSING, *(each.key for each in recorded)}
    present = set(barriers(node))
    ours |= {each for each in present if each.key in keys}
    return _Desk(node, ours, present - ours)


def _reboots(subject: str, name: str, add_on: Rebooter, nodes: Sequence[str]) -> CheckResult:
    """Warn that the DaemonSet `name` of an add-on, such as kured, may reboot these lent Nodes."""
    text = (
        f"{name} reboots a host {add_on.when}, which ends its owner's open programs; "
        f"it can run on {listed(nodes, _NAMED)}"
    )
    return warning(subject, text, add_on.remedy.format(nodes=" ".join(nodes)))


def _kept_off(subject: str, keys: frozenset[str], names: Sequence[str], *, is_needed: bool) -> CheckResult:
    """Return the warning for DaemonSets that do not tolerate our taints with these keys.

    `is_needed` says that they give pods their network, storage or devices. The fix is then a toleration;
    otherwise it is to keep them off lent Nodes.
    """
    if lasting := keys - _PASSING:
        effect = f"select a lent Node, but get no new pod there, because of the taint {listed(lasting)}"
    elif CLOSED_TAINT in keys:
        effect = "get no new pod on a closed Node, and count as misscheduled"
    else:
        effect = f"get no new pod while a Node has the taint {' or '.join(sorted(keys))}"
    tolerations = ", ".join(f"{{key: {key}, operator: Exists}}" for key in sorted(keys))
    add = f"add the toleration{'s' if len(keys) > 1 else ''} {tolerations}"
    fix = f"the pods of a host need them for network, storage or devices, so {add}"
    if not is_needed:
        fix = (
            "keep them off these Nodes with a node affinity. Only if the pods of a host need one, "
            f"and it never reboots a host, {add}"
        )
    return warning(subject, f"these {effect}: {listed(names, _NAMED)}", fix)


def _pod(daemon_set: Object) -> Object:
    pod: Object = daemon_set["spec"]["template"]["spec"]
    return pod


def _untolerated(daemon_set: Object, taints: Iterable[Barrier]) -> set[str]:
    """Return the keys of those taints that the DaemonSet's pods do not tolerate."""
    return {taint.key for taint in taints if not tolerates(_pod(daemon_set), taint)}


def _belongs_on(daemon_set: Object, desk: _Desk) -> bool:
    """Whether a DaemonSet would run on this Node if 5-Spot set no taints.

    If the DaemonSet has misscheduled pods, foreign taints are ignored too: its pod may be older than they
    are.
    """
    admitted = _is_misscheduled(daemon_set) or not _untolerated(daemon_set, desk.foreign)
    return admitted and selects(_pod(daemon_set), desk.node)


def _is_misscheduled(daemon_set: Object) -> bool:
    return bool(daemon_set.get("status", {}).get("numberMisscheduled"))


def _rolls_one_by_one(daemon_set: Object) -> bool:
    """Whether one pod that cannot start would stall a rolling update of the DaemonSet.

    That is so if maxUnavailable and maxSurge are at most 1. Kubernetes rounds percentages up.
    """
    strategy = daemon_set["spec"]["updateStrategy"]
    pods = daemon_set.get("status", {}).get("desiredNumberScheduled", 0)
    budgets = (
        math.ceil(int(limit[:-1]) * pods / 100) if isinstance(limit, str) else limit
        for limit in strategy.get("rollingUpdate", {}).values()
    )
    return strategy["type"] == "RollingUpdate" and pods > 1 and max(budgets, default=1) <= 1
