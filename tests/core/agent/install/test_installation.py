"""What a new installation keeps and takes away, and which processes belong to the archive."""

from itertools import permutations
from pathlib import Path

import attrs
import pytest

from fivespot.core.agent.config.commands import installed_file
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.install.installation import (
    Given,
    Installation,
    foreign_program_warning,
    installed,
    lost_setting_texts,
    next_installation,
)
from fivespot.core.agent.install.units import agent_unit, owner_first_unit
from fivespot.core.agent.matching.match import Hit, Matcher
from fivespot.core.agent.matching.process import ProcessFacts
from fivespot.core.errors import FivespotError
from fivespot.core.protocol.features import UNLOCK

LIST = b'programs = ["steam", "argv:idea"]\non_unlock = true\nscope = "all"\n'
JAVA = b'programs = ["java"]\n'
OLD = Installation(text=LIST, owner_first=True, options={"kubeconfig": "/k", "poll": ""}, proxy=b"a=b")


def test_each_loss_is_named(subtests: pytest.Subtests) -> None:
    for text, change in {
        "now follows spec.reclaim.ownerFirst": {"owner_first": None},
        "no longer looks for argv:idea": {"text": LIST.replace(b"argv:", b"")},
        "no longer looks for steam": {"text": LIST.replace(b"steam", b"exact:steam")},
        "an unlock or a login no longer": {"text": LIST.replace(b"true", b"false")},
        "new exceptions": {"text": LIST.replace(b"]", b', "except:a"]')},
        "programs in pods": {"text": LIST.replace(b"all", b"host")},
        "less often": {"text": LIST + b"poll_interval_ms = 9000"},
        "the group fivespot": {"text": LIST + b'request_group = "staff"'},
        "which named steam, idea, an unlock": {"text": None},
        "no longer has --kubeconfig=/k --poll": {"options": {}},
    }.items():
        with subtests.test(text):
            (loss,) = lost_setting_texts(OLD, attrs.evolve(OLD, **change))
            assert text in loss


def test_own_list_is_compared_with_the_last_one_of_the_node() -> None:
    last = b'programs = ["steam", "blender"]\non_unlock = true'
    old = installed(agent_unit(follows=True), file=None, last_list=last)
    assert old is not None
    follows, programs, unlock = lost_setting_texts(old, Installation(text=b'programs = ["steam"]'))
    assert "no longer follows" in follows
    assert programs.endswith("looks for blender")
    assert "--on-unlock" in unlock
    assert list(lost_setting_texts(old, next_installation(old, Given(), last))) == [follows], (
        "the step of a rollback"
    )
    assert list(lost_setting_texts(old, next_installation(old, Given(), None))) == []


@pytest.mark.parametrize(
    ("narrow", "wide"),
    [
        (b'match_commands = ["steam"]', LIST),
        (JAVA, JAVA + b"ignore_case = true"),
        (JAVA, b'programs = ["nocase:Java"]'),
        (b'programs = ["exact:java"]', JAVA),
        (b'programs = ["java", "except:a"]', b'programs = ["java", "except:exact:a"]'),
    ],
)
def test_only_the_narrower_list_loses_something(narrow: bytes, wide: bytes) -> None:
    assert not list(lost_setting_texts(Installation(text=narrow), Installation(text=wide)))
    assert list(lost_setting_texts(Installation(text=wide), Installation(text=narrow)))


def test_only_the_given_settings_change() -> None:
    assert next_installation(OLD, Given(), LIST) == OLD
    assert next_installation(OLD, Given(text=JAVA), LIST) == attrs.evolve(OLD, text=JAVA)
    changed = next_installation(OLD, Given(owner_first=False, options={"detector": "netlink"}), LIST)
    assert (changed.owner_first, changed.options) == (False, {"kubeconfig": "/k", "detector": "netlink"})


