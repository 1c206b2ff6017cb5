"""Simulate a fleet: one representative of each group, and from it the story of each machine."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Final

import attrs

from fivespot.core.arguments import require
from fivespot.core.decision.policy import DEFAULT_POLICY, Policy
from fivespot.core.errors import InvalidSpec, InvalidType
from fivespot.core.instant import format_instant, require_aware
from fivespot.core.tools.fleet import Fleet, Machine, require_fleet
from fivespot.core.tools.remarks import grouped
from fivespot.core.tools.simulation.delays import Delays
from fivespot.core.tools.simulation.grouping import MachineGroup, Script, group_machines, is_one_reclaim
from fivespot.core.tools.simulation.history import Shift
from fivespot.core.tools.simulation.place import Place
from fivespot.core.tools.simulation.reclaim_times import ReclaimSeries
from fivespot.core.tools.simulation.results import AnswerInterval, MachineStory, ProviderStory, Run
from fivespot.core.tools.simulation.schedules import ProviderKey
from fivespot.core.tools.simulation.script.events import ENDS, ScriptEvent, Verb
from fivespot.core.tools.simulation.script.reading import read_script
from fivespot.core.tools.simulation.unknown_answers import (
    unknown_absences,
    unknown_answers,
    warnings_between_edits,
    warnings_by_provider,
)
from fivespot.core.tools.simulation.world import World

MAX_LENGTH: Final = timedelta(days=3660)
"""The longest time that a simulation may cover: ten years."""


def simulate(
    fleet: Fleet,
    *,
    start: datetime,
    end: datetime,
    policy: Policy = DEFAULT_POLICY,
    delays: Delays | None = None,
    script: Iterable[object] = (),
    pace: Delays | None = None,
) -> Run:
    """Run a fleet from `start` up to, but without, `end`, in virtual time.

    Args:
        fleet: machines and providers; the run begins with their stored status.
        start: the instant at which the run begins, with a time zone.
        end: the instant at which it ends, with a time zone; not included.
        policy: the controller's settings, such as its time limits.
        delays: how long hosts take to start and stop.
        script: events such as `{"at": "tuesday 22:00", "reclaim": "desk-7"}`; see docs/simulating.md.
            Times may also be aware datetimes, and durations `timedelta`.
        pace: deprecated name of `delays`.

    Raises:
        TypeError: a naive datetime, or an argument of the wrong type.
        InvalidSpec: `end` is not after `start` or more than ten years after it, or `script` is refused.
    """
    require_fleet(fleet)
    require("policy", policy, Policy, "a Policy")
    require("delays", delays, Delays | None, "a Delays")
    require("pace", pace, Delays | None, "a Delays")
    start = require_aware(start, "start")
    end = require_aware(end, "end")
    if end <= start:
        raise InvalidSpec("end", format_instant(end), f"it must be after the start, {format_instant(start)}")
    if end - start > MAX_LENGTH:
        raise InvalidSpec("end", format_instant(end), f"simulate at most {MAX_LENGTH.days} days (ten years)")
    events = read_script(_entries(script), fleet, start)
    scripted = grouped((it for it in events if it.at < end), lambda it: it.machine or "")
    groups = group_machines(fleet.machines, scripted)

    series = {
        group.representative.key: ReclaimSeries((scripted[it.machine.key][0].at for it in group.members), end)
        for group in groups
        if is_one_reclaim(group.events) and len(group.members) > 1
    }

    def add_checkpoint(place: Place, now: datetime) -> None:
        """Save a machine's state, if its group has reclaims at other times that can resume from it."""
        if place.key in series:
            series[place.key].add_checkpoint(place, now)

    def run_world(scripts: Sequence[tuple[MachineGroup, Sequence[ScriptEvent]]]) -> World:
        """Simulate one representative of each group with its events, from a checkpoint if possible."""
        representatives = attrs.evolve(fleet, machines=tuple(group.representative for group, _ in scripts))
        world = World.of(representatives, start, policy=policy, delays=delays or pace)
        world.on_settled = add_checkpoint
        for group, own in scripts:
            key = group.representative.key
            if key in series and (checkpoint := series[key].checkpoint_before(own[0].at)):
                world.places[key] = checkpoint
            world.places[key].shares_host = group.shares_host
        world.run(end, [*scripted.get("", ()), *(event for _, own in scripts for event in own)])
        return world

    world = run_world([(group, group.events) for group in groups])
    outcomes = _outcomes(groups, scripted, series, world, run_world)
    places = {key: place for key, (place, _) in outcomes.items()}
    answered = {it.target for it in scripted.get("", ()) if it.verb is Verb.ANSWER}
    last = end - timedelta.resolution
    warnings = unknown_answers(fleet, answered, through=last) + unknown_absences(fleet)
    if events:
        # An edit may refer to another provider.
        machines = tuple(Machine(view=places[it.key].fake.machine) for it in fleet.machines)
        providers = tuple(it.provider for it in world.providers.values())
        edited = Fleet(machines=machines, providers=providers)
        warnings += unknown_answers(edited, answered, through=last)
        known = {key for it in (fleet, edited) for key in warnings_by_provider(it, answered, last)}
        versions = {start: fleet.providers, **world.providers_after_edits}
        warnings += tuple(warnings_between_edits(versions, _followers(fleet, places), answered, known))
    stories = [
        MachineStory(
            namespace=member.machine.view.metadata.namespace,
            name=member.machine.view.metadata.name,
            provider=member.machine.provider_key,
            labels=member.machine.labels,
            end=end,
            group=group,
            member=member,
            history=places[member.machine.key].history,
            shift=outcomes[member.machine.key][1],
        )
        for group in groups
        for member in group.members
    ]
    answers = [
        ProviderStory(
            kind=kind,
            namespace=namespace,
            name=name,
            timezone=world.providers.timezone((kind, namespace, name)),
            intervals=_answers(answering.flips, end),
        )
        for (kind, namespace, name), answering in world.providers.items()
    ]
    return Run(
        start=start,
        end=end,
        machines=tuple(sorted(stories, key=lambda story: (story.namespace, story.name))),
        providers=tuple(sorted(answers, key=lambda story: (story.namespace, story.name, story.kind))),
        problems=fleet.problems,
        warnings=tuple(dict.fromkeys(warnings)),
        script=tuple(_with_effects(events, places, end)),
        fleet=fleet,
    )


