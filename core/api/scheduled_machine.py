"""ScheduledMachine: one physical machine, when to lend it, and how it joins the cluster.

Manifests that were written for finos/5-spot v1beta1 must work unchanged, so fields and bounds have to stay compatible.
"""

from collections.abc import Mapping
from datetime import datetime
from enum import Enum
from typing import Any, Final

import attrs

from fivespot.core.api.allowed import GROUP_PATTERN, VERSION_PATTERN
from fivespot.core.api.common import (
    KEY_PREFIX_LENGTH,
    KIND_NAME,
    LABEL_VALUE,
    MOST_CONDITIONS,
    NO_TEXTS,
    OBJECT_NAME,
    QUALIFIED_KEY,
    QUALIFIED_KEYS,
    Condition,
    Metadata,
    ObjectReference,
)
from fivespot.core.api.duration import Duration
from fivespot.core.api.reserved import NO_RESERVED_KEYS, NOT_RESERVED_TAINT
from fivespot.core.api.schema import Bounds, Rule, prop, rules
from fivespot.core.names import (
    KUBECONFIG_SECRET_KEY,
    PROVIDER_GROUP,
    group_of,
)

_LABELS: Final = Bounds(
    max_properties=64,
    item=LABEL_VALUE,
    rules=(NO_RESERVED_KEYS, QUALIFIED_KEYS),
)
_ANNOTATIONS: Final = Bounds(
    max_properties=64,
    item=Bounds(max_length=8192),
    rules=(NO_RESERVED_KEYS, QUALIFIED_KEYS),
)
_CLUSTER_NAME: Final = Bounds(
    pattern="^[A-Za-z0-9][A-Za-z0-9._-]*$",
    min_length=1,
    max_length=63,
    remedy="write the name of the Cluster: at most 63 letters, digits, '.', '_' or '-', beginning with a letter or digit",
)


class DrainTimeout(Enum):
    """What happens when the drain bound passes and budgets still protect pods."""

    FORCE = "Force"
    HOLD = "Hold"


class TaintEffect(Enum):
    """Kubernetes' taint effects."""

    NO_SCHEDULE = "NoSchedule"
    PREFER_NO_SCHEDULE = "PreferNoSchedule"
    NO_EXECUTE = "NoExecute"


@attrs.frozen(kw_only=True)
class ScheduleReference:
    """A schedule, or another provider, in the same namespace."""

    api_version: str = prop(
        "Group and version of the provider.",
        bounds=Bounds(
            pattern=f"^{PROVIDER_GROUP.replace('.', '[.]')}/v[0-9][a-z0-9]{{0,62}}$",
            max_length=253,
            states="group and version",
            remedy=f"only providers of the group {PROVIDER_GROUP} are trusted; write {PROVIDER_GROUP}/v1alpha1",
            rules=(
                Rule(
                    cel=f"self.startsWith('{PROVIDER_GROUP}/')",
                    holds=lambda value: group_of(value) == PROVIDER_GROUP,
                    remedy=f"the group must be {PROVIDER_GROUP}",
                ),
            ),
        ),
    )
    kind: str = prop(
        "Kind of the provider.",
        bounds=attrs.evolve(KIND_NAME, remedy="write the kind in PascalCase, such as TimeBasedSpotSchedule"),
    )
    name: str = prop("Name of the provider.", bounds=OBJECT_NAME)

    @property
    def label(self) -> str:
        """Name for messages: `TimeBasedSpotSchedule/nights`."""
        return f"{self.kind}/{self.name}"


@attrs.frozen(kw_only=True)
class EmbeddedMetadata:
    """Labels and annotations of an object that we create."""

    labels: Mapping[str, str] = prop("Labels.", default=NO_TEXTS, bounds=_LABELS)
    annotations: Mapping[str, str] = prop("Annotations.", default=NO_TEXTS, bounds=_ANNOTATIONS)


_EMBEDDED_GROUP: Final = Bounds(
    pattern=f"^{GROUP_PATTERN}/{VERSION_PATTERN}$",
    max_length=253,
    remedy="write the group and version of a kind, such as infrastructure.cluster.x-k8s.io/v1beta1",
)
"""Accepts every group that could be allowed. The operator decides which ones are (`allowed.py`)."""


