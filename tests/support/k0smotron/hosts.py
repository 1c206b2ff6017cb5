"""Hosts with k0s (`pkg/install/`, `pkg/cleanup/`): what k0smotron does over SSH, and what owners do."""

import asyncio
import enum
from collections.abc import Iterator
from concurrent.futures import Future
from pathlib import Path
from typing import Final

import attrs

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.cli.sandbox.local_cluster.kubelets import ProviderHosts
from tests.support.k0smotron.kubelets import K0sKubelets
from tests.support.k0smotron.manager import ReconcileError
from tests.support.standins.inthread import InThread
from tests.support.standins.kubelets import JOIN
from tests.support.standins.working import Job

DOMAIN: Final = ".desks.invalid"
"""Every address with this ending has a host."""
SSH_KEY: Final = "the key that all hosts accept"
COMMAND_FAILED: Final = "ssh session wait: Process exited with status 1"
"""The end of the error of any command. Only k0smotron's log names the command and its output."""
_CONNECT_SECONDS: Final = 2.0


class Ssh(enum.Enum):
    """The state of a host's SSH server."""

    WORKS = enum.auto()
    REFUSES = enum.auto()
    HANGS = enum.auto()
    """k0smotron has no time-out, so the connection occupies one of its workers until the state changes."""
    DROPS_ONCE = enum.auto()
    """The next provisioning loses its connection after it has started k0s."""


@attrs.frozen
class Service:
    """The service `k0sworker`, with the names in its arguments."""

    node: str
    machine: str


@attrs.define(eq=False)
class Host:
    """A workstation. Tests set `ssh`, and use its power button.

    Attributes:
        join: seconds from the provisioning until the kubelet registers.
        finds_k0s: whether a command finds `k0s` without its folder, which sudo's `secure_path` may lack.
        service: exists from `k0s install` until `k0s reset`, as does `kubelet.conf`. So the kubelet registers
            at each boot.
        running: whether k0s runs, or will continue when the host wakes up.
        containers_at_login: how many containers ran when k0smotron last tried to connect.
    """

    name: str
    _network: Network = attrs.field(repr=False)
    ssh: Ssh = Ssh.WORKS
    join: float = JOIN
    finds_k0s: bool = True
    on: bool = True
    service: Service | None = None
    running: bool = False
    containers_at_login: int = 0
    _starting: Future[None] | None = attrs.field(default=None, repr=False)

    @property
    def is_reset(self) -> bool:
        """Whether the host has no service, no `kubelet.conf` and no images."""
        return self.service is None and not self._network.kubelets.images.get(self.name)

    @property
    def containers(self) -> int:
        """How many simulated containers run, whatever the API says."""
        return len(self._network.kubelets.containers[self.name])

    def sleep(self) -> None:
        """Suspend the host. Its Node becomes Unknown at once; in a real cluster, that takes 50 seconds."""
        self.on = False
        if self._starting is not None:
            self._starting.result()
        if self.service is not None:
            self._network.call(self._network.kubelets.switch_off(self.service.node))

    def switch_off(self) -> None:
        """Shut the host down."""
        self.sleep()
        self._network.kubelets.containers[self.name].clear()
        self.running = False

    def switch_on(self) -> None:
        """Wake the host up, or boot it. Return when an installed k0s runs."""
        if self.service is not None:
            kubelets, node = self._network.kubelets, self.service.node
            self._network.call(
                kubelets.resume(node) if self.running else kubelets.start(node, self.service.machine)
            )
            self.running = True
        self.on = True

    def provision(self, machine: str, *, system_hostname: bool, force: bool) -> None:
        """Install and start k0s. This fails on a host that has missed its reset."""
        if self.service is not None and not force:
            raise ReconcileError(f"failed to run command: command failed: client exec: {COMMAND_FAILED}")
        self.service = Service(self.name if system_hostname else machine, machine)
        if not self.running:
            self.running, self._starting = True, self._network.submit(self._start(self.service))
        if self.ssh is Ssh.DROPS_ONCE:
            self.ssh = Ssh.WORKS
            raise ReconcileError("failed to run command: connection lost")

    async def execute(self, command: str) -> None:
        """Run a clean-up command.

        Only stopping and resetting k0s have an effect, and a running k0s refuses the reset. The stop ends
        the kubelet, but no simulated container.
        """
        if self.service is None or self._starting is None:
            return
        kubelets = self._network.kubelets
        if "stop" in command:
            await asyncio.wrap_future(self._starting)
            await asyncio.wrap_future(self._network.submit(kubelets.stop(self.service.node)))
            self.running = False
        reset = "k0s reset" if self.finds_k0s else "/usr/local/bin/k0s reset"
        if reset in command and not self.running:
            kubelets.containers[self.service.node].clear()
            kubelets.images.pop(self.service.node, None)
            self.service = None

    async def _start(self, service: Service) -> None:
        await asyncio.sleep(self.join)
        await self._network.kubelets.start(service.node, service.machine)


class Network(InThread):
    """All hosts. They have their own thread, because they continue while k0smotron is stopped.

    Args:
        child: a kubeconfig for the cluster that they join.
        real: real kubelets in place of simulated ones. Their hosts cannot be switched off.
    """

    def __init__(self, child: Path, real: ProviderHosts | None = None) -> None:
        super().__init__(child, child, self._jobs)
        self._real = real
        self._hosts: dict[str, Host] = {}

    def host(self, name: str) -> Host:
        """Return the host with the address `name + DOMAIN`."""
        return self._hosts.setdefault(name, Host(name, self))

    async def connect(self, address: str, key: str) -> Host:
        """Return the host with an address, if it answers and accepts the key."""
        failed = f"failed to connect to host: dial tcp {address}"
        if not address.endswith(DOMAIN):
            raise ReconcileError(f"{failed}: no such host")
        host = self.host(address.removesuffix(DOMAIN))
        host.containers_at_login = host.containers
        while host.ssh is Ssh.HANGS:  # noqa: ASYNC110 - another thread sets the attribute
            await asyncio.sleep(0.05)
        if not host.on:
            await asyncio.sleep(_CONNECT_SECONDS)
            raise ReconcileError(f"{failed}: no route to host")
        if host.ssh is Ssh.REFUSES:
            raise ReconcileError(f"{failed}: connection refused")
        if key != SSH_KEY:
            raise ReconcileError(f"{failed}: unable to authenticate")
        return host

    def _jobs(self, _: Gateway, child: Gateway) -> Iterator[Job]:
        self.kubelets = K0sKubelets(child, self._real)
        yield self.kubelets.run()
