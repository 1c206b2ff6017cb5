"""When a room is taken back, no report goes before a deletion. A host that hangs delays no other one."""

import pytest

from fivespot.core.names import POOL_CONFIG_MAP, RECLAIM_REQUESTED
from tests.crashes.stories import runs
from tests.support.faultyapi.faults import Answer, Delay, Silence
from tests.support.site.lab import Lab, story_of_a_lab

pytestmark = pytest.mark.usefixtures("way")

ROOM = [f"desk-{number}" for number in range(20)]
PAIR = ["quick", "stuck"]


def _reclaim(here: Lab, host: str) -> None:
    here.annotate_node(host, **{RECLAIM_REQUESTED: "true"})


def _kill(here: Lab, host: str) -> None:
    here.edit(host, killSwitch=True)


each_cause = pytest.mark.parametrize("take_back", [_reclaim, _kill], ids=["reclaim", "kill switch"])


async def _lend(here: Lab, hosts: list[str], pods: int = 1) -> None:
    await here.start_controller()
    for host in hosts:
        here.add_machine(host, reclaim={})
    for host in hosts:
        await here.until_phase("Active", name=host)
        for number in range(pods):
            here.add_pod(f"{host}-{number}", host, owner=host)
    await here.rest(60)


async def _needless_requests(here: Lab, hosts: list[str], take_back, pods: int) -> list[str]:
    """Take the hosts back. Return what precedes the last deletion, although no deletion depends on it."""
    known = [(server, len(server.audit)) for server in (here.management, here.child)]
    for host in hosts:
        take_back(here, host)
    await here.rest(3)
    entries = [entry for server, count in known for entry in server.audit[count:]]
    deletions = [it.instant for it in entries if (it.asked.verb, it.asked.resource) == ("delete", "pods")]
    assert len(deletions) == len(hosts) * pods
    early = [it.asked for it in entries if it.instant < max(deletions)]
    names = [f"{it.verb} {it.resource}" for it in early if it.verb not in ("watch", "get")]
    needed = {"list pods": 1, "patch nodes": 1, "patch pods": pods, "delete pods": pods}
    needed["patch scheduledmachines"] = 1 if take_back is _reclaim else 0  # a successor needs this status
    return [name for name in set(names) if names.count(name) > len(hosts) * needed.get(name, 0)]


@pytest.mark.quick(0)
@each_cause
@story_of_a_lab
async def test_no_report_goes_before_a_deletion(here: Lab, take_back) -> None:
    await _lend(here, ROOM, pods=5)
    # The last host has not even listed its pods when the others have deleted theirs.
    here.child.faults.add(Delay(0.5), verb="list", resource="pods")
    here.child.faults.add(Delay(0.02), verb="delete", resource="pods", times=None)
    assert await _needless_requests(here, ROOM, take_back, pods=5) == []


@pytest.mark.quick(0)
@story_of_a_lab
async def test_no_report_goes_before_a_queued_machine(here: Lab) -> None:
    more_than_workers = [f"desk-{number}" for number in range(150)]
    await _lend(here, more_than_workers)
    here.child.faults.add(Delay(0.02), verb="delete", resource="pods", times=None)
    assert await _needless_requests(here, more_than_workers, _reclaim, pods=1) == []


@story_of_a_lab
async def test_pool_waits_for_a_deletion(here: Lab) -> None:
    here.add_agent_namespace()
    await _lend(here, PAIR)
    here.child.faults.add(Delay(0.5), verb="delete", name="stuck-0")
    _kill(here, "quick")
    await here.rest(1.8)  # the pool is counted 2 s after a change
    known = len(here.changes)
    _kill(here, "stuck")
    await here.until(lambda: any(change.key[1] == POOL_CONFIG_MAP for change in here.changes[known:]))
    assert not runs(here, "stuck-0")


@each_cause
@story_of_a_lab
async def test_reports_follow_the_last_deletion_at_once(here: Lab, take_back) -> None:
    await _lend(here, PAIR)
    here.child.faults.add(Delay(0.3), verb="delete", name="stuck-0")
    for host in PAIR:
        take_back(here, host)
    await here.rest(0.25)
    before = here.status("quick")
    await here.rest(0.1)
    assert here.status("quick") != before


@pytest.mark.quick(0)
@each_cause
@pytest.mark.parametrize("resource", ["pods", "scheduledmachines"])
@story_of_a_lab
async def test_hanging_hosts_do_not_prolong_a_loan(here: Lab, take_back, resource: str) -> None:
    stuck = [f"stuck-{number}" for number in range(8)]
    await _lend(here, ["quick", *stuck])
    for server in (here.management, here.child):
        server.faults.add(Silence(), resource=resource, when=lambda it: "stuck" in it.name, times=None)
    take_back(here, "quick")
    for host in stuck:
        take_back(here, host)
        await here.rest(0.45)
    # The kubelet's 3.5 s have just passed.
    assert "quick" in here.way.returns() or (here.way.resets and here.way.is_taken_back("quick"))


@story_of_a_lab
async def test_missed_pod_is_deleted_beside_a_hanging_host(here: Lab) -> None:
    await _lend(here, PAIR)
    here.child.faults.add(Silence(), verb="delete", name="stuck-0", times=None)
    here.child.faults.add(Silence(), verb="watch", resource="pods", times=None)
    for host in PAIR:
        _reclaim(here, host)
    await here.until(lambda: not runs(here, "quick-0"))
    here.add_pod("missed", "quick", owner="missed")
    await here.rest(1.1)
    assert not runs(here, "missed")


@story_of_a_lab
async def test_refused_cordon_does_not_wait_for_other_hosts(here: Lab) -> None:
    await _lend(here, PAIR)
    here.child.faults.add(Silence(), verb="delete", name="stuck-0", times=None)
    here.child.faults.add(Answer(409, "Conflict"), verb="patch", resource="nodes", name="quick")
    for host in PAIR:
        _reclaim(here, host)
    await here.rest(0.2)
    assert not here.takes_pods("quick")


@story_of_a_lab
async def test_status_that_hangs_delays_no_event_about_other_pods(here: Lab) -> None:
    await _lend(here, [*ROOM, "stuck"])
    here.management.faults.add(Silence(), resource="scheduledmachines", name="stuck", times=None)
    _reclaim(here, "stuck")
    await here.rest(10)
    before = len(here.child.world.store.items("events.events.k8s.io"))
    for host in ROOM:
        _reclaim(here, host)
    await here.rest(1)
    assert len(here.child.world.store.items("events.events.k8s.io")) == before + len(ROOM)


@story_of_a_lab
async def test_expected_deletions_do_not_delay_the_end_of_the_controller(here: Lab) -> None:
    await _lend(here, PAIR)
    here.child.faults.add(Delay(0.9), verb="delete", name="stuck-0")
    for host in PAIR:
        _reclaim(here, host)
    await here.rest(0.3)
    ending_since = here.clock.monotonic()
    await here.kill_controller()
    assert here.clock.monotonic() - ending_since < 0.1
    await here.start_controller()
