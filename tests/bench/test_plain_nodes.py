"""Plain Nodes: a hundred open, against a bare client; and a reclaim, against Cluster API.

The figures are medians of three turns. The Nodes should open in at most 1.5 times the bare client's time. The
containers of ten busy pods should end no later than with Cluster API.
"""

import asyncio
import json
import statistics
import time
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import CONFIG_MAPS, EVENTS, NODES, Object
from fivespot.core.names import CONSENT_LABEL, POOL_CONFIG_MAP
from tests.adapters.node.started import running, unique
from tests.bench import fleets, hosts, sheets
from tests.bench.plain_desks import add_fleet, count_closed, plain_machine
from tests.live import managed, product
from tests.live.desk import NAME, NAMESPACE, KubeletDesk, desk
from tests.live.product import ADMINS, CONTROLLER
from tests.support.clusterapi.pytest_plugin import MakeClusterApi
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_for_exits, wait_until
from tests.support.node.binaries import NodePrograms

COUNT, ROUNDS = 100, 3
POOL = 1000
PODS, TURNS = 10, 3

pytestmark = pytest.mark.timeout(1800)

_RESOURCES = {resource.plural: resource for resource in (NODES, CONFIG_MAPS, EVENTS, fleets.SM)}
_USERS = [CONTROLLER, hosts.AGENTS]
_WITH_BODIES = {
    "apiVersion": "audit.k8s.io/v1",
    "kind": "Policy",
    "omitStages": ["RequestReceived"],
    "rules": [{"level": "Request", "users": _USERS}, {"level": "Metadata"}],
}


@pytest.fixture
def plane(start_control_plane: StartControlPlane, tmp_path: Path) -> Iterator[ControlPlane]:
    """A control plane that logs the bodies of our requests. Its Nodes stay Ready without kubelets."""
    (policy := tmp_path / "audit.json").write_text(json.dumps(_WITH_BODIES))
    with start_control_plane(
        extra_apiserver_args=[f"--audit-policy-file={policy}"], controllers=["serviceaccount-controller"]
    ) as started:
        product.install(started)
        yield started


def test_a_hundred_nodes_open(plane: ControlPlane, tmp_path: Path) -> None:
    """The fleet is that of `init`, so each Node opens when its agent has answered.

    The bare client repeats the requests of the controller and the agents in the same round, for eight objects
    at once, in the controller's account. It needs no watch and decides nothing. Watches do not count; Events
    do. Both times come from the audit log: the controller's begins with the provider's change.
    """
    took: dict[str, list[tuple[float, float]]] = defaultdict(list)
    counted: dict[str, Counter[str]] = defaultdict(Counter)

    async def rounds(controller: fleets.Running, admin: Gateway, bare: Gateway) -> None:
        async def turn_to(phase: str) -> None:
            await fleets.say(admin, "default", sheets.STOCK_SCHEDULE, active=phase == "Active")
            # Each scrape of the metrics would take the controller's time.
            await asyncio.to_thread(controller.at_rest)
            await asyncio.to_thread(controller.wait, fleets.in_phase(phase, COUNT))
            wanted = 0 if phase == "Active" else COUNT
            wait_until(lambda: count_closed(plane) == wanted, seconds=60, what=f"{wanted} Nodes are closed")

        await add_fleet(admin, [sheets.row(f"desk-{n}") for n in range(COUNT)])
        await turn_to("Inactive")
        for _ in range(ROUNDS):
            # The agents end before the bare client's turn, which would otherwise have their writes twice.
            with hosts.running_agents(plane):
                await asyncio.to_thread(controller.at_rest)
                begun = datetime.now(UTC)
                await turn_to("Active")
            sent = requests_since(plane, begun)
            opened = max(answered(request) for request in sent if request["objectRef"]["resource"] == "nodes")
            for what, requests in (
                ("every Node is open", [request for request in sent if answered(request) <= opened]),
                ("all is reported", sent),
            ):
                await turn_to("Inactive")
                with controller.stopped():
                    again = datetime.now(UTC)
                    await repeat(bare, requests)
                    assert count_closed(plane) == 0
                    repeated = requests_since(plane, again)
                assert Counter(map(kind_of, repeated)) == Counter(map(kind_of, requests))
                took[what].append((seconds(begun, requests), seconds(again, repeated)))
                counted[what].update(map(kind_of, requests))
            await turn_to("Inactive")

    async def scenario(controller: fleets.Running) -> None:
        async with (
            await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as admin,
            await Gateway.connect(kubeconfig=plane.kubeconfig(CONTROLLER, ADMINS)) as bare,
        ):
            await rounds(controller, admin, bare)

    with fleets.controller(plane, tmp_path, "--no-leader-elect") as controller:
        controller.wait(bool)
        asyncio.run(scenario(controller))
    print(f"\none flip for {COUNT} plain Nodes, medians of {ROUNDS} rounds:")
    for what, pairs in took.items():
        ours, alone = map(statistics.median, zip(*pairs, strict=True))
        ratio = statistics.median(first / second for first, second in pairs)
        print(
            f"  {what} after {1000 * ours:.0f} ms, by a bare client {1000 * alone:.0f} ms, "
            f"{ratio:.2f} times as long (target 1.5)"
        )
        print("   ", ", ".join(f"{count / ROUNDS:.0f} {kind}" for kind, count in counted[what].items()))


