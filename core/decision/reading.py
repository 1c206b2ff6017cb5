"""Convert decoded JSON objects to the views of an observation.

The fields that a removal needs are read even if the rest of an object is invalid.
"""

import sys
from collections.abc import Iterable, Mapping
from typing import Any, TypeVar

import attrs

from fivespot.core.api.allowed import AllowedGroups
from fivespot.core.api.codec import decode, decode_metadata
from fivespot.core.api.common import NO_TEXTS, Metadata, ObjectReference
from fivespot.core.api.duration import Duration
from fivespot.core.api.kinds import SCHEDULED_MACHINE, Kind
from fivespot.core.api.scheduled_machine import (
    DrainTimeout,
    ScheduledMachineSpec,
    ScheduledMachineStatus,
    ScheduleReference,
    SecretKeyReference,
)
from fivespot.core.api.validate import problems_of
from fivespot.core.decision.knowledge import Absent, Known, Present
from fivespot.core.decision.manifest import host_of, made_of, spec_digest
from fivespot.core.decision.observation import (
    AgentConfigView,
    CapiMachineView,
    ClusterView,
    DependentView,
    FoundTaint,
    HostAccess,
    Intent,
    MachineView,
    NodeView,
    PodView,
    ProviderView,
)
from fivespot.core.errors import InvalidSpec
from fivespot.core.names import (
    AGENT_CONFIG_KEY,
    AGENT_LABEL,
    APPLIED_TAINTS,
    CORDONED_BY,
    DRAIN,
    K0SMOTRON_FINALIZER,
    K0SMOTRON_MACHINE,
    LEAVES_AT,
    MIRROR_POD,
    NODE_CLUSTER_NAMESPACE,
    NODE_MACHINE,
    RECLAIM_REASON,
    RECLAIM_REQUESTED,
    RECLAIM_REQUESTED_AT,
    group_of,
)
from fivespot.core.text import one_line

T = TypeVar("T")
_DEFAULTS = Intent()
_FINISHED = ("Succeeded", "Failed")
_DEFAULT_GRACE = 30
_MESSAGE_LENGTH = 512
_NODE_KEYS = frozenset(
    {AGENT_LABEL, K0SMOTRON_MACHINE, NODE_MACHINE, NODE_CLUSTER_NAMESPACE, APPLIED_TAINTS, CORDONED_BY}
    | {RECLAIM_REQUESTED, RECLAIM_REASON, RECLAIM_REQUESTED_AT, LEAVES_AT}
)
"""The labels and annotations of a Node that decisions use."""


def read_machine(
    document: Mapping[str, Any], before: MachineView | None = None, kind: Kind = SCHEDULED_MACHINE
) -> MachineView:
    """Read a ScheduledMachine.

    If the spec is invalid, `spec` is None, `problems` says why, and `intent` has the fields that a removal needs.

    `before` is the previous view; its spec is used again if the generation is the same. `kind` defines which API groups may be embedded.

    Raises:
        InvalidSpec: the metadata or `status.reclaim` is invalid; such an object is left alone.
    """
    metadata = decode_metadata(document.get("metadata"))
    leaves = metadata.deleting or part(document, "spec").get("killSwitch") is True
    status = _with_allowed_kinds(read_status(document.get("status"), held=not leaves), kind.allowed)
    if before is not None and _identity(before.metadata) == _identity(metadata) and metadata.generation:
        return attrs.evolve(before, metadata=metadata, status=status)
    raw = document.get("spec")
    problems = problems_of(kind.schema.properties["spec"], raw, "spec")
    spec = None
    if not problems:
        spec = decode(raw, ScheduledMachineSpec)
    origin = made_of(spec) if spec is not None else ""
    return MachineView(
        metadata=metadata,
        intent=_intent(spec) if spec is not None else _intent_of_invalid(raw),
        spec=spec,
        status=status,
        problems=problems,
        made_of=origin,
        digest=spec_digest(spec, origin) if spec is not None else "",
        host=host_of(spec) if spec is not None else "",
    )


def _identity(metadata: Metadata) -> tuple[str, int]:
    return metadata.uid, metadata.generation


