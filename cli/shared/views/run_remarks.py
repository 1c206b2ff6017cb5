"""What the terminal, the page and a notebook say about a simulation, beside its timelines."""

from collections.abc import Iterator

from fivespot.cli.shared.printing.output import format_local_time
from fivespot.core.library.simulation.holidays import holiday_warnings
from fivespot.core.library.simulation.results import Run
from fivespot.core.library.simulation.script.events import ScriptEvent
from fivespot.core.library.simulation.unknown_answers import paused_machine_warnings
from fivespot.core.times.zones import zone


def warnings_of(run: Run, display_tz: str | None) -> Iterator[str]:
    """Yield `run.warnings`, and the warnings about pauses, ignored events and holidays."""
    yield from paused_machine_warnings(run.fleet)
    yield from run.warnings
    for event in run.script:
        if event.ignored:
            yield f"{_with_local_time(event, display_tz)} has no effect: {event.ignored}"
    yield from holiday_warnings(run.fleet, run.start, run.end)


def applied_events(run: Run, display_tz: str | None) -> list[str]:
    """Return a line for each scripted event that had an effect, so that the user can check its time."""
    return [f"script:  {_with_local_time(event, display_tz)}" for event in run.script if not event.ignored]


def _with_local_time(event: ScriptEvent, display_tz: str | None) -> str:
    return f"{format_local_time(event.at, zone(display_tz or event.timezone))}  {event}"
