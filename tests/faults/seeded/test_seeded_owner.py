"""Evenings at a desk with `awayFor`, in which a seed chooses what its owner, its agent and its users do.

Half of the evenings have random faults. Each ends in the same way: the owner works, leaves, and the desk is
lent. `owner_laws.py` has the laws. FIVESPOT_SEEDS=100-299 runs these seeds instead of the usual ones.
"""

import asyncio
import math
from contextlib import aclosing, closing, suppress
from dataclasses import replace
from random import Random

import pytest

from fivespot.adapters.kube.client.backoff import JITTER
from fivespot.core import names
from tests.faults.seeded import host_mishaps
from tests.faults.seeded.evening import AWAY_FOR_CHOICES, DESK, SERVER, Evening
from tests.faults.seeded.host_mishaps import owner_cancels, owner_keeps
from tests.faults.seeded.night import DRAIN, Night
from tests.faults.seeded.office import random_fault
from tests.faults.seeded.owner_laws import BY_HAND
from tests.faults.seeded.phase_laws import is_steady, needs_release
from tests.faults.seeded.replicas import SingleReplica
from tests.faults.seeded.seed_choice import chosen_seeds
from tests.support.agent_host import commands
from tests.support.site.lab import lab
from tests.support.site.plain_node import PROGRAM
from tests.support.site.scenario import NAMESPACE
from tests.support.site.site import MACHINES
from tests.support.site.virtual_time import VirtualClock, run_virtually
from tests.support.sizes import seeds

_RESTS = 250.0
"""Seconds, more than two heartbeats."""


def owner_comes(it: Evening) -> None:
    it.desk.owner_comes()


def owner_leaves(it: Evening) -> None:
    it.desk.owner_leaves()


def agent_stops(it: Evening) -> None:
    it.desk.stop_agent()


def agent_starts(it: Evening) -> None:
    it.desk.start_agent()


def old_agent_starts(it: Evening) -> None:
    it.desk.start_old_agent()


def away_for_is_edited(it: Evening) -> None:
    it.edit_reclaim(awayFor=it.chance.choice((*AWAY_FOR_CHOICES, None)))


def keep_awake_is_edited(it: Evening) -> None:
    awake = not it.reclaim["keepAwake"]
    it.edit_reclaim(keepAwake=awake, wakeUp=awake)


def operator_requests(it: Evening) -> None:
    if it.desk.node.is_lent and not it.desk.node.is_requested:
        it.desk.node.change(annotations={names.RECLAIM_REQUESTED: "true", names.RECLAIM_REASON: BY_HAND})


def operator_releases(it: Evening) -> None:
    if it.here.status(DESK).get("reclaim", {}).get("state") == "Held":
        it.laws.held_by_hand = False
        it.night.release(DESK)


async def window_ends(it: Evening) -> None:
    it.night.answer(DESK, active=False)
    await it.night.pause(0, 100)
    it.night.answer(DESK, active=True, lasts=it.chance.choice((0, 86400)))


async def drain_is_cancelled(it: Evening) -> None:
    """A budget protects a pod. The desk is due back, and is wanted again before the drain has ended."""
    owner_leaves(it)
    with suppress(TimeoutError):
        async with asyncio.timeout(150):
            await it.here.until(lambda: it.desk.node.is_open)
    it.desk.node.add_pod(app="protected")
    it.night.override(DESK, "off")
    await it.night.pause(1, 15)
    it.drop_annotations(names.OVERRIDE)
    await it.night.pause(20, DRAIN)


async def pod_meets_the_owner(it: Evening) -> None:
    """A protected pod names the Node, which is mostly closed. Then the owner comes."""
    if it.chance.random() < 0.7:
        it.night.override(DESK, "off")
        await it.night.pause(DRAIN, DRAIN + 20)
    it.desk.node.add_pod(app="protected")
    await it.night.pause(0, 15)
    owner_comes(it)
    await it.night.pause(20, DRAIN)
    it.drop_annotations(names.OVERRIDE)


def override_is_set(it: Evening) -> None:
    until = it.here.management.world.time_text_after(it.chance.randint(5, 200))
    it.night.override(DESK, f"on until {until}")


async def override_is_off(it: Evening) -> None:
    it.night.override(DESK, "off")
    await it.night.pause(0, 100)
    it.drop_annotations(names.OVERRIDE)


async def kill_switch_is_on(it: Evening) -> None:
    it.night.edit(DESK, killSwitch=True)
    await it.night.pause(0, 60)
    it.night.edit(DESK, killSwitch=False)


def pause_begins(it: Evening) -> None:
    it.night.annotate(DESK, {names.CAPI_PAUSED_ANNOTATION: ""})


def pause_ends(it: Evening) -> None:
    it.drop_annotations(names.CAPI_PAUSED_ANNOTATION)


async def controller_is_down(it: Evening) -> None:
    await it.night.outage(it.chance.uniform(0, it.chance.choice((2, 60, 400))))


def status_is_lost(it: Evening) -> None:
    found = {part: value for part, value in it.here.machine(DESK).items() if part != "status"}
    it.here.management.world.store.put(MACHINES, (NAMESPACE, DESK), found)


async def machine_is_created_again(it: Evening) -> None:
    pause_ends(it)
    it.here.delete_machine(DESK)
    await it.night.until("the machine is deleted", lambda: DESK not in it.night.machines())
    it.night.add(DESK, killIfCommands=[PROGRAM], reclaim=it.reclaim)


