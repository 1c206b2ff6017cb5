"""Recognise a line of an event's timing, also if it is misspelt or broken.

The parser passes over such a line. A series would become one event, and its other hours would be lent.
"""

import difflib
import functools
import re
from collections.abc import Iterable
from typing import Final

TIMING: Final = (
    "DTSTART",
    "DTEND",
    "DURATION",
    "RRULE",
    "RDATE",
    "EXDATE",
    "EXRULE",
    "RECURRENCE-ID",
    "STATUS",
)
_NAME: Final = re.compile(r"[A-Za-z_ -]{0,40}")
_RULE: Final = re.compile(
    r"(?!X-)[^:]*?(?::FREQ|\b(?:FREQ|BYDAY|UNTIL|COUNT))=|(?:,?(?:MO|TU|WE|TH|FR|SA|SU))+$"
)
"""A rule under any name, or the rest of a rule that has slipped into a line of its own."""
_DATES: Final = re.compile(r",?[0-9]{8}(?:T[0-9]{6}Z?)?(?:,|$)")
"""The rest of a list of dates."""


def timing_meant(line: str) -> str:
    """Return the property of `TIMING` that a line has or seems to mean; empty for any other line."""
    name = match[0] if (match := _NAME.match(line)) else ""
    if similar := _similar_property(name):
        return similar
    if _RULE.match(line):
        return "RRULE"
    return "RDATE" if _DATES.match(line) else ""


def misspelt_zone_parameter(parameters: Iterable[str]) -> str:
    """Return the parameter that seems to mean TZID, without which a time is read in another zone."""
    others = [name for name in parameters if name != "TZID" and not name.startswith("X-")]
    return "".join(difflib.get_close_matches("TZID", others, n=1, cutoff=0.6)) if others else ""


@functools.lru_cache(maxsize=256)
def _similar_property(name: str) -> str:
    if name.upper().startswith("X-"):
        return ""
    # A blank may be inside the name, or in place of the colon.
    for candidate in (name.replace(" ", "").upper(), name.partition(" ")[0]):
        if similar := difflib.get_close_matches(candidate, TIMING, n=1, cutoff=0.78):
            return similar[0]
    return ""
