"""Write the API reference as Markdown, from the schema tree of the CRDs. It returns text and writes no file."""

import json
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from fivespot.core import names
from fivespot.core.api import duration, reasons, reserved
from fivespot.core.api.kinds import KINDS, SCHEDULED_MACHINE, Kind
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.api.schema import Bounds, Rule, Schema, Type, schema_of, walk

_Row = Sequence[str]

_INTRODUCTION: Final = """\
All kinds of 5-Spot, with all of their fields. The API server and `5spot lint` check the rules. In a path, `[]` means each entry of a list or a
mapping. Fields marked *required* must be set. All others are optional, and null means the same as a missing field.

A duration is a whole number and one of `s`, `m`, `h`, at most `24h`, such as `90s`. An instant is written as in RFC 3339, with an offset.
"""

_CONTRACT: Final = f"""\
Machines can refer to any object of the group `{names.PROVIDER_GROUP}`. The kinds above come with 5-Spot. The CRD of a provider must have a status
subresource. 5-Spot reads only these fields:

| field | need | meaning |
| --- | --- | --- |
| `status.active` | required | boolean: whether machines that refer to this provider should be in their cluster now |
| `status.conditions[type=Ready].status` | recommended | if it exists and is not `True`, `active` is ignored |
| `status.observedGeneration` | recommended | if it is lower than `metadata.generation`, `active` is stale and is ignored |
| `status.lastTransitionTime`, `status.nextTransitionTime` | recommended | an announced change never makes a provider [unsteady](providers.md#a-provider-that-changes-its-answer-too-often); a host that is still lent 5 minutes after the announced end is reported |

While a machine's provider has no valid answer, the last valid answer counts. The providers of 5-Spot publish:
"""

