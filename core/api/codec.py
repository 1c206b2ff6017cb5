"""Convert JSON values to models and back, with functions that cattrs generates from the models.

Adapters parse the bytes. Decoding is strict about types (a string `"false"` is not a boolean), and ignores
unknown fields, since an API server may add some at any time. It does not check bounds: the CRD that admitted
an object may be older or newer than ours.
"""

import functools
import sys
from collections.abc import Callable, Mapping
from datetime import datetime
from operator import attrgetter
from types import UnionType
from typing import Any, Final, Union, cast, get_args, get_origin

import attrs
import cattrs
from cattrs.fns import identity
from cattrs.gen import make_dict_structure_fn, make_dict_unstructure_fn, override

from fivespot.core.api.common import Metadata, OwnerReference
from fivespot.core.api.duration import Duration
from fivespot.core.api.pruning import pruned
from fivespot.core.api.schema import schema_of, wire_name
from fivespot.core.api.validate import problems_of
from fivespot.core.errors import InvalidSpec
from fivespot.core.public.values import TextEnum
from fivespot.core.times.instant import format_instant, parse_instant

_Hook = Callable[[Any, Any], Any]


def decode[T](value: Any, model: type[T]) -> T:
    """Decode a parsed JSON value into a model. Null means absent; unknown fields are ignored.

    Raises:
        InvalidSpec: naming the field that cannot be read.
    """
    try:
        return cast("T", _decoder(cast("type", model))(value, model))
    except Exception as error:  # the value is untrusted and can cause any exception
        raise _as_invalid_spec(value, model, error) from error


def decode_or[T, D](value: Any, model: type[T], default: D) -> T | D:
    """Decode a value; `default` if it cannot be read."""
    try:
        return decode(value, model)
    except InvalidSpec:
        return default


def decode_valid[T](value: Any, model: type[T]) -> T:
    """Check a value with the schema of its model, and decode it.

    Raises:
        InvalidSpec: naming the first field that is refused.
    """
    if problems := problems_of(schema_of(cast("type", model)), value):
        raise problems[0]
    return decode(value, model)


def decode_metadata(value: Any) -> Metadata:
    """Decode `metadata`. A file may lack fields that an API server always sends.

    Raises:
        InvalidSpec: naming the field that cannot be read.
    """
    if not isinstance(value, Mapping):
        raise InvalidSpec("metadata", value, "write a mapping with at least a name")
    get = value.get
    try:
        return Metadata(
            name=_decode_optional_str(get("name")),
            namespace=_decode_optional_str(get("namespace")),
            uid=_decode_optional_str(get("uid")),
            resource_version=_decode_optional_str(get("resourceVersion")),
            generation=_decode_int(get("generation") or 0),
            labels=_decode_str_mapping(get("labels") or {}),
            annotations=_decode_str_mapping(get("annotations") or {}),
            finalizers=tuple([_decode_optional_str(entry) for entry in _decode_list(get("finalizers"))]),
            owners=tuple([_decode_owner_reference(entry) for entry in _decode_list(get("ownerReferences"))]),
            created_at=_decode_optional_instant(get("creationTimestamp")),
            deleting_since=_decode_optional_instant(get("deletionTimestamp")),
        )
    except (TypeError, ValueError) as error:
        raise InvalidSpec("metadata", value, f"it cannot be read: {error}") from error


def encode(model: Any, *, nulls: bool = False) -> dict[str, Any]:
    """Encode a model as a JSON value.

    With `nulls`, fields without a value are null, so that a merge patch removes them from the stored object.
    Inside lists they stay absent, since a merge patch replaces whole lists.
    """
    encoded: dict[str, Any] = (_WITH_NULLS if nulls else _CONVERTER).unstructure(model)
    return encoded


def _as_invalid_spec(value: Any, model: Any, error: Exception) -> InvalidSpec:
    if isinstance(error, InvalidSpec) and error.field:
        return error
    # The error does not name the field, but the validator finds it.
    if attrs.has(model):
        schema = schema_of(model)
        if problems := problems_of(schema, pruned(schema, value)):
            return problems[0]
    return InvalidSpec("", value, f"it cannot be read as {model.__name__}")


