"""Check whether the controller and the providers run, and find the controller's account."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, Final

import attrs

from fivespot.cli.doctor.rules.scheduling import Object, blocking_taints, selects, tolerates
from fivespot.cli.shared.health.rules.leaders import Lease, leader
from fivespot.core.kubernetes.bodies import labels_of, name_of
from fivespot.core.names import CONSENT_LABEL
from fivespot.core.public.remarks import Remark, failure, info, warning
from fivespot.core.texts.phrases import join_first_names

_CONTROLLER: Final = "5spot-controller"
APPS: Final = (_CONTROLLER, "5spot-provider")
"""The label `app` of our Deployments and their pods."""


@attrs.frozen(kw_only=True)
class Deployment:
    """A Deployment in the namespace of 5-Spot.

    Attributes:
        app: the label `app` in its selector, which stays if a kustomization changes the name.
        account: the ServiceAccount of its pods.
        failure: why it cannot create its pods or finish a rollout; else empty.
        pod: the spec of its pods.
    """

    name: str
    app: str
    account: str
    wanted: int
    available: int
    failure: str
    pod: Object


def read_deployment(item: Mapping[str, Any]) -> Deployment:
    """Decode a Deployment that the API server has returned."""
    spec = item["spec"]
    status = item.get("status", {})
    messages = {
        (each["type"], each["status"]): each.get("message", "") for each in status.get("conditions", ())
    }
    return Deployment(
        name=item["metadata"]["name"],
        app=spec["selector"].get("matchLabels", {}).get("app", ""),
        account=spec["template"]["spec"].get("serviceAccountName", "default"),
        wanted=spec["replicas"],
        available=status.get("availableReplicas", 0),
        failure=messages.get(("ReplicaFailure", "True")) or messages.get(("Progressing", "False"), ""),
        pod=spec["template"]["spec"],
    )


def controller_account(found: Sequence[Deployment]) -> str | None:
    """Return the name of the controller's ServiceAccount; None if the controller has no Deployment."""
    return next((each.account for each in found if each.app == _CONTROLLER), None)


def our_deployments(found: Sequence[Deployment]) -> list[Deployment]:
    """Return the Deployments of 5-Spot; none if it runs in a terminal, or as a service of a host."""
    return [each for each in found if each.app in APPS]


def replicas(found: Sequence[Deployment], namespace: str, leases: Sequence[Lease] | None) -> Iterator[Remark]:
    """Check that the Deployments of the controller and the providers exist and have available replicas.

    `leases` are those of the controller; None if they are unknown. If that of `namespace` has a leader, a
    missing Deployment is no failure, because 5-Spot may run outside the cluster.
    """
    has_leader = any(each.has_leader for each in leases or () if each.namespace == namespace)
    if not our_deployments(found):
        if not has_leader:
            text = f"none is seen to lead, and none is installed in namespace {namespace}"
            fix = (
                "start `5spot controller run --with-providers` or its service, or install it in the cluster; "
                "if it has another namespace, name that with --lease-namespace"
            )
            yield failure("ControllerNotFound", "controller", text, fix)
        return
    for app in APPS:
        matching = [each for each in found if each.app == app]
        yield from (_check_availability(each, namespace) for each in matching)
        if not matching:
            install = "kubectl apply -k deploy/, or name its namespace with --lease-namespace"
            fix = f"none, if it runs outside the cluster; else {install}"
            report = warning if has_leader else failure
            yield report("DeploymentNotFound", f"Deployment {namespace}/{app}", "does not exist", fix)


def own_leader(
    leases: Sequence[Lease], namespace: str, name: str, found: Sequence[Deployment] | None
) -> list[Remark]:
    """Return the results of `leader` that `replicas` and `other_installations` do not have.

    `found` is None if the Deployments are unknown.
    """
    if any(each.has_leader for each in leases):
        return [
            each.checked("controller") for each in leases if each.has_leader and each.namespace == namespace
        ]
    results = leader(leases, f"{namespace}/{name}")
    is_not_found = found is not None and not our_deployments(found)
    # A Lease that is not renewed adds which controller has stopped, and when.
    return [each for each in results if not is_not_found or each.code == "LeaseNotRenewed"]


def other_installations(leases: Sequence[Lease], namespace: str) -> Iterator[Remark]:
    """Yield a failure for each leader in another namespace: each installation has its own."""
    for lease in leases:
        if lease.has_leader and lease.namespace != namespace:
            text = f"{lease.holder} is the leader in another namespace: 5-Spot is installed twice"
            yield failure("InstalledTwice", lease.subject, text, "uninstall one of the two")


def check_placement(
    found: Sequence[Deployment], nodes: Sequence[Object], lent: Collection[str], namespace: str
) -> Iterator[Remark]:
    """Yield a warning for each Deployment of 5-Spot whose next pod could not be scheduled on any Node.

    The Nodes named in `lent` count as lent, even if they do not have the consent label yet.
    """
    for deployment in our_deployments(found):
        nodes_by_refusal: dict[str, list[str]] = {}
        for node in nodes:
            refusal = _why_unschedulable(deployment.pod, node, lent)
            nodes_by_refusal.setdefault(refusal, []).append(name_of(node))
        fits_a_node = "" in nodes_by_refusal
        if nodes_by_refusal and not fits_a_node:
            why = "; ".join(
                f"{join_first_names(names)}: {refusal}" for refusal, names in sorted(nodes_by_refusal.items())
            )
            fix = (
                "keep one Node that is not lent, and let the pods select it and tolerate its taints; "
                "or run the controller outside the cluster"
            )
            yield warning(
                "DeploymentUnschedulable",
                f"pods of {namespace}/{deployment.name}",
                f"no Node may take them ({why})",
                fix,
            )


def _why_unschedulable(pod: Object, node: Object, lent: Collection[str]) -> str:
    """Return why a pod of 5-Spot cannot run on this Node; empty if it can.

    The Nodes in `lent`, and those with the consent label, are excluded: 5-Spot would end its own pod there.
    """
    if CONSENT_LABEL in labels_of(node) or name_of(node) in lent:
        return "for lending"
    if not selects(pod, node):
        return "not selected"
    if taints := [taint.key for taint in blocking_taints(node) if not tolerates(pod, taint)]:
        return f"tainted with {join_first_names(taints)}"
    return "cordoned" if node.get("spec", {}).get("unschedulable") else ""


def _check_availability(deployment: Deployment, namespace: str) -> Remark:
    subject = f"Deployment {namespace}/{deployment.name}"
    if not deployment.wanted:
        fix = f"kubectl scale deployment {deployment.name} -n {namespace} --replicas=2"
        return failure("DeploymentScaledToZero", subject, "is scaled to 0, so schedules have no effect", fix)
    text = f"{deployment.available} of {deployment.wanted} replicas available"
    if deployment.failure:
        text = f"{text}: {deployment.failure}"
    elif deployment.available >= deployment.wanted:
        return info("DeploymentAvailable", subject, text)
    fix = f"see why: kubectl describe pods -n {namespace} -l app={deployment.app}"
    report = warning if deployment.available else failure
    return report("DeploymentUnavailable", subject, text, fix)
