"""Find out whether a tool that applies manifests, such as Flux, will undo a command's change (ADR/0026).

In this module, `machine` is the stored object, with its `managedFields`. We cannot read its manifest, but
each apply leaves evidence of it. That a manager owns a field by an Update is no evidence: the creator of an
object also owns its defaults. A HelmRelease of Flux is the exception: it corrects drift also without an
apply, so its Update means that it may undo a change.
"""

import json
from collections.abc import Mapping
from typing import Any, Final, NamedTuple

from fivespot.cli.shared.fleets.rules.apply_patch import last_applied
from fivespot.core.decision.reading.fields import mapping_field, text_of
from fivespot.core.decision.reading.managed_fields import edits
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.names import REPLACED_VALUES
from fivespot.core.public.remarks import Remark, warning

_FLUX: Final = "kustomize-controller"
_HELM_RELEASE: Final = "helm-controller"
_ARGO_CD: Final = "argocd-controller"
_TOOLS: Final = {
    _FLUX: "Flux",
    _HELM_RELEASE: "Flux",
    _ARGO_CD: "Argo CD",
    "helm": "Helm",
    "kubectl": "kubectl apply",
}
_REMOVED_BY_FLUX: Final = ("kubectl", "before-first-apply")
"""Flux removes the fields of each manager whose name begins like this."""
_SKIPPED_BY_FLUX: Final = (("reconcile", "disabled"), ("ssa", "ignore"), ("ssa", "ifnotpresent"))


class FieldChange(NamedTuple):
    """A new value for one field of a machine, and our field manager for it. None removes the field."""

    path: tuple[str, ...]
    value: object
    manager: str

    @property
    def field(self) -> str:
        """The name of the field, for messages."""
        return ".".join(self.path).removeprefix("metadata.annotations.")

    @property
    def patch(self) -> Any:
        """The merge patch."""
        patch = self.value
        for key in reversed(self.path):
            patch = {key: patch}
        return patch


def annotation_change(key: str, value: str | None, manager: str) -> FieldChange:
    """Return the change that sets an annotation as the field manager `manager`. None removes it."""
    return FieldChange(("metadata", "annotations", key), value, manager)


def tools_that_would_undo(machine: Mapping[str, Any], change: FieldChange) -> dict[str, object]:
    """Return the tools, such as Flux or Helm, whose next apply would undo a command's change to a machine.

    These are the tools whose last manifest had another value for the field. The result maps each tool to that
    value.
    """
    values = _manifest_values_by_manager(machine, change)
    if _is_skipped_by_flux(machine):
        values.pop(_FLUX, None)
    if _HELM_RELEASE not in _appliers(machine):
        # Without server-side apply, Flux's helm-controller also owns the defaults that its chart does not
        # set. So its value does not prove that it would undo the change. `_may_be_drift` covers that case.
        values.pop(_HELM_RELEASE, None)
    return {
        _TOOLS.get(manager, f"the field manager {manager}"): value
        for manager, value in values.items()
        if value != change.value
    }


def _manifest_values_by_manager(machine: Mapping[str, Any], change: FieldChange) -> dict[str, Any]:
    """Return the value that each field manager has last written to the field, also by a client-side apply."""
    values = {manager: written["value"] for manager, written in _last_written_values(machine, change).items()}
    client_side_value = value_at(last_applied(machine), *change.path)
    if client_side_value is not None:
        # Both kubectl and Argo CD apply client-side, and the last-applied annotation does not name the tool.
        by_argo = any(entry.get("manager") == _ARGO_CD for entry in edits(mapping_field(machine, "metadata")))
        values.setdefault(_ARGO_CD if by_argo else "kubectl", client_side_value)
    return values


def undo_warnings(machine: Mapping[str, Any], change: FieldChange, meanwhile: str = "") -> list[Remark]:
    """Return a warning if a tool may undo the change, with advice on making it last.

    The text has no subject: the caller puts the machine before it. `meanwhile` is a further sentence of
    advice.
    """
    values_by_tool = tools_that_would_undo(machine, change)
    if not values_by_tool:
        return _possible_undo_warnings(machine, change)
    manifests = " and ".join(
        f"`{change.field}: {json.dumps(value)}` in the last manifest from {tool}"
        for tool, value in values_by_tool.items()
    )
    further_advice = f". {meanwhile}" if meanwhile else ""
    text = f"has {manifests}. The next apply of that manifest will undo this change, or fail with a conflict"
    remedy = f"to make the change last, remove that line from the manifest{further_advice}"
    return [warning("ApplyUndoesChange", "", text, remedy)]


def _possible_undo_warnings(machine: Mapping[str, Any], change: FieldChange) -> list[Remark]:
    """Return a warning if `managedFields` leave open whether a manifest has the field."""
    if _may_be_drift(machine, change):
        text = (
            f"has {change.field} from a HelmRelease of Flux. If its chart sets the field, "
            "Flux may undo this change as drift"
        )
        remedy = "to make the change last, remove that line from the chart"
        return [warning("HelmReleaseMayUndoChange", "", text, remedy)]
    if _hides_manifest(machine, change):
        text = f"has {change.field} from an edit with kubectl, which hides whether its manifest has the field"
        remedy = "if it has, remove that line, or the next apply may undo this change"
        return [warning("ApplyMayUndoChange", "", text, remedy)]
    return []


