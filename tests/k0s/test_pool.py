"""A reclaimed host stays reserved in k0smotron's pool."""

import json
from collections.abc import Iterator

import pytest

from tests.k0s.desk import K0sDesk
from tests.k0s.page import NAMESPACE
from tests.live.k0smotron.workstation import infrastructure
from tests.support.k0smotron.releases import V2

POOLED = infrastructure(pool="floor", address=None, sshKeyRef=None)


@pytest.fixture
def pooled(desk: K0sDesk) -> Iterator[K0sDesk]:
    host = {
        "address": desk.host.address,
        "port": 22,
        "user": "root",
        "sshKeyRef": {"name": f"{desk.name}-ssh"},
    }
    desk.put(V2.pooled_machines, {"pool": "floor", "machine": host})
    yield desk
    desk.remove()
    desk.type("kubectl delete pooledremotemachine")


def _is_reserved(desk: K0sDesk) -> bool:
    return json.loads(desk.type("kubectl get -o json pooledremotemachine"))["status"]["reserved"]


def _reclaim(desk: K0sDesk) -> None:
    desk.host.start_java()
    desk.wait_until_out("Disabled")
    desk.host.stop_java()
    desk.require_reset()
    assert _is_reserved(desk)


def test_host_returns_to_its_pool_after_the_next_loan(pooled: K0sDesk) -> None:
    pooled.join(POOLED)
    _reclaim(pooled)
    pooled.type("5spot reclaim release")
    pooled.wait_until_joined()
    pooled.end_the_night()
    assert not _is_reserved(pooled)


def test_event_frees_the_host_of_a_deleted_machine(pooled: K0sDesk) -> None:
    terminal = pooled.rack.terminal
    events = f"kubectl get events -n {NAMESPACE} --field-selector reason=HostStillReserved -o json"
    pooled.join(POOLED)
    _reclaim(pooled)
    pooled.type("kubectl delete sm")
    (event,) = pooled.wait("has the Event", lambda: json.loads(terminal.type(events))["items"])
    assert _is_reserved(pooled)
    terminal.type(event["message"].split("`")[1])
    assert not _is_reserved(pooled)
    pooled.join(POOLED)
