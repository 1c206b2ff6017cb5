"""The `5spot` command: the table of its sub-commands, each a module of `fivespot.cli.commands`."""

import atexit
import gc
import io
import os
import sys
import warnings

import click
lazy from tzdata import IANA_VERSION  # type: ignore[import-untyped]

from fivespot._version import VERSION
from fivespot.adapters.help import keep_words_whole
from fivespot.adapters.streams import drop_output
from fivespot.cli.lazy import Lazy, LazyGroup
from fivespot.cli.shared.printing.terminal import escaped_output
lazy from fivespot.cli.shared.installation.rules.roles import command_of
lazy from fivespot.cli.shared.remark_log import RemarkLog
lazy from fivespot.core.errors import FivespotError

_NAME = "5spot"
_COMPLETION = "_5SPOT_COMPLETE"
_INTERRUPTED = 130
_OBJECTS_OF_A_START = 150_000
"""A little more than the imports of a command for a cluster create. About a twentieth of them is garbage."""


def _table(**helps: str) -> dict[str, Lazy]:
    """Return the lazy commands by name. Each keyword names a module of `cli/commands`, with its help."""
    return {
        name.replace("_", "-"): Lazy(f"fivespot.cli.commands.{name}:command", text)
        for name, text in helps.items()
    }


JOBS = {
    "Try it and look things up": _table(
        sandbox="Run 5-Spot on a cluster in this process.",
        docs="Print reference pages.",
    ),
    "Write manifests": _table(
        init="Print manifests for a spreadsheet of hosts, or for Nodes.",
        calendar="Print a schedule from a timetable, or an exchange's calendar.",
        migrate="Convert manifests of finos/5-spot v1alpha1.",
    ),
    "Check them before you apply them": _table(
        lint="Find what a cluster would refuse.",
        simulate="Simulate machines and schedules.",
        diff="Show what a change would do to the fleet.",
    ),
    "Operate a fleet": _table(
        status="Show the fleet, and what needs attention.",
        history="Show the hours that each host was lent, and why not.",
        pool="Show borrowers what is lent now, and what comes next.",
        explain="Explain why a machine is up or down.",
        doctor="Check everything that the controller needs.",
        override="Keep machines in the cluster, or out of it, for a while.",
        reclaim="Take machines out at once, or release them.",
        kill_switch="Give hosts back at once, and keep them out.",
    ),
    "Install, run and remove 5-Spot": _table(
        manifests="Print the installation, as YAML.",
        crds="Print the CustomResourceDefinitions, as YAML.",
        systemd="Print the files for a controller on a server.",
        controller="Run the machine controller.",
        provider="Run the controllers of the schedule kinds.",
        uninstall="Delete all ScheduledMachines, and give hosts back.",
    ),
}
"""To add a command, add a line here and a module to `fivespot.cli.commands`."""

GUESSES = {
    "install setup deploy": "Run `5spot manifests --trial | kubectl apply -f -` for a controller in your "
    "terminal. For one in the cluster, see `5spot manifests --help`.",
    "version": "Run `5spot --version`.",
    "help": "Run `5spot --help`, or add --help to a command.",
    "get list ls": "Run `5spot status` to list the ScheduledMachines.",
    "describe why": "Run `5spot explain MACHINE`.",
    "validate check verify": "Run `5spot lint PATH` for manifests, or `5spot doctor` for a cluster.",
    "dry-run verdict plan": "Run `5spot simulate PATH --at now` for the verdicts, without a cluster.",
    "apply create": "Run `kubectl apply -f PATH`. To write manifests, see `5spot init --help`.",
    "run start": "Run `5spot controller run --with-providers`, or `5spot sandbox` without a cluster.",
    "stop drain": "Run `5spot override MACHINE off`, or in an emergency `5spot kill-switch MACHINE`.",
    "release": "Run `5spot reclaim release MACHINE`.",
    "delete remove destroy undeploy": "Run `kubectl delete sm MACHINE` for one machine. "
    "For all of 5-Spot, see `5spot uninstall --help`.",
    "demo": "Run `5spot sandbox`.",
    "agent": "The node agent is a program of its own: see `5spot-agent --help`.",
    "completion": f'In bash, run `eval "$({_COMPLETION}=bash_source 5spot)"`. In zsh, use zsh_source.',
}
"""The next step for commands that users expect, and that do not exist."""

keep_words_whole()


def _print_version(ctx: click.Context, param: click.Parameter, value: bool) -> None:  # noqa: ARG001 - click's signature
    if not value or ctx.resilient_parsing:
        return
    # Three times as fast as zones.tzdata_version(). A test checks that both are the same.
    click.echo(f"5spot {VERSION} (tzdata {IANA_VERSION})")
    ctx.exit()


@click.group(
    cls=LazyGroup, jobs=JOBS, guesses=GUESSES, context_settings={"help_option_names": ["-h", "--help"]}
)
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
        # A shell asks for tab completions. Click prints them and exits.
        cli.main(prog_name=_NAME)
    _postpone_first_collection()
    # Otherwise Python searches all objects for garbage while it exits, several times.
    atexit.register(gc.freeze)
    sys.exit(run(sys.argv[1:]))


def _postpone_first_collection() -> None:
    """Let the garbage collector wait until the start is over: it would search the modules again and again.

    The first collection restores the threshold. So a command that runs for long, or reads a large fleet,
    needs no code of its own to free its garbage.
    """
    threshold = gc.get_threshold()

    def restore(_phase: str, _counts: dict[str, int]) -> None:
        gc.set_threshold(*threshold)
        gc.callbacks.remove(restore)

    gc.callbacks.append(restore)
    gc.set_threshold(_OBJECTS_OF_A_START)


@escaped_output()
def run(arguments: list[str], log: RemarkLog | None = None) -> int:
    """Run a command, print its error, and return the exit status.

    This replaces click's `main`, which fails if the output is a closed pipe. `log` gets the remarks.
    """
    try:
        with cli.make_context(_NAME, arguments) as context:
            log = context.obj = log or RemarkLog()  # not earlier: --help and --version need not import it
            log.command = command_of(arguments)
            _invoke(context, log)
        if sys.stdout is not None:
            # Flush here: Python's flush at exit may fail, too, but with a message that is not ours.
            sys.stdout.flush()
    except click.exceptions.Exit as end:
        return end.exit_code
    except click.ClickException as error:
        error.show()
        return error.exit_code
    except KeyboardInterrupt, click.Abort:
        # Ctrl-C may come between the call of a coroutine and its first step.
        warnings.filterwarnings("ignore", "coroutine .* was never awaited", RuntimeWarning)
        click.echo("\nInterrupted.", err=True)
        return _INTERRUPTED
    except BrokenPipeError:
        # The reader has closed the pipe, as `head` does.
        drop_output()
    except OSError as error:
        drop_output()
        return _failed(error.strerror or str(error))
    except Exception as error:
        # Only our errors have a message for users.
        if not isinstance(error, FivespotError):
            raise
        return _failed(str(error))
    finally:
        if log is not None:
            log.close()
    return 0


def _invoke(context: click.Context, log: RemarkLog) -> None:
    try:
        cli.invoke(context)
    except (FivespotError, click.ClickException) as error:
        log.echo_before(error)
        raise


def _failed(message: str) -> int:
    click.echo(f"Error: {message}", err=True)
    return 1