def read_status(raw: Any, *, held: bool = False) -> ScheduledMachineStatus:
    """Read a status. Each invalid field counts as absent: a user who may write status must not prevent a removal.

    Raises:
        InvalidSpec: `reclaim` is invalid, and may keep the machine out of its cluster (`held`).
    """
    try:
        return decode(raw if raw is not None else {}, ScheduledMachineStatus)
    except InvalidSpec as error:
        fields = raw if isinstance(raw, Mapping) else {}
        valid = {name: value for name, value in fields.items() if _is_status({name: value})}
        if held and fields.get("reclaim") is not None and "reclaim" not in valid:
            raise error.below("status") from error
        return decode(valid, ScheduledMachineStatus)


def _with_allowed_kinds(
    status: ScheduledMachineStatus, allowed: AllowedGroups | None
) -> ScheduledMachineStatus:
    """Return the status without references to kinds that no spec may embed, because the controller reads these kinds."""
    of_bootstrap, of_host = status.bootstrap_ref, status.infrastructure_ref
    if allowed is None:
        return status
    if of_bootstrap is not None and group_of(of_bootstrap.api_version) not in allowed.bootstrap:
        status = attrs.evolve(status, bootstrap_ref=None)
    if of_host is not None and group_of(of_host.api_version) not in allowed.infrastructure:
        status = attrs.evolve(status, infrastructure_ref=None)
    return status


def _is_status(raw: Mapping[str, Any]) -> bool:
    try:
        decode(raw, ScheduledMachineStatus)
    except InvalidSpec:
        return False
    return True


def _intent(spec: ScheduledMachineSpec) -> Intent:
    return Intent(
        enabled=spec.enabled,
        kill_switch=spec.kill_switch,
        cluster_name=spec.cluster_name,
        schedule=spec.schedule,
        graceful_shutdown_timeout=spec.graceful_shutdown_timeout,
        node_drain_timeout=spec.node_drain_timeout,
        on_drain_timeout=spec.on_drain_timeout,
        reclaim_enabled=bool(spec.kill_if_commands) or spec.reclaim is not None,
        rejoin=spec.reclaim.rejoin if spec.reclaim is not None else None,
        rejoin_after=spec.reclaim.rejoin_after if spec.reclaim is not None else None,
        kubeconfig_secret_ref=spec.kubeconfig_secret_ref,
    )


def _intent_of_invalid(raw: Any) -> Intent:
    """Read each field by itself. An invalid field gets its default."""
    fields = raw if isinstance(raw, Mapping) else {}

    def read(name: str, model: type[T], default: T) -> T:
        try:
            return decode(fields[name], model) if fields.get(name) is not None else default
        except InvalidSpec:
            return default

    timeout = _DEFAULTS.graceful_shutdown_timeout
    commands, reclaim = fields.get("killIfCommands"), fields.get("reclaim")
    return Intent(
        enabled=read("enabled", bool, _DEFAULTS.enabled),
        kill_switch=read("killSwitch", bool, _DEFAULTS.kill_switch),
        cluster_name=read("clusterName", str, ""),
        schedule=_reference_of_invalid(fields.get("schedule")),
        graceful_shutdown_timeout=read("gracefulShutdownTimeout", Duration, timeout),
        node_drain_timeout=read("nodeDrainTimeout", Duration, timeout),
        on_drain_timeout=read("onDrainTimeout", DrainTimeout, _DEFAULTS.on_drain_timeout),
        reclaim_enabled=bool(commands) or isinstance(reclaim, Mapping),
        kubeconfig_secret_ref=(
            read("kubeconfigSecretRef", SecretKeyReference, SecretKeyReference(name=""))
            if fields.get("kubeconfigSecretRef") is not None
            else None
        ),
    )


def _reference_of_invalid(raw: Any) -> ScheduleReference | None:
    try:
        found = decode(raw, ScheduleReference)
    except InvalidSpec:
        return None
    # This is the third check of the group, after schema and CEL.
    bounds = SCHEDULED_MACHINE.schema.properties["spec"].properties["schedule"]
    return None if problems_of(bounds, raw) else found


# Other objects. Any client may write them, so a field may have any type


def part(of: Any, name: str) -> Mapping[str, Any]:
    """Return a field that is an object; empty if it is absent or has another type."""
    found = of.get(name) if isinstance(of, Mapping) else None
    return found if isinstance(found, Mapping) else {}


def _entries(of: Any, name: str) -> list[Mapping[str, Any]]:
    """Return the objects in a field that is a list; empty if it is absent or has another type."""
    found = of.get(name) if isinstance(of, Mapping) else None
    return [entry for entry in found if isinstance(entry, Mapping)] if isinstance(found, list) else []


