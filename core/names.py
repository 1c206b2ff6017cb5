"""Strings that 5-Spot writes or reads in a cluster: groups, labels, annotations, finalizer, field managers.

Changing a value here breaks installed fleets.
"""

from typing import Final

MACHINE_GROUP: Final = "5spot.finos.org"
MACHINE_VERSION: Final = "v1beta1"
MACHINE_API_VERSION: Final = f"{MACHINE_GROUP}/{MACHINE_VERSION}"
OLD_API_VERSION: Final = f"{MACHINE_GROUP}/v1alpha1"
"""The API version of finos/5-spot, which `5spot migrate` converts."""
MACHINE_KIND: Final = "ScheduledMachine"

PROVIDER_GROUP: Final = "spotschedules.5spot.finos.org"
PROVIDER_VERSION: Final = "v1alpha1"

CAPI_GROUP: Final = "cluster.x-k8s.io"
CAPI_MACHINE_KIND: Final = "Machine"
V1BETA2: Final = "v1beta2"

BOOTSTRAP_GROUPS: Final = ("bootstrap.cluster.x-k8s.io", "k0smotron.io")
"""Groups of embedded bootstrap kinds that are allowed by default."""
INFRASTRUCTURE_GROUPS: Final = ("infrastructure.cluster.x-k8s.io", "k0smotron.io")
"""Groups of embedded infrastructure kinds that are allowed by default."""

# Labels and selectors
MACHINE_LABEL: Final = f"{MACHINE_GROUP}/scheduled-machine"
"""Label on bootstrap, infrastructure and CAPI Machine objects. It tells ours from those of others."""
CLUSTER_LABEL: Final = f"{CAPI_GROUP}/cluster-name"
AGENT_CONFIG_PREFIX: Final = "reclaim-agent-"
"""The name of the agent's ConfigMap is this prefix and the name of the Node."""
OWNER_FIRST_KEY: Final = "ownerFirst"
"""A key of the agent's ConfigMap. It is not in `reclaim.toml`, where an agent refuses unknown keys."""
AGENT_CONFIG_KEY: Final = "reclaim.toml"

# On a Node. `protocol/keys.py` says what each key means, who writes it, and what removes it.
AGENT_LABEL: Final = f"{MACHINE_GROUP}/reclaim-agent"
"""The label that selects a Node for the agent. The agent's ConfigMap has it, too."""
AGENT_LABEL_VALUE: Final = "enabled"
AGENT_HEARTBEAT: Final = f"{MACHINE_GROUP}/agent-heartbeat"
AGENT_CONFIG_ANNOTATION: Final = f"{MACHINE_GROUP}/agent-config"
AGENT_TAINT: Final = f"{MACHINE_GROUP}/agent-not-ready"
MEMORY_TAINT: Final = f"{MACHINE_GROUP}/memory-short"
LENT_LABEL_AND_TAINT: Final = f"node.{MACHINE_GROUP}/lent"
"""The label of a lent Node. Its prefix differs, because `nodeTaints` refuses keys with our usual one."""
LENT_VALUE: Final = "true"
HOURS_LEFT_LABEL: Final = f"{MACHINE_GROUP}/hours-left"
HOURS_BY_STAYS_LABEL: Final = {f"{MACHINE_GROUP}/stays-{hours}h": hours for hours in (1, 2, 4, 8, 12, 24, 48)}
"""The labels by which a pod asks for hours, each with the least `hours-left` at which a Node has it."""
LEAVES_AT: Final = f"{MACHINE_GROUP}/leaves-at"
LEAVING_TAINT: Final = f"{MACHINE_GROUP}/leaving"
RECLAIM_REQUESTED: Final = f"{MACHINE_GROUP}/reclaim-requested"
RECLAIM_REASON: Final = f"{MACHINE_GROUP}/reclaim-reason"
RECLAIM_REQUESTED_AT: Final = f"{MACHINE_GROUP}/reclaim-requested-at"
APPLIED_TAINTS: Final = f"{MACHINE_GROUP}/applied-taints"
CORDONED_BY: Final = f"{MACHINE_GROUP}/cordoned-by"
CONSENT_LABEL: Final = "node-restriction.kubernetes.io/5spot-namespace"
"""The label that names the namespace which may lend a Node. NodeRestriction forbids a kubelet to set it."""
CLOSED_TAINT: Final = f"{MACHINE_GROUP}/closed"
CLAIMED_BY_ANNOTATION: Final = f"{MACHINE_GROUP}/claimed-by"
LENT_SINCE: Final = f"{MACHINE_GROUP}/lent-since"
AWAY_FOR_ANNOTATION: Final = f"{MACHINE_GROUP}/away-for"
ON_LOAD_ANNOTATION: Final = f"{MACHINE_GROUP}/on-load"
WANTED_UNTIL_ANNOTATION: Final = f"{MACHINE_GROUP}/wanted-until"
KEPT_UNTIL_ANNOTATION: Final = f"{MACHINE_GROUP}/kept-until"
HAS_PODS_ANNOTATION: Final = f"{MACHINE_GROUP}/has-pods"
AWAKE_UNTIL_LABEL: Final = f"{MACHINE_GROUP}/awake-until"
WAKE_AT_ANNOTATION: Final = f"{MACHINE_GROUP}/wake-at"
RECHECK_AT_ANNOTATION: Final = f"{MACHINE_GROUP}/recheck-at"

