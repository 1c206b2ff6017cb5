"""The context of a machine that is lent through Cluster API: which of its objects exist."""

from datetime import datetime
from typing import ClassVar

import attrs

from fivespot.core.api.machine_status import SpecCheck
from fivespot.core.decision.actions import Part, Role
from fivespot.core.decision.context import ReconcileContext
from fivespot.core.decision.knowledge import Absent, Known, Present, Unknown, gone, value_of
from fivespot.core.decision.lending import is_lent
from fivespot.core.decision.observation import CapiMachineView, ClusterView, DependentView
from fivespot.core.protocol.request import Request


@attrs.define(kw_only=True, eq=False)
class CapiContext(ReconcileContext):
    """The context of a reconcile for a machine that is lent through Cluster API.

    For a wanted machine, `node` is the Node with our Machine's provider id. `joined_node` may also be a Node
    that has no provider id yet, and names this machine in a label or an annotation.

    Attributes:
        capi, bootstrap, infrastructure: our objects. An object of that name that is not ours is absent.
        stale_reclaim_request: the reclaim request on the Node, if it was meant for the previous Machine.
        foreign_roles: the roles of objects that are not ours.
        cluster: the Cluster; None if it does not exist or could not be read.
        spec_check, check_at: the new `status.specCheck`, and when the spec needs a dry run.
    """

    resets_host_after_loan: ClassVar[bool] = True

    capi: Known[CapiMachineView]
    bootstrap: Known[DependentView]
    infrastructure: Known[DependentView]
    stale_reclaim_request: Request | None
    foreign_roles: tuple[Role, ...]
    cluster: ClusterView | None
    spec_check: SpecCheck | None
    check_at: datetime | None

    @property
    def parts(self) -> tuple[tuple[Part, Known[CapiMachineView] | Known[DependentView]], ...]:
        """The objects that can exist for a machine, in the order of their deletion."""
        return (
            (Part.MACHINE, self.capi),
            (Part.INFRASTRUCTURE, self.infrastructure),
            (Part.BOOTSTRAP, self.bootstrap),
        )

    @property
    def first_unreadable_part(self) -> Unknown | None:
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
    def running_capi_machine(self) -> CapiMachineView | None:
        """Our Machine, if it was read and is not being deleted."""
        capi = self.capi
        return capi.value if isinstance(capi, Present) and not capi.value.metadata.deleting else None

    @property
    def machine_is_proven_gone(self) -> bool:
        """Whether a live read in this reconcile has found no CAPI Machine of this name: ours or a user's.

        The cache cannot prove that, because it holds only our Machines. A user's Machine of the same name has
        a Node that looks like our orphaned one, and that we must not touch.
        """
        was_read_live = self.obs.machine_confirmed or self.obs.last_node_confirmed
        belongs_to_user = Role.MACHINE in self.foreign_roles
        return was_read_live and gone(self.capi) and not belongs_to_user

    @property
    def loan_goes_on(self) -> bool:
        """Whether our Machine exists, and is not being deleted."""
        return self.running_capi_machine is not None

    @property
    def may_keep_host(self) -> bool:
        """Whether `loan_goes_on` is true, or may be true because the Machine could not be read."""
        return self.loan_goes_on or isinstance(self.capi, Unknown)

    @property
    def has_host(self) -> bool:
        """Whether our Machine or its infrastructure object exists. If that is unknown, status decides."""
        lent_in_status = is_lent(self.status)
        return any(
            isinstance(part, Present) or (lent_in_status and isinstance(part, Unknown))
            for part in (self.capi, self.infrastructure)
        )

    @property
    def loan_began_at(self) -> datetime | None:
        """When our Machine was created."""
        return self.capi.value.metadata.created_at if isinstance(self.capi, Present) else None

    @property
    def is_loan_in_status(self) -> bool:
        """Whether `status.machineRef` is set, and our Machine has no other uid than that reference."""
        capi = value_of(self.capi)
        recorded = self.status.machine_ref
        return recorded is not None and (capi is None or capi.metadata.uid == recorded.uid)

    @property
    def may_record_node(self) -> bool:
        """Whether `status.nodeRef` may name the Node: not while the Node has a stale request."""
        return self.stale_reclaim_request is None