_NAMES: Final[Sequence[tuple[str, str]]] = (
    (names.MACHINE_LABEL, "label on the bootstrap, infrastructure and Machine objects of a ScheduledMachine"),
    (names.CLUSTER_LABEL, "label on the same, for Cluster API"),
    (
        names.CREATED_FROM,
        "annotation on a Machine and its bootstrap and infrastructure objects: digests of the spec that they were created from",
    ),
    (
        names.TEMPLATE_KEYS,
        "annotation on a Machine: the labels and annotations that come from `machineTemplate`",
    ),
    (f"{names.AGENT_LABEL}={names.AGENT_LABEL_VALUE}", "label on a Node: the node agent runs here"),
    (
        names.RECLAIM_REQUESTED,
        'annotation on a Node: `"true"` requests a reclaim: the machine leaves the cluster at once',
    ),
    (
        names.RECLAIM_REASON,
        "annotation on a Node: the reason of the request, at most 128 printable characters",
    ),
    (names.RECLAIM_REQUESTED_AT, "annotation on a Node: the time of the request"),
    (names.APPLIED_TAINTS, "annotation on a Node: the taints that 5-Spot has set, as JSON"),
    (names.LEAVES_AT, "label on a Node with `spec.notice`: its announced end, in Unix seconds"),
    (names.LEAVING_TAINT, "taint on a Node with `spec.notice`: it leaves soon"),
    (names.CORDONED_BY, "annotation on a Node: 5-Spot has cordoned it"),
    (
        names.RECLAIM_RELEASE,
        "annotation on a ScheduledMachine: its value is that of `status.reclaim.observedAt`, and releases the machine after this reclaim",
    ),
    (
        names.OVERRIDE,
        "annotation on a ScheduledMachine: `on`, `off`, or either with an end (`on until 2026-03-02T18:00:00Z`), whatever the provider says",
    ),
    (names.PAUSED, "annotation on a ScheduledMachine or Machine: nothing is created, drained or deleted"),
    (names.DRAIN, "label on a pod: with `skip`, a drain does not evict it"),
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
    """Return the whole page."""
    parts = ["# API reference", _INTRODUCTION.rstrip(), _kinds()]
    parts.extend(_kind(kind) for kind in KINDS)
    parts.append("## What a provider publishes")
    parts.append(_CONTRACT.rstrip())
    parts.append(_fields("status", schema_of(ProviderStatus), with_rules=False))
    parts.append(_table(("reason of `Ready`", "meaning"), _code(reasons.PROVIDER_REASONS.items())))
    parts.append("## Reserved keys")
    parts.extend(f"{title}: {', '.join(f'`{key}`' for key in keys)}." for title, keys in _RESERVED)
    parts.append("## Names")
    parts.append(_table(("name", "what it is"), _code(_NAMES)))
    parts.append("## Conditions of a ScheduledMachine")
    parts.append(_table(("type", "meaning"), _code(reasons.CONDITION_TYPES.items())))
    parts.append("## Reasons of conditions and Events")
    parts.append(_table(("reason", "meaning"), _code(reasons.REASONS.items())))
    return "\n\n".join(parts) + "\n"


def _code(rows: Iterable[tuple[str, str]]) -> list[_Row]:
    return [(f"`{name}`", text) for name, text in rows]


def _kinds() -> str:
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


def _kind(kind: Kind) -> str:
    schema = kind.schema
    parts = [f"## {kind.name}", schema.description]
    columns = (f"{column.name} (with `-o wide`)" if column.wide else column.name for column in kind.columns)
    parts.append(f"`kubectl get {kind.short}` shows {', '.join(columns)}.")
    name_rules = [_stated(rule) for rule in schema.bounds.rules if rule.field == "metadata.name"]
    if name_rules:
        parts.append(f"The name of the object: {'; '.join(name_rules)}.")
    parts.append(_fields("spec", schema.properties["spec"], with_rules=True, above=schema))
    if kind is SCHEDULED_MACHINE:
        parts.append("Only the controller writes the status.")
        parts.append(_fields("status", schema.properties["status"], with_rules=False))
    else:
        parts.append("Its status is [what every provider publishes](#what-a-provider-publishes).")
    return "\n\n".join(parts)


def _fields(root: str, schema: Schema, *, with_rules: bool, above: Schema | None = None) -> str:
    """Return the table of all fields below `root`. `above` may have further rules about them."""
    outer = [(rule.field, rule) for rule in (above.bounds.rules if above else ())]
    outer += [
        (f"{path}.{rule.field}", rule) for path, node in walk(schema, root) for rule in node.bounds.rules
    ]
    required = set(_required(root, schema))
    rows = []
    for path, node in walk(schema, root):
        if path == root and not (with_rules and _rules(node)):
            continue
        if path.endswith("[]") and node.type in {Type.STRING, Type.INTEGER, Type.BOOLEAN}:
            continue  # the row of its list has its rules
        rule = "; ".join(
            dict.fromkeys([*_rules(node), *(_stated(rule) for field, rule in outer if field == path)])
        )
        default = "*required*" if path in required else _default(node)
        row = (f"`{path}`", _type(node), default, rule, _line(node.description))
        rows.append(row if with_rules else (row[0], row[1], row[4]))
    header = (
        ("field", "type", "default", "rule", "what it is") if with_rules else ("field", "type", "what it is")
    )
    return _table(header, rows)


def _required(path: str, schema: Schema) -> Iterator[str]:
    for below, node in walk(schema, path):
        # The API server fills in defaults, so these fields may be left out.
        yield from (f"{below}.{name}" for name in node.required if node.properties[name].default is None)


def _stated(rule: Rule | Bounds) -> str:
    return rule.states or rule.remedy.removeprefix("write ")


def _rules(node: Schema) -> list[str]:
    bounds = node.bounds
    found = [_stated(bounds) if bounds.pattern else _words(node)]
    found += [_stated(rule) for rule in bounds.rules if not rule.field]
    if _type(node) in ("duration", "instant"):
        found = [text for text in found if text != found[0]]  # the introduction has their grammar
    found += [f"no `{name}`" for name in bounds.forbidden]
    if node.item is not None and node.item.type is not Type.OBJECT and (each := _rules(node.item)):
        found.append(f"each value: {', '.join(each)}")
    return [text for text in dict.fromkeys(found) if text]


def _words(node: Schema) -> str:
    """Describe bounds that have no pattern."""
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
    if node.bounds.pattern == duration.PATTERN:
        return "duration"
    if node.bounds.format == "date-time":
        return "instant"
    if node.item is not None:
        return f"{'list' if node.type is Type.ARRAY else 'mapping'} of {_type(node.item)}"
    return "any object" if node.type is Type.OPEN else node.type.value


def _default(node: Schema) -> str:
    if node.default is None:
        return ""
    return f"`{node.default if isinstance(node.default, str) else json.dumps(node.default)}`"


def _line(text: str) -> str:
    return " ".join(text.split())


def _table(header: _Row, rows: Sequence[_Row]) -> str:
    lines = [header, ["---"] * len(header), *([cell.replace("|", "\\|") for cell in row] for row in rows)]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
