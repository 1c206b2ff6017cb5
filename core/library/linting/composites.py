"""Composites that never have an answer, and those whose members leave a short gap."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from itertools import takewhile
from typing import Final

from fivespot.core.decision.want.messages import FAIL_SAFE
from fivespot.core.library.fleet import Fleet, Provider, about
from fivespot.core.library.simulation.periods import periods
from fivespot.core.library.simulation.schedules import Providers
from fivespot.core.library.simulation.unknown_answers import nesting_fault
from fivespot.core.provider.composite import Composite
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.schedule.gaps import SHORT_GAP_SECONDS, gap_effect_text
from fivespot.core.times.instant import format_instant

_AHEAD: Final = timedelta(days=7)
_LET_TOUCH: Final = 'let the windows of its members touch, as with end: "24:00" and start: "00:00"'


def composite_pitfalls(fleet: Fleet, providers: Providers, at: datetime | None) -> Iterator[Remark]:
    """Yield a warning for each composite that never has an answer, or has a short gap.

    Gaps are searched only in the week after `at`, and not at all without `at`.
    """
    used = {machine.provider_key for machine in fleet.machines}
    for provider in fleet.providers:
        logic = providers[provider.key].logic
        if not isinstance(logic, Composite):
            continue
        field = f"spec.{logic.operator}"
        if fault := nesting_fault(providers, provider.key):
            text = f"it never has an answer: {fault}; {FAIL_SAFE}"
            yield about(provider, warning.on_field("NeverAnswers", field, None, text))
        elif at is not None and provider.key in used and (gap := _first_gap(providers, provider, at)):
            yield about(provider, warning.on_field("ShortGap", field, None, gap, _LET_TOUCH))


def _first_gap(providers: Providers, provider: Provider, at: datetime) -> str | None:
    for period in takewhile(lambda it: it.start - at <= _AHEAD, periods(providers, provider.key, at)):
        seconds = period.length.total_seconds()
        if period.start > at and not period.active and seconds <= SHORT_GAP_SECONDS:
            return f"from {format_instant(period.start)} it is {gap_effect_text(seconds)}"
    return None
