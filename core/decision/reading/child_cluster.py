"""Read Nodes, pods and the ConfigMaps of node agents. Unreadable metadata raises `InvalidSpec`."""

from collections.abc import Mapping
from typing import Any

from fivespot.core import names
from fivespot.core.agent.config.config_map import text_in
from fivespot.core.api.codec import decode_metadata
from fivespot.core.api.common import NO_TEXTS
from fivespot.core.decision.observation import CUT_GRACE, AgentConfigView, FoundTaint, NodeView, PodView
from fivespot.core.decision.reading.fields import condition_in, condition_status, entries, part, text_of
from fivespot.core.decision.reading.managed_fields import is_placed, requested_at
from fivespot.core.distributions import CONTROL_PLANE_LABELS
from fivespot.core.instant import instant_or_none
from fivespot.core.protocol.keys import TABLE

_FINISHED = ("Succeeded", "Failed")
_DEFAULT_GRACE = 30
_SHORT_GRACE = 300

_NODE_KEYS = frozenset(
    {key.name for key in TABLE}
    | {names.K0SMOTRON_MACHINE, names.NODE_MACHINE, names.NODE_CLUSTER_NAMESPACE, names.EXCLUDE_DISRUPTION}
    | {*CONTROL_PLANE_LABELS}
)
"""The labels and annotations of a Node that decisions use: ours, and those of other programs."""


def read_node(document: Mapping[str, Any]) -> NodeView:
    """Read a Node."""
    metadata = decode_metadata(document.get("metadata"))
    spec = part(document, "spec")
    status = part(document, "status")
    ready = condition_status(status, "Ready")
    return NodeView(
        name=metadata.name,
        uid=metadata.uid,
        resource_version=metadata.resource_version,
        provider_id=text_of(spec, "providerID"),
        system_uuid=text_of(part(status, "nodeInfo"), "systemUUID"),
        kubelet_version=text_of(part(status, "nodeInfo"), "kubeletVersion"),
        deleting=metadata.deleting,
        requested_at=requested_at(part(document, "metadata")),
        ready=ready == "True",
        ready_changed_at=instant_or_none(condition_in(status, "Ready").get("lastTransitionTime")),
        reachable=ready != "Unknown",
        unschedulable=spec.get("unschedulable") is True,
        taints=tuple(
            [
                FoundTaint(
                    key=text_of(entry, "key"),
                    value=text_of(entry, "value") or None,
                    effect=text_of(entry, "effect"),
                    time_added=text_of(entry, "timeAdded") or None,
                )
                for entry in entries(spec, "taints")
            ]
        ),
        # Save memory: a Node has many more, and there are thousands of Nodes.
        labels={key: value for key, value in metadata.labels.items() if key in _NODE_KEYS} or NO_TEXTS,
        annotations={key: value for key, value in metadata.annotations.items() if key in _NODE_KEYS}
        or NO_TEXTS,
        volumes_attached=tuple([text_of(entry, "name") for entry in entries(status, "volumesAttached")]),
    )


def read_agent_config(document: Mapping[str, Any]) -> AgentConfigView:
    """Read the ConfigMap of a Node's agent."""
    metadata = decode_metadata(document.get("metadata"))
    return AgentConfigView(
        uid=metadata.uid,
        node_uid=next((owner.uid for owner in metadata.owners if owner.kind == "Node"), ""),
        text=text_in(part(document, "data")),
        owner_first=text_of(part(document, "data"), names.OWNER_FIRST_KEY) == "true",
    )


def read_pod(document: Mapping[str, Any]) -> PodView:
    """Read a Pod."""
    metadata = decode_metadata(document.get("metadata"))
    grace = part(document, "spec").get("terminationGracePeriodSeconds")
    claims = [
        # The claim of a generic ephemeral volume is named `<pod>-<volume>`.
        text_of(part(volume, "persistentVolumeClaim"), "claimName")
        or (f"{metadata.name}-{text_of(volume, 'name')}" if "ephemeral" in volume else "")
        for volume in entries(document.get("spec"), "volumes")
    ]
    owner = next((owner for owner in metadata.owners if owner.controller), None)
    # Cluster API ignores the case and one hyphen (drainLabelFilter in its drain/filters.go).
    drain = metadata.labels.get(names.DRAIN, "").lower()
    placed = is_placed(part(document, "metadata"))
    bound_at = instant_or_none(
        condition_in(part(document, "status"), "PodScheduled").get("lastTransitionTime")
    )
    deletion_grace = part(document, "metadata").get("deletionGracePeriodSeconds")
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
        unreachable_seconds=_unreachable_seconds(part(document, "spec")),
        kept_by_finalizer=deletion_grace == 0 and bool(metadata.finalizers),
        skips_drain=drain == "skip",
        may_complete=drain.replace("-", "", 1) == "waitcompleted",
        mirror=names.MIRROR_POD in metadata.annotations,
        finished=part(document, "status").get("phase") in _FINISHED,
        running=part(document, "status").get("phase") == "Running",
        succeeded=part(document, "status").get("phase") == "Succeeded",
        arrived_at=metadata.created_at if placed else bound_at or metadata.created_at,
        deleting=metadata.deleting,
        ends_soon=metadata.deleting and isinstance(deletion_grace, int) and deletion_grace <= _SHORT_GRACE,
        grace_seconds=grace if isinstance(grace, int) else _DEFAULT_GRACE,
        claims=tuple([claim for claim in claims if claim]),
    )


def _unreachable_seconds(spec: Mapping[str, Any]) -> int | None:
    """Return for how many seconds a pod tolerates the NoExecute taint `unreachable`; None for ever.

    As in Kubernetes' taint eviction, the first matching toleration counts. Without one, the result is 0.
    """
    for entry in entries(spec, "tolerations"):
        has_key = text_of(entry, "key") in {"", names.UNREACHABLE}
        has_value = text_of(entry, "operator") == "Exists" or not text_of(entry, "value")
        if has_key and has_value and text_of(entry, "effect") in {"", "NoExecute"}:
            seconds = entry.get("tolerationSeconds")
            return seconds if isinstance(seconds, int) else None
    return 0
