"""What a new installation takes away, and which processes belong to the archive."""

import attrs
import pytest

from fivespot.core.agent.config import AgentConfig, parse
from fivespot.core.agent.installation import Installation, losses
from fivespot.core.agent.match import Hit, Matcher
from fivespot.core.agent.process import ProcessFacts

LIST = parse(b'programs = ["steam", "argv:idea"]\non_unlock = true')
OLD = Installation(config=LIST, owner_first=True, options={"kubeconfig": "/k", "poll": ""})


def test_each_loss_is_named(subtests: pytest.Subtests) -> None:
    for text, change in {
        "precedence over pods": {"owner_first": False},
        "no longer looks for argv:idea": {"config": parse(b'match_commands = ["steam"]\non_unlock = true')},
        "an unlock or a login no longer": {"config": attrs.evolve(LIST, on_unlock=False)},
        "new exceptions": {
            "config": parse(b'programs = ["steam", "argv:idea", "except:a"]\non_unlock = true')
        },
        "the group fivespot": {"config": attrs.evolve(LIST, request_group="staff")},
        "no longer has --kubeconfig=/k --poll": {"options": {}},
    }.items():
        with subtests.test(text):
            (loss,) = losses(OLD, attrs.evolve(OLD, **change))
            assert text in loss
    (loss,) = losses(attrs.evolve(OLD, config=None), OLD)
    assert "no longer follows" in loss


def test_equal_or_stronger_installation_loses_nothing() -> None:
    assert list(losses(OLD, OLD)) == []
    assert list(losses(Installation(config=AgentConfig(match_commands=("steam",))), OLD)) == []


def test_python_of_the_archive_is_not_the_owners() -> None:
    def counts(comm: bytes, *arguments: bytes) -> bool:
        python = b"/usr/bin/python3.13"
        facts = ProcessFacts(pid=7, ppid=1, comm=comm, exe=python, argv=(python, *arguments), cgroup=b"")
        return isinstance(Matcher(AgentConfig(match_commands=("python3",))).match(facts), Hit)

    assert not counts(b"python3.13", b"-X5spot-agent", b"-IBS")
    assert not counts(b"5spot-agent", b"5spot-agent.pyz", b"install")
    assert counts(b"python3.13", b"train.py", b"-X5spot-agent")
