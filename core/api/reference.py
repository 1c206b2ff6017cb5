"""Write the API reference as Markdown, from the schema tree of the CRDs. It writes no file."""

import json
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from fivespot.core import names
from fivespot.core.api import duration, reasons, reserved
from fivespot.core.api.kinds import KINDS, SCHEDULED_MACHINE, Kind
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.api.schema import Bounds, Rule, Schema, Type, schema_of, walk
from fivespot.core.protocol.keys import TABLE, Key, NodeStep

_Row = Sequence[str]
# Where the page first has a rule, or the fields of an object: the section and the path.
_Seen = dict[object, tuple[str, str]]
# A shorter rule is repeated: that is easier to read than a reference.
_LONG_RULE: Final = 80

_INTRODUCTION: Final = """\
All kinds of 5-Spot, with all of their fields. The API server and `5spot lint` check the rules. \
In a path, `[]` means each entry of a list or a
mapping. Fields marked *required* must be set. All others are optional, \
and null means the same as a missing field.

A duration is a whole number and one of `s`, `m`, `h`, at most `24h`, such as `90s`. \
An instant is written as in RFC 3339, with an offset.
In the names and texts of reasons, "provider" means the schedule.
"""

_CONTRACT: Final = f"""\
Machines can refer to any object of the group `{names.PROVIDER_GROUP}`. The kinds above come with 5-Spot. \
The CRD of a schedule must have a status
subresource. 5-Spot reads only these fields:

| field | need | meaning |
| --- | --- | --- |
| `status.active` | required | \
boolean: whether machines that refer to this schedule should be in their cluster now |
| `status.conditions[type=Ready].status` | recommended | if it exists and is not `True`, `active` is ignored |
| `status.observedGeneration` | recommended | \
if it is lower than `metadata.generation`, `active` is stale and is ignored |
| `status.lastTransitionTime`, `status.nextTransitionTime` | recommended | an announced change \
never makes a schedule [unsteady](schedules.md#unsteady-schedules); \
a host that is still lent 5 minutes after the announced end is reported; \
a member that [misses its announced change](schedules.md#a-provider-that-stops) begins no loan |
| `status.activeAtLeastUntil` | optional | gives the label [`hours-left`](borrowers.md#notice) \
if no end is announced |

While a machine's schedule has no valid answer, the last valid answer counts. Our provider publishes:
"""

_STEPS: Final = {
    NodeStep.LEND: "a loan begins",
    NodeStep.RETURN: "a loan has ended",
    NodeStep.LEAVE: "the machine is deleted",
}


class _FieldRow(NamedTuple):
    path: str
    type: str
    default: str
    rule: str
    description: str


class _ReasonRow(NamedTuple):
    name: str
    severity: str
    meaning: str
    remedy: str


def _node_key_meaning(key: Key[object]) -> str:
    steps = ", or ".join(text for step, text in _STEPS.items() if step in key.removed_by)
    removal = f", and removed when {steps}" if steps else ""
    return f"{key.place.value} on a Node: {key.meaning}. Written by {key.writer.value}{removal}"


