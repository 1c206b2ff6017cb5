"""The `5spot` command: the table of its sub-commands, each a module of `fivespot.cli.commands`."""

import io
import os
import sys

import click

from fivespot._version import VERSION
from fivespot.cli.lazy import Lazy, LazyGroup
from fivespot.cli.terminal import drop_output, escaped_output

_NAME = "5spot"
_COMPLETION = "_5SPOT_COMPLETE"
_INTERRUPTED = 130

COMMANDS = {
    "sandbox": Lazy("fivespot.cli.commands.sandbox:command", "Run 5-Spot on a cluster in this process."),
    "init": Lazy(
        "fivespot.cli.commands.init:command", "Print manifests for a spreadsheet of hosts, or for Nodes."
    ),
    "simulate": Lazy("fivespot.cli.commands.simulate:command", "Simulate machines and schedules."),
    "explain": Lazy("fivespot.cli.commands.explain:command", "Explain why a machine is up or down."),
    "status": Lazy("fivespot.cli.commands.status:command", "Show the fleet, and what needs attention."),
    "diff": Lazy("fivespot.cli.commands.diff:command", "Show what a change would do to the fleet."),
    "lint": Lazy("fivespot.cli.commands.lint:command", "Find what a cluster would refuse."),
    "migrate": Lazy("fivespot.cli.commands.migrate:command", "Convert manifests of finos/5-spot v1alpha1."),
    "calendar": Lazy("fivespot.cli.commands.calendar:command", "Print an exchange's calendar as a schedule."),
    "override": Lazy(
        "fivespot.cli.commands.override:command",
        "Keep machines in the cluster, or out of it, for a while.",
    ),
    "reclaim": Lazy(
        "fivespot.cli.commands.reclaim:command",
        "Take machines out at once, or release them.",
    ),
    "doctor": Lazy("fivespot.cli.commands.doctor:command", "Check everything that the controller needs."),
    "uninstall": Lazy(
        "fivespot.cli.commands.uninstall:command",
        "Delete all ScheduledMachines, and keep the machines.",
    ),
    "controller": Lazy("fivespot.cli.commands.controller:command", "Run the machine controller."),
    "provider": Lazy("fivespot.cli.commands.provider:command", "Run the controllers of the schedule kinds."),
    "manifests": Lazy("fivespot.cli.commands.manifests:command", "Print the installation, as YAML."),
    "systemd": Lazy("fivespot.cli.commands.systemd:command", "Print the files for a controller on a server."),
    "crds": Lazy("fivespot.cli.commands.crds:command", "Print the CustomResourceDefinitions, as YAML."),
    "docs": Lazy("fivespot.cli.commands.docs:command", "Print reference pages."),
}
"""To add a command, add a line here and a module to `fivespot.cli.commands`."""


def _print_version(ctx: click.Context, param: click.Parameter, value: bool) -> None:  # noqa: ARG001 - click's signature
    if not value or ctx.resilient_parsing:
        return
    # Three times as fast as zones.tzdata_version(). A test checks that both are the same.
    from tzdata import IANA_VERSION  # type: ignore[import-untyped]  # noqa: PLC0415 - for those who ask

    click.echo(f"5spot {VERSION} (tzdata {IANA_VERSION})")
    ctx.exit()


@click.group(cls=LazyGroup, lazy=COMMANDS, context_settings={"help_option_names": ["-h", "--help"]})
@click.option(
    "--version",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=_print_version,
    help="Show the version of 5-Spot and of its time zone data.",
)
def cli() -> None:
    """Lend machines that people own to a Kubernetes cluster while their owners do not need them."""


def main() -> None:
    """Entry point. Exit status: 0 done, 1 failed with a message, 2 usage, 130 interrupted."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        # The output must not depend on the locale.
        sys.stdout.reconfigure(encoding="utf-8", errors="backslashreplace")
    if _COMPLETION in os.environ:
        cli.main(prog_name=_NAME)
    sys.exit(run(sys.argv[1:]))


@escaped_output()
def run(arguments: list[str]) -> int:
    """Run a command, print its error, and return the exit status. Click's `main` fails on a closed pipe."""
    try:
        with cli.make_context(_NAME, arguments) as context:
            cli.invoke(context)
        if sys.stdout is not None:
            # Flush here: Python's flush at exit may fail, too, but with a message that is not ours.
            sys.stdout.flush()
    except click.exceptions.Exit as end:
        return end.exit_code
    except click.ClickException as error:
        error.show()
        return error.exit_code
    except (KeyboardInterrupt, click.Abort):
        click.echo("\nInterrupted.", err=True)
        return _INTERRUPTED
    except BrokenPipeError:
        # The reader has closed the pipe, as `head` does.
        drop_output()
    except OSError as error:
        drop_output()
        return _failed(error.strerror or str(error))
    except Exception as error:
        if not _is_ours(error):
            raise
        return _failed(str(error))
    return 0


def _failed(message: str) -> int:
    click.echo(f"Error: {message}", err=True)
    return 1


def _is_ours(error: Exception) -> bool:
    """Whether an error's message is for users. The import is late because `--version` does not need it."""
    from fivespot.core.errors import FivespotError  # noqa: PLC0415

    return isinstance(error, FivespotError)
