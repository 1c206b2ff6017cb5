"""The Nodes of `spec.node` at the start of a simulation or a sandbox."""

from collections.abc import Iterable
from typing import Final

from fivespot.core import names
from fivespot.core.api import reasons
from fivespot.core.api.common import Condition, condition
from fivespot.core.decision.observation import FoundTaint, MachineView, NodeView
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.plain_node.consent import LEFT_ALONE
from fivespot.core.decision.plain_node.steps import TAINT
from fivespot.core.instant import format_instant
from fivespot.core.tools.fleet import Machine
from fivespot.core.tools.simulation.history import reason_of

_OUT_OF_SERVICE: Final = Condition(
    type=reasons.NODE_UNDISTURBED, status="False", reason=reasons.NODE_OUT_OF_SERVICE
)


def is_left_alone(machine: MachineView) -> bool:
    """Whether the stored status says that the machine may not touch its Node. Only a person can end that."""
    return reason_of(machine.status) in LEFT_ALONE


def lasting_conditions(machine: MachineView) -> tuple[Condition, ...]:
    """Return the stored conditions that `node_of` reads, without messages and times. A person ends them."""
    if is_left_alone(machine):
        return (Condition(type=reasons.READY, status="False", reason=reason_of(machine.status)),)
    return (_OUT_OF_SERVICE,) if _is_out_of_service(machine) else ()


def _is_out_of_service(machine: MachineView) -> bool:
    found = condition(machine.status.conditions, reasons.NODE_UNDISTURBED)
    return found is not None and found.reason == reasons.NODE_OUT_OF_SERVICE


def by_node(machines: Iterable[Machine]) -> list[list[Machine]]:
    """Return the machines of each Node. The first one has it, and the others are refused."""
    found: dict[object, list[Machine]] = {}
    for machine in machines:
        if machine.view.intent.node_name:
            # An invalid spec has no host.
            found.setdefault(machine.host_key if machine.view.host else machine.key, []).append(machine)
    return [sorted(sharing, key=_claim_order) for sharing in found.values()]


def _claim_order(machine: Machine) -> tuple[bool | str, ...]:
    view, status = machine.view, machine.view.status
    return is_left_alone(view), not status.lent_since, not status.phase, bool(machine.paused_by), machine.key


def node_of(machine: MachineView) -> NodeView | None:
    """Return the Node that a machine has: Ready, with consent and closed, unless the status differs."""
    meta, status, name = machine.metadata, machine.status, machine.intent.node_name
    if reason_of(status) == reasons.NODE_NOT_FOUND:
        return None
    since = {names.LENT_SINCE: format_instant(status.lent_since)} if status.lent_since else {}
    taints = [] if since and status.phase == Phase.ACTIVE.value else [TAINT]
    if _is_out_of_service(machine):
        taints.append(FoundTaint(key=names.OUT_OF_SERVICE, effect="NoExecute"))
    return NodeView(
        name=name,
        uid=f"node-{name}",
        resource_version="1",
        system_uuid=f"system-{name}",
        ready=True,
        taints=tuple(taints),
        # Every refusal has the same phases as a missing consent.
        labels={} if is_left_alone(machine) else {names.CONSENT: meta.namespace},
        annotations={names.CLAIMED_BY: meta.key, **since},
    )