_NAMES: Final[Sequence[tuple[str, str]]] = (
    (names.MACHINE_LABEL, "label on the bootstrap, infrastructure and Machine objects of a ScheduledMachine"),
    (names.CLUSTER_LABEL, "label on the same, for Cluster API"),
    (
        names.CREATED_FROM_ANNOTATION,
        (
            "annotation on a Machine and its bootstrap and infrastructure objects: "
            "digests of the spec that they were created from"
        ),
    ),
    (
        names.TEMPLATE_KEYS,
        "annotation on a Machine: the labels and annotations that come from `machineTemplate`",
    ),
    *((key.name, _node_key_meaning(key)) for key in TABLE),
    (names.RECLAIM_HOLD, "annotation on a ScheduledMachine: a copy of the hold"),
    (
        names.RECLAIM_RELEASE,
        (
            "annotation on a ScheduledMachine: its value is that of `status.reclaim.observedAt`, "
            "and releases the machine after this reclaim"
        ),
    ),
    (
        names.REPLACED_VALUES,
        "annotation on a ScheduledMachine: the values of its manifest that a command has replaced",
    ),
    (
        names.ONLY_ANNOTATION,
        "annotation on a ScheduledMachine: the `--only` of the `5spot init` that prints it, as JSON",
    ),
    (names.FROM_SHEET_LABEL, "label on a schedule: `5spot init` has made it from the columns of a sheet"),
    (
        names.OVERRIDE,
        (
            "annotation on a ScheduledMachine: `on`, `off`, "
            "or either with an end (`on until 2026-03-02T18:00:00Z`), whatever the provider says"
        ),
    ),
    (
        names.CAPI_PAUSED_ANNOTATION,
        "annotation on a ScheduledMachine or Machine: no loan begins, and only urgent removals end its pods",
    ),
    (names.CAPI_DRAIN_LABEL, "label on a pod: with `skip` or `wait-completed`, a drain does not evict it"),
    (names.GIVE_UP_LABEL, "label on a Job's pod: with `true`, the Job replaces it if its host stays silent"),
    (names.UNPAUSED_ANNOTATION, "annotation on a Machine: makes Cluster API reconcile it after a pause"),
    (names.FINALIZER, "finalizer of a ScheduledMachine"),
    (
        f"<clusterName>{names.KUBECONFIG_SECRET_SUFFIX}",
        "Secret with the child cluster's kubeconfig, if the machine names no other",
    ),
)

_RESERVED: Final = (
    ("Refused in labels and annotations", reserved.IN_METADATA),
    ("Allowed there nevertheless", reserved.FOR_USERS),
    ("Refused in taints", reserved.IN_TAINTS),
)


def api_reference() -> str:
    """Return the API reference, as one page of Markdown."""
    parts = ["# API reference", _INTRODUCTION.rstrip(), _table_of_kinds()]
    seen: _Seen = {}
    parts.extend(_kind_section(kind, seen) for kind in KINDS)
    parts.append("## What a provider publishes")
    parts.append(_CONTRACT.rstrip())
    parts.append(
        _status_table(_rows_with_references("status", schema_of(ProviderStatus), section="", seen=seen))
    )
    parts.append("The reasons of `Ready`:")
    parts.append(_bullet_list(reasons.PROVIDER_REASONS.items()))
    parts.append("## Reserved keys")
    parts.extend(f"{title}: {', '.join(f'`{key}`' for key in keys)}." for title, keys in _RESERVED)
    parts.append("## Names")
    parts.append(_bullet_list(_NAMES))
    parts.append("## Conditions of a ScheduledMachine")
    parts.append(_bullet_list(reasons.CONDITION_TYPES.items()))
    parts.append("## Reasons of conditions and Events")
    parts.append("[The runbook](runbook.md#severities) says what each severity does.")
    rows = [*map(_reason_row, reasons.REASONS)]
    parts.append(_table(("reason", "severity", "meaning", "remedy"), [row for row in rows if row.remedy]))
    parts.append("These reasons are routine, and need no remedy:")
    parts.append(_bullet_list(_routine_term(row) for row in rows if not row.remedy))
    return "\n\n".join(parts) + "\n"


def _reason_row(name: str) -> _ReasonRow:
    reason = reasons.REASONS[name]
    severities = [reason.severity.name.lower()]
    severities += [f"{severity.name.lower()} on `{condition}`" for condition, severity in reason.on.items()]
    event = f"; its Event is {reason.event}" if reason.event else ""
    return _ReasonRow(
        name=f"`{name}`",
        severity=", ".join(severities) + event,
        meaning=reason.meaning,
        remedy=reason.remedy.format(machine="sm/NAME"),
    )


def _routine_term(row: _ReasonRow) -> tuple[str, str]:
    """Return name and meaning. The severity's text after "routine", such as the Event's type, is appended."""
    return row.name.strip("`"), row.meaning + row.severity.removeprefix("routine")


