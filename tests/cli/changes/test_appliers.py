"""Which tools undo a change. tests/live/test_flux.py has the real tools; Argo CD's entries are made up."""

import pytest

from fivespot.cli.shared.changes.rules.keeping_out import kill_switch_change, lasting_keep_out_advice
from fivespot.cli.shared.fleets.rules.appliers import (
    needs_ownership,
    replaced_values_annotation,
    tools_that_would_undo,
    undo_warnings,
)
from fivespot.cli.shared.fleets.rules.apply_patch import with_last_applied
from fivespot.core.names import OVERRIDE, REPLACED_VALUES

ON, OFF = kill_switch_change(on=True), kill_switch_change(on=False)
FLUX = "kustomize-controller"


def entry(manager, operation="Apply", field="killSwitch", time="2026-03-02T12:00:00Z"):
    return {
        "manager": manager,
        "operation": operation,
        "time": time,
        "fieldsV1": {"f:spec": {f"f:{field}": {}}},
    }


def machine(*entries, on=False, annotations=None):
    return {
        "metadata": {"managedFields": list(entries), "annotations": annotations},
        "spec": {"killSwitch": on},
    }


WITHOUT_FIELD = entry(FLUX, field="schedule")


def undo_codes(stored, change):
    return [each.code for each in undo_warnings(stored, change)]


def test_manifest_with_another_value_undoes_the_change():
    for on, change, same in ((False, ON, OFF), (True, OFF, ON)):
        for tool, stored in (
            ("Flux", machine(entry(FLUX), on=on)),
            ("the field manager tofu", machine(entry("tofu"), on=on)),
            ("kubectl apply", with_last_applied(machine(on=on))),
            ("Argo CD", machine(entry("argocd-controller"), on=on)),
            ("Argo CD", with_last_applied(machine(entry("argocd-controller", "Update"), on=on))),
        ):
            assert (tools_that_would_undo(stored, change), undo_codes(stored, same)) == ({tool: on}, [])


def test_field_that_no_manifest_sets_has_no_warning():
    for stored in (
        {},
        machine(WITHOUT_FIELD),
        machine(entry("kubectl-client-side-apply", "Update")),
        machine(entry("kubectl-patch", "Update")),
        machine(WITHOUT_FIELD, entry(ON.manager)),
        machine(entry(FLUX), annotations={"kustomize.toolkit.fluxcd.io/ssa": "IfNotPresent"}),
    ):
        assert undo_codes(stored, ON) == [], stored


def test_record_counts_until_the_next_apply():
    record = replaced_values_annotation(machine(entry(FLUX)), ON)
    taken = machine(WITHOUT_FIELD, on=True, annotations=record)
    assert (tools_that_would_undo(taken, ON), replaced_values_annotation(taken, OFF)) == ({"Flux": False}, {})
    later = machine(WITHOUT_FIELD | {"time": "2026-03-03T12:00:00Z"}, on=True, annotations=record)
    assert (tools_that_would_undo(later, ON), replaced_values_annotation(later, ON)) == (
        {},
        {REPLACED_VALUES: None},
    )


@pytest.mark.parametrize("text", ["{", "[]", '{"spec.killSwitch": 1}'])
def test_broken_record_is_ignored(text):
    assert tools_that_would_undo(machine(WITHOUT_FIELD, annotations={REPLACED_VALUES: text}), ON) == {}


def test_only_kubectls_value_under_flux_is_taken_over():
    by_hand = entry("kubectl-patch", "Update")
    patched = machine(WITHOUT_FIELD, by_hand, on=True)
    assert (needs_ownership(patched, ON), needs_ownership(patched, OFF)) == (True, False)
    assert undo_codes(patched, ON) == ["ApplyMayUndoChange"]
    for entries in ([by_hand], [entry(FLUX)], [WITHOUT_FIELD], [WITHOUT_FIELD, by_hand, entry(ON.manager)]):
        assert not needs_ownership(machine(*entries, on=True), ON)


def test_advice_names_no_command_that_is_undone_too():
    assert "override a off" in lasting_keep_out_advice(with_last_applied(machine()), "a")
    both = machine(annotations={OVERRIDE: "on"})
    assert "kill-switch a" in lasting_keep_out_advice(with_last_applied(both | {"spec": {}}), "a")
    assert lasting_keep_out_advice(with_last_applied(both), "a") == ""


def test_helm_release_may_undo_what_it_has_written():
    written = machine(entry("helm-controller", "Update"))
    taken = machine(
        entry("helm-controller", "Update", "schedule"),
        on=True,
        annotations=replaced_values_annotation(written, ON),
    )
    for stored in (written, taken):
        assert (undo_codes(stored, ON), undo_codes(stored, OFF)) == (["HelmReleaseMayUndoChange"], [])
    assert undo_codes(machine(entry("helm-controller")), ON) == ["ApplyUndoesChange"]
    for spared in (entry("helm", "Update"), entry("helm-controller", "Update", "schedule")):
        assert undo_codes(machine(spared), ON) == []
