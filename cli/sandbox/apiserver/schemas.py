"""Apply the schema of a custom kind: remove unknown fields, set defaults, refuse invalid values.

Formats are not checked, and only some rules in CEL are (`rules.py`).
"""

import re
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from fivespot.cli.sandbox.apiserver.errors import Cause, Object, invalid
from fivespot.cli.sandbox.apiserver.kinds import ApiKind
from fivespot.cli.sandbox.apiserver.rules import broken_rules

_TYPES: dict[str, tuple[type, ...]] = {
    "string": (str,),
    "integer": (int,),
    "number": (int, float),
    "boolean": (bool,),
    "array": (list,),
    "object": (dict,),
}
type _Holds = Callable[[Any, Any], bool]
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


def pruned_and_defaulted(kind: ApiKind, version: str, item: Object) -> Object:
    """Return the object with its defaults and without the fields that the schema does not know."""
    if (schema := kind.schemas.get(version)) is None:
        return item
    system_fields = {key: item[key] for key in _SYSTEM if key in item}
    return {**_pruned_and_defaulted(schema, _without_system_fields(item)), **system_fields}


def _without_system_fields(item: Object) -> Object:
    return {key: value for key, value in item.items() if key not in _SYSTEM}


def unknown_fields(kind: ApiKind, version: str, item: Object) -> list[str]:
    """Return the paths of the fields that the schema does not know."""
    if (schema := kind.schemas.get(version)) is None:
        return []
    return list(_unknown_paths(schema, _without_system_fields(item), ""))


def _unknown_paths(schema: Object, value: Any, path: str) -> Iterator[str]:
    if isinstance(value, list):
        for index, item in enumerate(value):
            yield from _unknown_paths(schema.get("items") or {}, item, f"{path}[{index}]")
    if not isinstance(value, dict):
        return
    properties = schema.get("properties") or {}
    additional = schema.get("additionalProperties")
    embedded = _SYSTEM if schema.get("x-kubernetes-embedded-resource") else ()
    if schema.get("x-kubernetes-preserve-unknown-fields") or additional is True:
        return
    for name, child in value.items():
        child_schema = properties.get(name) or (additional if isinstance(additional, dict) else None)
        if child_schema is not None:
            yield from _unknown_paths(child_schema, child, f"{path}.{name}".lstrip("."))
        elif name not in embedded:
            yield f"{path}.{name}".lstrip(".")


def check(
    kind: ApiKind,
    version: str,
    item: Object,
    further_causes: Callable[[Object], Sequence[Cause]],
    old: Object | None = None,
) -> None:
    """Refuse an object that its schema does not allow.

    If the types and bounds are right, and the spec is new or changed, two more checks follow: the caller's
    `further_causes` and, if it finds nothing, the schema's validation rules. `old` is the object that `item`
    replaces.

    Raises:
        Refused: the object is invalid; the Status lists every cause.
    """
    if (schema := kind.schemas.get(version)) is None:
        return
    causes: Sequence[Cause] = list(_violations(schema, _without_system_fields(item), ""))
    # Skip the further checks for an unchanged spec: they are not about the status, which is written often.
    if not causes and (old is None or old.get("spec") != item.get("spec")):
        causes = further_causes(item) or list(broken_rules(schema, item, old))
    if causes:
        raise invalid(kind.group, kind.kind, item["metadata"].get("name", ""), *causes)


def _pruned_and_defaulted(schema: Object, value: Any) -> Any:
    if isinstance(value, list):
        items = schema.get("items") or {}
        return [_pruned_and_defaulted(items, item) for item in value]
    if not isinstance(value, dict):
        return value
    properties = schema.get("properties") or {}
    additional = schema.get("additionalProperties")
    embedded = _SYSTEM if schema.get("x-kubernetes-embedded-resource") else ()
    keeps_unknown = schema.get("x-kubernetes-preserve-unknown-fields") or additional is True
    result = {}
    for name, child in value.items():
        if name in properties:
            # If the schema does not allow null, null means that the field is missing.
            if child is not None or properties[name].get("nullable"):
                result[name] = _pruned_and_defaulted(properties[name], child)
        elif isinstance(additional, dict):
            result[name] = _pruned_and_defaulted(additional, child)
        elif keeps_unknown or name in embedded:
            result[name] = child
    for name, child in properties.items():
        if name not in result and "default" in child:
            result[name] = _pruned_and_defaulted(child, child["default"])
    return result


