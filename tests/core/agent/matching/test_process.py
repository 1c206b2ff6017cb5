"""Which processes belong to the agent itself."""

import pytest

from fivespot.adapters.node.service import UNIT_NAME
from fivespot.core.agent.matching.process import exclusive_cgroup, exclusive_exe
from tests.core.agent.corpus import SESSION, SYSTEMD_POD


@pytest.mark.parametrize(
    ("own", "first", "alone"),
    [
        (f"0::/system.slice/{UNIT_NAME}\n".encode(), b"0::/init.scope\n", True),
        (SYSTEMD_POD, b"0::/init.scope\n", True),
        (b"0::/\n", b"0::/../../../../init.scope\n", True),
        (b"0::/\n", b"0::/\n", False),
        (SESSION, b"0::/init.scope\n", False),
        (b"", b"", False),
    ],
)
def test_cgroup_shared_with_an_owner_is_not_the_agents_own(own: bytes, first: bytes, alone: bool) -> None:
    assert exclusive_cgroup(own, first) == (own if alone else None)


@pytest.mark.parametrize(
    ("exe", "alone"),
    [
        (b"/usr/local/bin/5spot-agent", True),
        (b"/usr/bin/python3.11", False),
        (None, False),
    ],
)
def test_interpreter_is_not_the_agents_own_executable(exe: bytes | None, alone: bool) -> None:
    assert exclusive_exe(exe) == (exe if alone else None)
