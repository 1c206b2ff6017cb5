"""Warn if a provider's stored status contradicts the verdict that a dry run computes from its spec.

The controller reads only the status, so a cluster would then not do what the dry run shows.
"""

from collections.abc import Iterator
from datetime import datetime

from fivespot.core.decision.want.messages import VERDICT_NAMES
from fivespot.core.decision.want.verdict import Verdict
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.history import is_in_past
from fivespot.core.library.simulation.schedules import Providers
from fivespot.core.public.remarks import Remark, warning


def stored_verdict_warnings(fleet: Fleet, at: datetime, now: datetime) -> Iterator[Remark]:
    """Yield a warning for each computed provider whose stored status gives another verdict for `at`."""
    providers = Providers(fleet.providers)
    stored = {key: it.verdict for key, it in providers.items() if it.logic is not None and it.view.status}
    if not stored:
        return
    for key in providers.members_first():
        providers.advance_one(key, at)
    for key, verdict in sorted(stored.items()):
        computed = providers[key].verdict.active
        if computed is not verdict.active and _applies_at(verdict, at, now):
            reason = "" if verdict.resolved else f" ({verdict.reason})"
            label = providers[key].provider.label
            text = (
                f"{label} is computed as {VERDICT_NAMES[computed]}, but its stored status is "
                f"{VERDICT_NAMES[verdict.active]}{reason}. The controller reads the stored status"
            )
            remedy = "for its decision, run `5spot explain MACHINE` without --at"
            yield warning("StoredVerdictDiffers", label, text, remedy)


def _applies_at(stored: Verdict, at: datetime, now: datetime) -> bool:
    """A status covers the present, and the time between its two transitions. A fault has no known end."""
    is_present = at <= now and not is_in_past(at, now)
    is_between_transitions = (stored.last_transition or now) <= at < (stored.next_transition or now)
    return not stored.resolved or is_present or is_between_transitions
