"""`5spot-agent check`: whether `run` would work on this machine, and what to do if not."""

import sys
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime

import click

from fivespot.adapters.node.detector import open_detector
from fivespot.agent.match import survey
from fivespot.agent.options import Options, shared_options
from fivespot.agent.settings import UnusableConfig, load_armed
from fivespot.core.agent.config import AgentConfig
from fivespot.core.agent.match import Hit
from fivespot.core.agent.node import identity_problem, request_patch
from fivespot.core.errors import FivespotError
from fivespot.core.text import counted


@click.command("check")
@shared_options
def command(options: Options) -> None:
    """Test everything that `run` needs.

    If a test fails, the command says what to do, and exits with status 1. It changes nothing.
    """
    tests = (
        ("configuration", _configuration),
        ("processes", _processes),
        ("detector", _detector),
        ("logind", _logind),
        ("node", _node),
    )
    failed = False
    for name, test in tests:
        try:
            for line in test(options):
                click.echo(f"ok      {name:<14} {line}")
        except FivespotError as error:
            failed = True
            click.echo(f"FAILED  {name:<14} {error}")
    sys.exit(1 if failed else 0)


def _configuration(options: Options) -> Iterator[str]:
    config = load_armed(options.config)
    unlock = ("an unlock or a login",) if config.on_unlock else ()
    yield f"{options.config} looks for {', '.join((*config.looks_for, *unlock))}"


def _usable_config(options: Options) -> AgentConfig:
    """Return the configuration, or the defaults: the test of the configuration reports its problem."""
    try:
        return load_armed(options.config)
    except UnusableConfig:
        return AgentConfig()


def _processes(options: Options) -> Iterator[str]:
    if problem := options.procfs.hidden_problem():
        raise FivespotError(problem)
    surveyed = survey(_usable_config(options), options.procfs)
    yield f"{counted(surveyed.processes, 'process', 'processes')} can be read"
    closed = any(isinstance(each.answer, Hit) for each in surveyed.found) and _is_closed(options)
    when = "when a loan begins" if closed else "at once"
    for each in surveyed.found:
        if isinstance(each.answer, Hit):
            by = f" of {each.details.user}" if each.details else ""
            yield (
                f"{each.answer.pattern} runs now (process {each.facts.pid}{by}): "
                f"`run` would request the machine back {when}"
            )


def _is_closed(options: Options) -> bool:
    """Return False if the Node cannot be read: the test of the Node reports that."""
    try:
        with closing(options.client()) as client:
            return client.read().closed
    except FivespotError:
        return False


def _detector(options: Options) -> Iterator[str]:
    interval = _usable_config(options).poll_interval.total_seconds()
    detector = open_detector(options.choice, options.procfs, interval)
    detector.source.close()
    yield f"{detector.name}: {detector.reason}"


def _logind(options: Options) -> Iterator[str]:
    if not _usable_config(options).on_unlock:
        return
    from fivespot.adapters.node.logind import sessions  # noqa: PLC0415 - saves memory in `run`

    desktops = [session for session in sessions() if session.is_desktop]
    yield f"{counted(len(desktops), 'desktop session')}, {sum(it.locked for it in desktops)} locked"


def _node(options: Options) -> Iterator[str]:
    client = options.client()
    node = client.read()
    yield f"{client.name} exists{', and carries a reclaim request' if node.requested else ''}"
    host = options.host()
    if host is not None:
        if problem := identity_problem(client.name, host, node.identity):
            raise FivespotError(problem)
        yield "it is the Node of this host"
    if node.closed:
        yield "it is closed, so this machine is not lent; the kubelet and the DaemonSets keep running"
    client.patch(request_patch(node.uid, "check", datetime.now(UTC)), dry_run=True)
    yield "the API server would accept a reclaim request"
