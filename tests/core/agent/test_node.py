"""Whether a Node is the Node of this host."""

import pytest

from fivespot.core.agent.node import HostIdentity, identity_problem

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
