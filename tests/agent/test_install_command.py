"""The arguments that `5spot-agent install` refuses before it touches the host."""

import pytest
from click.testing import CliRunner

from fivespot.agent.main import cli


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--program=steam", "--from-cluster"], "--program and --from-cluster both say"),
        (["--on-unlock", "--config=reclaim.toml"], "--on-unlock and --config both say"),
        (["--program=steam", "--program="], "--program '' cannot be looked for"),
        (["--program=steam*"], "--program 'steam*' never matches: the node agent knows no wildcards"),
        (["--program=exe:steam"], "--program 'exe:steam' never matches: exe: is none of the prefixes"),
        ([f"--program=game{number}" for number in range(101)], "write at most 100"),
    ],
)
def test_wrong_programs_are_a_usage_error(arguments: list[str], message: str) -> None:
    done = CliRunner().invoke(cli, ["install", *arguments])
    assert done.exit_code == 2
    assert message in done.output
