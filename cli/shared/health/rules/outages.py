"""Detect the outages that keep a command from taking effect, such as a missing leader (ADR/0071).

All commands that change or report a loan use this module. It decides from Leases, and from the fields and
reasons of a status. It only quotes the message of a condition, unless a stored status lacks `connectionKept`.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from enum import StrEnum
from typing import Final, NamedTuple

import attrs

from fivespot.cli.shared.health.rules.leaders import OLD_LEASE_REMEDY, Lease
from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.api.kinds import COMPOSITE
from fivespot.core.decision.lending import is_lent, unreachable
from fivespot.core.decision.observation import MachineView, NodeView
from fivespot.core.decision.plain_node.consent import NODE_LEFT_ALONE_REASONS
from fivespot.core.decision.reclaim.request import held, may_be_handled, request_on
from fivespot.core.decision.want.messages import provider_commands
from fivespot.core.names import PROVIDER_LEASE
from fivespot.core.protocol.request import Request
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME, PROVIDER_KINDS
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.times.instant import format_instant

GIVE_BACK_BY_HAND_REMEDY: Final = (
    "to give a host back by hand, see docs/runbook.md#fivespotlenthostoutofreach"
)
_OLD_PROVIDER_LEASE: Final = "if it runs with --no-leader-elect or another Lease, delete this one"


class OutageCause(StrEnum):
    """Why a machine does not follow its rules. The values are for JSON."""

    NO_LEADER = "NoLeader"
    NO_PROVIDER = "NoProvider"
    NODE_LEFT_ALONE = "NodeLeftAlone"
    NODE_OUT_OF_REACH = "NodeOutOfReach"


class NodeOutage(NamedTuple):
    """The reason why the controller cannot act on a machine's Node. `why` is the message from its status."""

    cause: OutageCause
    why: str
    has_node: bool = True
    """False for a machine of Cluster API between two loans."""

    @property
    def remark(self) -> Remark:
        """The warning, as a sentence without its subject: the caller puts the machine before it."""
        if self.cause is OutageCause.NODE_LEFT_ALONE:
            fact = "has a Node that the controller may not touch"
        else:
            fact = "belongs to a cluster that the controller cannot reach"
        if not self.has_node:
            return warning(self.cause.value, "", f"{fact}, so it may be unable to join: {self.why}")
        text = f"{fact}, so no pod is ended there: {self.why}"
        return warning(self.cause.value, "", text, GIVE_BACK_BY_HAND_REMEDY)


class WaitingOwner(NamedTuple):
    """A reclaim request that waits on a Node during an outage. `machine` is `namespace/name`."""

    machine: str
    node: str
    request: Request

    @property
    def finding(self) -> Remark:
        """A warning for `status` and `doctor` that an owner wants the host back, and has got no answer."""
        since = f" since {format_instant(at)}" if (at := self.request.at) else ""
        text = f"{self.machine} is requested back{since}, without an answer: {self.request.reason}"
        return warning("OwnerWaits", "Owner waits", text, GIVE_BACK_BY_HAND_REMEDY, (self.machine,))


@attrs.frozen(kw_only=True)
class Outages:
    """The stopped controller and providers of one cluster, and the reclaim requests that wait for them.

    Attributes:
        no_leader: the warnings that no controller is the leader; empty if one is, or if that is unknown.
        led_until: without a leader, when the last one renewed its Lease.
        no_provider: the stopped providers that the machines need.
        waiting: the unanswered requests, if they were looked for.
        unchecked: the checks that could not be made. Each command warns of them.
        unread_nodes: a warning for each cluster whose Nodes could not be read, so that more owners may wait
            there.
    """

    no_leader: tuple[Remark, ...] = ()
    led_until: datetime | None = None
    no_provider: tuple[Remark, ...] = ()
    waiting: tuple[WaitingOwner, ...] = ()
    unchecked: tuple[Remark, ...] = ()
    unread_nodes: tuple[Remark, ...] = ()

    @property
    def findings(self) -> tuple[Remark, ...]:
        """The check results for the stopped controller and providers, and for the waiting owners."""
        return (*self.no_leader, *self.no_provider, *(each.finding for each in self.waiting))

    @property
    def unread_without_leader(self) -> tuple[Remark, ...]:
        """`unread_nodes`, unless a controller leads: it reports such a Node in more detail."""
        return self.unread_nodes if self.no_leader else ()

    @property
    def stopped(self) -> list[Remark]:
        """A warning for each stopped controller or provider, with the remedy for a command that it delays."""
        start_controller = f"start the controller; {OLD_LEASE_REMEDY}; {GIVE_BACK_BY_HAND_REMEDY}"
        start_provider = f"start the provider; {_OLD_PROVIDER_LEASE}"
        return [
            *(attrs.evolve(each, remedy=start_controller) for each in self.no_leader),
            *(attrs.evolve(each, remedy=start_provider) for each in self.no_provider),
        ]

    @property
    def warnings(self) -> list[Remark]:
        """The warnings of a command that prints no findings: `stopped`, and the checks that were not made."""
        return [*self.stopped, *self.unchecked, *self.unread_nodes]

    def causes(self, machine: MachineView) -> list[OutageCause]:
        """Return the outages that affect this machine."""
        causes = [OutageCause.NO_LEADER] if self.no_leader else []
        if any(machine.metadata.key in each.machines for each in self.no_provider):
            causes.append(OutageCause.NO_PROVIDER)
        if outage := node_outage(machine):
            causes.append(outage.cause)
        return causes

    def blocks(self, machine: MachineView) -> bool:
        """Whether an outage keeps an override or a release of this machine from taking effect now.

        A release is the end of a hold. Neither an override nor a release needs a provider's answer, so a
        stopped provider blocks nothing. A Node that the controller cannot act on counts only if it is a plain
        Node, because Cluster API removes a host without our access to its Node.
        """
        has_plain_node = bool(machine.intent.node_name)
        return bool(self.no_leader or (has_plain_node and node_outage(machine)))

    def hides_requests(self, machine: MachineView) -> bool:
        """Whether a request on the machine's Node gets no answer, and so does not show in its status."""
        return bool(self.no_leader or node_outage(machine))


