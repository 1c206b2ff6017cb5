"""Find a freeze, a holiday or an exam week that a change removes, and that is after the compared time.

A freeze is a time in which the old schedule is inactive only because of its dates, or those of its members.
That tells it from an edit of the weekly hours, which the compared time shows.
"""

from collections.abc import Collection, Iterable, Iterator
from datetime import MAXYEAR, datetime, timedelta
from typing import Final

import attrs

from fivespot.core.api.kinds import SCHEDULE_KINDS
from fivespot.core.library.fleet import Fleet, Provider
from fivespot.core.library.intervals import Interval, within
from fivespot.core.library.simulation.run import simulate
from fivespot.core.library.simulation.schedules import ProviderKey, Providers
from fivespot.core.library.statements import grouped
from fivespot.core.public.remarks import Remark, warning
from fivespot.core.texts.phrases import join_first_names
from fivespot.core.times.instant import format_instant

_AHEAD: Final = timedelta(days=366)
_DATED_FIELDS: Final = ("holidays", "overrides", "earlyCloses")


def lost_freezes(old: Fleet, new: Fleet, edited: Collection[str], after: datetime) -> Iterator[Remark]:
    """Yield a warning for each time at which machines first lose a freeze, in the year `after` an instant.

    `edited` has the labels of the objects whose specs differ.
    """
    if after.year >= MAXYEAR - 1:
        return
    providers = Providers(old.providers)
    old_keys = {each.key: each.provider_key for each in old.machines}
    followers = grouped(new.machines, lambda each: (old_keys.get(each.key), each.provider_key))

    def may_lose_freeze(old_key: ProviderKey, new_key: ProviderKey) -> bool:
        members = _below(providers, [old_key])
        is_changed = old_key != new_key or any(each.label in edited for each in members)
        return is_changed and any(map(_has_dates, members))

    changed = [
        (old_key, new_key)
        for old_key, new_key in followers
        if old_key and new_key and may_lose_freeze(old_key, new_key)
    ]
    if not changed:
        return
    dated = _below(providers, [key for key, _ in changed])
    before = _times(dated, after, active=False)
    usual = _times(map(_without_dates, dated), after, active=True)
    afterwards = _times(_below(Providers(new.providers), [key for _, key in changed]), after, active=True)
    machines_by_start: dict[datetime, list[str]] = {}
    for old_key, new_key in changed:
        if lost := _common(_common(before[old_key], usual[old_key]), afterwards.get(new_key, [])):
            machines_by_start.setdefault(lost[0][0], []).extend(it.key for it in followers[old_key, new_key])
    for start, keys in sorted(machines_by_start.items()):
        names = join_first_names(keys)
        at = format_instant(start)
        text = f"from {at}, after the compared time, {names} would be lent on dates that are now kept free"
        yield warning("FreezeLost", names, text, f"to see the hours, add --from {at}", sorted(keys))


def _below(providers: Providers, roots: Collection[ProviderKey]) -> list[Provider]:
    return [providers[key].provider for key in sorted(providers.at_or_below(roots)) if key in providers]


def _has_dates(provider: Provider) -> bool:
    return provider.kind in SCHEDULE_KINDS and any(map(provider.body["spec"].get, _DATED_FIELDS))


def _without_dates(provider: Provider) -> Provider:
    if not _has_dates(provider):
        return provider
    spec = {field: value for field, value in provider.body["spec"].items() if field not in _DATED_FIELDS}
    return attrs.evolve(provider, body={**provider.body, "spec": spec})


def _times(
    providers: Iterable[Provider], after: datetime, *, active: bool
) -> dict[ProviderKey, list[Interval]]:
    """Return when each provider gives this answer."""
    run = simulate(Fleet(providers=tuple(providers)), start=after, end=after + _AHEAD)
    return {
        (story.kind, story.namespace, story.name): [
            (it.start, it.end) for it in story.intervals if it.active is active
        ]
        for story in run.providers
    }


def _common(one: list[Interval], other: list[Interval]) -> list[Interval]:
    return [part for start, end in one for part in within(other, start, end)]
