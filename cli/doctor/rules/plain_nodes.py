"""Check plain Nodes: that each has a machine, and what else runs there: DaemonSets, our pods, the agent."""

import math
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final, NamedTuple

from fivespot.cli.doctor.rules.add_ons import (
    Rebooter,
    is_k3s_balancer,
    k3s_balancer_warning,
    rebooter,
    serves_pods,
)
from fivespot.cli.doctor.rules.deployments import APPS
from fivespot.cli.doctor.rules.scheduling import Barrier, Object, blocking_taints, selects, tolerates
from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import ScheduledMachineSpec, TaintEffect
from fivespot.core.api.machine_status import reason_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.node.taints import applied_taints
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.plain_node.consent import why_never_lent
from fivespot.core.decision.plain_node.messages import close_command
from fivespot.core.decision.plain_node.steps import has_closed_taint
from fivespot.core.kubernetes.bodies import labels_of, name_of
from fivespot.core.names import (
    AGENT_LABEL,
    AGENT_TAINT,
    CLOSED_TAINT,
    CONSENT_LABEL,
    LEAVING_TAINT,
    LENT_LABEL_AND_TAINT,
    MEMORY_TAINT,
)
from fivespot.core.public.remarks import Remark, info, warning
from fivespot.core.texts.phrases import count_with_noun, join_first_names

DAEMON_SETS: Final = "DaemonSets"
OPTED_IN: Final = "opted-in Nodes"
TEMPORARY_TAINTS: Final = frozenset({CLOSED_TAINT, LEAVING_TAINT, AGENT_TAINT, MEMORY_TAINT})
"""The keys of our taints that come and go. The others stay all day."""
_MAX_NAMES: Final = 10


class LentNode(NamedTuple):
    """A lent Node, the taints that it has or will get from 5-Spot, and those of others."""

    node: Object
    our_taints: set[Barrier]
    foreign_taints: set[Barrier]


def check_daemon_sets(
    found: Iterable[Object], nodes: Sequence[Object], machines: Iterable[MachineView] = ()
) -> list[Remark]:
    """Warn of DaemonSets that our taints keep off lent Nodes, that reboot hosts, or whose rollout can stall.

    `found` are the DaemonSets of a cluster, and `nodes` are its Nodes that `machines` lend.
    """
    specs = {machine.intent.node_name: machine.spec for machine in machines}
    lent_nodes = [with_taints_split(node, specs.get(name_of(node))) for node in nodes]
    on_lent_nodes: list[Object] = []
    # The names of the DaemonSets that share a warning, by (keys of the untolerated taints, `is_needed`).
    kept_off: dict[tuple[frozenset[str], bool], list[str]] = {}
    balancers = []
    findings = []
    for daemon_set in found:
        name = name_of(daemon_set)
        untolerated_by_node = _untolerated_by_node(daemon_set, lent_nodes)
        reached_nodes = _nodes_that_can_have_pod(daemon_set, untolerated_by_node)
        if add_on := rebooter(daemon_set):
            # An add-on that reboots hosts belongs on no lent Node, so it is fine if our taints keep it off.
            if reached_nodes:
                findings.append(_reboot_warning(name, add_on, reached_nodes))
            continue
        if is_k3s_balancer(daemon_set):
            if reached_nodes:
                balancers.append(name)
            continue
        untolerated = frozenset(key for keys in untolerated_by_node.values() for key in keys)
        if untolerated:
            is_needed = serves_pods(daemon_set)
            kept_off.setdefault((untolerated, is_needed), []).append(name)
        if reached_nodes:
            on_lent_nodes.append(daemon_set)
    for (keys, is_needed), names in kept_off.items():
        findings.append(_kept_off_warning(keys, names, is_needed=is_needed))
    if balancers:
        findings.append(k3s_balancer_warning(balancers))
    findings += _rollout_warnings(on_lent_nodes)
    if findings or not nodes:
        return findings
    text = (
        f"{len(on_lent_nodes)} on {count_with_noun(len(nodes), 'Node')} of spec.node, and none needs a change"
    )
    return [info("DaemonSetsFit", DAEMON_SETS, text)]


