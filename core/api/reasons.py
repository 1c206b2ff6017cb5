"""The types of conditions, and each reason with its severity, its meaning and its remedy (ADR/0054).

`decision/status/judge.py` applies this table, and `docs/api.md` is generated from it.
"""

from collections.abc import Mapping
from enum import IntEnum
from typing import Any, Final

import attrs


class ReasonSeverity(IntEnum):
    """How urgently a reason needs a person. Each severity also has the effects of the lower ones."""

    ROUTINE = 0
    WARNING = 1
    """Its Event is a Warning, and `status` and `doctor` list it."""
    FAULT = 2
    """AsWanted is False, and the gauge of faults counts it."""
    FAILURE = 3
    """`doctor` fails."""


@attrs.frozen
class Reason:
    """The severity, meaning and remedy of one reason. `event` and `on` are exceptions from the severity.

    Attributes:
        remedy: what to do. `{machine}` is replaced by `sm/NAME -n NAMESPACE`.
        event: the type of its Events, if the severity suggests the other one.
        on: a lower severity that the reason has on some conditions, by the type of the condition.
    """

    severity: ReasonSeverity
    meaning: str
    remedy: str = ""
    event: str = ""
    on: Mapping[str, ReasonSeverity] = attrs.field(factory=dict)


CONDITION_TYPES: Final[dict[str, str]] = {}
PROVIDER_REASONS: Final[dict[str, str]] = {}
REASONS: Final[dict[str, Reason]] = {}
_UNKNOWN: Final = Reason(ReasonSeverity.WARNING, "a reason of another release", "use `5spot` of that release")


def row_of(reason: str) -> Reason:
    """Return the severity, meaning and remedy of a machine's reason. An unknown reason is a warning."""
    return REASONS.get(reason, _UNKNOWN)


def event_type(reason: str) -> str:
    """Return the type of the Events that have this reason: Normal or Warning."""
    row = row_of(reason)
    return row.event or ("Normal" if row.severity is ReasonSeverity.ROUTINE else "Warning")


def _type(name: str, meaning: str) -> str:
    CONDITION_TYPES[name] = meaning
    return name


def _provider(name: str, meaning: str) -> str:
    PROVIDER_REASONS[name] = meaning
    return name


def how_to_end_grace_period(pod: str = "NAME", namespace: str = "NAMESPACE") -> str:
    """Return how to end a terminating pod now. Only a kubelet that starts anew reads the shorter period."""
    command = f"kubectl delete pod {pod} -n {namespace} --grace-period=1 --wait=false"
    return f"run `{command}`, and then restart the kubelet"


def _reason(name: str, *row: Any, **exceptions: Any) -> str:
    """Register a machine's reason with the arguments of `Reason`, and return its name."""
    REASONS[name] = Reason(*row, **exceptions)
    return name


_ROUTINE, _WARNING, _FAULT, _FAILURE = ReasonSeverity

# fmt: off
# Types of conditions
READY: Final = _type("Ready", "whether the machine is Active with a Ready Node; if not, the reason says why")
AS_WANTED: Final = _type("AsWanted",
    "True if the machine is in or out as wanted, Unknown on the way there, False during a fault")
SCHEDULED: Final = _type("Scheduled", "whether the machine should exist now, and who decides it")
SPOT_SCHEDULE_RESOLVED: Final = _type("SpotScheduleResolved", "whether the provider's answer can be read")
MACHINE_READY: Final = _type("MachineReady", "how far the CAPI Machine and its Node are")
REFERENCES_VALID: Final = _type("ReferencesValid",
    "whether the spec is valid and safe, and the objects that it refers to can be read")
NODE_TAINTED: Final = _type("NodeTainted",
    "whether the taints of `nodeTaints`, `notice` and `requireAgent` are on the Node; only if there are any")
CHILD_CLUSTER_REACHABLE: Final = _type("ChildClusterReachable",
    "whether the child cluster can be reached; between two windows, only if it cannot")
AGENT_PROJECTED: Final = _type("AgentProjected",
    "whether the node agent's list is on the Node and in its ConfigMap, and the Node has its label; "
    "only for a machine with a node agent")
AGENT_READY: Final = _type("AgentReady",
    "whether a node agent on the host watches for the present `killIfCommands`, and heeds `spec.reclaim`; "
    "only while the host is lent, or `awayFor` waits for its owner")
