"""The wording of a ScheduledMachine's conditions, Events and `status.message`.

Each text says what happened, to which object, and what to do. It begins in lower case, because texts are joined: `why` is the text that
follows a colon. Change a wording here. The reasons beside these texts are in `core/api/reasons.py`.
"""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

from fivespot.core.api.kinds import INSTALL_CRDS
from fivespot.core.instant import format_instant
from fivespot.core.names import DRAIN, LEAVING_TAINT, RECLAIM_HOLD
from fivespot.core.text import counted, listed

# What decides whether the machine is wanted

NO_RECLAIM: Final = "no reclaim"
NO_OVERRIDE: Final = "no override"


def being_deleted(what: str, *, deleting: bool) -> str:
    return f"{what} is {'' if deleting else 'not '}being deleted"


def switch(field: str, *, on: bool) -> str:
    return f"{field} is {str(on).lower()}"


def reclaim_requested(reason: str) -> str:
    return f"reclaim requested: {reason}"


def override(text: str, *, ended: bool) -> str:
    return f"the override {'has ended:' if ended else 'says'} {text}"


# The provider's answer

NO_REFERENCE: Final = "spec.schedule is missing or invalid"


def answer(provider: str, active: bool) -> str:  # noqa: FBT001 - a value, not a flag
    return f"{provider} is {'active' if active else 'inactive'}"


def provider_not_served(kind: str) -> str:
    return f"the API server does not serve the kind {kind}: install its CRD"


def provider_missing(provider: str) -> str:
    return f"{provider} does not exist in this namespace"


def provider_unreadable(provider: str, why: str) -> str:
    return f"{provider} could not be read: {why}"


def provider_without_answer(provider: str) -> str:
    return f"status.active of {provider} is neither true nor false: is its controller running?"


def provider_not_ready(provider: str, why: str) -> str:
    return f"{provider} is not Ready{f': {why}' if why else ''}"


def provider_stale(provider: str, observed: int, generation: int) -> str:
    return f"{provider} has not answered for the latest change of its spec (generation {generation}, answered {observed}): is its controller running?"


def provider_overdue(text: str) -> str:
    return f"{text}, but its announced change is overdue: is its controller running?"


def provider_unsteady(provider: str | None, minutes: int) -> str:
    return f"{provider} changes its answer too often; the machine does not join until the answer is the same for {counted(minutes, 'minute')}"


def answer_expired(provider: str | None, end: datetime) -> str:
    return f"not creating the machine: the last answer of {provider} ended at {format_instant(end)}"


def last_answer_counts(why: str, active: bool, provider: str | None) -> str:  # noqa: FBT001 - a value
    source = f" from {provider}" if provider else ""
    return f"{why}; the last answer still counts: {'active' if active else 'inactive'}{source}"


def never_answered(why: str) -> str:
    return f"{why}; without any answer yet, the machine stays as it is"


# Creating the machine

CREATING: Final = "creating the machine"
CREATING_AGAIN: Final = "the machine was removed; creating it again"
CREATING_REPLACEMENT: Final = "the replaced Machine was deleted; creating a new one"
WAITING_FOR_PROVISIONING_SLOT: Final = "waiting to be created: the limit --max-provisioning is reached"
INVALID_SPEC: Final = "the spec is invalid"


def unreadable(why: str) -> str:
    return f"waiting until all objects of the machine can be read: {why}"


def machine_vanished(machine: str) -> str:
    return f"Machine {machine} was deleted, but not by 5-Spot; creating it again"


def machine_taken_over(machine: str) -> str:
    return f"Machine {machine} has neither the label nor the owner reference of this ScheduledMachine any more; leaving it alone"


def name_conflict(kind: str, name: str) -> str:
    return f"{kind} {name} exists already, and does not belong to this ScheduledMachine: delete it, or use another name"


def cluster_missing(cluster: str) -> str:
    return f"Cluster {cluster} does not exist: create it, or correct spec.clusterName"


def cluster_missing_for_machine(cluster: str) -> str:
    return f"Cluster {cluster} does not exist, but the Machine still does"


def cluster_unreadable(cluster: str, why: str) -> str:
    return f"Cluster {cluster} could not be read: {why}"


def machine_failed(machine: str, failure: str) -> str:
    return f"Machine {machine} has failed: {failure}"


