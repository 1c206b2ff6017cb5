"""Tell a broken manifest of 5-Spot (an error) from another tool's file in a folder (skipped)."""

import os
import re
from pathlib import Path
from typing import Any, Final

from fivespot.core.api.kinds import KINDS
from fivespot.core.names import MACHINE_GROUP

_NAMES: Final = (*(kind.name for kind in KINDS), f"{MACHINE_GROUP}/v1")
"""Our kinds, and the apiVersion of our groups: other people's providers have that, too."""
_OUTSIDE_COMMENTS: Final = re.compile(r"^(?![ \t]*#).+", re.MULTILINE)
_KIND_OR_API_VERSION: Final = re.compile("^(?:kind|apiVersion):.+", re.MULTILINE)


def names_our_kind(text: str, *, chart: bool = False) -> bool:
    """Return whether a text that cannot be parsed names one of our kinds.

    In a Helm chart, only `kind` and `apiVersion` count: templates of CRDs, roles and alerts mention our
    kinds, too.
    """
    text = text.replace("\0", "")  # UTF-16 that was not recognised
    names = [name for name in _NAMES if name in text]
    if not names:
        return False
    relevant_lines = _KIND_OR_API_VERSION if chart else _OUTSIDE_COMMENTS
    return any(name in line.group() for line in relevant_lines.finditer(text) for name in names)


def is_meant_as_ours(value: Any) -> bool:
    """Return whether a parsed document is an object of 5-Spot, or an attempt at one.

    In general, only the top-level `kind` and `apiVersion` count, because a chart's values, a JSON patch and
    a tool's settings may name our kinds in nested fields. The whole text counts if the document is no
    mapping, or has `metadata` or `spec` without being a complete object. A list counts by those of its
    items that have `metadata`.
    """
    if isinstance(value, list):
        return any(is_meant_as_ours(item) for item in value if isinstance(item, dict) and "metadata" in item)
    if not isinstance(value, dict):
        return names_our_kind(str(value))
    is_incomplete_object = not is_object(value) and ("metadata" in value or "spec" in value)
    if is_incomplete_object:
        return names_our_kind(str(value))
    return any(
        names_our_kind(str(item)) for key, item in value.items() if key.lower() in ("kind", "apiversion")
    )


def is_object(value: Any) -> bool:
    """Return whether a document is a Kubernetes object."""
    return isinstance(value, dict) and all(isinstance(value.get(key), str) for key in ("apiVersion", "kind"))


def is_in_chart(path: str) -> bool:
    """Return whether a file is a template of a Helm chart."""
    return any(
        folder.name == "templates" and os.path.isfile(folder.with_name("Chart.yaml"))
        for folder in Path(path).absolute().parents
    )
