"""A run as JSON values."""

from collections.abc import Mapping
from typing import Any

from fivespot.core.errors import as_json_scalar
from fivespot.core.library.simulation.machine_story import MachineStory
from fivespot.core.library.simulation.results import Run
from fivespot.core.times.instant import format_instant


def as_json(run: Run) -> Mapping[str, Any]:
    """Return the run as docs/simulate.schema.json describes it, without the remarks."""
    events = [{"at": format_instant(it.at), "event": str(it), "ignored": it.ignored} for it in run.script]
    return {
        "from": format_instant(run.start),
        "to": format_instant(run.end),
        "machines": [story_as_json(story) for story in run.machines],
        "providers": [
            {
                "kind": story.kind,
                "namespace": story.namespace,
                "name": story.name,
                "intervals": [
                    {
                        "from": format_instant(interval.start),
                        "to": format_instant(interval.end),
                        "active": interval.active,
                    }
                    for interval in story.intervals
                ],
            }
            for story in run.providers
        ],
        "problems": [
            {
                "file": problem.file,
                "line": problem.line,
                "object": problem.object,
                "field": problem.field,
                "value": as_json_scalar(problem.value),
                "remedy": problem.remedy,
            }
            for problem in run.problems
        ],
        **({"script": events} if events else {}),
    }


def story_as_json(story: MachineStory) -> dict[str, Any]:
    """Return one machine's simulated history, as an entry of `machines` in the JSON output."""
    given = [{"at": format_instant(it.at), "leavesAt": format_instant(it.leaves_at)} for it in story.notices]
    return {
        "namespace": story.namespace,
        "name": story.name,
        "intervals": [
            {
                "from": format_instant(interval.start),
                "to": format_instant(interval.end),
                "phase": interval.phase.value,
                "cause": interval.cause,
                "verdict": interval.verdict,
            }
            for interval in story.intervals
        ],
        "hoursActive": round(story.hours_active, 4),
        "transitions": story.transitions,
        **({"notices": given} if given else {}),
    }
