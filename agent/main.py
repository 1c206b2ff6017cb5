"""The `5spot-agent` command."""

import os
import sys

import click

from fivespot._version import VERSION
from fivespot.adapters.streams import escaped_streams
from fivespot.agent import check, install, match, owner_commands, owner_first, pack, run
from fivespot.core.errors import FivespotError


@click.group(context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(VERSION, prog_name="5spot-agent", message="%(prog)s %(version)s")
def cli() -> None:
    """Request a machine back from its cluster when its owner starts a program."""


cli.add_command(run.command)
cli.add_command(owner_commands.status_command)
cli.add_command(owner_commands.request_command)
cli.add_command(check.command)
cli.add_command(match.command)
cli.add_command(pack.command)
cli.add_command(install.install_command)
cli.add_command(install.uninstall_command)
cli.add_command(owner_first.command)


@escaped_streams()
def main() -> None:
    """Entry point: 0 done, 1 failed with one message, 2 usage."""
    try:
        cli(prog_name="5spot-agent", standalone_mode=False)
    except click.exceptions.Exit as end:
        sys.exit(end.exit_code)
    except click.ClickException as error:
        error.show()
        sys.exit(error.exit_code)
    except click.Abort:
        click.echo("Aborted!", err=True)
        sys.exit(130)
    except BrokenPipeError:
        # The reader has closed the pipe, as `head` does. Python's flush at exit must not fail again.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        sys.exit(0)
    except FivespotError as error:
        click.echo(f"Error: {error}", err=True)
        sys.exit(1)
