"""Apply the schema of a custom kind: remove unknown fields, set defaults, refuse invalid values.

Formats are not checked, and only some rules in CEL are (`rules.py`).
"""

import re
from collections.abc import Callable, Iterator, Sequence
from typing import Any, TypeAlias

from fivespot.adapters.apiserver.errors import Cause, Object, invalid
from fivespot.adapters.apiserver.kinds import ApiKind
from fivespot.adapters.apiserver.rules import broken_rules

_TYPES: dict[str, tuple[type, ...]] = {
    "string": (str,),
    "integer": (int,),
    "number": (int, float),
    "boolean": (bool,),
    "array": (list,),
    "object": (dict,),
}
_Holds: TypeAlias = Callable[[Any, Any], bool]
_BOUNDS: tuple[tuple[str, _Holds, str], ...] = (
    ("minimum", lambda value, bound: value >= bound, "greater than or equal to"),
    ("maximum", lambda value, bound: value <= bound, "less than or equal to"),
)
_SIZES: tuple[tuple[str, _Holds, str], ...] = (
    ("minLength", lambda size, bound: size >= bound, "at least {} chars long"),
    ("maxLength", lambda size, bound: size <= bound, "at most {} chars long"),
    ("minItems", lambda size, bound: size >= bound, "at least {} items"),
    ("maxItems", lambda size, bound: size <= bound, "at most {} items"),
    ("minProperties", lambda size, bound: size >= bound, "at least {} properties"),
    ("maxProperties", lambda size, bound: size <= bound, "at most {} properties"),
)
_SYSTEM = ("apiVersion", "kind", "metadata")


def shaped(kind: ApiKind, version: str, item: Object) -> Object:
    """Return the object with its defaults and without the fields that the schema does not know."""
    if (schema := kind.schemas.get(version)) is None:
        return item
    kept = {key: item[key] for key in _SYSTEM if key in item}
    return {**_shaped(schema, {key: value for key, value in item.items() if key not in _SYSTEM}), **kept}


def unknown(kind: ApiKind, version: str, item: Object) -> list[str]:
    """Return the paths of the fields that the schema does not know."""
    if (schema := kind.schemas.get(version)) is None:
        return []
    body = {key: value for key, value in item.items() if key not in _SYSTEM}
    return list(_unknown(schema, body, ""))


def _unknown(schema: Object, value: Any, at: str) -> Iterator[str]:
    """Yield the path of each field in a value that its schema does not know. `at` is the value's path."""
    if isinstance(value, list):
        for place, item in enumerate(value):
            yield from _unknown(schema.get("items") or {}, item, f"{at}[{place}]")
    if not isinstance(value, dict):
        return
    known = schema.get("properties") or {}
    more = schema.get("additionalProperties")
    embedded = _SYSTEM if schema.get("x-kubernetes-embedded-resource") else ()
    if schema.get("x-kubernetes-preserve-unknown-fields") or more is True:
        return
    for name, child in value.items():
        inner = known.get(name) or (more if isinstance(more, dict) else None)
        if inner is not None:
            yield from _unknown(inner, child, f"{at}.{name}".lstrip("."))
        elif name not in embedded:
            yield f"{at}.{name}".lstrip(".")


def check(
    kind: ApiKind,
    version: str,
    item: Object,
    more: Callable[[Object], Sequence[Cause]],
    old: Object | None = None,
) -> None:
    """Refuse an object that its schema does not allow.

    If the schema finds no fault, `more` is called, and returns further causes to refuse the object. `old` is
    the object that `item` replaces.

    Raises:
        Refused: the object is invalid; the Status lists every cause.
    """
    if (schema := kind.schemas.get(version)) is None:
        return
    body = {key: value for key, value in item.items() if key not in _SYSTEM}
    causes: Sequence[Cause] = list(_wrong(schema, body, ""))
    # A status is written much more often than a spec, and no further rule is about it.
    if not causes and (old is None or old.get("spec") != item.get("spec")):
        causes = more(item) or list(broken_rules(schema, item, old))
    if causes:
        raise invalid(kind.group, kind.kind, item["metadata"].get("name", ""), *causes)


