"""Which CAPI Machine, bootstrap and infrastructure object belong to a machine."""

from fivespot.core.api.common import Metadata, ObjectReference, OwnerReference
from fivespot.core.decision.actions import AdoptOwner, Role
from fivespot.core.decision.knowledge import Known, Present, value_of
from fivespot.core.decision.observation import (
    CapiMachineView,
    DependentView,
    MachineView,
    Observation,
    owner_reference_to,
)
from fivespot.core.names import CAPI_MACHINE_KIND, CLUSTER_LABEL, MACHINE_LABEL, ORPHAN_FINALIZER


def reference(view: CapiMachineView | DependentView) -> ObjectReference:
    """Return a reference to an object, with its uid."""
    kind = CAPI_MACHINE_KIND if isinstance(view, CapiMachineView) else view.kind
    return ObjectReference(
        api_version=view.api_version, kind=kind, name=view.metadata.name, uid=view.metadata.uid or None
    )


def is_ours(meta: Metadata, machine: Metadata, recorded: ObjectReference | None) -> bool:
    """Whether an object belongs to this machine: it has our label, and our owner reference or no controller.

    If the object is the one that status has `recorded`, either the label or the owner reference is enough.
    """
    labelled = meta.labels.get(MACHINE_LABEL) == machine.name
    # `owner_reference_to` ignores the uid, because a ScheduledMachine that is restored from a backup has a
    # new one.
    owned = owner_reference_to(meta, machine) is not None
    if recorded is not None and recorded.uid and recorded.uid == meta.uid:
        return labelled or owned
    # After a deletion with `--cascade=orphan`, our objects have the label, but no controller.
    return labelled and (owned or has_no_controller(meta))


def has_no_controller(meta: Metadata) -> bool:
    """Whether no controller owns an object, so that we may adopt it."""
    return not any(owner.controller for owner in meta.owners)


def is_deleted_as_orphan(machine: MachineView, capi: CapiMachineView | None) -> bool:
    """Whether the ScheduledMachine was deleted with `--cascade=orphan`. `capi` is its Machine, if known.

    Kubernetes then adds the finalizer `orphan`, removes the owner references from the dependents, and removes
    that finalizer again. A foreground deletion removes our reference, too, if the Machine has another owner.
    So if no finalizer was seen, a missing reference counts only without another owner (ADR/0037).
    """
    if not machine.metadata.deleting:
        return False
    if ORPHAN_FINALIZER in machine.metadata.finalizers:
        return True
    if capi is None or owner_reference_to(capi.metadata, machine.metadata) is not None:
        return False
    if machine.collector_finalizer:
        return machine.collector_finalizer == ORPHAN_FINALIZER
    return all(map(_is_cluster, capi.metadata.owners))


def _is_cluster(owner: OwnerReference) -> bool:
    """Cluster API makes the Cluster the owner of an orphan. `adoptions` removes that reference again."""
    return owner.kind == "Cluster"


def has_capi_owner(view: DependentView) -> bool:
    """Whether a CAPI Machine owns a bootstrap or infrastructure object, or did until it was deleted."""
    return any(owner.kind == CAPI_MACHINE_KIND for owner in view.metadata.owners)


def is_in_other_cluster(capi: CapiMachineView, machine: MachineView) -> bool:
    """Whether the Machine is in another Cluster than `spec.clusterName`.

    This happens after an edit of that field, which only an older CRD allows.
    """
    cluster = machine.intent.cluster_name
    return capi.metadata.labels.get(CLUSTER_LABEL, cluster) != cluster


def foreign_roles(obs: Observation) -> tuple[Role, ...]:
    """Return the roles of the objects that have our name, but do not belong to this ScheduledMachine."""
    machine = obs.machine
    status = obs.machine.status
    capi = value_of(obs.capi_machine)
    foreign = [Role.MACHINE] if capi is not None and not _is_our_machine(capi, machine) else []
    bootstrap, infrastructure = (capi.bootstrap, capi.infrastructure) if capi else (None, None)
    for role, known, ref_in_status, ref_in_machine in (
        (Role.BOOTSTRAP, obs.bootstrap, status.bootstrap_ref, bootstrap),
        (Role.INFRASTRUCTURE, obs.infrastructure, status.infrastructure_ref, infrastructure),
    ):
        if (view := value_of(known)) is None:
            continue
        kind_and_name = (view.kind, view.metadata.name)
        if ref_in_machine is not None and (ref_in_machine.kind, ref_in_machine.name) == kind_and_name:
            # The object belongs to the Machine. If a user has taken over the Machine, we must not delete its
            # infrastructure object, because that would stop the host.
            ours = Role.MACHINE not in foreign
        else:
            ours = is_ours(view.metadata, machine.metadata, ref_in_status)
        if not ours:
            foreign.append(role)
    return tuple(foreign)


def _is_our_machine(capi: CapiMachineView, machine: MachineView) -> bool:
    if is_in_other_cluster(capi, machine) and owner_reference_to(capi.metadata, machine.metadata) is None:
        return False  # if we adopted it, we could not drain its Node
    return is_ours(capi.metadata, machine.metadata, machine.status.machine_ref)


def adoptions(
    machine: Metadata,
    capi: Known[CapiMachineView],
    host: Known[DependentView],
    bootstrap: Known[DependentView],
    *,
    undo: bool = False,
) -> tuple[AdoptOwner, ...]:
    """Return the actions that correct the owner references of our objects, or with `undo` remove them.

    After a restore from a backup, the ScheduledMachine has a new uid, and the garbage collector would delete
    objects that refer to the old uid. `undo` is for a deletion with `--cascade=orphan`, which the objects
    must survive. `host` is the infrastructure object.
    """
    actions = []
    for role, known in ((Role.MACHINE, capi), (Role.INFRASTRUCTURE, host), (Role.BOOTSTRAP, bootstrap)):
        if not isinstance(known, Present):
            continue
        meta = known.value.metadata
        needs_patch = owner_reference_to(meta, machine) is not None if undo else _needs_owner(meta, machine)
        if needs_patch:
            target = reference(known.value)
            version = meta.resource_version
            actions.append(AdoptOwner(role=role, target=target, resource_version=version, undo=undo))
    return tuple(actions)


def _needs_owner(metadata: Metadata, machine: Metadata) -> bool:
    owner = owner_reference_to(metadata, machine)
    if owner is None:
        # If the ScheduledMachine is being deleted, `--cascade=orphan` has removed the reference. Adding it
        # again would make Kubernetes delete the object.
        return has_no_controller(metadata) and not machine.deleting
    has_old_uid = owner.uid != machine.uid and bool(machine.uid)
    # With the Cluster as its second owner, a foreground deletion would look like `--cascade=orphan`.
    is_shared_with_cluster = owner.controller and any(map(_is_cluster, metadata.owners))
    return has_old_uid or (is_shared_with_cluster and not machine.deleting)
