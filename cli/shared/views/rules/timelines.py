"""Merge the machines of a run into groups with the same provider and the same timeline."""

import functools
import re
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from math import fsum
from typing import Final, NamedTuple

import attrs

from fivespot.cli.shared.views.rules.activity import JOINING_OR_LENT, Activity, activity_of
from fivespot.core.api import reasons
from fivespot.core.decision.phase import Phase
from fivespot.core.library.intervals import Interval, clipped, hours_of, merged
from fivespot.core.library.simulation.history import Change
from fivespot.core.library.simulation.machine_story import MachineStory
from fivespot.core.library.simulation.results import ProviderStory, Run
from fivespot.core.library.simulation.schedules import ProviderKey
from fivespot.core.library.simulation.script.events import ScriptEvent
from fivespot.core.library.simulation.unanswered import followed_providers, unanswered_intervals
from fivespot.core.library.statements import grouped, meaning_of

_PHASES_WITH_OWN_CAUSE: Final = (Phase.EMERGENCY_REMOVE, Phase.DISABLED, Phase.ERROR)
"""In these phases, two machines of one schedule may have different causes."""
_Causes = tuple[str, ...]
"""The cause of each change of a machine."""


class ActivitySpan(NamedTuple):
    """An interval, from `start` to before `end`, in which a machine has one activity.

    `cause` says why; it is empty for a usual join.
    """

    start: datetime
    end: datetime
    activity: Activity
    cause: str = ""


@attrs.frozen(kw_only=True, eq=False)
class Timeline:
    """What each machine of a group does.

    Attributes:
        names: the names of the machines. Empty for a provider without machines.
        timezone: the time zone of the provider.
        periods: the activities, in order of time. They end early if the machines are deleted.
        unanswered: when the provider has no answer, so that the fail-safe state applies.
    """

    namespace: str
    names: tuple[str, ...]
    provider: ProviderKey | None
    timezone: str
    periods: tuple[ActivitySpan, ...]
    unanswered: tuple[Interval, ...] = ()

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

    def spans(self, *activities: Activity) -> tuple[Interval, ...]:
        """Return when the machines have one of the activities."""
        return tuple(merged((each.start, each.end) for each in self.periods if each.activity in activities))


def timelines(run: Run, causes: Mapping[str, Hashable] | None = None) -> tuple[Timeline, ...]:
    """Return one timeline for each group of machines that behave alike, by schedule, the largest first.

    If the run has no machines, each provider gets a timeline.

    `causes` is for a view that shows why machines wait. It has the causes that a real cluster reports, by
    `namespace/name`. With it, only machines with the same causes, reported or simulated, share a group.
    """
    if not run.machines:
        return tuple(_provider_timeline(story) for story in run.providers)
    providers = {(story.kind, story.namespace, story.name): story for story in run.providers}
    unsorted = [_group_timeline(group, providers, run) for group in _timeline_groups(run, causes)]
    return tuple(sorted(unsorted, key=lambda each: (each.schedule, -len(each.names))))


class _Group(NamedTuple):
    """The machines of one timeline, and the causes from each simulation that stands for some of them."""

    stories: list[MachineStory]
    simulated_causes: list[_Causes]


def _timeline_groups(run: Run, reported_causes: Mapping[str, Hashable] | None) -> list[_Group]:
    """Group the machines that have the same provider, phase changes and causes.

    `reported_causes` is `causes` of `timelines`; None if the view shows no causes.
    """
    groups: dict[Hashable, _Group] = {}
    course_numbers: dict[Hashable, int] = {}
    applied_reclaims = (event for event in run.script if event.reason and not event.ignored)
    reclaims_by_machine = grouped(applied_reclaims, lambda event: event.machine)
    for stories in run.groups:  # the histories of the machines that share one simulation
        changes = stories[0].changes
        # A course is a provider with a list of phase changes. Its number is a short key for it.
        course = course_numbers.setdefault(_course_key(stories[0], changes), len(course_numbers))
        simulated_causes = _causes_with_placeholders(stories[0])
        parts = _split_by_causes(stories, changes, reclaims_by_machine, reported_causes)
        for causes_key, part in parts.items():
            group = groups.setdefault((course, causes_key), _Group(stories=[], simulated_causes=[]))
            group.stories.extend(part)
            group.simulated_causes.append(simulated_causes)
    return list(groups.values())


def _causes_with_placeholders(story: MachineStory) -> _Causes:
    """Return the cause of each phase change in the simulation that stands for this machine.

    If several machines share the simulation, the texts have placeholders instead of the machines' names.
    """
    return tuple(map(_cause_text, story.representative.changes))


def _split_by_causes(
    stories: Iterable[MachineStory],
    changes: Sequence[Change],
    reclaims_by_machine: Mapping[str | None, Sequence[ScriptEvent]],
    reported_causes: Mapping[str, Hashable] | None,
) -> dict[Hashable, list[MachineStory]]:
    """Split the histories of machines that have the same phase `changes` by the causes of these changes.

    The reasons of scripted reclaims are always compared. If the view shows causes, so are the reported ones,
    and why a machine waits for its host.
    """
    compares_host_waits = reported_causes is not None and any(map(_waits_for_host, changes))
    parts: dict[Hashable, list[MachineStory]] = {}
    for story in stories:
        host_wait_causes: _Causes = ()
        if compares_host_waits:
            host_wait_causes = tuple(change.cause for change in story.changes if _waits_for_host(change))
        reclaim_reasons = tuple(event.reason for event in reclaims_by_machine.get(story.key, ()))
        reported = reported_causes.get(story.key) if reported_causes else None
        parts.setdefault((host_wait_causes, reclaim_reasons, reported), []).append(story)
    return parts


