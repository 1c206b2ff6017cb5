"""Read the objects of Cluster API and its providers. Unreadable metadata raises `InvalidSpec`."""

from collections.abc import Iterable, Mapping
from typing import Any

import attrs

from fivespot.core.api.codec import decode_metadata
from fivespot.core.api.common import ObjectReference
from fivespot.core.decision.knowledge import Absent, Known, Present
from fivespot.core.decision.observation import CapiMachineView, ClusterView, DependentView, HostAccess
from fivespot.core.decision.reading.fields import (
    condition_in,
    condition_status,
    entries,
    mapping_field,
    text_of,
)
from fivespot.core.decision.spec_host import host_in
from fivespot.core.k0smotron.reset import clean_up_of, installation_of
from fivespot.core.names import K0SMOTRON_FINALIZER
from fivespot.core.texts.phrases import one_line

_MESSAGE_LENGTH = 512


def read_cluster(document: Mapping[str, Any]) -> ClusterView:
    """Read a CAPI Cluster."""
    metadata = decode_metadata(document.get("metadata"))
    return ClusterView(
        paused=mapping_field(document, "spec").get("paused") is True,
        deleting=metadata.deleting,
        generation=metadata.generation,
        deleting_since=metadata.deleting_since,
    )


def read_capi_machine(document: Mapping[str, Any]) -> CapiMachineView:
    """Read a CAPI Machine of either API version."""
    spec = mapping_field(document, "spec")
    status = mapping_field(document, "status")
    return CapiMachineView(
        metadata=decode_metadata(document.get("metadata")),
        api_version=text_of(document, "apiVersion"),
        phase=text_of(status, "phase"),
        bootstrap=_reference(mapping_field(spec, "bootstrap").get("configRef")),
        infrastructure=_reference(spec.get("infrastructureRef")),
        provider_id=text_of(spec, "providerID"),
        node_name=text_of(mapping_field(status, "nodeRef"), "name"),
        failure=_failure(status),
        unhealthy=_unhealthy(status),
        bootstrapped=bool(text_of(mapping_field(spec, "bootstrap"), "dataSecretName")),
        paused_condition=_reports_paused(status),
    )


def _reports_paused(status: Mapping[str, Any]) -> bool:
    # In v1beta1, the condition is in `status.v1beta2.conditions`.
    return any(
        condition_status(source, "Paused") == "True" for source in (status, mapping_field(status, "v1beta2"))
    )


def _reference(raw: Any) -> ObjectReference | None:
    # v1beta1 names an `apiVersion`, and v1beta2 only an `apiGroup`.
    if not isinstance(raw, Mapping):
        return None
    return ObjectReference(
        api_version=text_of(raw, "apiVersion") or text_of(raw, "apiGroup"),
        kind=text_of(raw, "kind"),
        name=text_of(raw, "name"),
    )


def _reason_and_message(
    source: Mapping[str, Any], reason_field: str = "reason", message_field: str = "message"
) -> str:
    """Return `reason: message` of a condition or a status, shortened: a provider may quote long output."""
    values = (source.get(reason_field), source.get(message_field))
    texts = [value for value in values if isinstance(value, str) and value]
    return one_line(": ".join(texts), _MESSAGE_LENGTH) if texts else ""


def _failure(status: Mapping[str, Any]) -> str:
    """Return `failureReason: failureMessage` of a status. v1beta2 has both under `deprecated.v1beta1`."""
    fields = ("failureReason", "failureMessage")
    if failure := _reason_and_message(status, *fields):
        return failure
    moved_fields = mapping_field(mapping_field(status, "deprecated"), "v1beta1")
    return _reason_and_message(moved_fields, *fields)


def _warning(status: Mapping[str, Any]) -> str:
    for entry in entries(status, "conditions"):
        if entry.get("status") == "False" and text_of(entry, "reason").endswith(("Failed", "Error")):
            return _reason_and_message(entry)
    return ""


def _unhealthy(status: Mapping[str, Any]) -> str:
    """Return why a MachineHealthCheck asks us to replace a Machine; empty if no health check asks that."""
    # A health check makes its request by setting OwnerRemediated to False.
    if condition_status(status, "OwnerRemediated") != "False":
        return ""
    # The request stays even after the Machine has recovered, so look at the latest result too.
    check = condition_in(status, "HealthCheckSucceeded")
    if check.get("status") == "True":
        return ""
    return _reason_and_message(check) or "no reason given"


def read_dependent(document: Mapping[str, Any]) -> DependentView:
    """Read a bootstrap or infrastructure object of any kind."""
    metadata = decode_metadata(document.get("metadata"))
    spec = mapping_field(document, "spec")
    status = mapping_field(document, "status")
    waits_for_k0smotron = metadata.deleting and K0SMOTRON_FINALIZER in metadata.finalizers
    api_version = text_of(document, "apiVersion")
    kind = text_of(document, "kind")
    return DependentView(
        metadata=metadata,
        api_version=api_version,
        kind=kind,
        # An infrastructure object is done once it has a provider id, a bootstrap object once it has a Secret.
        done=bool(spec.get("providerID") or status.get("dataSecretName")),
        failure=_failure(status),
        warning=_warning(status),
        host=host_in(spec),
        access=read_access(spec) if waits_for_k0smotron else None,
        installation=installation_of(kind, spec),
        clean_up=clean_up_of(api_version, kind, spec),
    )


def read_access(spec: Mapping[str, Any]) -> HostAccess:
    """Read from the spec of a RemoteMachine how k0smotron reaches its host."""
    return HostAccess(
        address=text_of(spec, "address"),
        ssh_key=text_of(mapping_field(spec, "sshKeyRef"), "name"),
        pooled=bool(spec.get("pool")),
        # A `provisionJob` reaches the host without an address, so it counts like one.
        addressed=bool(spec.get("address")) or spec.get("provisionJob") is not None,
    )


def read_pooled_host(documents: Iterable[Mapping[str, Any]], machine: str) -> Known[HostAccess]:
    """Return the access to the pooled host that is reserved for `machine`; Absent if none is.

    `documents` are a live list of the namespace's PooledRemoteMachines.
    """
    for document in documents:
        if text_of(mapping_field(mapping_field(document, "status"), "machineRef"), "name") == machine:
            access = read_access(mapping_field(mapping_field(document, "spec"), "machine"))
            return Present(
                attrs.evolve(access, pool_entry=text_of(mapping_field(document, "metadata"), "name"))
            )
    return Absent(live=True)
