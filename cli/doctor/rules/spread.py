"""Find the workloads whose topology spread constraints leave pods Pending beside our taints.

By default, the scheduler counts a Node whose taint a pod does not tolerate. A domain that has only such Nodes
stays empty, so each other domain takes at most `maxSkew` pods. The rule reads pods, so it covers each kind of
workload, at its present size. It takes the plain Nodes as closed, whatever the hour.
"""

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

import attrs

from fivespot.cli.doctor.rules.plain_nodes import TEMPORARY_TAINTS, with_taints_split
from fivespot.cli.doctor.rules.scheduling import Barrier, Object, blocking_taints, meets, selects, tolerates
from fivespot.cli.shared.health.rules.checks import shortened
from fivespot.core.decision.node.labels import LOAN_LABELS_REMOVAL
from fivespot.core.decision.observation import MachineView
from fivespot.core.kubernetes.bodies import labels_of, name_of, value_at
from fivespot.core.names import CLOSED_TAINT
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names

SUBJECT: Final = "spread constraints"
_CONSTRAINTS: Final = "topologySpreadConstraints"
_CLOSED: Final = Barrier(CLOSED_TAINT)


class _Pod(NamedTuple):
    labels: Mapping[str, str]
    node: str


@attrs.frozen
class Spread:
    """The pods of a namespace that have the same rules of placement, with a mandatory spread constraint.

    Attributes:
        spec: these rules, as fields of a pod's spec. It has only the mandatory constraints.
        workloads: the kind and name of each workload of these pods.
        neighbours: all pods of the namespace: a constraint may also count those of other workloads.
    """

    spec: Object
    workloads: set[str]
    neighbours: Sequence[_Pod]


class _Node(NamedTuple):
    body: Object
    our_taints: set[Barrier]
    all_taints: set[Barrier]


def find_spreads(pods: Iterable[Object]) -> list[Spread]:
    """Group the pods that have a mandatory constraint. Like the scheduler, skip those that end."""
    by_namespace: dict[str, list[_Pod]] = {}
    spreads: dict[tuple[str, str], Spread] = {}
    for pod in pods:
        has_ended = value_at(pod, "status", "phase") in ("Succeeded", "Failed")
        if has_ended or pod["metadata"].get("deletionTimestamp"):
            continue
        namespace = pod["metadata"]["namespace"]
        neighbours = by_namespace.setdefault(namespace, [])
        neighbours.append(_Pod(labels_of(pod), value_at(pod, "spec", "nodeName") or ""))
        if spec := _placement(pod):
            key = (namespace, json.dumps(spec, sort_keys=True))
            spreads.setdefault(key, Spread(spec, set(), neighbours)).workloads.add(_workload(pod))
    return list(spreads.values())


def spread_warnings(
    spreads: Iterable[Spread], nodes: Iterable[Object], machines: Iterable[MachineView]
) -> list[Remark]:
    """Warn of each constraint that has more pods than places, because of our taints.

    `nodes` has all Nodes of the machines' cluster.
    """
    by_node = {each.host_node_name: each for each in machines}
    tainted = [_with_our_taints(node, by_node.get(name_of(node))) for node in nodes]
    found = (result for spread in spreads for result in _warnings(spread, tainted))
    # The two ReplicaSets of a rollout can give the same warning.
    return list(shortened(dict.fromkeys(found)))


def _warnings(spread: Spread, nodes: Sequence[_Node]) -> Iterator[Remark]:
    spec = spread.spec
    keys = {each["topologyKey"] for each in spec[_CONSTRAINTS]}
    # The scheduler neither counts nor uses a Node that lacks the key of any one constraint.
    with_keys = [node for node in nodes if keys <= labels_of(node.body).keys()]
    selected = [node for node in with_keys if selects(spec, node.body)]
    for constraint in spec[_CONSTRAINTS]:
        key = constraint["topologyKey"]
        counted = with_keys if constraint.get("nodeAffinityPolicy") == "Ignore" else selected
        usable = {_domain(node, key) for node in selected if _tolerates_all(spec, node.all_taints)}
        empty = [
            name_of(node.body)
            for node in counted
            if _domain(node, key) not in usable and not _tolerates_all(spec, node.our_taints)
        ]
        # A workload for lent hosts alone waits anyway while all are closed. So close only one domain.
        domains = len(usable) or _domains_when_open(spec, selected, key) - 1
        if not empty or domains < 1:
            continue
        places = domains * constraint["maxSkew"]
        pods = _count_pods(constraint, spread.neighbours, counted)
        if pods > places and (changes := _changes(constraint, domains)):
            text = (
                f"{join_first_names(spread.workloads)}: the spread over {key} has room for {places} of "
                f"{pods} pods while a taint of 5-Spot keeps them off {'' if usable else 'one of '}"
                f"{join_first_names(empty)}; beyond that, new pods stay Pending"
            )
            fix = f"in its {_CONSTRAINTS}, set {changes}, or whenUnsatisfiable: ScheduleAnyway"
            yield warning("SpreadLeavesPodsPending", SUBJECT, text, fix)