def provider_error(kind: str, error: str) -> str:
    return f"the {kind} reports {error}"


def replacing_unhealthy(machine: str, why: str) -> str:
    return f"replacing Machine {machine}, which has failed its MachineHealthCheck: {why}"


def replacing_machine(machine: str, fields: Sequence[str]) -> str:
    return f"replacing Machine {machine}: {_spec(fields)} changed before its host joined"


def spec_differs(fields: Sequence[str]) -> str:
    return f"changes of {_spec(fields)} take effect when the machine is created again"


def _spec(fields: Sequence[str]) -> str:
    return " and ".join(f"spec.{name}" for name in fields)


def adopted(machine: str) -> str:
    return f"adopted Machine {machine}, which was missing from status"


# The dry run of the spec

DRY_RUN_PASSED: Final = "the API server accepts the objects of this machine"
NOTHING_IS_CREATED: Final = "; until then, nothing is created"
JOINS_UNTIL_EDITED: Final = (
    "; the spec is older than this check, so the machine still joins, until the spec is edited"
)


def unknown_fields(fields: Sequence[str]) -> str:
    return f"the provider does not know {listed(fields, 10)}: correct the spelling or the apiVersion (kubectl explain lists the fields)"


def dry_run_refused(errors: Sequence[str]) -> str:
    return f"a dry run shows that the machine cannot be created: {'; '.join(errors)}"


def dry_run_unanswered(error: str) -> str:
    return f"the spec is not checked, because its dry run got no answer: {error}"


# The Node of the machine


def node_ready(node: str) -> str:
    return f"Node {node} is Ready"


def node_not_ready(node: str) -> str:
    return f"Node {node} is not Ready"


def waiting_for_node(machine: str) -> str:
    return f"waiting for the Node of Machine {machine}"


def waiting_for_ready(node: str) -> str:
    return f"waiting for Node {node} to be Ready"


def no_node(machine: str, minutes: int, provider_id: str) -> str:
    which = f"the provider id {provider_id}" if provider_id else "a provider id"
    return f"Machine {machine} has no Node after {minutes} minutes: is the host switched on and reachable, and does its Node have {which}?"


def node_not_in_cluster(machine: str, node: str) -> str:
    return f"Machine {machine} runs on Node {node}, which is not in the child cluster: was it deleted, or does the kubeconfig belong to another cluster?"


TAINTS_WAIT_FOR_NODE: Final = "the taints are set as soon as the Node exists"
TAINTS_WAIT_FOR_PAUSE: Final = "the taints are set after the pause"
SETTING_TAINTS: Final = "setting the taints"


def leaving_soon(node: str, at: str) -> str:
    return f"Node {node} leaves its cluster at {at}, and takes no new pods: it has the taint {LEAVING_TAINT}"


def taints_set(count: int) -> str:
    return f"{counted(count, 'taint')} set"


def taint_conflict(taints: Sequence[str]) -> str:
    return f"the Node has {listed(taints)} already, not set by 5-Spot: remove it from the Node or from spec.nodeTaints"


AGENT_SET_UP: Final = "the ConfigMap and the label for the node agent are in place"
_AGENT_PODS: Final = "in the child cluster, run: kubectl describe pods -n 5spot-node-agent"


OWNER_NOT_FIRST = "spec.reclaim.ownerFirst is not in force"
"""`doctor` looks for these words, because the reason of the condition stays AgentWatching."""


def owner_not_first(node: str) -> str:
    return (
        f"{agent_watching(node)}, but {OWNER_NOT_FIRST} there; deploy/node-agent-pod cannot do this: "
        "use deploy/node-agent, and check 5spot-owner-first.service on the host"
    )


def agent_watching(node: str) -> str:
    return f"the node agent on Node {node} watches for the programs of spec.killIfCommands"


def agent_starting(node: str) -> str:
    return f"waiting for the node agent on Node {node} to confirm spec.killIfCommands"


def agent_not_seen(node: str) -> str:
    return (
        f"no node agent has reported from Node {node}, so the owner's programs may not give the host back: it is not installed, "
        f"lacks its image, or is too old to report; {_AGENT_PODS}"
    )


def agent_silent(node: str) -> str:
    return (
        f"the node agent on Node {node} has stopped reporting, so the owner's programs may not give the host back; "
        f"on the host, run: systemctl status 5spot-reclaim-agent; {_AGENT_PODS}"
    )


