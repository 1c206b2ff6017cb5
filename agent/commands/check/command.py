"""`5spot-agent check`: whether the agent works on this machine, and what to do if not."""

import sys
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import click

from fivespot.adapters.kube.client.errors import Unavailable
from fivespot.adapters.node.detector import open_detector
from fivespot.adapters.node.power import power_supplies
from fivespot.adapters.node.processor_time import processor_times
from fivespot.adapters.node.service import installed_unit
from fivespot.agent.commands.ask_service import ask_service
from fivespot.agent.commands.check.installed import as_installed, is_about_service
from fivespot.agent.commands.options import Options, shared_options
from fivespot.agent.commands.survey import Found, guess_warnings, near_miss_advice, survey
from fivespot.agent.config.file import load_armed
from fivespot.agent.config.node_list import read_copy
from fivespot.agent.kube.access import NoAccess
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.config.mistakes import config_mistakes
from fivespot.core.agent.config.node_list import COPY_PATH, SOURCE, parse_listed
from fivespot.core.agent.install.service_health import ServiceHealth, ServiceState
from fivespot.core.agent.install.units import follows_node
from fivespot.core.agent.matching.match import Hit
from fivespot.core.agent.matching.near import Nearness
from fivespot.core.agent.node import NodeState, identity_problem
from fivespot.core.agent.owner.load import ProcessorUsage, load_text
from fivespot.core.agent.owner.obstacles import obstacles, session_count
from fivespot.core.agent.owner.power import is_on_battery
from fivespot.core.agent.owner.sleep import lock_end
from fivespot.core.agent.owner.stopping import stop_warnings
from fivespot.core.errors import FivespotError
from fivespot.core.protocol.features import UNLOCK
from fivespot.core.protocol.node_metadata import node_patch
from fivespot.core.protocol.request import request_annotations
from fivespot.core.texts.phrases import count_with_noun, join_first_names

_SERVICE_TIMEOUT: Final = 15.0
"""Seconds. By then, a connection that hangs has timed out in the service."""
_NOT_TESTED: Final = (
    "this command has not tested the right to patch the Node, nor the Node's settings for load and sleep; "
    "for that, it needs sudo and the service's proxy variables. It could not read the Node"
)


@click.command("check")
@shared_options
def command(options: Options) -> None:
    """Test the installed service, and everything that `run` needs.

    If a test fails, the command says what to do, and exits with status 1. It changes nothing.
    Warnings name what would keep this host from being lent or given back, such as a locker that reports
    no lock, or a desktop that suspends too early.
    Without --config, it tests the list that the installed agent uses. It also takes the other options of
    that agent, such as --kubeconfig, unless you give them.

    If the service is installed, it has to run, and to be able to use its Node. If it can, this command need
    not reach the cluster itself. Another --kubeconfig, --node-name or --config skips the service.
    """
    unit = ""
    with suppress(OSError):
        unit = installed_unit("/")
    asks_service = is_about_service(options, unit)
    options = as_installed(options, unit)
    read = _read_node(options)
    node = read if isinstance(read, NodeState) else None
    service = ask_service(unit, _SERVICE_TIMEOUT, node_exists=node is not None) if asks_service else None
    service_connects = service is not None and service.state is ServiceState.CONNECTED
    only_service_connects = service_connects and isinstance(read, NoAccess | Unavailable)
    config: AgentConfig | FivespotError
    try:
        config = _load_config(options, node, has_current_copy=only_service_connects and follows_node(unit))
    except FivespotError as error:
        config = error
    # If the configuration cannot be loaded, its own test reports the error. The other tests use the defaults.
    usable_config = config if isinstance(config, AgentConfig) else AgentConfig()
    # Each test is a generator that starts only in `_run_test`. The test `processes` then fills `found`, which
    # the warnings need afterwards.
    found: list[Found] = []
    tests = (
        ("configuration", _test_configuration(options, config)),
        ("processes", _test_processes(options, usable_config, node, found)),
        ("detector", _test_detector(options, usable_config)),
        ("logind", _test_logind(usable_config)),
        ("node", iter(["the service has read it"]) if only_service_connects else _test_node(options)),
        ("load", _test_load(options, node)),
        ("sleep lock", _test_sleep_lock(node)),
        ("service", _test_service(service)),
    )
    passed = [_run_test(name, lines) for name, lines in tests]
    warnings = [
        *config_mistakes(usable_config),
        *near_miss_advice(found, Nearness.CASE),
        *guess_warnings(found),
        *_host_warnings(options, usable_config, node, found),
    ]
    if service is not None and service.is_unknown:
        warnings.append(service.text)
    if only_service_connects:
        warnings.append(f"{_NOT_TESTED}: {read}")
    for text in warnings:
        click.echo(f"Warning: {text}", err=True)
    sys.exit(0 if all(passed) else 1)


def _run_test(name: str, lines: Iterator[str]) -> bool:
    """Print the lines of a test, which runs while they are read. Return whether it has passed."""
    try:
        for line in lines:
            click.echo(f"ok      {name:<14} {line}")
    except FivespotError as error:
        click.echo(f"FAILED  {name:<14} {error}")
        return False
    return True


