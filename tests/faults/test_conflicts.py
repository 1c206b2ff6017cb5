"""A change of an object that other programs change, too: the removal of an owner is the example."""

import pytest

from fivespot.adapters.kube.client.conflicts import TRIES
from fivespot.adapters.kube.client.errors import Conflict
from fivespot.adapters.kube.client.resources import CONFIG_MAPS
from fivespot.adapters.kube.runtime.deletion import disown
from tests.support.faultyapi import fake_api
from tests.support.faultyapi.faults import Answer
from tests.support.site.scenario import gateway_to, run


async def owner_goes_despite(conflicts: int) -> None:
    owners = [{"apiVersion": "v1", "kind": "Node", "name": uid, "uid": uid} for uid in ("ours", "other")]
    async with fake_api() as server, gateway_to(server) as gateway:
        server.create("v1", "configmaps", {"metadata": {"name": "a", "ownerReferences": owners}}, "default")
        server.faults.add(Answer(409, "Conflict"), times=conflicts, verb="patch")
        found = await disown(gateway, CONFIG_MAPS, "default", "a", "ours")
    assert found["metadata"]["ownerReferences"] == owners[1:]


def test_change_is_repeated_after_a_conflict() -> None:
    run(owner_goes_despite(TRIES - 1))


def test_conflicts_without_end_become_an_error() -> None:
    with pytest.raises(Conflict):
        run(owner_goes_despite(TRIES))
