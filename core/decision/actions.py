"""The actions on a cluster, as values, and the `Decision` that contains them.

Every action is idempotent. If it depends on what was read, it carries a uid or resourceVersion. So it does no harm if it is
performed late, twice, or after a change.
"""

from collections.abc import Mapping
from datetime import datetime
from enum import Enum
from typing import Any, Final, TypeAlias

import attrs

from fivespot.core.api.common import ObjectReference
from fivespot.core.api.scheduled_machine import ReclaimedNode, ScheduledMachineStatus, Taint
from fivespot.core.decision.observation import FoundTaint
from fivespot.core.names import RECLAIM_REASON, RECLAIM_REQUESTED, RECLAIM_REQUESTED_AT


class Role(Enum):
    """The three objects that are created for a machine, in the order of creation."""

    BOOTSTRAP = "bootstrap"
    INFRASTRUCTURE = "infrastructure"
    MACHINE = "machine"


class Part(Enum):
    """Parts of an observation for which a decision may ask for a live read."""

    CLUSTER = "cluster"
    MACHINE = "capi_machine"
    BOOTSTRAP = "bootstrap"
    INFRASTRUCTURE = "infrastructure"
    NODE = "node"
    LAST_NODE = "last_node"
    PODS = "pods"
    VOLUMES = "volumes"
    SPEC_CHECK = "spec_check"
    POOLED_HOST = "pooled_host"


@attrs.frozen(kw_only=True)
class AddFinalizer:
    """Add our finalizer to the ScheduledMachine."""

    resource_version: str


@attrs.frozen(kw_only=True)
class RemoveFinalizer:
    """Remove our finalizer, so that Kubernetes can delete the ScheduledMachine."""

    resource_version: str


@attrs.frozen(kw_only=True)
class CopyHold:
    """Set the annotation of the ScheduledMachine that has a copy of its hold; None removes it."""

    resource_version: str
    text: str | None


@attrs.frozen(kw_only=True)
class UnblockDeletion:
    """Let the deletion of the infrastructure object finish: set its finalizers, or the Secret with its SSH key."""

    target: ObjectReference
    resource_version: str
    finalizers: tuple[str, ...] | None = None
    ssh_key: str | None = None


@attrs.frozen(kw_only=True)
class AdoptOwner:
    """Make the ScheduledMachine the owner of an object without one, or correct the owner's uid after a restore."""

    role: Role
    target: ObjectReference
    resource_version: str


@attrs.frozen(kw_only=True)
class Create:
    """Create one of the three objects by POST. If the name is taken: success if that object is ours, else a conflict.

    With `strict`, the API server refuses unknown fields instead of dropping them.
    """

    role: Role
    manifest: Mapping[str, Any] = attrs.field(eq=False)
    name: str
    strict: bool = False


@attrs.frozen(kw_only=True)
class Delete:
    """Delete one of the three objects, if it still has that uid."""

    role: Role
    target: ObjectReference


@attrs.frozen(kw_only=True)
class AnnotateMachine:
    """Set annotations on the CAPI Machine; None removes one."""

    target: ObjectReference
    annotations: Mapping[str, str | None] = attrs.field(hash=False)


@attrs.frozen(kw_only=True)
class LabelMachine:
    """Set labels and annotations of `machineTemplate` on the existing CAPI Machine; None removes one."""

    target: ObjectReference
    labels: Mapping[str, str | None] = attrs.field(hash=False)
    annotations: Mapping[str, str | None] = attrs.field(hash=False)


@attrs.frozen(kw_only=True)
class Cordon:
    """Make the Node unschedulable, with a mark that shows that the cordon is ours."""

    node: str
    resource_version: str
    mark: str


@attrs.frozen(kw_only=True)
class Uncordon:
    """Make the Node schedulable, and remove our mark."""

    node: str
    resource_version: str


@attrs.frozen(kw_only=True)
class SetTaints:
    """Replace the Node's taints and the record of those that we applied, in one patch."""

    node: str
    resource_version: str
    taints: tuple[FoundTaint, ...]
    applied: tuple[Taint, ...]


@attrs.frozen(kw_only=True)
class SetLeavesAt:
    """Set the label that says when the Node leaves its cluster; None removes it."""

    node: str
    uid: str
    value: str | None


@attrs.frozen(kw_only=True)
class WriteAgentConfig:
    """Create or change the ConfigMap of a Node's agent."""

    node: str
    node_uid: str
    text: str
    owner_first: bool = False