def _followers(fleet: Fleet, places: Mapping[str, Place]) -> Counter[ProviderKey]:
    """Count the machines that have followed each provider at some time.

    A script may move a machine to another provider. Warnings about a provider name this count.
    """
    return Counter(
        key
        for machine in fleet.machines
        for key in {machine.provider_key, *(to for _, to in places[machine.key].history.moves)}
        if key is not None
    )


def _entries(script: object) -> list[object]:
    """Return the argument `script` as a list."""
    if not script:
        return []
    if isinstance(script, Mapping | ScriptEvent):
        return [script]
    if isinstance(script, str | bytes) or not isinstance(script, Iterable):
        raise InvalidType("script", script, "pass an event, which is a mapping, or a list of them")
    return list(script)


def _outcomes(
    groups: Sequence[MachineGroup],
    script: Script,
    by_key: Mapping[str, ReclaimSeries],
    world: World,
    run_world: Callable[[Sequence[tuple[MachineGroup, Sequence[ScriptEvent]]]], World],
) -> dict[str, tuple[Place, Shift | None]]:
    """Return for each machine the simulation that stands for it, and the shift in time for its reclaim.

    `world` has simulated one representative of each group. If a script reclaims a group's members at
    different times, `by_key` has these times, and `run_world` simulates as many of them as are needed. The
    other members reuse such a history with a shift.
    """
    outcomes: dict[str, tuple[Place, Shift | None]] = {
        it.machine.key: (world.places[group.representative.key], None)
        for group in groups
        for it in group.members
    }
    series = [(group, by_key[key]) for group in groups if (key := group.representative.key) in by_key]
    due = [(group, times, group.events[0].at) for group, times in series]
    while due:
        for group, times, at in due:
            times.add(at, world.places[group.representative.key])
        if due := [(group, times, times.next) for group, times, _ in due if times.next is not None]:
            world = run_world([(group, [attrs.evolve(group.events[0], at=at)]) for group, _, at in due])
    for group, times in series:
        outcomes |= {it.machine.key: times[script[it.machine.key][0].at] for it in group.members}
    return outcomes


def _with_effects(
    events: Sequence[ScriptEvent], places: Mapping[str, Place], end: datetime
) -> Iterator[ScriptEvent]:
    """Yield the events of a script, with `ignored` set on each one that had no effect."""
    ignored = {key: iter(place.ignored) for key, place in places.items()}
    for event in events:
        if event.at < end:
            why = next(ignored[event.machine]) if event.machine else ""
            yield event if why == event.ignored else attrs.evolve(event, ignored=why)
        elif event.verb not in ENDS.values():
            yield attrs.evolve(event, ignored="the simulation ends before it")


def _answers(flips: Sequence[tuple[datetime, bool | None]], end: datetime) -> tuple[AnswerInterval, ...]:
    """Turn the instants at which a provider's answer changed (`flips`) into intervals, up to `end`."""
    ends = [*(at for at, _ in flips[1:]), end]
    return tuple(
        AnswerInterval(start=at, end=until, active=active)
        for (at, active), until in zip(flips, ends, strict=False)
        if until > at
    )
