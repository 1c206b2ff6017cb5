"""What the controller tells an agent about `ownerFirst`, and when it reports that the host lacks it."""

import pytest

from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.api.codec import decode
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.decision.node.agent_setup import agent_file
from fivespot.core.decision.node.owner_first import owner_first_condition
from fivespot.core.protocol.heartbeat import read_heartbeat
from tests.support import builders


def spec_with(value: bool | None) -> ScheduledMachineSpec:
    spec = {"schedule": builders.reference(), "node": {"name": "desk"}, "killIfCommands": ["java"]}
    return decode(spec if value is None else spec | {"reclaim": {"ownerFirst": value}}, ScheduledMachineSpec)


def test_field_does_not_change_the_expected_heartbeat() -> None:
    texts = {agent_file(spec_with(value)) for value in (None, True, False)}
    assert (len(texts), len(set(map(expected_heartbeat, texts)))) == (3, 1)


def test_missing_service_is_reported_only_for_the_field(subtests: pytest.Subtests) -> None:
    for value, word, remedy in (
        (None, "", None),
        (None, "owner-first", None),
        (None, "no-owner-first", "journalctl"),
        (True, "", "deploy/node-agent-pod"),
        (True, "owner-first", None),
        (True, "no-owner-first", "journalctl"),
        (False, "", None),
        (False, "no-owner-first", None),
    ):
        with subtests.test(value=value, word=word):
            state = owner_first_condition("desk", spec_with(value), read_heartbeat(f"1a2b3c4d {word}"))
            if remedy is None:
                assert state is None
            else:
                assert (state.status, state.reason, remedy in state.message) == (
                    "False",
                    "OwnerNotFirst",
                    True,
                )
