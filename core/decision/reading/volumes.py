"""Which volumes a drained Node still has to detach, by the rules of Cluster API.

A Node stops listing a volume before it is detached, so VolumeAttachments count, too. Volumes of pods that
stay on the Node do not: they are never detached.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.reading.fields import mapping_field


def attached_to(node: NodeView, attachments: Iterable[Mapping[str, Any]]) -> list[str]:
    """Return the names of the PersistentVolumes that these VolumeAttachments have attached to a Node."""
    names = []
    for attachment in attachments:
        spec = mapping_field(attachment, "spec")
        is_attached = mapping_field(attachment, "status").get("attached") is True
        name = mapping_field(spec, "source").get("persistentVolumeName")
        if is_attached and spec.get("nodeName") == node.name and name:
            names.append(str(name))
    return names


def blocking_volumes(
    node: NodeView, pods: Iterable[PodView], attached: Mapping[str, Mapping[str, Any] | None]
) -> tuple[str, ...]:
    """Return the names of the volumes whose detachment a drain has to wait for.

    `pods` are the pods that stay on the Node; their volumes do not count. `attached` maps the name of each
    attached PersistentVolume to its object, or to None if that is deleted.
    """
    claims_that_stay = {f"{pod.namespace}/{claim}" for pod in pods for claim in pod.claims}
    to_detach = set[str]()
    # The Node's status lists volumes too. Those that match no PersistentVolume below also block the drain.
    only_in_node_status = set(node.volumes_attached)
    for name, volume in attached.items():
        csi = mapping_field(mapping_field(volume, "spec"), "csi")
        claim = mapping_field(mapping_field(volume, "spec"), "claimRef")
        # The Node lists the same volume under its CSI name.
        only_in_node_status.discard(f"kubernetes.io/csi/{csi.get('driver')}^{csi.get('volumeHandle')}")
        if f"{claim.get('namespace')}/{claim.get('name')}" not in claims_that_stay:
            to_detach.add(name)
    return tuple(sorted(to_detach | only_in_node_status))
