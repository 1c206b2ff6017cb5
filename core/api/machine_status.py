"""The status of a ScheduledMachine: what the controller has observed and decided."""

from datetime import datetime

import attrs

from fivespot.core.api.common import MOST_CONDITIONS, Condition, ObjectReference, condition
from fivespot.core.api.machine_record import MachineRecord
from fivespot.core.api.reasons import READY
from fivespot.core.api.schema import Bounds, prop
from fivespot.core.public.values import TextEnum, short_repr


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
class HostSize:
    """What pods can request of a host: `status.allocatable` of its Node."""

    millicores: int = prop("Its cores, in thousandths.", default=0)
    memory_bytes: int = prop("Its memory.", default=0)
    gpus: int = prop("Its GPUs.", default=0)


@attrs.frozen(kw_only=True)
class Taint:
    """A taint on a Node."""

    key: str = prop("Key.", default="")
    value: str | None = prop("Value of the taint.", default=None)
    effect: str = prop("Effect.", default="")


@attrs.frozen(kw_only=True)
class SpotScheduleStatus:
    """The schedule's last answer that could be read. It counts until the next one can be read."""

    resolved: bool = prop("Whether the schedule could be read.", default=False)
    active: bool | None = prop("The last answer that could be read.", default=None)
    reason: str | None = prop("Resolved, or why the answer could not be read.", default=None)
    message: str | None = prop("An explanation for people.", default=None)
    held_from: str | None = prop("The schedule (kind/name) that gave this answer.", default=None)
    last_transition_time: datetime | None = prop("When `active` last changed.", default=None)
    ignored_answer: bool | None = prop(
        "The present answer of a schedule that changes it too often. Only true is ignored.", default=None
    )
    changed_at: tuple[datetime, ...] | None = prop(
        "When the answer last changed without an announcement or an edit. At most three instants.",
        default=None,
    )
    generation: int | None = prop(
        "The schedule's `metadata.generation` when the answer changed.", default=None
    )


class Manner(TextEnum):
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
        "Pods that a PodDisruptionBudget or a webhook protects, with the budget or the webhook's text.",
        default=(),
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


class ReclaimState(TextEnum):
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
    received_at: datetime | None = prop(
        "When the API server stored the request; only if the controller noticed it seconds later.",
        default=None,
    )
    pods_deleted_at: datetime | None = prop("When the first pods were deleted.", default=None)
    running_pods: tuple[str, ...] | None = prop(
        "Pods that the reclaim does not end: those of DaemonSets, static ones, and those that were "
        "terminating already. With Cluster API, the reset of the host ends them.",
        default=None,
    )
    node: ReclaimedNode | None = prop("The Node.", default=None)
    history: tuple[ReclaimRecord, ...] = prop("The last ten reclaims; fewer with --no-history.", default=())
    hold_until: datetime | None = prop("When the machine may join again without a release.", default=None)
    inactive_since: datetime | None = prop(
        "For `rejoin: NextWindow`: since when the schedule is inactive.", default=None
    )
    window_opened_at: datetime | None = prop(
        "For `rejoin: NextWindow`: when the window opened that ends the hold.", default=None
    )
    owner_done_at: datetime | None = prop(
        "For `awayFor` and `5spot-agent request --until`: when the owner no longer needed the host.",
        default=None,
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
        "true if these parts are unchanged since a release without this check. "
        "Unknown fields then only cause a warning.",
        default=None,
    )
    reason: str | None = prop("The result, as in the condition SpecAccepted.", default=None)
    message: str | None = prop("What the API server has objected to.", default=None)
    checked_at: datetime | None = prop("When a dry run that did not pass was made.", default=None)


class Decider(TextEnum):
    """The values of `status.decidedBy`."""

    DELETED = "Deleted"
    KILL_SWITCH = "KillSwitch"
    RECLAIM = "Reclaim"
    NO_CONSENT = "NoConsent"
    DISABLED = "Disabled"
    CLUSTER_DELETING = "ClusterDeleting"
    OVERRIDE = "Override"
    PROVIDER = "Provider"
    HELD = "Held"
    NEVER_RESOLVED = "NeverResolved"
    OWNER = "Owner"


@attrs.frozen(kw_only=True)
class UnreadyTaint:
    """A NoExecute taint that Kubernetes has set on a Node that is not Ready."""

    key: str = prop("Key.", default="")
    added_at: datetime | None = prop("When Kubernetes added it.", default=None)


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
    lent_since: datetime | None = prop(
        "For `spec.node`: since when the Node is lent. Absent once it is closed and drained.", default=None
    )
    last_node: LastNode | None = prop(
        "The last Node of the machine. It shows whether a Node without a Machine is left over, and whether a "
        "plain Node that registers again is the same computer.",
        default=None,
    )
    last_host: str | None = prop(
        "Address and port of the host that Cluster API has last installed for this machine. "
        "After a failed installation, no other host is reset.",
        default=None,
    )
    provider_id: str | None = prop("The Machine's provider id.", default=None, wire="providerID")
    applied_node_taints: tuple[Taint, ...] = prop("Taints that 5-Spot has set on the Node.", default=())
    unready_taints: tuple[UnreadyTaint, ...] | None = prop(
        "While a Node with pods is not Ready: its NoExecute taints `not-ready` and `unreachable` so far. "
        "They tell when Kubernetes will delete the pods.",
        default=None,
    )
    last_scheduled_time: datetime | None = prop(
        "When the CAPI Machine was last created, or the Node of `spec.node` was last lent.", default=None
    )
    last_join: LastJoin | None = prop("The last time that its host joined.", default=None)
    failed_joins: int | None = prop(
        "How often the machine was created since then without joining.", default=None
    )
    next_activation: datetime | None = prop(
        "When the schedule becomes active next, as it announces.", default=None
    )
    next_cleanup: datetime | None = prop(
        "When the schedule becomes inactive next, as it announces.", default=None
    )
    next_transition: datetime | None = prop(
        "When the machine will next be created or removed: at the end of an override, "
        "or when the schedule changes its answer. With `keptUntil`, "
        "it is empty unless the schedule is known to be active after that.",
        default=None,
    )
    kept_until: datetime | None = prop(
        "The end of the owner's `5spot-agent request --until`. It is also set during a hold.",
        default=None,
    )
    connection_kept: bool | None = prop(
        "Only while ChildClusterReachable is not True: whether the controller still has a connection "
        "by which it gives the host back.",
        default=None,
    )
    return_deadline: datetime | None = prop(
        "From when a host that should be leaving is reported as lent too long.", default=None
    )
    spot_schedule: SpotScheduleStatus | None = prop("The schedule's answer.", default=None)
    spec_check: SpecCheck | None = prop("The dry run of the spec.", default=None)
    shutdown: Shutdown | None = prop("A removal in progress.", default=None)
    reclaim: Reclaim | None = prop("An emergency reclaim.", default=None)
    provisioning: Provisioning | None = prop(
        "The creation of the machine, until its Node is Ready.", default=None
    )
    record: MachineRecord | None = prop(
        "The last windows and months, for `5spot history`. It changes together with another field, "
        "and once after an outage or an upgrade.",
        default=None,
    )
    last_size: HostSize | None = prop(
        "The host's size in its last loan, for `5spot history` and `5spot pool`. It changes together with "
        "another field, and if a lent Node reports other cores or GPUs.",
        default=None,
    )

    __repr__ = short_repr()


def reason_of(status: ScheduledMachineStatus, of_type: str = READY) -> str:
    """Return the reason of a condition, by default of Ready; empty without that condition."""
    found = condition(status.conditions, of_type)
    return found.reason if found is not None else ""