RECLAIM_HONOURED: Final = _type("ReclaimHonoured",
    "False while a reclaim request is on a Node whose machine has no emergency path")
HOST_UNIQUE: Final = _type("HostUnique",
    "False while another ScheduledMachine or infrastructure object of the namespace has the same host")
SPEC_ACCEPTED: Final = _type("SpecAccepted",
    "whether the API server accepts the three objects of the machine in a strict dry run")
HOST_RESET: Final = _type("HostReset",
    "False if a host gets no reset, could not be reached, or has kept its kubelet, until it joins again")
PROGRESSING: Final = _type("Progressing",
    "only during a wait: True for its first ten minutes, then False with the cause and a command")
RETURNED_ON_TIME: Final = _type("ReturnedOnTime",
    "False while the host is still lent after `status.returnDeadline`")
STATUS_STORED: Final = _type("StatusStored", "False while the API server drops fields of this status")
OWNER_FIRST: Final = _type("OwnerFirst", "False while `spec.reclaim.ownerFirst` is not in force on the host")
MEMORY_AVAILABLE: Final = _type("MemoryAvailable",
    "False while a lent Node with `ownerFirst` has too little memory for new pods")
OVERRIDE_VALID: Final = _type("OverrideValid",
    "True while an override has not ended, False while its annotation has an invalid value")
NODE_REMOVED: Final = _type("NodeRemoved",
    "Unknown while a Node without a Machine is drained; False while nothing proves that it is ours")
NODE_UNDISTURBED: Final = _type("NodeUndisturbed",
    "only while a lent Node takes no pods; for `spec.node`, also while the closed Node has pods")

# Reasons of a machine's conditions and Events
RECONCILE_SUCCEEDED: Final = _reason("ReconcileSucceeded", _ROUTINE,
    "the machine is Active, and its Node is Ready")
_reason(MACHINE_READY, _ROUTINE, "the Node is Ready")
RESOLVED: Final = _reason("Resolved", _ROUTINE, "the object could be read, and is valid")
APPLIED: Final = _reason("Applied", _ROUTINE,
    "the taints, or the node agent's list and label, are in place")
PROVISIONING: Final = _reason("Provisioning", _ROUTINE,
    "the machine is being created, or its Node has not joined yet")
NO_NODE_YET: Final = _reason("NoNodeYet", _ROUTINE, "there is no Node yet, or none with a provider id")
WAITING_FOR_SLOT: Final = _reason("WaitingForSlot", _ROUTINE,
    "the limit `--max-provisioning` or `--max-draining` is reached")
SCHEDULE_ACTIVE: Final = _reason("ScheduleActive", _ROUTINE, "the machine should exist")
SCHEDULE_INACTIVE: Final = _reason("ScheduleInactive", _ROUTINE,
    "the provider is inactive, an override says off, or the Cluster is being deleted")
SCHEDULE_DISABLED: Final = _reason("ScheduleDisabled", _ROUTINE, "`spec.enabled` is false")
AWAITING_SCHEDULE: Final = _reason("AwaitingSchedule", _ROUTINE,
    "the provider has never had an answer that could be read")
WAITING_FOR_OWNER: Final = _reason("WaitingForOwner", _ROUTINE,
    "the Node stays closed until its agent reports that the owner has been away for `spec.reclaim.awayFor`")
KEPT_BY_OWNER: Final = _reason("KeptByOwner", _ROUTINE,
    "the owner keeps the Node closed with `5spot-agent request --until`; the message has the end")
GRACE_PERIOD_ACTIVE: Final = _reason("GracePeriodActive", _ROUTINE, "a graceful removal has begun")
NODE_DRAINING: Final = _reason("NodeDraining", _ROUTINE, "pods are being evicted")
PODS_ENDING: Final = _reason("PodsEnding", _ROUTINE,
    "the pods of a closed plain Node are deleted, and its kubelet has yet to confirm their end")
NODE_DRAINED: Final = _reason("NodeDrained", _ROUTINE,
    "the Node is empty, or it is unreachable and its pods are deleted")
MACHINE_DELETED: Final = _reason("MachineDeleted", _ROUTINE,
    "the Machine is being deleted, or does not exist")
