"""Writes that were carried out, but whose answers were lost. Nothing may be done twice."""

import asyncio

import pytest

from fivespot.adapters.kube.runtime.election.election_state import Timing
from fivespot.adapters.kube.runtime.election.elector import Elector
from fivespot.core.names import LENT_LABEL_AND_TAINT, LENT_VALUE, RECLAIM_REQUESTED, RECLAIM_REQUESTED_AT
from tests.support.faultyapi import fake_api
from tests.support.faultyapi.faults import Answer, Cut, MuteStream, RequestEffect
from tests.support.site.lab import lab
from tests.support.site.scenario import DESK, NAMESPACE, HandClock, gateway_to, install, run, until_open
from tests.support.site.site import BOOTSTRAPS, CAPI, HOSTS, MACHINES, Site, site
from tests.support.site.virtual_time import VirtualClock, run_virtually

LOST = {
    "500": Answer(500, "InternalError", after=True),
    "503": Answer(503, "ServiceUnavailable", after=True),
    "504": Answer(504, "Timeout", after=True),
    "a proxy's 502": Answer(502, body=b"<html>Bad Gateway</html>", after=True),
    "a cut": Cut(after=True),
}
REFUSED = {
    "500": Answer(500, "InternalError"),
    "503": Answer(503, "ServiceUnavailable"),
    "429": Answer(429, "TooManyRequests"),
    "401": Answer(401, "Unauthorized"),
    "409": Answer(409, "Conflict"),
    "a cut": Cut(),
}


MANAGED: dict[str, dict[str, str]] = {
    "a finalizer": {"verb": "patch", "resource": MACHINES, "subresource": ""},
    "a status": {"verb": "patch", "resource": MACHINES, "subresource": "status"},
    "an Event": {"verb": "create", "resource": "events.events.k8s.io"},
}
OF_A_MACHINE: dict[str, dict[str, str]] = {
    "a bootstrap object": {"verb": "create", "resource": BOOTSTRAPS},
    "a host": {"verb": "create", "resource": HOSTS},
    "a Machine": {"verb": "create", "resource": CAPI},
    "a Machine's end": {"verb": "delete", "resource": CAPI},
}
NO_MACHINE = pytest.mark.one_way("a plain Node has no Machine")
IN_CHILD: dict[str, dict[str, str]] = {
    "a change of the Node": {"verb": "patch", "resource": "nodes"},
    "an eviction": {"verb": "create", "resource": "pods", "subresource": "eviction"},
}


async def a_day(clock: VirtualClock, effect: RequestEffect, *writes: str) -> None:
    """Bring a machine up and down again, and apply the fault to the first request of each of these writes."""
    async with site(clock=clock) as here:
        managed = MANAGED | (OF_A_MACHINE if here.way.resets else {})
        rules = [
            server.faults.add(effect, times=1, **table[write])
            for server, table in ((here.management, managed), (here.child, IN_CHILD))
            for write in writes
            if write in table
        ]
        here.add_machine()
        await here.until_phase("Active")
        for number in range(3):
            here.add_pod(f"pod-{number}")
        here.schedule(active=False)
        await here.until_phase("Inactive")
        await here.rest(20)
        assert [rule.hits for rule in rules] == [1] * len(rules)
        once_each(here)


def once_each(here: Site) -> None:
    """Check that everything has happened once, as on a day without faults."""
    assert (here.way.loans(), here.way.is_back(), here.there("pods")) == (1, True, [])
    assert here.created(BOOTSTRAPS) == here.created(HOSTS) == here.created(CAPI)
    # Ignore Pending: if the Machine is fast, it exists before the first status is written.
    assert [phase for phase in here.phases() if phase != "Pending"] == ["Active", "ShuttingDown", "Inactive"]
    evicted = [entry.asked.name for entry in here.child.writes if entry.asked.subresource and entry.done]
    assert sorted(evicted) == ["pod-0", "pod-1", "pod-2"]
    assert sum(
        entry.asked.verb == "delete" and entry.done for entry in here.management.writes
    ) == here.created(CAPI)
    machines = [
        change for change in here.changes if change.resource == MACHINES and change.old and change.new
    ]
    finalizers = [
        (change.old or {})["metadata"].get("finalizers") != (change.new or {})["metadata"].get("finalizers")
        for change in machines
    ]
    assert finalizers.count(True) == 1
    idle = [
        change
        for change, finalizer in zip(machines, finalizers, strict=True)
        if not finalizer and (change.old or {}).get("status") == (change.new or {}).get("status")
    ]
    assert not idle, "a status is not written twice"


@pytest.mark.quick(0)
@pytest.mark.usefixtures("way")
def test_day_without_faults_gives_the_expected_result() -> None:
    run_virtually(lambda clock: a_day(clock, Cut()))


@pytest.mark.usefixtures("way")
@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "write", [*MANAGED, *(pytest.param(write, marks=NO_MACHINE) for write in OF_A_MACHINE), *IN_CHILD]
)
def test_write_with_a_lost_response_is_not_repeated(write: str) -> None:
    run_virtually(lambda clock: a_day(clock, Cut(after=True), write))


