"""`5spot-agent install --from-cluster`: a pod keeps the services of its host as the controller wants them."""

import functools
import subprocess
import sys
from pathlib import Path
from typing import Final

from fivespot.adapters.node import service
from fivespot.adapters.node.files import file_stamp
from fivespot.agent.commands.pack import own_command
from fivespot.agent.config.cluster import host_setups
from fivespot.agent.kube.access import find_access
from fivespot.agent.telemetry import Telemetry
from fivespot.core.agent.config.file import parse
from fivespot.core.agent.install.units import is_by_hand

_STDIN: Final = "/proc/self/fd/0"
_BY_HAND: Final = (
    "the agent of this host was installed by hand, so this pod changes neither it nor its list; "
    f"to let the cluster manage it, run `sudo {service.PROGRAM_PATH} uninstall` on the host"
)


def maintain_host_services(host_root: str, kubeconfig: str | None, node_name: str, flags: list[str]) -> None:
    """Install the agent on the host as a systemd service, and repair it once a minute. Never return.

    If the cluster's list names no program and no trigger, the service is uninstalled. A service that a person
    has installed by hand is left alone. `flags` are further options for `install`.
    """
    telemetry = Telemetry(as_json=not sys.stderr.isatty())
    applied_setup = None  # so the first setup is always applied: this pod may have a new version of the agent
    applied_stamps = None
    # `kubeconfig` is for the installed service. This pod finds its own access to the cluster.
    find_pod_access = functools.partial(find_access, kubeconfig=None)
    for setup in host_setups(find_pod_access, node_name, telemetry):
        by_hand = is_by_hand(service.installed_unit(host_root))
        telemetry.set_problem("installation", _BY_HAND if by_hand else "", level="warning")
        if by_hand:
            continue
        needs_service = parse(setup.text).has_program_or_trigger
        if setup == applied_setup:
            if not needs_service or _is_intact(host_root, applied_stamps, owner_first=setup.owner_first):
                continue
            telemetry.log(
                "warning", "a service of the agent was stopped, changed or removed; installing it again"
            )
        if needs_service:
            arguments = _install_arguments(kubeconfig, node_name, flags, owner_first=setup.owner_first)
        else:
            arguments = ["uninstall"]
        _call_itself(arguments, host_root, setup.text)
        applied_setup = setup
        applied_stamps = _stamps(host_root)


def _install_arguments(
    kubeconfig: str | None, node_name: str, flags: list[str], *, owner_first: bool
) -> list[str]:
    # The DaemonSet's pod ends when the Node loses the label that the DaemonSet selects, so the pod cannot
    # uninstall the service then. With --while-labelled, the service uninstalls itself.
    arguments = ["install", "--config", _STDIN, "--node-name", node_name, "--while-labelled", *flags]
    if kubeconfig:
        arguments += ["--kubeconfig", kubeconfig]
    arguments.append("--owner-first" if owner_first else "--no-owner-first")
    return arguments


def _is_intact(host_root: str, applied_stamps: list[object] | None, *, owner_first: bool) -> bool:
    return applied_stamps == _stamps(host_root) and service.is_running(host_root, owner_first=owner_first)


def _stamps(host_root: str) -> list[object]:
    return [file_stamp(Path(host_root, path.relative_to("/"))) for path in service.FILES]


def _call_itself(arguments: list[str], host_root: str, text: bytes) -> None:
    """Run another command of this agent in a child process, with `text` as input. Exit if it fails.

    The command needs its own process, because it changes its root folder to the host's.
    """
    command = [*own_command(), *arguments, "--host-root", host_root]
    done = subprocess.run(command, input=text, check=False)  # noqa: S603 - our own program
    if done.returncode != 0:
        sys.exit(done.returncode)
