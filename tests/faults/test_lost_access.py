"""The kubeconfig Secret, or the right to read it, is lost. Hosts still go back, and no loan begins."""

from collections.abc import Callable
from contextlib import aclosing

import pytest

from fivespot.cli.sandbox.apiserver.deleting import delete
from fivespot.cli.sandbox.apiserver.world import ApiTarget
from fivespot.cli.shared.health.rules.outages import node_outage
from fivespot.core import names
from fivespot.core.decision.reading import read_machine
from tests.faults.seeded.replicas import Deployment
from tests.support.faultyapi.faults import CutStream
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_way import PlainNodeWay
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import MACHINES, SECRET

pytestmark = pytest.mark.usefixtures("way")


async def _employ(here: Lab) -> None:
    """Lend a host of the child cluster, and run a pod on it."""
    here.add_machine(reclaim={})
    await here.until_phase("Active")
    here.add_pod("job")
    await here.rest(5)


def _delete_secret(here: Lab) -> None:
    here.management.world.store.remove("secrets", (NAMESPACE, SECRET))


def _remove_key(here: Lab) -> None:
    secret = here.get("secrets", SECRET)
    assert secret is not None
    here.management.world.store.put("secrets", (NAMESPACE, SECRET), {**secret, "data": {}})


def _delete_role(here: Lab) -> None:
    here.management.authorizer = lambda _, asked: asked.resource != "secrets"
    if any(stream.resource == "secrets" for stream in here.management.streams):
        here.management.faults.on_streams(CutStream(), resource="secrets")


def _delete_namespace(here: Lab) -> None:
    world = here.management.world
    kind = world.kinds.find("", "v1", "namespaces")
    assert kind is not None
    # The deletion of the namespace deletes the CAPI Machine, too.
    here.vanishing.add(DESK)
    delete(world, ApiTarget(kind=kind, version="v1", name=NAMESPACE), {})


LOSSES: dict[str, Callable[[Lab], None]] = {
    "KubeconfigMissing": _delete_secret,
    "PermissionDenied": _delete_role,
    "KubeconfigMissing, the key": _remove_key,
    "KubeconfigRejected": lambda here: here.give_kubeconfig(""),
}


@pytest.mark.quick(0)
@pytest.mark.parametrize("loss", LOSSES)
@story_of_a_lab
async def test_loan_ends_after_a_loss_and_none_begins(here: Lab, *, loss: str) -> None:
    await here.start_controller()
    await _employ(here)
    LOSSES[loss](here)
    await here.rest(90)
    report = here.condition("ChildClusterReachable")
    assert report["reason"] == loss.partition(",")[0]
    assert "until it restarts" in report["message"]
    assert here.status()["connectionKept"]
    assert not node_outage(read_machine(here.management.world.store.get(MACHINES, (NAMESPACE, DESK))))
    assert (here.phase(), here.there("pods")) == ("Active", ["job"])
    here.schedule(active=False)
    await here.rest(60)
    assert (here.evicted(), here.way.lent()) == (["job"], [])
    here.schedule(active=True)
    await here.rest(60)
    assert not here.way.lent()
    here.management.authorizer = None
    here.give_kubeconfig()
    await here.rest(60)
    assert (here.phase(), here.condition("ChildClusterReachable")["status"]) == ("Active", "True")


@pytest.mark.quick(1)
@story_of_a_lab
async def test_kept_connection_lends_no_other_host(here: Lab) -> None:
    await here.start_controller()
    await _employ(here)
    _delete_secret(here)
    await here.rest(5)
    here.add_machine("other", reclaim={})
    await here.rest(60)
    assert here.way.lent() == [DESK]


@pytest.mark.quick(0)
@story_of_a_lab
async def test_standby_answers_a_reclaim_after_the_loss(here: Lab) -> None:
    async with aclosing(Deployment(here, 2)) as deployment:
        await _employ(here)
        _delete_secret(here)
        await here.rest(60)
        (first,) = deployment.leaders
        first.kill()
        await here.rest(25)
        at = here.child.world.now()
        here.change_node(annotations={names.RECLAIM_REQUESTED: "true", names.RECLAIM_REQUESTED_AT: at})
        await here.rest(5)
        assert not here.there("pods")
        await here.rest(60)
        assert (here.status()["reclaim"]["state"], here.way.lent()) == ("Held", [])


@pytest.mark.quick(0)
@pytest.mark.parametrize("lent", [True, False], ids=["lent", "not lent"])
@pytest.mark.parametrize("first", [None, _delete_secret, _delete_role])
@story_of_a_lab
async def test_deleted_namespace_returns_its_host_and_goes(
    here: Lab, *, lent: bool, first: Callable[[Lab], None] | None
) -> None:
    await here.start_controller()
    await _employ(here)
    if not lent:
        here.schedule(active=False)
        await here.until_phase("Inactive")
    if first is not None:
        first(here)
        await here.rest(60)
    _delete_namespace(here)
    _delete_role(here)
    await here.rest(90)
    assert not here.there(MACHINES)
    assert not here.there("pods")
    assert not here.way.lent()
    assert names.CLAIMED_BY_ANNOTATION not in (here.node().get("metadata", {}).get("annotations") or {})
    assert here.management.world.namespace(NAMESPACE) is None
    assert not here.child.streams


@pytest.mark.quick(0)
@pytest.mark.one_way("a closed plain Node needs the connection until its machine is deleted")
@story_of_a_lab
async def test_connection_ends_with_the_last_machine(here: Lab) -> None:
    await here.start_controller()
    await _employ(here)
    _delete_secret(here)
    await here.rest(60)
    assert here.child.streams
    here.schedule(active=False)
    await here.rest(120)
    assert not here.child.streams
    assert here.condition("ChildClusterReachable")["message"].endswith("it does not exist")


@pytest.mark.quick(0)
@pytest.mark.one_way("Cluster API resets a host without the kubeconfig", way=PlainNodeWay)
@story_of_a_lab
async def test_restart_in_a_deleted_namespace_names_the_remedy(here: Lab) -> None:
    await here.start_controller()
    await _employ(here)
    await here.kill_controller()
    _delete_namespace(here)
    _delete_role(here)
    await here.start_controller()
    await here.rest(30)
    assert here.way.lent()
    assert f"kubectl drain {DESK}" in here.status()["message"]
