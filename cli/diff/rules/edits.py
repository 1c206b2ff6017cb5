"""The fields that differ between two fleets. The comparison follows the schema, so it finds new fields, too.

The result is posted in pull requests, so an `Edit` has no value that may be a secret.
"""

import re
from collections.abc import Iterator, Mapping
from datetime import datetime
from itertools import zip_longest
from types import NoneType
from typing import Any, Final, NamedTuple, cast

import attrs

from fivespot.cli.diff.rules.applying import provider_spec
from fivespot.core.api.duration import Duration
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.api.schema import Schema, Type, json_path, schema_of
from fivespot.core.library.fleet import Fleet, Machine, Provider
from fivespot.core.names import LAST_APPLIED, MACHINE_KIND
from fivespot.core.public.values import TextEnum
from fivespot.core.times.instant import format_instant

HIDDEN: Final = "(hidden)"
_LABELS: Final = "metadata.labels"
_ANNOTATIONS: Final = "metadata.annotations"
_OPEN: Final = Schema(type=Type.OPEN)
_TEXTS: Final = Schema(type=Type.MAP, item=Schema(type=Type.STRING))
_MAPPING: Final = (Mapping, NoneType)
_LIST: Final = (list, tuple, NoneType)
_PUBLIC: Final = re.compile(r"spec\.(bootstrapSpec\.spec\.version|infrastructureSpec\.spec\.(address|port))")
"""The fields without a schema that are shown. Any other, such as an argument or a file, may have a token."""
_ANNOTATION: Final = re.compile(r"(spec\.\w+\.)?(metadata\.)?annotations\.")
_SECRET_KEY: Final = re.compile(r"(?i)token|secret|passw|credential|key$|applied")
_SECRET_TEXT: Final = re.compile(r"""\bspec["']?:|://|-----BEGIN""")
"""In an annotation: a copy of a manifest, a URL, or a key."""


class Edit(NamedTuple):
    """A field with its old and new value as in JSON: None if it is not set, `HIDDEN` if it may be secret."""

    field: str
    old: Any
    new: Any

    @property
    def label(self) -> str:
        """The label's key, if the edited field is a label of the object; else empty."""
        return self.field.removeprefix(f"{_LABELS}.") if self.field.startswith(_LABELS) else ""


Edits = Mapping[tuple[str, str], tuple[Edit, ...]]
"""The edits of objects, by kind and `namespace/name`."""


def edited_fields(old: Fleet, new: Fleet) -> Edits:
    """Return the edits of spec, labels and annotations, for the machines and providers that both have."""
    old_machines = {it.key: it for it in old.machines}
    old_providers = {it.key: it for it in old.providers}
    edits = {}
    for machine in new.machines:
        if machine.key in old_machines:
            edits[MACHINE_KIND, machine.key] = tuple(_machine_edits(old_machines[machine.key], machine))
    for provider in new.providers:
        if provider.key in old_providers:
            name = f"{provider.namespace}/{provider.name}"
            edits[provider.kind, name] = tuple(_provider_edits(old_providers[provider.key], provider))
    return {key: edits[key] for key in sorted(edits) if edits[key]}


def edited_specs(edits: Edits) -> tuple[str, ...]:
    """Return `Kind namespace/name` of the objects whose specs differ."""
    return tuple(
        " ".join(key) for key, each in edits.items() if any(it.field.startswith("spec") for it in each)
    )


def relabelled(edits: Edits) -> Iterator[tuple[str, str]]:
    """Yield each machine whose labels differ, with the changes: `-floor=2 +floor=3`."""
    for (kind, name), object_edits in edits.items():
        label_edits = [edit for edit in object_edits if edit.label]
        if kind != MACHINE_KIND or not label_edits:
            continue
        changes = []
        for edit in label_edits:
            if edit.old is not None:
                changes.append(f"-{edit.label}={edit.old}")
            if edit.new is not None:
                changes.append(f"+{edit.label}={edit.new}")
        yield name, " ".join(changes)


def _machine_edits(old: Machine, new: Machine) -> Iterator[Edit]:
    before = old.view
    after = new.view
    if before.spec is not None and after.spec is not None:
        yield from _edits(schema_of(ScheduledMachineSpec), "spec", before.spec, after.spec)
    elif before.spec is not after.spec:
        yield Edit("spec", *("valid" if it.spec else "invalid, so not compared" for it in (before, after)))
    yield from _metadata_edits(_LABELS, before.metadata.labels, after.metadata.labels)
    yield from _metadata_edits(_ANNOTATIONS, before.metadata.annotations, after.metadata.annotations)


