"""What the forecast of a live cluster does not know. The faults behind it are findings, in attention.py."""

from collections.abc import Iterator
from datetime import datetime

from fivespot.core.decision.lending import is_switched_off
from fivespot.core.decision.want.verdict import pending_change
from fivespot.core.library.simulation.announcements import announcement_in_words
from fivespot.core.library.simulation.results import Run
from fivespot.core.library.simulation.schedules import ProviderKey, Providers, SimulatedProvider
from fivespot.core.library.simulation.unanswered import unanswered_intervals
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import count_with_noun, join_first_names
from fivespot.core.times.instant import format_instant


def forecast_caveats(run: Run) -> tuple[Remark, ...]:
    """Return a warning for each assumption about a provider on which a machine's forecast depends.

    The warnings do not change with `run.start`, so that `status --watch` can compare them.
    """
    providers = Providers(run.fleet.providers)
    machines = (each for each in run.fleet.machines if not is_switched_off(each.view))
    followers = {
        key: [machine.key for machine in group]
        for key, group in grouped(machines, lambda each: each.provider_key).items()
        if key is not None
    }
    assumptions = {
        providers[key].provider.label: text
        for key in sorted(providers.at_or_below(followers))
        if key in providers and (text := _assumption(providers[key], run.start, run.end))
    }
    alike = grouped(assumptions, assumptions.__getitem__)
    caveats = [
        warning(
            "AnswerAssumed", "", f"{'each of ' if len(labels) > 1 else ''}{join_first_names(labels)} {text}"
        )
        for text, labels in alike.items()
    ]
    if keys := [key for root in _without_current_answer(run, providers) for key in followers.get(root, ())]:
        text = (
            f"the hours and changes of {count_with_noun(len(keys), 'machine')} are unknown while a schedule "
            f"has no readable answer, or is late with an announced change: {join_first_names(keys)}"
        )
        caveats.append(warning("ForecastUnknown", "", text, machines=sorted(keys)))
    return tuple(caveats)


def _assumption(provider: SimulatedProvider, start: datetime, end: datetime) -> str:
    verdict = provider.verdict
    if provider.logic is not None or not verdict.resolved:
        return ""
    if (change_at := pending_change(verdict)) is not None:
        return announcement_in_words(verdict, change_at) if start < change_at < end else ""
    word = "active" if verdict.active else "inactive"
    if verdict.active_until is None or verdict.active_until <= start:
        return f"announces no change; its answers are unknown, and the forecast assumes that it stays {word}"
    if verdict.active_until < end:
        return (
            f"is active until at least {format_instant(verdict.active_until)}; "
            "its later answers are unknown, and the forecast assumes that it stays active"
        )
    return ""


def _without_current_answer(run: Run, providers: Providers) -> Iterator[ProviderKey]:
    """Yield the followed providers that lack an answer at some time, or depend on a missed announcement."""
    answering = {(it.kind, it.namespace, it.name) for it in run.providers if not unanswered_intervals(it)}
    late = {key for key, provider in providers.items() if _is_late(provider, run.start)}
    for root in {story.provider for story in run.machines if story.provider is not None}:
        if root not in answering or not late.isdisjoint(providers.at_or_below([root])):
            yield root


def _is_late(provider: SimulatedProvider, now: datetime) -> bool:
    change_at = pending_change(provider.verdict) if provider.logic is None else None
    return change_at is not None and change_at <= now
