"""Turns the end of a command into a message and an exit status."""

import sys
from typing import Final, TextIO

import click

from fivespot.adapters.streams import drop_output, escaped_streams
from fivespot.core.errors import FivespotError

SETTINGS: Final = {"help_option_names": ["-h", "--help"]}


@escaped_streams()
def execute(commands: click.Group) -> None:
    """Run the command in this process's arguments, and turn its errors into a message and an exit status.

    The status is 0 for success, 1 for a failure, 2 for wrong usage, and 130 after Ctrl-C.
    """
    # Keep the real stream for `_flush`. If the reader closes the pipe, click exits with 1, and replaces
    # `sys.stdout` with a wrapper that hides the error.
    output = sys.stdout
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
    except FivespotError as error:
        click.echo(f"Error: {error}", err=True)
        sys.exit(1)
    finally:
        _flush(output)


def _flush(output: TextIO | None) -> None:
    """Flush the output, or discard it if the reader has closed the pipe, as `head` does.

    Otherwise Python would report the broken pipe at exit.
    """
    try:
        if output is not None:
            output.flush()
    except BrokenPipeError:
        drop_output()
