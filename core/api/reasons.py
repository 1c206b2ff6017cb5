"""Types and reasons of conditions, and reasons of Events, each with its meaning.

`docs/api.md` is generated from these tables.
"""

from collections.abc import Mapping
from typing import Final

# Types of conditions
READY: Final = "Ready"
AS_WANTED: Final = "AsWanted"
SCHEDULED: Final = "Scheduled"
SPOT_SCHEDULE_RESOLVED: Final = "SpotScheduleResolved"
MACHINE_READY: Final = "MachineReady"
REFERENCES_VALID: Final = "ReferencesValid"
NODE_TAINTED: Final = "NodeTainted"
CHILD_CLUSTER_REACHABLE: Final = "ChildClusterReachable"
RECLAIM_HONOURED: Final = "ReclaimHonoured"
STATUS_STORED: Final = "StatusStored"
HOST_UNIQUE: Final = "HostUnique"
AGENT_PROJECTED: Final = "AgentProjected"
AGENT_READY: Final = "AgentReady"
SPEC_ACCEPTED: Final = "SpecAccepted"
HOST_RESET: Final = "HostReset"
PROGRESSING: Final = "Progressing"
RETURNED_ON_TIME: Final = "ReturnedOnTime"

CONDITION_TYPES: Final[Mapping[str, str]] = {
    READY: "whether the machine is Active with a Ready Node; if not, the reason says why",
    AS_WANTED: "True if the machine is in or out as wanted, Unknown on the way there, False during a fault",
    SCHEDULED: "whether the machine should exist now, and who decides it",
    SPOT_SCHEDULE_RESOLVED: "whether the provider's answer can be read",
    MACHINE_READY: "how far the CAPI Machine and its Node are",
    REFERENCES_VALID: "whether the spec is valid, and the objects that it refers to can be read",
    NODE_TAINTED: "whether `nodeTaints` and the taints of `notice` and `requireAgent` are on the Node; only while some are wanted or recorded",
    CHILD_CLUSTER_REACHABLE: "whether the child cluster can be reached; only while a machine exists",
    AGENT_PROJECTED: "whether the node agent's ConfigMap and label are in the child cluster; only with `killIfCommands`",
    AGENT_READY: "whether a node agent on the host watches for the present `killIfCommands`; only while there is a Node",
    RECLAIM_HONOURED: "False while a reclaim request is on a Node whose machine has no emergency path",
    HOST_UNIQUE: "False while another ScheduledMachine of the namespace has the same host",
    SPEC_ACCEPTED: "whether the API server accepts the three objects of the machine in a strict dry run",
    HOST_RESET: "False after the removal of a host that could not be reached, until it joins again",
    PROGRESSING: "only during a wait: True for its first ten minutes, then False with the cause and a command",
    RETURNED_ON_TIME: "False while the host is still lent after `status.returnDeadline`",
    STATUS_STORED: "False while the API server drops fields of this status",
}

