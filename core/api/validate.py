"""Validate a document as the API server does, but with messages for people.

The parity test lists the rules that only one of the two checks.
"""

import functools
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from fivespot.core.api import advice
from fivespot.core.api.openapi import forbidden_rule
from fivespot.core.api.schema import Bounds, Rule, Schema, Type, json_path
from fivespot.core.errors import InvalidSpec
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.times.instant import instant_or_none

_Check = Callable[[Any, str], Sequence[InvalidSpec]]
"""Returns the problems of a value at a path."""
_INT64 = 2**63


def problems_of(schema: Schema, value: Any, path: str = "") -> tuple[InvalidSpec, ...]:
    """Return everything in `value` that the schema refuses, in document order; empty if it is accepted."""
    return tuple(_checker(schema)(value, path))


@functools.lru_cache(maxsize=256)
def _checker(schema: Schema) -> _Check:
    """Return the function that checks a value of this schema. It has only the steps that the schema needs."""
    bounds = schema.bounds
    type_problem_of = _TYPE_CHECKS[schema.type]
    check_children = _children_checker(schema)
    bound_tests = list(_bound_tests(schema))
    # A transition rule compares a value with its previous version, which is not known here.
    rules = [rule for rule in (*bounds.rules, *map(forbidden_rule, bounds.forbidden)) if not rule.transition]

    def check(value: Any, path: str) -> Sequence[InvalidSpec]:
        if problem := type_problem_of(value):
            return [InvalidSpec(path, value, advice.for_type(schema, value, problem))]
        # Bounds come before the entries, so that a list that is too long gives one problem, not thousands.
        for holds, remedy in bound_tests:
            if not holds(value):
                return [InvalidSpec(path, value, bounds.remedy or remedy)]
        if check_children is not None:
            errors = check_children(value, path)
            if errors:
                return errors
        # Rules may rely on types and bounds, as in CEL, so they are checked last.
        return [_refused_by(rule, value, path) for rule in rules if not rule.holds(value)] if rules else ()

    return check


def _children_checker(schema: Schema) -> _Check | None:
    if schema.type is Type.OBJECT:
        children = {name: _checker(child) for name, child in schema.properties.items()}
        return functools.partial(_problems_of_fields, schema, children)
    if schema.item is None:
        return None
    return functools.partial(_problems_of_entries, schema, _checker(schema.item))


def _problems_of_entries(schema: Schema, check: _Check, value: Any, path: str) -> list[InvalidSpec]:
    """A null value in a map counts as absent, as it does for the API server."""
    errors = list(_duplicate_entries(schema.bounds, value, path))
    is_list = isinstance(value, list)
    entries = enumerate(value) if is_list else value.items()
    for key, item in entries:
        if is_list or item is not None:
            errors += check(item, json_path(path, key))
    return errors


def _problems_of_fields(
    schema: Schema, children: Mapping[str, _Check], value: Mapping[str, Any], path: str
) -> list[InvalidSpec]:
    errors = []
    required_by_rule = {
        rule.field: rule.alternative
        for rule in schema.bounds.rules
        if rule.requires and not rule.holds(value)
    }
    for name in (*schema.required, *required_by_rule):
        # The server fills in defaults before it checks for missing fields.
        if value.get(name) is None and schema.properties[name].default is None:
            remedy = advice.for_missing(schema.properties[name])
            if alternative := required_by_rule.get(name):
                remedy += f"; or {alternative}"
            errors.append(InvalidSpec(json_path(path, name), None, remedy))
    for name, item in value.items():
        check = children.get(name)
        # A forbidden field is not reported as unknown, because a rule of the schema refuses it.
        if check is None and name not in schema.bounds.forbidden:
            errors.append(InvalidSpec(json_path(path, name), item, advice.for_unknown(name, schema, value)))
        elif check is not None and item is not None:
            errors += check(item, json_path(path, name))
    return errors


def _refused_by(rule: Rule, value: Any, path: str) -> InvalidSpec:
    field = ".".join(part for part in (path, rule.field) if part)
    refused_value = value_at(value, *rule.field.split(".")) if rule.field else value
    return InvalidSpec(field, refused_value, rule.remedy)


def _duplicate_entries(bounds: Bounds, value: Any, path: str) -> Iterator[InvalidSpec]:
    if not bounds.map_keys:
        return
    seen = set()
    for index, item in enumerate(value):
        if not isinstance(item, Mapping):
            continue  # the type check refuses this entry
        key = tuple(item.get(name) for name in bounds.map_keys)
        if not all(isinstance(part, str) for part in key):
            continue  # the check of the entry's fields refuses this key
        if key in seen:
            names = " and ".join(bounds.map_keys)
            yield InvalidSpec(json_path(path, index), item, f"each {names} may occur once")
        seen.add(key)


def _bound_tests(schema: Schema) -> Iterator[tuple[Callable[[Any], object], str]]:
    """For each bound of the schema, yield a test that valid values pass, and the advice if it fails."""
    bounds = schema.bounds
    if bounds.enum:
        yield bounds.enum.__contains__, f"write one of {', '.join(bounds.enum)}"
    yield from _length_tests(schema)
    low = bounds.minimum
    high = bounds.maximum
    if low is not None or high is not None:
        yield (
            lambda value: (low is None or value >= low) and (high is None or value <= high),
            f"write a whole number from {low} to {high}",
        )
    if bounds.pattern is not None:
        # Replace a final `$` with `\Z`. Unlike the server's `$`, Python's matches before a last newline.
        pattern = re.compile(re.sub(r"\$$", r"\\Z", bounds.pattern))
        yield pattern.search, f"it must match {bounds.pattern}"
    if bounds.format == "date-time":
        yield instant_or_none, "write a date-time"


def _length_tests(schema: Schema) -> Iterator[tuple[Callable[[Any], object], str]]:
    bounds = schema.bounds
    if schema.type is Type.STRING:
        least = bounds.min_length or 0
        most = bounds.max_length
        remedy = f"write {least} to {most} characters"
    elif schema.type is Type.ARRAY:
        least = bounds.min_items or 0
        most = bounds.max_items
        remedy = f"write {least} to {most} entries"
    else:
        least = 0
        most = bounds.max_properties
        remedy = f"write at most {most} keys"
    if least or most is not None:
        yield lambda value: least <= len(value) and (most is None or len(value) <= most), remedy


def _mapping_problem(value: Any) -> str | None:
    if not isinstance(value, (dict, Mapping)):  # dict first: the abstract class is slow
        return "write a mapping (key: value)"
    for key in value:
        if not isinstance(key, str):
            return "every key must be a string: quote it"
    return None


def _integer_problem(value: Any) -> str | None:
    # JSON does not distinguish 50.0 from 50.
    whole = isinstance(value, float) and value.is_integer()
    if isinstance(value, bool) or not (whole or isinstance(value, int)):
        return "write a whole number, without quotes"
    return None if -_INT64 <= value < _INT64 else "the number does not fit in 64 bits"


_TYPE_CHECKS: Mapping[Type, Callable[[Any], str | None]] = {
    Type.OBJECT: _mapping_problem,
    Type.MAP: _mapping_problem,
    Type.OPEN: _mapping_problem,
    Type.ARRAY: lambda value: None if isinstance(value, list) else "write a list (- item)",
    Type.STRING: lambda value: None if isinstance(value, str) else "write a text: quote it",
    Type.INTEGER: _integer_problem,
    Type.BOOLEAN: lambda value: None if isinstance(value, bool) else "write true or false, without quotes",
}
