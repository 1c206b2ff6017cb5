"""A group that imports a command only when it runs, so that `--help` and `--version` are quick."""

import importlib
from collections.abc import Mapping
from typing import Any, NamedTuple

import click

from fivespot.adapters.help import HintingGroup
from fivespot.adapters.repeated_options import checked_repeats
lazy from fivespot.cli.shared.remark_log import RemarkLog
lazy from fivespot.core.public.remarks import warning


class Lazy(NamedTuple):
    """A command that is not imported yet.

    This is no attrs class, because importing attrs would take a tenth of the time of `--version`.

    Attributes:
        target: where the command is defined, as `module:attribute`.
        help: one line for the list of commands.
    """

    target: str
    help: str

    def load(self) -> click.Command:
        """Import the command."""
        module, _, attribute = self.target.partition(":")
        command = getattr(importlib.import_module(module), attribute)
        if not isinstance(command, click.Command):
            raise TypeError(f"{self.target} is not a command")
        return command


class LazyGroup(HintingGroup):
    """A click group that imports its commands on demand.

    `jobs` maps each heading of the help to its commands. The help lists them in that order.
    """

    # ruff: noqa: ARG002 - the signatures are click's

    def __init__(self, *args: Any, jobs: Mapping[str, Mapping[str, Lazy]], **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.jobs = jobs
        self.lazy = {name: entry for table in jobs.values() for name, entry in table.items()}

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return the names of all commands, without importing them."""
        return list(self.lazy)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Import the command that is about to run."""
        entry = self.lazy.get(cmd_name)
        return entry.load() if entry else None

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Find the command, and refuse repeated options or warn of them."""
        name, command, rest = super().resolve_command(ctx, args)
        if command is not None and not ctx.resilient_parsing:
            for option in checked_repeats(ctx, command, rest):
                text = f"{option} takes one value; only the last one applies"
                ctx.ensure_object(RemarkLog).echo([warning("OptionRepeated", option, text)])
        return name, command, rest

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List the commands in `--help`, under their headings; click's own method would import them all."""
        width = max(map(len, self.lazy))
        for job, table in self.jobs.items():
            with formatter.section(job):
                formatter.write_dl([(name.ljust(width), entry.help) for name, entry in table.items()])