# Reasons of conditions
RECONCILE_SUCCEEDED: Final = "ReconcileSucceeded"
MACHINE_CREATION_FAILED: Final = "MachineCreationFailed"
MACHINE_MISSING: Final = "MachineMissing"
MACHINE_DELETED: Final = "MachineDeleted"
MACHINE_DELETION_FAILED: Final = "MachineDeletionFailed"
PROVISIONING: Final = "Provisioning"
PROVISIONING_TIMED_OUT: Final = "ProvisioningTimedOut"
SCHEDULE_ACTIVE: Final = "ScheduleActive"
SCHEDULE_INACTIVE: Final = "ScheduleInactive"
SCHEDULE_DISABLED: Final = "ScheduleDisabled"
AWAITING_SCHEDULE: Final = "AwaitingSchedule"
GRACE_PERIOD_ACTIVE: Final = "GracePeriodActive"
NODE_DRAINING: Final = "NodeDraining"
NODE_DRAINED: Final = "NodeDrained"
NODE_DRAIN_TIMED_OUT: Final = "NodeDrainTimedOut"
NODE_DRAIN_FAILED: Final = "NodeDrainFailed"
KILL_SWITCH_ACTIVATED: Final = "KillSwitchActivated"
EMERGENCY_RECLAIM: Final = "EmergencyReclaim"
EMERGENCY_RECLAIM_DISABLED_SCHEDULE: Final = "EmergencyReclaimDisabledSchedule"
RESOLVED: Final = "Resolved"
PROVIDER_CRD_NOT_INSTALLED: Final = "ProviderCRDNotInstalled"
PROVIDER_NOT_FOUND: Final = "ProviderNotFound"
STATUS_ACTIVE_MISSING: Final = "StatusActiveMissing"
PROVIDER_NOT_READY: Final = "ProviderNotReady"
PROVIDER_STALE: Final = "ProviderStale"
PROVIDER_UNREADABLE: Final = "ProviderUnreadable"
PROVIDER_UNSTEADY: Final = "ProviderUnsteady"
REFERENCES_INVALID: Final = "ReferencesInvalid"
PERMISSION_DENIED: Final = "PermissionDenied"
KUBECONFIG_MISSING: Final = "KubeconfigMissing"
KUBECONFIG_REJECTED: Final = "KubeconfigRejected"
CHILD_CLUSTER_UNREACHABLE: Final = "ChildClusterUnreachable"
WAITING_FOR_SLOT: Final = "WaitingForSlot"
WAITING_FOR_PREVIOUS: Final = "WaitingForPrevious"
NAME_CONFLICT: Final = "NameConflict"
PAUSED: Final = "Paused"
APPLIED: Final = "Applied"
NO_NODE_YET: Final = "NoNodeYet"
NODE_NOT_READY: Final = "NodeNotReady"
NODE_NOT_FOUND: Final = "NodeNotFound"
PATCH_FAILED: Final = "PatchFailed"
TAINT_OWNERSHIP_CONFLICT: Final = "TaintOwnershipConflict"
RECLAIM_NOT_ENABLED: Final = "ReclaimNotEnabled"
FINALIZER_CLEANUP_TIMED_OUT: Final = "FinalizerCleanupTimedOut"
CRD_OUTDATED: Final = "CRDOutdated"
HOST_SHARED: Final = "HostShared"
HOST_UNREACHABLE: Final = "HostUnreachable"
MACHINE_UNHEALTHY: Final = "MachineUnhealthy"
DRY_RUN_PASSED: Final = "DryRunPassed"
DRY_RUN_REFUSED: Final = "DryRunRefused"
DRY_RUN_UNANSWERED: Final = "DryRunUnanswered"
UNKNOWN_FIELDS: Final = "UnknownFields"
AGENT_WATCHING: Final = "AgentWatching"
AGENT_STARTING: Final = "AgentStarting"
AGENT_NOT_SEEN: Final = "AgentNotSeen"
AGENT_SILENT: Final = "AgentSilent"
AGENT_OUTDATED: Final = "AgentOutdated"
STALLED: Final = "Stalled"
LENT_TOO_LONG: Final = "LentTooLong"

# Reasons of Events alone
RAPID_RE_RECLAIM: Final = "RapidReReclaim"
RECLAIM_REQUEST_STALE: Final = "ReclaimRequestStale"
LEAVING_SOON: Final = "LeavingSoon"
OVERRIDE_IGNORED: Final = "OverrideIgnored"
NODE_RETURNED: Final = "NodeReturned"
DRAIN_BLOCKED: Final = "DrainBlocked"
ORPHAN_ADOPTED: Final = "OrphanAdopted"

# Reasons of a provider's Ready
WINDOW_OPEN: Final = "WindowOpen"
WINDOW_CLOSED: Final = "WindowClosed"
SESSION_OPEN: Final = "SessionOpen"
SESSION_CLOSED: Final = "SessionClosed"
SWITCHED_ON: Final = "SwitchedOn"
SWITCHED_OFF: Final = "SwitchedOff"
EXPIRED: Final = "Expired"
MEMBERS_ACTIVE: Final = "MembersActive"
MEMBERS_INACTIVE: Final = "MembersInactive"
MEMBER_UNRESOLVED: Final = "MemberUnresolved"
QUERY_TRUE: Final = "QueryTrue"
QUERY_FALSE: Final = "QueryFalse"
QUERY_EMPTY: Final = "QueryEmpty"
QUERY_FAILED: Final = "QueryFailed"
QUERY_UNUSABLE: Final = "QueryUnusable"
PROMETHEUS_NOT_CONFIGURED: Final = "PrometheusNotConfigured"
REFERENCE_CYCLE: Final = "ReferenceCycle"
REFERENCES_TOO_DEEP: Final = "ReferencesTooDeep"
WINDOW_OPENED: Final = "WindowOpened"
INVALID_SPEC: Final = "InvalidSpec"
CLOCK_UNTRUSTED: Final = "ClockUntrusted"

