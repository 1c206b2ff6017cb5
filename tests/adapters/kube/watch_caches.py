"""The cache of a watch after its first list."""

from typing import Any

from fivespot.adapters.kube.runtime.watch_state import Watching, whole


def listed(*items: dict[str, Any], version: int | str = 10) -> Watching[dict[str, Any]]:
    watching = Watching(whole)
    watching.apply_list(items, str(version))
    return watching
