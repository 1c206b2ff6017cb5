"""`5spot-agent status` and `request`, and the running agent's answers. Only that agent has credentials."""

import atexit
import functools
import json
import sys
from pathlib import Path
from threading import Thread
from typing import Final

import attrs
import click

from fivespot.adapters.node import local_socket
from fivespot.adapters.node.local_socket import Caller
from fivespot.adapters.node.procfs import Procfs
from fivespot.adapters.options import setting
from fivespot.agent.options import proc_root_option
from fivespot.agent.reporter import Reporter
from fivespot.agent.status import Status
from fivespot.agent.watcher import Watcher
from fivespot.core.agent.owner import LAST_RESORT, Loan, refusal, request_lines, status_lines

_STATUS: Final = b"status"
_REQUEST: Final = b"request"
_PATIENCE: Final = 3.0
"""Seconds for which an answer waits for the API server."""
_HANGS: Final = 10.0
"""Seconds without a step of the watcher after which `status` says that it hangs."""

socket_option = setting(
    "--socket",
    type=click.Path(path_type=Path),
    default="/run/5spot/agent.sock",
    envvar="FIVESPOT_AGENT_SOCKET",
    metavar="FILE",
    help="Socket on which the running agent answers `status` and `request`.",
)


@click.command("status")
@socket_option
@proc_root_option
def status_command(socket: Path, proc_root: str) -> None:
    """Say whether this machine is lent, and what gives it back.

    Every user may ask. The exit status is 1 if no agent answers.
    """
    _ask(socket, _STATUS, Procfs(proc_root))


@click.command("request")
@socket_option
@proc_root_option
def request_command(socket: Path, proc_root: str) -> None:
    """Ask for this machine back now.

    This needs root, or the group that `request_group` in the configuration names (by default fivespot). The
    exit status is 0 if the cluster has the request, or the machine is not lent.
    """
    _ask(socket, _REQUEST, Procfs(proc_root))


def answer_owner(path: Path, reporter: Reporter, watcher: Watcher, procfs: Procfs, status: Status) -> None:
    """Answer both commands in a thread. Without its socket, as in a pod, the agent still does all else."""
    try:
        server = local_socket.listen(path)
    except OSError as error:
        status.log("info", f"`status` and `request` are not available: {path}: {error.strerror or error}")
        return
    atexit.register(path.unlink, missing_ok=True)
    # The socket shows that no other agent uses this file.
    reporter.keep_in(path.with_suffix(".waiting"))
    answer = functools.partial(_answer, reporter, watcher, procfs)
    Thread(target=local_socket.serve, args=(server, answer), name="owner", daemon=True).start()


def _answer(reporter: Reporter, watcher: Watcher, procfs: Procfs, question: bytes, caller: Caller) -> bytes:
    if question == _STATUS:
        loan = _loan(reporter, procfs)
        hangs, problem = watcher.stalled_for > _HANGS, watcher.unlocks.problem
        no_logind = "logind has not answered yet" if problem is None else problem
        said = status_lines(
            loan, watcher.config, hangs=hangs, no_logind=no_logind, source=watcher.source.name
        )
        ok, lines = True, list(said)
    elif question == _REQUEST:
        ok, lines = _request(reporter, procfs, caller, watcher.config.request_group)
    else:
        ok, lines = False, ["The running agent does not know this command."]
    return json.dumps([ok, lines]).encode()


def _request(reporter: Reporter, procfs: Procfs, caller: Caller, group: str) -> tuple[bool, list[str]]:
    facts = Procfs().read(caller.pid)
    if refused := refusal(facts, is_root=caller.uid == 0, is_member=caller.is_in(group), group=group):
        return False, [refused]
    reporter.submit(f"owner-request: uid {caller.uid}")
    loan = _loan(reporter, procfs)
    return loan.is_settled, request_lines(loan)


def _loan(reporter: Reporter, procfs: Procfs) -> Loan:
    """Return the loan's state. Pods can lack a Node: a failed reset, a wrong --node-name or --kubeconfig."""
    loan = reporter.loan(_PATIENCE)
    return attrs.evolve(loan, runs_kubernetes=loan.node is None and bool(procfs.kubernetes_process()))


def _ask(path: Path, question: bytes, procfs: Procfs) -> None:
    try:
        ok, lines = json.loads(local_socket.ask(path, question))
    except (OSError, ValueError):
        ok, lines = False, [f"No agent answers at {path}, so your programs may not give this machine back."]
        if procfs.kubernetes_process():
            lines += ["It is probably lent: Kubernetes runs on it.", LAST_RESORT]
        else:
            lines += ["It is probably not lent: Kubernetes was not found among its programs."]
    click.echo("\n".join(lines), err=not ok and question == _REQUEST)
    sys.exit(0 if ok else 1)
