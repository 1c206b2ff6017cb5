"""`killIfCommands` -> reclaim.toml."""

from datetime import timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fivespot.core.agent.config.commands import (
    Destination,
    config_from,
    entry_patterns,
    installed_file,
    is_installed_file,
    render,
)
from fivespot.core.agent.config.digest import expected_heartbeat, list_digest
from fivespot.core.agent.config.file import AgentConfig, Scope, parse
from fivespot.core.decision.node.agent_setup import programs_digest


@pytest.mark.parametrize(
    ("entry", "destination", "pattern", "reason"),
    [
        ("java", Destination.COMMAND, "java", "matches programs of this name"),
        (" java ", Destination.COMMAND, "java", "matches programs of this name"),
        (
            "com.intellij.idea.Main",
            Destination.COMMAND,
            "com.intellij.idea.Main",
            "matches programs of this name",
        ),
        ("x", Destination.COMMAND, "x", "matches programs of this name"),
        ("/opt/idea", Destination.ARGUMENT, "/opt/idea", "contains a slash: looked for in the command line"),
        ("jupyter lab", Destination.ARGUMENT, "jupyter lab", "contains a blank"),
        ("profile=work", Destination.ARGUMENT, "profile=work", "contains ="),
        ("--blender", Destination.ARGUMENT, "--blender", "begins with a dash"),
        ("argv:intellij", Destination.ARGUMENT, "intellij", "is written argv:"),
        (" argv:intellij", Destination.ARGUMENT, "intellij", "is written argv:"),
        ("argv: intellij", Destination.ARGUMENT, "intellij", "is written argv:"),
        ("-x", Destination.NOWHERE, "-x", "write at least 3"),
        ("argv:", Destination.NOWHERE, "", "blank"),
        ("é" * 200, Destination.NOWHERE, "é" * 200, "write at most 256"),
        ("a\0b", Destination.NOWHERE, "a\0b", "NUL"),
        ("a\ud800", Destination.NOWHERE, "a\ud800", "Unicode"),
    ],
)
def test_each_entry_goes_to_one_list_with_a_reason(
    entry: str, destination: Destination, pattern: str, reason: str
) -> None:
    (found,) = entry_patterns([entry])
    assert (found.entry, found.destination, found.pattern) == (entry, destination, pattern)
    assert reason in found.reason


def test_configuration_file_explains_each_entry() -> None:
    found = entry_patterns(["java", "argv:java", " java", "--profile=work", "-x", 'a"\n# b'])
    assert render(config_from(found), found) == (
        "# Generated from spec.killIfCommands of the ScheduledMachine. The controller reverts changes.\n"
        '# Left out: "-x" cannot be looked for: it has 2 bytes and is found in nearly every command line; '
        "write at least 3.\n"
        "match_commands = [\n"
        '    "java",  # "java" matches programs of this name; " java" matches programs of this name\n'
        "]\n"
        "match_argv_substrings = [\n"
        '    "java",  # "argv:java" is written argv:: looked for in the command line\n'
        '    "--profile=work",  # "--profile=work" contains =: looked for in the command line\n'
        '    "a\\"\\u000A# b",  # "a\\"\\u000A# b" contains a blank: looked for in the command line\n'
        "]\n"
        "poll_interval_ms = 250\n"
        'scope = "host"\n'
        "ignore_case = false\n"
    )


@given(
    entries=st.lists(
        st.text(max_size=300) | st.text("-=/ \"'\\#\n\r\t\x7f\x85\u2028a]", max_size=9), max_size=8
    ),
    scope=st.sampled_from(Scope),
    ignore_case=st.booleans(),
    milliseconds=st.integers(1, 3_600_000),
)
def test_any_list_gives_a_file_that_reads_back_the_same(
    entries: list[str], scope: Scope, ignore_case: bool, milliseconds: int
) -> None:
    base = AgentConfig(
        scope=scope, ignore_case=ignore_case, poll_interval=timedelta(milliseconds=milliseconds)
    )
    found = entry_patterns(entries)
    config = config_from(found, base)
    text = render(config, found)
    assert parse(text.encode()) == config
    assert parse(render(config).encode()) == config
    assert len(text.splitlines()) == text.count("\n"), "nothing in an entry begins a line"


def test_list_without_usable_entries_is_not_armed() -> None:
    assert not config_from(entry_patterns(["-x", "argv:"])).has_program_or_trigger
    assert not config_from(entry_patterns([])).has_program_or_trigger
    assert parse(render(config_from(()), ()).encode()) == AgentConfig()


def test_installed_file_has_the_digest_of_the_same_entries() -> None:
    entries = entry_patterns(["steam", " java", "argv:intellij", "exact:code", "/opt/idea", "steam"])
    config = config_from(entries)
    assert list_digest(parse(installed_file(config))) == expected_heartbeat(render(config, entries)).digest


def test_only_an_unedited_installed_file_is_recognized() -> None:
    text = installed_file(config_from(entry_patterns(["steam"])))
    assert is_installed_file(text)
    for other in (text.replace(b"steam", b"java"), text + b"# mine\n", text.partition(b"\n")[2], b"\n"):
        assert not is_installed_file(other)


_PARTS = st.sampled_from(["except:", "exact:", "nocase:", "argv:", " ", "/", "-", "java", "R"])


@given(entries=st.lists(st.lists(_PARTS | st.text(max_size=3), max_size=5).map("".join), max_size=5))
def test_controller_expects_the_digest_of_the_parsed_file(entries: list[str]) -> None:
    patterns = entry_patterns(entries)
    assert (
        programs_digest(tuple(entries)) == expected_heartbeat(render(config_from(patterns), patterns)).digest
    )
