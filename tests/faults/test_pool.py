"""The controller publishes the pool. The seeded runs check its sums under faults."""

from datetime import timedelta

import pytest

from fivespot.adapters.kube.client.errors import LeadershipLost
from fivespot.core import names
from tests.support import pools
from tests.support.faultyapi.faults import Answer, Silence
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.scenario import NAMESPACE, NOON

pytestmark = [pytest.mark.usefixtures("way"), pytest.mark.quick(1)]
BOTH = "2 hosts, 13 cores, 26 GiB, 1 GPU"


async def lend_two(here: Lab, **second) -> None:
    here.add_agent_namespace()
    here.schedule(active=True, until=NOON + timedelta(hours=1))
    await here.start_controller()
    here.add_machine("desk-1", killIfCommands=["solitaire"], reclaim={"requireAgent": False})
    here.add_machine("desk-22", **second)
    await here.until(lambda: here.phase("desk-1") == here.phase("desk-22") == "Active")
    await here.rest(10)


def summary(here: Lab) -> list[str]:
    return pools.data(here.child).get("summary", "").splitlines()


def requests(here: Lab) -> int:
    return sum(entry.asked.verb != "watch" and not entry.probe for entry in here.child.audit)


@story_of_a_lab
async def test_pool_follows_a_night_and_a_restart(here: Lab) -> None:
    await lend_two(here)
    assert summary(here)[:-1] == [f"Now: {BOTH}.", "  Until Mon 02 Mar 2026 13:00 UTC: all of that."]
    here.schedule(active=False, until=NOON + timedelta(hours=7))
    await here.until(lambda: here.way.is_back("desk-1") and here.way.is_back("desk-22"))
    await here.rest()
    written = len(pools.writes(here.child))
    await here.kill_controller()
    await here.start_controller()
    await here.rest()
    assert summary(here)[:-1] == ["Now: no host is lent.", f"From Mon 02 Mar 2026 19:00 UTC: up to {BOTH}."]
    assert len(pools.writes(here.child)) == written
    assert not pools.data(here.management)


@story_of_a_lab
async def test_missed_announcement_becomes_unknown(here: Lab) -> None:
    await lend_two(here)
    here.schedule(active=True, until=here.clock.now() + timedelta(seconds=100))
    await here.rest(90)
    assert "staleAt" in pools.published(here.child)
    await here.rest(15)
    assert summary(here)[1] == "  Until an unknown time: all of that."


@story_of_a_lab
async def test_two_secrets_of_one_cluster_share_a_pool(here: Lab) -> None:
    here.give_kubeconfig(name="other")
    await lend_two(here, kubeconfigSecretRef={"name": "other"})
    assert summary(here)[:-1] == [f"Now: {BOTH}.", "  Until Mon 02 Mar 2026 13:00 UTC: all of that."]
    written = len(pools.writes(here.child))
    await here.kill_controller()
    await here.start_controller()
    await here.rest(120)
    assert len(pools.writes(here.child)) == written

    here.delete_machine("desk-1")
    await here.rest(120)
    assert summary(here)[0] == "Now: 1 host, 7 cores, 14 GiB, 1 GPU."
    assert "delete" not in [entry.asked.verb for entry in pools.writes(here.child)]
    here.delete_machine("desk-22")
    await here.rest(120)
    assert not summary(here)


@pytest.mark.parametrize("data", [None, {"pool.json": "["}, {"summary": "Now: 9 hosts."}])
@story_of_a_lab
async def test_deleted_or_edited_pool_is_restored(here: Lab, data) -> None:
    await lend_two(here)
    store = here.child.world.store
    if data is None:
        store.remove("configmaps", pools.KEY)
    else:
        found = store.get("configmaps", pools.KEY)
        store.put("configmaps", pools.KEY, found | {"data": found["data"] | data})
    await here.rest(10)
    assert (summary(here)[0], pools.published(here.child)["lent"]["hosts"]) == (f"Now: {BOTH}.", 2)


@story_of_a_lab
async def test_second_writer_slows_the_writes_down(here: Lab) -> None:
    await lend_two(here)
    store = here.child.world.store
    for _ in range(300):
        store.put("configmaps", pools.KEY, store.get("configmaps", pools.KEY) | {"data": {}})
        await here.rest(1)
    assert 5 < len(pools.writes(here.child)) < 20


