"""Whether a Node is the Node of this host."""

from datetime import UTC, datetime, timedelta

import pytest

from fivespot.core import names
from fivespot.core.agent.node import HostIdentity, identity_problem, node_state

HOST = HostIdentity(machine_id="m1", system_uuid="abc", boot_id="b1")


@pytest.mark.parametrize(
    ("node", "field"),
    [
        (HOST, ""),
        (HostIdentity(machine_id="m1", system_uuid="ABC", boot_id="b1"), ""),
        (HostIdentity(boot_id="b1"), ""),
        (HostIdentity(machine_id="m2", system_uuid="abc", boot_id="b1"), "machineID is m2"),
        (HostIdentity(machine_id="m1", system_uuid="abd", boot_id="b1"), "systemUUID is abd"),
        (HostIdentity(machine_id="m1", system_uuid="abc", boot_id="b2"), "bootID is b2"),
        (HostIdentity(machine_id="m1", system_uuid="abc"), "bootID is empty"),
    ],
)
def test_difference_names_the_field_and_both_values(node: HostIdentity, field: str) -> None:
    problem = identity_problem("desk-7", HOST, node)
    assert field in problem
    assert bool(problem) == bool(field)
    assert ("is not this host" in problem) == field.startswith(("machineID", "systemUUID")), (
        "not after a boot"
    )


def test_only_a_node_without_a_kubelet_suggests_the_sandbox() -> None:
    assert "5spot sandbox" in identity_problem("desk-7", HOST, HostIdentity(machine_id="m2"))
    assert "5spot sandbox" in identity_problem("desk-7", HOST, HostIdentity())
    assert "sandbox" not in identity_problem("desk-7", HOST, HostIdentity(machine_id="m2", boot_id="b2"))


def test_node_is_read_by_the_clock_of_the_host() -> None:
    now = datetime(2027, 1, 1, tzinfo=UTC)
    server = now + timedelta(hours=1)
    instants = dict.fromkeys(
        (
            names.WANTED_UNTIL_ANNOTATION,
            names.KEPT_UNTIL_ANNOTATION,
            names.WAKE_AT_ANNOTATION,
            names.LENT_SINCE,
        ),
        "2027-01-01T01:00:00Z",
    )
    metadata = {
        "uid": "u",
        "resourceVersion": "1",
        "creationTimestamp": "2027-01-01T00:59:00Z",
        "labels": {names.AWAKE_UNTIL_LABEL: f"{server.timestamp():.0f}"},
        "annotations": {**instants, names.CLAIMED_BY_ANNOTATION: "lab/a", names.HAS_PODS_ANNOTATION: "true"},
    }
    status = {"nodeInfo": {"machineID": "m", "systemUUID": "s", "bootID": "b"}}
    node = node_state({"metadata": metadata, "spec": {"unschedulable": True}, "status": status}, server, now)
    assert node.wanted_until == node.kept_until == node.wake_at == node.awake_until == now
    assert (node.age, node.lent_seconds, node.cordoned, node.claimed, node.pods) == (60, 0, True, True, None)
    assert node.identity == HostIdentity(machine_id="m", system_uuid="s", boot_id="b")


@pytest.mark.parametrize(("ahead", "skew"), [(5, 0), (-5, 0), (6, 6), (-6, -6)])
def test_small_difference_of_the_clocks_is_none(ahead: int, skew: int) -> None:
    now = datetime(2027, 1, 1, tzinfo=UTC)
    node = node_state({"metadata": {"uid": "u", "resourceVersion": "1"}}, now + timedelta(seconds=ahead), now)
    assert (node.clock_skew.total_seconds(), node.age) == (skew, 0)


def test_node_is_read_without_the_time_of_its_server() -> None:
    now = datetime(2027, 1, 1, tzinfo=UTC)
    annotations = {names.LENT_SINCE: "2027-01-01T00:00:00Z", names.ON_LOAD_ANNOTATION: "500m"}
    node = node_state(
        {"metadata": {"uid": "u", "resourceVersion": "1", "annotations": annotations}}, None, now
    )
    assert (node.clock_skew, node.lent_seconds, node.load_limit) == (timedelta(), None, 0.5)
