"""Check whether the controller and the providers run, and find the controller's account."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

import attrs

from fivespot.core.tools.doctor.checks import Diagnosis, failed, ok, warning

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
    """

    name: str
    app: str
    account: str
    wanted: int
    available: int
    failure: str


def read_deployment(item: Mapping[str, Any]) -> Deployment:
    """Decode a Deployment that the API server has returned."""
    spec, status = item["spec"], item.get("status", {})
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
    )


def controller_account(found: Sequence[Deployment]) -> str | None:
    """Return the name of the controller's ServiceAccount; None if the controller has no Deployment."""
    return next((each.account for each in found if each.app == _CONTROLLER), None)


def replicas(found: Sequence[Deployment], namespace: str, *, has_leader: bool) -> Iterator[Diagnosis]:
    """Check our Deployments. With a leader, a missing one is no failure: 5-Spot may run elsewhere."""
    for app in APPS:
        matching = [each for each in found if each.app == app]
        yield from (_available(each, namespace) for each in matching)
        if not matching:
            install = "kubectl apply -k deploy/, or name its namespace with --lease-namespace"
            fix = f"none, if it runs outside the cluster; else {install}"
            yield (warning if has_leader else failed)(f"Deployment {namespace}/{app}", "does not exist", fix)


def _available(deployment: Deployment, namespace: str) -> Diagnosis:
    subject = f"Deployment {namespace}/{deployment.name}"
    if not deployment.wanted:
        fix = f"kubectl scale deployment {deployment.name} -n {namespace} --replicas=2"
        return failed(subject, "is scaled to 0, so schedules have no effect", fix)
    text = f"{deployment.available} of {deployment.wanted} replicas available"
    if deployment.failure:
        text = f"{text}: {deployment.failure}"
    elif deployment.available >= deployment.wanted:
        return ok(subject, text)
    fix = f"see why: kubectl describe pods -n {namespace} -l app={deployment.app}"
    return (warning if deployment.available else failed)(subject, text, fix)
