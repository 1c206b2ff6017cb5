"""`5spot-agent run`: request the machine back when a program of its owner starts."""

import functools
import os
import signal
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from threading import Event, Thread
from typing import Final

import click

from fivespot.adapters.node.files import read_file, replace_file
from fivespot.adapters.node.service import own_unit
from fivespot.adapters.node.state_files import DAMAGE
from fivespot.adapters.node.systemd import notify_ready
from fivespot.adapters.node.weights import STATE
from fivespot.adapters.options import setting
from fivespot.agent.commands.options import Options, shared_options, while_labelled
from fivespot.agent.commands.status_and_request import socket_option
from fivespot.agent.config.cluster import configurations
from fivespot.agent.config.file import UnusableConfig, load_armed
from fivespot.agent.config.lists import FileList, NodeList
from fivespot.agent.daemon.answers import Answers
from fivespot.agent.daemon.effects.node import Reporter
from fivespot.agent.daemon.effects.sleep_lock import SleepLock
from fivespot.agent.daemon.effects.wake_timer import WakeAlarm
from fivespot.agent.daemon.keeping import Keeper
from fivespot.agent.daemon.monitors.memory import MemoryDuty
from fivespot.agent.daemon.monitors.processes import Watcher
from fivespot.agent.daemon.presence import OwnerPresence
from fivespot.agent.daemon.removal import end_when_removed
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.config.node_list import COPY_PATH, FLAG
from fivespot.core.agent.install.units import REMOVED, is_old_by_hand
from fivespot.core.agent.resources.own_pods import OWN_PODS_NAME

_HUNG: Final = 30
"""Seconds without a step of the watcher after which the agent ends."""