@pytest.mark.one_way("nothing is created for a plain Node")
@pytest.mark.quick(1)
@pytest.mark.parametrize("label", [BOOTSTRAPS, HOSTS, CAPI])
def test_object_created_with_a_lost_response_is_ours(label: str) -> None:
    """The watch is silent, too. So the second create finds the object of the first."""

    async def scenario() -> None:
        async with site() as here:
            here.add_machine("first")
            await here.until_phase("Active", name="first")
            plural = label.partition(".")[0]
            await until_open(here.management, plural)
            told = asyncio.Event()
            here.management.faults.on_streams(MuteStream(told), resource=label)
            here.management.faults.add(Cut(after=True), verb="create", resource=label)
            # Keep Cluster API away: its Node and its owner references would reveal the Machine.
            here.others.adopts = False
            here.add_machine()

            await here.until(lambda: bool((here.machine().get("status") or {}).get("machineRef")))
            assert [e.code for e in here.management.audit if e.asked.verb == "create"].count(409) == 1
            told.set()
            here.others.adopts = True
            here.others.look_again()
            await here.until_phase("Active")
            assert here.created(label) == 2
            assert sorted(here.there(label)) == [DESK, "first"]

    run(scenario())


@pytest.mark.usefixtures("way")
@pytest.mark.quick(0)
@pytest.mark.parametrize("effect", LOST.values(), ids=LOST)
def test_day_with_lost_responses_gives_the_same_result(
    effect: RequestEffect,
) -> None:
    run_virtually(lambda clock: a_day(clock, effect, *MANAGED, *OF_A_MACHINE, *IN_CHILD))


@pytest.mark.usefixtures("way")
@pytest.mark.quick(0)
@pytest.mark.parametrize("effect", REFUSED.values(), ids=REFUSED)
def test_day_with_refused_writes_gives_the_same_result(effect: RequestEffect) -> None:
    run_virtually(lambda clock: a_day(clock, effect, *MANAGED, *OF_A_MACHINE, *IN_CHILD))


# The controller removes an old reclaim request by a JSON patch with `test` operations


@pytest.mark.one_way("the request is on the Node of an earlier Machine")
@pytest.mark.quick(1)
@pytest.mark.parametrize("effect", LOST.values(), ids=LOST)
def test_stale_request_with_a_lost_response_is_cleared_once(
    effect: RequestEffect,
) -> None:
    async def scenario() -> None:
        async with site() as here:
            asked = {RECLAIM_REQUESTED: "true", RECLAIM_REQUESTED_AT: "2026-03-02T11:00:00Z"}
            node = {"metadata": {"name": DESK, "annotations": asked}, "spec": {"providerID": f"x://{DESK}"}}
            conditions = [{"type": "Ready", "status": "True"}]
            node["metadata"].setdefault("labels", {})[LENT_LABEL_AND_TAINT] = LENT_VALUE
            old = here.child.create("v1", "nodes", {**node, "status": {"conditions": conditions}})
            rule = here.child.faults.add(effect, verb="patch", resource="nodes")
            here.others.joins = False
            here.add_machine(reclaim={})
            await here.until_phase("Pending")
            # Only status proves that the Node is an earlier Machine's.
            here.claim_in_status(
                lastNode={
                    "cluster": here.machine()["spec"]["clusterName"],
                    "name": DESK,
                    "uid": old["metadata"]["uid"],
                },
                lastJoin={"joinedAt": "2026-03-01T12:00:00Z"},
            )
            here.others.joins = True
            here.others.look_again()
            await here.until_phase("Active")
            await here.rest(60)
            found = here.child.world.store.get("nodes", ("", DESK))
            assert found is not None
            assert not found["metadata"].get("annotations")
            assert rule.hits == 1
            assert [entry.asked.verb for entry in here.child.writes if entry.done] == ["patch"]
            assert {*here.phases()} <= {"Pending", "Active"}

    run(scenario())


# The Lease is renewed by PUT


@pytest.mark.quick(0)
@pytest.mark.parametrize("effect", LOST.values(), ids=LOST)
def test_renewal_with_a_lost_response_keeps_leadership(effect: RequestEffect) -> None:
    async def scenario() -> None:
        clock = HandClock()
        async with fake_api(now=clock.now) as server, gateway_to(server) as gateway:
            install(server)
            elector = Elector(
                gateway.unfenced, clock, namespace=NAMESPACE, name="leader", identity="us", timing=Timing()
            )
            running = asyncio.ensure_future(elector.run())
            async with clock.passing(0.05):
                await elector.wait_to_lead()
                renewed = [server.faults.add(effect, verb="update", resource="leases") for _ in range(3)]
                for rule in renewed:
                    await rule.hit()
                written = sum(entry.asked.verb == "update" for entry in server.writes)
                while sum(entry.asked.verb == "update" for entry in server.writes) < written + 3:
                    await clock.sleep_until(clock.monotonic() + 0.5)
                    assert elector.leads()
            assert not running.done()
            running.cancel()
            await asyncio.gather(running, return_exceptions=True)
            lease = server.world.store.get("leases.coordination.k8s.io", (NAMESPACE, "leader"))
            assert lease is not None
            assert lease["spec"]["leaseTransitions"] == 0

    run(scenario())


# The answer to an eviction does not contain the pod


@pytest.mark.quick(0)
@pytest.mark.usefixtures("way")
def test_pods_are_evicted_once_without_a_watch() -> None:
    """The pods' watch is silent, so only the answers show which pods are evicted.

    Other changes requeue the machine.
    """

    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            await here.start_controller()
            here.add_machine()
            await here.until_phase("Active")
            for number in range(3):
                here.pod(f"web-{number}", grace=600)
                here.others.slow_pods.add(f"web-{number}")
            go_on = asyncio.Event()
            here.child.faults.add(MuteStream(go_on), verb="watch", resource="pods")
            here.schedule(active=False)
            await here.until(lambda: len(here.evicted()) == 3)
            for number in range(5):
                here.change_node(annotations={"looked-at": str(number)})
                await here.rest(5)
            go_on.set()
            await here.until_phase("Inactive")
            assert here.evicted() == ["web-0", "web-1", "web-2"]
            await here.end()

    run_virtually(story)