def test_pod_keeps_no_setting_that_it_has_lost() -> None:
    options = {"while-labelled": ""}
    new = next_installation(OLD, Given(text=JAVA, options=options), LIST)
    assert new == Installation(text=JAVA, options=options)


def test_only_the_list_of_the_pod_gives_way_to_that_of_the_node() -> None:
    pods = installed(agent_unit(node_name="desk-7", leaves_with="/k"), file=LIST)
    following = Installation(text=None, options={"node-name": "desk-7"})
    for here in (None, LIST):
        assert next_installation(pods, Given(default_text=here), LIST) == following
    assert next_installation(pods, Given(default_text=JAVA), LIST).text == JAVA
    assert next_installation(pods, Given(text=LIST), LIST).text == LIST
    assert next_installation(pods, Given(options={"while-labelled": ""}), LIST) == pods
    for other in (None, installed(agent_unit(), file=LIST)):
        assert next_installation(other, Given(), LIST).text == LIST


@pytest.mark.parametrize("choice", [True, False, None])
def test_choice_of_owner_first_outlasts_a_new_list(choice: bool | None) -> None:
    unit = agent_unit(follows=True, declines_owner_first=choice is False)
    old = installed(unit, file=None, owner_first_unit=owner_first_unit(choice=choice) or "")
    assert next_installation(old, Given(), None).owner_first is choice
    assert next_installation(old, Given(text=JAVA), None).owner_first is choice


def test_stored_units_without_a_choice_get_the_default() -> None:
    agent = "ExecStart=/usr/local/bin/5spot-agent run --log-format text --from-node\n"
    always = "ExecStart=/usr/local/bin/5spot-agent owner-first\n"
    for other, choice in (("", None), (always, True)):
        old = installed(agent, file=None, owner_first_unit=other)
        assert next_installation(old, Given(), None).owner_first is choice


def test_choice_of_the_pod_does_not_become_an_override() -> None:
    pods = installed(agent_unit(leaves_with="/k"), file=LIST, owner_first_unit=owner_first_unit(choice=True))
    assert next_installation(pods, Given(), LIST).owner_first is None


def test_generated_list_replaces_only_a_generated_file() -> None:
    given = Given(text=JAVA, is_generated=True)
    assert next_installation(OLD, given, installed_file(OLD.config)).config.wanted_pattern_texts == ("java",)
    with pytest.raises(FivespotError, match="was edited"):
        next_installation(OLD, given, LIST)


def test_program_and_trigger_do_not_drop_each_other() -> None:
    java, unlock = AgentConfig(match_commands=("java",)), AgentConfig(triggers=(UNLOCK,))
    both = installed_file(AgentConfig(match_commands=("java",), triggers=(UNLOCK,)))
    for first, second in permutations(map(installed_file, (java, unlock))):
        old = Installation(text=first)
        assert next_installation(old, Given(text=second, is_generated=True), first).text == both
        assert next_installation(old, Given(text=second), first).text == second, "--config is the whole list"


def test_only_a_program_of_others_is_named() -> None:
    launcher = (Path(__file__).parents[4] / "agent/packaging/launcher.sh").read_bytes()
    assert not any(map(foreign_program_warning, (None, launcher, b"\x7fELF\x02")))
    assert all(map(foreign_program_warning, (b"#!/usr/bin/python3\n", b"#!/bin/sh\n'exec' /a/python\n")))


def test_python_of_the_archive_is_not_the_owners() -> None:
    def counts(comm: bytes, *arguments: bytes) -> bool:
        python = b"/usr/bin/python3.13"
        facts = ProcessFacts(pid=7, ppid=1, comm=comm, exe=python, argv=(python, *arguments), cgroup=b"")
        return isinstance(Matcher(AgentConfig(match_commands=("python3",))).match(facts), Hit)

    assert not counts(b"python3.13", b"-X5spot-agent", b"-IBS")
    assert not counts(b"5spot-agent", b"5spot-agent.pyz", b"install")
    assert counts(b"python3.13", b"train.py", b"-X5spot-agent")
