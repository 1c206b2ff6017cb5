"""A floor of workstations: deploy/ with its accounts, Cluster API, k0smotron's CRDs, and its stand-in."""

import contextlib
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from fivespot.adapters.kube.client.errors import AlreadyExists
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import EVENTS, NODES, PODS, Object, Resource
from fivespot.cli.sandbox.local_cluster.clusterapi import MACHINES
from tests.bench.fleets import SM
from tests.live import managed, product
from tests.live.installed import ACCOUNTS
from tests.live.product import ADMINS, World
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.k0smotron.releases import Release
from tests.support.standins.cache import Cache
from tests.support.standins.inthread import InThread
from tests.support.standins.working import Job

NAMESPACE: Final = "floor"


class Floor(InThread):
    """An administrator's view of both clusters. It uses watches, so that many threads wait without requests.

    Attributes:
        history: all states that the objects of a kind and a name have had, oldest first.
    """

    def __init__(self, world: World) -> None:
        identities = (cluster.kubeconfig("test:person", ADMINS) for cluster in (world.plane, world.child))
        super().__init__(*identities, self._watches)
        self.world = world
        self.release = managed.k0smotron(world).release
        self.created = (MACHINES, self.release.configs, self.release.remote_machines)
        self.history: defaultdict[tuple[Resource, str], list[Object]] = defaultdict(list)
        self.cache = Cache(lambda kind, body: self.history[kind, body["metadata"]["name"]].append(body))

    def put(self, kind: Resource, name: str, spec: Object) -> Object:
        """Create an object in the management cluster, or replace its spec. Return the object."""
        with contextlib.suppress(AlreadyExists):
            return self.call(self.gateway.create(kind, NAMESPACE, {"metadata": {"name": name}, "spec": spec}))
        change = {"op": "replace", "path": "/spec", "value": spec}
        return self.call(self.gateway.json_patch(kind, NAMESPACE, name, [change]))

    def restart_controller(self, *, replace_after: str) -> None:
        """Restart the controller with another wait before it replaces a failing Machine."""
        others = [word for word in self.world.controller.command if not word.startswith("--replace-after=")]
        self.world.controller.command = [*others, f"--replace-after={replace_after}"]
        self.world.crash_controller()

    def _watches(self, gateway: Gateway, child: Gateway) -> Iterator[Job]:
        self.gateway, self.child = gateway, child
        yield self.cache.watch(gateway, SM, EVENTS, *self.created)
        yield self.cache.watch(child, NODES, PODS)


@contextlib.contextmanager
def running(
    start_control_plane: StartControlPlane, make_cluster_api: MakeClusterApi, release: Release, folder: Path
) -> Iterator[Floor]:
    """Run a management cluster and its child cluster during the block."""
    with (
        start_control_plane() as plane,
        start_control_plane() as child,
        make_cluster_api(plane, child) as api,
    ):
        api.install()
        api.start()
        managed.install(plane, child, release)
        with managed.world(plane, folder, child, release=release, users=ACCOUNTS) as world:
            managed.namespaces_with_clusters(world, NAMESPACE)
            # `5spot doctor` grants the kubeconfigs that machines name.
            world.apply(product.closed_now(NAMESPACE), managed.machine(NAMESPACE, "first", release))
            product.grant_kubeconfigs(plane)
            plane.kubectl("delete", "sm", "first", "-n", NAMESPACE, "--timeout=300s")
            with Floor(world) as floor:
                yield floor