@attrs.frozen(kw_only=True)
class DeleteAgentConfig:
    """Delete the ConfigMap of a Node's agent, if it still has that uid."""

    node: str
    uid: str


@attrs.frozen(kw_only=True)
class LabelNode:
    """Set the label that selects a Node for the agent, or remove it."""

    node: str
    uid: str
    agent: bool = True


@attrs.frozen(kw_only=True)
class EvictPod:
    """Evict a pod through the Eviction API, which honours PodDisruptionBudgets. `grace_seconds` None keeps the pod's own."""

    namespace: str
    name: str
    uid: str
    grace_seconds: int | None = None


@attrs.frozen(kw_only=True)
class DeletePod:
    """Delete a pod with the shortest grace period that its kubelet understands, because the owner needs the host now."""

    namespace: str
    name: str
    uid: str
    grace_seconds: int = 0


@attrs.frozen(kw_only=True)
class DeleteNode:
    """Delete the Node object, if it still has that uid."""

    node: str
    uid: str


@attrs.frozen(kw_only=True)
class ClearReclaimRequest:
    """Remove the three reclaim annotations from the Node, unless they carry another request by now.

    `requested_at` is the value of the request's time annotation; None if it had none.
    """

    node: ReclaimedNode
    requested_at: str | None = None


NO_REQUEST: Final[Mapping[str, None]] = dict.fromkeys(
    (RECLAIM_REQUESTED, RECLAIM_REASON, RECLAIM_REQUESTED_AT)
)
"""The change of annotations that removes a reclaim request from a Node."""

ManagementAction: TypeAlias = (
    AddFinalizer
    | RemoveFinalizer
    | CopyHold
    | UnblockDeletion
    | AdoptOwner
    | Create
    | Delete
    | AnnotateMachine
    | LabelMachine
)
"""Actions in the management cluster. All others are in the child cluster."""
Action: TypeAlias = (
    ManagementAction
    | Cordon
    | Uncordon
    | SetTaints
    | SetLeavesAt
    | WriteAgentConfig
    | DeleteAgentConfig
    | LabelNode
    | EvictPod
    | DeletePod
    | DeleteNode
    | ClearReclaimRequest
)


UPKEEP: Final = (
    AddFinalizer, AdoptOwner, AnnotateMachine, LabelMachine, Cordon, Uncordon, SetTaints, SetLeavesAt,
    WriteAgentConfig, DeleteAgentConfig, LabelNode, CopyHold,
)  # fmt: skip
"""Actions whose effect is recorded on the object itself, so that status need not be stored first."""


@attrs.frozen(kw_only=True)
class Group:
    """Actions that may run in parallel. A required group must succeed before the next starts."""

    actions: tuple[Action, ...]
    required: bool = True


class Severity(Enum):
    """The two types of Kubernetes Events."""

    NORMAL = "Normal"
    WARNING = "Warning"


@attrs.frozen(kw_only=True)
class Event:
    """A Kubernetes Event for the ScheduledMachine."""

    severity: Severity
    reason: str
    message: str


@attrs.frozen(kw_only=True)
class Decision:
    """The result of `decide`.

    Attributes:
        status: the complete new status. It is not written if it equals the stored one.
        intent: whether the status must be stored before the actions start: a controller that takes over after a crash needs it, or it
            has a warning that users must not miss. Otherwise the status only reports: it may be written after the actions, or not at
            all if a later one replaces it.
        groups: the actions, in order.
        events: the Events to emit after the status was written.
        wake_at: when to requeue the machine, because time alone could change the decision; None for never.
        confirm: parts to read live before `decide` is called again. If there are any, the decision has no actions.
        late_at: from when the host is lent too long, if nothing changes; None for never.
        check_spec: whether to make a dry run of the spec when no other work waits, and to decide again with its result.
    """

    status: ScheduledMachineStatus
    intent: bool = True
    groups: tuple[Group, ...] = ()
    events: tuple[Event, ...] = ()
    wake_at: datetime | None = None
    confirm: tuple[Part, ...] = ()
    late_at: datetime | None = None
    check_spec: bool = False

    @property
    def only_annotates(self) -> bool:
        """Whether the actions only annotate the Machine. Deprecated: `intent` alone orders the status and the actions."""
        return all(isinstance(action, AnnotateMachine) for group in self.groups for action in group.actions)