def _wrong_type(value: Any, wanted: str) -> TypeError:
    """The text can become a remedy, so it has only the type of the value."""
    return TypeError(f"a value of type {type(value).__name__} is not {wanted}")


def _decode_str(value: Any, _: Any) -> str:
    """The hook of cattrs would turn any value into a string."""
    if value.__class__ is not str:
        raise _wrong_type(value, "a str")
    # Ten thousand machines repeat a few hundred words and their own names.
    return sys.intern(value)


def _decode_int(value: Any, _: Any = None) -> int:
    # JSON does not distinguish 50.0 from 50.
    if value.__class__ is int or (isinstance(value, float) and value.is_integer()):
        return int(value)
    raise _wrong_type(value, "a whole number")


def _decode_optional_instant(value: Any) -> datetime | None:
    return None if value is None else parse_instant(value)


def _decode_optional_str(value: Any) -> str:
    if value is None:
        return ""
    if value.__class__ is not str:
        raise _wrong_type(value, "a text")
    return sys.intern(value)


def _decode_list(value: Any) -> list[Any]:
    if value is None:
        return []
    if not isinstance(value, list):
        raise _wrong_type(value, "a list")
    return value


def _decode_str_mapping(value: Any, _: Any = None) -> Mapping[str, str]:
    """Kubernetes reads a null in such a mapping, as in labels, as an empty string."""
    items = _require_mapping(value).items()
    decoded = [(_decode_optional_str(key), _decode_optional_str(item)) for key, item in items]
    return _shared_mapping(tuple(decoded))


@functools.lru_cache(maxsize=1024)
def _shared_mapping(items: tuple[tuple[str, str], ...]) -> Mapping[str, str]:
    """Let all objects with the same labels share one mapping: a fleet has thousands of them."""
    return dict(items)


def _require_mapping(value: Any, _: Any = None) -> Mapping[str, Any]:
    # Compare the class first: isinstance with an abstract class takes longer than the rest of a small object.
    if value.__class__ is not dict and not isinstance(value, Mapping):
        raise _wrong_type(value, "a mapping")
    mapping: Mapping[str, Any] = value
    return mapping


def _decode_owner_reference(value: Any) -> OwnerReference:
    get = _require_mapping(value).get
    return OwnerReference(
        api_version=_decode_optional_str(get("apiVersion")),
        kind=_decode_optional_str(get("kind")),
        name=_decode_optional_str(get("name")),
        uid=_decode_optional_str(get("uid")),
        controller=get("controller") is True,
    )


def _decode_bool(value: Any, _: Any) -> bool:
    """The hook of cattrs would read the string "false" as true."""
    if value is True or value is False:
        return value
    raise _wrong_type(value, "a bool")


def _is_enum(hint: Any) -> bool:
    return isinstance(hint, type) and issubclass(hint, TextEnum)


def _is_model(hint: Any) -> bool:
    """Whether a type is an attrs class that is converted field by field, and has no special hook."""
    return attrs.has(hint) and hint not in (Duration, Metadata)


def _has_origin(*origins: Any) -> Callable[[Any], bool]:
    return lambda hint: get_origin(hint) in origins


def _inner_type(hint: Any) -> Any:
    return get_args(hint)[0]


@functools.cache
def _decoder(hint: Any) -> _Hook:
    if not _is_enum(hint):
        return _CONVERTER.get_structure_hook(hint)
    # cattrs would choose the hook of `str` for a TextEnum.
    members = {member.value: member for member in hint}
    return lambda value, _: members[value]


def _tuple_decoder(hint: Any) -> _Hook:
    # cattrs' own hook would accept any iterable, even a string. `_decode_list` accepts only a list or null.
    structure = _decoder(_inner_type(hint))
    return lambda value, _: tuple([structure(item, None) for item in _decode_list(value)])