@attrs.frozen(kw_only=True)
class EmbeddedTemplate:
    """The bootstrap or infrastructure object of the machine. Its `spec` is copied unchanged."""

    api_version: str = prop("Group and version.", bounds=_EMBEDDED_GROUP)
    kind: str = prop(
        "Kind of the object.",
        bounds=attrs.evolve(
            KIND_NAME, remedy="write the kind in PascalCase, such as K0sWorkerConfig or RemoteMachine"
        ),
    )
    metadata: EmbeddedMetadata = prop(
        "Labels and annotations. Name and namespace are those of the ScheduledMachine.",
        default=EmbeddedMetadata(),
        bounds=Bounds(forbidden=("name", "namespace")),
    )
    spec: Mapping[str, Any] = prop("Copied unchanged into the created object.")


@attrs.frozen(kw_only=True)
class NodeTaint:
    """A taint of the Node. Key and effect identify it."""

    key: str = prop(
        "Key of the taint, such as example.com/role.",
        bounds=attrs.evolve(QUALIFIED_KEY, rules=(KEY_PREFIX_LENGTH, NOT_RESERVED_TAINT)),
    )
    value: str | None = prop("Value of the taint.", default=None, bounds=LABEL_VALUE)
    effect: TaintEffect = prop("NoSchedule, PreferNoSchedule or NoExecute.")


@attrs.frozen(kw_only=True)
class SecretKeyReference:
    """One key of a Secret in the same namespace."""

    name: str = prop("Name of the Secret.", bounds=OBJECT_NAME)
    key: str = prop(
        "Key in the data of the Secret.",
        default=KUBECONFIG_SECRET_KEY,
        server_default=KUBECONFIG_SECRET_KEY,
        bounds=Bounds(
            pattern="^[-._a-zA-Z0-9]+$",
            min_length=1,
            max_length=253,
            remedy="write the key of the Secret's data: at most 253 letters, digits, '-', '_' or '.'",
        ),
    )


@rules(
    Rule(
        cel="false",
        holds=lambda _: False,
        states="not supported ([migrating.md](migrating.md))",
        remedy="5-Spot does not deliver this file; remove `kata`, and write /etc/k0s/containerd.d/kata.toml with `files` in "
        "bootstrapSpec.spec of kind K0sWorkerConfig",
    )
)
@attrs.frozen(kw_only=True)
class KataFile:
    """A file for the host, in finos/5-spot.

    If the schema lacked the field, the API server would drop it silently. The schema has all parts, because the API server
    accepts an unchanged stored value only then.
    """

    kind: str | None = prop("ConfigMap or Secret.", default=None)
    name: str | None = prop("Its name.", default=None)
    namespace: str | None = prop("Its namespace.", default=None)
    key: str | None = prop("Its key.", default=None)
    restart_service: str | None = prop("A unit of systemd.", default=None)


class Rejoin(Enum):
    """The event that ends a hold."""

    NEXT_WINDOW = "NextWindow"


@rules(
    Rule(
        cel="!(has(self.rejoin) && has(self.rejoinAfter))",
        holds=lambda value: value.get("rejoin") is None or value.get("rejoinAfter") is None,
        states="not together with `rejoinAfter`",
        remedy="rejoin and rejoinAfter exclude each other; remove one of them",
        field="rejoin",
    )
)
@attrs.frozen(kw_only=True)
class ReclaimPolicy:
    """Allows reclaim requests of people, even without `killIfCommands`."""

    rejoin_after: Duration | None = prop(
        "How long a reclaimed machine stays out of its cluster. Each repeated reclaim doubles this time, up to 24h. "
        "Without this field and `rejoin`, it stays out until a user releases it.",
        default=None,
    )
    rejoin: Rejoin | None = prop(
        "NextWindow: a reclaimed machine joins again when its provider turns active after at least an hour of being inactive.",
        default=None,
    )
    owner_first: bool | None = prop(
        "true: while the host is lent, its own processes get processor time and disk before the pods. Needs killIfCommands.",
        default=None,
    )
    require_agent: bool | None = prop(
        "true: the Node takes no new pods while the condition AgentReady is not True. Needs killIfCommands. "
        "The kubelet has to register with the taint 5spot.finos.org/agent-not-ready:NoSchedule.",
        default=None,
    )


