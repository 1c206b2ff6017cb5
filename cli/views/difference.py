"""`5spot diff` as text, as markdown for a pull request, and as JSON."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

from rich.text import Text

from fivespot.cli.output import columns
from fivespot.cli.views.edited_fields import Quote, field_lines, loss_lines
from fivespot.cli.views.words import amount, day_name, if_away, moment, name_ranges
from fivespot.core.instant import format_instant
from fivespot.core.text import counted, one_line
from fivespot.core.tools.calendar.intervals import Interval
from fivespot.core.tools.remarks import grouped
from fivespot.core.tools.views.difference import ChangedDay, Difference
from fivespot.core.zones import zone

_HEADINGS: Final = ("Day", "Machines", "Gained", "Lost", "When")
_FEW: Final = 2
"""How many reasons of a section, and how many times of a day, the text output lists."""
_LABELS: Final = 5
_MANY: Final = 10
"""How many of them the markdown output lists. A comment on GitHub has at most 65,536 characters."""


def as_text(found: Difference, *, warnings_first: bool = False) -> Iterator[Text]:
    """Yield the report as lines of text.

    The number of lines depends on the days and the edited fields, not on the number of machines.

    `warnings_first` is for a terminal. In a pipe, warnings come last, where scripts expect them.
    """
    warnings = [Text(line, "yellow") for line in _warnings(found, _FEW, str)]
    if warnings_first:
        yield from warnings
    for title, style, machines in _sections(found):
        yield Text(f"{title}:" if machines else f"{title}.", style)
        yield from (Text(f"  {names}: {why}") for names, why in _by_reason(machines, _FEW))
    if found.lost_protection:
        yield Text(f"{_loss_title(found)}:", "bold red")
        yield from (Text(f"  {line}") for line in loss_lines(found, str))
    yield Text()
    yield Text(_range(found))
    yield Text(_hours(found), "bold")
    if found.days:
        heading, *lines = columns(
            [[*map(str.upper, _HEADINGS)], *(_row(day, _FEW) for day in found.days)], indent="  "
        )
        yield Text(heading, "dim")
        for line in map(Text, lines):
            line.highlight_regex(r" \+\S+", "green")
            line.highlight_regex(r" -\S+", "red")
            yield line
    yield from map(Text, _remarks(found, _FEW, str))
    if not warnings_first:
        yield from warnings


def as_markdown(found: Difference) -> Iterator[str]:
    """Yield the report as lines of markdown.

    Text from users is put in code spans, where it is neither markup nor a mention.
    """
    for title, _, machines in _sections(found):
        yield f"### {title}"
        yield from (f"- {_code(names)}: {_code(why)}" for names, why in _by_reason(machines, _MANY))
    if found.lost_protection:
        yield f"### {_loss_title(found)}"
        yield from (f"- {line}" for line in loss_lines(found, _code))
    yield from ("", f"**{_hours(found)}**, {_range(found)}")
    if found.days:
        yield ""
        for cells in (
            _HEADINGS,
            ("---", "--:", "--:", "--:", "---"),
            *(_row(day, _MANY) for day in found.days),
        ):
            yield f"| {' | '.join(cells)} |"
    if remarks := [f"- {line}" for line in (*_remarks(found, _MANY, _code), *_warnings(found, _MANY, _code))]:
        yield from ("", *remarks)


def as_json(found: Difference) -> dict[str, Any]:
    """Return the whole report as a JSON value. Unlike the text, it names all machines."""
    return {
        "from": format_instant(found.start),
        "to": format_instant(found.end),
        "timezone": found.timezone,
        "differs": found.differs,
        "leaveNow": [{"machine": key, "why": why} for key, why in found.leaving.items()],
        "joinNow": [{"machine": key, "why": why} for key, why in found.joining.items()],
        "afterPause": [{"machine": key, "why": why} for key, why in found.after_pause.items()],
        "possible": [{"machine": key, "why": why} for key, why in found.possible.items()],
        "mayDrain": [{"machine": key, "why": why} for key, why in found.may_drain.items()],
        "hoursBefore": round(found.hours_before, 4),
        "hoursAfter": round(found.hours_after, 4),
        **_gain_as_json(found),
        "days": [
            {"date": each.day.date.isoformat(), "machines": each.machines, **_gain_as_json(each)}
            for each in found.days
        ],
        "groups": [
            {
                "machines": each.machines,
                "gained": _spans_as_json(each.gained),
                "lost": _spans_as_json(each.lost),
            }
            for each in found.shifts
        ],
        "added": found.added,
        "removed": found.removed,
        "edited": found.edited,
        "labels": [{"machine": key, "change": text} for key, text in found.relabelled.items()],
        "warnings": (*found.guesses, *found.warnings),
        "addedSchedules": found.added_schedules,
        "removedSchedules": found.removed_schedules,
        "fields": [
            {"object": " ".join(key), "field": it.field, "old": it.old, "new": it.new}
            for key, edits in found.fields.items()
            for it in edits
        ],
        "lostProtection": [
            {"machine": key, "field": it.field, "why": it.why}
            for key, losses in found.lost_protection.items()
            for it in losses
        ],
    }


def _gain_as_json(found: Difference | ChangedDay) -> dict[str, float]:
    """Return the JSON fields for the lent hours that a change of manifests adds and removes."""
    return {"hoursGained": round(found.hours_gained, 4), "hoursLost": round(found.hours_lost, 4)}


def _spans_as_json(spans: Sequence[Interval]) -> list[dict[str, str]]:
    return [{"from": format_instant(start), "to": format_instant(end)} for start, end in spans]


def _by_reason(machines: Mapping[str, str], limit: int) -> Iterator[tuple[str, str]]:
    """Group the machines by their reason, and yield the names and the reason of at most `limit` groups.

    `machines` maps each machine to its reason. The largest groups come first. If there are too many, the last
    one has all the others, so that the report of a large fleet stays short.
    """
    groups = grouped(machines, lambda key: machines[key])
    found = sorted(groups.items(), key=lambda group: -len(group[1]))
    if len(found) > limit:
        others = [key for _, keys in found[limit - 1 :] for key in keys]
        found[limit - 1 :] = [("other reasons; see -o json", others)]
    for why, keys in found:
        # Clean the whole text first, so that a cut always ends in `...`.
        yield name_ranges(keys, 3 * limit), one_line(one_line(why), 200)


def _sections(found: Difference) -> Iterator[tuple[str, str, Mapping[str, str]]]:
    """Yield title, terminal style and machines of each section that comes before the table of hours.

    The machines are a mapping from each name to its reason.
    """
    for verb, machines, colour in (("leave", found.leaving, "red"), ("join", found.joining, "green")):
        if machines:
            yield f"{counted(len(machines), 'machine')} would {verb} right now", f"bold {colour}", machines
    if not found.leaving and not found.joining:
        uncertain = found.possible or found.may_drain
        yield f"No machine {'is certain to' if uncertain else 'would'} leave or join right now", "bold", {}
    for machines, words in (
        (found.may_drain, "may drain a Node that works now"),
        (found.after_pause, "would follow the change only after a pause"),
        (found.possible, "may change, depending on an answer that cannot be foreseen"),
    ):
        if machines:
            yield f"{counted(len(machines), 'machine')} {words}", "bold yellow", machines


def _loss_title(found: Difference) -> str:
    return f"{counted(len(found.lost_protection), 'machine')} would lose a protection of the owner"


def _range(found: Difference) -> str:
    """Return the report's time range, and whether its hours assume that the owners are away."""
    start, end = (moment(at, found.timezone, year=True) for at in (found.start, found.end))
    return f"{start} to {end} ({found.timezone}){if_away(found.awaits_owners)}"


