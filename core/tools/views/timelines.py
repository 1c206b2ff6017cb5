"""Merge the machines of a run into groups with the same provider and the same timeline."""

import functools
import re
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Final, NamedTuple

import attrs

from fivespot.core.api import reasons
from fivespot.core.decision.phase import Phase
from fivespot.core.tools.calendar.intervals import Interval, clipped, hours_of, merged
from fivespot.core.tools.remarks import grouped, meaning_of
from fivespot.core.tools.simulation.history import Change
from fivespot.core.tools.simulation.results import MachineStory, ProviderStory, Run
from fivespot.core.tools.simulation.schedules import ProviderKey
from fivespot.core.tools.views.activity import WANTED, Activity, activity_of

_OWN_CAUSE: Final = (Phase.EMERGENCY_REMOVE, Phase.DISABLED, Phase.ERROR)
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
        unanswered: when the provider has no answer, so that the machines stay as they are.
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

    A view that shows why machines wait passes `causes`: the causes that a cluster reports, by
    `namespace/name`. Then only machines with the same causes, reported or simulated, share a group.
    """
    if not run.machines:
        return tuple(_of_provider(story) for story in run.providers)
    groups: dict[Hashable, list[MachineStory]] = {}
    told: dict[Hashable, list[_Causes]] = {}
    courses: dict[Hashable, int] = {}
    reclaims = grouped((it for it in run.script if it.reason and not it.ignored), lambda it: it.machine)
    for stories in run.groups:
        changes = stories[0].changes
        course = courses.setdefault(_course(stories[0], changes), len(courses))
        waits = causes is not None and any(map(_waits_for_host, changes))
        # A representative has placeholders for all that differs between its machines.
        general = tuple(map(_said, stories[0].representative.changes))
        seen = set[Hashable]()
        for story in stories:
            hosts = tuple(each.cause for each in story.changes if _waits_for_host(each)) if waits else ()
            asked = tuple(each.reason for each in reclaims.get(story.key, ()))
            key: Hashable = (course, hosts, asked, causes.get(story.key) if causes else None)
            groups.setdefault(key, []).append(story)
            if key not in seen:
                seen.add(key)
                told.setdefault(key, []).append(general)
    providers = {(story.kind, story.namespace, story.name): story for story in run.providers}
    found = []
    for key, members in groups.items():
        story = min(members, key=lambda each: each.name)
        names = [each.name for each in members]
        provider = providers.get(story.provider) if story.provider else None
        found.append(
            Timeline(
                namespace=story.namespace,
                names=tuple(sorted(names)),
                provider=story.provider,
                timezone=provider.timezone if provider else "UTC",
                periods=tuple(_periods(story, told[key] if len(names) > 1 else [])),
                unanswered=tuple(merged(_without_answer(story, providers, run))),
            )
        )
    return tuple(sorted(found, key=lambda each: (each.schedule, -len(each.names))))


def machine_hours(groups: Iterable[Timeline]) -> float:
    """Return the hours lent, summed over all machines."""
    return sum((group.hours * len(group.names) for group in groups), 0.0)


def main_zone(groups: Iterable[Timeline]) -> str:
    """Return the time zone of most machines' schedules, in which a view shows times by default."""
    zones = Counter[str]()
    for group in groups:
        zones[group.timezone] += len(group.names)
    return max(zones, key=zones.__getitem__, default="UTC")


def _course(story: MachineStory, changes: Sequence[Change]) -> Hashable:
    """Return a key that is equal for machines with the same provider and the same phase changes."""
    steps = tuple((each.at, each.after, each.decided_by) for each in changes)
    why = tuple(each.reason for each in changes if each.after in _OWN_CAUSE)
    return story.namespace, story.provider, story.moves, steps, why


def _said(change: Change) -> str:
    """Return the text to show for a phase change: its short summary, or else its whole cause."""
    return change.summary or change.cause


def _waits_for_host(change: Change) -> bool:
    """Whether the machine is wanted after this change, but must wait because another one has its host."""
    return change.after is Phase.PENDING and change.reason == reasons.HOST_SHARED


def _periods(story: MachineStory, of_group: Sequence[_Causes]) -> Iterator[ActivitySpan]:
    """Yield the activities of a group's first machine, in order of time.

    `of_group` has the causes of the group's machines. A cause that they do not all share is marked as an
    example.
    """
    changes = story.changes
    ends = [*(change.at for change in changes[1:]), story.end]
    for index, (change, end) in enumerate(zip(changes, ends, strict=False)):
        if change.after is not None and end > change.at:
            activity = activity_of(change.after.value, change.decided_by)
            key = next((key for at, key in reversed(story.moves) if at <= change.at), story.provider)
            provider = f"{key[0]}/{key[2]}" if key else "no provider"
            # The message of a wanted machine only names its Node.
            usual = activity in WANTED and not _waits_for_host(change)
            cause = "" if usual else short_cause(change, provider)
            if cause and any(causes[index] != _said(change) for causes in of_group):
                meaning = f"{meaning_of(change.reason)}. " if change.reason else ""
                cause = f"{meaning}For example, {story.name}: {cause}"
            yield ActivitySpan(change.at, end, activity, cause)


def _without_answer(
    story: MachineStory, providers: Mapping[ProviderKey, ProviderStory], run: Run
) -> Iterator[Interval]:
    """Yield the intervals in which the machine's provider of that time gives no answer."""
    turns = [(run.start, story.provider), *story.moves]
    for (start, key), end in zip(turns, [*(at for at, _ in story.moves), run.end], strict=True):
        provider = providers.get(key) if key else None
        if start < end:
            yield from clipped(_unanswered(provider), start, end) if provider else [(start, end)]


def _unanswered(story: ProviderStory) -> tuple[Interval, ...]:
    return tuple(merged((each.start, each.end) for each in story.intervals if each.active is None))


def _of_provider(story: ProviderStory) -> Timeline:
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
        unanswered=_unanswered(story),
    )


def short_cause(change: Change, provider: str) -> str:
    """Return the cause of a change, without the words that its line or heading shows already.

    The provider's `Kind/name` is replaced by `its schedule`. Scripts read this in the table of `simulate`.
    """
    text = _label(provider).sub("its schedule", _said(change))
    return f"{text} [{change.verdict}]" if change.verdict.startswith("Unresolved") else text


@functools.lru_cache(maxsize=4096)
def _label(provider: str) -> re.Pattern[str]:
    """Return a pattern that finds a provider's `Kind/name` in a message, but not in a longer name."""
    return re.compile(rf"{re.escape(provider)}(?![.]?[\w-])")
