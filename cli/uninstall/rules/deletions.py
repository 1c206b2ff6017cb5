"""Which hosts of Cluster API go back to their owners, and which Machines stay.

A host goes back unless the user asks to keep its Machine: with `--keep-machines`, or by an earlier deletion
with `--cascade=orphan`. Neither keeps a host that is reclaimed or under the kill switch, as in the
controller's `is_orphaning_machine`. `--keep-machines` names no host, so it does not cancel a drain either.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import Any

import attrs

from fivespot.core.decision.cluster_api.ownership import is_deleted_as_orphan, is_ours
from fivespot.core.decision.knowledge import Known, Present, Unknown, value_of
from fivespot.core.decision.lending import must_leave_now, owner_waits
from fivespot.core.decision.observation import CapiMachineView, MachineView, NodeView, owner_reference_to
from fivespot.core.decision.reading import read_machine
from fivespot.core.decision.reading.fields import mapping_field
from fivespot.core.errors import Denial, InvalidSpec


@attrs.frozen(kw_only=True)
class Deletion:
    """How `uninstall` deletes one ScheduledMachine.

    Attributes:
        machine: the stored object.
        capi: its Machine; None if it has none, or if the Machines could not be listed.
        has_machine: whether a Machine exists. If they could not be listed, status decides.
        orphans: whether its objects of Cluster API stay.
        refusal: why the command must not delete any machine, and what to do; empty if it may.
        denial: the missing permission, if that is the cause of the refusal.
    """

    machine: Mapping[str, Any]
    view: MachineView
    capi: CapiMachineView | None = None
    has_machine: bool = False
    orphans: bool = False
    refusal: str = ""
    denial: Denial | None = None

    @property
    def keeps_host(self) -> bool:
        """Whether a Machine stays in its cluster."""
        return self.has_machine and self.orphans

    @property
    def returns_host(self) -> bool:
        """Whether a Machine is deleted, which resets its host."""
        return self.has_machine and not self.orphans

    @property
    def needs_controller(self) -> bool:
        """Whether our finalizer has to stay until the controller has drained a Node."""
        return self.returns_host or bool(self.view.intent.node_name)

    @property
    def node_name(self) -> str:
        """The name of the host's Node; empty if it has not joined."""
        return self.view.host_node_name or (self.capi.node_name if self.capi is not None else "")


def view_of(machine: Mapping[str, Any]) -> MachineView:
    """Read a stored machine. As for each deleted machine, an invalid `status.reclaim` counts as absent."""
    try:
        return read_machine(machine)
    except InvalidSpec:
        return read_machine({**machine, "status": {**mapping_field(machine, "status"), "reclaim": None}})


def deletion_of(machine: Mapping[str, Any], found: Known[CapiMachineView], *, keep: bool) -> Deletion:
    """Return the deletion that the stored machine calls for. `found` is the Machine with its name.

    `keep` is the option `--keep-machines`. See also `unless_due_back`.
    """
    view = view_of(machine)
    if view.intent.node_name:
        return Deletion(machine=machine, view=view)
    capi = found.value if isinstance(found, Present) and _belongs_to(found.value, view) else None
    has_machine = view.status.machine_ref is not None if isinstance(found, Unknown) else capi is not None
    if view.metadata.deleting:
        # A second deletion would override the policy of the first, so repeat that policy.
        is_wanted = is_deleted_as_orphan(view, capi)
    else:
        is_wanted = keep and view.status.shutdown is None
    is_urgent = must_leave_now(view.status, asked=owner_waits(view, node=None))
    is_machine_deleted = capi is not None and capi.metadata.deleting
    orphans = is_wanted and not is_urgent and not is_machine_deleted
    return Deletion(machine=machine, view=view, capi=capi, has_machine=has_machine, orphans=orphans)


def _belongs_to(capi: CapiMachineView, view: MachineView) -> bool:
    is_owned = owner_reference_to(capi.metadata, view.metadata) is not None
    return is_owned or is_ours(capi.metadata, view.metadata, view.status.machine_ref)


def killed_hosts(deletions: Iterable[Deletion]) -> set[tuple[str, str]]:
    """Return namespace and host of each kill switch. It applies to all machines that name this host there."""
    views = (each.view for each in deletions)
    return {(view.metadata.namespace, view.host) for view in views if view.host and view.intent.kill_switch}


def unless_due_back(
    deletion: Deletion, node: NodeView | None, killed: Collection[tuple[str, str]]
) -> Deletion:
    """Return the deletion without orphaning if the host is due back, although its status does not say so.

    Until a controller has seen it, a request is only on the `node`, and the kill switch of another machine
    only in `killed`, the result of `killed_hosts`.
    """
    view = deletion.view
    is_due_back = owner_waits(view, node) or (view.metadata.namespace, view.host) in killed
    return attrs.evolve(deletion, orphans=False) if is_due_back else deletion


def is_left_running(found: Known[CapiMachineView], deletion: Deletion) -> bool:
    """Whether the Machine of a host that had to go back has outlived its ScheduledMachine.

    That happens if the ScheduledMachine did not own it: no controller had adopted it.
    """
    capi = value_of(found)
    if capi is None or deletion.capi is None or capi.metadata.uid != deletion.capi.metadata.uid:
        return False
    is_garbage = owner_reference_to(capi.metadata, deletion.view.metadata) is not None
    return not capi.metadata.deleting and not is_garbage