def _text(of: Mapping[str, Any], name: str) -> str:
    found = of.get(name)
    # Save memory: objects of one machine contain the same names.
    return sys.intern(found) if found.__class__ is str else ""


def read_provider(document: Mapping[str, Any]) -> ProviderView:
    """Read a provider of any kind: only its generation and its status."""
    status = document.get("status")
    generation = part(document, "metadata").get("generation")
    return ProviderView(
        generation=generation if isinstance(generation, int) else 0,
        status=status if isinstance(status, Mapping) else None,
    )


def read_cluster(document: Mapping[str, Any]) -> ClusterView:
    """Read a CAPI Cluster.

    Raises:
        InvalidSpec: the metadata cannot be read.
    """
    metadata = decode_metadata(document.get("metadata"))
    return ClusterView(
        paused=part(document, "spec").get("paused") is True,
        deleting=metadata.deleting,
        generation=metadata.generation,
    )


def read_capi_machine(document: Mapping[str, Any]) -> CapiMachineView:
    """Read a CAPI Machine of either API version.

    Raises:
        InvalidSpec: the metadata cannot be read.
    """
    spec, status = part(document, "spec"), part(document, "status")
    return CapiMachineView(
        metadata=decode_metadata(document.get("metadata")),
        api_version=_text(document, "apiVersion"),
        phase=_text(status, "phase"),
        bootstrap=_reference(part(spec, "bootstrap").get("configRef")),
        infrastructure=_reference(spec.get("infrastructureRef")),
        provider_id=_text(spec, "providerID"),
        node_name=_text(part(status, "nodeRef"), "name"),
        failure=_failure(status),
        unhealthy=_unhealthy(status),
        bootstrapped=bool(_text(part(spec, "bootstrap"), "dataSecretName")),
        # In v1beta1, `status.conditions` never has Paused: it is in `status.v1beta2.conditions`.
        paused_condition="True"
        in (_condition_status(status, "Paused"), _condition_status(part(status, "v1beta2"), "Paused")),
    )


def _reference(raw: Any) -> ObjectReference | None:
    if not isinstance(raw, Mapping):
        return None
    return ObjectReference(
        api_version=_text(raw, "apiVersion") or _text(raw, "apiGroup"),
        kind=_text(raw, "kind"),
        name=_text(raw, "name"),
    )


def _condition(status: Mapping[str, Any], of_type: str) -> Mapping[str, Any]:
    return next((entry for entry in _entries(status, "conditions") if entry.get("type") == of_type), {})


def _condition_status(status: Mapping[str, Any], of_type: str) -> str:
    return _text(_condition(status, of_type), "status")


def _explained(of: Mapping[str, Any], reason: str = "reason", message: str = "message") -> str:
    """Return `reason: message`, short enough for a condition. A provider's message may have a command's whole output."""
    said = [text for name in (reason, message) if isinstance(text := of.get(name), str) and text]
    return one_line(": ".join(said), _MESSAGE_LENGTH) if said else ""


def _failure(status: Mapping[str, Any]) -> str:
    """Return the failure in a status. Version v1beta2 of Cluster API and of its providers has moved these fields."""
    names = ("failureReason", "failureMessage")
    return _explained(status, *names) or _explained(part(part(status, "deprecated"), "v1beta1"), *names)


def _warning(status: Mapping[str, Any]) -> str:
    for entry in _entries(status, "conditions"):
        if entry.get("status") == "False" and _text(entry, "reason").endswith(("Failed", "Error")):
            return _explained(entry)
    return ""


def _unhealthy(status: Mapping[str, Any]) -> str:
    if _condition_status(status, "OwnerRemediated") != "False":
        return ""
    # A health check leaves its request on a Machine that has recovered.
    check = _condition(status, "HealthCheckSucceeded")
    return "" if check.get("status") == "True" else _explained(check) or "no reason given"


def read_dependent(document: Mapping[str, Any]) -> DependentView:
    """Read a bootstrap or infrastructure object of any kind.

    Raises:
        InvalidSpec: the metadata cannot be read.
    """
    metadata = decode_metadata(document.get("metadata"))
    spec, status = part(document, "spec"), part(document, "status")
    return DependentView(
        metadata=metadata,
        api_version=_text(document, "apiVersion"),
        kind=_text(document, "kind"),
        done=bool(spec.get("providerID") or status.get("dataSecretName")),
        failure=_failure(status),
        warning=_warning(status),
        access=read_access(spec)
        if metadata.deleting and K0SMOTRON_FINALIZER in metadata.finalizers
        else None,
    )


