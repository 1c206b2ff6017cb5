"""reclaim.toml."""

import tracemalloc
from datetime import timedelta

import pytest

from fivespot.core.agent.config.file import MAX_BYTES, MAX_UNQUOTED, AgentConfig, InvalidConfig, Scope, parse
from fivespot.core.errors import InvalidSpec
from fivespot.core.protocol.features import TRIGGERS

WHOLE = b"""
match_commands = ["java", "idea", "steam", "java"]       # identity of the program
match_argv_substrings = ["intellij", "blender"]
poll_interval_ms = 100
scope = "all"
ignore_case = true
"""


def refusal(text: str) -> InvalidConfig:
    with pytest.raises(InvalidConfig) as refused:
        parse(text.encode())
    return refused.value


def test_every_key_is_read_without_duplicates() -> None:
    assert parse(WHOLE) == AgentConfig(
        match_commands=("java", "idea", "steam"),
        match_argv_substrings=("intellij", "blender"),
        poll_interval=timedelta(milliseconds=100),
        scope=Scope.ALL,
        ignore_case=True,
    )


def test_empty_file_is_valid_and_not_armed() -> None:
    assert parse(b"") == AgentConfig()
    assert not parse(b"match_commands = []\n").has_program_or_trigger
    assert parse(b'match_argv_substrings = ["blender"]').has_program_or_trigger


def test_windows_line_ends_and_byte_order_mark_are_accepted() -> None:
    assert parse(b'\xef\xbb\xbfmatch_commands = ["java"]\r\nscope = "all"\r\n').scope is Scope.ALL


@pytest.mark.parametrize(
    ("text", "line", "field", "remedy"),
    [
        ('\nmatch_comands = ["java"]', 2, "match_comands", "there is no such key"),
        ("# x\n[match]\na = 1", 2, "match", "there is no such key"),
        ('scope = "all"\nmatch.x = 1', 2, "match", "there is no such key"),
        ('"odd\\u0020key" = 1', 1, "odd key", "there is no such key"),
        ('match_commands = "java"', 1, "match_commands", "write a list of strings"),
        ('match_commands = [\n  "java",\n  5,\n]', 3, "match_commands[1]", "write a string in quotes"),
        (
            'match_commands = [\n  "a,b]", # ]\n\n  ["x"],\n]',
            4,
            "match_commands[1]",
            "write a string in quotes",
        ),
        ('match_commands = [\n"""a\nb""",\n"",\n]', 4, "match_commands[1]", "blank"),
        ('match_commands = [" \\t"]', 1, "match_commands[0]", "blank"),
        ('match_commands = ["a\\u0000"]', 1, "match_commands[0]", "NUL"),
        (f'match_commands = ["{"é" * 129}"]', 1, "match_commands[0]", "it has 258 bytes; write at most 256"),
        ('match_argv_substrings = ["ab"]', 1, "match_argv_substrings[0]", "write at least 3"),
        ("poll_interval_ms = 0", 1, "poll_interval_ms", "from 1 to 3600000"),
        ("poll_interval_ms = -250", 1, "poll_interval_ms", "from 1 to 3600000"),
        ("poll_interval_ms = 250.0", 1, "poll_interval_ms", "whole number"),
        ("poll_interval_ms = true", 1, "poll_interval_ms", "whole number"),
        ('poll_interval_ms = "250"', 1, "poll_interval_ms", "whole number"),
        (f"poll_interval_ms = 1{'0' * 300}", 1, "poll_interval_ms", "from 1 to 3600000"),
        ('scope = "pods"', 1, "scope", '"host"'),
        ("scope = ['host']", 1, "scope", '"host"'),
        ('ignore_case = "true"', 1, "ignore_case", "without quotes"),
        ("ignore_case = 1", 1, "ignore_case", "without quotes"),
    ],
)
def test_invalid_value_is_refused_with_line_and_remedy(text: str, line: int, field: str, remedy: str) -> None:
    refused = refusal(text)
    assert (refused.line, refused.field) == (line, field)
    assert remedy in refused.remedy
    assert str(refused).startswith(f"line {line}: {field}: ")


@pytest.mark.parametrize("lists", [(101, 0), (0, 101), (60, 41)])
def test_pattern_101_is_refused_at_its_line(lists: tuple[int, int]) -> None:
    def key(name: str, count: int) -> str:
        return "\n".join([f"{name} = [", *(f'  "{name[6]}{i:03}",' for i in range(count)), "]\n"])

    commands, substrings = lists
    text = key("match_commands", commands) + key("match_argv_substrings", substrings)
    refused = refusal(text)
    assert (
        text.split("\n")[refused.line - 1].strip()
        == f'"{"ca"[commands < 101]}{(100, 40)[commands == 60]:03}",'
    )
    assert "at most 100" in refused.remedy


