"""Label selectors, as `kubectl -l` takes them: `floor=2,team!=rates,gpu,!spare,row in (a, b)`."""

import re
from collections.abc import Collection, Mapping
from typing import Any, Final

import attrs

from fivespot.core.errors import InvalidSpec

_KEY: Final = r"[A-Za-z0-9](?:[A-Za-z0-9._/-]*[A-Za-z0-9])?"
_SET: Final = re.compile(rf"({_KEY})\s+(in|notin)\s*\(([^()]*)\)")
_EQUAL: Final = re.compile(rf"({_KEY})\s*(==|=|!=)\s*([A-Za-z0-9._-]*)")
_EXISTS: Final = re.compile(rf"(!?)\s*({_KEY})")


@attrs.frozen
class Requirement:
    """One requirement of a label selector.

    The label `key` must have one of `values`, or any value if `values` is None. `negated` requires the
    opposite.
    """

    key: str
    values: Collection[str] | None
    negated: bool

    def holds(self, labels: Mapping[str, str]) -> bool:
        """Return whether these labels meet the requirement."""
        matches = self.key in labels and (self.values is None or labels[self.key] in self.values)
        return not matches if self.negated else matches


def requirement_of(expression: Mapping[str, Any]) -> Requirement:
    """Return the requirement of an entry of `matchExpressions`, with In, NotIn, Exists or DoesNotExist."""
    operator = expression["operator"]
    values = (expression.get("values") or ()) if operator in ("In", "NotIn") else None
    return Requirement(expression["key"], values, negated=operator not in ("In", "Exists"))


def parse_selector(text: str) -> list[Requirement]:
    """Return the requirements of a selector. Raise InvalidSpec if one is malformed, or the text is empty."""
    # Do not split at the commas inside parentheses.
    return [_parse_requirement(part.strip()) for part in re.split(r",(?![^(]*\))", text)]


def _parse_requirement(text: str) -> Requirement:
    if match := _SET.fullmatch(text):
        key, operator, values = match.groups()
        return Requirement(key, [value.strip() for value in values.split(",")], negated=operator == "notin")
    if match := _EQUAL.fullmatch(text):
        key, operator, value = match.groups()
        return Requirement(key, [value], negated=operator == "!=")
    if match := _EXISTS.fullmatch(text):
        negation, key = match.groups()
        return Requirement(key, None, negated=bool(negation))
    raise InvalidSpec("", text, "write a label selector such as floor=2, team!=rates or 'row in (a,b)'")
