"""The manifests of the three objects that are created for a machine.

Owner references and time-outs are part of the create: Cluster API's own list patches could drop a later
addition. The ScheduledMachine is the controller of the Machine, so that garbage collection works, and a
deletion of the Cluster does not delete the Machine without us. Cluster API must become the controller of the
other two, or the Machine stays Pending.
"""

from collections.abc import Mapping
from typing import Any, Final

from fivespot.core import names
from fivespot.core.api.common import Metadata
from fivespot.core.api.machine_spec import EmbeddedMetadata, EmbeddedTemplate, ScheduledMachineSpec
from fivespot.core.api.packed import unpacked
from fivespot.core.decision.actions import Create, Role
from fivespot.core.decision.cluster_api.startup_taint import bootstrap_to_create
from fivespot.core.decision.digests import BOOTSTRAP, INFRASTRUCTURE, digests_for_dependent
from fivespot.core.decision.spec_host import reset_in
from fivespot.core.k0smotron.reset import complete_reset

V1BETA1: Final = "v1beta1"


def creations(
    machine: Metadata,
    spec: ScheduledMachineSpec,
    field_digests: str,
    capi_version: str,
    *,
    strict: bool = True,
) -> tuple[Create, Create, Create]:
    """Return the actions that create bootstrap, infrastructure and Machine, in this order.

    With `strict`, the API server refuses unknown fields in the bootstrap and infrastructure object.
    """
    bootstrap_digests = digests_for_dependent(field_digests, BOOTSTRAP)
    bootstrap = _dependent_manifest(
        machine, spec, spec.bootstrap_spec, bootstrap_to_create(spec), bootstrap_digests
    )
    infrastructure = _infrastructure_manifest(machine, spec, field_digests)
    return (
        Create(role=Role.BOOTSTRAP, name=machine.name, manifest=bootstrap, strict=strict),
        Create(role=Role.INFRASTRUCTURE, name=machine.name, manifest=infrastructure, strict=strict),
        Create(
            role=Role.MACHINE,
            name=machine.name,
            manifest=_machine_manifest(machine, spec, capi_version, field_digests),
        ),
    )


def _metadata(
    machine: Metadata,
    spec: ScheduledMachineSpec,
    labels: Mapping[str, str],
    annotations: Mapping[str, str],
    field_digests: str,
    *,
    controller: bool,
) -> dict[str, Any]:
    return {
        "name": machine.name,
        "namespace": machine.namespace,
        "labels": {**labels, names.MACHINE_LABEL: machine.name, names.CLUSTER_LABEL: spec.cluster_name},
        "annotations": {**annotations, names.CREATED_FROM_ANNOTATION: field_digests},
        "ownerReferences": [owner_reference(machine, controller=controller)],
    }


def owner_reference(machine: Metadata, *, controller: bool) -> dict[str, Any]:
    """Return an owner reference to the ScheduledMachine, which is the controller of its CAPI Machine only."""
    return {
        "apiVersion": names.MACHINE_API_VERSION,
        "kind": names.MACHINE_KIND,
        "name": machine.name,
        "uid": machine.uid,
        "controller": controller,
        "blockOwnerDeletion": True,
    }


def _infrastructure_manifest(
    machine: Metadata, spec: ScheduledMachineSpec, field_digests: str
) -> dict[str, Any]:
    fields = unpacked(spec.infrastructure_spec.spec)
    sources = [INFRASTRUCTURE]
    installation, clean_up = reset_in(spec)
    if clean_up is not None and (commands := complete_reset(installation, clean_up)):
        fields = {**fields, clean_up.field: list(commands)}
        sources.append(BOOTSTRAP)  # the commands name its folders
    digests = digests_for_dependent(field_digests, *sources)
    return _dependent_manifest(machine, spec, spec.infrastructure_spec, fields, digests)


def _dependent_manifest(
    machine: Metadata,
    spec: ScheduledMachineSpec,
    embedded: EmbeddedTemplate,
    fields: Mapping[str, Any],
    field_digests: str,
) -> dict[str, Any]:
    meta = embedded.metadata
    return {
        "apiVersion": embedded.api_version,
        "kind": embedded.kind,
        "metadata": _metadata(machine, spec, meta.labels, meta.annotations, field_digests, controller=False),
        "spec": fields,
    }


def template_keys(template: EmbeddedMetadata) -> str:
    """Return the keys of a template as the CAPI Machine records them: labels, a semicolon, annotations."""
    return ";".join(",".join(sorted(keys)) for keys in (template.labels, template.annotations))


def _machine_manifest(
    machine: Metadata, spec: ScheduledMachineSpec, capi_version: str, field_digests: str
) -> dict[str, Any]:
    template = spec.machine_template
    labels = template.labels if template else {}
    annotations = {**template.annotations, names.TEMPLATE_KEYS: template_keys(template)} if template else {}
    body: dict[str, Any] = {
        "clusterName": spec.cluster_name,
        "bootstrap": {"configRef": _reference(machine, spec.bootstrap_spec, capi_version)},
        "infrastructureRef": _reference(machine, spec.infrastructure_spec, capi_version),
        **_timeouts(spec, capi_version),
    }
    if spec.version is not None:
        body["version"] = spec.version
    if spec.failure_domain is not None:
        body["failureDomain"] = spec.failure_domain
    return {
        "apiVersion": f"{names.CAPI_GROUP}/{capi_version}",
        "kind": "Machine",
        "metadata": _metadata(machine, spec, labels, annotations, field_digests, controller=True),
        "spec": body,
    }


def _reference(machine: Metadata, embedded: EmbeddedTemplate, capi_version: str) -> dict[str, str]:
    if capi_version == V1BETA1:
        return {
            "apiVersion": embedded.api_version,
            "kind": embedded.kind,
            "name": machine.name,
            "namespace": machine.namespace,
        }
    return {"apiGroup": names.group_of(embedded.api_version), "kind": embedded.kind, "name": machine.name}


def _timeouts(spec: ScheduledMachineSpec, capi_version: str) -> dict[str, Any]:
    # Cluster API reads a time-out of 0 as unlimited, so 0 in our spec becomes 1 second.
    removal_seconds = max(1, spec.graceful_shutdown_timeout.seconds)
    drain_seconds = min(max(1, spec.node_drain_timeout.seconds), removal_seconds)
    if capi_version == V1BETA1:
        return {
            "nodeDrainTimeout": f"{drain_seconds}s",
            "nodeVolumeDetachTimeout": f"{drain_seconds}s",
            "nodeDeletionTimeout": f"{removal_seconds}s",
        }
    return {
        "deletion": {
            "nodeDrainTimeoutSeconds": drain_seconds,
            "nodeVolumeDetachTimeoutSeconds": drain_seconds,
            "nodeDeletionTimeoutSeconds": removal_seconds,
        }
    }
