"""An instant as people read it, in a zone."""

from datetime import datetime, timedelta, tzinfo
from typing import Final

_DAYS: Final = ("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun")


def format_local_time(at: datetime, zone: tzinfo) -> str:
    """Format an instant in a zone's local time, with weekday and offset: `Mon 2026-03-02 09:00:00 +00:00`.

    If the local time is before year 1 or after year 9999, UTC is shown.
    """
    try:
        local = at.astimezone(zone)
    except OverflowError:
        local = at
    # strftime is slow, and writes the year 900 with three digits.
    offset_seconds = round((local.utcoffset() or timedelta()).total_seconds())
    minutes, seconds = divmod(abs(offset_seconds), 60)
    sign = "-" if offset_seconds < 0 else "+"
    offset = f"{sign}{minutes // 60:02}:{minutes % 60:02}"
    if seconds:
        offset += f":{seconds:02}"
    day = f"{_DAYS[local.weekday()]} {local.year:04}-{local.month:02}-{local.day:02}"
    return f"{day} {local.hour:02}:{local.minute:02}:{local.second:02} {offset}"