def _group_timeline(group: _Group, providers: Mapping[ProviderKey, ProviderStory], run: Run) -> Timeline:
    """Return the timeline of a group, which is that of its first machine by name."""
    first = min(group.stories, key=lambda story: story.name)
    provider = providers.get(first.provider) if first.provider else None
    # The causes of several machines may differ; those of a single machine need no comparison.
    causes_to_compare = group.simulated_causes if len(group.stories) > 1 else []
    return Timeline(
        namespace=first.namespace,
        names=tuple(sorted(story.name for story in group.stories)),
        provider=first.provider,
        timezone=provider.timezone if provider else "UTC",
        periods=tuple(_activity_spans(first, causes_to_compare)),
        unanswered=tuple(merged(_without_answer(first, providers, run))),
    )


def machine_hours(groups: Iterable[Timeline]) -> float:
    """Return the hours lent, summed over all machines."""
    return fsum(group.hours * len(group.names) for group in groups)


def main_zone(groups: Iterable[Timeline]) -> str:
    """Return the time zone of most machines' schedules, in which a view shows times by default."""
    zones = Counter[str]()
    for group in groups:
        zones[group.timezone] += len(group.names)
    return max(zones, key=zones.__getitem__, default="UTC")


def _course_key(story: MachineStory, changes: Sequence[Change]) -> Hashable:
    """Return a key that is equal for machines with the same provider and the same phase changes.

    `story.moves` are the machine's switches to another provider.
    """
    steps = tuple((each.at, each.after, each.decided_by) for each in changes)
    # In some phases, such as Error, machines of one schedule may differ in their reasons.
    own_reasons = tuple(each.reason for each in changes if each.after in _PHASES_WITH_OWN_CAUSE)
    return story.namespace, story.provider, story.moves, steps, own_reasons


def _cause_text(change: Change) -> str:
    return change.summary or change.cause


def _waits_for_host(change: Change) -> bool:
    """Whether the machine is wanted after this change, but must wait because another one has its host."""
    return change.after is Phase.PENDING and change.reason == reasons.HOST_SHARED


def _activity_spans(story: MachineStory, causes_per_simulation: Sequence[_Causes]) -> Iterator[ActivitySpan]:
    """Yield the activities of a group of machines, in order of time. `story` is its first machine's history.

    The machines have the same phase changes, but may come from several simulations. Each entry of
    `causes_per_simulation` has one simulation's cause for each change.
    """
    changes = story.changes
    ends = [*(change.at for change in changes[1:]), story.end]
    for index, (change, end) in enumerate(zip(changes, ends, strict=False)):
        is_lasting = end > change.at
        if change.after is None or not is_lasting:  # `after` is None once the machine is deleted
            continue
        activity = activity_of(change.after.value, change.decided_by)
        # Show no cause for a usual join: its message only names the Node.
        is_usual_join = activity in JOINING_OR_LENT and not _waits_for_host(change)
        cause = "" if is_usual_join else short_cause(change, _provider_label_at(story, change.at))
        if cause and any(causes[index] != _cause_text(change) for causes in causes_per_simulation):
            # The text does not fit all machines, so show it only as an example.
            meaning = f"{meaning_of(change.reason)}. " if change.reason else ""
            cause = f"{meaning}For example, {story.name}: {cause}"
        yield ActivitySpan(change.at, end, activity, cause)


def _provider_label_at(story: MachineStory, at: datetime) -> str:
    """Return `Kind/name` of the provider that the machine follows at this instant."""
    key = next((moved_to for moved_at, moved_to in reversed(story.moves) if moved_at <= at), story.provider)
    if key is None:
        return "no provider"
    kind, _, name = key
    return f"{kind}/{name}"


def _without_answer(
    story: MachineStory, providers: Mapping[ProviderKey, ProviderStory], run: Run
) -> Iterator[Interval]:
    """Yield the intervals in which the machine gets no answer from its provider, or has no provider."""
    for key, start, end in followed_providers(story, run):
        provider = providers.get(key) if key else None
        if provider is None:
            yield start, end
        else:
            yield from clipped(unanswered_intervals(provider), start, end)


def _provider_timeline(story: ProviderStory) -> Timeline:
    """Return a timeline for a provider without machines, which shows its active time as lent."""
    return Timeline(
        namespace=story.namespace,
        names=(),
        provider=(story.kind, story.namespace, story.name),
        timezone=story.timezone,
        periods=tuple(
            ActivitySpan(each.start, each.end, Activity.LENT if each.active else Activity.NOT_LENT)
            for each in story.intervals
        ),
        unanswered=unanswered_intervals(story),
    )


def short_cause(change: Change, provider: str) -> str:
    """Return the cause of a phase change, shortened for a table or a timeline.

    `provider` is the `Kind/name` of the machine's provider. The heading shows it already, so it is replaced
    by `its schedule`. An unresolved verdict is appended.
    """
    text = _label_pattern(provider).sub("its schedule", _cause_text(change))
    return f"{text} [{change.verdict}]" if change.verdict.startswith("Unresolved") else text


@functools.lru_cache(maxsize=4096)
def _label_pattern(provider: str) -> re.Pattern[str]:
    """Return a pattern that finds a provider's `Kind/name` in a message, but not in a longer name."""
    return re.compile(rf"{re.escape(provider)}(?![.]?[\w-])")