def replaced_values_annotation(machine: Mapping[str, Any], change: FieldChange) -> dict[str, str | None]:
    """Return the patch of the annotation in which we record the manifest values that our commands replace.

    When `change` overwrites a field, `managedFields` no longer shows that a tool such as Flux has set it. The
    annotation keeps that tool's value, so that the next command can still warn of the tool's manifest.

    The patch is empty if the annotation is up to date. It removes the annotation if no record is left.
    """
    old_records = _evidence_by_field(machine)
    overwrites_field = value_at(machine, *change.path) != change.value
    if overwrites_field:
        records_of_field = _last_written_values(machine, change)
    else:
        # The field keeps its managers, so only the records of earlier commands are needed.
        records_of_field = _replaced_values(machine, change)
    updated = {**old_records, change.field: records_of_field}
    new_records = {field: by_manager for field, by_manager in updated.items() if by_manager}
    if new_records == old_records:
        return {}
    return {REPLACED_VALUES: json.dumps(new_records) if new_records else None}


def applied_by_flux(machine: Mapping[str, Any]) -> bool:
    """Whether a Kustomization of Flux has applied the machine.

    Flux then removes the fields that kubectl's own field managers have set, so a patch by hand does not last.
    """
    return _FLUX in _appliers(machine)


def needs_ownership(machine: Mapping[str, Any], change: FieldChange) -> bool:
    """Whether we have to take ownership of a field that has the wanted value already.

    Flux removes the fields that only kubectl's field managers own. A patch with the same value would not
    change the owners, so the value would still be lost.
    """
    owners = [
        text_of(entry, "manager")
        for entry in edits(mapping_field(machine, "metadata"))
        if _owns_field(entry, change)
    ]
    return (
        applied_by_flux(machine)
        and value_at(machine, *change.path) == change.value
        and bool(owners)
        and all(owner.startswith(_REMOVED_BY_FLUX) for owner in owners)
    )


def _may_be_drift(machine: Mapping[str, Any], change: FieldChange) -> bool:
    """Whether a HelmRelease has written another value, which may be from its chart or only the default."""
    written = _last_written_values(machine, change).get(_HELM_RELEASE)
    return written is not None and written["value"] != change.value


def _hides_manifest(machine: Mapping[str, Any], change: FieldChange) -> bool:
    """Whether an edit with kubectl has taken over the field, so that a manifest may have it unnoticed."""
    edited = any(
        _owns_field(entry, change)
        and entry.get("manager") in ("kubectl-patch", "kubectl-edit", "kubectl-annotate")
        for entry in edits(mapping_field(machine, "metadata"))
    )
    return edited and bool(_appliers(machine)) and not _last_written_values(machine, change)


def _owns_field(entry: Mapping[str, Any], change: FieldChange) -> bool:
    return value_at(entry, "fieldsV1", *(f"f:{key}" for key in change.path)) is not None


def _appliers(machine: Mapping[str, Any]) -> dict[str, Mapping[str, Any]]:
    """Return the `managedFields` entry of each field manager that uses server-side apply, except ours."""
    return {
        text_of(entry, "manager"): entry
        for entry in edits(mapping_field(machine, "metadata"))
        if entry.get("operation") == "Apply" and not text_of(entry, "manager").startswith("5spot-")
    }


def _undoing_managers(machine: Mapping[str, Any]) -> dict[str, Mapping[str, Any]]:
    """Return the `managedFields` entries of the tools that may undo a change, by field manager."""
    entries = {text_of(it, "manager"): it for it in edits(mapping_field(machine, "metadata"))}
    return {name: it for name, it in entries.items() if name == _HELM_RELEASE} | _appliers(machine)


def _last_written_values(machine: Mapping[str, Any], change: FieldChange) -> dict[str, Mapping[str, Any]]:
    """Return `value` and `time` for each field manager whose last write had the field of the change.

    These are the field's present owners, and those from which an earlier command of ours has taken it. Their
    next apply would restore that value.
    """
    return _replaced_values(machine, change) | {
        manager: {"value": value_at(machine, *change.path), "time": entry.get("time")}
        for manager, entry in _undoing_managers(machine).items()
        if _owns_field(entry, change)
    }


def _replaced_values(machine: Mapping[str, Any], change: FieldChange) -> dict[str, Mapping[str, Any]]:
    """Return the `value` that earlier commands have replaced and the `time` of its apply, by field manager.

    A manager that has applied again since is skipped, because its manifest may have changed.
    """
    records = mapping_field(_evidence_by_field(machine), change.field)
    current: dict[str, Mapping[str, Any]] = {}
    for manager, entry in _undoing_managers(machine).items():
        record = mapping_field(records, manager)
        has_applied_again = record.get("time") != entry.get("time")
        if "value" in record and not has_applied_again:
            current[manager] = record
    return current


def _evidence_by_field(machine: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the records of `replaced_values_annotation`, by field and then by field manager."""
    try:
        evidence = json.loads(value_at(machine, "metadata", "annotations", REPLACED_VALUES))
    except TypeError, ValueError, RecursionError:
        return {}
    return evidence if isinstance(evidence, Mapping) else {}


def _is_skipped_by_flux(machine: Mapping[str, Any]) -> bool:
    metadata = mapping_field(machine, "metadata")
    return any(
        text_of(mapping_field(metadata, place), f"kustomize.toolkit.fluxcd.io/{key}").lower() == value
        for place in ("labels", "annotations")
        for key, value in _SKIPPED_BY_FLUX
    )
