"""Objects as tables with the columns of `kubectl get`. The server formats ages, by its own clock."""

import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Final, NamedTuple

from fivespot.cli.sandbox.apiserver.errors import Object
from fivespot.cli.sandbox.apiserver.kinds import ApiKind
from fivespot.cli.sandbox.apiserver.world import ApiTarget

type Cell = Callable[[Object, datetime], Any]
"""Returns the text, number or truth value of a cell, for an object and the current time."""
_MINUTE = 60
_HOUR = 3600
_DAY = 86_400
_YEAR = 365 * 86_400
_STEP = re.compile(r"""\.?((?:\\.|[^.\[\]\\])+)|\[(\d+)\]|\[\?\(@\.([\w.]+)\s*==\s*["']([^"']*)["']\)\]""")


@dataclass(frozen=True, slots=True)
class Column:
    """A column. `priority` above 0 means that only `-o wide` shows it."""

    name: str
    cell: Cell
    type: str = "string"
    priority: int = 0


def wants_table(accept: str) -> bool:
    """Whether an Accept header prefers a table, as that of `kubectl get` does."""
    first = accept.partition(",")[0].replace(" ", "")
    return {"as=Table", "v=v1", "g=meta.k8s.io"} <= set(first.split(";"))


def table(
    target: ApiTarget, items: Iterable[Object], metadata: Object, now: datetime, include: str = ""
) -> Object:
    """Return a table of objects. `metadata` is that of the list.

    `include` says what each row has of its object: `Object`, `None`, or by default its metadata.
    """
    columns = _columns(target.kind, target.version)
    return {
        "kind": "Table",
        "apiVersion": "meta.k8s.io/v1",
        "metadata": metadata,
        "columnDefinitions": [
            {
                "name": column.name,
                "type": column.type,
                "format": "name" if column.name == "Name" else "",
                "description": "",
                "priority": column.priority,
            }
            for column in columns
        ],
        "rows": [
            {
                "cells": [column.cell(item, now) for column in columns],
                "object": _row_object(target, item, include),
            }
            for item in items
        ],
    }


def _row_object(target: ApiTarget, item: Object, include: str) -> Object | None:
    if include == "None":
        return None
    if include == "Object":
        return {"apiVersion": target.api_version, "kind": target.kind.kind, **item}
    return {"kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1", "metadata": item["metadata"]}


def age(since: str | None, now: datetime) -> str:
    """Return how long ago an instant was, with one or two units, as kubectl shows it."""
    if not since:
        return "<unknown>"
    try:
        seconds = int((now - datetime.fromisoformat(since)).total_seconds())
    except TypeError, ValueError:
        return "<invalid>"
    if seconds < 0:
        # Clocks of machines differ a little.
        return "0s" if seconds >= -1 else "<invalid>"
    style = next(style for style in _AGE_STYLES if seconds < style.below_seconds)
    count, rest_seconds = divmod(seconds, _UNIT_SECONDS[style.unit])
    text = f"{count}{style.unit}"
    if not style.smaller_unit:
        return text
    smaller_count = rest_seconds // _UNIT_SECONDS[style.smaller_unit]
    return f"{text}{smaller_count}{style.smaller_unit}" if smaller_count else text


class _AgeStyle(NamedTuple):
    """The units in which kubectl shows the ages below a limit."""

    below_seconds: float
    unit: str
    smaller_unit: str = ""


_UNIT_SECONDS: Final = {"s": 1, "m": _MINUTE, "h": _HOUR, "d": _DAY, "y": _YEAR}
_AGE_STYLES: Final = (
    _AgeStyle(2 * _MINUTE, "s"),
    _AgeStyle(10 * _MINUTE, "m", "s"),
    _AgeStyle(3 * _HOUR, "m"),
    _AgeStyle(8 * _HOUR, "h", "m"),
    _AgeStyle(2 * _DAY, "h"),
    _AgeStyle(8 * _DAY, "d", "h"),
    _AgeStyle(2 * _YEAR, "d"),
    _AgeStyle(8 * _YEAR, "y", "d"),
    _AgeStyle(float("inf"), "y"),
)


def json_path_value(item: Any, path: str) -> Any:
    """Return the value at a JSON path like `.status.conditions[?(@.type=="Ready")].status`, or None."""
    for name, index, filter_path, filter_value in _STEP.findall(path):
        if name:
            item = item.get(name.replace("\\", "")) if isinstance(item, Mapping) else None
        elif not isinstance(item, list):
            return None
        elif index:
            item = item[int(index)] if int(index) < len(item) else None
        else:
            item = next(
                (entry for entry in item if str(json_path_value(entry, filter_path)) == filter_value), None
            )
    return item