PROVIDER_REASONS: Final[Mapping[str, str]] = {
    WINDOW_OPEN: "a window, or an hour, of the schedule is open",
    WINDOW_CLOSED: "no window, or hour, is open; as an Event of any provider: its answer has become inactive",
    WINDOW_OPENED: "as an Event of any provider: its answer has become active",
    SESSION_OPEN: "a session of the market is open",
    SESSION_CLOSED: "no session of the market is open",
    SWITCHED_ON: "a person has set it to active",
    SWITCHED_OFF: "a person has set it to inactive",
    EXPIRED: "not Ready: it has no answer on purpose, after `until` with `then: Abstain`",
    MEMBERS_ACTIVE: "the members make it active",
    MEMBERS_INACTIVE: "the members make it inactive",
    MEMBER_UNRESOLVED: "not Ready: it needs the answer of a member that has none",
    REFERENCE_CYCLE: "not Ready: the references form a cycle; the message names it",
    REFERENCES_TOO_DEEP: "not Ready: composites are nested too deeply",
    QUERY_TRUE: "a sample of the query is not zero",
    QUERY_FALSE: "all samples are zero, or there is none",
    QUERY_EMPTY: "not Ready: there is no sample, and `onEmpty` is Hold",
    QUERY_FAILED: "not Ready: Prometheus did not answer, or returned an error; the message says which",
    QUERY_UNUSABLE: "not Ready: the result is neither true nor false: NaN, a wrong type, or incomplete",
    PROMETHEUS_NOT_CONFIGURED: "not Ready: the provider was started without `--prometheus-url`, or the schedule names another server or credentials",
    INVALID_SPEC: "not Ready: the spec is refused; the message has the field and the remedy",
    CLOCK_UNTRUSTED: "not Ready: the controller's clock is before the day on which it was built",
}

