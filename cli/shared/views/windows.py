"""A recorded window as text and as JSON, for `history` and `explain`."""

from fivespot.cli.shared.printing.words import format_day_and_time, format_hours_number
from fivespot.cli.shared.views.rules.windows import why_not_lent
from fivespot.core.api.machine_record import Period
from fivespot.core.library.history import TIME_USE_NAMES, MachineHistory
from fivespot.core.times.instant import format_instant


def hours(seconds: int) -> str:
    """Return seconds as hours, such as `6,480.0`."""
    return format_hours_number(seconds / 3600)


def window_name(window: Period, timezone: str) -> str:
    """Return the local start and end of a window, such as `Mon 02 Mar 19:00 to Tue 03 Mar 07:00`."""
    return f"{format_day_and_time(window.start, timezone)} to {format_day_and_time(window.end, timezone)}"


def last_window_line(history: MachineHistory, timezone: str) -> str:
    """Return a line for `5spot explain`: how long the host was lent when it was last offered, and why not.

    It is empty if the machine has no such window on record.
    """
    if (last := history.last_window) is None:
        return ""
    why = why_not_lent(history)
    lent = f"lent for {hours(last.lent)} of {hours(last.offered)} hours{' so far' if history.is_open else ''}"
    return f"{window_name(last, timezone)}: {lent}{f'; {why}' if why else ''}"


def period_as_json(period: Period) -> dict[str, object]:
    """Return one window or month as a JSON value."""
    return {
        "start": format_instant(period.start),
        "end": format_instant(period.end),
        "seconds": {use: getattr(period, use) for use in TIME_USE_NAMES},
        "faults": {each.reason: each.seconds for each in period.faults},
    }