# On a pod
GIVE_UP_LABEL: Final = f"{MACHINE_GROUP}/give-up-when-unreachable"
"""With the value `true`, a Job's pod asks to be given up when its toleration of `unreachable` has ended."""
GIVEN_UP_REASON: Final = "GivenUpBy5Spot"
"""`status.reason` of a pod whose phase Failed comes from the controller, and not from its kubelet."""

# Annotations on a schedule that was generated from a calendar
CALENDAR_ANNOTATION: Final = f"{MACHINE_GROUP}/calendar"
CALENDAR_SOURCE: Final = f"{MACHINE_GROUP}/calendar-source"
CALENDAR_DAYS: Final = f"{MACHINE_GROUP}/calendar-days"
"""First and last day, `2026-01-01/2027-12-31`."""
CALENDAR_DURING: Final = f"{MACHINE_GROUP}/calendar-during"
"""`closed` or `open` during the calendar's events; absent if the schedule is open in sessions."""
CALENDAR_LOCATION: Final = f"{MACHINE_GROUP}/calendar-location"
"""The room whose events count; absent if all events do."""
CALENDAR_MARGINS: Final = f"{MACHINE_GROUP}/calendar-margins"
"""Minutes before and after each session or event, `90m/120m`; absent if there are none."""

FROM_SHEET_LABEL: Final = f"{MACHINE_GROUP}/from-sheet"
"""Label on a schedule that `5spot init` has made from the columns of a sheet."""

# Annotations on a ScheduledMachine
ONLY_ANNOTATION: Final = f"{MACHINE_GROUP}/only"
"""The `--only` of the run of `5spot init` that prints the machine, as JSON: the values by heading."""
REPLACED_VALUES: Final = f"{MACHINE_GROUP}/replaced-values"
"""The values of a server-side apply that our commands have replaced."""
RECLAIM_RELEASE: Final = f"{MACHINE_GROUP}/reclaim-release"
RECLAIM_HOLD: Final = f"{MACHINE_GROUP}/reclaim-hold"
"""A copy of the hold after a reclaim. Unlike status, it survives a restore and `clusterctl move`.

A plain Node has one, too, for the next machine that lends it.
"""
OVERRIDE: Final = f"{MACHINE_GROUP}/override"

# Label on the two schedules of an override in stored format 1
OVERRIDE_OF: Final = f"{MACHINE_GROUP}/override-of"

# Cluster API's annotations
CAPI_PAUSED_ANNOTATION: Final = f"{CAPI_GROUP}/paused"
SKIP_REMEDIATION: Final = f"{CAPI_GROUP}/skip-remediation"
EXCLUDE_NODE_DRAINING: Final = "machine.cluster.x-k8s.io/exclude-node-draining"
EXCLUDE_VOLUME_DETACH: Final = "machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach"
UNPAUSED_ANNOTATION: Final = f"{MACHINE_GROUP}/unpaused"
CREATED_FROM_ANNOTATION: Final = f"{MACHINE_GROUP}/created-from"
"""On the CAPI Machine, bootstrap and infrastructure object: digests of the spec's parts at its creation."""
HOST_IN_USE: Final = f"{MACHINE_GROUP}/host-in-use"
"""On a RemoteMachine whose address we have removed: the name of the RemoteMachine that uses its host."""
TEMPLATE_KEYS: Final = f"{MACHINE_GROUP}/template-keys"
"""On the CAPI Machine: the keys of labels and annotations that come from `machineTemplate`."""
NODE_MACHINE_ANNOTATION: Final = f"{CAPI_GROUP}/machine"
"""On a Node: the CAPI Machine that the Node belongs to, according to Cluster API."""
NODE_CLUSTER_NAMESPACE: Final = f"{CAPI_GROUP}/cluster-namespace"
K0SMOTRON_MACHINE: Final = "k0smotron.io/machine-name"
"""Label on a Node: the CAPI Machine for which k0smotron started the kubelet. New Nodes already have it."""
K0SMOTRON_FINALIZER: Final = "remotemachine.k0smotron.io/finalizer"
K0SMOTRON_KIND: Final = "RemoteMachine"
K0SMOTRON_POOLED_GROUP: Final = "infrastructure.cluster.x-k8s.io"
K0SMOTRON_POOLED_KIND: Final = "PooledRemoteMachine"

