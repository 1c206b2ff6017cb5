"""`5spot-agent owner-first`: its unit runs it to give the owner's processes precedence over pods."""

import functools
import os
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final

import click

from fivespot.adapters.node.local_socket import SOCKET
from fivespot.adapters.node.memory import MemoryLimits
from fivespot.adapters.node.state_files import DAMAGE_LOG
from fivespot.adapters.node.stop_signals import StopSignals
from fivespot.adapters.node.sysctls import Sysctls
from fivespot.adapters.node.systemd import notify_ready
from fivespot.adapters.node.weights import (
    NO_MEMORY_LIMIT_FLAG_FILE,
    OWNER_FIRST_STATE_FOLDER,
    Weights,
    is_owner_first_in_force,
)
from fivespot.adapters.options import setting
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.resources.own_pods import OWN_PODS_NAME, WANTED_NAME
from fivespot.core.agent.resources.weights import OWNER_GROUP, PODS_GROUPS, Party, Values
from fivespot.core.errors import FivespotError

_INTERVAL: Final = 2.0
"""Seconds between two readings of the weights. The kubelet writes its own weight each time that it starts."""


@click.command("owner-first")
@setting(
    "--pods-cgroup",
    multiple=True,
    default=PODS_GROUPS,
    envvar="FIVESPOT_PODS_CGROUP",
    metavar="GROUP",
    help="Control group that has all pods. If the kubelet has a cgroupRoot, name that.",
)
@setting(
    "--owner-cgroup",
    default=OWNER_GROUP,
    envvar="FIVESPOT_OWNER_CGROUP",
    metavar="GROUP",
    help="Control group that has the owner's processes.",
)
@setting(
    "--state-dir",
    type=click.Path(file_okay=False, path_type=Path),
    default=OWNER_FIRST_STATE_FOLDER,
    metavar="DIR",
    help="Folder in which the original values are kept.",
)
@setting(
    "--own-pods",
    type=click.Path(readable=False, path_type=Path),
    default=SOCKET.with_name(OWN_PODS_NAME),
    metavar="FILE",
    help="File beside the agent's socket, in which it names the pods of DaemonSets.",
)
@setting(
    "--sysctl-root",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    default="/",
    metavar="DIR",
    help="Folder with the /proc and /etc from which the sysctls are restored.",
)
@click.option(
    "--while-wanted",
    is_flag=True,
    help="Act only while the agent reports, beside --own-pods, that its Node's machine has ownerFirst.",
)
@click.option("--restore", is_flag=True, help="Only restore the values that a killed run has left, and exit.")
def command(
    pods_cgroup: Sequence[str],
    owner_cgroup: str,
    state_dir: Path,
    own_pods: Path,
    sysctl_root: Path,
    *,
    while_wanted: bool,
    restore: bool,
) -> None:
    """Give the owner's processes precedence over pods.

    The command keeps the weights of their control groups set, limits the pods to the memory that the rest of
    the host leaves, and keeps the owner out of swap. It restores all three when it ends. When the kubelet has
    gone, it restores the sysctls that the kubelet has changed. It pauses nothing, and needs no network.
    `install` runs it as a service.
    """
    pods = [group.strip("/") for group in pods_cgroup]
    groups = dict.fromkeys(pods, Party.PODS) | {owner_cgroup.strip("/"): Party.OWNER}
    telemetry = Telemetry(as_json=False)
    DAMAGE_LOG.write = functools.partial(telemetry.log, "warning")
    # From here on, a stop signal takes effect only in `stop_signals.wait`, so it interrupts no change.
    stop_signals = StopSignals()

    def is_wanted() -> bool:
        return not while_wanted or os.path.isfile(own_pods.with_name(WANTED_NAME))

    try:
        state_dir.mkdir(exist_ok=True)
        weights = Weights(groups, state_dir)
        limits = MemoryLimits(groups, state_dir, own_pods)
        sysctls = Sysctls(state_dir, sysctl_root)
        notify_ready()
        should_stop = restore
        while not should_stop:
            if not is_wanted():
                should_stop = _rest(weights, limits, sysctls, stop_signals, telemetry, is_wanted=is_wanted)
                continue
            should_stop = _enforce(
                weights,
                limits,
                sysctls,
                stop_signals,
                telemetry,
                is_wanted=is_wanted,
                report_missing_group=lambda: _report_missing_group(state_dir, pods_cgroup, telemetry),
            )
        restore_sysctls = functools.partial(sysctls.restore, pods_run=weights.pods_run(), wanted=is_wanted())
        _restore([weights.restore, limits.restore, restore_sysctls], telemetry)
    except OSError as error:
        raise FivespotError(f"{error.filename}: {error.strerror}; run this as root, on the host") from None


