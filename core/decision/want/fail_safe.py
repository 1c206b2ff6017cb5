"""The fail-safe state: which answer counts while the provider's verdict cannot be trusted.

The loss of an answer neither begins nor ends a loan.

| the provider                             | what counts                                                    |
| ---------------------------------------- | -------------------------------------------------------------- |
| has no answer now                        | its last answer, the held answer (ADR/0003)                    |
| has never had an answer                  | inactive, but a running loan goes on, as after a restore       |
| is active only through an overdue member | active for a host that is lent, and else inactive (ADR/0078)   |
| flaps                                    | its answer can end a loan, but cannot begin one (ADR/0034)     |

An answer flaps, or is unsteady, from its third unannounced change within `Policy.unsteady_window` until a
whole window has passed without a change. A window of zero turns this detection off.

`spot_schedule` stores the answer that counts in `status.spotSchedule`. So it outlasts a restart of the
controller, and also a change of `spec.schedule`. `effective_answer` passes it to the precedence rules.
"""

from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.api import reasons
from fivespot.core.api.machine_spec import ScheduleReference
from fivespot.core.api.machine_status import Decider, SpotScheduleStatus
from fivespot.core.decision.want import messages
from fivespot.core.decision.want.verdict import Verdict, stale_until
from fivespot.core.times.instant import add_clamped

_UNSTEADY_CHANGE_COUNT: Final = 3
_CLOCK_SKEW: Final = timedelta(minutes=1)
"""An announced change may come too early by this much, because the provider's clock is ahead of ours."""
_NO_STORED_ANSWER: Final = SpotScheduleStatus()


def spot_schedule(
    verdict: Verdict,
    stored: SpotScheduleStatus | None,
    reference: ScheduleReference | None,
    now: datetime,
    *,
    begun: bool,
    stays_lent: bool,
    due: datetime | None,
    window: timedelta,
) -> SpotScheduleStatus:
    """Return the new `status.spotSchedule`.

    `begun` says that a loan has begun which status does not record yet (ADR/0009). That proves that the last
    answer was active, even if the stored one is not. `due` is the time for which the provider has announced
    a change. `stays_lent` says that the host is lent, that its removal has not begun, and that no override
    has lent it. Only such a host counts as lent in the table above.
    """
    stored = stored or _NO_STORED_ANSWER
    if verdict.active is None:
        return _status_without_answer(verdict, stored, now, begun=begun, stays_lent=stays_lent)
    is_loan_running = stays_lent and (begun or stored.active is not False)
    if verdict.active and verdict.overdue_members.unconfirmed_since is not None and not is_loan_running:
        # Store the answer as inactive, so that no loan begins even if the composite becomes unreadable.
        text = messages.no_loan_begins(verdict.overdue_members.text)
        verdict = attrs.evolve(verdict, active=False, reason=reasons.PROVIDER_STALE, message=text)
    provider_name = reference.label if reference is not None else None
    changes = _unannounced_changes(verdict, stored, provider_name, now, due)
    if _is_unsteady(stored, changes, now, window):
        return _unsteady_status(verdict, stored, changes, provider_name, window)
    return _steady_status(verdict, stored, changes, provider_name, now)


def _status_without_answer(
    verdict: Verdict, stored: SpotScheduleStatus, now: datetime, *, begun: bool, stays_lent: bool
) -> SpotScheduleStatus:
    if begun and stored.active is False:
        stored = attrs.evolve(stored, active=True)
    is_briefly_stale = stale_until(verdict, now) is not None
    if is_briefly_stale:
        return stored
    if stored.active is None:
        message = messages.never_answered(verdict.message, stays_lent=stays_lent)
    else:
        message = messages.last_answer_counts(verdict.message, stored.active, stored.held_from)
    return attrs.evolve(stored, resolved=False, reason=verdict.reason, message=message)


def _steady_status(
    verdict: Verdict,
    stored: SpotScheduleStatus,
    changes: tuple[datetime, ...],
    provider_name: str | None,
    now: datetime,
) -> SpotScheduleStatus:
    was_steady = stored.ignored_answer is None  # status has an ignored answer only during flapping
    says_the_same = stored.active == verdict.active and stored.message == verdict.message
    is_same_provider = stored.held_from == provider_name  # `held_from` is the source of the stored answer
    if stored.resolved and was_steady and says_the_same and is_same_provider:
        return stored
    has_flipped = stored.active is not verdict.active
    return SpotScheduleStatus(
        resolved=True,
        active=verdict.active,
        reason=verdict.reason,
        message=verdict.message,
        held_from=provider_name,
        last_transition_time=now if has_flipped else stored.last_transition_time,
        # When flapping has just ended, the count of changes starts again.
        changed_at=changes if was_steady and changes else None,
        # Keep the provider's generation as of its last change of answer. If the generation differs at the
        # next change, the provider was edited, and that change does not count as flapping.
        generation=verdict.generation if has_flipped else stored.generation,
    )


