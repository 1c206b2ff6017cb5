"""The times of a run in which machines get no answer from their provider, and so keep their state."""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Final

from fivespot.core.library.intervals import Interval, clipped, hours_of, merged, within, without
from fivespot.core.library.simulation.machine_story import MachineStory
from fivespot.core.library.simulation.results import ProviderStory, Run
from fivespot.core.library.simulation.schedules import ProviderKey, Providers
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import count_with_noun, join_first_names
from fivespot.core.times.instant import format_instant

_MAX_TIMES_NAMED: Final = 3


def unanswered_intervals(story: ProviderStory) -> tuple[Interval, ...]:
    """Return when a provider has no answer."""
    return tuple(merged((each.start, each.end) for each in story.intervals if each.active is None))


def followed_providers(
    story: MachineStory, run: Run
) -> Iterator[tuple[ProviderKey | None, datetime, datetime]]:
    """Yield each provider that a machine follows, with start and end. A script may give it another one."""
    starts = [(run.start, story.provider), *story.moves]
    ends = [*(at for at, _ in story.moves), run.end]
    for (start, key), end in zip(starts, ends, strict=True):
        if start < end:
            yield key, start, end


def unanswered_warnings(
    run: Run, providers: Providers, reported: Collection[ProviderKey]
) -> Iterator[Remark]:
    """Yield a warning, with the times, for each provider that leaves its machines without an answer.

    Another warning says that the providers in `reported` have no answer. The times that they explain, also as
    members of a composite, are left out.
    """
    silent = {
        (story.kind, story.namespace, story.name): intervals
        for story in run.providers
        if (intervals := unanswered_intervals(story))
    }
    if not silent:
        return
    followed = Counter(span for story in run.machines for span in followed_providers(story, run))
    machine_counts = Counter[ProviderKey]()
    times: dict[ProviderKey, list[Interval]] = {}
    for (key, start, end), count in followed.items():
        if key is None or key not in silent:
            continue
        below = providers.at_or_below([key])
        if any(each not in providers for each in below if each in reported):
            continue  # a missing member has no answer at any time
        explained = merged(span for each in below if each in reported for span in silent.get(each, ()))
        if unexplained := without(clipped(silent[key], start, end), explained):
            machine_counts[key] += count
            times.setdefault(key, []).extend(unexplained)
    for key in sorted(times):
        spans = merged(times[key])
        machines = count_with_noun(machine_counts[key], "machine")
        label = providers[key].provider.label
        text = (
            f"{label} has no answer for {machines} "
            f"{_in_words(spans)}{_cause(key, spans, providers, silent)}; "
            "meanwhile, machines keep their state, so a lent host stays lent"
        )
        yield warning("NoAnswer", label, text)


def _in_words(intervals: Sequence[Interval]) -> str:
    named = [f"from {format_instant(a)} to {format_instant(b)}" for a, b in intervals[:_MAX_TIMES_NAMED]]
    if more := len(intervals[_MAX_TIMES_NAMED:]):
        named.append(count_with_noun(more, "more time"))
    return f"{' and '.join(named)} ({hours_of(intervals):,.1f} h)"


def _cause(
    key: ProviderKey,
    intervals: Sequence[Interval],
    providers: Providers,
    silent: Mapping[ProviderKey, Sequence[Interval]],
) -> str:
    concurrent = {
        member
        for member in providers.at_or_below([key]) - {key}
        if any(within(silent.get(member, ()), start, end) for start, end in intervals)
    }
    deepest = [member for member in concurrent if concurrent.isdisjoint(providers[member].member_keys)]
    names = [f"{kind}/{name}" for kind, _, name in deepest]
    return f", for lack of one from {join_first_names(names)}" if names else ""