CAPI_DRAIN_LABEL: Final = f"{CAPI_GROUP}/drain"
"""Label on a pod: a drain leaves it on the Node (`skip`), or waits for its end (`wait-completed`)."""

# Kubernetes' own
MIRROR_POD: Final = "kubernetes.io/config.mirror"
EXCLUDE_DISRUPTION: Final = "node.kubernetes.io/exclude-disruption"
"""Label on a Node: it does not count when Kubernetes takes many silent Nodes for an outage of the network."""

FINALIZER: Final = f"{MACHINE_GROUP}/scheduledmachine"
MEMORY_PRESSURE: Final = "node.kubernetes.io/memory-pressure"
UNREACHABLE_TAINT: Final = "node.kubernetes.io/unreachable"
NOT_READY_TAINT: Final = "node.kubernetes.io/not-ready"
OUT_OF_SERVICE: Final = "node.kubernetes.io/out-of-service"
"""The taint by which a person declares a host to be off. Kubernetes never removes it."""
ORPHAN_FINALIZER: Final = "orphan"
"""Kubernetes' finalizer after `--cascade=orphan`. It stays until no dependent names the object as owner."""
FOREGROUND_FINALIZER: Final = "foregroundDeletion"
"""Kubernetes' finalizer after `--cascade=foreground`. It stays until no dependent blocks the deletion."""
FIELD_MANAGER: Final = "5spot-controller"
TAINT_FIELD_MANAGER: Final = "5spot-controller-node-taints"
AGENT_FIELD_MANAGER: Final = "5spot-controller-reclaim-agent"
NODE_AGENT: Final = "5spot-reclaim-agent"
"""The field manager and the User-Agent of the node agent."""
AGENT_PROGRAM: Final = "/usr/local/bin/5spot-agent"
"""Where `5spot-agent install` puts the agent."""
PROVIDER_FIELD_MANAGER: Final = "5spot-provider"
OVERRIDE_FIELD_MANAGER: Final = "5spot-override"
RECLAIM_FIELD_MANAGER: Final = "5spot-reclaim"
KILL_SWITCH_FIELD_MANAGER: Final = "5spot-kill-switch"
KUBECTL_FIELD_MANAGER: Final = "--field-manager=5spot"
"""For the kubectl commands in messages: Flux removes what kubectl writes under its own name (ADR/0026)."""

SYSTEM_NAMESPACE: Final = "5spot-system"
POOL_CONFIG_MAP: Final = "5spot-pool"
"""The pool for borrowers, in `SYSTEM_NAMESPACE` of each cluster to which hosts are lent."""
CONTROLLER_ACCOUNT: Final = "5spot-controller"
"""The controller's ServiceAccount (deploy/controller)."""
CONTROLLER_TOKEN: Final = f"{CONTROLLER_ACCOUNT}-token"
"""The Secret with its token, for a controller that runs as a systemd service."""
LEADER_LEASE: Final = "5spot-leader"
PROVIDER_LEASE: Final = "5spot-provider"
"""The Lease of a process that runs all providers. A process with fewer appends `-NAME` for each of them."""
LAST_APPLIED: Final = "kubectl.kubernetes.io/last-applied-configuration"
"""The annotation in which `kubectl apply` keeps the manifest."""
KUBECONFIG_SECRET_SUFFIX: Final = "-kubeconfig"
KUBECONFIG_SECRET_KEY: Final = "value"


def group_of(api_version: str) -> str:
    """Return the API group of `group/version`; empty for the core group (`v1`)."""
    return api_version.rpartition("/")[0]
