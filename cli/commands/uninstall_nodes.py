"""`5spot uninstall --open-nodes`: remove all of 5-Spot from plain Nodes."""

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING

from fivespot.core.tools.node_cleanup import Cleanup, cleanup_of

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway
    from fivespot.adapters.kube.client.resources import Object


async def clean_nodes(
    gateway: "Gateway",
    namespace: str | None,
    machines: "Sequence[Object]",
    deleted: Collection[str],
    *,
    dry_run: bool,
) -> list[Cleanup]:
    """Change the Nodes as `cleanup_of` says, and return the changes. A failure does not stop the others.

    Raises:
        ApiError: the Nodes cannot be listed.
    """
    from fivespot.adapters.kube.client.conflicts import despite_conflicts  # noqa: PLC0415 - not for --help
    from fivespot.adapters.kube.client.errors import ApiError, NotFound  # noqa: PLC0415
    from fivespot.adapters.kube.client.resources import NODES  # noqa: PLC0415

    async def clean(node: "Object") -> Cleanup | None:
        cleanup = cleanup_of(node, namespace, machines, deleted)
        if not dry_run and cleanup is not None and cleanup.patch is not None:
            await gateway.merge_patch(NODES, None, cleanup.node, cleanup.patch)
        return cleanup

    results = []
    for node in (await gateway.list(NODES)).each():
        try:
            results.append(await despite_conflicts(gateway, NODES, node, clean))
        except NotFound:
            continue
        except ApiError as error:
            results.append(Cleanup(node=node["metadata"]["name"], spared=str(error)))
    return [each for each in results if each is not None]