def _load_config(options: Options, node: NodeState | None, *, has_current_copy: bool) -> AgentConfig:
    options.require_list()
    if not options.from_node:
        return load_armed(options.config)
    if has_current_copy:
        return parse_listed(read_copy(Path(COPY_PATH)))
    if node is None:
        raise FivespotError(f"the list of {SOURCE} is on its Node, which cannot be read")
    return parse_listed(node.config_text)


def _test_configuration(options: Options, config: AgentConfig | FivespotError) -> Iterator[str]:
    if isinstance(config, FivespotError):
        raise config
    source = SOURCE if options.from_node else options.config
    yield f"{source} looks for {', '.join(config.request_cause_texts)}"


def _test_processes(
    options: Options, config: AgentConfig, node: NodeState | None, found: list[Found]
) -> Iterator[str]:
    """Also add the matches and near misses to `found`."""
    if problem := options.procfs.why_processes_are_hidden():
        raise FivespotError(problem)
    surveyed = survey(config, options.procfs)
    found += surveyed.found
    yield f"{count_with_noun(surveyed.processes, 'process', 'processes')} can be read"
    when = "when a loan begins" if node is not None and node.closed else "at once"
    for process in surveyed.found:
        if isinstance(process.answer, Hit):
            of_user = f" of {process.details.user}" if process.details else ""
            runs = "may be running" if process.answer.guess else "runs"
            yield (
                f"{process.answer.pattern} {runs} now (process {process.facts.pid}{of_user}): "
                f"`run` would request the machine back {when}"
            )


def _read_node(options: Options) -> NodeState | FivespotError:
    try:
        with closing(options.client()) as client:
            return client.read()
    except FivespotError as error:
        return error


def _test_service(service: ServiceHealth | None) -> Iterator[str]:
    if service is None or service.is_unknown:
        return
    if not service.is_normal:
        raise FivespotError(service.text)
    yield service.text


def _test_detector(options: Options, config: AgentConfig) -> Iterator[str]:
    interval = config.poll_interval.total_seconds()
    detector = open_detector(options.detector_choice, options.procfs, interval)
    detector.source.close()
    yield f"{detector.name}: {detector.reason}"


def _test_logind(config: AgentConfig) -> Iterator[str]:
    if UNLOCK not in config.triggers:
        return
    from fivespot.adapters.node.logind import sessions  # noqa: PLC0415 - saves memory in `run`

    yield session_count(sessions())


def _host_warnings(
    options: Options, config: AgentConfig, node: NodeState | None, found: list[Found]
) -> list[str]:
    from fivespot.adapters.node.stop_settings import read_stop_settings  # noqa: PLC0415 - saves memory
    from fivespot.agent.commands.check.closed_folders import closed_folder_warnings  # noqa: PLC0415
    from fivespot.agent.commands.check.desk import read_desk  # noqa: PLC0415 - the same
    from fivespot.agent.commands.check.owner_first import owner_first_warnings  # noqa: PLC0415 - the same

    matches = {each.facts.pid: each.answer.pattern for each in found if isinstance(each.answer, Hit)}
    desk = read_desk(options.procfs, node, matches, on_unlock=UNLOCK in config.triggers)
    return [
        *obstacles(desk),
        *stop_warnings(read_stop_settings()),
        *owner_first_warnings(options.procfs),
        *closed_folder_warnings(config.patterns),
    ]


def _test_load(options: Options, node: NodeState | None) -> Iterator[str]:
    if node is None or node.load_limit is None:
        return
    usage = ProcessorUsage().with_reading(time.monotonic(), processor_times(options.load_cgroups))
    time.sleep(1)
    usage = usage.with_reading(time.monotonic(), processor_times(options.load_cgroups))
    groups = join_first_names(usage.counters, 5) or f"none of {options.load_cgroups} exists now"
    cores_used = usage.used / usage.seconds
    yield f"{groups}: {load_text(cores_used, usage.seconds, node.load_limit)}"


def _test_sleep_lock(node: NodeState | None) -> Iterator[str]:
    if node is None or not (lock_end(node) or node.wants_timer):
        return
    from fivespot.adapters.node.sleep import block_sleep  # noqa: PLC0415 - saves memory in `run`

    block_sleep("5spot-agent check").close()
    battery = "; the host runs on battery, so it may sleep now" if is_on_battery(power_supplies()) else ""
    yield f"logind grants it{battery}"


def _test_node(options: Options) -> Iterator[str]:
    with closing(options.client()) as client:
        node = client.read()
        yield f"{client.name} exists{', and carries a reclaim request' if node.has_reclaim_request else ''}"
        host = options.host()
        if host is not None:
            if problem := identity_problem(client.name, host, node.identity):
                raise FivespotError(problem)
            yield "it is the Node of this host"
        if node.closed:
            yield "it is closed, so this machine is not lent; the kubelet and the DaemonSets keep running"
        client.patch(node_patch(node.uid, request_annotations("check", datetime.now(UTC))), dry_run=True)
        yield "the API server would accept a reclaim request"