_IMMUTABLE: Final = (
    "delete the machine first, or wait until no machine exists: this field cannot change while one does"
)


def _unchanged_while_machine(field: str, defaults: Mapping[str, Any] | None = None) -> Rule:
    """Return the rule that `field` of spec may change only while status names no CAPI Machine.

    `defaults` are those that the server fills into the field.
    """

    def value_of(machine: Mapping[str, Any]) -> Any:
        value = (machine.get("spec") or {}).get(field)
        return {**defaults, **_given(value)} if defaults and value is not None else value

    return Rule(
        cel=(
            f"!(has(oldSelf.status) && has(oldSelf.status.machineRef)) || "
            f"(has(self.spec.{field}) == has(oldSelf.spec.{field}) && "
            f"(!has(self.spec.{field}) || self.spec.{field} == oldSelf.spec.{field}))"
        ),
        holds=lambda new, old: (
            (old.get("status") or {}).get("machineRef") is None or value_of(new) == value_of(old)
        ),
        remedy=f"spec.{field}: {_IMMUTABLE}",
        field=f"spec.{field}",
        states="cannot change while a Machine exists",
        transition=True,
    )


def _given(value: Mapping[str, Any]) -> dict[str, Any]:
    return {key: item for key, item in value.items() if item is not None}


def _needs_commands(field: str) -> Rule:
    """Return the rule that `field` of spec.reclaim may be true only for a machine that has a node agent."""
    return Rule(
        cel=(
            f"!(has(self.reclaim) && has(self.reclaim.{field}) && self.reclaim.{field}) || "
            "(has(self.killIfCommands) && size(self.killIfCommands) > 0)"
        ),
        holds=lambda spec: not (spec.get("reclaim") or {}).get(field) or bool(spec.get("killIfCommands")),
        states="needs `killIfCommands`",
        remedy=f"{field} needs the node agent; list the owner's programs in spec.killIfCommands, or remove {field}",
        field=f"reclaim.{field}",
    )


@rules(_needs_commands("ownerFirst"), _needs_commands("requireAgent"))
@attrs.frozen(kw_only=True)
class ScheduledMachineSpec:
    """The desired state of a machine."""

    schedule: ScheduleReference = prop(
        "The schedule, or other provider, that says when this machine may join its cluster."
    )
    enabled: bool = prop(
        "false takes the machine out of its cluster, whatever its schedule says.",
        default=True,
        server_default=True,
    )
    cluster_name: str = prop(
        "Name of the Cluster that the machine joins. It cannot change while a Machine exists.",
        bounds=_CLUSTER_NAME,
    )
    bootstrap_spec: EmbeddedTemplate = prop(
        "The bootstrap object to create, such as a K0sWorkerConfig. It turns the host into a Node."
    )
    infrastructure_spec: EmbeddedTemplate = prop(
        "The infrastructure object to create, such as a RemoteMachine. It describes the host."
    )
    machine_template: EmbeddedMetadata | None = prop(
        "Labels and annotations of the CAPI Machine.", default=None
    )
    version: str | None = prop(
        "Kubernetes version of the Node, copied to Machine.spec.version.",
        default=None,
        bounds=Bounds(min_length=1, max_length=256),
    )
    failure_domain: str | None = prop(
        "Copied to Machine.spec.failureDomain.", default=None, bounds=Bounds(min_length=1, max_length=256)
    )
    priority: int = prop(
        "If many machines wait to join or to be drained, those with a higher priority go first.",
        default=50,
        server_default=50,
        bounds=Bounds(minimum=0, maximum=255, remedy="write a whole number from 0 to 255"),
    )
    graceful_shutdown_timeout: Duration = prop(
        "Longest time of a graceful removal. After that, the Machine is deleted even if its Node could not be drained.",
        default=Duration.parse("5m"),
        server_default="5m",
    )
    node_drain_timeout: Duration = prop(
        "Longest time of the drain.", default=Duration.parse("5m"), server_default="5m"
    )
    on_drain_timeout: DrainTimeout = prop(
        "After nodeDrainTimeout, if pods are left: delete the machine anyway (Force), or wait (Hold).",
        default=DrainTimeout.FORCE,
        server_default="Force",
    )
    kill_switch: bool = prop(
        "true deletes the machine at once, without a drain, whatever else is set.",
        default=False,
        server_default=False,
    )
    kill_if_commands: tuple[str, ...] | None = prop(
        "Programs of the owner. When one of them starts, the machine leaves the cluster at once. "
        "An entry is a name, a path or a part of a command line. It may begin with `exact:`, `nocase:` or `except:`.",
        default=None,
        bounds=Bounds(
            max_items=100,
            remedy="write at most 100 commands",
            item=Bounds(
                min_length=1,
                max_length=256,
                pattern="[^\\t\\n\\v\\f\\r ]",
                remedy="write a command of 1 to 256 characters that is not blank",
            ),
        ),
    )
    reclaim: ReclaimPolicy | None = prop(
        "If set, `5spot reclaim` works for this machine, even without killIfCommands.", default=None
    )
    notice: Duration | None = prop(
        "This long before its announced end, the Node gets the taint 5spot.finos.org/leaving:NoSchedule. "
        "From its join, it has that end in the label 5spot.finos.org/leaves-at.",
        default=None,
    )
    node_taints: tuple[NodeTaint, ...] = prop(
        "Taints that the Node has while the machine is in the cluster.",
        default=(),
        bounds=Bounds(
            max_items=100,
            map_keys=("key", "effect"),
            remedy="each pair of key and effect may occur once, at most 100",
        ),
    )
    kubeconfig_secret_ref: SecretKeyReference | None = prop(
        "The Secret with the kubeconfig of the cluster that the machine joins. Default: key value of Secret <clusterName>-kubeconfig.",
        default=None,
    )
    kata: KataFile | None = prop("Refused: a field of finos/5-spot.", default=None)


