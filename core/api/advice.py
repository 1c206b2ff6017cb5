"""What to write instead of a value of the wrong type, and for a missing or unknown field.

The advice includes the bounds of the field, so that following it does not lead to the next error.
"""

import difflib
from collections.abc import Mapping
from typing import Any

from fivespot.core.api.schema import Schema, Type


def for_type(schema: Schema, value: Any, problem: str) -> str:
    """Return the advice for a value of the wrong type. `problem` is the general advice for that type."""
    schema_advice = _how_to_write(schema)
    if schema.type is Type.STRING:
        # Quotes are enough to turn a number or a boolean into a text, but not a list, a mapping or null.
        if isinstance(value, list | Mapping) or value is None:
            return f"{schema_advice or 'write a text'}, as one text in quotes"
        return f"{schema_advice}, and quote it" if schema_advice else problem
    if schema.type is Type.INTEGER and schema_advice:
        mentions_whole_number = "whole number" in schema_advice
        ending = ", without quotes" if mentions_whole_number else ", as a whole number without quotes"
        return schema_advice + ending
    if isinstance(value, Mapping) and schema.type is not Type.ARRAY:
        return problem  # the user wrote a mapping in place of a single value, so limits would not help
    return schema_advice or problem


def for_missing(schema: Schema) -> str:
    """Return the advice for a missing required field: what the field means, and how to write it."""
    first_sentence = schema.description.partition(". ")[0]
    missing = f"this field is missing: {first_sentence[:1].lower()}{first_sentence[1:].rstrip('.')}"
    schema_advice = _how_to_write(schema)
    return f"{missing}; {schema_advice}" if schema_advice else missing


def for_unknown(name: str, schema: Schema, mapping: Mapping[str, Any]) -> str:
    """Return the advice for the field `name` of a manifest's `mapping`, which the schema does not have.

    If the field exists one level deeper and is no likely typo, say where it belongs. Otherwise suggest a
    similar field that is not set yet, or list the known ones.
    """
    usable = {field: child for field, child in schema.properties.items() if not _is_always_refused(child)}
    for parent, child in usable.items():
        nested_fields = (child.item or child).properties
        if name in nested_fields and not difflib.get_close_matches(name, schema.properties, cutoff=0.8):
            place = f"an entry of `{parent}`" if child.item else f"`{parent}`"
            return f"unknown field here; it belongs in {place}"
    unset_fields = [field for field in usable if field not in mapping]
    similar = difflib.get_close_matches(name, unset_fields, n=1)
    if similar:
        return f"unknown field; did you mean `{similar[0]}`?"
    return f"unknown field; known here: {', '.join(schema.properties)}"


def _is_always_refused(schema: Schema) -> bool:
    return any(rule.cel == "false" for rule in schema.bounds.rules)


def _how_to_write(schema: Schema) -> str:
    """Return the advice on how to write a valid value of this schema; empty if its type says all."""
    if schema.type is Type.ARRAY and schema.item is not None:
        entry = _how_to_write(schema.item)
        return f"write a list (- item); as an entry, {entry}" if entry else "write a list (- item)"
    if schema.type is Type.OBJECT:
        fields = ", ".join(schema.required) or f"any of {', '.join(schema.properties)}"
        return f"write a mapping (key: value) with {fields}"
    return f"write one of {', '.join(schema.bounds.enum)}" if schema.bounds.enum else schema.bounds.remedy
