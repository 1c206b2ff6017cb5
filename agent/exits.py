"""Turns the end of a command into a message and an exit status."""

import os
import sys
from typing import Final

import click

from fivespot.adapters.streams import escaped_streams
from fivespot.core.errors import FivespotError

SETTINGS: Final = {"help_option_names": ["-h", "--help"]}


@escaped_streams()
def execute(commands: click.Group) -> None:
    """Run the command of this process's arguments: 0 done, 1 failed with one message, 2 usage."""
    try:
        commands(prog_name="5spot-agent", standalone_mode=False)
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
