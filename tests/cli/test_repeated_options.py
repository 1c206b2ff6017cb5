"""No command drops the input of an option because the option is given again."""

from collections.abc import Iterator

import click
import pytest

from fivespot.adapters.repeated_options import checked_repeats
from fivespot.agent.main import cli as agent
from fivespot.cli.main import cli
from tests.cli.init_runs import of_sheet, printed
from tests.cli.running import run

SHEET = "node\ndesk-1\n"


def test_second_input_is_refused(subtests):
    for line, option in (
        ("init a.csv --like a --like=b", "--like"),
        ("simulate a.yaml --to a --for b", "--to/--for"),
        ("history --month a --month b", "--month"),
        ("reclaim request desk-1 --reason a --reason b --reason a", "--reason"),
    ):
        with subtests.test(line):
            ended = run(*line.split())
            assert (ended.status, ended.out) == (2, "")
            assert f"{option} takes one value, but got 'a' and 'b'" in ended.err
            assert f"Usage: 5spot {line.split()[0]} " in ended.err


def test_agent_refuses_a_second_input():
    with pytest.raises(click.UsageError, match="--config takes one value"):
        agent.main(["match", "--config=a", "--config=b"], standalone_mode=False)


def test_same_value_twice_drops_nothing(tmp_path):
    flags = ("--timezone=Asia/Tokyo", "-n", "lab")
    assert of_sheet(tmp_path, SHEET, *flags, *flags) == of_sheet(tmp_path, SHEET, *flags)
    assert "takes one value" not in run("history", "--month", "--month=this").err


def test_output_and_namespace_keep_the_last(tmp_path):
    ended = of_sheet(tmp_path, SHEET, "-o", "json", "-o", "yaml", "-n", "a", "--namespace", "b")
    assert printed(ended)[-1]["metadata"]["namespace"] == "b"
    assert ended.codes().count("OptionRepeated") == 2


def test_services_keep_the_last_of_each_option():
    for program, line in (
        (cli, "controller run --max-draining=1 --max-draining=2"),
        (agent, "run --config=a --config=b"),
    ):
        name, *args = line.split()
        parent = click.Context(program)
        assert len(checked_repeats(parent, program.get_command(parent, name), args)) == 1


def commands(parent: click.Context, command: click.Command) -> Iterator[tuple[click.Context, click.Command]]:
    yield parent, command
    if isinstance(command, click.Group):
        for name in command.list_commands(parent):
            yield from commands(parent, command.get_command(parent, name))


def test_each_option_with_one_value_notices_a_second():
    for program in (cli, agent):
        for parent, command in commands(click.Context(program, **program.context_settings), program):
            for option in command.params:
                if isinstance(option, click.Option) and not (option.multiple or option.is_flag):
                    name = option.opts[0]
                    try:
                        assert checked_repeats(parent, command, [name, "a", name, "b"]) == [name]
                    except click.UsageError as error:
                        assert error.message.startswith(name)  # noqa: PT017 - either result is right
