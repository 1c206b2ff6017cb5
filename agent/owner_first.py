"""`5spot-agent owner-first`: the program of the unit that gives the owner's processes precedence over pods."""

import signal
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import click

from fivespot.adapters.node.weights import STATE, Weights, in_force
from fivespot.agent.status import Status
from fivespot.core.agent.weights import OWNER_GROUP, PODS_GROUPS, Party, Values
from fivespot.core.errors import FivespotError

_INTERVAL: Final = 2.0
"""Seconds between two readings of the weights. The kubelet writes its own weight each time that it starts."""
_STOP: Final = frozenset({signal.SIGTERM, signal.SIGINT, signal.SIGHUP})


@click.command("owner-first")
@click.option(
    "--pods-cgroup",
    multiple=True,
    default=PODS_GROUPS,
    show_default=True,
    envvar="FIVESPOT_PODS_CGROUP",
    show_envvar=True,
    metavar="GROUP",
    help="Control group that has all pods. If the kubelet has a cgroupRoot, name that.",
)
@click.option(
    "--owner-cgroup",
    default=OWNER_GROUP,
    show_default=True,
    envvar="FIVESPOT_OWNER_CGROUP",
    show_envvar=True,
    metavar="GROUP",
    help="Control group that has the owner's processes.",
)
@click.option(
    "--state-dir",
    type=click.Path(file_okay=False, path_type=Path),
    default=STATE,
    show_default=True,
    metavar="DIR",
    help="Folder in which the original weights are kept.",
)
@click.option(
    "--restore", is_flag=True, help="Only restore the weights that a killed run has left, and exit."
)
def command(pods_cgroup: Sequence[str], owner_cgroup: str, state_dir: Path, *, restore: bool) -> None:
    """Give the owner's processes precedence over pods.

    The command keeps the weights of their control groups set, and restores them when it ends. It pauses nothing, and needs
    no network. `install --owner-first` runs it as a service.
    """
    groups = {group.strip("/"): Party.PODS for group in pods_cgroup} | {owner_cgroup.strip("/"): Party.OWNER}
    status = Status(as_json=False)
    # A signal must not interrupt a change.
    signal.pthread_sigmask(signal.SIG_BLOCK, _STOP)
    try:
        state_dir.mkdir(exist_ok=True)
        weights = Weights(groups, state_dir)
        while not restore:
            _hold(weights, state_dir, pods_cgroup, status)
            received = signal.sigtimedwait(_STOP, _INTERVAL)
            restore = received is not None and received.si_signo in _STOP
        _log(weights.restore(), status)
    except OSError as error:
        raise FivespotError(f"{error.filename}: {error.strerror}; run this as root, on the host") from None


def _hold(weights: Weights, state: Path, pods: Sequence[str], status: Status) -> None:
    try:
        _log(weights.hold(), status)
    except FivespotError as error:
        status.problem("weights", str(error))
    else:
        waiting = f"waiting for the control group {' or '.join(pods)}; if the pods are in another one, set --pods-cgroup"
        status.problem("weights", "" if in_force(state) else waiting, level="info")


def _log(written: Values, status: Status) -> None:
    for setting, value in written.items():
        status.log("info", f"set {setting.name} of {setting.group} to {value or 'its default'}")