def _violations(schema: Object, value: Any, path: str) -> Iterator[Cause]:
    if value is None and schema.get("nullable"):
        return
    if not _has_right_type(schema, value):
        yield _type_violation(schema, value, path)
        return
    yield from _out_of_bounds(schema, value, path)
    if isinstance(value, list):
        yield from _duplicates(schema, value, path)
        for index, item in enumerate(value):
            yield from _violations(schema.get("items") or {}, item, f"{path}[{index}]")
    elif isinstance(value, dict):
        properties = schema.get("properties") or {}
        additional = schema.get("additionalProperties")
        for name in schema.get("required") or ():
            if name not in value:
                yield "FieldValueRequired", f"{path}.{name}".lstrip("."), "Required value"
        for name, child in value.items():
            child_schema = properties.get(name) or (additional if isinstance(additional, dict) else {})
            yield from _violations(child_schema, child, f"{path}.{name}".lstrip("."))


def _has_right_type(schema: Object, value: Any) -> bool:
    # In Python, a bool is also an int.
    is_bool = isinstance(value, bool)
    if schema.get("x-kubernetes-int-or-string"):
        return isinstance(value, int | str) and not is_bool
    wanted = schema.get("type")
    if wanted is None:
        return True
    return isinstance(value, _TYPES[wanted]) and (wanted == "boolean" or not is_bool)


def _type_violation(schema: Object, value: Any, path: str) -> Cause:
    wanted = "integer,string" if schema.get("x-kubernetes-int-or-string") else schema["type"]
    actual = next((name for name, types in _TYPES.items() if type(value) in types), "null")
    rule = f'{path} in body must be of type {wanted}: "{actual}"'
    return "FieldValueTypeInvalid", path, f'Invalid value: "{actual}": {rule}'


def _out_of_bounds(schema: Object, value: Any, path: str) -> Iterator[Cause]:
    if (choices := schema.get("enum")) and value not in choices:
        listed = ", ".join(f'"{choice}"' for choice in choices)
        yield "FieldValueNotSupported", path, f'Unsupported value: "{value}": supported values: {listed}'
    pattern = schema.get("pattern")
    if pattern and isinstance(value, str) and not re.search(pattern, value):
        yield (
            "FieldValueInvalid",
            path,
            f"Invalid value: \"{value}\": {path} in body should match '{pattern}'",
        )
    if isinstance(value, str | list | dict):
        for keyword, is_within, wording in _SIZES:
            if keyword in schema and not is_within(len(value), schema[keyword]):
                rule = f"{path} in body should have {wording.format(schema[keyword])}"
                yield "FieldValueInvalid", path, f"Invalid value: {rule}"
    elif isinstance(value, int | float):
        for keyword, is_within, wording in _BOUNDS:
            if keyword in schema and not is_within(value, schema[keyword]):
                rule = f"{path} in body should be {wording} {schema[keyword]}"
                yield "FieldValueInvalid", path, f"Invalid value: {value}: {rule}"


def _duplicates(schema: Object, value: list[Any], path: str) -> Iterator[Cause]:
    keys = schema.get("x-kubernetes-list-map-keys")
    if schema.get("x-kubernetes-list-type") not in ("map", "set"):
        return
    seen: list[Any] = []
    for index, item in enumerate(value):
        identity = {key: item.get(key) for key in keys} if keys and isinstance(item, dict) else item
        if identity in seen:
            shown = str(identity).replace("'", '"').replace(": ", ":")
            yield "FieldValueDuplicate", f"{path}[{index}]", f"Duplicate value: {shown}"
        seen.append(identity)
