"""The wording of creating and removing the objects of Cluster API."""

from collections.abc import Sequence
from typing import Final

from fivespot.core.decision.messages import paused
from fivespot.core.texts.phrases import join_first_names, one_line

# Creating the machine

CREATING: Final = "creating the machine"
CREATING_AGAIN: Final = "the machine was removed; creating it again"
CREATING_REPLACEMENT: Final = "the replaced Machine was deleted; creating a new one"
WAITING_FOR_PROVISIONING_SLOT: Final = "waiting to be created: the limit --max-provisioning is reached"


def unreadable(why: str) -> str:
    return f"waiting until all objects of the machine can be read: {why}"


def machine_vanished(machine: str) -> str:
    return f"Machine {machine} was deleted, but not by 5-Spot; creating it again"


def machine_taken_over(machine: str) -> str:
    return (
        f"Machine {machine} has neither the label nor the owner reference of this ScheduledMachine any "
        "more; leaving it alone"
    )


def name_conflict(kind: str, name: str) -> str:
    return (
        f"{kind} {name} exists already, and does not belong to this ScheduledMachine: delete it, "
        "or use another name"
    )


def cluster_missing(cluster: str) -> str:
    return f"Cluster {cluster} does not exist: create it, or correct spec.clusterName"


def cluster_unreadable(cluster: str, why: str) -> str:
    return f"Cluster {cluster} could not be read: {why}"


def machine_failed(machine: str, failure: str) -> str:
    text = f"Machine {machine} has failed: {failure}"
    # With these words, k0smotron reports any command that fails on the host, and does not name it.
    if "Process exited with status" not in failure:
        return text
    return (
        f"{text}; the host may have missed its last reset. k0smotron's log names the command: "
        "kubectl logs -n k0smotron deployment/k0smotron-controller-manager-infrastructure"
    )


def provider_error(kind: str, error: str) -> str:
    return f"the {kind} reports {error}"


def replacing_unhealthy(machine: str, why: str) -> str:
    return f"replacing Machine {machine}, which has failed its MachineHealthCheck: {why}"


def replacing_machine(machine: str, fields: Sequence[str]) -> str:
    return f"replacing Machine {machine}: {_spec_fields(fields)} changed before its host joined"


def replacing_incomplete(machine: str, role: str) -> str:
    return f"replacing Machine {machine}: its {role} object was deleted before its host joined"


def replacing_displaced(machine: str, user: str) -> str:
    return f"deleting Machine {machine} without a reset: its host belongs to RemoteMachine {user}"


def replacing_without_reset(machine: str) -> str:
    return f"deleting Machine {machine} without a reset: its installation has failed on an unknown host"


def health_check_failed(machine: str, why: str) -> str:
    return f"Machine {machine} has failed its MachineHealthCheck before its Node was Ready: {why}"


def spec_differs(fields: Sequence[str]) -> str:
    return f"changes of {_spec_fields(fields)} take effect when the machine is created again"


def _spec_fields(fields: Sequence[str]) -> str:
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
    return (
        f"the provider does not know {join_first_names(fields, 10)}: "
        "correct the spelling or the apiVersion (kubectl explain lists the fields)"
    )


def dry_run_refused(errors: Sequence[str]) -> str:
    return f"a dry run shows that the machine cannot be created: {'; '.join(errors)}"


def dry_run_unanswered(error: str) -> str:
    return f"the spec is not checked, because its dry run got no answer: {error}"


# The Node of the machine


def waiting_for_node(machine: str) -> str:
    return f"waiting for the Node of Machine {machine}"


def waiting_for_ready(node: str) -> str:
    return f"waiting for Node {node} to be Ready"


def no_node(machine: str, minutes: int, provider_id: str) -> str:
    which = f"the provider id {one_line(provider_id)}" if provider_id else "a provider id"
    return (
        f"Machine {machine} has no Node after {minutes} minutes: is the host switched on and reachable, "
        f"and does its Node have {which}?"
    )


def node_not_in_cluster(machine: str, node: str) -> str:
    return (
        f"Machine {machine} runs on Node {node}, which is not in the child cluster: was it deleted, "
        "or does the kubeconfig belong to another cluster?"
    )


# Removing the machine

NO_MACHINE: Final = "the machine does not exist"
REMOVED_FOR_DELETION: Final = "the machine was removed; deleting the ScheduledMachine"
DELETED_WITHOUT_MACHINE: Final = "deleting only the ScheduledMachine; its machine stays in the cluster"


def not_ours_to_kill(namespace: str, name: str) -> str:
    command = f"kubectl delete machine.cluster.x-k8s.io -n {namespace} {name}"
    return (
        f"the kill switch has stopped nothing: Machine {name} does not belong to this ScheduledMachine. "
        f"To stop its host: {command}"
    )


def deleting_machine(machine: str, why: str) -> str:
    return f"deleting Machine {machine}: {why}"


NO_NODE_TO_DRAIN: Final = "it has no Node to drain"
NO_PODS_TO_STOP: Final = "its Node has no pods to stop"
NODE_OUT_OF_REACH: Final = "its Node cannot be reached to stop the pods first"
UNMOUNTING: Final = "its kubelet is unmounting the volumes"
CLUSTER_API_DRAIN_TIMED_OUT: Final = "the drain by Cluster API has timed out"
OWNER_WANTS_HOST: Final = "the owner wants the host back"


def cluster_going(cluster: str) -> str:
    """Return why a Machine is deleted undrained, to follow the words `deleting Machine NAME:`."""
    return f"without a drain, because Cluster {cluster} is deleted or being deleted"


def removal_timed_out(why: str) -> str:
    return f"the removal timed out before its Node could be drained: {why}"