def _columns(kind: ApiKind, version: str) -> tuple[Column, ...]:
    if kind.custom:
        return (_NAME, *map(_custom_column, kind.columns.get(version) or [_CREATED]))
    return _BUILT_IN.get(kind.label, (_NAME, _AGE))


def _custom_column(column: Mapping[str, Any]) -> Column:
    path = column["jsonPath"]
    kind = column["type"]

    def cell(item: Object, now: datetime) -> Any:
        value = json_path_value(item, path)
        if value is None or kind not in ("string", "date"):
            return value
        if kind == "date":
            return age(value, now)
        return str(value).lower() if isinstance(value, bool) else str(value)

    return Column(column["name"], cell, kind, column.get("priority", 0))


def _value_cell(path: str, otherwise: Any = "") -> Cell:
    def cell(item: Object, _now: datetime) -> Any:
        value = json_path_value(item, path)
        return otherwise if value is None else value

    return cell


def _age_cell(*paths: str) -> Cell:
    def cell(item: Object, now: datetime) -> str:
        for path in paths:
            if timestamp := json_path_value(item, path):
                return age(timestamp, now)
        return age(None, now)

    return cell


def _node_status(item: Object, _now: datetime) -> str:
    ready = json_path_value(item, '.status.conditions[?(@.type=="Ready")].status')
    words = {"True": "Ready", None: "Unknown"}.get(ready, "NotReady")
    return f"{words},SchedulingDisabled" if json_path_value(item, ".spec.unschedulable") else words


def _pod_ready(item: Object, _now: datetime) -> str:
    """All containers count as ready if the pod is."""
    total = len(item["spec"].get("containers") or [])
    ready = json_path_value(item, '.status.conditions[?(@.type=="Ready")].status') == "True"
    return f"{total if ready else 0}/{total}"


def _pod_status(item: Object, _now: datetime) -> str:
    is_terminating = item["metadata"].get("deletionTimestamp")
    return "Terminating" if is_terminating else str(json_path_value(item, ".status.phase") or "Unknown")


def _event_object(item: Object, _now: datetime) -> str:
    """Like `_event_message`, this reads an Event of either API group."""
    regarding = item.get("regarding") or item.get("involvedObject") or {}
    return f"{str(regarding.get('kind', '')).lower()}/{regarding.get('name', '')}"


def _event_message(item: Object, _now: datetime) -> str:
    return str(item.get("note") or item.get("message") or "").strip()


_NAME: Final = Column("Name", _value_cell(".metadata.name"))
_CREATED: Final = {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}
_AGE: Final = Column("Age", _age_cell(".metadata.creationTimestamp"))
_EVENT: Final = (
    Column(
        "Last Seen",
        _age_cell(".series.lastObservedTime", ".lastTimestamp", ".eventTime", ".metadata.creationTimestamp"),
    ),
    Column("Type", _value_cell(".type")),
    Column("Reason", _value_cell(".reason")),
    Column("Object", _event_object),
    Column("Message", _event_message),
    Column("Name", _value_cell(".metadata.name"), priority=1),
)
_BUILT_IN: Final[Mapping[str, tuple[Column, ...]]] = {
    "namespaces": (_NAME, Column("Status", _value_cell(".status.phase")), _AGE),
    "nodes": (
        _NAME,
        Column("Status", _node_status),
        Column("Roles", lambda _item, _now: "<none>"),
        _AGE,
        Column("Version", _value_cell(".status.nodeInfo.kubeletVersion")),
    ),
    "pods": (
        _NAME,
        Column("Ready", _pod_ready),
        Column("Status", _pod_status),
        Column("Restarts", lambda _item, _now: "0"),
        _AGE,
        Column("Node", _value_cell(".spec.nodeName", "<none>"), priority=1),
    ),
    "secrets": (
        _NAME,
        Column("Type", _value_cell(".type")),
        Column("Data", lambda item, _now: len(item.get("data") or {}), "integer"),
        _AGE,
    ),
    "configmaps": (_NAME, Column("Data", lambda item, _now: len(item.get("data") or {}), "integer"), _AGE),
    "customresourcedefinitions.apiextensions.k8s.io": (
        _NAME,
        Column("Created At", _value_cell(".metadata.creationTimestamp")),
    ),
    "events.events.k8s.io": _EVENT,
}