def _untolerated_by_node(daemon_set: Object, lent_nodes: Iterable[LentNode]) -> dict[str, set[str]]:
    """Return, by the name of each Node that a DaemonSet belongs on, the keys of our taints that block it."""
    return {
        name_of(lent.node): _untolerated(daemon_set, lent.our_taints)
        for lent in lent_nodes
        if _belongs_on(daemon_set, lent)
    }


def _nodes_that_can_have_pod(daemon_set: Object, untolerated_by_node: Mapping[str, set[str]]) -> list[str]:
    """Return the names of the Nodes on which no lasting taint of ours keeps the DaemonSet's pod away.

    If the DaemonSet reports a misscheduled pod, return all these Nodes: that pod runs in spite of a taint,
    and its Node is unknown.
    """
    return [
        node
        for node, keys in untolerated_by_node.items()
        if keys <= TEMPORARY_TAINTS or _is_misscheduled(daemon_set)
    ]


def _rollout_warnings(on_lent_nodes: Iterable[Object]) -> list[Remark]:
    # Our agent is exempt: it runs only on lent Nodes, so its stalled rollout affects no other Node.
    names = [name_of(each) for each in on_lent_nodes if _rolls_one_by_one(each) and not is_agent(each)]
    if not names:
        return []
    text = (
        "one lent Node that sleeps stops the rollout of these on all Nodes: "
        f"{join_first_names(names, _MAX_NAMES)}"
    )
    fix = "set updateStrategy.rollingUpdate.maxUnavailable above the number of Nodes that may sleep"
    return [warning("RolloutCanStall", DAEMON_SETS, text, fix)]


def is_agent(daemon_set: Object) -> bool:
    """Whether a DaemonSet is that of our node agent. A kustomization may have changed its name."""
    return AGENT_LABEL in _pod_spec(daemon_set).get("nodeSelector", {})


def check_own_pod_placement(
    pods: Iterable[Object], nodes: Iterable[Object], *, movable: bool = True
) -> list[Remark]:
    """Return a warning for each pod of the controller or the providers on a Node that consents to be lent.

    The node affinity of these pods avoids such Nodes, but does not move a running pod. So the fix is to
    delete the pod. `movable` says that the pod's replacement could run on another Node. If it could not, the
    deletion would stop 5-Spot.
    """
    step_before = "" if movable else "first let another Node take it; then: "
    consenting = {node["metadata"]["name"] for node in nodes if CONSENT_LABEL in labels_of(node)}
    return [
        warning(
            "OwnPodOnLentNode",
            f"Pod {name_of(pod)}",
            f"is on Node {node}, which consents to be lent: 5-Spot would end its own pod",
            f"{step_before}kubectl delete pod {pod['metadata']['name']} -n {pod['metadata']['namespace']}",
        )
        for pod in pods
        if labels_of(pod).get("app") in APPS and (node := pod["spec"].get("nodeName")) in consenting
    ]


def check_nodes_without_machine(nodes: Iterable[NodeView], named: Collection[str]) -> list[Remark]:
    """Warn of the Nodes that are opted in and open, unless they are `named` by a machine."""
    left_open = sorted(
        node.name
        for node in nodes
        if CONSENT_LABEL in node.labels
        and node.name not in named
        and not has_closed_taint(node)
        and not why_never_lent(node)
    )
    if not left_open:
        return []
    text = (
        "these are opted in and open, but no ScheduledMachine names them, so any pod may run there: "
        f"{join_first_names(left_open, _MAX_NAMES)}"
    )
    fix = (
        f"create their machines, remove the label {CONSENT_LABEL}, or close them: {close_command(left_open)}"
    )
    return [warning("OpenNodeWithoutMachine", OPTED_IN, text, fix)]


def check_closed_agents(machines: Iterable[MachineView]) -> list[Remark]:
    """Say on which closed Nodes the node agent is not confirmed. It need not report there."""
    with_agent = [each for each in machines if each.intent.node_name and each.spec and each.spec.has_agent]
    if not (closed := _unconfirmed_closed_nodes(with_agent)):
        return []
    uses_away_for = any(each.intent.away_for for each in with_agent)
    or_when_asked = ", or while a loan waits for the owner to leave" if uses_away_for else ""
    text = f"not checked on {join_first_names(closed)}: it reports only while lent{or_when_asked}"
    return [info("CheckSkipped", "node agent", f"{text}; on the host, run: 5spot-agent check")]


