"""Check the CEL rules that relate the fields of a ScheduledMachine, by their equivalents in Python."""

from collections.abc import Iterator
from typing import Final

from fivespot.adapters.apiserver.errors import Cause, Object
from fivespot.core.api.scheduled_machine import ScheduledMachine
from fivespot.core.api.schema import schema_of

_MACHINE: Final = schema_of(ScheduledMachine)
_BY_CEL: Final = {
    rule.cel: rule for schema in (_MACHINE, _MACHINE.properties["spec"]) for rule in schema.bounds.rules
}


def broken_rules(schema: Object, item: Object, old: Object | None) -> Iterator[Cause]:
    """Yield a cause for each CEL rule of an installed ScheduledMachine schema that the object breaks.

    This server cannot evaluate CEL. It runs the Python equivalent of each rule that it knows, and skips the
    others. `old` is the object before an update; without it, transition rules pass.
    """
    of_spec = (schema.get("properties") or {}).get("spec") or {}
    for at, part, value in (("", schema, item), ("spec.", of_spec, item.get("spec") or {})):
        for stated in part.get("x-kubernetes-validations") or ():
            if (rule := _BY_CEL.get(stated["rule"])) is None:
                continue
            if (old is None or rule.holds(value, old)) if rule.transition else rule.holds(value):
                continue
            if rule.requires:
                yield "FieldValueRequired", at + rule.field, f"Required value: {rule.remedy}"
            else:
                yield "FieldValueInvalid", at + rule.field, f"Invalid value: {rule.remedy}"
