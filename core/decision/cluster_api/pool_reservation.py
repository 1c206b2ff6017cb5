"""A reclaimed host does not return to k0smotron's pool, where the next machine would take it.

k0smotron frees a host only at the deletion of a RemoteMachine that has `pool`. Without that field, the host
stays reserved for this machine, which has the hold. Its next loan takes the host again, and then frees it.
"""

import attrs

from fivespot.core.api import reasons
from fivespot.core.decision.actions import Event, Part, RemoveFinalizer, actions_in
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.knowledge import value_of
from fivespot.core.decision.observation import DependentView
from fivespot.core.decision.plan import Plan, read_live_first
from fivespot.core.decision.reclaim.request import in_progress
from fivespot.core.decision.spec_host import reset_in
from fivespot.core.names import HOST_IN_USE


def must_stay_reserved(context: CapiContext) -> bool:
    """Whether a hold follows the end of this loan."""
    return context.facts.requested is not None or in_progress(context.status.reclaim)


def may_have_pooled_host(context: CapiContext, remote_machine: DependentView) -> bool:
    """Whether k0smotron may have reached a host of a pool, even if the RemoteMachine has lost `pool`."""
    return _names_pool(context) and HOST_IN_USE not in remote_machine.metadata.annotations


def with_reservation_reported(context: CapiContext, plan: Plan) -> Plan:
    """Extend the last plan of a deleted machine by an Event, if a host stays reserved for it."""
    is_last = any(isinstance(action, RemoveFinalizer) for action in actions_in(plan.groups))
    if not is_last or not context.nothing_exists or not _names_pool(context):
        return plan
    if context.obs.pooled_host is None:  # not read yet
        return read_live_first(Part.POOLED_HOST)
    if (host := value_of(context.obs.pooled_host)) is None:
        return plan
    text = messages.still_reserved(context.machine.metadata.namespace, host.pool_entry)
    events = (*plan.events, Event(reasons.HOST_STILL_RESERVED, text))
    return attrs.evolve(plan, message=f"{plan.message}; {text}", events=events)


def _names_pool(context: CapiContext) -> bool:
    spec = context.machine.spec
    clean_up = reset_in(spec)[1] if spec is not None else None
    return clean_up is not None and clean_up.is_pooled
