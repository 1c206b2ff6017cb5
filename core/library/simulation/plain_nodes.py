"""The Nodes of `spec.node` at the start of a simulation or a sandbox."""

from collections.abc import Collection, Iterable, Mapping
from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core import names
from fivespot.core.agent.owner.presence import presence_heartbeat
from fivespot.core.api import reasons
from fivespot.core.api.common import Condition
from fivespot.core.api.machine_status import reason_of
from fivespot.core.decision.node.agent_readiness import OWNER_UNSEEN_REASONS
from fivespot.core.decision.node.agent_setup import programs_digest
from fivespot.core.decision.observation import FoundTaint, MachineView, NodeView
from fivespot.core.decision.owner.ends import ends_of_hold
from fivespot.core.decision.owner.host import stored_kept_until
from fivespot.core.decision.phase import Phase
from fivespot.core.decision.plain_node.consent import NODE_LEFT_ALONE_REASONS, is_finishing_loan
from fivespot.core.decision.plain_node.steps import TAINT
from fivespot.core.decision.reclaim.manual import reclaimed
from fivespot.core.library.fleet import Machine
from fivespot.core.library.simulation.agents import ALWAYS_AWAY, SimulatedOwner
from fivespot.core.library.statements import grouped
from fivespot.core.protocol.heartbeat import Heartbeat
from fivespot.core.protocol.node_metadata import LONGEST_KEEP
from fivespot.core.times.instant import add_clamped, format_instant

_LASTING_REASONS_BY_TYPE: Final[Mapping[str, Collection[str]]] = {
    reasons.READY: NODE_LEFT_ALONE_REASONS,
    reasons.NODE_UNDISTURBED: (reasons.NODE_OUT_OF_SERVICE,),
    reasons.SCHEDULED: (reasons.WAITING_FOR_OWNER, reasons.KEPT_BY_OWNER),
    reasons.AGENT_READY: OWNER_UNSEEN_REASONS,
}
"""For each type of condition, the reasons that change the future of a machine."""
_NEVER_AWAY: Final = SimulatedOwner(ongoing_visit_ids=frozenset({-1}))


def is_left_alone(machine: MachineView) -> bool:
    """Whether the stored status says that the machine may not touch its Node, as without the Node's consent.

    Only a person can remove such a cause.
    """
    return reason_of(machine.status) in NODE_LEFT_ALONE_REASONS


def lasting_conditions(machine: MachineView) -> tuple[Condition, ...]:
    """Return the stored conditions that affect the machine's simulated future, without messages and times.

    An example is a Node without consent. Machines may share a simulation only if they agree in these.
    """
    conditions = []
    for condition_type, lasting_reasons in _LASTING_REASONS_BY_TYPE.items():
        reason = reason_of(machine.status, condition_type)
        if reason not in lasting_reasons:
            continue
        # An agent that cannot report matters only while the machine waits for the owner to be away.
        if condition_type == reasons.AGENT_READY and not awaits_absence(machine):
            continue
        conditions.append(Condition(type=condition_type, status="False", reason=reason))
    return tuple(conditions)


def awaits_absence(machine: MachineView) -> bool:
    """Whether the machine has `awayFor`, and its stored status or its hold waits for the owner to be away."""
    if machine.intent.away_for is None:
        return False
    hold = reclaimed(machine)
    if hold is not None and ends_of_hold(machine, hold.reason).after_owner_away_for:
        return True
    return reason_of(machine.status, reasons.SCHEDULED) == reasons.WAITING_FOR_OWNER


def owner_from_status(machine: MachineView, start: datetime) -> SimulatedOwner:
    """Return the simulated owner of a machine's Node, as the stored status suggests.

    If the machine does not wait for its owner to be away, the owner is always away. Otherwise the owner
    leaves at `start`; or never, if the agent cannot report or the host is off.
    """
    if not awaits_absence(machine):
        return ALWAYS_AWAY
    unseen = reason_of(machine.status, reasons.AGENT_READY) in OWNER_UNSEEN_REASONS
    is_off = reason_of(machine.status) == reasons.NODE_NOT_READY
    return _NEVER_AWAY if unseen or is_off else SimulatedOwner(left_at=start)