def _model_decoder(model: type) -> _Hook:
    """Return a hook that drops null fields first, so that they get their defaults like absent ones."""
    overrides: dict[str, Any] = {
        field.name: override(
            rename=wire_name(field), struct_hook=_decoder(field.type) if _is_enum(field.type) else None
        )
        for field in attrs.fields(model)
    }
    generated: _Hook = make_dict_structure_fn(model, _CONVERTER, **overrides)

    def structure(value: Any, _: Any) -> Any:
        if None in _require_mapping(value).values():
            value = {name: item for name, item in value.items() if item is not None}
        return generated(value, model)

    return structure


def _tuple_encoder(hint: Any) -> Callable[[Any], Any]:
    unstructure = _CONVERTER.get_unstructure_hook(_inner_type(hint))
    return lambda items: [unstructure(item) for item in items]


def _default_as_none_encoder(field: attrs.Attribute[Any]) -> Callable[[Any], Any]:
    return lambda value: None if value == field.default else _CONVERTER.unstructure(value)


def _model_encoder(model: type, converter: cattrs.Converter) -> Callable[[Any], Any]:
    """Return a hook that omits `metadata`, which has no schema. Only `_WITH_NULLS` keeps null fields."""
    json_names = {child.attribute: name for name, child in schema_of(model).properties.items()}
    overrides: dict[str, Any] = {
        field.name: override(rename=json_names.get(field.name), omit=field.name not in json_names)
        for field in attrs.fields(model)
    }
    # The schema's validation rules require some fields only in some cases, such as `clusterName`. Such a
    # field defaults to an empty value, so that our code needs no test for None. That default means "not
    # set" and must not be sent, so encode it as None.
    required_by_rule = {rule.field for rule in schema_of(model).bounds.rules if rule.requires}
    for field in attrs.fields(model):
        if json_names.get(field.name) in required_by_rule:
            overrides[field.name] = override(
                rename=json_names[field.name], unstruct_hook=_default_as_none_encoder(field)
            )
    generated: Callable[[Any], Any] = make_dict_unstructure_fn(model, converter, **overrides)
    if converter is _WITH_NULLS:
        return generated
    # Drop the None values here. The cattrs option `omit_if_default` would reorder the keys, and so change the
    # text of the annotations that store a model as JSON.
    return lambda value: {name: item for name, item in generated(value).items() if item is not None}


_CONVERTER: Final = cattrs.Converter(detailed_validation=False)
_CONVERTER.register_structure_hook(str, _decode_str)
_CONVERTER.register_structure_hook(bool, _decode_bool)
_CONVERTER.register_structure_hook(int, _decode_int)
_CONVERTER.register_structure_hook(datetime, lambda value, _: parse_instant(value))
_CONVERTER.register_structure_hook(Duration, lambda value, _: Duration.parse(value))
_CONVERTER.register_structure_hook(Metadata, lambda value, _: decode_metadata(value))
_CONVERTER.register_structure_hook_factory(_is_model, _model_decoder)
_CONVERTER.register_structure_hook_factory(_has_origin(tuple), _tuple_decoder)
_CONVERTER.register_structure_hook_factory(
    _has_origin(Mapping), lambda hint: _require_mapping if get_args(hint)[1] is Any else _decode_str_mapping
)
# The decoder of a model has removed the nulls.
_CONVERTER.register_structure_hook_factory(
    _has_origin(Union, UnionType), lambda hint: _decoder(_inner_type(hint))
)
_CONVERTER.register_unstructure_hook(datetime, format_instant)
_CONVERTER.register_unstructure_hook(Duration, attrgetter("text"))
_CONVERTER.register_unstructure_hook(TextEnum, attrgetter("value"))
_CONVERTER.register_unstructure_hook_func(_has_origin(Mapping), identity)
_CONVERTER.register_unstructure_hook_factory(_is_model, _model_encoder)
_CONVERTER.register_unstructure_hook_factory(_has_origin(tuple), _tuple_encoder)
_WITH_NULLS: Final = _CONVERTER.copy()
