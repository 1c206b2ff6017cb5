"""Read Nodes, pods and the ConfigMaps of node agents. Unreadable metadata raises `InvalidSpec`."""

from collections.abc import Mapping
from typing import Any

from fivespot.core import names
from fivespot.core.agent.config.config_map import config_text_in
from fivespot.core.api.codec import decode_metadata
from fivespot.core.api.common import NO_TEXTS, Metadata, OwnerReference
from fivespot.core.decision.observation import CUT_GRACE, AgentConfigView, FoundTaint, NodeView, PodView
from fivespot.core.decision.reading.fields import (
    condition_in,
    condition_status,
    entries,
    mapping_field,
    text_of,
)
from fivespot.core.decision.reading.managed_fields import bypassed_scheduler, requested_at
from fivespot.core.decision.reading.size import read_size
from fivespot.core.kubernetes.distributions import CONTROL_PLANE_LABELS
from fivespot.core.kubernetes.tolerations import toleration_for
from fivespot.core.protocol.keys import TABLE
from fivespot.core.times.instant import instant_or_none

_FINISHED = ("Succeeded", "Failed")
_DEFAULT_GRACE = 30
_SHORT_GRACE = 300
_UNATTACHED_VOLUME_FIELDS = frozenset(
    {"name", "persistentVolumeClaim", "ephemeral"}
    | {"configMap", "csi", "downwardAPI", "emptyDir", "hostPath", "image", "nfs", "projected", "secret"}
)
"""A volume with any other field, such as `iscsi`, may be attached. For a claim, only a live read tells."""

_NODE_KEYS = frozenset(
    {key.name for key in TABLE}
    | {
        names.K0SMOTRON_MACHINE,
        names.NODE_MACHINE_ANNOTATION,
        names.NODE_CLUSTER_NAMESPACE,
        names.EXCLUDE_DISRUPTION,
    }
    | {*CONTROL_PLANE_LABELS}
)
"""The labels and annotations of a Node that decisions use: ours, and those of other programs."""


def read_node(document: Mapping[str, Any]) -> NodeView:
    """Read a Node."""
    metadata = decode_metadata(document.get("metadata"))
    spec = mapping_field(document, "spec")
    status = mapping_field(document, "status")
    ready = condition_status(status, "Ready")
    return NodeView(
        name=metadata.name,
        uid=metadata.uid,
        resource_version=metadata.resource_version,
        provider_id=text_of(spec, "providerID"),
        system_uuid=text_of(mapping_field(status, "nodeInfo"), "systemUUID"),
        kubelet_version=text_of(mapping_field(status, "nodeInfo"), "kubeletVersion"),
        created_at=metadata.created_at,
        deleting=metadata.deleting,
        requested_at=requested_at(mapping_field(document, "metadata")),
        ready=ready == "True",
        ready_changed_at=instant_or_none(condition_in(status, "Ready").get("lastTransitionTime")),
        reachable=ready != "Unknown",
        unschedulable=spec.get("unschedulable") is True,
        taints=tuple([_read_taint(entry) for entry in entries(spec, "taints")]),
        labels=_only_used_keys(metadata.labels),
        annotations=_only_used_keys(metadata.annotations),
        volumes_attached=tuple([text_of(entry, "name") for entry in entries(status, "volumesAttached")]),
        size=read_size(mapping_field(status, "allocatable")),
    )


def _read_taint(taint: Mapping[str, Any]) -> FoundTaint:
    return FoundTaint(
        key=text_of(taint, "key"),
        value=text_of(taint, "value") or None,
        effect=text_of(taint, "effect"),
        time_added=text_of(taint, "timeAdded") or None,
    )


def _only_used_keys(texts: Mapping[str, str]) -> Mapping[str, str]:
    """Return the labels or annotations that decisions use. With thousands of Nodes, this saves memory."""
    return {key: value for key, value in texts.items() if key in _NODE_KEYS} or NO_TEXTS


def read_agent_config(document: Mapping[str, Any]) -> AgentConfigView:
    """Read the ConfigMap of a Node's agent."""
    metadata = decode_metadata(document.get("metadata"))
    return AgentConfigView(
        uid=metadata.uid,
        node_uid=next((owner.uid for owner in metadata.owners if owner.kind == "Node"), ""),
        text=config_text_in(mapping_field(document, "data")),
        owner_first=text_of(mapping_field(document, "data"), names.OWNER_FIRST_KEY) == "true",
    )


