"""A host with systemd that runs the agent's service."""

import asyncio
import subprocess
import time
from pathlib import Path
from typing import Any

import attrs

from fivespot.adapters.node import local_socket
from fivespot.adapters.node.host import host_identity
from fivespot.adapters.node.power import DEVICES
from fivespot.agent.daemon.answers import STATUS
from fivespot.core import names
from tests.agent.nodes import Scene, node
from tests.support.controlplane.waiting import until
from tests.support.desktop import Desktop
from tests.support.nodeagent.systemd_host import SystemdHost


@attrs.frozen
class ServiceDesk:
    """A host with the agent's service, and the API server of its Node."""

    desktop: Desktop
    scene: Scene
    loop: asyncio.AbstractEventLoop

    @property
    def host(self) -> SystemdHost:
        return self.desktop.host

    def install(self, agent_file: Path) -> None:
        self.scene.stored()["status"].update(node(host=host_identity())["status"])
        self.scene.change(labels={names.AGENT_LABEL: "enabled"})
        (self.host.root / "etc/kubeconfig").write_text(self.scene.kubeconfig.read_text())
        (self.host.root / "run/supplies/BAT0").mkdir(parents=True)
        (self.host.root / "run/supplies/BAT0/type").write_text("Battery\n")
        self.host.run("mount", "--bind", "/run/supplies", f"{DEVICES}/power_supply")
        options = ("--on-unlock", "--kubeconfig=/etc/kubeconfig", "--node-name=desk-7")
        command = (*self.host.beside, agent_file, "install", "--host-root", self.host.root, *options)
        subprocess.run(command, check=True)

    def ask(self, *command: str | Path, user: str = "root") -> tuple[int, str]:
        """Return the exit status and the output of a command. The agent reads its Node for each answer."""
        entered = ("nsenter", f"--target={self.host.pid}", "--all", "--")
        as_user = ("setpriv", f"--reuid={user}", "--regid=65534", "--clear-groups")
        done = subprocess.run([*entered, *as_user, *command], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr

    def says(self, text: str) -> None:
        """Ask as `status` does, without the start of a program."""
        socket = self.host.root / "run/5spot/agent.sock"
        until(text, lambda: text.encode() in local_socket.ask(socket, STATUS))

    def close(self, **metadata: Any) -> None:
        stored = self.scene.api.world.store.get("nodes", ("", "desk-7"))
        assert stored is not None
        stored["spec"] = {"taints": [{"key": names.CLOSED_TAINT, "effect": "NoSchedule"}]}
        self.scene.change(**metadata)

    def awake_for(self, seconds: int) -> None:
        until = str(int(time.time()) + seconds)
        self.scene.change(labels={names.AGENT_LABEL: "enabled", names.AWAKE_UNTIL_LABEL: until})

    def set_network(self, *, up: bool) -> None:
        api = self.scene.api
        asyncio.run_coroutine_threadsafe(api.start() if up else api.stop(), self.loop).result()

    def await_locks(self, *locks: Any) -> None:
        until(f"logind has the locks {locks}", lambda: self.desktop.inhibitors() == list(locks))
