"""Group machines that have the same reason, so that a view can describe them with one text.

That text must be true of each machine in the group. A message in a status often has its machine's names, and
no view edits a message. So machines share a message only if each has exactly that one. Otherwise they share a
summary, which is made from the reason and from fields of the machine.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Sequence
from typing import Final, NamedTuple

from fivespot.core.api import reasons
from fivespot.core.api.common import condition
from fivespot.core.decision.observation import MachineView

MAX_LISTED_SINGLY: Final = 3
"""Up to this many objects with the same trouble get a line each; more are summarised."""
_MEANINGS: Final = {
    reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE: "kept out of the cluster after a reclaim",
    reasons.JOIN_RETRIED: "the host has failed to join, and the controller tries again",
    reasons.STATUS_OUTDATED: "the status is older than the spec, an override or the schedule's answer",
    reasons.PROVISIONING: "waiting for the Node",
    reasons.RECONCILE_SUCCEEDED: "Node is Ready",
}
"""These replace the meanings in `reasons.py` that suit only the API reference, or only repeat the phase."""
_RECLAIM_REASONS: Final = (
    reasons.EMERGENCY_RECLAIM,
    reasons.EMERGENCY_RECLAIM_DISABLED_SCHEDULE,
    reasons.RAPID_RE_RECLAIM,
)
_CLUSTER_REASONS: Final = (
    reasons.REFERENCES_INVALID,
    reasons.CHILD_CLUSTER_UNREACHABLE,
    reasons.KUBECONFIG_MISSING,
    reasons.KUBECONFIG_REJECTED,
)
_REMOVAL_REASONS: Final = (reasons.GRACE_PERIOD_ACTIVE, reasons.NODE_DRAINING, reasons.MACHINE_DELETED)
_PROVIDER_REASONS: Final = (
    reasons.PROVIDER_CRD_NOT_INSTALLED,
    reasons.PROVIDER_NOT_FOUND,
    reasons.PROVIDER_NOT_READY,
    reasons.PROVIDER_STALE,
    reasons.PROVIDER_UNREADABLE,
    reasons.PROVIDER_UNSTEADY,
    reasons.STATUS_ACTIVE_MISSING,
)


class MachineMessage(NamedTuple):
    """The `message` about one machine (`namespace/name`), and a `summary` of it without names."""

    machine: str
    message: str
    summary: str


class Statement(NamedTuple):
    """A text that is true of a group of machines. `messages` has the own message of each machine."""

    text: str
    messages: Sequence[MachineMessage]

    @property
    def machines(self) -> tuple[str, ...]:
        """`namespace/name` of each machine."""
        return tuple(each.machine for each in self.messages)

    @property
    def is_quote(self) -> bool:
        """Whether the text is the exact status message of each machine, and not a summary of several."""
        return all(each.message == self.text for each in self.messages)


def grouped[T, K: Hashable](items: Iterable[T], key: Callable[[T], K]) -> dict[K, list[T]]:
    """Return the items by key, in the order of their first appearance."""
    groups: dict[K, list[T]] = {}
    for item in items:
        groups.setdefault(key(item), []).append(item)
    return groups


def statements(messages: Sequence[MachineMessage], reason: str) -> list[Statement]:
    """Group the machines' messages about one condition reason, so that a report prints each text once.

    A message that only one machine has is replaced by its summary, if many such messages have that summary.
    """
    message_counts = Counter(each.message for each in messages)
    unique_messages_per_summary = Counter(
        each.summary for each in messages if message_counts[each.message] == 1
    )
    max_separate_lines = _max_separate_lines(reason)

    def text(own: MachineMessage) -> str:
        is_unique = message_counts[own.message] == 1
        has_many_alike = unique_messages_per_summary[own.summary] > max_separate_lines
        return own.summary if is_unique and has_many_alike else own.message

    return [Statement(shared_text, group) for shared_text, group in grouped(messages, text).items()]


def _max_separate_lines(reason: str) -> int:
    """Return how many different messages of a reason a report prints before their summary replaces them."""
    is_routine = reasons.row_of(reason).severity is reasons.ReasonSeverity.ROUTINE
    if is_routine or reason in _RECLAIM_REASONS:
        return 1  # these messages add only names to their summary, so the summary loses little
    return MAX_LISTED_SINGLY  # the message of a trouble has details that its summary lacks


def meaning_of(reason: str) -> str:
    """Return the general description of a reason, without names or fields."""
    return _MEANINGS.get(reason) or reasons.row_of(reason).meaning


def summarized_message(machine: MachineView, reason: str, message: str) -> MachineMessage:
    """Return a machine's message together with a summary, by which similar machines are grouped.

    The summary is the meaning of `reason`, plus the field that tells its causes apart, such as the Cluster.
    """
    status = machine.status
    intent = machine.intent
    summary = meaning_of(reason)
    if reason in _RECLAIM_REASONS and status.reclaim is not None and status.reclaim.reason:
        summary += f": {status.reclaim.reason}"
    elif reason in _REMOVAL_REASONS and (scheduled := condition(status.conditions, reasons.SCHEDULED)):
        summary += f": {scheduled.message}"
    elif reason in _CLUSTER_REASONS and intent.cluster_name:
        summary += f" (Cluster {intent.cluster_name})"
    elif reason in _PROVIDER_REASONS and intent.schedule is not None:
        summary += f" ({intent.schedule.label})"
    return MachineMessage(machine.metadata.key, message, summary)
