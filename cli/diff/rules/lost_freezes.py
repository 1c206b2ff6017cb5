"""Find a freeze, a holiday or an exam week that a change removes, and that is after the compared time.

A freeze is a time in which the old schedule is inactive, although it was active a week earlier. That tells it
from an edit of the weekly hours, which the compared time shows.
"""

from collections.abc import Collection, Iterator
from datetime import MAXYEAR, UTC, datetime, timedelta
from typing import Final

from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.fleet import Fleet, Provider
from fivespot.core.library.intervals import Interval, clipped, merged, without
from fivespot.core.library.simulation.results import ProviderStory
from fivespot.core.library.simulation.run import simulate
from fivespot.core.library.simulation.schedules import ProviderKey, Providers
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names
from fivespot.core.times.instant import format_instant
from fivespot.core.times.zones import zone

_AHEAD: Final = timedelta(days=366)
_WEEK: Final = timedelta(weeks=1)
_DATED_FIELDS: Final = ("holidays", "overrides", "earlyCloses", "validFrom", "validThrough")


def lost_freezes(old: Fleet, new: Fleet, edited: Collection[str], after: datetime) -> Iterator[Remark]:
    """Yield a warning for each time at which machines first lose a freeze, in the year `after` an instant.

    `edited` has the labels of the objects whose specs differ.
    """
    if not 1 < after.year < MAXYEAR - 1:
        return
    providers = Providers(old.providers)
    old_keys = {each.key: each.provider_key for each in old.machines}
    followers = grouped(new.machines, lambda each: (old_keys.get(each.key), each.provider_key))
    changed = [
        (old_key, new_key)
        for old_key, new_key in followers
        if old_key and new_key
        if any(
            value_at(it.body, "spec", field) for it in _below(providers, [old_key]) for field in _DATED_FIELDS
        )
        if old_key != new_key or any(it.label in edited for it in _below(providers, [old_key]))
    ]
    if not changed:
        return
    before = _stories(providers, [key for key, _ in changed], after)
    afterwards = _stories(Providers(new.providers), [key for _, key in changed], after)
    machines_by_start: dict[datetime, list[str]] = {}
    for old_key, new_key in changed:
        if old_key in before and new_key in afterwards:
            freezes = _freezes(before[old_key], after)
            if lost := without(freezes, without(freezes, _windows(afterwards[new_key]))):
                machines_by_start.setdefault(lost[0][0], []).extend(
                    it.key for it in followers[old_key, new_key]
                )
    for start, keys in sorted(machines_by_start.items()):
        names = join_first_names(keys)
        at = format_instant(start)
        text = f"from {at}, after the compared time, {names} would be lent on dates that are now kept free"
        yield warning("FreezeLost", names, text, f"to see the hours, add --from {at}", sorted(keys))


def _below(providers: Providers, roots: Collection[ProviderKey]) -> list[Provider]:
    return [providers[key].provider for key in sorted(providers.at_or_below(roots)) if key in providers]


def _stories(
    providers: Providers, roots: list[ProviderKey], after: datetime
) -> dict[ProviderKey, ProviderStory]:
    run = simulate(Fleet(providers=tuple(_below(providers, roots))), start=after - _WEEK, end=after + _AHEAD)
    return {(story.kind, story.namespace, story.name): story for story in run.providers}


def _freezes(story: ProviderStory, after: datetime) -> list[Interval]:
    def next_week(at: datetime) -> datetime:
        return (at.astimezone(zone(story.timezone)) + _WEEK).astimezone(UTC)

    windows = _windows(story)
    expected = merged((next_week(start), next_week(end)) for start, end in windows)
    return without(clipped(expected, after, after + _AHEAD), windows)


def _windows(story: ProviderStory) -> list[Interval]:
    return merged((each.start, each.end) for each in story.intervals if each.active)
