"""Write the options in docs/commands.md, from the help of both programs.

Neither program may import the other, so this is no command.
"""

import inspect
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import NamedTuple

import click

from fivespot.agent.main import cli as agent
from fivespot.cli.main import cli
from tests.cli.running import ROOT

PAGE = ROOT / "docs" / "commands.md"
_GENERATED_FROM_HERE = "<!-- `make generate` writes the rest from the help of the commands. -->"


class Option(NamedTuple):
    name: str
    flags: str
    text: str


def command_reference() -> str:
    """Return docs/commands.md with a new list of commands and options. Keep its handwritten sections."""
    programs = {
        name: list(_leaves(click.Context(command, info_name=name, **command.context_settings)))
        for name, command in (("5spot", cli), ("5spot-agent", agent))
    }
    parts = [
        PAGE.read_text().partition(_GENERATED_FROM_HERE)[0] + _GENERATED_FROM_HERE,
        "## All commands",
        "`COMMAND --help` says more about each one.",
        "\n".join(f"* `{name}`: {', '.join(map(_link, found))}" for name, found in programs.items()),
    ]
    for name, found in programs.items():
        shared, heading = _shared(found), f"Shared options of {name}"
        parts += [part for ctx in found for part in _section(ctx, shared, heading)]
        parts += [f"## {heading}", _listed(shared)]
    return "\n\n".join(parts) + "\n"


def _leaves(ctx: click.Context) -> Iterator[click.Context]:
    if not isinstance(ctx.command, click.Group):
        yield ctx
        return
    for name in ctx.command.list_commands(ctx):
        if (command := ctx.command.get_command(ctx, name)) is not None and not command.hidden:
            yield from _leaves(click.Context(command, parent=ctx, info_name=name))


def _anchor(heading: str) -> str:
    return "#" + heading.lower().replace(" ", "-")


def _link(ctx: click.Context) -> str:
    return f"[{ctx.command_path.partition(' ')[2]}]({_anchor(ctx.command_path)})"


def _options(ctx: click.Context) -> list[Option]:
    return [
        Option(next(name for name in param.opts if name.startswith("--")), *record)
        for param in ctx.command.params
        if isinstance(param, click.Option) and (record := param.get_help_record(ctx))
    ]


def _shared(commands: Iterable[click.Context]) -> list[Option]:
    """Return the options that several commands have; of those with one name, the most common."""
    found: dict[str, Option] = {}
    for option, count in Counter(option for ctx in commands for option in _options(ctx)).most_common():
        if count > 1:
            found.setdefault(option.name, option)
    return sorted(found.values())


def _section(ctx: click.Context, shared: list[Option], heading: str) -> Iterator[str]:
    yield f"## {ctx.command_path}"
    if arguments := ctx.command.collect_usage_pieces(ctx)[1:]:
        yield f"`{ctx.command_path} {' '.join(arguments)}`"
    yield inspect.cleandoc(ctx.command.help or "").partition("\f")[0].strip().split("\n\n")[0]
    options = _options(ctx)
    if own := [option for option in options if option not in shared]:
        yield _listed(own)
    if names := [f"`{option.name}`" for option in options if option in shared]:
        yield f"[Shared options]({_anchor(heading)}): {', '.join(names)}."


def _listed(options: Iterable[Option]) -> str:
    return "\n".join(f"* `{option.flags}`: {_meaning(option)}" for option in options)


def _meaning(option: Option) -> str:
    return " ".join(option.text.replace("[default: no]", "").replace("[default: none]", "").split())


if __name__ == "__main__":
    PAGE.write_text(command_reference())