def read_pod(document: Mapping[str, Any]) -> PodView:
    """Read a Pod."""
    metadata = decode_metadata(document.get("metadata"))
    spec = mapping_field(document, "spec")
    status = mapping_field(document, "status")
    phase = status.get("phase")
    grace = spec.get("terminationGracePeriodSeconds")
    claims = [_claim_name(volume, metadata.name) for volume in entries(spec, "volumes")]
    owner = next((owner for owner in metadata.owners if owner.controller), None)
    # In this label's value, Cluster API ignores upper and lower case, and the hyphen of `wait-completed`
    # (drainLabelFilter in its drain/filters.go).
    drain_label = metadata.labels.get(names.CAPI_DRAIN_LABEL, "").lower()
    placed = bypassed_scheduler(mapping_field(document, "metadata"))
    bound_at = instant_or_none(condition_in(status, "PodScheduled").get("lastTransitionTime"))
    # The grace period of a deletion that has begun. It can differ from the spec's `grace`.
    deletion_grace = mapping_field(document, "metadata").get("deletionGracePeriodSeconds")
    may_be_given_up = _may_be_given_up(metadata, owner, spec)
    # A kubelet confirms a deletion by another one with no grace period.
    given_up = may_be_given_up and bool(deletion_grace) and _failed_without_kubelet(status)
    return PodView(
        namespace=metadata.namespace,
        name=metadata.name,
        uid=metadata.uid,
        owner=f"{owner.kind}/{owner.name}" if owner is not None else "",
        controller=owner,
        placed=placed,
        daemon=owner is not None and owner.kind == "DaemonSet",
        forced=deletion_grace in (0, 1),
        shortened=deletion_grace == CUT_GRACE,
        unreachable_seconds=_tolerated_seconds(spec, names.UNREACHABLE_TAINT),
        not_ready_seconds=_tolerated_seconds(spec, names.NOT_READY_TAINT),
        may_be_given_up=may_be_given_up,
        given_up=given_up,
        unacknowledged=(phase == "Pending" or given_up) and not status.get("startTime"),
        has_finalizers=bool(metadata.finalizers),
        kept_by_finalizer=deletion_grace == 0 and bool(metadata.finalizers),
        skips_drain=drain_label == "skip",
        may_complete=drain_label.replace("-", "", 1) == "waitcompleted",
        mirror=names.MIRROR_POD in metadata.annotations,
        finished=phase in _FINISHED and not given_up,
        running=phase == "Running",
        succeeded=phase == "Succeeded",
        arrived_at=metadata.created_at if placed else (bound_at or metadata.created_at),
        deleting=metadata.deleting,
        ends_soon=metadata.deleting and isinstance(deletion_grace, int) and deletion_grace <= _SHORT_GRACE,
        grace_seconds=grace if isinstance(grace, int) else _DEFAULT_GRACE,
        claims=tuple([claim for claim in claims if claim]),
    )


def _claim_name(volume: Mapping[str, Any], pod_name: str) -> str:
    """Return the name of a volume's PersistentVolumeClaim; empty if it has none."""
    name = text_of(mapping_field(volume, "persistentVolumeClaim"), "claimName")
    if not name and "ephemeral" in volume:
        # The claim of a generic ephemeral volume is named `<pod>-<volume>`.
        return f"{pod_name}-{text_of(volume, 'name')}"
    return name


def _may_be_given_up(metadata: Metadata, owner: OwnerReference | None, spec: Mapping[str, Any]) -> bool:
    return (
        metadata.labels.get(names.GIVE_UP_LABEL) == "true"
        and owner is not None
        and (owner.api_version, owner.kind) == ("batch/v1", "Job")
        and all(volume.keys() <= _UNATTACHED_VOLUME_FIELDS for volume in entries(spec, "volumes"))
    )


def _failed_without_kubelet(status: Mapping[str, Any]) -> bool:
    # A kubelet that wakes removes our reason, but reports the containers that still run.
    containers = [*entries(status, "containerStatuses"), *entries(status, "initContainerStatuses")]
    is_running = any("running" in mapping_field(container, "state") for container in containers)
    return status.get("phase") == "Failed" and (is_running or status.get("reason") == names.GIVEN_UP_REASON)


def _tolerated_seconds(spec: Mapping[str, Any], taint_key: str) -> int | None:
    """Return for how many seconds a pod tolerates the NoExecute taint of this key; None if it has no limit.

    As in Kubernetes' taint eviction, the first matching toleration counts. Without one, the result is 0.
    """
    toleration = toleration_for(entries(spec, "tolerations"), taint_key, "", "NoExecute")
    if toleration is None:
        return 0
    seconds = toleration.get("tolerationSeconds")
    return seconds if isinstance(seconds, int) else None
