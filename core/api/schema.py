"""Descriptions and bounds for the fields of attrs models, and the schema tree of a model.

A bound is declared with `prop` on a field, or with `@rules` on a class. Each CEL rule has a Python twin; the
parity test compares them on a real API server.
"""

import enum
import functools
import re
import types
import typing
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from typing import Any, Literal, Union

import attrs

from fivespot.core.api.duration import PATTERN, REMEDY, Duration, within_limit
from fivespot.core.public.values import TextEnum

_META = "fivespot"

# The server's check of `format: date-time` accepts odd texts (any character before the fraction, an offset of
# 99 hours), and refuses the year 0. This pattern accepts the same texts as `core/times/instant.py`.
_INSTANT_PATTERN = (
    "^[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?"
    "(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$"
)


@attrs.frozen(kw_only=True)
class Rule:
    """A rule that no pattern can express, in CEL and in Python.

    Attributes:
        cel: the rule as CEL over `self` (and `oldSelf`), evaluated by the API server.
        holds: the same rule over the decoded JSON value (and the old value, for a transition rule).
        remedy: what to do if the value breaks the rule; also the server's message.
        states: the text of the rule in the API reference; by default, the remedy without "write".
        field: path below the value that the message should name, empty for the value itself.
        transition: whether the rule compares with the stored object. Files are not checked against these.
        requires: whether the rule demands `field`. Its absence is reported like that of a required field.
        alternative: with `requires`, what to write in place of `field`.
    """

    cel: str
    holds: Callable[..., bool]
    remedy: str
    states: str = ""
    field: str = ""
    transition: bool = False
    requires: bool = False
    alternative: str = ""


@attrs.frozen(kw_only=True)
class Bounds:
    """The limits of a value beyond its type. Patterns are anchored, and mean the same in RE2 and in Python.

    `remedy` and `states` are the texts for error messages and for the API reference, as in `Rule`.
    """

    pattern: str | None = None
    remedy: str = ""
    states: str = ""
    format: Literal["date-time"] | None = None
    min_length: int | None = None
    max_length: int | None = None
    minimum: int | None = None
    maximum: int | None = None
    min_items: int | None = None
    max_items: int | None = None
    max_properties: int | None = None
    enum: tuple[str, ...] = ()
    map_keys: tuple[str, ...] = ()
    forbidden: tuple[str, ...] = ()
    rules: tuple[Rule, ...] = ()
    item: Bounds | None = None


NO_BOUNDS = Bounds()


@attrs.frozen(kw_only=True)
class _Prop:
    description: str
    bounds: Bounds
    wire: str | None
    default: Any


def prop(
    description: str,
    *,
    bounds: Bounds = NO_BOUNDS,
    default: Any = attrs.NOTHING,
    wire: str | None = None,
    server_default: Any = None,
) -> Any:
    """Return an attrs field with its description and bounds.

    `default` is the Python default; `server_default` the JSON value that the API server fills in when the
    field is absent (the Python default must mean the same). `wire` overrides the camelCase name.
    """
    meta = _Prop(description=description, bounds=bounds, wire=wire, default=server_default)
    return attrs.field(default=default, kw_only=True, metadata={_META: meta})


def rules(*given: Rule) -> Callable[[type], type]:
    """Return a decorator that adds rules about the whole object to an attrs model."""

    def add_rules(cls: type) -> type:
        cls.__fivespot_bounds__ = Bounds(rules=given)  # type: ignore[attr-defined]
        return cls

    return add_rules


class Type(enum.Enum):
    """The types of OpenAPI. MAP and OPEN are objects whose keys the schema does not name."""

    OBJECT = "object"
    MAP = "map"
    OPEN = "open"
    ARRAY = "array"
    STRING = "string"
    INTEGER = "integer"
    BOOLEAN = "boolean"


@attrs.frozen(kw_only=True, eq=False)  # hashed by identity, for the cache of the validator
class Schema:
    """One node of the schema tree. The keys of `properties` are the JSON names, in the model's order."""

    type: Type
    description: str = ""
    bounds: Bounds = NO_BOUNDS
    default: Any = None
    required: tuple[str, ...] = ()
    properties: Mapping[str, Schema] = attrs.field(factory=dict)
    item: Schema | None = None
    attribute: str = ""