def _bullet_list(meanings: Iterable[tuple[str, str]]) -> str:
    return "\n".join(f"* `{name}`: {text}" for name, text in meanings)


def _table_of_kinds() -> str:
    rows = [
        (
            f"[{kind.name}](#{kind.name.lower()})",
            f"`{kind.api_version}`",
            f"`{kind.plural}`",
            f"`{kind.short}`",
        )
        for kind in KINDS
    ]
    return _table(("kind", "group and version", "plural", "short"), rows)


def _kind_section(kind: Kind, seen: _Seen) -> str:
    schema = kind.schema
    parts = [f"## {kind.name}", schema.description]
    columns = (f"{column.name} (with `-o wide`)" if column.wide else column.name for column in kind.columns)
    parts.append(f"`kubectl get {kind.short}` shows {', '.join(columns)}.")
    name_rules = [_rule_text(rule) for rule in schema.bounds.rules if rule.field == "metadata.name"]
    if name_rules:
        parts.append(f"The name of the object: {'; '.join(name_rules)}.")
    fields = _rows_with_references("spec", schema.properties["spec"], kind.name, seen, parent=schema)
    parts.append(_table(("field", "type", "default", "rule", "what it is"), list(fields)))
    if kind is SCHEDULED_MACHINE:
        parts.append("Only the controller writes the status.")
        parts.append(
            _status_table(_rows_with_references("status", schema.properties["status"], kind.name, seen))
        )
    else:
        parts.append("Its status is [what every provider publishes](#what-a-provider-publishes).")
    return "\n\n".join(parts)


def _status_table(rows: Iterable[_FieldRow]) -> str:
    return _table(("field", "type", "what it is"), [(row.path, row.type, row.description) for row in rows])


def _rows_with_references(
    root: str, schema: Schema, section: str, seen: _Seen, parent: Schema | None = None
) -> Iterator[_FieldRow]:
    """Yield the rows of the fields below `root`, which is "spec" or "status", for the heading `section`.

    A row refers to an earlier place on the page instead of repeating its nested fields or its long rule.
    `parent` is the schema of the whole object, which may have more rules for these fields.
    """
    rows = _rows_by_path(root, schema, parent)
    omitted_prefixes: tuple[str, ...] = ()
    for path, row in rows.items():
        if path.startswith(omitted_prefixes):
            continue  # an enclosing field's row already refers to an earlier place
        description = row.description
        nested_rows = _nested_rows(rows.values(), path)
        if nested_rows and (place_of_fields := _earlier_place(seen, nested_rows, section, path)):
            omitted_prefixes += _nested_prefixes(path)
            description += f" Fields as in {place_of_fields}."
        rule = row.rule
        has_long_rule = root == "spec" and len(rule) > _LONG_RULE  # the table of a status shows no rules
        if has_long_rule and (place_of_rule := _earlier_place(seen, rule, section, path)):
            rule = f"as for {place_of_rule}"
        yield row._replace(path=f"`{path}`", rule=rule, description=description)


def _nested_prefixes(path: str) -> tuple[str, str]:
    return f"{path}.", f"{path}[]"


def _nested_rows(rows: Iterable[_FieldRow], path: str) -> tuple[_FieldRow, ...]:
    """Return the rows below `path` with relative paths, so that equal fields elsewhere compare equal."""
    prefixes = _nested_prefixes(path)
    nested = (row for row in rows if row.path.startswith(prefixes))
    return tuple(row._replace(path=row.path.removeprefix(path)) for row in nested)


def _earlier_place(seen: _Seen, content: object, section: str, path: str) -> str:
    """Return a reference to where the page first showed `content`; if new, record it and return no text."""
    first_section, first_path = seen.setdefault(content, (section, path))
    if first_section != section:
        return f"`{first_path}` of [{first_section}](#{first_section.lower()})"
    return "" if first_path == path else f"`{first_path}`"


