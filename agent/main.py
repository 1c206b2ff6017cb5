"""The `5spot-agent` command."""

import socket
import sys

import click

if sys.platform == "win32":
    # The imports below would fail.
    sys.exit("Error: the agent runs only on Linux, and `5spot-agent pack` only on Linux and macOS")

from fivespot._version import VERSION
from fivespot.adapters.help import HintingGroup, keep_words_whole
from fivespot.adapters.repeated_options import checked_repeats
from fivespot.agent.commands import match, owner_first, pack, run, status_and_request
from fivespot.agent.commands.check import command as check
from fivespot.agent.commands.install import command as install
from fivespot.agent.exits import SETTINGS, execute
from fivespot.core.errors import FivespotError

GUESSES = {
    "version": "Run `5spot-agent --version`.",
    "help": "Run `5spot-agent --help`, or add --help to a command.",
    "get list ls": "Run `5spot-agent status` for this host, or `5spot-agent match` for its programs.",
    "validate verify lint doctor": "Run `5spot-agent check`.",
    "start": "Run `5spot-agent run`. For a service, see `5spot-agent install --help`.",
    "reclaim": "Run `5spot-agent request` to take this host back.",
    "completion": 'In bash, run `eval "$(_5SPOT_AGENT_COMPLETE=bash_source 5spot-agent)"`. '
    "In zsh, use zsh_source.",
}
"""The next step for commands that users expect, and that do not exist."""

keep_words_whole()


class _Commands(HintingGroup):
    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        name, command, rest = super().resolve_command(ctx, args)
        if command is not None and not ctx.resilient_parsing:
            checked_repeats(ctx, command, rest)  # without a warning: our own unit may repeat --log-format
        return name, command, rest


@click.group(cls=_Commands, guesses=GUESSES, context_settings=SETTINGS)
@click.version_option(VERSION, prog_name="5spot-agent", message="%(prog)s %(version)s")
@click.pass_context
def cli(context: click.Context) -> None:
    """Request a machine back from its cluster when its owner starts a program."""
    if not hasattr(socket, "AF_NETLINK") and context.invoked_subcommand != "pack":
        raise FivespotError("the agent runs only on Linux; `5spot-agent pack FILE` writes it for such a host")


cli.add_command(run.command)
cli.add_command(status_and_request.status_command)
cli.add_command(status_and_request.request_command)
cli.add_command(check.command)
cli.add_command(match.command)
cli.add_command(pack.command)
cli.add_command(install.install_command)
cli.add_command(install.uninstall_command)
cli.add_command(owner_first.command)


def main() -> None:
    """Entry point."""
    execute(cli)
