"""Caches and the election after a restore of etcd."""

import pytest

from fivespot.adapters.kube.client.resources import Object
from fivespot.adapters.kube.runtime.election.election_state import Electing, Timing, Wait, Write
from fivespot.adapters.kube.runtime.election.lease import Record
from fivespot.adapters.kube.runtime.watch_state import Watching, whole
from tests.support.site.scenario import NOON


def item(name: str, version: int) -> Object:
    return {"metadata": {"name": name, "uid": name, "resourceVersion": str(version)}}


@pytest.mark.parametrize("version", ["20", "55"])
def test_list_overrules_our_earlier_writes(version: str) -> None:
    restored, state = [item("changed", 10), item("deleted", 11)], Watching(whole)
    state.apply_list(restored, "50")
    state.apply_own_write(item("changed", 60))
    state.apply_own_write(item("created", 61))
    state.remove_gone(("", "deleted"), None)
    state.begin_list()
    state.apply_list(restored, version)
    assert list(state.objects.values()) == restored


@pytest.mark.parametrize("holder", ["other", ""])
def test_standby_claims_a_restored_lease_after_its_duration(holder: str) -> None:
    electing = Electing("me", Timing())
    electing.on_lease_seen(Record(holder="other", version="900"), 0)
    electing.require_read()
    electing.step(20, NOON)
    electing.on_response(Record(holder=holder, version="100"), 20)
    assert electing.step(20, NOON) == Wait(35)
    write = electing.step(35, NOON)
    assert isinstance(write, Write)
    assert write.record.version == "100"


def test_list_finds_another_content_under_a_known_version() -> None:
    lost, restored = (item("desk", 60) | {"spec": {"unschedulable": value}} for value in (True, False))
    state = Watching(lambda found, before: before or found)
    state.apply_list([], "50")
    state.apply_own_write(lost)
    state.begin_list()
    assert [(change.old, change.new) for change in state.apply_list([restored], "70")] == [(lost, restored)]


def test_list_spares_an_object_that_only_lacks_its_kind() -> None:
    state = Watching(whole)
    state.apply_own_write({"kind": "Node", "apiVersion": "v1"} | item("desk", 60))
    state.begin_list()
    assert state.apply_list([item("desk", 60)], "70") == []