def _rest(
    weights: Weights,
    limits: MemoryLimits,
    sysctls: Sysctls,
    stop_signals: StopSignals,
    telemetry: Telemetry,
    *,
    is_wanted: Callable[[], bool],
) -> bool:
    """Undo all changes, and wait until the service is wanted. Return True after a stop signal."""
    telemetry.log("info", "idle: the agent reports no ScheduledMachine with ownerFirst for this host")
    to_restore = {"weights": weights.restore, "memory": limits.restore}
    while not is_wanted():
        to_restore = {
            part: step for part, step in to_restore.items() if not _apply_part(part, step, telemetry)
        }
        _apply_part("sysctls", functools.partial(sysctls.enforce, wanted=False), telemetry)
        if stop_signals.wait(_INTERVAL):
            return True
    telemetry.log("info", "active: the ScheduledMachine of this host has ownerFirst")
    return False


def _enforce(
    weights: Weights,
    limits: MemoryLimits,
    sysctls: Sysctls,
    stop_signals: StopSignals,
    telemetry: Telemetry,
    *,
    is_wanted: Callable[[], bool],
    report_missing_group: Callable[[], None],
) -> bool:
    """Apply all parts every `_INTERVAL` seconds, and the memory limits also whenever they are outdated.

    Return True after a stop signal, and False when the service is no longer wanted.
    """
    next_round_at = 0.0
    should_stop = False
    while not should_stop:
        is_round_due = time.monotonic() >= next_round_at
        if is_round_due and not is_wanted():
            return False
        if is_round_due or limits.is_outdated():
            _apply_memory_limits(limits, telemetry)
        if is_round_due:
            next_round_at = time.monotonic() + _INTERVAL
            weights_applied = _apply_part("weights", weights.enforce, telemetry)
            if weights_applied:
                report_missing_group()
            _apply_part("sysctls", sysctls.enforce, telemetry)
        seconds_to_next_round = next_round_at - time.monotonic()
        should_stop = stop_signals.wait(min(limits.poll_seconds, seconds_to_next_round))
    return True


def _apply_memory_limits(limits: MemoryLimits, telemetry: Telemetry) -> None:
    previous_report = limits.shortage_report
    _apply_part("memory", limits.enforce, telemetry)
    if limits.shortage_report != previous_report:
        telemetry.log("info", f"memory: {limits.shortage_report or 'enough for the pods'}")


def _apply_part(part: str, enforce: Callable[[], Values], telemetry: Telemetry) -> bool:
    """Return whether `enforce` has worked. A FivespotError is only logged, so that the other parts go on."""
    try:
        _log_changes(enforce(), telemetry)
    except FivespotError as error:
        telemetry.set_problem(part, str(error))
        return False
    telemetry.set_problem(part, "")
    return True


def _report_missing_group(state_dir: Path, group_names: Sequence[str], telemetry: Telemetry) -> None:
    """Log once that the pods' control group does not exist yet, and again when it does."""
    message = (
        f"waiting for the control group {' or '.join(group_names)}; if the pods are in another one, "
        "set --pods-cgroup"
    )
    # A group that only lacks its memory limit is not "in force", but it must not be reported as missing.
    group_exists = is_owner_first_in_force(state_dir) or os.path.isfile(state_dir / NO_MEMORY_LIMIT_FLAG_FILE)
    telemetry.set_problem("control group", "" if group_exists else message, level="info")


def _restore(steps: Sequence[Callable[[], Values]], telemetry: Telemetry) -> None:
    """A failed step does not stop the others. Raise FivespotError with all failures at the end."""
    problems = []
    for step in steps:
        try:
            _log_changes(step(), telemetry)
        except FivespotError as error:
            problems.append(str(error))
    if problems:
        raise FivespotError("; ".join(problems))


def _log_changes(written: Values, telemetry: Telemetry) -> None:
    for key, value in written.items():
        telemetry.log("info", f"set {key.name} of {key.group} to {'its default' if value is None else value}")
