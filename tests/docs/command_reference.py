"""Print docs/commands.md, from the help of both programs. Neither program may import the other, so this is no command."""

import inspect
import textwrap
from collections.abc import Iterator

import click

from fivespot.agent.main import cli as agent
from fivespot.cli.main import cli


def command_reference() -> str:
    programs = (("5spot", cli), ("5spot-agent", agent))
    found = [
        ctx
        for name, command in programs
        for ctx in _leaves(click.Context(command, info_name=name, **command.context_settings))
    ]
    index = [
        f"| [`{ctx.command_path}`](#{ctx.command_path.replace(' ', '-')}) | {ctx.command.get_short_help_str(200)} |"
        for ctx in found
    ]
    parts = [
        "<!-- Made from the help of the commands; change that and run `make generate`. -->",
        "# Commands",
        "[command-line.md](command-line.md) has what all commands share: names, times, kubeconfigs and exit statuses.",
        "\n".join(["| command | what it does |", "| --- | --- |", *index]),
        *(part for ctx in found for part in _section(ctx)),
    ]
    return "\n\n".join(parts) + "\n"


def _leaves(ctx: click.Context) -> Iterator[click.Context]:
    if not isinstance(ctx.command, click.Group):
        yield ctx
        return
    for name in ctx.command.list_commands(ctx):
        if (command := ctx.command.get_command(ctx, name)) is not None and not command.hidden:
            yield from _leaves(click.Context(command, parent=ctx, info_name=name))


def _section(ctx: click.Context) -> Iterator[str]:
    yield f"## {ctx.command_path}"
    yield f"`{ctx.command_path} {' '.join(ctx.command.collect_usage_pieces(ctx))}`"
    for paragraph in inspect.cleandoc(ctx.command.help or "").partition("\f")[0].strip().split("\n\n"):
        # In click, \b marks a paragraph that keeps its lines.
        yield f"```text\n{textwrap.dedent(paragraph[2:])}\n```" if paragraph.startswith("\b") else paragraph
    if options := [record for param in ctx.command.params if (record := param.get_help_record(ctx))]:
        rows = (f"| `{_cell(flags)}` | {_cell(text)} |" for flags, text in options)
        yield "\n".join(["| option | meaning |", "| --- | --- |", *rows])


def _cell(text: str) -> str:
    return " ".join(text.split()).replace("|", "\\|")


if __name__ == "__main__":
    print(command_reference(), end="")
