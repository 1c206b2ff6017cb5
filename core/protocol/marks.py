"""What both sides conclude from the keys of a Node, and the patch that writes them."""

from collections.abc import Iterable, Mapping
from datetime import timedelta
from typing import Any, Final

from fivespot.core.names import AGENT_LABEL, AGENT_LABEL_VALUE, CLOSED_TAINT, LENT_SINCE

LONGEST_KEEP: Final = timedelta(days=7)
"""How far ahead `kept-until` may be."""


def is_labelled(labels: Mapping[str, str]) -> bool:
    """Whether these labels of a Node select it for the node agent."""
    return labels.get(AGENT_LABEL) == AGENT_LABEL_VALUE


def is_closed(taints: Iterable[tuple[str, str]], annotations: Mapping[str, str]) -> bool:
    """Whether the Node of `spec.node` is not lent: it is closed and drained. `taints`: keys and effects."""
    return LENT_SINCE not in annotations and (CLOSED_TAINT, "NoSchedule") in taints


def node_patch(uid: str, annotations: Mapping[str, str | None], resource_version: str = "") -> dict[str, Any]:
    """Return a merge patch of annotations.

    The API server refuses it if the Node has another uid: it was meant for the old Node. With a
    `resource_version`, the server also refuses it if the Node has changed since.
    """
    version = {"resourceVersion": resource_version} if resource_version else {}
    return {"metadata": {"uid": uid, "annotations": dict(annotations), **version}}