DRY_RUN_PASSED: Final = _reason("DryRunPassed", _ROUTINE, "the API server would create the three objects")
AGENT_WATCHING: Final = _reason("AgentWatching", _ROUTINE,
    "the node agent has scanned the host for the present list, and renews its heartbeat")
AGENT_STARTING: Final = _reason("AgentStarting", _ROUTINE,
    "the controller waits for a heartbeat with the present list")
RECLAIM_REQUEST_STALE: Final = _reason("ReclaimRequestStale", _ROUTINE,
    "a reclaim request from before this machine existed was cleared")
LEAVING_SOON: Final = _reason("LeavingSoon", _ROUTINE,
    "the time of `spec.notice` has begun: the Node takes no new pods")
ORPHAN_ADOPTED: Final = _reason("OrphanAdopted", _ROUTINE,
    "a Machine of 5-Spot that was missing from status was adopted")

# A person asked for these. The Event is a Warning, because work is stopped without a drain.
KILL_SWITCH_ACTIVATED: Final = _reason("KillSwitchActivated", _ROUTINE, "`spec.killSwitch` is true",
    event="Warning")
EMERGENCY_RECLAIM: Final = _reason("EmergencyReclaim", _ROUTINE,
    "the owner wants the host back: a reclaim is in progress", event="Warning")

PODS_DISRUPTED: Final = _reason("PodsDisrupted", _ROUTINE,
    "only as an Event in the child cluster, on a Job or other owner: 5-Spot has ended its pods on a Node",
    event="Warning")
# A person may have asked for this, or `kubectl replace` has done it.
OVERRIDE_REMOVED: Final = _reason("OverrideRemoved", _ROUTINE,
    "only as an Event: the annotation of an override was removed before its end", event="Warning")

NODE_LEFT_CLOSED: Final = _reason("NodeLeftClosed", _ROUTINE,
    "a machine with `spec.node` is deleted; the message has the command that opens its Node", event="Warning")

# Waits that may be intended, or end by themselves. Their Events are Normal.
PAUSED: Final = _reason("Paused", _WARNING,
    "Cluster API is paused for this machine; the message names the paused object",
    "unpause the object that the message names", event="Normal")
WAITING_FOR_PREVIOUS: Final = _reason("WaitingForPrevious", _WARNING,
    "an object of the previous machine still exists", "if this lasts, read the conditions of that object",
    event="Normal")
HOST_SHARED: Final = _reason("HostShared", _WARNING,
    "another machine has the same host, and only one joins at a time; the message names it",
    "correct the address, unless they are meant to take turns", event="Normal")

EMERGENCY_RECLAIM_DISABLED_SCHEDULE: Final = _reason("EmergencyReclaimDisabledSchedule", _WARNING,
    "kept out of the cluster after a reclaim; routine if the hold ends by itself",
    "5spot reclaim release {machine}")
RAPID_RE_RECLAIM: Final = _reason("RapidReReclaim", _WARNING,
    "reclaimed for the third time within ten minutes",
    "lengthen `spec.reclaim.rejoinAfter` or `awayFor`, or release the machine only after the owner has left")
STATUS_OUTDATED: Final = _reason("StatusOutdated", _WARNING,
    "only in `status` and `doctor`: the status is older than the spec, an override or the schedule's answer",
    "if this lasts, read the controller's log")
OVERRIDE_IGNORED: Final = _reason("OverrideIgnored", _WARNING,
    "the annotation `5spot.finos.org/override` has an invalid value", "set it again with `5spot override`")
OVERRIDE_MISTYPED: Final = _reason("OverrideMistyped", _WARNING,
    "the override is invalid, but begins with `off`, so the host stays out",
    "set it again with `5spot override`")
DRY_RUN_UNANSWERED: Final = _reason("DryRunUnanswered", _WARNING,
    "the dry run got no answer; it blocks nothing, and is repeated",
    "do the webhooks of Cluster API and its providers run?")
JOIN_RETRIED: Final = _reason("JoinRetried", _WARNING,
    "only in `status` and `doctor`: the host has failed to join, and its Machine was replaced",
    "the host may be off, refuse the SSH key, or have missed its last reset; k0smotron's log shows which")
MACHINE_MISSING: Final = _reason("MachineMissing", _WARNING,
    "the Machine was deleted, but not by 5-Spot; it is created again", "the audit log names the user")