async def etcd_is_restored(it: Evening) -> None:
    """The cluster of the Node goes back some seconds, and nothing is written again."""
    server = it.desk.node.server
    await it.night.until_calm()
    snapshot, vouched, held = server.snapshot(), it.desk.vouched, it.laws.held_by_hand
    await asyncio.sleep(it.chance.uniform(1, 20))

    def restore() -> None:
        server.restore(snapshot)
        it.desk.vouched, it.laws.held_by_hand = vouched, held and it.laws.held_by_hand
        it.laws.forget_visit()
        it.laws.phases.forget_requests()
        it.night.installer.restart()
        it.night.installer.confirm_again(DESK)

    # The laws give the controller time after this outage, as after a random one.
    fault = replace(random_fault(it.chance), kind="etcd is restored")
    it.night.weather.ends[fault] = math.inf
    await it.night.weather.outage(server, 2, restore)
    it.night.weather.ends[fault] = it.laws.now()


_VISITS = (owner_comes, owner_leaves, owner_leaves)
_THEMES = (
    (agent_stops, agent_starts, agent_starts, old_agent_starts),
    (away_for_is_edited, keep_awake_is_edited),
    (owner_keeps, owner_keeps, owner_cancels),
    (operator_requests, operator_releases),
    (window_ends, override_is_set, override_is_off),
    (kill_switch_is_on, pause_begins, pause_ends),
    (controller_is_down, status_is_lost, machine_is_created_again),
    (etcd_is_restored,),
    (drain_is_cancelled, drain_is_cancelled, pod_meets_the_owner),
    *host_mishaps.THEMES,
)


async def _ends_well(it: Evening) -> None:
    """The owner works, and the machine rests. The owner leaves, and the desk is lent."""
    night, here, node = it.night, it.here, it.desk.node
    for event in (pause_ends, agent_starts, owner_comes):
        event(it)
    await owner_cancels(it)
    it.edit_reclaim(awayFor=it.reclaim.get("awayFor", AWAY_FOR_CHOICES[0]))
    await night.until_calm()
    await night.until("the owner gets the desk", lambda: node.is_at(wanted=False))
    await night.until("the provider is steady", lambda: is_steady(here.machine(DESK)))
    if it.chance.random() < 0.3:
        agent_stops(it)
        await asyncio.sleep(_RESTS)
    await asyncio.sleep(_RESTS / 2)
    if not it.desk.runs:
        agent_starts(it)
    if needs_release(here.machine(DESK)):
        operator_releases(it)
    await asyncio.sleep(_RESTS / 2)
    for request in await night.requests_within(_RESTS):
        it.laws.report(f"truth: a request at rest: {request}")
    owner_leaves(it)
    await night.until("the desk is lent", lambda: node.is_at(wanted=True) and here.phase(DESK) == "Active")


async def _morning_comes(it: Evening) -> None:
    """The owner keeps the desk for a while, or the window ends."""
    if it.chance.random() < 0.5:
        commands.keep(it.desk.host, 60)
        await asyncio.sleep(60)
        await it.night.until("the desk is lent after its keeping", lambda: it.desk.node.is_open)
    else:
        it.drop_annotations(names.OVERRIDE)
        it.night.answer(DESK, active=False)
        await asyncio.sleep(_RESTS / 2)


async def evening(clock: VirtualClock, seed: int) -> Evening:
    chance = Random(f"owner {seed}")
    JITTER.seed(seed)
    possible = (*_VISITS, *_THEMES[seed % len(_THEMES)], *chance.choice(_THEMES))
    async with lab(clock) as here, aclosing(SingleReplica(here)) as controller:
        it = Evening(Night(here, controller, chance))
        with closing(it.night.installer):
            async with asyncio.TaskGroup() as group:
                tasks = [group.create_task(each.run()) for each in (it.laws, it.desk)]
                with suppress(TimeoutError):
                    await it.happens(*chance.choices(possible, k=10))
                    await _ends_well(it)
                    if seed % 24 == 3:
                        await _stays_awake(it)
                    await _morning_comes(it)
                for task in tasks:
                    task.cancel()
            it.told.append(str(here.condition("AsWanted", DESK)) if DESK in it.night.machines() else "gone")
    return it


async def _stays_awake(it: Evening) -> None:
    """The labels of both ways are renewed. Removing the field removes the Machine's label."""
    it.edit_reclaim(keepAwake=True)
    if it.here.child.world.namespace(names.SYSTEM_NAMESPACE) is None:
        it.here.child.create("v1", "namespaces", {"metadata": {"name": names.SYSTEM_NAMESPACE}})
    it.night.add(SERVER, killIfCommands=[PROGRAM], reclaim={"keepAwake": True})
    await asyncio.sleep(4100)
    it.night.edit(SERVER, reclaim={})


@pytest.mark.ci(4)
@pytest.mark.parametrize("seed", chosen_seeds(seeds(1, len(_THEMES))))
def test_desk_is_lent_only_while_its_owner_is_away(seed: int) -> None:
    it = run_virtually(lambda clock: evening(clock, seed))
    story = (*it.night.weather.ends.items(), it.reclaim, *it.told)
    assert not [*it.laws.broken.items(), *it.night.given_up], "\n".join(map(str, story))
