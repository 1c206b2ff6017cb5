"""Write the API reference as Markdown, from the schema tree of the CRDs. It writes no file."""

import json
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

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
a host that is still lent 5 minutes after the announced end is reported |
| `status.activeAtLeastUntil` | optional | gives the label [`hours-left`](borrowers.md#notice) \
if no end is announced |

While a machine's schedule has no valid answer, the last valid answer counts. Our provider publishes:
"""

_STEPS: Final = {
    NodeStep.LEND: "a loan begins",
    NodeStep.RETURN: "a loan has ended",
    NodeStep.LEAVE: "the machine is deleted",
}


def _of_node(key: Key[object]) -> str:
    """Describe a label, annotation or taint of a Node: its meaning, who writes it, and when it is removed."""
    steps = ", or ".join(text for step, text in _STEPS.items() if step in key.removed_by)
    removal = f", and removed when {steps}" if steps else ""
    return f"{key.place.value} on a Node: {key.meaning}. Written by {key.writer.value}{removal}"


_NAMES: Final[Sequence[tuple[str, str]]] = (
    (names.MACHINE_LABEL, "label on the bootstrap, infrastructure and Machine objects of a ScheduledMachine"),
    (names.CLUSTER_LABEL, "label on the same, for Cluster API"),
    (
        names.CREATED_FROM,
        (
            "annotation on a Machine and its bootstrap and infrastructure objects: "
            "digests of the spec that they were created from"
        ),
    ),
    (
        names.TEMPLATE_KEYS,
        "annotation on a Machine: the labels and annotations that come from `machineTemplate`",
    ),
    *((key.name, _of_node(key)) for key in TABLE),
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
        names.OVERRIDE,
        (
            "annotation on a ScheduledMachine: `on`, `off`, "
            "or either with an end (`on until 2026-03-02T18:00:00Z`), whatever the provider says"
        ),
    ),
    (names.PAUSED, "annotation on a ScheduledMachine or Machine: nothing is created, drained or deleted"),
    (names.DRAIN, "label on a pod: with `skip` or `wait-completed`, a drain does not evict it"),
    (names.UNPAUSED, "annotation on a Machine: makes Cluster API reconcile it after a pause"),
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
    parts = ["# API reference", _INTRODUCTION.rstrip(), _kinds()]
    seen: _Seen = {}
    parts.extend(_kind(kind, seen) for kind in KINDS)
    parts.append("## What a provider publishes")
    parts.append(_CONTRACT.rstrip())
    parts.append(_status(_described("status", schema_of(ProviderStatus), "", seen)))
    parts.append("The reasons of `Ready`:")
    parts.append(_terms(reasons.PROVIDER_REASONS.items()))
    parts.append("## Reserved keys")
    parts.extend(f"{title}: {', '.join(f'`{key}`' for key in keys)}." for title, keys in _RESERVED)
    parts.append("## Names")
    parts.append(_terms(_NAMES))
    parts.append("## Conditions of a ScheduledMachine")
    parts.append(_terms(reasons.CONDITION_TYPES.items()))
    parts.append("## Reasons of conditions and Events")
    parts.append("[The runbook](runbook.md#severities) says what each severity does.")
    rows = [*map(_reason, reasons.REASONS)]
    parts.append(_table(("reason", "severity", "meaning", "remedy"), [row for row in rows if row[3]]))
    parts.append("These reasons are routine, and need no remedy:")
    parts.append(_terms(_routine(row) for row in rows if not row[3]))
    return "\n\n".join(parts) + "\n"


def _reason(name: str) -> _Row:
    """Return the API reference's table row for a condition's reason: name, severity, meaning and remedy."""
    row = reasons.REASONS[name]
    severity = [row.severity.name.lower(), *(f"{it.name.lower()} on `{on}`" for on, it in row.on.items())]
    event = f"; its Event is {row.event}" if row.event else ""
    return f"`{name}`", ", ".join(severity) + event, row.meaning, row.remedy.format(machine="sm/NAME")


def _routine(row: _Row) -> tuple[str, str]:
    """Shorten the table row of a reason without a remedy to name and meaning, for a bullet list.

    Remarks after the severity "routine", such as the type of its Event, move behind the meaning.
    """
    name, severity, meaning, _ = row
    return name.strip("`"), meaning + severity.removeprefix("routine")


def _terms(meanings: Iterable[tuple[str, str]]) -> str:
    """Return a Markdown bullet list of names, each with its meaning."""
    return "\n".join(f"* `{name}`: {text}" for name, text in meanings)


def _kinds() -> str:
    """Return the Markdown table of all kinds that opens the API reference, with links to their sections."""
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


def _kind(kind: Kind, seen: _Seen) -> str:
    """Return the API reference's section on one kind: its kubectl columns, its spec and its status.

    `seen` records where the page has described fields and rules before, so that they are not repeated.
    """
    schema = kind.schema
    parts = [f"## {kind.name}", schema.description]
    columns = (f"{column.name} (with `-o wide`)" if column.wide else column.name for column in kind.columns)
    parts.append(f"`kubectl get {kind.short}` shows {', '.join(columns)}.")
    name_rules = [_stated(rule) for rule in schema.bounds.rules if rule.field == "metadata.name"]
    if name_rules:
        parts.append(f"The name of the object: {'; '.join(name_rules)}.")
    fields = _described("spec", schema.properties["spec"], kind.name, seen, above=schema)
    parts.append(_table(("field", "type", "default", "rule", "what it is"), list(fields)))
    if kind is SCHEDULED_MACHINE:
        parts.append("Only the controller writes the status.")
        parts.append(_status(_described("status", schema.properties["status"], kind.name, seen)))
    else:
        parts.append("Its status is [what every provider publishes](#what-a-provider-publishes).")
    return "\n\n".join(parts)


def _status(rows: Iterable[_Row]) -> str:
    """Return the Markdown table of status fields. It omits the columns "default" and "rule" of `rows`."""
    return _table(("field", "type", "what it is"), [(row[0], row[1], row[4]) for row in rows])


def _described(
    root: str, schema: Schema, section: str, seen: _Seen, above: Schema | None = None
) -> Iterator[_Row]:
    """Yield the API reference's row for each field below `root`: path, type, default, rule, description.

    `root` is "spec" or "status", and `schema` is its schema. `above` is the parent's schema, which may have
    more rules. Nested fields and long rules that the page has shown before become references to that place.
    `seen` records these places, and gets the new ones under the heading `section`.
    """

    def earlier(key: object, path: str) -> str:
        """Return a reference to where the page first showed `key`, some fields or a rule; empty if here."""
        there, first = seen.setdefault(key, (section, path))
        if there != section:
            return f"`{first}` of [{there}](#{there.lower()})"
        return "" if first == path else f"`{first}`"

    rows = _rows(root, schema, above)
    referred: tuple[str, ...] = ()
    for path, (kind, default, rule, text) in rows.items():
        if path.startswith(referred):
            continue
        inside = (f"{path}.", f"{path}[]")
        fields = tuple((at.removeprefix(path), row) for at, row in rows.items() if at.startswith(inside))
        if same_fields := fields and earlier(fields, path):
            referred += inside
        same_rule = root == "spec" and len(rule) > _LONG_RULE and earlier(rule, path)
        said = f"{text} Fields as in {same_fields}." if same_fields else text
        yield f"`{path}`", kind, default, f"as for {same_rule}" if same_rule else rule, said


def _rows(root: str, schema: Schema, above: Schema | None) -> dict[str, tuple[str, str, str, str]]:
    """Return type, default, rule and description of each field below `root`, by its path.

    `above` is the parent's schema, which may have more rules for these fields.
    """
    outer = [(rule.field, rule) for rule in (above.bounds.rules if above else ())]
    outer += [
        (f"{path}.{rule.field}", rule) for path, node in walk(schema, root) for rule in node.bounds.rules
    ]
    required = set(_required(root, schema))
    rows = {}
    for path, node in walk(schema, root):
        if path == root and not _rules(node):
            continue
        if path.endswith("[]") and (root == "status" or node.type is not Type.OBJECT):
            continue  # the row of its list describes it
        rule = "; ".join(
            dict.fromkeys([*_rules(node), *(_stated(rule) for field, rule in outer if field == path)])
        )
        default = "*required*" if path in required else _default(node)
        rows[path] = (_type(node), default, rule, " ".join(node.description.split()))
    return rows


def _required(path: str, schema: Schema) -> Iterator[str]:
    """Yield the paths of the fields below `path` that a manifest must set."""
    for below, node in walk(schema, path):
        # The API server fills in defaults, so these fields may be left out.
        yield from (f"{below}.{name}" for name in node.required if node.properties[name].default is None)


def _stated(rule: Rule | Bounds) -> str:
    """Return the text of a rule for the API reference."""
    return rule.states or rule.remedy.removeprefix("write ")


def _rules(node: Schema) -> list[str]:
    """Return the phrases that say which values a field accepts, for the API reference's column "rule"."""
    bounds = node.bounds
    rules = [_stated(bounds) if bounds.pattern else _words(node)]
    rules += [_stated(rule) for rule in bounds.rules if not rule.field]
    if _type(node) in ("duration", "instant"):
        rules = [text for text in rules if text != rules[0]]  # the introduction has their grammar
    rules += [f"no `{name}`" for name in bounds.forbidden]
    if node.item is not None and node.item.type is not Type.OBJECT and (each := _rules(node.item)):
        rules.append(f"each value: {', '.join(each)}")
    return [text for text in dict.fromkeys(rules) if text]


def _words(node: Schema) -> str:
    """Return a field's enum, range or length limit in words, for the API reference; empty without one."""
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


def _type(node: Schema) -> str:
    """Return a field's type as the API reference names it, such as `duration` or `list of string`."""
    if node.bounds.pattern == duration.PATTERN:
        return "duration"
    if node.bounds.format == "date-time":
        return "instant"
    if node.item is not None:
        return f"{'list' if node.type is Type.ARRAY else 'mapping'} of {_type(node.item)}"
    return "any object" if node.type is Type.OPEN else node.type.value


def _default(node: Schema) -> str:
    """Return the default that the API server fills into a field, as Markdown; empty without one."""
    if node.default is None:
        return ""
    return f"`{node.default if isinstance(node.default, str) else json.dumps(node.default)}`"


def _table(header: _Row, rows: Sequence[_Row]) -> str:
    lines = [header, ["---"] * len(header), *([cell.replace("|", "\\|") for cell in row] for row in rows)]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
