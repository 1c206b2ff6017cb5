"""Merge the machines of a run into groups with the same provider and the same timeline."""

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Final, NamedTuple

import attrs

from fivespot.core.decision.phase import Phase
from fivespot.core.simulation.run import MachineStory, ProviderStory, Run
from fivespot.core.simulation.schedules import ProviderKey
from fivespot.core.views.activity import WANTED, Activity, activity_of
from fivespot.core.views.causes import short_cause
from fivespot.core.views.spans import Span, hours_of, union

_OWN_CAUSE: Final = (Phase.EMERGENCY_REMOVE, Phase.DISABLED, Phase.ERROR)
"""In these phases, two machines of one schedule may have different causes."""


class Period(NamedTuple):
    """One activity from `start` up to, but without, `end`. `cause` is why it began; empty for a wanted machine."""

    start: datetime
    end: datetime
    activity: Activity
    cause: str = ""


@attrs.frozen(kw_only=True, eq=False)
class Timeline:
    """What each machine of a group does.

    Attributes:
        names: of the machines. The causes are those of the first one. Empty for a provider without machines.
        timezone: of the provider.
        periods: in order. They end early if the machines are deleted.
        unanswered: when the provider has no answer, so that the machines stay as they are.
    """

    namespace: str
    names: tuple[str, ...]
    provider: ProviderKey | None
    timezone: str
    periods: tuple[Period, ...]
    unanswered: tuple[Span, ...] = ()

    @property
    def machines(self) -> list[str]:
        """`namespace/name` of each machine."""
        return [f"{self.namespace}/{name}" for name in self.names]

    @property
    def schedule(self) -> str:
        """`namespace/name` of the provider."""
        return f"{self.namespace}/{self.provider[2] if self.provider else '(no schedule)'}"

    @property
    def hours(self) -> float:
        """The hours for which one machine is lent."""
        return hours_of(self.spans(Activity.LENT))

    def spans(self, *activities: Activity) -> tuple[Span, ...]:
        """Return when the machines have one of the activities."""
        return union((each.start, each.end) for each in self.periods if each.activity in activities)


def timelines(run: Run, represented: Mapping[str, Sequence[str]] | None = None) -> tuple[Timeline, ...]:
    """Return the groups of a run by schedule, the largest first. A run without machines has one for each provider.

    `represented` has, by `namespace/name` of a simulated machine, the names of all machines that it was simulated for.
    """
    if not run.machines:
        return tuple(_of_provider(story) for story in run.providers)
    groups: dict[Hashable, tuple[MachineStory, list[str]]] = {}
    for stories in run.groups:
        _, names = groups.setdefault(_course(stories[0]), (stories[0], []))
        for story in stories:
            names += represented[f"{story.namespace}/{story.name}"] if represented else [story.name]
    providers = {(story.kind, story.namespace, story.name): story for story in run.providers}
    found = []
    for story, names in groups.values():
        provider = providers.get(story.provider) if story.provider else None
        found.append(
            Timeline(
                namespace=story.namespace,
                names=tuple(names),
                provider=story.provider,
                timezone=provider.timezone if provider else "UTC",
                periods=tuple(_periods(story)),
                unanswered=_unanswered(provider) if provider else ((run.start, run.end),),
            )
        )
    return tuple(sorted(found, key=lambda each: (each.schedule, -len(each.names))))


def machine_hours(groups: Iterable[Timeline]) -> float:
    """Return the hours lent, summed over all machines."""
    return sum((group.hours * len(group.names) for group in groups), 0.0)


def main_zone(groups: Iterable[Timeline]) -> str:
    """Return the time zone of most machines."""
    zones = Counter[str]()
    for group in groups:
        zones[group.timezone] += len(group.names)
    return max(zones, key=zones.__getitem__, default="UTC")


def _course(story: MachineStory) -> Hashable:
    """Return a value that is equal for the machines of one group."""
    changes = story.changes
    steps = tuple((each.at, each.after, each.decided_by) for each in changes)
    causes = tuple(each.cause.replace(story.name, "") for each in changes if each.after in _OWN_CAUSE)
    return story.namespace, story.provider, steps, causes


def _periods(story: MachineStory) -> Iterator[Period]:
    changes = story.changes
    provider = f"{story.provider[0]}/{story.provider[2]}" if story.provider else "no provider"
    ends = [*(change.at for change in changes[1:]), story.end]
    for change, end in zip(changes, ends, strict=False):
        if change.after is not None and end > change.at:
            activity = activity_of(change.after.value, change.decided_by)
            # The message of a wanted machine only names its Node.
            yield Period(
                change.at, end, activity, "" if activity in WANTED else short_cause(change, provider)
            )


def _unanswered(story: ProviderStory) -> tuple[Span, ...]:
    return union((each.start, each.end) for each in story.intervals if each.active is None)


def _of_provider(story: ProviderStory) -> Timeline:
    return Timeline(
        namespace=story.namespace,
        names=(),
        provider=(story.kind, story.namespace, story.name),
        timezone=story.timezone,
        periods=tuple(
            Period(each.start, each.end, Activity.LENT if each.active else Activity.NOT_LENT)
            for each in story.intervals
        ),
        unanswered=_unanswered(story),
    )