MACHINE_UNHEALTHY: Final = _reason("MachineUnhealthy", _WARNING,
    "a MachineHealthCheck asks for the remediation of the Machine; it is replaced",
    "if this happens again, check the host")
DRAIN_BLOCKED: Final = _reason("DrainBlocked", _WARNING,
    "a PodDisruptionBudget blocks the drain, or a webhook asks to retry an eviction later (429)",
    "make room for the pods on other Nodes, or correct the budget")
NODE_DRAIN_TIMED_OUT: Final = _reason("NodeDrainTimedOut", _WARNING,
    "the drain timed out while pods or volumes were left",
    "make room for the pods on other Nodes; if `onDrainTimeout` is Hold, set it to Force")
PODS_LEFT_TO_RESET: Final = _reason("PodsLeftToReset", _WARNING,
    "the Machine was deleted before these pods had surely ended, so they may run until the host is reset",
    "none, if the reset succeeds; on the host, `5spot-agent status` shows whether they still run")
HOST_UNREACHABLE: Final = _reason("HostUnreachable", _WARNING,
    "the host did not answer when its Machine was deleted, so it has probably missed its reset",
    "leave the host switched on until its window ends")
NODE_REGISTERED_AGAIN: Final = _reason("NodeRegisteredAgain", _WARNING,
    "the host has registered a new Node after its infrastructure object was gone, so its reset has failed",
    "look for the cause in the log of the infrastructure provider, such as k0smotron")
HOST_STILL_RESERVED: Final = _reason("HostStillReserved", _WARNING,
    "the machine is deleted, and its pool still reserves a host for it, as after a reclaim",
    "once the owner lends the host again, run the message's command")
HOST_NOT_RESET: Final = _reason("HostNotReset", _WARNING,
    "the host gets no reset: its installation has failed and it may be another cluster's, "
    "or k0smotron cannot stop its kubelet",
    "check the address, and then run the message's command on the host")
NODE_RETURNED: Final = _reason("NodeReturned", _WARNING,
    "a Node came back without its Machine; if it is provably ours, it is cordoned, drained and deleted",
    "if the Node stays and is not in use, delete it")
PODS_ON_CLOSED_NODE: Final = _reason("PodsOnClosedNode", _WARNING,
    "a closed plain Node has pods: they have arrived and are evicted, or their grace period still runs",
    f"to end a terminating pod, {how_to_end_grace_period()}; "
    "remove the toleration or `nodeName` of those that arrive, or label them `cluster.x-k8s.io/drain: skip`")
CLOSED_TAINT_REMOVED: Final = _reason("ClosedTaintRemoved", _WARNING,
    "another program has removed the taint of a closed plain Node; it is set again, with a cordon",
    "let that program keep the taint; to lend the Node now, use `5spot override`")
CORDON_LIFTED: Final = _reason("CordonLifted", _WARNING,
    "a Node opens that 5-Spot has long kept cordoned; a `kubectl drain` meanwhile has left no trace on it",
    "to keep a host out for repairs, use `5spot override` with off")
PODS_SPARED: Final = _reason("PodsSpared", _WARNING,
    "pods with the label `cluster.x-k8s.io/drain: skip` keep running on the closed Node of `spec.node`",
    "if they are a borrower's, delete them, and have the label removed")
PODS_WAIT_FOR_HOST: Final = _reason("PodsWaitForHost", _WARNING,
    "evicted pods cannot end, because the host of the closed Node is off or asleep",
    "wake the host; if it stays off, run the command in the message")
NODE_LEFT_OPEN: Final = _reason("NodeLeftOpen", _WARNING,
    "a machine with `spec.node` is deleted while it may not touch its lent Node, so nothing closes that",
    "if the owner needs the host, taint and drain the Node by hand")
FOREIGN_CORDON: Final = _reason("ForeignCordon", _WARNING,
    "the Node is lent, but has a cordon that 5-Spot did not set",
    "when the cordon is no longer needed, run `kubectl uncordon`")
LOCK_NOT_REPORTED: Final = _reason("LockNotReported", _WARNING,
    "`spec.reclaim.awayFor` has waited four hours for a desktop or console that has never reported a lock",
    "run `5spot-agent check` on the host; log out there, or see docs/reclaim.md#desktops-and-lockers")
