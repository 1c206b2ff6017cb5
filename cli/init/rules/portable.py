"""Copy an object as a person wrote it: without its state in a cluster, and without the marks of tools."""

import re
from collections.abc import Mapping
from typing import Any, Final

from fivespot.cli.init.rules.existing import Manifest
from fivespot.cli.shared.fleets.rules.appliers import FieldChange, tools_that_would_undo
from fivespot.cli.shared.fleets.rules.apply_patch import last_applied
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.library.switches import SWITCHES
from fivespot.core.names import CALENDAR_ANNOTATION, LAST_APPLIED, MACHINE_GROUP, ONLY_ANNOTATION

_OF_TOOLS: Final = re.compile(
    r"(kustomize|helm)\.toolkit\.fluxcd\.io/(name|namespace|checksum)|(meta\.helm\.sh|applyset\.kubernetes\.io)/.*"
    r"|argocd\.argoproj\.io/(instance|tracking-id|installation-id)|app\.kubernetes\.io/managed-by"
)
"""The keys by which a tool finds the objects that it has applied, to prune them."""


def portable_manifest(body: Manifest) -> dict[str, Any]:
    """Return the manifest of an object, which may be stored or exported."""
    metadata = {key: body["metadata"][key] for key in ("name", "namespace") if body["metadata"].get(key)}
    for field in ("labels", "annotations"):
        texts: Mapping[str, str] = body["metadata"].get(field) or {}
        if kept := {key: text for key, text in texts.items() if _is_portable(field, key)}:
            metadata[field] = kept
    manifest = {"apiVersion": body["apiVersion"], "kind": body["kind"], "metadata": metadata}
    # A third party's kind may have settings beside its spec.
    return manifest | {"spec": {}} | {key: body[key] for key in body if key not in (*manifest, "status")}


def _is_portable(field: str, key: str) -> bool:
    is_own_annotation = field == "annotations" and key.startswith(MACHINE_GROUP)
    is_state = is_own_annotation and not key.startswith(CALENDAR_ANNOTATION)  # such as an override or a hold
    return not is_state and key != LAST_APPLIED and _OF_TOOLS.fullmatch(key) is None


def unchanging_manifest(stored: Manifest) -> Manifest:
    """Return a manifest whose apply does not change a stored schedule."""
    # Omit the default `enabled: true`, which the server adds. Applying a file with it would switch the
    # schedule on again after a user has disabled it.
    spec = {key: value for key, value in stored["spec"].items() if (key, value) != ("enabled", True)}
    return portable_manifest(stored) | {"spec": spec}


def applied_manifest(stored: Manifest) -> dict[str, Any]:
    """Return a manifest whose apply does not change a stored machine.

    It has no field that only a patch has set, such as a kill switch: a later apply would remove that.
    """
    last = last_applied(stored)
    manifest = portable_manifest(_applied_part(stored, last))
    manifest["metadata"]["namespace"] = stored["metadata"]["namespace"]
    annotations = stored["metadata"].get("annotations") or {}
    for key in {ONLY_ANNOTATION, *(value_at(last, "metadata", "annotations") or ())} & annotations.keys():
        manifest["metadata"].setdefault("annotations", {})[key] = annotations[key]
    patched = [key for key in SWITCHES if not is_switch_applied(stored, key)]
    return manifest | {"spec": {key: value for key, value in manifest["spec"].items() if key not in patched}}


def is_switch_applied(stored: Manifest, field: str) -> bool:
    """Whether the last manifest of a machine has set `killSwitch` or `enabled` to keep its host out."""
    return bool(
        tools_that_would_undo(stored, FieldChange(("spec", field), value=SWITCHES[field], manager=""))
    )


def _applied_part(stored: Any, applied: Any) -> Any:
    if not isinstance(stored, Mapping) or not isinstance(applied, Mapping):
        return stored
    return {key: _applied_part(value, applied[key]) for key, value in stored.items() if key in applied}