def test_pool_while_a_thousand_nodes_open(plane: ControlPlane, tmp_path: Path) -> None:
    """The fleet is that of `init`, so each Node opens when its agent has answered."""

    async def scenario(controller: fleets.Running) -> None:
        async with await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as admin:
            say = partial(fleets.say, admin, "default", sheets.STOCK_SCHEDULE, lasts=timedelta(days=1))
            await add_fleet(admin, [sheets.row(f"desk-{n}") for n in range(POOL)])
            await say(active=False)
            await asyncio.to_thread(controller.wait, fleets.in_phase("Inactive", POOL))
            before = fleets.pool_writes(plane)
            await say(active=True)
            await asyncio.to_thread(fleets.await_pool, plane, POOL)
            print(
                f"\n{POOL:,} Nodes open: {fleets.pool_writes(plane) - before} writes of the pool (target 20)"
            )

    with (
        hosts.running_agents(plane),
        fleets.controller(plane, tmp_path, "--no-leader-elect") as controller,
    ):
        asyncio.run(scenario(controller))


def requests_since(plane: ControlPlane, since: datetime) -> list[Object]:
    """Return the successful requests of controller and agents, except lists, watches and pool writes."""
    return [
        event
        for event in plane.audit_events()
        if event["user"].get("username") in _USERS
        and event["verb"] not in ("list", "watch")
        and event.get("objectRef", {}).get("resource") in _RESOURCES
        and event["objectRef"].get("name") != POOL_CONFIG_MAP
        and event["responseStatus"]["code"] < 300
        and datetime.fromisoformat(event["requestReceivedTimestamp"]) >= since
    ]


def answered(request: Object) -> datetime:
    return datetime.fromisoformat(request["stageTimestamp"])


def seconds(begun: datetime, requests: Sequence[Object]) -> float:
    return (max(map(answered, requests)) - begun).total_seconds()


def kind_of(request: Object) -> str:
    about = request["objectRef"]
    return f"{request['verb']} {about['resource']}/{about.get('subresource', '')}".removesuffix("/")


async def repeat(gateway: Gateway, requests: Sequence[Object]) -> None:
    """Send the requests again, those for one object in their order. Drop resourceVersions; rename Events."""
    by_object: dict[tuple[str, str], list[Object]] = defaultdict(list)
    for request in requests:
        by_object[request["objectRef"]["resource"], request["objectRef"]["name"]].append(request)

    async def send(of_object: list[Object]) -> None:
        for request in of_object:
            about, body = request["objectRef"], request.get("requestObject", {})
            resource, namespace, name = _RESOURCES[about["resource"]], about.get("namespace"), about["name"]
            if request["verb"] == "get":
                await gateway.get(resource, namespace, name)
            elif request["verb"] == "create":
                await gateway.create(resource, namespace, body | {"metadata": {"generateName": name}})
            else:
                body.get("metadata", {}).pop("resourceVersion", None)
                await gateway.merge_patch(resource, namespace, name, body, about.get("subresource"))

    await fleets.in_parallel(lambda each=each: send(each) for each in by_object.values())


def test_reclaim_against_cluster_api(
    start_control_plane: StartControlPlane,
    make_cluster_api: MakeClusterApi,
    node_programs: NodePrograms,
    image: Path,
    tmp_path: Path,
) -> None:
    """The two ways take turns, with the same servers, controller, agent and pods. Each has a new host."""
    took: dict[str, list[float]] = {"Cluster API": [], "plain Node": []}
    with desk(start_control_plane, make_cluster_api, node_programs, image, tmp_path, unique()) as at:
        world, child = at.world, at.world.child
        agent = {"killIfCommands": [at.program.name]}
        delete = ("delete", "sm", NAME, "-n", NAMESPACE, "--timeout=300s")
        for turn in range(TURNS):
            if turn:
                world.apply(managed.machine(NAMESPACE, NAME, **agent))
            took["Cluster API"].append(reclaim(at))
            world.plane.kubectl(*delete)
            wait_until(lambda: NAME not in at.hosts.nodes, seconds=60, what="the host is reset")

            forget_pods(child)
            asyncio.run(at.hosts.switch_on(NAME, ""))
            child.kubectl("label", "node", NAME, f"{CONSENT_LABEL}={NAMESPACE}")
            world.apply(plain_machine(NAMESPACE, NAME, kubeconfigSecretRef={"name": "for-5spot"}, **agent))
            took["plain Node"].append(reclaim(at))
            world.plane.kubectl(*delete)
            asyncio.run(at.hosts.switch_off(NAME))
            child.kubectl("delete", "node", NAME)
            forget_pods(child)
    print(f"\nseconds from the start of the program until none of {PODS} busy containers runs:")
    for way, values in took.items():
        print(f"  {way}: median {statistics.median(values):.3f} of", *(f"{value:.3f}" for value in values))
    with_cluster_api, plain = map(statistics.median, took.values())
    print(f"  the plain Node takes {plain / with_cluster_api:.2f} times as long (target 1)")


def forget_pods(child: ControlPlane) -> None:
    """Delete the agent's pod of the last host. Kubernetes would take a minute."""
    child.kubectl("delete", "pods", "-A", f"--field-selector=spec.nodeName={NAME}", "--force")


def reclaim(at: KubeletDesk) -> float:
    """Fill the desk with busy pods, and start the owner's program. Return the seconds until they end."""
    at.join(PODS)
    containers = at.burn()
    assert len(containers) == PODS
    begun = time.monotonic()
    with running([at.program, "600"]):
        wait_for_exits(container.pid for container in containers)
        took = time.monotonic() - begun
        at.world.wait_for_phases(NAMESPACE, {NAME: "Disabled"})
    return took
