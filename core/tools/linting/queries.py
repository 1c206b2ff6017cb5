"""Find PromQL comparisons without `bool`, which filter series instead of returning 1 or 0."""

import re
from typing import Final

_NOT_CODE: Final = re.compile(r"""\"(?:\\.|[^\"\\])*\"|'(?:\\.|[^'\\])*'|`[^`]*`|\{[^}]*\}|\#[^\n]*""")
"""Strings, label matchers and comments."""
_FILTER: Final = re.compile(r"([<>]=|[<>](?!=)|==|!=)(?!\s*bool\b)(?:\s*([0-9]+(?:\.[0-9]+)?)\b)?")
_COUNTING: Final = re.compile(
    r"\b(?:count|group|absent|count_over_time)\s*(?:(?:by|without)\s*\([^()]*\)\s*)?$"
)
_SET_OPERATOR: Final = re.compile(r"\b(?:and|or|unless)\b")
_FALLBACK: Final = re.compile(r"\bor\b[^<>=]*$")


def query_advice(query: str, *, hold_if_empty: bool) -> str | None:
    """Return a warning if a comparison without `bool` makes the query answer wrongly; else None."""
    code = _NOT_CODE.sub(" ", query)
    if hold_if_empty and (match := _FILTER.search(code)) and not _FALLBACK.search(code):
        operator = match[1]
        effect = "returns nothing when it is false, so with onEmpty: Hold the machines never leave"
    elif keeps := comparison_that_keeps_zero(query):
        operator = keeps
        effect = "can return the value 0, which counts as false"
    else:
        return None
    text = f"`{operator}` {effect}; write `{operator} bool`, which returns 1 or 0"
    counts_series = _without_counts(code) != code
    # With `bool`, a false comparison keeps its series, so set operators and counts have to change, too.
    if _SET_OPERATOR.search(code) or counts_series:
        text += (
            "; do so in each comparison, and write `(a) * (b)` for `a and b`, `(a) + (b)` for `a or b`, "
            "and sum for count"
        )
    return text


def comparison_that_keeps_zero(query: str) -> str | None:
    """Return the operator of the query's first comparison that may be true for the value 0; else None.

    Without `bool`, a true comparison returns the sample's value, and the provider reads a 0 as false.
    """
    for match in _FILTER.finditer(_without_counts(_NOT_CODE.sub(" ", query))):
        operator = match[1]
        number = float(match[2]) if match[2] else None
        may_equal_zero = number is None or number == 0  # None: the right side is not a literal number
        zero_passes = (
            operator.startswith("<")
            or (operator == "==" and may_equal_zero)
            or (operator == "!=" and number != 0)
        )
        if zero_passes:
            return operator
    return None


def _without_counts(code: str) -> str:
    """Return the PromQL without the arguments of functions such as `count`, which ignore sample values.

    A comparison in them is right as it is: `bool` would change the count.
    """
    kept = ""
    depth_in_count = 0
    for part in re.split("([()])", code):
        if part == "(" and (depth_in_count or _COUNTING.search(kept)):
            depth_in_count += 1
        elif depth_in_count:
            if part == ")":
                depth_in_count -= 1
        else:
            kept += part
    return kept