def _changes(constraint: Object, domains: int) -> str:
    """Return the fields with which a constraint accepts so few usable domains; empty if it does already."""
    changes = []
    if constraint.get("nodeTaintsPolicy") != "Honor":
        changes.append("nodeTaintsPolicy: Honor")
    if constraint.get("minDomains", 1) > domains:
        changes.append(f"minDomains: {domains}")
    return " and ".join(changes)


def _count_pods(constraint: Object, pods: Iterable[_Pod], nodes: Iterable[_Node]) -> int:
    """Count the pods that a constraint selects, and that are on these Nodes or wait for one."""
    requirements = constraint["labelSelector"]["matchExpressions"]
    if not requirements:  # The scheduler counts no pod for an empty selector.
        return 0
    names = {"", *(name_of(node.body) for node in nodes)}
    return sum(pod.node in names and all(meets(each, pod.labels) for each in requirements) for pod in pods)


def _domains_when_open(spec: Object, nodes: Iterable[_Node], key: str) -> int:
    return len({_domain(node, key) for node in nodes if _tolerates_all(spec, node.all_taints - {_CLOSED})})


def _domain(node: _Node, key: str) -> str:
    return labels_of(node.body)[key]


def _tolerates_all(spec: Object, taints: Iterable[Barrier]) -> bool:
    return all(tolerates(spec, taint) for taint in taints)


def _with_our_taints(node: Object, machine: MachineView | None) -> _Node:
    """Return a plain Node as it is while closed, and one of Cluster API as it is while lent."""
    if machine is None:
        taints = set(blocking_taints(node))
        return _Node(node, taints & {_CLOSED}, taints)  # A deleted machine leaves its Node closed.
    split = with_taints_split(node, machine.spec)
    ours = {each for each in split.our_taints if each.key not in TEMPORARY_TAINTS}
    if machine.intent.node_name:
        ours.add(_CLOSED)
        labels = {key: value for key, value in labels_of(node).items() if key not in LOAN_LABELS_REMOVAL}
        node = {"metadata": {"name": name_of(node), "labels": labels}}
    return _Node(node, ours, ours | split.foreign_taints)


def _placement(pod: Object) -> Object | None:
    """Return `Spread.spec`; None if the pod has no mandatory constraint."""
    constraints = [
        {**each, "labelSelector": {"matchExpressions": _requirements(each, labels_of(pod))}}
        for each in value_at(pod, "spec", _CONSTRAINTS) or ()
        if each["whenUnsatisfiable"] == "DoNotSchedule"
    ]
    if not constraints:
        return None
    fields = pod["spec"].keys() & {"nodeSelector", "affinity", "tolerations"}
    return {_CONSTRAINTS: constraints} | {field: pod["spec"][field] for field in fields}


def _requirements(constraint: Object, labels: Mapping[str, str]) -> list[Object]:
    """Return all that a constraint asks of the pods that it counts, as entries of `matchExpressions`.

    The list is empty if the constraint's own pod, which has these `labels`, does not count.
    """
    selector = constraint.get("labelSelector") or {}
    equal = [
        *selector.get("matchLabels", {}).items(),
        *((key, labels[key]) for key in constraint.get("matchLabelKeys", ()) if key in labels),
    ]
    requirements: list[Object] = [
        *selector.get("matchExpressions", ()),
        *({"key": key, "operator": "In", "values": [value]} for key, value in equal),
    ]
    return requirements if all(meets(each, labels) for each in requirements) else []


def _workload(pod: Object) -> str:
    """Return the object that has a pod's template, such as `Deployment web/wiki`; else the pod itself."""
    metadata = pod["metadata"]
    owner = next((each for each in metadata.get("ownerReferences", ()) if each.get("controller")), None)
    if owner is None:
        return f"Pod {name_of(pod)}"
    name = f"{metadata['namespace']}/{owner['name']}"
    if owner["kind"] == "ReplicaSet" and (revision := labels_of(pod).get("pod-template-hash")):
        return f"Deployment {name.removesuffix(f'-{revision}')}"
    return f"{owner['kind']} {name}"