@attrs.frozen(kw_only=True)
class NodeReference:
    """The Node of the machine, and the cluster in which it was found."""

    api_version: str = prop("v1.", default="v1")
    kind: str = prop("Node.", default="Node")
    name: str = prop("Name.", default="")
    uid: str | None = prop("Unique id.", default=None)
    cluster: str | None = prop("The Cluster in which it was found.", default=None)


@attrs.frozen(kw_only=True)
class LastNode:
    """The last Node of a machine, by which a Node without its Machine is recognised."""

    cluster: str = prop("The Cluster in which it was found.", default="")
    name: str = prop("Name.", default="")
    uid: str = prop("Unique id.", default="")
    system_uuid: str = prop("status.nodeInfo.systemUUID.", default="", wire="systemUUID")


@attrs.frozen(kw_only=True)
class Taint:
    """A taint on a Node."""

    key: str = prop("Key.", default="")
    value: str | None = prop("Value of the taint.", default=None)
    effect: str = prop("Effect.", default="")


@attrs.frozen(kw_only=True)
class SpotScheduleStatus:
    """The provider's last answer that could be read. It counts until the next one can be read."""

    resolved: bool = prop("Whether the provider could be read.", default=False)
    active: bool | None = prop("The last answer that could be read.", default=None)
    reason: str | None = prop("Resolved, or why the answer could not be read.", default=None)
    message: str | None = prop("An explanation for people.", default=None)
    held_from: str | None = prop("The provider (kind/name) that gave this answer.", default=None)
    last_transition_time: datetime | None = prop("When `active` last changed.", default=None)
    ignored_answer: bool | None = prop(
        "The present answer of a provider that changes it too often. Only true is ignored.", default=None
    )
    changed_at: tuple[datetime, ...] | None = prop(
        "When the answer last changed without an announcement or an edit. At most three instants.",
        default=None,
    )
    generation: int | None = prop(
        "The provider's `metadata.generation` when the answer changed.", default=None
    )


class Manner(Enum):
    """How a machine is removed. A removal can become more urgent, but not less."""

    GRACEFUL = "Graceful"
    NOW = "Now"