def with_simulated_heartbeat(machine: MachineView, node: NodeView | None, now: datetime) -> NodeView | None:
    """Return the Node with a simulated heartbeat that says whether the owner is away.

    With it, the target of a machine with `awayFor` can be computed without a reconcile. The owner counts as
    present while the stored status waits for the owner to leave, and otherwise as away.
    """
    if node is None or machine.spec is None or machine.intent.away_for is None:
        return node
    digest = programs_digest(machine.spec.kill_if_commands)
    confirmation = Heartbeat(digest=digest, fulfilled=frozenset(machine.spec.triggers))
    beat = confirmation | presence_heartbeat(away=not awaits_absence(machine))
    annotations = {
        names.AWAY_FOR_ANNOTATION: machine.intent.away_for.text,
        # An agent reports only while the controller asks, so let the ask end in the future.
        names.WANTED_UNTIL_ANNOTATION: format_instant(add_clamped(now, timedelta(hours=1))),
        names.AGENT_HEARTBEAT: beat.text(now),
    }
    return attrs.evolve(node, annotations={**node.annotations, **annotations})


def _kept_until(machine: MachineView) -> datetime | None:
    """Return until when the owner keeps the host by `5spot-agent request --until`; else None.

    If status has a hold from such a request, but no `keptUntil`, assume the longest keep that is allowed.
    """
    hold = reclaimed(machine)
    latest_end = None
    # Only a hold from `request --until` ends when a keep expires.
    if hold and ends_of_hold(machine, hold.reason).when_keep_expires:
        latest_end = add_clamped(hold.since, LONGEST_KEEP)
    return stored_kept_until(machine) or latest_end


def by_node(machines: Iterable[Machine]) -> list[list[Machine]]:
    """Group the machines with `spec.node` by their Node.

    The first machine of each group gets the Node, and the others are refused.
    """
    plain = (it for it in machines if it.view.intent.node_name)
    # A machine with an invalid spec has no `host`, so it gets a group of its own.
    found = grouped(plain, lambda it: it.host_key if it.view.host else it.key)
    return [sorted(sharing, key=_claim_order) for sharing in found.values()]


def _claim_order(machine: Machine) -> tuple[bool | str, ...]:
    """Return the sort key for machines that name one Node. The first machine gets the Node in a simulation.

    A machine that may not touch its Node comes last. Among the others, prefer a lent machine, then a machine
    with a phase, then a machine that is not paused. False sorts before True.
    """
    view = machine.view
    status = machine.view.status
    return is_left_alone(view), not status.lent_since, not status.phase, bool(machine.paused_by), machine.key


def node_of(machine: MachineView) -> NodeView | None:
    """Return a simulated Node for a machine with `spec.node`; None if the status says that it is missing.

    The Node is Ready, has consented, and is closed, unless the stored status says otherwise.
    """
    meta = machine.metadata
    status = machine.status
    name = machine.intent.node_name
    if reason_of(status) == reasons.NODE_NOT_FOUND:
        return None
    annotations = {names.CLAIMED_BY_ANNOTATION: meta.key}
    if status.lent_since:
        annotations[names.LENT_SINCE] = format_instant(status.lent_since)
    if kept_until := _kept_until(machine):
        annotations[names.KEPT_UNTIL_ANNOTATION] = format_instant(kept_until)
    is_open = status.lent_since is not None and status.phase == Phase.ACTIVE.value
    taints = [] if is_open else [TAINT]
    if reason_of(machine.status, reasons.NODE_UNDISTURBED) == reasons.NODE_OUT_OF_SERVICE:
        taints.append(FoundTaint(key=names.OUT_OF_SERVICE, effect="NoExecute"))
    # Without the consent, only the computer that status records is drained. It may have a new Node.
    recorded = status.last_node if is_finishing_loan(machine) else None
    drained_uid = (status.node_ref or recorded).uid if recorded is not None else None
    lacks_consent = is_left_alone(machine) or is_finishing_loan(machine)
    # A Node that is left alone must not pass for the recorded computer.
    made_up_uuid = "" if lacks_consent else f"system-{name}"
    return NodeView(
        name=name,
        uid=drained_uid or f"node-{name}",
        resource_version="1",
        system_uuid=recorded.system_uuid if recorded is not None else made_up_uuid,
        ready=True,
        taints=tuple(taints),
        # If the machine may not touch its Node, for any reason, simulate that by a missing consent label.
        # The phases are the same.
        labels={} if lacks_consent else {names.CONSENT_LABEL: meta.namespace},
        annotations=annotations,
    )