def wire_name(field: attrs.Attribute[Any]) -> str:
    """Return the JSON name of a model's field: camelCase, or the `wire` of its `prop`."""
    meta: _Prop | None = field.metadata.get(_META)
    if meta is not None and meta.wire:
        return meta.wire
    return re.sub("_([a-z])", lambda match: match.group(1).upper(), field.name)


@functools.cache
def schema_of(model: type) -> Schema:
    """Return the schema tree of an attrs model.

    Only fields declared with `prop` count, and those without a default are required.
    """
    hints = typing.get_type_hints(model)
    properties = {}
    required = []
    for field in attrs.fields(model):
        meta: _Prop | None = field.metadata.get(_META)
        if meta is None:
            continue  # `metadata`, which the API server defines
        name = wire_name(field)
        node = _field_schema(hints[field.name], meta.bounds)
        properties[name] = attrs.evolve(
            node, description=meta.description or node.description, default=meta.default, attribute=field.name
        )
        if field.default is attrs.NOTHING:
            required.append(name)
    return Schema(
        type=Type.OBJECT,
        description=(model.__doc__ or "").strip(),
        bounds=getattr(model, "__fivespot_bounds__", NO_BOUNDS),
        required=tuple(required),
        properties=properties,
    )


def _field_schema(hint: Any, bounds: Bounds) -> Schema:
    origin = typing.get_origin(hint)
    if origin in (Union, types.UnionType):
        inner = [arg for arg in typing.get_args(hint) if arg is not type(None)]
        return _field_schema(inner[0], bounds)
    if origin is tuple:
        item = _field_schema(typing.get_args(hint)[0], bounds.item or NO_BOUNDS)
        return Schema(type=Type.ARRAY, bounds=bounds, item=item)
    if origin is not None and issubclass(origin, Mapping):
        value = typing.get_args(hint)[1]
        if value is Any:
            return Schema(type=Type.OPEN, bounds=bounds)
        return Schema(type=Type.MAP, bounds=bounds, item=_field_schema(value, bounds.item or NO_BOUNDS))
    if attrs.has(hint) and hint is not Duration:
        node = schema_of(hint)
        merged = attrs.evolve(bounds, rules=node.bounds.rules + bounds.rules)
        return attrs.evolve(node, bounds=merged)
    return _scalar_schema(hint, bounds)


def _scalar_schema(hint: Any, bounds: Bounds) -> Schema:
    if hint is Duration:
        return Schema(type=Type.STRING, bounds=_with_duration_checks(bounds))
    if hint is datetime:
        return Schema(type=Type.STRING, bounds=_with_instant_checks(bounds))
    if isinstance(hint, type) and issubclass(hint, TextEnum):
        return Schema(
            type=Type.STRING, bounds=attrs.evolve(bounds, enum=tuple(member.value for member in hint))
        )
    kinds = {str: Type.STRING, int: Type.INTEGER, bool: Type.BOOLEAN}
    if hint not in kinds:
        raise TypeError(f"no schema for {hint!r}")
    return Schema(type=kinds[hint], bounds=bounds)


def _with_duration_checks(bounds: Bounds) -> Bounds:
    # The pattern alone would let 99999999h pass; CEL's own duration() reads the same units.
    cel = f"!self.matches('{PATTERN}') || duration(self) <= duration('24h')"
    limit = Rule(cel=cel, holds=within_limit, remedy=REMEDY)
    return attrs.evolve(bounds, pattern=PATTERN, remedy=REMEDY, max_length=9, rules=(*bounds.rules, limit))


def _with_instant_checks(bounds: Bounds) -> Bounds:
    remedy = "write an RFC 3339 instant with an offset, such as 2026-03-02T09:00:00Z"
    return attrs.evolve(bounds, format="date-time", pattern=_INSTANT_PATTERN, max_length=35, remedy=remedy)


def json_path(parent: str, name: str | int) -> str:
    """Return the path of a field or entry of `parent`, as messages write it: `spec.windows[0].start`."""
    if isinstance(name, int):
        return f"{parent}[{name}]"
    return f"{parent}.{name}" if parent else name


def walk(schema: Schema, path: str = "") -> Sequence[tuple[str, Schema]]:
    """Return every node of the tree with its path, parents first. `[]` means the items of a list or map."""
    nodes = [(path, schema)]
    for name, child in schema.properties.items():
        nodes.extend(walk(child, json_path(path, name)))
    if schema.item is not None:
        nodes.extend(walk(schema.item, f"{path}[]"))
    return nodes
