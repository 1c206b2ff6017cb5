"""The functions behind `5spot reclaim`: request a reclaim, release a machine, and list reclaimed machines."""

from datetime import datetime

import attrs

from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.owner.ends import ends_of_hold
from fivespot.core.decision.owner.host import stored_kept_until
from fivespot.core.decision.reclaim.request import held, in_progress
from fivespot.core.errors import FivespotError
from fivespot.core.names import KUBECTL_FIELD_MANAGER
from fivespot.core.protocol.request import NO_REASON, reason_by_hand, request_annotations
from fivespot.core.times.instant import format_instant


@attrs.frozen(kw_only=True)
class ReclaimedMachine:
    """A machine that a reclaim keeps out of its cluster.

    Attributes:
        leaving: whether the removal has not finished yet.
        reason: the reason in the request.
        since: when the controller noticed the request.
        until: when `rejoinAfter` ends the hold; None if it does not.
        next_window: whether the provider's next window ends the hold.
        ends: when the owner's absence or keep ends the hold, in words; empty if neither does.
        owner_condition_text: the text of `ends` without its leading `when` or `at`, for a table.
        kept_until: the end of a `request --until` that may outlast the hold.
        release: the value of the annotation that releases the machine.
        running_pods: pods that end only with the reset of the host.
    """

    namespace: str
    name: str
    leaving: bool
    reason: str
    since: datetime
    until: datetime | None
    release: str
    running_pods: tuple[str, ...] = ()
    next_window: bool = False
    ends: str = ""
    owner_condition_text: str = ""
    kept_until: datetime | None = None

    @property
    def ends_by_itself(self) -> bool:
        """Whether the hold ends without `5spot reclaim release`."""
        return bool(self.until or self.next_window or self.ends)


def reclaimed(machine: MachineView) -> ReclaimedMachine | None:
    """Return the reclaim that keeps a machine out of its cluster; None if there is none."""
    stored = machine.status.reclaim
    meta = machine.metadata
    if stored is None or stored.observed_at is None or not (in_progress(stored) or held(stored)):
        return None
    ends = ends_of_hold(machine, stored.reason)
    kept_until = stored_kept_until(machine)
    keep_end_suffix = (
        f" ({format_instant(kept_until)})" if kept_until is not None and ends.when_keep_expires else ""
    )
    only_keep_ends_hold = ends.when_keep_expires and not (ends.at or ends.at_next_window)
    return ReclaimedMachine(
        namespace=meta.namespace,
        name=meta.name,
        leaving=in_progress(stored),
        reason=stored.reason or NO_REASON,
        since=stored.observed_at,
        until=ends.at,
        running_pods=stored.running_pods or (),
        next_window=ends.at_next_window,
        ends=ends.ends_clause + keep_end_suffix,
        owner_condition_text=ends.owner_condition_text + keep_end_suffix,
        # Report the keep's end only if the hold can end in another way, so that the keep may outlast it.
        kept_until=None if only_keep_ends_hold else kept_until,
        release=format_instant(stored.observed_at),
    )


def release_command(namespace: str, *names: str) -> str:
    """Return the command that releases machines."""
    return f"5spot reclaim release {' '.join(f'sm/{name}' for name in names)} -n {namespace}"


def request_by_hand(machine: MachineView, text: str, at: datetime) -> dict[str, str]:
    """Return the Node annotations for an operator's reclaim request with the reason `text`.

    On a plain Node, the reason decides what ends the hold, so a `text` that looks like an agent's reason gets
    a prefix.
    """
    is_plain_node = bool(machine.intent.node_name)
    return request_annotations(reason_by_hand(text) if is_plain_node else text, at)


def node_to_ask(machine: MachineView) -> tuple[str, str]:
    """Return name and uid of the Node on which to write a reclaim request for this machine.

    Raises:
        FivespotError: a request would have no effect; the message says why, and what to do.
    """
    meta = machine.metadata
    node = machine.status.node_ref
    reclaim = reclaimed(machine)
    if reclaim is not None:
        problem = f"{'is leaving' if reclaim.leaving else 'has left'} the cluster already: {reclaim.reason}"
    elif not machine.intent.reclaim_enabled:
        problem = (
            "ignores requests, since it has neither spec.reclaim nor spec.killIfCommands; change that with: "
            f"kubectl patch sm {meta.name} -n {meta.namespace} --type=merge {KUBECTL_FIELD_MANAGER} "
            """-p '{"spec":{"reclaim":{}}}'"""
        )
    elif node is None or not node.uid:
        problem = "has no Node: it is not in a cluster"
    else:
        return node.name, node.uid
    raise FivespotError(f"sm/{meta.name} in namespace {meta.namespace} {problem}")
