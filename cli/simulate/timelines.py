"""Print a run: every change of each machine."""

import functools
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta, tzinfo
from math import fsum
from typing import NamedTuple

import attrs
import click

from fivespot.cli.shared.printing.output import format_duration, hours
from fivespot.cli.shared.views.rules.timelines import short_cause
from fivespot.cli.simulate.streaming import echo_with_machines, entry_text
from fivespot.core.decision.want.messages import VERDICT_NAMES
from fivespot.core.library.simulation.as_json import as_json, story_as_json
from fivespot.core.library.simulation.grouping import once_per_group
from fivespot.core.library.simulation.machine_story import MachineStory
from fivespot.core.library.simulation.results import ProviderStory, Run
from fivespot.core.public.remarks import Remark
from fivespot.core.texts.phrases import count_with_noun
from fivespot.core.texts.tables import aligned_lines
from fivespot.core.times.instant import format_instant
from fivespot.core.times.local_time import format_local_time
from fivespot.core.times.zones import zone


def print_run(run: Run, remarks: list[Remark], output: str, display_tz: str | None) -> None:
    """Print a simulation as `table`, `json` or `yaml`: each machine with its phase changes."""
    if output != "table":
        frame = as_json(attrs.evolve(run, machines=()))
        entries = _machine_texts(run, lambda story: entry_text(story_as_json(story), output))
        echo_with_machines(frame, remarks, entries, output)
        return
    zones = {(story.kind, story.namespace, story.name): story.timezone for story in run.providers}

    def table(story: MachineStory) -> str:
        provider_zone = zones.get(story.provider) if story.provider else None
        return "\n".join(_story_as_lines(story, run.end, provider_zone, display_tz))

    for text in _machine_texts(run, table):
        click.echo(text)
    click.echo("\n".join(_summary(run, display_tz)))


def _machine_texts(run: Run, render: Callable[[MachineStory], str]) -> Iterator[str]:
    """Yield the text of each machine.

    `render` runs only once for each group of equal machines, with placeholders that are then replaced by each
    machine's names.
    """
    for story, text in once_per_group(run.machines, run.groups, lambda group: render(group.representative)):
        # Replacing the placeholders is safe in YAML: they are in quotes, so a name like `007` stays text.
        yield story.with_names(text)


def _summary(run: Run, display_tz: str | None) -> list[str]:
    lines: list[str] = []
    if not run.machines:
        for provider in run.providers:
            lines += _answers_as_lines(provider, display_tz)
    total = fsum(story.hours_active for story in run.machines)
    changes = sum(story.transitions for story in run.machines)
    lines.append(
        f"{count_with_noun(len(run.machines), 'machine')}, "
        f"{count_with_noun(len(run.providers), 'provider')}, "
        f"{format_instant(run.start)} to {format_instant(run.end)}: "
        f"{hours(total)} up in total, {count_with_noun(changes, 'change')}"
    )
    return lines


def _story_as_lines(
    story: MachineStory, end: datetime, timezone: str | None, display_tz: str | None
) -> list[str]:
    """Return one machine's heading and table. `timezone` is None if the manifests lack its provider."""
    provider_label = "no provider"
    if story.provider:
        kind, _namespace, name = story.provider
        provider_label = f"{kind}/{name}"
    zone_label = f"({timezone})" if timezone is not None else "(not among the documents)"
    local = zone(display_tz or timezone or "UTC")
    rows = sorted([*_phase_rows(story, end, provider_label), *_notice_rows(story)], key=lambda row: row.at)
    table = [(*_times(row.at, local), row.phase, row.length, row.why) for row in rows]
    up = f"{hours(story.hours_active)} up, {count_with_noun(story.transitions, 'change')}"
    return [
        f"{story.key}  {provider_label} {zone_label}  {up}",
        *aligned_lines([("UTC", f"LOCAL ({local.key})", "PHASE", "FOR", "WHY"), *table], indent="  "),
        "",
    ]


class _Row(NamedTuple):
    at: datetime
    phase: str
    length: str
    why: str


def _phase_rows(story: MachineStory, end: datetime, provider: str) -> Iterator[_Row]:
    """Yield a row for each phase. A `+` marks the last one, which lasts beyond the simulation's `end`."""
    ends = [*(change.at for change in story.changes[1:]), end]
    for change, until in zip(story.changes, ends, strict=True):
        phase = change.after.value if change.after is not None else "gone"
        length = format_duration(until - change.at) + ("+" if until is end else "")
        yield _Row(change.at, phase, length, short_cause(change, provider))


def _notice_rows(story: MachineStory) -> Iterator[_Row]:
    for notice in story.notices:
        length = format_duration(max(notice.leaves_at - notice.at, timedelta()))
        yield _Row(notice.at, "(notice)", length, "the Node takes no new pods")


@functools.lru_cache(maxsize=4096)
def _times(at: datetime, local: tzinfo) -> tuple[str, str]:
    """Return the cells UTC and LOCAL of an instant. They are cached: many machines change together."""
    return format_instant(at), format_local_time(at, local)


def _answers_as_lines(story: ProviderStory, display_tz: str | None) -> list[str]:
    local = zone(display_tz or story.timezone)
    rows = [
        (
            *_times(interval.start, local),
            VERDICT_NAMES[interval.active],
            format_duration(interval.end - interval.start),
        )
        for interval in story.intervals
    ]
    return [
        f"{story.namespace}/{story.name}  {story.kind} ({story.timezone})",
        *aligned_lines([("UTC", f"LOCAL ({local.key})", "ANSWER", "FOR"), *rows], indent="  "),
        "",
    ]
