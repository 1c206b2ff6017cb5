"""Collect `Run.remarks`: what a finished simulation has assumed, and where its schedules have failed."""

from collections import Counter
from collections.abc import Iterator, Mapping
from datetime import timedelta
from typing import Final

from fivespot.core.library.fleet import Fleet, Machine
from fivespot.core.library.references import third_party_remarks
from fivespot.core.library.simulation.calendar_ends import calendar_warnings_below
from fivespot.core.library.simulation.holidays import holiday_warnings
from fivespot.core.library.simulation.place import Place
from fivespot.core.library.simulation.results import Run
from fivespot.core.library.simulation.schedules import ProviderKey, Providers
from fivespot.core.library.simulation.script.events import Verb
from fivespot.core.library.simulation.unanswered import unanswered_warnings
from fivespot.core.library.simulation.unknown_answers import (
    paused_cluster_warnings,
    paused_machine_warnings,
    unknown_absence_warnings,
    warnings_between_edits,
    warnings_by_provider,
)
from fivespot.core.library.simulation.world import World
from fivespot.core.public.remarks import Level, Remark, by_severity, warning
from fivespot.core.texts.phrases import join_in_order
from fivespot.core.times.local_time import format_local_time
from fivespot.core.times.zones import zone

_MAX_PROBLEMS_NAMED: Final = 10


def run_remarks(run: Run, fleet: Fleet, world: World, places: Mapping[str, Place]) -> tuple[Remark, ...]:
    """Return the warnings and notes of a run, each once.

    `fleet` is the fleet at the start; `world` and `places` have its providers and machines at the end.
    """
    through = run.end - timedelta.resolution
    scripted = {event.target for event in run.script if event.verb is Verb.ANSWER and event.at < run.end}
    followers = _count_followers(fleet, places)
    at_start = warnings_by_provider(fleet, scripted, through)
    warnings = [
        *input_remarks(fleet),
        *at_start.values(),
        *paused_cluster_warnings(fleet),
        *unknown_absence_warnings(fleet),
    ]
    warned = set(at_start)
    if run.script:
        # An edit may refer to another provider, so check the fleet at the end, and between the edits.
        edited = Fleet(
            machines=tuple(Machine(view=places[machine.key].fake.machine) for machine in fleet.machines),
            providers=tuple(simulated.provider for simulated in world.providers.values()),
        )
        at_end = warnings_by_provider(edited, scripted, through)
        warnings += at_end.values()
        warned.update(at_end)
        versions = {run.start: fleet.providers, **world.providers_after_edits}
        between_edits = warnings_between_edits(versions, followers, scripted, warned)
        warnings += between_edits.values()
        warned.update(between_edits)
    reported_silent = {key for key in warned if not _has_stored_answer(world.providers, key)}
    warnings += unanswered_warnings(run, world.providers, reported_silent)
    warnings += calendar_warnings_below(world.providers, followers, run.start, through)
    warnings += _ignored_event_warnings(run)
    warnings += holiday_warnings(fleet, run.start, run.end)
    return tuple(by_severity(warnings))


def input_remarks(fleet: Fleet) -> Iterator[Remark]:
    """Yield the remarks that do not depend on the simulated time."""
    if fleet.problems:
        problems = join_in_order([str(each) for each in fleet.problems], _MAX_PROBLEMS_NAMED)
        yield warning("NotSimulated", "", f"not simulated: {problems}", "`lint` lists each problem")
    yield from (each for each in fleet.remarks if each.level > Level.INFO)
    yield from paused_machine_warnings(fleet)
    yield from third_party_remarks(fleet)


def _ignored_event_warnings(run: Run) -> Iterator[Remark]:
    for event in run.script:
        if event.ignored:
            at = format_local_time(event.at, zone(event.timezone))
            yield warning("EventIgnored", str(event), f"{at}  {event} has no effect: {event.ignored}")


def _has_stored_answer(providers: Providers, key: ProviderKey) -> bool:
    return key in providers and providers[key].logic is None and providers[key].verdict.resolved


def _count_followers(fleet: Fleet, places: Mapping[str, Place]) -> Counter[ProviderKey]:
    """Count the machines that have followed each provider: a script may give a machine another provider."""
    return Counter(
        key
        for machine in fleet.machines
        for key in {machine.provider_key, *(to for _, to in places[machine.key].history.provider_switches)}
        if key is not None
    )