@attrs.frozen(kw_only=True)
class Shutdown:
    """A removal in progress. It has no deadlines while it waits for a slot, or is paused."""

    started_at: datetime | None = prop("When the time limits began to run.", default=None)
    cause: str | None = prop("The rule that decided on the removal, as in `decidedBy`.", default=None)
    manner: Manner = prop("Graceful or Now.", default=Manner.GRACEFUL)
    drain_deadline: datetime | None = prop("When the drain times out.", default=None)
    deadline: datetime | None = prop("When the removal times out.", default=None)
    drained_at: datetime | None = prop("When the Node was drained.", default=None)
    cordoned: bool = prop("Whether 5-Spot cordoned the Node.", default=False)
    remaining_pods: int | None = prop("Number of pods that must still leave.", default=None)
    blocked_by: tuple[str, ...] = prop(
        "Pods that a PodDisruptionBudget protects, with the budget.", default=()
    )


@attrs.frozen(kw_only=True)
class ReclaimedNode:
    """The Node that was reclaimed."""

    name: str = prop("Name.", default="")
    uid: str = prop("Unique id.", default="")


@attrs.frozen(kw_only=True)
class ReclaimRecord:
    """One reclaim that is over."""

    observed_at: datetime | None = prop("When the controller noticed the request.", default=None)
    held_at: datetime | None = prop("When the machine had left its cluster.", default=None)
    reason: str | None = prop("The reason in the request.", default=None)
    repeats: int | None = prop(
        "How often `rejoinAfter` is doubled for this reclaim, because it followed others.", default=None
    )


class ReclaimState(Enum):
    """The states of a reclaim."""

    IN_PROGRESS = "InProgress"
    HELD = "Held"


@attrs.frozen(kw_only=True)
class Reclaim:
    """An emergency reclaim, and the earlier ones."""

    state: ReclaimState | None = prop(
        "InProgress: the machine is leaving. Held: it is kept out of its cluster.", default=None
    )
    reason: str | None = prop("The reason in the request.", default=None)
    requested_at: str | None = prop("The time in the request, by the clock of the host.", default=None)
    observed_at: datetime | None = prop("When the controller noticed the request.", default=None)
    pods_deleted_at: datetime | None = prop("When the first pods were deleted.", default=None)
    running_pods: tuple[str, ...] | None = prop(
        "Pods that end only with the reset of the host: those of DaemonSets, static ones, and those that were terminating already.",
        default=None,
    )
    node: ReclaimedNode | None = prop("The Node.", default=None)
    history: tuple[ReclaimRecord, ...] = prop("The last ten reclaims.", default=())
    hold_until: datetime | None = prop("When the machine may join again without a release.", default=None)
    inactive_since: datetime | None = prop(
        "For `rejoin: NextWindow`: since when the provider is inactive.", default=None
    )
    window_opened_at: datetime | None = prop(
        "For `rejoin: NextWindow`: when the window opened that ends the hold.", default=None
    )
    stale_cleared_for: str | None = prop(
        "The uid of the CAPI Machine for which an outdated request was removed.", default=None
    )


@attrs.frozen(kw_only=True)
class Provisioning:
    """The creation of the machine, until its Node is Ready."""

    started_at: datetime | None = prop("When the CAPI Machine was created.", default=None)
    attempt: int | None = prop("How often a failed Machine was replaced.", default=None)
    replacing: str | None = prop("The uid of the failed Machine that is to be replaced.", default=None)
    not_before: datetime | None = prop("When it is replaced.", default=None)


@attrs.frozen(kw_only=True)
class LastJoin:
    """How long a host needed to join."""

    started_at: datetime | None = prop("When the CAPI Machine was created.", default=None)
    joined_at: datetime | None = prop("When its Node was Ready.", default=None)


@attrs.frozen(kw_only=True)
class SpecCheck:
    """The strict dry run of the three objects that the spec describes."""

    digest: str = prop("Identifies the parts of the spec that the objects are made of.", default="")
    lenient: bool | None = prop(
        "true if these parts are unchanged since a release without this check. Unknown fields then only cause a warning.",
        default=None,
    )
    reason: str | None = prop("The result, as in the condition SpecAccepted.", default=None)
    message: str | None = prop("What the API server has objected to.", default=None)
    checked_at: datetime | None = prop("When a dry run that did not pass was made.", default=None)


