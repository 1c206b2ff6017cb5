"""Composites that never have an answer, and those whose members leave a short gap."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from itertools import takewhile
from typing import Final

from fivespot.core.decision.want.messages import FAIL_SAFE
from fivespot.core.library.fleet import Fleet, Provider
from fivespot.core.library.simulation.periods import periods
from fivespot.core.library.simulation.schedules import Providers
from fivespot.core.library.simulation.unknown_answers import nesting_fault
from fivespot.core.provider.composite import Composite
from fivespot.core.schedule.gaps import SHORT_GAP_SECONDS, gap_effect_text
from fivespot.core.times.instant import format_instant

_AHEAD: Final = timedelta(days=7)


def composite_pitfalls(
    fleet: Fleet, providers: Providers, at: datetime | None
) -> Iterator[tuple[Provider, str, str]]:
    """Yield composite, field and advice for each composite that never has an answer, or has a short gap.

    Gaps are searched only in the week after `at`, and not at all without `at`.
    """
    used = {machine.provider_key for machine in fleet.machines}
    for provider in fleet.providers:
        logic = providers[provider.key].logic
        if not isinstance(logic, Composite):
            continue
        field = f"spec.{logic.operator}"
        if fault := nesting_fault(providers, provider.key):
            yield provider, field, f"it never has an answer: {fault}; {FAIL_SAFE}"
        elif at is not None and provider.key in used and (text := _first_gap(providers, provider, at)):
            yield provider, field, text


def _first_gap(providers: Providers, provider: Provider, at: datetime) -> str | None:
    for period in takewhile(lambda it: it.start - at <= _AHEAD, periods(providers, provider.key, at)):
        seconds = period.length.total_seconds()
        if period.start > at and not period.active and seconds <= SHORT_GAP_SECONDS:
            remedy = 'let the windows of its members touch, as with end: "24:00" and start: "00:00"'
            return f"from {format_instant(period.start)} it is {gap_effect_text(seconds)}; {remedy}"
    return None