REASONS: Final[Mapping[str, str]] = {
    RECONCILE_SUCCEEDED: "the machine is Active, and its Node is Ready",
    MACHINE_READY: "the Node is Ready",
    PROVISIONING: "the machine is being created, or its Node has not joined yet",
    PROVISIONING_TIMED_OUT: "no Node after 15 minutes; the host is off or unreachable, or its Node has no provider id",
    MACHINE_CREATION_FAILED: "an object could not be created, or its provider reports a failure",
    MACHINE_MISSING: "the Machine was deleted, but not by 5-Spot; it is created again",
    MACHINE_DELETED: "the Machine is being deleted, or does not exist",
    MACHINE_DELETION_FAILED: "an object could not be deleted",
    SCHEDULE_ACTIVE: "the machine should exist",
    SCHEDULE_INACTIVE: "the provider is inactive, an override says off, or the Cluster is being deleted",
    SCHEDULE_DISABLED: "`spec.enabled` is false",
    AWAITING_SCHEDULE: "the provider has never had an answer that could be read",
    GRACE_PERIOD_ACTIVE: "a graceful removal has begun",
    NODE_DRAINING: "pods are being evicted",
    NODE_DRAINED: "the Node is empty",
    NODE_DRAIN_TIMED_OUT: "the drain timed out while pods or volumes were left",
    NODE_DRAIN_FAILED: "an eviction failed, and not because of a PodDisruptionBudget",
    KILL_SWITCH_ACTIVATED: "`spec.killSwitch` is true",
    EMERGENCY_RECLAIM: "the owner wants the host back: a reclaim is in progress",
    EMERGENCY_RECLAIM_DISABLED_SCHEDULE: "kept out of the cluster after a reclaim; the message has the command that releases the machine",
    RESOLVED: "the object could be read, and is valid",
    PROVIDER_CRD_NOT_INSTALLED: "the API server does not serve the provider's kind",
    PROVIDER_NOT_FOUND: "the provider object does not exist",
    STATUS_ACTIVE_MISSING: "`status.active` of the provider is neither true nor false",
    PROVIDER_NOT_READY: "the provider has the condition Ready with another status than True",
    PROVIDER_STALE: "the provider has not answered for the latest change of its spec, or its announced change is overdue",
    PROVIDER_UNREADABLE: "the provider could not be read",
    PROVIDER_UNSTEADY: "the provider changes its answer too often; the machine leaves, but does not join until the answer is steady",
    REFERENCES_INVALID: "the spec is invalid, or an object that it names is not served or could not be read",
    PERMISSION_DENIED: "a permission is missing; the message has the verb and the resource",
    KUBECONFIG_MISSING: "the Secret with the child cluster's kubeconfig, or its key, does not exist",
    KUBECONFIG_REJECTED: "the child cluster's kubeconfig is refused; the message names the field",
    CHILD_CLUSTER_UNREACHABLE: "the child cluster does not answer, or was deleted",
    WAITING_FOR_SLOT: "the limit `--max-provisioning` or `--max-draining` is reached",
    WAITING_FOR_PREVIOUS: "an object of the previous machine still exists",
    NAME_CONFLICT: "an object of this name exists already, and does not belong to the ScheduledMachine",
    PAUSED: "Cluster API is paused for this machine; the message names the paused object",
    APPLIED: "the taints, or the node agent's ConfigMap and label, are in place",
    NO_NODE_YET: "there is no Node yet, or none with a provider id",
    NODE_NOT_READY: "the Node is not Ready",
    NODE_NOT_FOUND: "the CAPI Machine names a Node that is not in the child cluster: was it deleted, or does the kubeconfig belong to another cluster?",
    PATCH_FAILED: "an object could not be changed",
    TAINT_OWNERSHIP_CONFLICT: "the Node has a taint of the same key and effect that 5-Spot did not set",
    RECLAIM_NOT_ENABLED: "a reclaim request on a machine with neither `killIfCommands` nor `reclaim`",
    FINALIZER_CLEANUP_TIMED_OUT: "a removal takes too long; the message names what it waits for",
    HOST_SHARED: "two ScheduledMachines have the same host, and take turns; the message names the other one",
    CRD_OUTDATED: "the installed CRD of ScheduledMachine is older than the controller; the message has the command",
    HOST_UNREACHABLE: "the host did not answer when its Machine was deleted, so it has probably missed its reset",
    MACHINE_UNHEALTHY: "a MachineHealthCheck asks for the remediation of the Machine; it is replaced",
    DRY_RUN_PASSED: "the API server would create the three objects",
    DRY_RUN_REFUSED: "the API server would refuse an object; the controller tries to create it all the same",
    DRY_RUN_UNANSWERED: "the dry run got no answer; it blocks nothing, and is repeated",
    UNKNOWN_FIELDS: "`bootstrapSpec.spec` or `infrastructureSpec.spec` has a field that its kind does not know",
    AGENT_WATCHING: "the node agent has scanned the host for the present list, and renews its heartbeat",
    AGENT_STARTING: "the controller waits for a heartbeat with the present list",
    AGENT_NOT_SEEN: "no heartbeat after four minutes: the node agent does not run, or is too old to send one",
    AGENT_SILENT: "the node agent has not renewed its heartbeat for three minutes",
    AGENT_OUTDATED: "after four minutes, the node agent still watches for another list",
    STALLED: "a wait has lasted for ten minutes; the message has the cause and a command",
    LENT_TOO_LONG: "the host should be back with its owner, and is not",
    RAPID_RE_RECLAIM: "reclaimed for the third time within ten minutes",
    RECLAIM_REQUEST_STALE: "a reclaim request from before this machine existed was cleared",
    LEAVING_SOON: "the time of `spec.notice` has begun: the Node takes no new pods",
    OVERRIDE_IGNORED: "the annotation `5spot.finos.org/override` has an invalid value",
    NODE_RETURNED: "a Node came back without its Machine; it is cordoned, drained and deleted",
    DRAIN_BLOCKED: "a PodDisruptionBudget blocks the drain",
    ORPHAN_ADOPTED: "a Machine of 5-Spot that was missing from status was adopted",
}