class Decider(Enum):
    """The values of `status.decidedBy`."""

    DELETED = "Deleted"
    KILL_SWITCH = "KillSwitch"
    RECLAIM = "Reclaim"
    DISABLED = "Disabled"
    CLUSTER_DELETING = "ClusterDeleting"
    OVERRIDE = "Override"
    PROVIDER = "Provider"
    HELD = "Held"
    NEVER_RESOLVED = "NeverResolved"


@attrs.frozen(kw_only=True)
class ScheduledMachineStatus:
    """The observed state, and what was decided. No field depends on the current time."""

    phase: str | None = prop(
        "Pending, Active, ShuttingDown, EmergencyRemove, Inactive, Disabled, Terminated or Error.",
        default=None,
    )
    ready: bool | None = prop("Whether the phase is Active and the Node is Ready.", default=None)
    in_schedule: bool | None = prop("Whether the schedule wants the machine now.", default=None)
    message: str | None = prop("An explanation for people.", default=None)
    observed_generation: int | None = prop(
        "The generation of the spec that this status describes.", default=None
    )
    decided_by: str | None = prop(
        "The rule that decides whether the machine is wanted, such as Provider, Override or KillSwitch.",
        default=None,
    )
    conditions: tuple[Condition, ...] = prop(
        "Conditions.", default=(), bounds=Bounds(map_keys=("type",), max_items=MOST_CONDITIONS)
    )
    machine_ref: ObjectReference | None = prop("The CAPI Machine.", default=None)
    bootstrap_ref: ObjectReference | None = prop("The bootstrap object.", default=None)
    infrastructure_ref: ObjectReference | None = prop("The infrastructure object.", default=None)
    node_ref: NodeReference | None = prop("The Node.", default=None)
    last_node: LastNode | None = prop(
        "The last Node of the machine. It shows whether a Node without a Machine is left over.", default=None
    )
    provider_id: str | None = prop("The Machine's provider id.", default=None, wire="providerID")
    applied_node_taints: tuple[Taint, ...] = prop("Taints that 5-Spot has set on the Node.", default=())
    last_scheduled_time: datetime | None = prop("When the CAPI Machine was last created.", default=None)
    last_join: LastJoin | None = prop("The last time that its host joined.", default=None)
    failed_joins: int | None = prop(
        "How often the machine was created since then without joining.", default=None
    )
    next_activation: datetime | None = prop(
        "When the provider becomes active next, as it announces.", default=None
    )
    next_cleanup: datetime | None = prop(
        "When the provider becomes inactive next, as it announces.", default=None
    )
    next_transition: datetime | None = prop(
        "When the machine will next be created or removed: at the end of an override, or when the provider changes its answer.",
        default=None,
    )
    return_deadline: datetime | None = prop(
        "From when a host that should be leaving is reported as lent too long.", default=None
    )
    spot_schedule: SpotScheduleStatus | None = prop("The provider's answer.", default=None)
    spec_check: SpecCheck | None = prop("The dry run of the spec.", default=None)
    shutdown: Shutdown | None = prop("A removal in progress.", default=None)
    reclaim: Reclaim | None = prop("An emergency reclaim.", default=None)
    provisioning: Provisioning | None = prop(
        "The creation of the machine, until its Node is Ready.", default=None
    )


@rules(
    Rule(
        cel="size(self.metadata.name) <= 63",
        holds=lambda value: len((value.get("metadata") or {}).get("name") or "") <= 63,  # noqa: PLR2004 - a label value
        states="at most 63 characters, because it becomes a label value",
        remedy="choose a name of at most 63 characters: it becomes a label value",
        field="metadata.name",
    ),
    _unchanged_while_machine("clusterName"),
    _unchanged_while_machine("kubeconfigSecretRef", {"key": KUBECONFIG_SECRET_KEY}),
)
@attrs.frozen(kw_only=True)
class ScheduledMachine:
    """A physical machine that joins a cluster while its schedule is active, and leaves it afterwards."""

    metadata: Metadata
    spec: ScheduledMachineSpec = prop("The desired state.")
    status: ScheduledMachineStatus = prop(
        "The observed state.", default=attrs.Factory(ScheduledMachineStatus)
    )
