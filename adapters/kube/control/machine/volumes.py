"""Which volumes a drained Node still has to detach, by the rules of Cluster API.

A Node stops listing a volume before it is detached, so VolumeAttachments count, too. Volumes of pods that stay on the Node
do not: they are never detached.
"""

from collections.abc import Iterable

from fivespot.adapters.kube.client.errors import NotFound
from fivespot.adapters.kube.client.operations import Operations
from fivespot.adapters.kube.client.resources import PERSISTENT_VOLUMES, VOLUME_ATTACHMENTS, Object
from fivespot.core.decision.observation import NodeView, PodView
from fivespot.core.decision.reading import part


async def attached_volumes(client: Operations, node: NodeView, pods: Iterable[PodView]) -> tuple[str, ...]:
    """Return the names of the volumes to wait for; `pods` stay on the Node.

    Raises:
        ApiError: they cannot be read.
    """
    kept = {f"{pod.namespace}/{claim}" for pod in pods for claim in pod.claims}
    left, listed = set[str](), set(node.volumes_attached)
    for name in [_volume_on(item, node.name) for item in (await client.list(VOLUME_ATTACHMENTS)).each()]:
        if not name:
            continue
        try:
            spec = part(await client.get(PERSISTENT_VOLUMES, None, name), "spec")
        except NotFound:
            spec = {}
        csi, claim = part(spec, "csi"), part(spec, "claimRef")
        # The Node lists the same volume under its CSI name.
        listed.discard(f"kubernetes.io/csi/{csi.get('driver')}^{csi.get('volumeHandle')}")
        if f"{claim.get('namespace')}/{claim.get('name')}" not in kept:
            left.add(name)
    return tuple(sorted(left | listed))


def _volume_on(attachment: Object, node: str) -> str:
    """Return the PersistentVolume that is attached to `node`; empty if it is another Node's, or not attached."""
    spec = part(attachment, "spec")
    if spec.get("nodeName") != node or part(attachment, "status").get("attached") is not True:
        return ""
    return str(part(spec, "source").get("persistentVolumeName") or "")