def _hours(found: Difference) -> str:
    """Return the report's line on the lent machine-hours: how many the change gains and loses."""
    if not found.days:
        return f"Machine-hours: {amount(found.hours_after)}, and no day changes"
    return (
        f"Machine-hours: {amount(found.hours_gained)} gained, {amount(found.hours_lost)} lost "
        f"({amount(found.hours_before)} before, {amount(found.hours_after)} after)"
    )


def _row(changed: ChangedDay, limit: int) -> tuple[str, ...]:
    """Return a day's cells in the table of `5spot diff`: day, machines, hours gained, hours lost, and when.

    The last cell has at most `limit` local intervals, such as `+18:00..19:00` for gained time.
    """
    day = changed.day
    local = zone(changed.day.timezone)
    spans = sorted([*((span, "+") for span in changed.gained), *((span, "-") for span in changed.lost)])
    times = [
        f"{sign}{start.astimezone(local):%H:%M}.."
        + ("24:00" if end == day.end else f"{end.astimezone(local):%H:%M}")
        for (start, end), sign in spans[:limit]
    ]
    return (
        day_name(day.date),
        f"{changed.machines:,}",
        f"+{amount(changed.hours_gained)}" if changed.gained else "0",
        f"-{amount(changed.hours_lost)}" if changed.lost else "0",
        " ".join(times) + (f" and {len(spans) - limit} more" if len(spans) > limit else ""),
    )


def _remarks(found: Difference, limit: int, quoted: Quote) -> Iterator[str]:
    """Yield the lines on added, removed and edited objects, on edited fields, and on changed labels.

    `limit` shortens the lists of names. `quoted` escapes a user's text for the output format.
    """
    for title, names in (
        ("Added", found.added),
        ("Removed", found.removed),
        ("Edited", found.edited),
        ("Schedules added", found.added_schedules),
        ("Schedules removed", found.removed_schedules),
    ):
        if names:
            yield f"{title}: {quoted(one_line(name_ranges(names, limit)))}"
    yield from field_lines(found, quoted)
    for keys, change in _by_reason(found.relabelled, max(limit, _LABELS)):
        yield f"Labels of {quoted(keys)}: {quoted(change)}"


def _warnings(found: Difference, limit: int, quoted: Quote) -> Iterator[str]:
    """Yield the warnings of `5spot diff`: first those on guessed results of the apply, then `limit` others.

    If some are left out, a last line points to the JSON. `quoted` escapes a text for the output format.
    """
    yield from (
        f"Warning: {quoted(one_line(text))}" for text in (*found.guesses[:_MANY], *found.warnings[:limit])
    )
    if len(found.warnings) > limit or len(found.guesses) > _MANY:
        yield f"-o json has all {len(found.guesses) + len(found.warnings)} warnings"


def _code(text: str) -> str:
    """Return one line as a code span. Its fence is longer than any run of backticks in the text."""
    fence = "`" + max(re.findall("`+", text), key=len, default="")
    return f"{fence} {text} {fence}" if "`" in text else f"`{text}`"