@click.command("run", short_help="Watch for the owner, and request this machine back.")
@shared_options
@click.option("--dry-run", is_flag=True, help="Only log the programs that match. This needs no cluster.")
@click.option(
    "--once",
    is_flag=True,
    help="Match the programs that run now, then exit: with status 0 if the machine is requested back, "
    "else 1.",
)
@click.option(
    "--metrics-port",
    type=click.IntRange(0, 65535),
    default=0,
    envvar="METRICS_PORT",
    show_envvar=True,
    metavar="PORT",
    help="Serve /metrics and /readyz on this port; 0 turns it off.",
)
@setting(
    "--bind-address",
    default="127.0.0.1",
    metavar="ADDRESS",
    help="Address on which the metrics port listens.",
)
@setting(
    "--log-format",
    type=click.Choice(["auto", "text", "json"]),
    default="auto",
    envvar="FIVESPOT_LOG_FORMAT",
    help="Format of the log; auto is text on a terminal, else JSON.",
)
@click.option(
    "--from-cluster",
    is_flag=True,
    help="Read the configuration from the ConfigMap that the controller writes for this Node, "
    "and copy each change to --config.",
)
@setting(
    "--list-copy",
    type=click.Path(readable=False, path_type=Path),
    default=COPY_PATH,
    metavar="FILE",
    help=f"File in which {FLAG} keeps the last list, for a start without a network. "
    "The end of `request --until` is kept beside it.",
)
@setting(
    "--owner-first-dir",
    type=click.Path(readable=False, path_type=Path),
    default=STATE,
    metavar="DIR",
    help="The --state-dir of `owner-first`.",
)
@click.option(
    "--while-exists",
    type=click.Path(readable=False),
    metavar="FILE",
    help=f"Exit with status {REMOVED} when FILE has been missing for 10 seconds, and no kubelet or pod "
    "runs. For example, name the kubelet's kubeconfig: it is deleted when the host leaves its cluster.",
)
@while_labelled
@socket_option
def command(
    options: Options,
    *,
    dry_run: bool,
    once: bool,
    metrics_port: int,
    bind_address: str,
    log_format: str,
    from_cluster: bool,
    list_copy: Path,
    owner_first_dir: Path,
    while_exists: str | None,
    while_labelled: bool,
    socket: Path,
) -> None:
    """Request this machine back as soon as a configured program runs.

    With `on_unlock = true` in the configuration, an unlock or a login at the desktop requests it, too.
    So does a high load of the owner, if the machine has spec.reclaim.onLoad.

    The agent writes only annotations of its own Node. It never stops or delays a program.
    """
    if options.from_node and (dry_run or from_cluster):
        why = "--dry-run reads no Node" if dry_run else "--from-cluster reads a ConfigMap"
        raise click.UsageError(f"{FLAG} reads the list from the Node, and {why}; give only one")
    threading.excepthook = _end_process
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: sys.exit(0))
    signal.signal(signal.SIGUSR1, lambda *_: sys.exit(REMOVED))
    telemetry = Telemetry(as_json=log_format == "json" or (log_format == "auto" and not sys.stderr.isatty()))
    DAMAGE.write = functools.partial(telemetry.log, "warning")
    if from_cluster:
        _copy_from_cluster(options, telemetry)
    source = NodeList(list_copy, telemetry) if options.from_node else FileList(options.config)
    listed = source.take if isinstance(source, NodeList) else lambda _: False
    presence, alarm, reporter = OwnerPresence(), WakeAlarm(telemetry), None
    sleep_lock = SleepLock(telemetry, presence)
    if not dry_run:
        memory = MemoryDuty(options.client(), owner_first_dir, socket.with_name(OWN_PODS_NAME), telemetry)
        reporter = Reporter(
            options.client(),
            options.host(),
            telemetry,
            listed=listed,
            duties=(presence, sleep_lock, alarm, memory),
            keeper=Keeper(list_copy.parent, telemetry),
            unit=owner_first_dir,
        )
        memory.on_news = reporter.ticked
    watcher = Watcher(
        source,
        options.procfs,
        options.choice,
        telemetry=telemetry,
        submit=reporter.submit if reporter else lambda *_: True,
        scanned=reporter.scanned if reporter and not once else lambda _: None,
        newly_armed=reporter.newly_armed if reporter else Event(),
        presence=presence,
        ticked=reporter.ticked if reporter else lambda: None,
        load_cgroups=options.load_cgroups,
    )
    if once:
        if reporter:
            reporter.look()
        watcher.scan()
        if reporter:
            reporter.look()
        sys.exit(0 if (reporter.requested if reporter else telemetry.matches) else 1)
    if metrics_port:
        telemetry.serve(bind_address, metrics_port)
    if reporter:
        Answers(reporter, watcher, sleep_lock, alarm, options.procfs).serve(socket, telemetry)
        watchdog = functools.partial(_end_if_hung, watcher, telemetry)
        Thread(target=reporter.run, args=(watchdog,), name="reporter", daemon=True).start()
    notify_ready()
    if while_exists and is_old_by_hand(own_unit()):
        telemetry.log(
            "warning", "the unit is from 0.1.0, so --while-exists is ignored; run `5spot-agent install` again"
        )
    elif while_exists or while_labelled:
        file, labelled = Path(while_exists) if while_exists else None, reporter if while_labelled else None
        Thread(target=end_when_removed, args=(file, labelled, telemetry), name="removal", daemon=True).start()
    watcher.run()


def _copy_from_cluster(options: Options, telemetry: Telemetry) -> None:
    """Keep the file of --config up to date, in a thread. Without a usable file, wait for the first copy."""
    config = Path(options.config)
    changes = configurations(options.access, options.client().current_name(), telemetry)
    try:
        # After a restart during an outage, the last copy is all there is.
        load_armed(options.config)
    except UnusableConfig:
        replace_file(config, next(changes))
    Thread(target=_follow, args=(changes, config), name="configuration", daemon=True).start()


def _follow(changes: Iterator[bytes], config: Path) -> None:
    for text in changes:
        if text != read_file(config):
            replace_file(config, text)


def _end_if_hung(watcher: Watcher, telemetry: Telemetry) -> None:
    """Exit, so that systemd or the kubelet restarts us. Signal handlers need the main thread, which hangs."""
    if watcher.stalled_for > _HUNG:
        telemetry.log(
            "error",
            f"a read has hung for {_HUNG} seconds, so the agent ends; check the host's network mounts",
        )
        os._exit(1)


def _end_process(failure: threading.ExceptHookArgs) -> None:
    """End the process when one of its threads fails: an agent that cannot report would look healthy."""
    threading.__excepthook__(failure)
    os._exit(1)