def node_outage(machine: MachineView) -> NodeOutage | None:
    """Return why the controller cannot act on the machine's Node; None if the status names no cause.

    The controller either may not touch the Node, or cannot reach the Node's cluster. A cluster whose
    kubeconfig is lost still counts as reachable while the controller keeps its earlier connection.
    """
    status = machine.status
    ready = condition(status.conditions, reasons.READY)
    has_plain_node = bool(machine.intent.node_name)
    if has_plain_node and ready is not None and ready.reason in NODE_LEFT_ALONE_REASONS:
        return NodeOutage(OutageCause.NODE_LEFT_ALONE, ready.message)
    unreachable_condition = unreachable(status.conditions)
    if unreachable_condition is None:
        return None
    is_connected = status.connection_kept
    if is_connected is None:  # stored format 6 has no `connectionKept`, but these words
        is_connected = (
            "the controller keeps its connection to give hosts back" in unreachable_condition.message
        )
    if is_connected:
        return None
    has_node = has_plain_node or is_lent(status)  # with Cluster API, a Node exists only during a loan
    return NodeOutage(OutageCause.NODE_OUT_OF_REACH, unreachable_condition.message, has_node)


def why_pods_stay(machine: MachineView) -> str:
    """Return why the controller certainly cannot end the machine's pods; empty if the status shows no cause.

    It is also empty for a Node that was closed before it became unreachable: that Node probably has no pods.
    """
    outage = node_outage(machine)
    if outage is None:
        return ""
    may_have_pods = outage.cause is OutageCause.NODE_LEFT_ALONE or is_lent(machine.status)
    return outage.why if may_have_pods else ""


def provider_of(machine: MachineView) -> str:
    """Return the name of our provider for the machine's schedule; empty for a kind of a third party."""
    reference = machine.intent.schedule
    return (
        PROVIDER_KIND_BY_NAME[reference.kind].name
        if reference is not None and reference.kind in PROVIDER_KIND_BY_NAME
        else ""
    )


def stopped_providers(leases: Sequence[Lease], machines: Sequence[MachineView]) -> Iterator[Remark]:
    """Yield a warning for each provider Lease without a leader, if a machine needs that provider.

    There is no warning if the provider runs under another Lease.

    A provider that never had a Lease gets no warning here: either it runs without an election, or it has
    never run and its schedules have no answer.
    """
    leases_with_leader = [lease.name for lease in leases if lease.has_leader]
    stopped = {
        kind.name
        for kind in PROVIDER_KINDS
        if not any(_lease_covers(lease, kind.name) for lease in leases_with_leader)
    }
    for lease in leases:
        result = lease.checked("provider")
        affected = _providers_affected(lease.name, stopped)
        if stalled := [each for each in machines if provider_of(each) in affected]:
            message = f"{result.text}; without a provider, no window opens or closes"
            kinds = {each.intent.schedule.kind for each in stalled if each.intent.schedule}
            fix = f"{result.remedy}, or start it{provider_commands(*kinds)}; {_OLD_PROVIDER_LEASE}"
            keys = tuple(each.metadata.key for each in stalled)
            yield warning(result.code, result.subject, message, fix, keys)


def _providers_affected(lease: str, stopped: set[str]) -> set[str]:
    """Return the providers among `stopped` that belong to this Lease, and any provider that depends on them.

    A composite schedule combines the answers of other schedules. So the composite provider is affected even
    if it still runs under another Lease.
    """
    affected = {provider for provider in stopped if _lease_covers(lease, provider)}
    is_lease_of_all_providers = lease == PROVIDER_LEASE
    if affected and not is_lease_of_all_providers:
        affected.add(PROVIDER_KIND_BY_NAME[COMPOSITE.name].name)
    return affected


def _lease_covers(lease: str, provider: str) -> bool:
    """Whether the holder of this Lease runs this provider.

    The name of a Lease lists its providers, unless its holder runs all of them.
    """
    return lease == PROVIDER_LEASE or (lease.startswith(f"{PROVIDER_LEASE}-") and f"-{provider}" in lease)


def waiting_owners(machines: Iterable[MachineView], nodes: Mapping[str, NodeView]) -> Iterator[WaitingOwner]:
    """Yield each machine's reclaim request on these Nodes, unless the controller has handled it."""
    for machine in machines:
        name = machine.host_node_name
        request = request_on(nodes.get(name))
        if request is None:
            continue
        reclaim = machine.status.reclaim
        # The request that began the present hold may still be on the Node. That request is handled.
        is_handled = held(reclaim) and may_be_handled(request, reclaim)
        if not is_handled:
            yield WaitingOwner(machine.metadata.key, name, request)