OWNER_NOT_FIRST: Final = _reason("OwnerNotFirst", _WARNING,
    "the machine has `ownerFirst`, but the pods on the host lack the low weight or the memory limit",
    "on the host, run `journalctl --unit 5spot-owner-first`; if the unit is missing, see docs/owner-first.md")
MEMORY_SHORT: Final = _reason("MemoryShort", _WARNING,
    "the owner leaves so little memory that pods were ended, or that none fit",
    "wait for the owner to free memory; if it recurs, reserve the owner's memory: see docs/owner-first.md")

# Most fleets have a host that is switched off on most days, so `doctor` does not fail for these.
PROVISIONING_TIMED_OUT: Final = _reason("ProvisioningTimedOut", _FAULT,
    "no Node after 15 minutes, or when a MachineHealthCheck gives up; the host is off or unreachable, "
    "or its Node has no provider id",
    "check that the host is switched on and reachable")
NODE_NOT_READY: Final = _reason("NodeNotReady", _FAULT, "the Node is not Ready",
    "check that the host is switched on, and that its kubelet runs")
DISK_PRESSURE: Final = _reason("DiskPressure", _FAULT,
    "the lent Node takes no pods, because its disk is nearly full",
    "free space on the host's disk")
PID_PRESSURE: Final = _reason("PIDPressure", _FAULT,
    "the lent Node takes no pods, because it has too many processes",
    "find the program that starts them on the host")
NETWORK_UNAVAILABLE: Final = _reason("NetworkUnavailable", _FAULT,
    "the lent Node takes no pods, because it lacks the network for pods",
    "check the pod of your network plugin on that Node")
NOT_READY_TAINT: Final = _reason("NotReadyTaint", _FAULT,
    "the lent Node takes no pods, because another program's taint has said \"not ready\" for two minutes",
    "check the program that should remove the taint, such as the pod of a network plugin on that Node")
NODE_NOT_FOUND: Final = _reason("NodeNotFound", _FAULT,
    "the CAPI Machine or `spec.node` names a Node that is not in the child cluster",
    "was it deleted, or does the kubeconfig belong to another cluster?")
AGENT_NOT_SEEN: Final = _reason("AgentNotSeen", _FAULT,
    "no heartbeat after four minutes: the node agent does not run",
    "on the host, run `5spot-agent check`, or install the agent; with a DaemonSet, check its pod and image")
AGENT_SILENT: Final = _reason("AgentSilent", _FAULT,
    "the node agent has not renewed its heartbeat for three minutes in which its cluster has answered",
    "on the host, run `systemctl status 5spot-reclaim-agent` and `5spot-agent check`")
AGENT_OUTDATED: Final = _reason("AgentOutdated", _FAULT,
    "after four minutes, the node agent still watches for another list, or ignores a field of `spec.reclaim`",
    "on the host, `5spot-agent status` says where the list is from; update or delete an own `reclaim.toml`, "
    "and run `5spot-agent install`; with a DaemonSet, read the log of its pod")
AGENT_WITHOUT_LOGIND: Final = _reason("AgentWithoutLogind", _FAULT,
    "the node agent cannot reach logind, or gets no sleep lock from it; the message names the field",
    "on the host, run `systemctl status dbus systemd-logind` and `5spot-agent check`")
AGENT_WITHOUT_LOAD: Final = _reason("AgentWithoutLoad", _FAULT,
    "the node agent cannot read the processor time of the owner's control groups, for `spec.reclaim.onLoad`",
    "on the host, `5spot-agent check` names the group and the remedy")

# `doctor` repeats the dry run, and fails if its own result keeps the machine from joining.
DRY_RUN_REFUSED: Final = _reason("DryRunRefused", _FAULT,
    "the API server would refuse an object; the controller still tries to create it",
    "correct the spec, or the rule of the cluster that refuses it")
UNKNOWN_FIELDS: Final = _reason("UnknownFields", _FAULT,
    "`bootstrapSpec.spec` or `infrastructureSpec.spec` has a field that its kind does not know",
    "correct the spec")

PROVIDER_UNSTEADY: Final = _reason("ProviderUnsteady", _FAULT,
    "the provider changes its answer too often; the machine leaves, but does not join until it is steady",
    "make the input of the provider steadier")
TAINT_OWNERSHIP_CONFLICT: Final = _reason("TaintOwnershipConflict", _FAULT,
    "the Node has a taint of the same key and effect, with another value that 5-Spot did not set",
    "remove it from the Node, or from `spec.nodeTaints`")
