"""`5spot uninstall --open-nodes`: remove all of 5-Spot from plain Nodes."""

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING

from fivespot.core.tools.node_cleanup import Cleanup, cleanup_of

if TYPE_CHECKING:
    from fivespot.adapters.kube.client.gateway import Gateway
    from fivespot.adapters.kube.client.resources import Object

_TRIES = 5
"""For one Node. Its kubelet may change it between our read and our patch."""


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
    from fivespot.adapters.kube.client.errors import ApiError, Conflict, NotFound  # noqa: PLC0415 - not for --help
    from fivespot.adapters.kube.client.resources import NODES  # noqa: PLC0415

    async def clean(node: "Object", tries: int) -> Cleanup | None:
        cleanup = cleanup_of(node, namespace, machines, deleted)
        if dry_run or cleanup is None or cleanup.patch is None:
            return cleanup
        try:
            await gateway.merge_patch(NODES, None, cleanup.node, cleanup.patch)
        except Conflict:
            if tries == 1:
                raise
            return await clean(await gateway.get(NODES, None, cleanup.node), tries - 1)
        return cleanup

    results = []
    for node in (await gateway.list(NODES)).each():
        try:
            results.append(await clean(node, _TRIES))
        except NotFound:
            continue
        except ApiError as error:
            results.append(Cleanup(node=node["metadata"]["name"], spared=str(error)))
    return [each for each in results if each is not None]