def _rows_by_path(root: str, schema: Schema, parent: Schema | None) -> dict[str, _FieldRow]:
    # A rule belongs to an object's schema, but is shown in the row of the field that `rule.field` names.
    rules_with_paths = [(rule.field, rule) for rule in parent.bounds.rules] if parent else []
    for path, node in walk(schema, root):
        rules_with_paths += [(f"{path}.{rule.field}", rule) for rule in node.bounds.rules]
    required = set(_required_paths(root, schema))
    rows = {}
    for path, node in walk(schema, root):
        if path == root and not _rule_phrases(node):
            continue  # the root gets a row only to show its own rules
        is_list_item = path.endswith("[]")
        if is_list_item and (root == "status" or node.type is not Type.OBJECT):
            continue  # of the items of lists, only the objects in a spec get a row of their own
        phrases = _rule_phrases(node)
        phrases += [_rule_text(rule) for rule_path, rule in rules_with_paths if rule_path == path]
        rows[path] = _FieldRow(
            path=path,
            type=_type_name(node),
            default="*required*" if path in required else _default_text(node),
            rule="; ".join(dict.fromkeys(phrases)),
            description=" ".join(node.description.split()),
        )
    return rows


def _required_paths(path: str, schema: Schema) -> Iterator[str]:
    for below, node in walk(schema, path):
        # The API server fills in defaults, so a manifest need not set a required field with a default.
        yield from (f"{below}.{name}" for name in node.required if node.properties[name].default is None)


def _rule_text(rule: Rule | Bounds) -> str:
    return rule.states or rule.remedy.removeprefix("write ")


def _rule_phrases(node: Schema) -> list[str]:
    bounds = node.bounds
    format_phrase = _rule_text(bounds) if bounds.pattern else _limit_phrase(node)
    # A rule that names a nested field is shown in the row of that field instead.
    rules = [format_phrase, *(_rule_text(rule) for rule in bounds.rules if not rule.field)]
    if _type_name(node) in ("duration", "instant"):
        # The page's introduction describes the format of these two types, so the row does not repeat it.
        rules = [text for text in rules if text != format_phrase]
    rules += [f"no `{name}`" for name in bounds.forbidden]
    if node.item is not None and node.item.type is not Type.OBJECT:
        item_rules = _rule_phrases(node.item)
        if item_rules:
            rules.append(f"each value: {', '.join(item_rules)}")
    return [text for text in dict.fromkeys(rules) if text]


def _limit_phrase(node: Schema) -> str:
    bounds = node.bounds
    if bounds.enum:
        return f"one of {', '.join(f'`{value}`' for value in bounds.enum)}"
    if bounds.maximum is not None:
        return f"{bounds.minimum} to {bounds.maximum}"
    if bounds.max_length is not None:
        return f"{bounds.min_length or 0} to {bounds.max_length} characters"
    if bounds.max_items is not None:
        return (
            "one entry" if bounds.max_items == 1 else f"{bounds.min_items or 0} to {bounds.max_items} entries"
        )
    if bounds.max_properties is not None:
        return f"at most {bounds.max_properties} keys"
    return ""


def _type_name(node: Schema) -> str:
    if node.bounds.pattern == duration.PATTERN:
        return "duration"
    if node.bounds.format == "date-time":
        return "instant"
    if node.item is not None:
        return f"{'list' if node.type is Type.ARRAY else 'mapping'} of {_type_name(node.item)}"
    return "any object" if node.type is Type.OPEN else node.type.value


def _default_text(node: Schema) -> str:
    if node.default is None:
        return ""
    return f"`{node.default if isinstance(node.default, str) else json.dumps(node.default)}`"


def _table(header: _Row, rows: Sequence[_Row]) -> str:
    escaped_rows = [[cell.replace("|", "\\|") for cell in row] for row in rows]
    lines = [header, ["---"] * len(header), *escaped_rows]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