def _shaped(schema: Object, value: Any) -> Any:
    """Return a value with the schema's defaults, and without the fields that the schema does not know."""
    if isinstance(value, list):
        items = schema.get("items") or {}
        return [_shaped(items, item) for item in value]
    if not isinstance(value, dict):
        return value
    known = schema.get("properties") or {}
    more = schema.get("additionalProperties")
    embedded = _SYSTEM if schema.get("x-kubernetes-embedded-resource") else ()
    kept = schema.get("x-kubernetes-preserve-unknown-fields") or more is True
    result = {}
    for name, child in value.items():
        if name in known:
            # If the schema does not allow null, null means that the field is missing.
            if child is not None or known[name].get("nullable"):
                result[name] = _shaped(known[name], child)
        elif isinstance(more, dict):
            result[name] = _shaped(more, child)
        elif kept or name in embedded:
            result[name] = child
    for name, child in known.items():
        if name not in result and "default" in child:
            result[name] = _shaped(child, child["default"])
    return result


def _wrong(schema: Object, value: Any, at: str) -> Iterator[Cause]:
    """Yield a cause for each violation of the schema in a value. `at` is the value's path."""
    if value is None and schema.get("nullable"):
        return
    wanted = schema.get("type")
    if schema.get("x-kubernetes-int-or-string"):
        fits = isinstance(value, int | str) and not isinstance(value, bool)
        wanted = "integer,string"
    else:
        fits = wanted is None or (
            isinstance(value, _TYPES[wanted]) and (wanted == "boolean" or not isinstance(value, bool))
        )
    if not fits:
        actual = next((name for name, types in _TYPES.items() if isinstance(value, types)), "null")
        shown = f'"{actual}"'
        said = f"{at} in body must be of type {wanted}: {shown}"
        yield "FieldValueTypeInvalid", at, f"Invalid value: {shown}: {said}"
        return
    yield from _out_of_bounds(schema, value, at)
    if isinstance(value, list):
        yield from _twice(schema, value, at)
        for place, item in enumerate(value):
            yield from _wrong(schema.get("items") or {}, item, f"{at}[{place}]")
    elif isinstance(value, dict):
        properties = schema.get("properties") or {}
        more = schema.get("additionalProperties")
        for name in schema.get("required") or ():
            if name not in value:
                yield "FieldValueRequired", f"{at}.{name}".lstrip("."), "Required value"
        for name, child in value.items():
            inner = properties.get(name) or (more if isinstance(more, dict) else {})
            yield from _wrong(inner, child, f"{at}.{name}".lstrip("."))


def _out_of_bounds(schema: Object, value: Any, at: str) -> Iterator[Cause]:
    """Yield a cause for each enum, pattern, size or range of the schema that the value at `at` violates."""
    if (choices := schema.get("enum")) and value not in choices:
        listed = ", ".join(f'"{choice}"' for choice in choices)
        yield "FieldValueNotSupported", at, f'Unsupported value: "{value}": supported values: {listed}'
    if isinstance(value, str) and (pattern := schema.get("pattern")) and not re.search(pattern, value):
        yield "FieldValueInvalid", at, f"Invalid value: \"{value}\": {at} in body should match '{pattern}'"
    if isinstance(value, str | list | dict):
        for name, holds, words in _SIZES:
            if name in schema and not holds(len(value), schema[name]):
                said = f"{at} in body should have {words.format(schema[name])}"
                yield "FieldValueInvalid", at, f"Invalid value: {said}"
    elif isinstance(value, int | float):
        for name, holds, words in _BOUNDS:
            if name in schema and not holds(value, schema[name]):
                said = f"{at} in body should be {words} {schema[name]}"
                yield "FieldValueInvalid", at, f"Invalid value: {value}: {said}"


def _twice(schema: Object, value: list[Any], at: str) -> Iterator[Cause]:
    """Yield a cause for each duplicate item in a list of the type `set` or `map`."""
    keys = schema.get("x-kubernetes-list-map-keys")
    if schema.get("x-kubernetes-list-type") not in ("map", "set"):
        return
    seen: list[Any] = []
    for place, item in enumerate(value):
        found = {key: item.get(key) for key in keys} if keys and isinstance(item, dict) else item
        if found in seen:
            shown = str(found).replace("'", '"').replace(": ", ":")
            yield "FieldValueDuplicate", f"{at}[{place}]", f"Duplicate value: {shown}"
        seen.append(found)