def agent_outdated(node: str) -> str:
    return (
        f"the node agent on Node {node} watches for other programs than spec.killIfCommands; "
        f"on the host, run: 5spot-agent status; {_AGENT_PODS}"
    )


def setting_up_agent(part: str, *, wanted: bool) -> str:
    return f"{'writing' if wanted else 'removing'} the {part} of the node agent"


# Removing the machine

WAITING_FOR_DRAINING_SLOT: Final = "waiting to be drained: the limit --max-draining is reached"
NO_MACHINE: Final = "the machine does not exist"
REMOVED_FOR_DELETION: Final = "the machine was removed; deleting the ScheduledMachine"
DELETED_WITHOUT_MACHINE: Final = "deleting only the ScheduledMachine; its machine stays in the cluster"
KILLED: Final = "removed by the kill switch; to use the machine again, set spec.killSwitch to false"
DISABLED: Final = "disabled: spec.enabled is false"


def not_ours_to_kill(namespace: str, name: str) -> str:
    command = f"kubectl delete machine.cluster.x-k8s.io -n {namespace} {name}"
    return f"the kill switch has stopped nothing: Machine {name} does not belong to this ScheduledMachine. To stop its host: {command}"


def leaving(why: str) -> str:
    return f"leaving the cluster: {why}"


def deleting_machine(machine: str, why: str) -> str:
    return f"deleting Machine {machine}: {why}"


NODE_EMPTY: Final = "its Node is drained"
NO_NODE_TO_DRAIN: Final = "it has no Node to drain"
NO_PODS_TO_STOP: Final = "its Node has no pods to stop"
NODE_OUT_OF_REACH: Final = "its Node cannot be reached to stop the pods first"
OWNER_WANTS_HOST: Final = "the owner wants the host back"


def cluster_going(cluster: str) -> str:
    return f"without a drain, because Cluster {cluster} is deleted or being deleted"


def drain_timed_out(left: str) -> str:
    return f"the drain timed out with {left}"


def removal_timed_out(why: str) -> str:
    return f"the removal timed out before its Node could be drained: {why}"


def waiting_for_deletion(what: str) -> str:
    return f"waiting for {what} to be deleted"


def waiting_to_drain(why: str) -> str:
    return f"waiting until the Node can be drained: {why}"


HELD_AFTER_TIMEOUT: Final = ". spec.onDrainTimeout is Hold: to delete the machine anyway, set it to Force"


def draining(
    node: str,
    left: str,
    *,
    protected: Sequence[str],
    recreated: Sequence[str],
    volumes_unreadable: str | None,
) -> str:
    """Return the state of a drain.

    Args:
        node: its name.
        left: what is still on it.
        protected: pods that a PodDisruptionBudget protects, with the budget.
        recreated: owners of pods that come back after each eviction.
        volumes_unreadable: why VolumeAttachments could not be read; None if they could.
    """
    text = f"draining Node {node}: {left}"
    if volumes_unreadable is not None:
        text += f"; VolumeAttachments could not be read: {volumes_unreadable}"
    if protected:
        text += f"; protected: {listed(protected)}"
    if recreated:
        text += (
            f"; recreated on this Node after each eviction, because they tolerate the cordon: {listed(recreated)}. "
            f"Remove the toleration, or label their pods {DRAIN}: skip"
        )
    return text


def left_on_node(pods: Sequence[str], volumes: int) -> str:
    """Return what a drain still waits for."""
    parts = [f"{counted(len(pods), 'pod')} left ({listed(pods)})"] if pods else []
    if volumes:
        parts.append(f"{counted(volumes, 'volume')} attached")
    return " and ".join(parts) or "nothing left"


def drain_blocked(protected: Sequence[str]) -> str:
    return f"a PodDisruptionBudget blocks the drain: {listed(protected)}"


def stuck(command: str) -> str:
    return f". If this does not end, check the host. To delete this ScheduledMachine anyway: {command}"


def host_unreachable(node: str) -> str:
    return f"Node {node} was unreachable at its removal, so its kubelet may start again until the next join resets the host"


def removing_unrecorded(machine: str) -> str:
    return f"removing Machine {machine}, which was missing from status"


# A Node without a Machine


def returned_node(node: str) -> str:
    return f"Node {node} came back without its Machine: cordoning and draining it"


