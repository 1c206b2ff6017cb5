"""The kubeconfig Secret, or the right to read it, is lost. Hosts still go back, and no loan begins."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import aclosing

import pytest

from fivespot.adapters.apiserver.deleting import delete
from fivespot.adapters.apiserver.world import ApiTarget
from fivespot.core import names
from tests.faults.seeded.replicas import Deployment
from tests.support.faultyapi.faults import CutStream
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_node import PlainNode
from tests.support.site.scenario import DESK, NAMESPACE
from tests.support.site.site import CAPI, MACHINES, SECRET

both_ways = pytest.mark.parametrize("plain", [True, False], ids=["plain Node", "Cluster API"])


class Desk:
    """A machine whose Node is in the child cluster."""

    def __init__(self, here: Lab, *, plain: bool) -> None:
        self.here = here
        self.node = PlainNode(here, own=False) if plain else None
        if self.node is not None:
            self.node.employs = False
        (self.node or here).add_machine(reclaim={})

    @property
    def is_lent(self) -> bool:
        return self.node.is_lent if self.node is not None else bool(self.here.there(CAPI))

    async def employ(self) -> None:
        await self.here.until_phase("Active")
        self.here.add_pod("job")
        await self.here.rest(5)

    def request(self) -> None:
        at = self.here.child.world.now()
        request = {names.RECLAIM_REQUESTED: "true", names.RECLAIM_REQUESTED_AT: at}
        (self.node.change if self.node is not None else self.here.change_node)(annotations=request)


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


@pytest.mark.quick(2)
@both_ways
@pytest.mark.parametrize("loss", LOSSES)
@story_of_a_lab
async def test_loan_ends_after_a_loss_and_none_begins(here: Lab, *, plain: bool, loss: str) -> None:
    desk = Desk(here, plain=plain)
    await here.live()
    await desk.employ()
    LOSSES[loss](here)
    await here.rest(90)
    report = here.condition("ChildClusterReachable")
    assert report["reason"] == loss.partition(",")[0]
    assert "until it restarts" in report["message"]
    assert (here.phase(), here.there("pods")) == ("Active", ["job"])
    here.schedule(active=False)
    await here.rest(60)
    assert (here.evicted(), desk.is_lent) == (["job"], False)
    here.schedule(active=True)
    await here.rest(60)
    assert not desk.is_lent
    here.management.authorizer = None
    here.give_kubeconfig()
    await here.rest(60)
    assert (here.phase(), here.condition("ChildClusterReachable")["status"]) == ("Active", "True")


@pytest.mark.quick(1)
@both_ways
@story_of_a_lab
async def test_kept_connection_lends_no_other_host(here: Lab, *, plain: bool) -> None:
    desk = Desk(here, plain=plain)
    await here.live()
    await desk.employ()
    _delete_secret(here)
    await here.rest(5)
    other = PlainNode(here, "other", own=False)
    other.add_machine()
    here.add_machine("third", reclaim={})
    await here.rest(60)
    assert not other.is_lent
    assert not here.made("third")


@pytest.mark.quick(1)
@both_ways
@story_of_a_lab
async def test_standby_answers_a_reclaim_after_the_loss(here: Lab, *, plain: bool) -> None:
    async with aclosing(Deployment(here, 2)) as deployment:
        desk = Desk(here, plain=plain)
        await desk.employ()
        _delete_secret(here)
        await here.rest(60)
        (first,) = deployment.leaders
        first.kill()
        await here.rest(25)
        desk.request()
        await here.rest(5)
        assert not here.there("pods")
        await here.rest(60)
        assert (here.status()["reclaim"]["state"], desk.is_lent) == ("Held", False)


@pytest.mark.quick(3)
@both_ways
@pytest.mark.parametrize("lent", [True, False], ids=["lent", "not lent"])
@pytest.mark.parametrize("first", [None, _delete_secret, _delete_role])
@story_of_a_lab
async def test_deleted_namespace_returns_its_host_and_goes(
    here: Lab, *, plain: bool, lent: bool, first: Callable[[Lab], None] | None
) -> None:
    desk = Desk(here, plain=plain)
    await here.live()
    await desk.employ()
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
    assert not desk.is_lent
    assert names.CLAIMED_BY not in (here.node().get("metadata", {}).get("annotations") or {})
    assert here.management.world.namespace(NAMESPACE) is None
    assert not here.child.streams


@pytest.mark.quick(0)
@story_of_a_lab
async def test_connection_ends_with_the_last_machine(here: Lab) -> None:
    """A plain Node is different: it needs the connection until its machine is deleted."""
    desk = Desk(here, plain=False)
    await here.live()
    await desk.employ()
    _delete_secret(here)
    await here.rest(60)
    assert here.child.streams
    here.schedule(active=False)
    await here.rest(120)
    assert not here.child.streams
    assert here.condition("ChildClusterReachable")["message"].endswith("it does not exist")


@pytest.mark.quick(0)
@story_of_a_lab
async def test_restart_in_a_deleted_namespace_names_the_remedy(here: Lab) -> None:
    desk = Desk(here, plain=True)
    await here.live()
    await desk.employ()
    await here.die()
    _delete_namespace(here)
    _delete_role(here)
    await here.live()
    await here.rest(30)
    assert desk.is_lent
    assert f"kubectl drain {DESK}" in here.status()["message"]
