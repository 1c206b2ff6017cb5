"""Dates, hours, lists of machines and verdicts, as all commands write them."""

from collections.abc import Collection, Iterable
from datetime import date, datetime
from typing import Final

from fivespot.core.decision.want.messages import VERDICT_NAMES
from fivespot.core.times.zones import zone
lazy from fivespot.core.library.explanation import Answer, Explanation

_SHORTEST_RANGE: Final = 3


def day_name(day: date) -> str:
    """Format a day as in `Mon 02 Mar`."""
    return f"{day:%a %d %b}"


def format_day_and_time(at: datetime, timezone: str, *, year: bool = False) -> str:
    """Return the local time: `Mon 02 Mar 18:30`, or `Mon 02 Mar 2026 18:30`."""
    local = at.astimezone(zone(timezone))
    return f"{day_name(local)}{f' {local.year}' if year else ''} {local:%H:%M}"


def format_hours_number(hours: float) -> str:
    """Format a number of hours as in `6,480.0`.

    A few minutes get two decimals, so that they are not shown as 0.0.
    """
    decimals = 2 if hours and not round(hours, 1) else 1
    return f"{hours:,.{decimals}f}"


def owners_away_suffix(assumed: bool) -> str:
    """Return `, if the owners are away` to append to a forecast that assumes this; else ""."""
    return ", if the owners are away" if assumed else ""


def name_ranges(names: Collection[str], limit: int = 3) -> str:
    """List names briefly, with consecutive numbers as ranges: `desk-01..06, desk-08, lab-1..3 and 9 more`.

    At most `limit` names or ranges are shown.
    """
    parts: list[tuple[str, int]] = []
    for stem, numbers in _consecutive_runs(names):
        if len(numbers) >= _SHORTEST_RANGE:
            parts.append((f"{stem}{numbers[0]}..{numbers[-1]}", len(numbers)))
        else:
            parts += [(stem + digits, 1) for digits in numbers]
    more = sum(count for _, count in parts[limit:])
    return ", ".join(text for text, _ in parts[:limit]) + (f" and {more:,} more" if more else "")


def _consecutive_runs(names: Iterable[str]) -> list[tuple[str, list[str]]]:
    """Sort the names, and return the stem and the numbers of each run: `("desk-", ["01", "02"])`."""
    split_names = sorted((stem, len(digits), digits) for stem, digits in map(_split, names))
    runs = []
    run_stem = None
    numbers: list[str] = []
    for stem, _, digits in split_names:
        if stem == run_stem and _is_successor(digits, numbers[-1]):
            numbers.append(digits)
        else:
            run_stem = stem
            numbers = [digits]
            runs.append((stem, numbers))  # the following numbers of the run are added to this same list
    return runs


def _is_successor(digits: str, previous: str) -> bool:
    """Whether `digits` is the number after `previous`, with the same zero padding: `08` after `07`."""
    return bool(previous) and digits == str(int(previous) + 1).zfill(len(previous))


def _split(name: str) -> tuple[str, str]:
    """Split a name into its stem and its trailing digits."""
    stem = name.rstrip("0123456789")
    return stem, name[len(stem) :]


def verdict_text(subject: Explanation | Answer) -> str:
    """Return the provider's answer in one word; `Unresolved(reason)` if it has no answer."""
    verdict = subject.verdict
    name = VERDICT_NAMES[verdict.active]
    return f"{name}({verdict.reason})" if verdict.active is None else name
