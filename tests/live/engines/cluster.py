"""A permanent Node and two desks with real kubelets, and the engines' images. Each desk lends one core."""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import attrs

from tests.live.lender import Lender
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.engines import images, network
from tests.support.engines.programs import EnginePrograms
from tests.support.node.binaries import NodePrograms
from tests.support.node.node import Node
from tests.support.node.scheduler import Scheduler

SERVER = "server"
DESKS = ("desk-1", "desk-2")
_CONTROLLERS = (
    *DEFAULT_CONTROLLERS,
    *(
        f"{it}-controller"
        for it in ("job", "deployment", "replicaset", "endpointslice", "persistentvolume-binder")
    ),
)


@attrs.frozen
class Cluster(Lender):
    """Each container can write to `shared`."""

    nodes: dict[str, Node]
    shared: Path

    def reach(self, phase: str) -> None:
        wait_until(lambda: {*map(self.phase, DESKS)} == {phase}, seconds=120, what=phase, every=0.5)

    def morning(self) -> None:
        self.end_window_in(-1)
        self.reach("Inactive")

    def evening(self) -> None:
        self.end_window_in(6)
        self.reach("Active")

    def reclaim(self) -> None:
        for desk in DESKS:
            self.command("reclaim", "request", desk, "--reason", "a game")
        self.reach("Disabled")

    def release(self) -> None:
        for desk in DESKS:
            self.command("reclaim", "release", desk)
        self.reach("Active")


@contextmanager
def running(
    control_plane: Path, node: NodePrograms, engines: EnginePrograms, folder: Path
) -> Iterator[Cluster]:
    (shared := folder / "shared").mkdir()
    mounts = dict.fromkeys(images.mounts(engines), "ro") | {shared: "rw"}
    archives = [images.pack(engine, engines, folder) for engine in engines.environments]
    one_core = {"systemReserved": {"cpu": str(os.cpu_count() - 1)}}
    kubelet = {"clusterDNS": [network.ADDRESS], "clusterDomain": "cluster.local", **one_core}
    with (
        network.closed_network(),
        ControlPlane(
            control_plane, controllers=_CONTROLLERS, extra_apiserver_args=[network.SERVICE_RANGE]
        ) as plane,
        network.cluster_services(plane, engines.coredns),
        Scheduler(plane, node),
        ExitStack() as stack,
    ):
        cluster = Cluster(plane, {}, shared)
        for number, name in enumerate((SERVER, *DESKS)):
            cluster.nodes[name] = stack.enter_context(
                Node(
                    plane,
                    node,
                    name=name,
                    provider_id="",
                    configuration=kubelet,
                    mounts=mounts,
                    routed_subnet=number,
                )
            )
            for archive in archives:
                cluster.nodes[name].load_image(archive)
        with cluster.lending(*DESKS, folder=folder):
            cluster.reach("Active")
            yield cluster