def _unconfirmed_closed_nodes(machines: Iterable[MachineView]) -> list[str]:
    reason_by_node = {
        each.intent.node_name: _agent_reason(each) for each in machines if not is_lent(each.status)
    }
    return [name for name, reason in reason_by_node.items() if not reason or reason == reasons.AGENT_STARTING]


def _agent_reason(machine: MachineView) -> str:
    return reason_of(machine.status, reasons.AGENT_READY)


def with_taints_split(node: Object, spec: ScheduledMachineSpec | None) -> LentNode:
    """Return the Node with its taints, split into those that 5-Spot sets or will set, and all others.

    Only taints that block new pods count. `spec` is that of the machine that lends the Node. The taints
    `agent-not-ready` and `memory-short` count only while the Node has them: a healthy loan has neither.
    """
    ours = {Barrier(CLOSED_TAINT)}
    if spec is not None:
        blocking = (each for each in spec.node_taints if each.effect is not TaintEffect.PREFER_NO_SCHEDULE)
        ours |= {Barrier(each.key, each.value or "", each.effect.value) for each in blocking}
        if spec.notice is not None:
            ours.add(Barrier(LEAVING_TAINT))
    recorded = applied_taints(node["metadata"].get("annotations") or {})
    our_keys = {LENT_LABEL_AND_TAINT, *TEMPORARY_TAINTS, *(each.key for each in recorded)}
    present = set(blocking_taints(node))
    ours |= {each for each in present if each.key in our_keys}
    return LentNode(node, ours, present - ours)


def _reboot_warning(name: str, add_on: Rebooter, nodes: Sequence[str]) -> Remark:
    text = (
        f"{name} reboots a host {add_on.when}, which ends its owner's open programs; "
        f"it can run on {join_first_names(nodes, _MAX_NAMES)}"
    )
    return warning("DaemonSetRebootsHost", DAEMON_SETS, text, add_on.remedy.format(nodes=" ".join(nodes)))


def _kept_off_warning(keys: frozenset[str], names: Sequence[str], *, is_needed: bool) -> Remark:
    if lasting := keys - TEMPORARY_TAINTS:
        effect = (
            f"select a lent Node, but get no new pod there, because of the taint {join_first_names(lasting)}"
        )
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
    return warning(
        "DaemonSetKeptOff", DAEMON_SETS, f"these {effect}: {join_first_names(names, _MAX_NAMES)}", fix
    )


def _pod_spec(daemon_set: Object) -> Object:
    pod: Object = daemon_set["spec"]["template"]["spec"]
    return pod


def _untolerated(daemon_set: Object, taints: Iterable[Barrier]) -> set[str]:
    return {taint.key for taint in taints if not tolerates(_pod_spec(daemon_set), taint)}


def _belongs_on(daemon_set: Object, lent_node: LentNode) -> bool:
    """Whether a DaemonSet would run on this Node if 5-Spot set no taints.

    If the DaemonSet has misscheduled pods, the taints of other programs are ignored too: its pod may have
    started on this Node before those taints were set.
    """
    admitted = _is_misscheduled(daemon_set) or not _untolerated(daemon_set, lent_node.foreign_taints)
    return admitted and selects(_pod_spec(daemon_set), lent_node.node)


def _is_misscheduled(daemon_set: Object) -> bool:
    """Whether the DaemonSet has a pod on a Node that would get no new one, such as after a new taint."""
    return bool(daemon_set.get("status", {}).get("numberMisscheduled"))


def _rolls_one_by_one(daemon_set: Object) -> bool:
    """Whether one pod that cannot start would stall a rolling update of the DaemonSet.

    The budgets are maxUnavailable and maxSurge. Kubernetes rounds percentages up.
    """
    strategy = daemon_set["spec"]["updateStrategy"]
    pods = daemon_set.get("status", {}).get("desiredNumberScheduled", 0)
    budgets = (
        math.ceil(int(limit[:-1]) * pods / 100) if isinstance(limit, str) else limit
        for limit in strategy.get("rollingUpdate", {}).values()  # each is a number, or a text such as "10%"
    )
    return strategy["type"] == "RollingUpdate" and pods > 1 and max(budgets, default=1) <= 1