RECLAIM_NOT_ENABLED: Final = _reason("ReclaimNotEnabled", _FAULT,
    "a reclaim request on a machine with neither `killIfCommands` nor `reclaim`",
    "set `spec.reclaim`, or give the host back with `5spot override`")

LENT_TOO_LONG: Final = _reason("LentTooLong", _FAILURE, "the host should be back with its owner, and is not",
    "check that the controller runs and nothing is paused; `5spot kill-switch` ends it without a drain")
STALLED: Final = _reason("Stalled", _FAILURE,
    "a wait has lasted for ten minutes; the message has the cause and a command",
    "run the command in the message")
REFERENCES_INVALID: Final = _reason("ReferencesInvalid", _FAILURE,
    "the spec is invalid, or an object that it names is not served or could not be read",
    "correct the spec, or install what it names")
HARMFUL_RESET: Final = _reason("HarmfulReset", _FAILURE,
    "the join or the reset may delete the owner's files, or leave the kubelet running, so no loan begins",
    "correct the field that the message names")
NODE_OUT_OF_SERVICE: Final = _reason("NodeOutOfService", _FAULT,
    "a plain Node is Ready again, but still has the taint `node.kubernetes.io/out-of-service`",
    "remove that taint; the message has the command")
NO_CONSENT: Final = _reason("NoConsent", _FAILURE,
    "the Node of `spec.node` lacks the label that names this namespace; 5-Spot drains it once if it was lent "
    "or has registered again, and otherwise does not touch it: if it is open, any pod may run there",
    "to close the Node or to lend it, run the command in the message; otherwise delete the machine")
NODE_REFUSED: Final = _reason("NodeRefused", _FAILURE,
    "the Node of `spec.node` belongs to the control plane, to Cluster API or to another ScheduledMachine",
    "delete this machine, and lend another Node")
NAME_CONFLICT: Final = _reason("NameConflict", _FAILURE,
    "an object of this name exists already, and does not belong to the ScheduledMachine",
    "delete that object, or use another name")
PERMISSION_DENIED: Final = _reason("PermissionDenied", _FAILURE,
    "a permission is missing; the message has the verb and the resource",
    "grant the permission to the controller")
CRD_OUTDATED: Final = _reason("CRDOutdated", _FAILURE,
    "the installed CRD of ScheduledMachine is older than the controller; the message has the command",
    "install the CRDs of this version")
KUBECONFIG_MISSING: Final = _reason("KubeconfigMissing", _FAILURE,
    "the Secret with the child cluster's kubeconfig, or its key, does not exist",
    "create the Secret, or correct `spec.kubeconfigSecretRef`; with `spec.node`, that field cannot change")
KUBECONFIG_REJECTED: Final = _reason("KubeconfigRejected", _FAILURE,
    "the child cluster's kubeconfig is refused; the message names the field",
    "correct the kubeconfig in the Secret")
MACHINE_CREATION_FAILED: Final = _reason("MachineCreationFailed", _FAILURE,
    "an object could not be created, or its provider reports a failure",
    "correct the cause that the message quotes; if a command has failed on the host, "
    "look for a missed reset in k0smotron's log")
MACHINE_DELETION_FAILED: Final = _reason("MachineDeletionFailed", _FAILURE, "an object could not be deleted",
    "correct the cause that the message quotes")
NODE_DRAIN_FAILED: Final = _reason("NodeDrainFailed", _FAILURE,
    "an eviction failed, and not because of a PodDisruptionBudget or a webhook's 429",
    "correct the cause that the message quotes")
FINALIZER_CLEANUP_TIMED_OUT: Final = _reason("FinalizerCleanupTimedOut", _FAILURE,
    "a removal takes too long; the message names what it waits for",
    "read the conditions of that object, and check the host")
PROVIDER_CRD_NOT_INSTALLED: Final = _reason("ProviderCRDNotInstalled", _FAILURE,
    "the API server does not serve the provider's kind", "correct the kind, or install its CRD")
PROVIDER_NOT_FOUND: Final = _reason("ProviderNotFound", _FAILURE, "the provider object does not exist",
    "create it, or correct spec.schedule")