def read_access(spec: Mapping[str, Any]) -> HostAccess:
    """Read the spec of a RemoteMachine."""
    return HostAccess(
        address=_text(spec, "address"),
        ssh_key=_text(part(spec, "sshKeyRef"), "name"),
        pooled=bool(spec.get("pool")),
        addressed=bool(spec.get("address")) or spec.get("provisionJob") is not None,
    )


def read_pooled_host(documents: Iterable[Mapping[str, Any]], machine: str) -> Known[HostAccess]:
    """Return the one of a namespace's PooledRemoteMachines that is reserved for a machine."""
    for document in documents:
        if _text(part(part(document, "status"), "machineRef"), "name") == machine:
            return Present(read_access(part(part(document, "spec"), "machine")))
    return Absent(live=True)


def read_node(document: Mapping[str, Any]) -> NodeView:
    """Read a Node.

    Raises:
        InvalidSpec: the metadata cannot be read.
    """
    metadata = decode_metadata(document.get("metadata"))
    spec, status = part(document, "spec"), part(document, "status")
    ready = _condition_status(status, "Ready")
    return NodeView(
        name=metadata.name,
        uid=metadata.uid,
        resource_version=metadata.resource_version,
        provider_id=_text(spec, "providerID"),
        system_uuid=_text(part(status, "nodeInfo"), "systemUUID"),
        kubelet_version=_text(part(status, "nodeInfo"), "kubeletVersion"),
        deleting=metadata.deleting,
        ready=ready == "True",
        reachable=ready != "Unknown",
        unschedulable=spec.get("unschedulable") is True,
        taints=tuple(
            [
                FoundTaint(
                    key=_text(entry, "key"),
                    value=_text(entry, "value") or None,
                    effect=_text(entry, "effect"),
                    time_added=_text(entry, "timeAdded") or None,
                )
                for entry in _entries(spec, "taints")
            ]
        ),
        # Save memory: a Node has many more, and there are thousands of Nodes.
        labels={key: value for key, value in metadata.labels.items() if key in _NODE_KEYS} or NO_TEXTS,
        annotations={key: value for key, value in metadata.annotations.items() if key in _NODE_KEYS}
        or NO_TEXTS,
        volumes_attached=tuple([_text(entry, "name") for entry in _entries(status, "volumesAttached")]),
    )


def read_agent_config(document: Mapping[str, Any]) -> AgentConfigView:
    """Read the ConfigMap of a Node's agent.

    Raises:
        InvalidSpec: the metadata cannot be read.
    """
    metadata = decode_metadata(document.get("metadata"))
    return AgentConfigView(
        uid=metadata.uid,
        node_uid=next((owner.uid for owner in metadata.owners if owner.kind == "Node"), ""),
        text=_text(part(document, "data"), AGENT_CONFIG_KEY),
    )


def read_pod(document: Mapping[str, Any]) -> PodView:
    """Read a Pod.

    Raises:
        InvalidSpec: the metadata cannot be read.
    """
    metadata = decode_metadata(document.get("metadata"))
    grace = part(document, "spec").get("terminationGracePeriodSeconds")
    claims = [
        # The claim of a generic ephemeral volume is named `<pod>-<volume>`.
        _text(part(volume, "persistentVolumeClaim"), "claimName")
        or (f"{metadata.name}-{_text(volume, 'name')}" if "ephemeral" in volume else "")
        for volume in _entries(document.get("spec"), "volumes")
    ]
    owner = next((owner for owner in metadata.owners if owner.controller), None)
    return PodView(
        namespace=metadata.namespace,
        name=metadata.name,
        uid=metadata.uid,
        owner=f"{owner.kind}/{owner.name}" if owner is not None else "",
        daemon=owner is not None and owner.kind == "DaemonSet",
        forced=part(document, "metadata").get("deletionGracePeriodSeconds") in (0, 1),
        skips_drain=metadata.labels.get(DRAIN) == "skip",
        mirror=MIRROR_POD in metadata.annotations,
        finished=part(document, "status").get("phase") in _FINISHED,
        deleting=metadata.deleting,
        grace_seconds=grace if isinstance(grace, int) else _DEFAULT_GRACE,
        claims=tuple([claim for claim in claims if claim]),
    )
