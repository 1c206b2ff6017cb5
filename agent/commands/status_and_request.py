"""`5spot-agent status` and `request`. They ask the running agent: only it has credentials."""

import json
import math
import sys
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import click

from fivespot.adapters.node import local_socket
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.options import setting
from fivespot.agent.commands.options import proc_root_option
from fivespot.agent.daemon.answers import CANCEL, KEEP, REQUEST, STATUS
from fivespot.core.agent.owner.keeping import why_not_until
from fivespot.core.agent.owner.status import LAST_RESORT
from fivespot.core.errors import InvalidSpec

_BUSY: Final = "The agent runs, but has not answered in time. Try again, with sudo if you can."

socket_option = setting(
    "--socket",
    type=click.Path(path_type=Path),
    default=local_socket.SOCKET,
    envvar="FIVESPOT_AGENT_SOCKET",
    metavar="FILE",
    help="Socket on which the running agent answers `status` and `request`.",
)


@click.command("status", short_help="Say whether this machine is lent, and why.")
@socket_option
@proc_root_option
def status_command(socket: Path, proc_root: str) -> None:
    """Say whether this machine is lent, why, and what gives it back.

    Every user may ask. The exit status is 1 if no agent answers.
    """
    _ask_agent_and_exit(socket, STATUS, Procfs(proc_root))


@click.command("request")
@click.option(
    "--until",
    metavar="TIME",
    help="Also keep the machine until this local time, such as 08:00, monday or 3h; at most a week. "
    "Only for a machine that stays in its cluster.",
)
@click.option("--cancel", is_flag=True, help="Take back an earlier --until.")
@socket_option
@proc_root_option
def request_command(until: str | None, socket: Path, proc_root: str, *, cancel: bool) -> None:
    """Ask for this machine back now, or keep it for a while.

    This is for the user who is logged in at the machine's screen, for root, and for the group that
    `request_group` in the configuration names (by default fivespot). Only root and that group may shorten
    or cancel the --until of another user.

    The exit status is 0 if the cluster has the request, and is known to obey it. Without --until, it is
    also 0 if the machine is not lent, and no other people's work stays on it.
    """
    if until is not None and cancel:
        raise click.UsageError("--cancel takes back what --until asks for; give only one")
    if cancel:
        question = CANCEL
    elif until is None:
        question = REQUEST
    else:
        question = b"%s %d" % (KEEP, _parse_until(until))
    _ask_agent_and_exit(socket, question, Procfs(proc_root))


def _parse_until(text: str) -> int:
    """Return --until as Unix seconds. Resolve it here: the running agent may have another time zone."""
    from fivespot.core.times.typed_time import parse_time  # noqa: PLC0415 - saves memory in `run`

    now = datetime.now(UTC)
    try:
        until = parse_time(text).resolve_on_host(now)
        problem = why_not_until(until, now)
    except InvalidSpec as error:
        problem = error.remedy
    except ImportError:
        problem = "this agent knows no names of time zones; write the local time"
    if problem:
        raise click.UsageError(f"--until is {text!r}: {problem}")
    return math.floor(until.timestamp())


def _ask_agent_and_exit(path: Path, question: bytes, procfs: Procfs) -> None:
    try:
        ok, lines = json.loads(local_socket.ask(path, question))
    except TimeoutError:
        ok = False
        lines = [_BUSY, LAST_RESORT]
    except (OSError, ValueError):
        ok = False
        lines = [f"No agent answers at {path}, so your programs may not give this machine back."]
        if procfs.kubernetes_process():
            lines += ["It is probably lent: Kubernetes runs on it.", LAST_RESORT]
        elif procfs.why_processes_are_hidden():
            lines += [
                "It is not known whether it is lent: you may not see the programs of others.",
                LAST_RESORT,
            ]
        else:
            lines += ["It is probably not lent: Kubernetes was not found among its programs."]
    # For `status`, a failure is also the answer that the user has asked for, so it goes to standard output.
    click.echo("\n".join(lines), err=not ok and question != STATUS)
    sys.exit(0 if ok else 1)