STATUS_ACTIVE_MISSING: Final = _reason("StatusActiveMissing", _FAILURE,
    "`status.active` of the provider is neither true nor false",
    "see its conditions, and whether its controller is running")
PROVIDER_NOT_READY: Final = _reason("ProviderNotReady", _FAILURE,
    "the provider has the condition Ready with another status than True",
    "see its conditions, and whether its controller is running")
PROVIDER_UNREADABLE: Final = _reason("ProviderUnreadable", _FAILURE, "the provider could not be read",
    "give the controller permission to read it")
# On Ready, the provider may only be seconds late.
PROVIDER_STALE: Final = _reason("ProviderStale", _FAILURE,
    "the provider has not answered for the latest change of its spec, or its announced change is overdue",
    "see its conditions, and whether its controller is running", on={READY: _WARNING})
# A machine runs although its agent cannot be set up.
PATCH_FAILED: Final = _reason("PatchFailed", _FAILURE, "an object could not be changed",
    "correct the cause that the message quotes", on={AGENT_PROJECTED: _FAULT})
# Elsewhere than on ChildClusterReachable, the Cluster is being deleted, or a watch is starting.
CHILD_CLUSTER_UNREACHABLE: Final = _reason("ChildClusterUnreachable", _FAILURE,
    "the child cluster does not answer, or was deleted",
    "check its API server, and the network between the clusters",
    on={READY: _WARNING, AGENT_READY: _WARNING, AGENT_PROJECTED: _WARNING})

# Reasons of a provider's Ready
WINDOW_OPEN: Final = _provider("WindowOpen", "a window, or an hour, of the schedule is open")
WINDOW_CLOSED: Final = _provider("WindowClosed",
    "no window, or hour, is open; as an Event of any provider: its answer has become inactive")
WINDOW_OPENED: Final = _provider("WindowOpened", "as an Event of any provider: its answer has become active")
DAY_UNKNOWN: Final = _provider("DayUnknown",
    "inactive, also under `not`: the day is outside those of a schedule with `otherDaysUnknown`")
SESSION_OPEN: Final = _provider("SessionOpen",
    "a session or window of the schedule is open; with `5spot calendar --during closed`, the exchange is not")
SESSION_CLOSED: Final = _provider("SessionClosed",
    "no session or window of the schedule is open; with `5spot calendar --during closed`, "
    "the exchange trades, or `--before` or `--after` applies")
SWITCHED_ON: Final = _provider("SwitchedOn", "a person has set it to active")
SWITCHED_OFF: Final = _provider("SwitchedOff", "a person has set it to inactive")
EXPIRED: Final = _provider("Expired",
    "not Ready: it has no answer on purpose, after `until` with `then: Abstain`")
MEMBERS_ACTIVE: Final = _provider("MembersActive", "the members make it active")
MEMBERS_INACTIVE: Final = _provider("MembersInactive", "the members make it inactive")
MEMBER_UNRESOLVED: Final = _provider("MemberUnresolved",
    "not Ready: it needs the answer of a member that has none")
REFERENCE_CYCLE: Final = _provider("ReferenceCycle",
    "not Ready: the references form a cycle; the message names it")
REFERENCES_TOO_DEEP: Final = _provider("ReferencesTooDeep", "not Ready: composites are nested too deeply")
QUERY_TRUE: Final = _provider("QueryTrue", "a sample of the query is not zero")
QUERY_FALSE: Final = _provider("QueryFalse", "all samples are zero, or there is none")
QUERY_EMPTY: Final = _provider("QueryEmpty", "not Ready: there is no sample, and `onEmpty` is Hold")
QUERY_FAILED: Final = _provider("QueryFailed",
    "not Ready: Prometheus did not answer, or returned an error; the message says which")
QUERY_UNUSABLE: Final = _provider("QueryUnusable",
    "not Ready: the result is neither true nor false: NaN, a wrong type, or incomplete")
PROMETHEUS_NOT_CONFIGURED: Final = _provider("PrometheusNotConfigured",
    "not Ready: the provider has no `--prometheus-url`, or the schedule names another server or credentials")
INVALID_SPEC: Final = _provider("InvalidSpec",
    "not Ready: the spec is refused; the message has the field and the remedy")
CLOCK_UNTRUSTED: Final = _provider("ClockUntrusted",
    "not Ready: the controller's clock is before the day on which it was built")