# A provider that changes its answer too often


def _unannounced_changes(
    verdict: Verdict,
    stored: SpotScheduleStatus,
    provider_name: str | None,
    now: datetime,
    due: datetime | None,
) -> tuple[datetime, ...]:
    """Return the times of the provider's last three unannounced changes of its answer.

    An announced change empties the list. So does an edit of the provider or of `spec.schedule`.
    """
    has_new_generation = stored.generation not in (None, verdict.generation)
    is_other_provider = stored.held_from not in (None, provider_name)
    if has_new_generation or is_other_provider:
        return ()  # an edit ends the flapping, even if the answer is the same
    was_unsteady = stored.ignored_answer is not None
    earlier_changes = stored.changed_at or ()
    # During flapping, the provider's real answer is in `ignored_answer`, and `active` may differ from it.
    last_answer = stored.ignored_answer if was_unsteady else stored.active
    has_answer_changed = last_answer is not None and last_answer is not verdict.active
    if not has_answer_changed:
        return earlier_changes
    if _is_announced_change(stored, now, due):
        return ()
    return (*earlier_changes, now)[-_UNSTEADY_CHANGE_COUNT:]


def _is_announced_change(stored: SpotScheduleStatus, now: datetime, announced_at: datetime | None) -> bool:
    if announced_at is None or add_clamped(now, _CLOCK_SKEW) < announced_at:
        return False
    # A provider may leave its `nextTransitionTime` in the past. It announced one change, not all that follow.
    last_change = stored.changed_at[-1] if stored.changed_at else stored.last_transition_time
    return last_change is None or last_change < announced_at


def _is_unsteady(
    stored: SpotScheduleStatus, changes: tuple[datetime, ...], now: datetime, window: timedelta
) -> bool:
    if not changes or not window:
        return False
    was_unsteady = stored.ignored_answer is not None
    if was_unsteady:
        # If the clock was set back, the last change may be far in the future. `abs` ends the flapping then.
        return abs(now - changes[-1]) < window
    has_just_changed = changes != stored.changed_at
    return (
        has_just_changed
        and len(changes) == _UNSTEADY_CHANGE_COUNT
        and changes[-1] <= add_clamped(changes[0], window)
    )


def _unsteady_status(
    verdict: Verdict,
    stored: SpotScheduleStatus,
    changes: tuple[datetime, ...],
    provider_name: str | None,
    window: timedelta,
) -> SpotScheduleStatus:
    active = stored.active and verdict.active
    has_flipped = active is not stored.active
    minutes = round(window.total_seconds() / 60)
    return attrs.evolve(
        stored,
        resolved=True,
        active=active,
        last_transition_time=changes[-1] if has_flipped else stored.last_transition_time,
        reason=reasons.PROVIDER_UNSTEADY,
        message=messages.provider_unsteady(provider_name, minutes),
        ignored_answer=verdict.active,
        changed_at=changes,
    )


def steady_at(schedule_status: SpotScheduleStatus, window: timedelta) -> datetime | None:
    """Return when a flapping answer counts again, if it does not change until then; None if none flaps."""
    if schedule_status.ignored_answer is None or not schedule_status.changed_at:
        return None
    return add_clamped(schedule_status.changed_at[-1], window)


@attrs.define(kw_only=True)
class Effective:
    """The schedule's answer that counts: the present one, else the last one that was read.

    Attributes:
        decider: PROVIDER, HELD (an earlier answer), or NEVER_RESOLVED (no answer was ever read).
        text: one sentence for people.
    """

    active: bool
    decider: Decider
    text: str


def effective_answer(
    verdict: Verdict, schedule_status: SpotScheduleStatus, *, machine_exists: bool
) -> Effective:
    """Return the answer that counts. `schedule_status` is the result of `spot_schedule`.

    Without any answer, the result is `machine_exists`. That protects a fleet that is restored from a backup:
    it has no status, and perhaps no provider yet.
    """
    if verdict.active is not None:
        if schedule_status.active is verdict.active:
            return Effective(active=verdict.active, decider=Decider.PROVIDER, text=verdict.message)
        # The present answer is ignored: the provider flaps, or the answer depends on an overdue member.
        return Effective(
            active=bool(schedule_status.active), decider=Decider.HELD, text=schedule_status.message or ""
        )
    text = schedule_status.message or verdict.message
    if schedule_status.active is not None:
        # For up to `STALE_GRACE`, status stays resolved, and the stored answer counts as the present one.
        is_briefly_stale = schedule_status.resolved
        decider = Decider.PROVIDER if is_briefly_stale else Decider.HELD
        return Effective(active=schedule_status.active, decider=decider, text=text)
    return Effective(active=machine_exists, decider=Decider.NEVER_RESOLVED, text=text)
