"""Plan for a wanted machine. The first plan from `WITHOUT_MACHINE` or `_WITH_MACHINE` decides."""

from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.decision import messages as shared
from fivespot.core.decision.cluster_api import messages
from fivespot.core.decision.cluster_api.context import CapiContext
from fivespot.core.decision.cluster_api.provider_errors import failure_of, with_provider_error
from fivespot.core.decision.cluster_api.up import replacement
from fivespot.core.decision.cluster_api.up.creation import WITHOUT_MACHINE
from fivespot.core.decision.cluster_api.up.existing import keep_machine, was_ready
from fivespot.core.decision.knowledge import Unknown, value_of
from fivespot.core.decision.observation import CapiMachineView
from fivespot.core.decision.phase import Existence, Phase
from fivespot.core.decision.plan import ConditionState, Plan
from fivespot.core.instant import later


def plan_up(context: CapiContext) -> Plan:
    """Return the plan for a machine that should exist.

    It asks a table of steps in order, and the first plan decides. One table creates a missing Machine; the
    other keeps or replaces a running one.
    """
    if (capi := context.running) is None:
        return next(plan for row in WITHOUT_MACHINE if (plan := row(context)) is not None)
    return next(plan for row in _WITH_MACHINE if (plan := row(context, capi)) is not None)


def _active(context: CapiContext, capi: CapiMachineView) -> Plan | None:
    """Return the plan for a Machine whose Node is Ready; else None."""
    node = value_of(context.node)
    if node is None or not node.ready:
        return None
    return keep_machine(
        context, capi, node, Existence.JOINED, reasons.RECONCILE_SUCCEEDED, shared.node_ready(node.name)
    )


def _node_unknown(context: CapiContext, capi: CapiMachineView) -> Plan | None:
    """Report a Node that could not be read. Change the phase only if the stored one cannot be right."""
    if not isinstance(context.node, Unknown):
        return None
    why = context.node
    failure = failure_of(context, capi)
    text = f"{messages.machine_failed(capi.metadata.name, failure)}; {why.why}" if failure else why.why
    possible = {Phase.PENDING.value, Phase.ACTIVE.value, *((Phase.ERROR.value,) if failure else ())}
    state = Existence.JOINED if was_ready(context) else Existence.JOINING
    plan = keep_machine(
        context, capi, None, None if context.status.phase in possible else state, why.reason, text
    )
    return attrs.evolve(
        plan, machine_ready=ConditionState("Unknown", why.reason, why.why), if_stalled=shared.RUN_DOCTOR
    )


def _provisioning(context: CapiContext, capi: CapiMachineView) -> Plan:
    """Return the plan for a Machine whose Node is missing or not Ready. Report a join that times out."""
    node = value_of(context.node)
    name = capi.metadata.name
    if was_ready(context) and node is not None:
        message = shared.node_not_ready(node.name)
        return keep_machine(context, capi, node, Existence.JOINED, reasons.NODE_NOT_READY, message)
    if was_ready(context):
        return _node_not_found(context, capi, Existence.JOINED)
    if node is not None or context.status.node_ref is not None:
        text = messages.waiting_for_ready(node.name) if node else messages.waiting_for_node(name)
        plan = keep_machine(context, capi, node, Existence.JOINING, reasons.PROVISIONING, text)
        return attrs.evolve(plan, if_stalled=messages.describe_machine(capi.metadata.namespace, name))
    started = capi.metadata.created_at
    due = later(started, context.policy.provisioning_timeout) if started is not None else None
    if due is not None and context.now >= due:
        if capi.node_name:
            return _node_not_found(context, capi, Existence.JOINING)
        minutes = int(context.policy.provisioning_timeout.total_seconds() // 60)
        advice = messages.describe_machine(capi.metadata.namespace, name)
        text = with_provider_error(context, f"{messages.no_node(name, minutes, capi.provider_id)} {advice}")
        return keep_machine(context, capi, node, Existence.JOINING, reasons.PROVISIONING_TIMED_OUT, text)
    wakes = (due,) if due is not None else ()
    text = with_provider_error(context, messages.waiting_for_node(name))
    return keep_machine(context, capi, node, Existence.JOINING, reasons.PROVISIONING, text, wakes)


def _node_not_found(context: CapiContext, capi: CapiMachineView, state: Existence) -> Plan:
    """Return the plan that keeps the Machine, and reports that its Node is missing from the child cluster."""
    recorded = context.status.node_ref
    name = capi.node_name or (recorded.name if recorded is not None else "")
    text = messages.node_not_in_cluster(capi.metadata.name, name)
    return keep_machine(context, capi, None, state, reasons.NODE_NOT_FOUND, text)


_WITH_MACHINE: Final = (
    replacement.replace_displaced,
    replacement.replace_outdated,
    replacement.replace_incomplete,
    replacement.replace_unhealthy,
    _active,
    replacement.replace_failed,
    _node_unknown,
    _provisioning,
)
