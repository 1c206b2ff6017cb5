"""Find the providers that have missed an announced change, each once, also if many composites contain it."""

from collections.abc import Iterable, Iterator
from datetime import datetime
from typing import NamedTuple

from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.decision.want.verdict import TRANSITION_OVERDUE_AFTER, Verdict, missed_change


class OverdueProvider(NamedTuple):
    """A provider that has missed the change which it announced for `due_at`.

    Attributes:
        key: `namespace/name`.
        is_failure: False for a member whose composites still answer, and have missed no change themselves.
    """

    kind: str
    key: str
    due_at: datetime
    is_failure: bool


def overdue_providers(
    verdicts: Iterable[tuple[str, ScheduleReference, Verdict]], now: datetime
) -> list[OverdueProvider]:
    """Return the overdue ones among these providers and their members. Each is given with its namespace."""
    found: dict[tuple[str, str], OverdueProvider] = {}
    for namespace, reference, verdict in verdicts:
        for each in _overdue_in(namespace, reference, verdict, now):
            if each.is_failure or (each.kind, each.key) not in found:
                found[each.kind, each.key] = each
    return list(found.values())


def _overdue_in(
    namespace: str, reference: ScheduleReference, verdict: Verdict, now: datetime
) -> Iterator[OverdueProvider]:
    if due_at := missed_change(verdict, now):
        yield OverdueProvider(reference.kind, f"{namespace}/{reference.name}", due_at, is_failure=True)
    costs_answer = not verdict.resolved and has_only_overdue_members(verdict)
    since = verdict.overdue_members.unconfirmed_since
    for label, due_at in verdict.overdue_members.due_at:
        kind, _, name = label.partition("/")
        delays_composite = verdict.resolved and since == due_at and now - due_at >= TRANSITION_OVERDUE_AFTER
        yield OverdueProvider(kind, f"{namespace}/{name}", due_at, costs_answer or delays_composite)


def has_only_overdue_members(verdict: Verdict) -> bool:
    """Whether a composite has overdue members, and would have an answer if they answered."""
    overdue = verdict.overdue_members
    if not overdue.due_at or verdict.resolved:
        return bool(overdue.due_at)
    is_not_ready = verdict.reason in (reasons.PROVIDER_NOT_READY, reasons.STATUS_ACTIVE_MISSING)
    return is_not_ready and overdue.unconfirmed_since is not None and not overdue.has_other_fault
