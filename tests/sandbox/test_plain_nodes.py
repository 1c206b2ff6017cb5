"""The sandbox lends plain Nodes, as the simulation does."""

from datetime import timedelta

import aiohttp
import pytest

from fivespot.adapters.kube.client.resources import NODES, PODS
from fivespot.cli.sandbox.actions import Actions
from fivespot.cli.sandbox.controllers import Manifests, sandbox
from fivespot.cli.sandbox.local_cluster.agents import OWNER_PRESENT
from fivespot.cli.sandbox.local_cluster.virtual_time import IdleSelector, VirtualClock, run
from fivespot.cli.sandbox.phases import MACHINES, Phases
from fivespot.core import Delays, Fleet, Phase, explain, simulate
from fivespot.core.api.allowed import DEFAULT_GROUPS
from fivespot.core.decision.node.agent_readiness import AGENT_PROBLEMS
from fivespot.core.decision.plain_node.steps import is_closed
from fivespot.core.decision.reading import read_node
from fivespot.core.library.simulation.deviations import deviations
from fivespot.core.names import AGENT_HEARTBEAT, NODE_AGENT
from tests.cli.running import one_line, process, written
from tests.sandbox.script_events import play
from tests.support.desks import MONDAY, nights, plain_desk

SCHEDULE = nights("00:05", "00:35", "UTC")
END = MONDAY + timedelta(minutes=40)
TOLERANCE = timedelta(seconds=10)
"""A reclaim waits for the containers of a pod. A simulated Node has none."""
EVENTS = {
    2: {"reclaim": "desk-1"},
    10: {"reclaim": "desk-1"},
    15: {"release": "desk-1"},
    20: {"edit": "desk-1", "spec": {"killSwitch": True}},
    25: {"edit": "desk-1", "spec": {"killSwitch": False}},
}
SCRIPT = [{"at": MONDAY + timedelta(minutes=minute), **event} for minute, event in EVENTS.items()]


@pytest.mark.quick(0)
def test_evening_is_the_same_in_sandbox_and_simulation():
    documents = [SCHEDULE, plain_desk("desk-1", killIfCommands=["java"]), plain_desk("twin", "pc-1")]
    fleet, clock = Fleet.from_documents(documents), VirtualClock(MONDAY)
    phases, changes, possible, pods = Phases(clock.now, lambda _: None), [], [], []

    async def evening():
        manifests = Manifests(fleet=fleet, documents=documents, allowed=DEFAULT_GROUPS)
        async with sandbox(clock, manifests, None, Delays()) as here:
            store = here.cluster.server.world.store
            phases.follow(store)
            store.listen(lambda change: changes.append((clock.now(), change)))
            pod = {"metadata": {"name": "job"}, "spec": {"containers": [{"name": "job", "image": "job"}]}}
            await here.gateway.create(PODS, "default", pod)
            for event in SCRIPT:
                await clock.sleep_until(event["at"])
                pods.append([it["status"]["phase"] for _, it in store.items("pods")])
                possible.append(await play(event, here.gateway, Actions(here.gateway, clock)))
            await clock.sleep_until(END)
            assert not here.failed.done()

    run(evening, IdleSelector(clock, None))
    simulated = simulate(fleet, start=MONDAY, end=END, script=SCRIPT)
    assert deviations(simulated, phases.phases_by_machine, settled=MONDAY, tolerance=TOLERANCE) == ()
    assert possible == [not it.ignored for it in simulated.script] == [False, True, True, True, True]
    assert pods[:3] == [["Pending"], ["Running"], []]

    nodes = [(read_node(it.old), read_node(it.new)) for _, it in changes if it.resource == "nodes"]
    beats = [new for old, new in nodes if beat_of(new) > beat_of(old)]
    assert [is_closed(node) for node in beats] == [False] * 3

    # A simulation and an explanation can begin with each status that the controller has stored.
    for at, change in changes:
        if change.resource == MACHINES:
            exported = Fleet.from_documents([SCHEDULE, change.new])
            (story,) = simulate(exported, start=at, end=END).machines
            status, phase = change.new.get("status") or {}, story.changes[-1].after.value
            assert phase != "Error" or status["phase"] == "Error"
            assert phase in {"Error", "Inactive", "Disabled", "Terminated"}
            assert explain(exported, story.name, at).node == "pc-1"


