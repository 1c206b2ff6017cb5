"""The context of one reconcile: which objects and which Node are the machine's, and whether it is wanted."""

from datetime import datetime
from typing import Final

import attrs

from fivespot.core.api.machine_status import Decider, ScheduledMachineStatus, SpecCheck, SpotScheduleStatus
from fivespot.core.decision.actions import AdoptOwner, Part, Role
from fivespot.core.decision.knowledge import CHILD_OUT_OF_REACH, Absent, Known, Present, Unknown, gone
from fivespot.core.decision.observation import (
    CapiMachineView,
    ClusterView,
    DependentView,
    MachineView,
    NodeView,
    Observation,
)
from fivespot.core.decision.phase import Goal, goal_of
from fivespot.core.decision.policy import Policy
from fivespot.core.decision.reclaim import request as reclaims
from fivespot.core.decision.want import target as targets
from fivespot.core.decision.want.verdict import Effective, Verdict

_NOTHING: Final = Absent(live=True)


@attrs.define(kw_only=True, eq=False)
class ReconcileContext:
    """An observation and what follows from it.

    Attributes:
        capi, bootstrap, infrastructure: our objects. An object of that name that is not ours is absent.
        node: the Node with our Machine's provider id.
        spot: the new `status.spotSchedule`.
        request: any reclaim request on the Node. `facts.requested` is set only if it starts a reclaim now.
        stale: the request, if it was meant for the previous Machine.
        foreign: the roles of objects that are not ours.
        cluster: the Cluster; None if it does not exist or could not be read.
        paused_by: what pauses this machine, for a message; None if nothing does.
        joined: `node`, or a Node that names this machine and has no provider id.
        spec_check, check_at: the new `status.specCheck`, and when the spec needs a dry run.
        adoptions: corrections of the owner references of our objects.
        lent_since: since when the Node of `spec.node` is lent; as in status if it cannot be read.
    """

    obs: Observation
    now: datetime
    policy: Policy
    machine: MachineView
    status: ScheduledMachineStatus
    verdict: Verdict
    spot: SpotScheduleStatus
    facts: targets.Facts
    target: targets.Target
    node: Known[NodeView]
    joined: NodeView | None
    request: reclaims.Request | None
    paused_by: str | None
    capi: Known[CapiMachineView] = _NOTHING
    bootstrap: Known[DependentView] = _NOTHING
    infrastructure: Known[DependentView] = _NOTHING
    stale: reclaims.Request | None = None
    foreign: tuple[Role, ...] = ()
    cluster: ClusterView | None = None
    spec_check: SpecCheck | None = None
    check_at: datetime | None = None
    adoptions: tuple[AdoptOwner, ...] = ()
    lent_since: datetime | None = None

    @property
    def schedule(self) -> Effective:
        """The provider's answer that counts: the present one, else the last one."""
        return self.facts.schedule

    @property
    def removal_time(self) -> datetime:
        """The time for a removal's deadlines: the wall clock without its changes since the removal began."""
        return self.now - self.obs.clock_set_by

    @property
    def parts(self) -> tuple[tuple[Part, "Known[CapiMachineView] | Known[DependentView]"], ...]:
        """The objects that can exist for a machine, in the order of their deletion."""
        return (
            (Part.MACHINE, self.capi),
            (Part.INFRASTRUCTURE, self.infrastructure),
            (Part.BOOTSTRAP, self.bootstrap),
        )

    @property
    def unknown(self) -> Unknown | None:
        """The first of `parts` that could not be read; None if all could."""
        return next((part for _, part in self.parts if isinstance(part, Unknown)), None)

    @property
    def nothing_exists(self) -> bool:
        """Whether none of `parts` exists, according to caches that may lag."""
        return (
            isinstance(self.capi, Absent)
            and isinstance(self.infrastructure, Absent)
            and isinstance(self.bootstrap, Absent)
        )

    @property
    def running(self) -> CapiMachineView | None:
        """Our Machine, if it was read and is not being deleted."""
        capi = self.capi
        return capi.value if isinstance(capi, Present) and not capi.value.metadata.deleting else None

    @property
    def keeps_host(self) -> bool:
        """Whether the cluster has the host, and has taken no last step to give it back."""
        return self.running is not None or self.lent_since is not None

    @property
    def may_keep_host(self) -> bool:
        """The same, or unknown."""
        return self.keeps_host or isinstance(self.capi, Unknown)

    @property
    def name_is_free(self) -> bool:
        """Whether a read for this decision found no Machine of this name.

        A deletion that the watch reported proves only that our Machine is gone. The cache never has a user's
        Machine of the same name, and its Node names the machine just as ours did.
        """
        confirmed = self.obs.machine_confirmed or self.obs.last_node_confirmed
        return confirmed and gone(self.capi) and Role.MACHINE not in self.foreign

    @property
    def goal(self) -> Goal:
        """Why the machine is wanted or not."""
        intent = self.machine.intent
        return goal_of(
            wanted=self.target.up,
            killed=intent.kill_switch,
            reclaiming=self.facts.requested is not None or reclaims.in_progress(self.status.reclaim),
            disabled=not intent.enabled or self.target.decider is Decider.RECLAIM,
        )

    @property
    def may_join(self) -> bool:
        """Whether no switch keeps the machine out. Only then does it matter what would prevent a join."""
        intent = self.machine.intent
        return intent.enabled and not intent.kill_switch and not self.machine.metadata.deleting

    @property
    def no_access(self) -> Unknown | None:
        """Why the child cluster is out of reach; None if it is not."""
        node = self.obs.node
        return node if isinstance(node, Unknown) and node.reason in CHILD_OUT_OF_REACH else None

    @property
    def mark(self) -> str:
        """The value of our cordon mark on a Node."""
        return self.machine.metadata.key


def decided_by_override(status: ScheduledMachineStatus) -> bool:
    """Whether an override decided when status was last written."""
    return status.decided_by == Decider.OVERRIDE.value