def waiting_for_deletion(what: str) -> str:
    return f"waiting for {what} to be deleted"


def waiting_to_drain(why: str) -> str:
    return f"waiting until the Node can be drained: {why}"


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
    return (
        f"Node {node} has no Machine, but nothing on it proves that it was this machine's: "
        f"if it is not in use, run kubectl delete node {node}"
    )


def last_node_unreadable(why: str) -> str:
    return f"could not check whether its last Node still exists: {why}"


# What to do if a wait does not end. These are sentences of their own


CHECK_ADDRESS: Final = "Correct spec.infrastructureSpec.spec.address, or take the other machine out"


def describe_machine(namespace: str, name: str) -> str:
    return f"To find the cause: kubectl describe machine.cluster.x-k8s.io -n {namespace} {name}"


def delete_node(node: str) -> str:
    return f"To remove the Node together with its pods, run in the child cluster: kubectl delete node {node}"


def held_by_finalizers(what: str, finalizers: Sequence[str], ssh_key: str, command: str) -> str:
    """`ssh_key` is the Secret that k0smotron needs to clean up the host; empty for other objects."""
    secret = f", and does the SSH Secret {ssh_key} exist" if ssh_key else ""
    return (
        f"{what} still has the finalizer {join_first_names(finalizers)}: does its controller run{secret}? "
        f"If you have cleaned the host up yourself: {command}"
    )


# The conditions


def cluster_missing_for_machine(cluster: str) -> str:
    return f"Cluster {cluster} does not exist, but the Machine still does"


def host_shared(machine: str, other: str, host: str) -> str:
    return f"{machine} and {other} have the same host {host}: only one of them joins at a time"


def host_has_user(host: str, kind: str, name: str) -> str:
    return f"{kind} {name} has the host {host}: this machine does not join while that is so"


# A missed reset

_RESETS: Final = {
    "K0sWorkerConfig": "sudo systemctl stop k0sworker && sudo /usr/local/bin/k0s reset",
    "KubeadmConfig": 'sudo "$(command -v kubeadm)" reset',
}
"""The command that resets a host, by its bootstrap kind. RHEL's sudo does not search /usr/local/bin."""
_CHECK_FIRST: Final = "(check its address first: this wipes any worker)"


def _how_to_reset(bootstrap_kind: str) -> str:
    return f"{_reset_step(bootstrap_kind)} {_CHECK_FIRST}"


def _reset_step(bootstrap_kind: str) -> str:
    command = _RESETS.get(bootstrap_kind)
    return f"run `{command}` on the host" if command else "uninstall the kubelet on the host"


def host_unreachable(node: str, bootstrap_kind: str) -> str:
    effect = "its kubelet may start again until the next join resets the host"
    return f"Node {node} was unreachable at its removal, so {effect}, or you {_how_to_reset(bootstrap_kind)}"


def reset_withheld(host: str, bootstrap_kind: str) -> str:
    return (
        f"the installation on {host} has failed, and is not undone: that host may be another cluster's. "
        f"If it is yours, and its next join fails too, {_how_to_reset(bootstrap_kind)}"
    )


def no_reset(effect: str, bootstrap_kind: str) -> str:
    return f"{effect}. Once the Machine is gone, {_how_to_reset(bootstrap_kind)}"


def still_reserved(namespace: str, pool_entry: str) -> str:
    patch = '{"status":{"reserved":false,"machineRef":{"name":"","namespace":""}}}'
    return (
        f"PooledRemoteMachine {pool_entry} stays reserved for this deleted machine. To free it, "
        f"run `kubectl patch pooledremotemachine {pool_entry} -n {namespace} --subresource=status "
        f"--type=merge -p '{patch}'`"
    )


def reset_unchecked(why: str) -> str:
    return f"keeping the Machine until its reset is known to destroy no data: {why}"


def registered_again(node: str, bootstrap_kind: str) -> str:
    return (
        f"Node {node} has registered again, so the reset of its host has failed, and pods of DaemonSets may "
        f"run there. The next join tries the reset again, or you can {_how_to_reset(bootstrap_kind)}"
    )


def registered_in_removal(node: str, bootstrap_kind: str) -> str:
    return (
        f"Node {node} has registered again, and this machine is deleted. If its kubelet still runs, "
        f"{_how_to_reset(bootstrap_kind)}, then `kubectl delete node {node}` in the child cluster"
    )


def host_left_alone(node: str, bootstrap_kind: str) -> str:
    return (
        f"the host of Node {node} has missed its reset, and this machine is deleted: after each boot, the "
        f"Node may take work, and ignores reclaims. To clean up, {_how_to_reset(bootstrap_kind)}, "
        f"then `kubectl delete node {node}` in the child cluster"
    )


def reset_missed(reported: str, bootstrap_kind: str) -> str:
    """Warn that a removed host still has its kubelet, and that no later join will reset the host.

    `reported` is the stored message of the condition HostReset. It may lack the reset command, or the
    check of the address, so the missing part is added.
    """
    remedy = _how_to_reset(bootstrap_kind)
    if remedy not in reported:
        reported = reported.replace(_reset_step(bootstrap_kind), remedy)
    text = f"{reported}; no next join follows"
    return text if remedy in reported else f"{text}, so {remedy}"


def reset_at_risk(why: str, bootstrap_kind: str) -> str:
    risk = "if the host is off when its Machine is deleted, it misses its reset"
    return f"{why}; {risk}: then {_how_to_reset(bootstrap_kind)}"


def node_unseen(node: str, bootstrap_kind: str) -> str:
    return reset_at_risk(f"Node {node} cannot be seen, and this machine is deleted", bootstrap_kind)