def deleting_orphaned_node(node: str) -> str:
    return f"deleting Node {node}, whose Machine is gone"


def orphaned_node_paused(node: str, pause: str) -> str:
    return f"Node {node} has no Machine; its removal is {paused(pause)}"


def unproven_node(node: str) -> str:
    return f"Node {node} has no Machine, but nothing on it proves that it was this machine's: if it is not in use, run kubectl delete node {node}"


def last_node_unreadable(why: str) -> str:
    return f"could not check whether its last Node still exists: {why}"


# What to do if a wait does not end. These are sentences of their own

RUN_DOCTOR: Final = "To find the cause: 5spot doctor"


def describe_machine(namespace: str, name: str) -> str:
    return f"To find the cause: kubectl describe machine.cluster.x-k8s.io -n {namespace} {name}"


def delete_node(node: str) -> str:
    return f"To remove the Node together with its pods, run in the child cluster: kubectl delete node {node}"


def held_by_finalizers(what: str, finalizers: Sequence[str], ssh_key: str, command: str) -> str:
    secret = f", and does the SSH Secret {ssh_key} exist" if ssh_key else ""
    return f"{what} still has the finalizer {listed(finalizers)}: does its controller run{secret}? If you have cleaned the host up yourself: {command}"


def remove_finalizers(resource: str, namespace: str, name: str) -> str:
    patch = '{"metadata":{"finalizers":null}}'
    return f"kubectl patch {resource} -n {namespace} {name} --type merge -p '{patch}'"


# Reclaims

HOLD_UNREADABLE: Final = f"the annotation {RECLAIM_HOLD} has no reason that can be read"


def reclaim_in_progress(reason: str | None) -> str:
    return f"reclaim in progress: {reason}"


def reclaim_held(reason: str | None, release: str = "") -> str:
    text = f"kept out of the cluster after a reclaim: {reason}"
    return f"{text}; to release it: {release}" if release else text


def running_until_reset(pods: Sequence[str]) -> str:
    return f"until the host is reset, these pods may still run: {listed(pods, 10)}"


def reclaimed_again(minutes: int) -> str:
    return f"reclaimed for the third time within {minutes} minutes"


def stale_request_removed(reason: str) -> str:
    return f"removed a reclaim request that is older than this machine: {reason}"


def request_ignored(requested_at: str | None, reason: str) -> str:
    return f"ignored a reclaim request of {requested_at or 'an unknown time'}: {reason}; to honour requests, set spec.killIfCommands or spec.reclaim"


# A host that is lent too long

REMOVAL_UNFINISHED: Final = "its removal has not finished; status.message says what it waits for"
NODE_STAYS: Final = "its Node is in the cluster without a Machine; status.message says more"


def end_not_confirmed(provider: str | None) -> str:
    return (
        f"{provider or 'its provider'} has not confirmed the end that it announced. "
        "Repair the provider, or take the machine out with `5spot override`"
    )


def lent_too_long(deadline: datetime, why: str) -> str:
    return f"the host was due back by {format_instant(deadline)}, but {why}"


# Pauses, failures and the rest


def paused(by: str) -> str:
    return f"paused by {by}"


def step_failed(step: str, why: str) -> str:
    return f"could not {step}: {why}"


SPEC_VALID: Final = "the spec is valid"
CHILD_REACHABLE: Final = "the child cluster can be reached"


def host_shared(machine: str, other: str, host: str) -> str:
    return f"{machine} and {other} have the same host {host}: only one of them joins at a time"


def host_in_use(host: str, other: str) -> str:
    return f"waiting for host {host}: ScheduledMachine {other} still has it"


def host_reclaimed(host: str, other: str) -> str:
    return f"waiting for host {host}: its owner has reclaimed it from ScheduledMachine {other}; release that machine first"


def crd_outdated(fields: Sequence[str]) -> str:
    return (
        f"the installed CRD is older than the controller: the API server drops {listed(fields)}. "
        f"A restart of the controller loses these values. Install the CRDs of this version: {INSTALL_CRDS}"
    )


def status_refused(why: str) -> str:
    return (
        f"the API server refuses the status of this machine: {why}. A restart of the controller loses it. "
        f"Correct the field, or install the CRDs of this version: {INSTALL_CRDS}"
    )
