"""Other infrastructure objects with our host, such as the RemoteMachine of a permanent worker (ADR/0042).

Such a host is in use. No Machine is created for it. k0smotron resets a host at each deletion, also after an
installation that has failed. So a RemoteMachine of ours that exists already loses its address first.
"""

import attrs

from fivespot.core.decision.actions import ForgetHost
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.ownership import has_capi_owner, reference
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.observation import DependentView, owned_by
from fivespot.core.decision.plan import Plan, required
from fivespot.core.names import HOST_IN_USE, K0SMOTRON_KIND, MACHINE_KIND, MACHINE_LABEL


def host_user(context: CapiContext) -> DependentView | None:
    """Return another infrastructure object that uses the host of our spec, or is about to; else None."""
    # A ScheduledMachine's object without a Machine does not count: two such would block each other.
    for other in _other_objects_with_host(context, context.machine.host):
        if other.done or has_capi_owner(other) or MACHINE_LABEL not in other.metadata.labels:
            return other
    return None


def kind_of_user(user: DependentView) -> str:
    """Return the kind to name in a message: ScheduledMachine if one owns the object, else its own."""
    # A ScheduledMachine has the name of its objects.
    return MACHINE_KIND if owned_by(user.metadata, user.metadata) is not None else user.kind


def displaced_by(context: CapiContext) -> str:
    """Return the name of another object that has installed the host of our RemoteMachine; else empty.

    We must not reset that host: it would stop the other object's kubelet.
    """
    ours = value_of(context.infrastructure)
    if ours is None or ours.kind != K0SMOTRON_KIND or ours.done:
        return ""
    if user := ours.metadata.annotations.get(HOST_IN_USE):
        return user
    if context.joined is not None:
        return ""  # our installation has started a kubelet, which only the reset stops
    return next(
        (other.metadata.name for other in _other_objects_with_host(context, ours.host) if other.done), ""
    )


def with_host_spared(context: CapiContext, plan: Plan) -> Plan:
    """Extend a plan, so that none of its actions resets a host that another object has installed.

    k0smotron uninstalls the kubelet at each deletion of a RemoteMachine. So the plan first removes the
    address from ours.
    """
    ours = value_of(context.infrastructure)
    installed_by = displaced_by(context)
    if ours is None or not installed_by or not ours.host:
        return plan
    if context.paused_by is not None and not plan.groups:
        return plan
    forget = ForgetHost(
        target=reference(ours), resource_version=ours.metadata.resource_version, user=installed_by
    )
    return attrs.evolve(plan, groups=(required(forget), *plan.groups))


def _other_objects_with_host(context: CapiContext, host: str) -> list[DependentView]:
    """Return the infrastructure objects with this host, except the machine's own."""
    name = context.machine.metadata.name
    users = value_of(context.obs.host_users) or ()
    return [view for view in users if host and view.host == host and view.metadata.name != name]