def beat_of(node):
    return node.annotations.get(AGENT_HEARTBEAT, "")


@pytest.mark.slow
def test_machines_with_different_nodes_share_a_line(tmp_path):
    path = written(tmp_path, SCHEDULE, plain_desk("desk-1"), plain_desk("desk-2"))
    done = process("sandbox", str(path), "--start", "2026-03-02T00:00:00Z", "--for", "10m")
    assert done.status == 0, done
    assert one_line(done.out, "Created").endswith("lack: Node pc-1, pc-2")
    assert one_line(done.out, "Active").endswith("default/desk-1, default/desk-2: Node is Ready")


@pytest.mark.quick(0)
def test_owners_evening_is_the_same_in_sandbox_and_simulation():
    rejoins = {"desk-1": {"awayFor": "3m", "keepAwake": True}, "desk-2": {"rejoinAfter": "2m"}}
    documents = [SCHEDULE, *(plain_desk(it, killIfCommands=["java"], reclaim=rejoins[it]) for it in rejoins)]
    fleet, clock = Fleet.from_documents(documents), VirtualClock(MONDAY)
    phases, seen = Phases(clock.now, lambda _: None), set()
    visits = [[MONDAY + timedelta(minutes=it) for it in visit] for visit in ((2, 8), (15.5, 20))]

    async def evening():
        manifests = Manifests(fleet=fleet, documents=documents, allowed=DEFAULT_GROUPS)
        async with sandbox(clock, manifests, None, Delays()) as here:
            store = here.cluster.server.world.store
            phases.follow(store)
            store.listen(lambda change: seen.add((change.new or {}).get("reason")))
            for visit in visits:
                for at, value in zip(visit, ("true", None), strict=True):
                    await clock.sleep_until(at)
                    await Actions(here.gateway, clock).start_program(("default", "desk-1"))
                    patch = {"metadata": {"annotations": {OWNER_PRESENT: value}}}
                    await here.gateway.merge_patch(NODES, None, "pc-2", patch)
            await clock.sleep_until(END)
            assert not here.failed.done()

    run(evening, IdleSelector(clock, None))
    script = [{"at": at, "until": until, "present": list(rejoins)} for at, until in visits]
    simulated = simulate(fleet, start=MONDAY, end=END, script=script)
    assert deviations(simulated, phases.phases_by_machine, settled=MONDAY, tolerance=TOLERANCE) == ()
    assert [at.minute for at, it in phases.phases_by_machine["default/desk-1"] if it is Phase.ACTIVE] == [
        11,
        23,
    ]
    assert not seen & AGENT_PROBLEMS


@pytest.mark.quick(0)
def test_node_with_a_real_agent_gets_no_answer_of_the_stand_in():
    spec = {"reclaim": {"onUnlock": True, "awayFor": "1m"}}
    documents = [SCHEDULE, plain_desk("desk-1", **spec), plain_desk("desk-2", **spec)]
    clock = VirtualClock(MONDAY)
    phases = Phases(clock.now, lambda _: None)

    async def evening():
        manifests = Manifests(
            fleet=Fleet.from_documents(documents), documents=documents, allowed=DEFAULT_GROUPS
        )
        async with sandbox(clock, manifests, None, Delays()) as here, aiohttp.ClientSession() as session:
            phases.follow(here.cluster.server.world.store)
            headers = {"Authorization": f"Bearer {here.cluster.token}", "User-Agent": NODE_AGENT}
            url = f"{here.cluster.server.url}/api/v1/nodes/pc-1"
            async with session.get(url, headers=headers, ssl=False) as response:
                assert response.headers["Date"].startswith("Mon, 02 Mar 2026 00:00:")
            await clock.sleep_until(MONDAY + timedelta(minutes=10))

    run(evening, IdleSelector(clock, None))
    last = {name: seen[-1][1] for name, seen in phases.phases_by_machine.items()}
    assert last == {"default/desk-1": Phase.INACTIVE, "default/desk-2": Phase.ACTIVE}
