"""Find PromQL comparisons without `bool`, which filter series instead of returning 1 or 0."""

import re
from typing import Final

from fivespot.core.public.remarks import Remark, warning

_NOT_CODE: Final = re.compile(r"""\"(?:\\.|[^\"\\])*\"|'(?:\\.|[^'\\])*'|`[^`]*`|\{[^}]*\}|\#[^\n]*""")
"""Strings, label matchers and comments."""
_COMPARISON_WITHOUT_BOOL: Final = re.compile(
    r"([<>]=|[<>](?!=)|==|!=)(?!\s*bool\b)(?:\s*([0-9]+(?:\.[0-9]+)?)\b)?"
)
_COUNTING: Final = re.compile(
    r"\b(?:count|group|absent|count_over_time)\s*(?:(?:by|without)\s*\([^()]*\)\s*)?$"
)
_SET_OPERATOR: Final = re.compile(r"\b(?:and|or|unless)\b")
_OR_FALLBACK: Final = re.compile(r"\bor\b[^<>=]*$")


def query_advice(query: str, *, hold_if_empty: bool) -> Remark | None:
    """Return a warning if a comparison without `bool` makes the query answer wrongly; else None.

    `hold_if_empty` means `onEmpty: Hold`: the schedule keeps its last answer if the query returns nothing.
    A query that ends in a fallback, such as `or vector(0)`, is assumed to return something.
    """
    code = _NOT_CODE.sub(" ", query)
    if hold_if_empty and (match := _COMPARISON_WITHOUT_BOOL.search(code)) and not _OR_FALLBACK.search(code):
        operator = match[1]
        effect = "returns nothing when it is false, so with onEmpty: Hold the machines never leave"
    elif zero_operator := comparison_that_keeps_zero(query):
        operator = zero_operator
        effect = "can return the value 0, which counts as false"
    else:
        return None
    remedy = f"write `{operator} bool`, which returns 1 or 0"
    counts_series = _without_counts(code) != code
    # With `bool`, a false comparison keeps its series, so set operators and counts have to change, too.
    # Arithmetic drops a series that only one side has. `or` brings it back.
    if _SET_OPERATOR.search(code) or counts_series:
        remedy += (
            "; do so in each comparison, and write `(a) * (b)` for `a and b`, "
            "`(a) + (b) or (a) or (b)` for `a or b`, `(a) * ((b) == bool 0) or (a)` for `a unless b`, "
            "and sum for count"
        )
    return warning.on_field("ComparisonWithoutBool", "spec.query", query, f"`{operator}` {effect}", remedy)


def comparison_that_keeps_zero(query: str) -> str | None:
    """Return the operator of the query's first comparison that may be true for the value 0; else None.

    Without `bool`, a true comparison returns the sample's value, and the provider reads a 0 as false.
    """
    code = _NOT_CODE.sub(" ", query)
    for match in _COMPARISON_WITHOUT_BOOL.finditer(_without_counts(code)):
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

    A comparison in such an argument is meant to filter series. It needs no `bool`, which would change the
    count.
    """
    kept = ""
    open_parentheses = 0  # within the call of a counting function; 0 outside it
    for part in re.split("([()])", code):
        if part == "(" and (open_parentheses or _COUNTING.search(kept)):
            open_parentheses += 1
        elif open_parentheses:
            if part == ")":
                open_parentheses -= 1
        else:
            kept += part
    return kept
