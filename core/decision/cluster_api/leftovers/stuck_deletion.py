"""Wait for the deletion of a machine's objects, and unblock one that k0smotron can never finish.

k0smotron sets its finalizer on a RemoteMachine at once. It removes it only if a Machine owns the object, that
Machine has bootstrap data, and the SSH Secret exists. So after a mistake in the spec, the object would stay
forever, and keep the corrected one out.
"""

from datetime import timedelta
from typing import Final

import attrs

from fivespot.core.decision import messages as shared
from fivespot.core.decision.actions import Part, UnblockDeletion
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.host_users import forget_host
from fivespot.core.decision.cluster_api.known_host import is_known_host
from fivespot.core.decision.cluster_api.ownership import has_capi_owner, reference
from fivespot.core.decision.cluster_api.pool_reservation import may_have_pooled_host
from fivespot.core.decision.cluster_api.provider_errors import with_provider_error
from fivespot.core.decision.knowledge import gone, value_of
from fivespot.core.decision.observation import DependentView, HostAccess
from fivespot.core.decision.plan import Plan, best_effort, read_live_first
from fivespot.core.decision.reading import read_access
from fivespot.core.names import K0SMOTRON_FINALIZER, group_of
from fivespot.core.times.instant import add_clamped

_K0SMOTRON_HEAD_START: Final = timedelta(seconds=5)
"""How long k0smotron may act first. After that, its cache has the deletion, and it begins no provisioning."""
_POOL_INTERVAL: Final = timedelta(seconds=30)
"""No watch reports a change of a host's entry in k0smotron's pool, so it is polled."""


def await_deletion(context: CapiContext, plan: Plan) -> Plan:
    """Extend a plan that waits for a deletion: say what delays it, and end the delay if that is safe."""
    if context.paused_by is not None:
        return attrs.evolve(plan, message=f"{plan.message}; {shared.paused(context.paused_by)}")
    plan = attrs.evolve(
        plan, message=with_provider_error(context, plan.message), remedy_if_stalled=_finalizer_advice(context)
    )
    remote_machine = value_of(context.infrastructure)
    if (
        remote_machine is None
        or remote_machine.access is None
        or remote_machine.metadata.deleting_since is None
    ):
        return plan
    # Give k0smotron time to finish by itself before `_unblock` patches the RemoteMachine. That patch can
    # replace the SSH key with the spec's key, which may be wrong. So wait longer if the old key has worked.
    key_has_worked = remote_machine.done and not remote_machine.failure
    timeout = context.policy.stalled_after if key_has_worked else _K0SMOTRON_HEAD_START
    unblock_at = add_clamped(remote_machine.metadata.deleting_since, timeout)
    if context.now < unblock_at:
        return attrs.evolve(plan, requeue_times=(*plan.requeue_times, unblock_at))
    access = remote_machine.access
    if may_have_pooled_host(context, remote_machine):
        access = attrs.evolve(access, pooled=True)
    return _unblock(context, plan, remote_machine, access)


def _unblock(context: CapiContext, plan: Plan, remote_machine: DependentView, access: HostAccess) -> Plan:
    """Extend a plan by the patch that lets the deletion of a RemoteMachine finish, if a safe one exists.

    If k0smotron never ran anything on the host, the patch removes its finalizer. Otherwise it sets a
    corrected SSH Secret, so that k0smotron can clean up.
    """
    if access.pooled:
        if context.obs.pooled_host is None:  # not read yet
            return read_live_first(Part.POOLED_HOST)
        plan = attrs.evolve(
            plan, requeue_times=(*plan.requeue_times, add_clamped(context.now, _POOL_INTERVAL))
        )
    action = UnblockDeletion(
        target=reference(remote_machine), resource_version=remote_machine.metadata.resource_version
    )
    if _never_provisioned(context, remote_machine, access):
        # A stale cache may hide bootstrap data, so decide again after a live read.
        if not context.obs.machine_confirmed:
            return read_live_first(Part.MACHINE, Part.BOOTSTRAP)
        other_finalizers = tuple(
            name for name in remote_machine.metadata.finalizers if name != K0SMOTRON_FINALIZER
        )
        action = attrs.evolve(action, finalizers=other_finalizers)
    elif (key := _wanted_ssh_secret(context, access)) and key != access.ssh_key:
        if not remote_machine.done and not is_known_host(context, remote_machine.host):
            # With a key that works, k0smotron would reset a host that it has never installed.
            return attrs.evolve(plan, groups=(*plan.groups, best_effort(forget_host(remote_machine))))
        action = attrs.evolve(action, ssh_key=key)
    else:
        return plan
    return attrs.evolve(plan, groups=(*plan.groups, best_effort(action)))