def _provider_edits(old: Provider, new: Provider) -> Iterator[Edit]:
    """Yield the edits of a provider's spec, labels and annotations.

    A spec that cannot be decoded, such as a third party's, is compared without a schema, which hides its
    values.
    """
    before = provider_spec(old)
    after = provider_spec(new)
    if type(before) is type(after) and attrs.has(type(after)):
        yield from _edits(schema_of(cast("type", type(after))), "spec", before, after)
    elif before != after:
        yield from _edits(_OPEN, "spec", old.body.get("spec"), new.body.get("spec"))
    old_meta = old.body["metadata"]
    new_meta = new.body["metadata"]
    for path, key in ((_LABELS, "labels"), (_ANNOTATIONS, "annotations")):
        yield from _metadata_edits(path, old_meta.get(key) or {}, new_meta.get(key) or {})


def _metadata_edits(path: str, old: Mapping[str, str], new: Mapping[str, str]) -> list[Edit]:
    # kubectl's copy of the manifest only repeats the other edits.
    return [edit for edit in _edits(_TEXTS, path, old, new) if edit.field != f"{path}.{LAST_APPLIED}"]


def _edits(schema: Schema, path: str, old: Any, new: Any) -> list[Edit]:
    """Return an edit for each innermost field that differs between two values at `path`.

    If the values differ but no inner field does, as for a new empty object, the edit is of `path` itself.
    """
    if old == new:
        return []
    inner = [
        edit
        for name, child, before, after in _child_fields(schema, old, new)
        for edit in _edits(child, json_path(path, name), before, after)
    ]
    return inner or [Edit(path, _redacted(schema, path, old), _redacted(schema, path, new))]


def _child_fields(schema: Schema, old: Any, new: Any) -> Iterator[tuple[str | int, Schema, Any, Any]]:
    """Yield name, schema, old and new value of each field or entry that may differ.

    A list is split into its entries only if these are objects, or have no schema. For any other list, such as
    a list of strings, nothing is yielded, so the caller compares the list as a whole.
    """
    item = schema.item or _OPEN  # the schema of an entry of a map or list; OPEN allows any content
    if schema.type is Type.OBJECT:
        for name, child in schema.properties.items():
            before = getattr(old, child.attribute, None)
            after = getattr(new, child.attribute, None)
            if before is not after:
                yield name, child, before, after
    elif isinstance(old, _MAPPING) and isinstance(new, _MAPPING):
        old = old or {}
        new = new or {}
        for key in sorted({*old, *new}, key=str):
            if old.get(key) != new.get(key):
                yield str(key), item, old.get(key), new.get(key)
    elif isinstance(old, _LIST) and isinstance(new, _LIST) and item.type in (Type.OBJECT, Type.OPEN):
        old = list(old or ())
        new = list(new or ())
        # Drop the common end. Otherwise one inserted entry would look like an edit of all later ones.
        while old and new and old[-1] == new[-1]:
            del old[-1], new[-1]
        for index, (before, after) in enumerate(zip_longest(old, new)):
            yield index, item, before, after


def _redacted(schema: Schema, path: str, value: Any) -> Any:
    """Return a value as an Edit may show it: `HIDDEN` if it may be a secret.

    An object or a map is shown as `{}`, without its content: its fields have their own edits.
    """
    if value is None or isinstance(value, bool):
        return value
    if schema.type is Type.OPEN and not (_PUBLIC.fullmatch(path) and isinstance(value, str | int)):
        return HIDDEN
    if schema.type in (Type.OBJECT, Type.MAP):
        return {}
    if isinstance(value, tuple):
        return [_redacted(schema.item or _OPEN, path, it) for it in value]
    is_secret = _ANNOTATION.match(path) and (_SECRET_KEY.search(path) or _SECRET_TEXT.search(value))
    return HIDDEN if is_secret else _as_in_manifest(value)


def _as_in_manifest(value: object) -> object:
    """Return a decoded duration, time or enum as a manifest writes it, and any other value unchanged."""
    if isinstance(value, Duration):
        return value.text
    if isinstance(value, datetime):
        return format_instant(value)
    return value.value if isinstance(value, TextEnum) else value
