"""The members of a composite that have missed a change which they announced (ADR/0078).

A composite publishes them as conditions, and the composites and machines above it read these. Each member, at
any depth, has one condition whose type is its `kind/name`. `AnswerConfirmed` exists, and is False, while the
composite's answer depends on one of them.
"""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, Final

import attrs

from fivespot.core.api.common import Condition
from fivespot.core.decision.want import messages
from fivespot.core.texts.phrases import one_line
from fivespot.core.times.instant import instant_or_none

ANSWER_CONFIRMED: Final = "AnswerConfirmed"
MEMBER_OVERDUE: Final = "MemberOverdue"
_OVERDUE_AND_UNRESOLVED: Final = "MemberOverdueAndUnresolved"
_MOST_MEMBERS: Final = 32
"""A status has room for 64 conditions, and other programs may add some."""
_MAX_TYPE_LENGTH: Final = 316


@attrs.frozen(kw_only=True)
class OverdueMembers:
    """What a composite publishes about its overdue members.

    Attributes:
        due_at: the time of the missed change, by the member's `kind/name`.
        unconfirmed_since: since when the composite's answer, or the lack of one, depends on these members;
            None if other members decide.
        has_other_fault: whether the composite has no answer, and needs another faulty member, too.
    """

    due_at: tuple[tuple[str, datetime], ...] = ()
    unconfirmed_since: datetime | None = None
    has_other_fault: bool = False

    @property
    def text(self) -> str:
        """One sentence that names the members."""
        return messages.members_overdue(self.due_at)


NONE_OVERDUE: Final = OverdueMembers()


def is_about_overdue_members(entry: Condition) -> bool:
    """Whether `conditions_for` has made this condition."""
    return entry.reason in (MEMBER_OVERDUE, _OVERDUE_AND_UNRESOLVED)


def conditions_for(overdue: OverdueMembers) -> list[Condition]:
    """Return the conditions that publish `overdue`; none if no member is overdue."""
    by_type = {
        entry.type: entry
        for entry in (_member_condition(*member) for member in overdue.due_at[:_MOST_MEMBERS])
    }
    if overdue.unconfirmed_since is not None:
        by_type[ANSWER_CONFIRMED] = Condition(
            type=ANSWER_CONFIRMED,
            status="False",
            reason=_OVERDUE_AND_UNRESOLVED if overdue.has_other_fault else MEMBER_OVERDUE,
            message=messages.ANSWER_UNCONFIRMED,
            last_transition_time=overdue.unconfirmed_since,
        )
    return list(by_type.values())


def _member_condition(label: str, due_at: datetime) -> Condition:
    return Condition(
        type=label[:_MAX_TYPE_LENGTH],
        status="False",
        reason=MEMBER_OVERDUE,
        message=messages.members_overdue([(label, due_at)]),
        last_transition_time=due_at,
    )


def overdue_members_in(status: Mapping[str, Any]) -> OverdueMembers:
    """Read the conditions of `conditions_for` from a provider's status. Malformed ones are skipped."""
    conditions = status.get("conditions")
    entries: Sequence[Any] = conditions if isinstance(conditions, list) else ()
    found = NONE_OVERDUE
    for entry in entries:
        reason = entry.get("reason") if isinstance(entry, Mapping) else None
        if reason not in (MEMBER_OVERDUE, _OVERDUE_AND_UNRESOLVED):
            continue
        since = instant_or_none(entry.get("lastTransitionTime"))
        if entry.get("type") == ANSWER_CONFIRMED:
            found = attrs.evolve(found, unconfirmed_since=since, has_other_fault=reason != MEMBER_OVERDUE)
        elif since is not None:
            label = one_line(str(entry.get("type")), _MAX_TYPE_LENGTH)
            found = attrs.evolve(found, due_at=(*found.due_at, (label, since)))
    return found