def test_hundred_patterns_of_256_bytes_are_accepted() -> None:
    patterns = [f"{i:03}" + "x" * 253 for i in range(100)]
    assert parse(f"match_commands = {patterns}".replace("'", '"').encode()).match_commands == tuple(patterns)


@pytest.mark.parametrize(
    ("text", "line"),
    [
        ('match_commands = ["java"', 1),
        ('match_commands = ["java"]\nmatch_commands = ["idea"]', 2),
        ('a = 1\n\nmatch commands = ["java"]', 3),
        ("scope = host", 1),
        ('programs = [\n"Office16\\excel.exe"]', 2),
        ('programs = ["bin\\x64"]', 1),
        ("match_commands = [\n'java',\n", 2),
    ],
)
def test_invalid_toml_is_refused_at_its_line(text: str, line: int) -> None:
    refused = refusal(text)
    assert (refused.line, refused.field) == (line, "")
    assert "it is not TOML" in refused.remedy


@pytest.mark.parametrize(
    "data",
    [b"a = " + b"[" * 1500, b"a = " + b"9" * 5000, b"#" * (2**20 + 1), b'a = "\xff"'],
    ids=["deep", "wide", "big", "latin"],
)
def test_hostile_file_is_refused_in_brief(data: bytes) -> None:
    with pytest.raises(InvalidConfig) as refused:
        parse(data)
    assert refused.value.remedy
    assert len(str(refused.value)) < 400


COSTLY = {
    "dotted key": "a." * 5000 + "a = 1",
    "longest dotted key": '"".' * (MAX_UNQUOTED - 2) + '"" = 1',
    "dotted key after strings": 'a = """"\\\\""""\nb = \'\'\'\\\'\'\'\nc = "\\"#" # \'\'\'\n'
    + "a . " * 5000
    + "a = 1",
    "dotted table": "[" + "a." * 50_000 + "a]",
    "tables": "".join(f"[t{n}]\n" for n in range(50_000)),
    "number": "a = 0x" + "1" * 500_000,
    "string": 'a = "' + "x" * 500_000 + '"',
    "string of lines": 'a = """' + "x\n" * 250_000 + '"""',
    "open string": 'a = "' + '\\"' * 50_000,
}


def test_costly_file_is_refused_with_little_memory(subtests: pytest.Subtests) -> None:
    for name, text in COSTLY.items():
        with subtests.test(name):
            tracemalloc.start()
            try:
                refusal(text)
                _, peak = tracemalloc.get_traced_memory()
            finally:
                tracemalloc.stop()
            assert peak < 20 * MAX_BYTES


def test_limit_on_unquoted_text_is_named_with_its_line() -> None:
    refused = refusal('scope = "all"\n' + "a." * MAX_UNQUOTED + "a = 1")
    assert refused.line == 2
    assert f"at most {MAX_UNQUOTED} characters" in refused.remedy


@pytest.mark.parametrize("quote", ['"', "'", '"""', "'''"])
def test_limit_spares_strings_comments_and_blanks(quote: str) -> None:
    patterns = [f"{n:03}" + ".[=," * 63 for n in range(100)]
    entries = "".join(f"{' ' * 50}{quote}{it}{quote},  # {'a.' * 50}\n" for it in patterns)
    keys = "".join(f"{it.key} = false\n" for it in TRIGGERS)
    assert parse(f"{keys}match_commands = [\n{entries}]".encode()).match_commands == tuple(patterns)


def test_refusal_is_an_invalid_spec_with_a_parent_field() -> None:
    refused = refusal("scope = 5")
    assert isinstance(refused, InvalidSpec)
    assert (
        str(refused.below("data")) == 'line 1: data.scope: 5 is refused: write "host" (all but pods) or "all"'
    )


def test_name_with_blanks_or_argv_is_read_as_an_entry():
    config = parse(b'match_commands = [" java ", "Web Content", "argv:render"]')
    assert config.match_commands == ("java", "Web Content")
    assert [it.entry for it in config.programs] == ["argv:render"]


@pytest.mark.parametrize("mark", [b"", b"\xef\xbb\xbf"], ids=["plain", "byte order mark"])
def test_wrong_byte_is_named_with_its_line(mark: bytes) -> None:
    with pytest.raises(InvalidConfig, match=r"line 2: b'\\xe4'"):
        parse(mark + b'scope = "all"\n#\xe4\n')