def _never_provisioned(context: CapiContext, remote_machine: DependentView, access: HostAccess) -> bool:
    """Whether it is certain that k0smotron ran nothing on the host: it had no address or no bootstrap data.

    A missing provider id proves nothing, because k0smotron sets it only after the last command.
    """
    is_provisioned = remote_machine.done
    has_unread_object = context.first_unreadable_part is not None
    may_serve_foreign_machine = context.foreign_roles and has_capi_owner(remote_machine)
    if is_provisioned or has_unread_object or may_serve_foreign_machine:
        return False
    return _never_had_address(context, access) or _never_had_bootstrap_data(context, remote_machine)


def _never_had_address(context: CapiContext, access: HostAccess) -> bool:
    """Whether it is certain that k0smotron had no host to connect to for a RemoteMachine.

    If the host comes from a pool, k0smotron writes its address only after the last command, but reserves the
    host before the first. So the pool must also have no reservation for the RemoteMachine.
    """
    return not access.addressed and (not access.pooled or gone(context.obs.pooled_host))


def _never_had_bootstrap_data(context: CapiContext, remote_machine: DependentView) -> bool:
    """Whether it is certain that k0smotron never got the commands to run on the host, the bootstrap data.

    The CAPI Machine shows that best. If it is gone, the bootstrap object does. If both are gone, it is
    certain only if there never was a Machine.
    """
    if (capi_machine := value_of(context.capi)) is not None:
        return not capi_machine.bootstrapped
    may_have_tried = bool(remote_machine.failure)  # a failure can come from commands on the host
    if (bootstrap := value_of(context.bootstrap)) is not None:
        # An earlier Machine does not count here: if it was deleted before Cluster API saw it, it got no data.
        return not bootstrap.done and not may_have_tried
    # The garbage collector removes the owner reference to a deleted Machine, so look for other traces, too.
    had_machine = has_capi_owner(remote_machine) or context.status.machine_ref is not None or may_have_tried
    return not had_machine


def _wanted_ssh_secret(context: CapiContext, access: HostAccess) -> str:
    """Return the name of the SSH Secret that the host's pool or the machine's spec has now; empty for none.

    Also return empty if the pool or the spec now has another address than the RemoteMachine (`access`). The
    RemoteMachine's address may be a mistake, and with a working key k0smotron would reset an unrelated host.
    """
    spec = context.machine.spec
    wanted = value_of(context.obs.pooled_host)
    if not access.pooled and spec is not None:
        wanted = read_access(spec.infrastructure_spec.spec)
    return wanted.ssh_key if wanted is not None and wanted.address == access.address else ""


def _finalizer_advice(context: CapiContext) -> str:
    for view in (value_of(context.infrastructure), value_of(context.bootstrap), value_of(context.capi)):
        if view is not None and view.metadata.deleting and view.metadata.finalizers:
            meta = view.metadata
            kind = reference(view).kind
            resource = f"{kind.lower()}.{group_of(view.api_version)}"
            ssh_secret = view.access.ssh_key if isinstance(view, DependentView) and view.access else ""
            command = shared.remove_finalizers(resource, meta.namespace, meta.name)
            return messages.held_by_finalizers(f"{kind} {meta.name}", meta.finalizers, ssh_secret, command)
    return shared.RUN_DOCTOR