@pytest.mark.parametrize("verb", ["list", "create", "patch"])
@story_of_a_lab
async def test_refused_pool_changes_no_loan(here: Lab, verb) -> None:
    here.child.authorizer = lambda _, asked: (asked.verb, asked.resource) != (verb, "configmaps")
    here.add_agent_namespace()
    await here.start_controller()
    here.add_machine()
    await here.until_phase("Active")
    await here.rest()
    assert here.condition("AsWanted")["status"] == "True"
    here.edit(killSwitch=True)
    await here.until(here.way.is_back)
    await here.rest(600)
    before = requests(here)
    await here.rest(600)
    assert requests(here) - before <= 4
    here.child.authorizer = lambda *_: True
    await here.rest(310)
    assert summary(here)[:-1] == ["Now: no host is lent."]


@pytest.mark.parametrize("is_lease_lost", [False, True])
@story_of_a_lab
async def test_refused_pool_warns_unless_the_lease_is_lost(here: Lab, is_lease_lost, caplog) -> None:
    leads = True

    def fence() -> float:
        if not leads:
            raise LeadershipLost
        return float("inf")

    here.gateway.fence = fence
    await lend_two(here)
    leads = not is_lease_lost
    here.child.faults.add(Answer(403), times=None, verb="create", resource="configmaps")
    here.child.world.store.remove("configmaps", pools.KEY)
    await here.rest(10)
    assert not summary(here)
    assert ("`5spot doctor` has the remedy" in caplog.text) is not is_lease_lost


@story_of_a_lab
async def test_pool_awaits_its_namespace_without_requests(here: Lab) -> None:
    here.add_machine()
    here.add_agent_namespace()
    here.child.world.store.remove("namespaces", ("", names.SYSTEM_NAMESPACE))
    await here.start_controller()
    await here.until_phase("Active")
    await here.rest()
    before = requests(here)
    await here.rest(700)
    assert (requests(here), summary(here)) == (before, [])
    here.add_agent_namespace()
    await here.rest(5)
    assert pools.published(here.child)["lent"]["hosts"] == 1


@story_of_a_lab
async def test_unreadable_nodes_make_the_pool_unknown(here: Lab) -> None:
    await lend_two(here)
    here.child.authorizer = lambda _, asked: asked.resource != "nodes"
    await here.rest(300)
    assert [*pools.published(here.child)] == ["updatedAt", "ends", "starts"]
    assert summary(here)[0].startswith("Unknown since")
    here.child.authorizer = lambda *_: True
    await here.rest()
    assert summary(here)[0] == f"Now: {BOTH}."


@story_of_a_lab
async def test_hanging_pool_delays_no_kill_switch(here: Lab) -> None:
    await lend_two(here)
    hanging = here.child.faults.add(Silence(), times=None, verb="patch", name=names.POOL_CONFIG_MAP)
    here.edit("desk-1", killSwitch=True)
    await hanging.hit()
    here.edit("desk-22", killSwitch=True)
    await here.rest(5)
    assert here.way.is_taken_back("desk-22")


@pytest.mark.parametrize("mishap", ["restart", "new kubeconfig", "server error"])
@story_of_a_lab
async def test_pool_goes_with_the_last_machine(here: Lab, mishap) -> None:
    await lend_two(here)
    here.schedule(active=False)
    await here.rest(120)
    if mishap == "restart":
        await here.kill_controller()
        await here.start_controller()
    elif mishap == "new kubeconfig":
        here.give_kubeconfig(here.child.kubeconfig() + "\n")
        await here.rest(0.5)
    else:
        here.child.faults.add(Answer(503), verb="delete", name=names.POOL_CONFIG_MAP)
    here.delete_machine("desk-1")
    here.delete_machine("desk-22")
    await here.rest()
    assert not summary(here)


@pytest.mark.one_way("a plain Node keeps its Secret's name, and its connection")
@story_of_a_lab
async def test_pool_survives_a_new_secret_but_not_a_lost_one(here: Lab) -> None:
    await lend_two(here)
    here.schedule(active=False)
    await here.rest(120)
    here.give_kubeconfig(name="other")
    for name in ("desk-1", "desk-22"):
        here.edit(name, kubeconfigSecretRef={"name": "other"})
    await here.rest()
    assert "delete" not in [entry.asked.verb for entry in pools.writes(here.child)]
    here.management.world.store.remove("secrets", (NAMESPACE, "other"))
    await here.rest()
    assert not summary(here)
