"""The wording that several folders share. Each folder has the rest in a `messages.py` of its own.

Each text says what happened, to which object, and what to do. It begins in lower case, because texts are
joined: `why` is the text that follows a colon. The reasons beside these texts are in `core/api/reasons.py`.
"""

from datetime import datetime
from typing import Final

from fivespot.core.names import CAPI_PAUSED_ANNOTATION
from fivespot.core.times.instant import format_instant

RUN_DOCTOR: Final = "To find the cause: 5spot doctor"
PRINT_ROLES: Final = "5spot doctor --print-roles | kubectl apply -f -"
"""The command that grants the Secrets with kubeconfigs."""
GRANT_NODE_RIGHTS_REMEDY: Final = (
    "kubectl apply -k deploy/own-cluster; or install with the chart's lendNodes=true or "
    "`5spot manifests --lend-nodes --image IMAGE`; in a terminal, run the controller as an administrator"
)
"""How to grant the rights in the controller's own cluster."""
PAUSED_ITSELF: Final = f"the annotation {CAPI_PAUSED_ANNOTATION} on this object"
KILLED: Final = "removed by the kill switch; to use the machine again, set spec.killSwitch to false"
INVALID_SPEC: Final = "the spec is invalid"
DISABLED: Final = "disabled: spec.enabled is false"


def paused(by: str) -> str:
    """Say that the machine is paused. `by` names the annotation or field that pauses it."""
    return f"paused by {by}"


def step_failed(step: str, why: str) -> str:
    """Report a failed action. `step` is the action in words, such as `create infrastructure`."""
    return f"could not {step}: {why}"


def host_in_use(host: str, other: str, kind: str = "ScheduledMachine") -> str:
    return f"waiting for host {host}: {kind} {other} still has it"


def host_reclaimed(host: str, other: str) -> str:
    return (
        f"waiting for host {host}: its owner has reclaimed it from ScheduledMachine {other}; "
        "release that machine first"
    )


def leaving(why: str) -> str:
    return f"leaving the cluster: {why}"


def node_ready(node: str) -> str:
    return f"Node {node} is Ready"


def node_not_ready(node: str) -> str:
    return f"Node {node} is not Ready"


def stuck_deletion_remedy(command: str) -> str:
    """Return the advice to append if a deletion is overdue. `command` removes the finalizers by hand."""
    return f". If this does not end, check the host. To delete this ScheduledMachine anyway: {command}"


def remove_finalizers(resource: str, namespace: str, name: str) -> str:
    """Return the command with which a user removes all finalizers of an object whose deletion hangs."""
    patch = '{"metadata":{"finalizers":null}}'
    return f"kubectl patch {resource} -n {namespace} {name} --type merge -p '{patch}'"


def answer_expired(provider: str | None, end: datetime) -> str:
    return f"not lending the host: the last answer of {provider} ended at {format_instant(end)}"


def no_access(why: str) -> str:
    return f"not joining without access to the child cluster, which reclaims and taints need: {why}"
