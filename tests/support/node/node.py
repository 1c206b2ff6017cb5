"""One node: its own containerd and kubelet, joined to a control plane from construction until `stop`."""

import contextlib
import json
import signal
import subprocess
import sys
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

import psutil

from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.errors import ControlPlaneFailed
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.processes import StoppedAtTheEnd, SupervisedProcesses
from tests.support.controlplane.waiting import wait_until
from tests.support.node import images, settings
from tests.support.node.binaries import NodePrograms

_ROOT = Path(__file__).parents[3]
_START_SECONDS = 60.0
"""The time for one program to become ready. It takes one second; the limit allows for a busy machine."""

# Use -I and append to the path, so that our modules cannot hide those of the standard library.
_IMPORT_HOST = f"import sys; sys.path.append({str(_ROOT)!r}); from tests.support.node import host"
HOST = f"{_IMPORT_HOST}; host.main()"
"""The program of a node's parent process, for `python -I -c`."""


class Node(StoppedAtTheEnd):
    """A registered kubelet and its container runtime.

    Args:
        plane: the control plane that the node joins.
        programs: the programs of a node (`binaries.find_or_build`).
        name: the Node's name. The kubelet's certificate is for `system:node:NAME`.
        provider_id: the kubelet's `spec.providerID`.
        static_pods: manifests of static pods.
        taints: with which the kubelet registers, as `key:effect`.
        inside: a command prefix such as `nsenter ...`, with which all processes are started.
        configuration: fields of the KubeletConfiguration that replace ours.
        mounts: folders that each container gets at their own paths, with `ro` or `rw`.
        routed_subnet: a number below 510 for the pods' subnet. With it, they reach the pods of other nodes,
            if the network namespace forwards packets.

    Raises:
        ControlPlaneFailed: a program died or did not become ready. The message ends with the tail of its log.
    """

    def __init__(
        self,
        plane: ControlPlane,
        programs: NodePrograms,
        *,
        name: str,
        provider_id: str,
        static_pods: Sequence[Mapping[str, Any]] = (),
        taints: Sequence[str] = (),
        inside: Sequence[str] = (),
        configuration: Mapping[str, Any] | None = None,
        mounts: Mapping[Path, str] | None = None,
        routed_subnet: int | None = None,
    ) -> None:
        self.name = name
        self._taints = taints
        self._configuration = configuration or {}
        self._plane = plane
        self._programs = programs
        self.kubeconfig = plane.kubeconfig(f"system:node:{name}", ["system:nodes"])
        """The kubelet's credentials."""
        self._processes = SupervisedProcesses(("-I", "-c", HOST), inside)
        self.folder = self._processes.folder
        """The folder for all files of the node; removed by `stop`."""
        try:
            self._set_up_containerd(mounts, routed_subnet)
            self._start_kubelet(provider_id, static_pods)
        except BaseException:
            self.stop()
            raise

    def stop(self) -> None:
        """Kill all processes, as in a power failure, and clean up. The Node object stays. Idempotent."""
        self._processes.close()

    @property
    def pids(self) -> Mapping[str, int]:
        """The process ids of kubelet, containerd, and `host`, the parent process."""
        return {**self._processes.pids, "host": self._processes.supervisor_pid}

    def command_lines(self) -> list[str]:
        """Return the command line of each process of the node, also of those in containers."""
        lines = []
        for process in psutil.Process(self.pids["host"]).children(recursive=True):
            with contextlib.suppress(psutil.NoSuchProcess):
                lines.append(" ".join(process.cmdline()))
        return lines

    def kill_kubelet(self) -> None:
        """Kill the kubelet for good. Its containers continue to run, and the Node gets no more heartbeats."""
        self._processes.end("kubelet", signal.SIGKILL)

    def cut_power(self) -> None:
        """Kill all processes, and boot again with the same disk. Return when the kubelet has reported."""
        self.kill_kubelet()
        self._processes.end("containerd", signal.SIGKILL)
        self._run("power-cut", [sys.executable, "-I", "-c", f"{_IMPORT_HOST}; host.cut_power()"])
        self._start_containerd()
        self.restart_kubelet()

    def restart_kubelet(self) -> None:
        """Stop and start the kubelet. Return when it has registered again, and reported its Node."""
        self._processes.end("kubelet")
        before = len(self._plane.audit_events())
        self._processes.start("kubelet", self._kubelet)

        def reported() -> bool:
            requests = [
                (event["verb"], event["requestURI"].partition("?")[0])
                for event in self._plane.audit_events()[before:]
                if event["user"].get("username") == f"system:node:{self.name}"
            ]
            # `in` consumes the iterator, so the second request has to follow the first.
            rest = iter(requests)
            return ("create", "/api/v1/nodes") in rest and (
                "patch",
                f"/api/v1/nodes/{self.name}/status",
            ) in rest

        self._await("kubelet", reported)

    def start(self, name: str, command: Sequence[str]) -> None:
        """Start a further process, with the mounts of the node. It ends with the node, as do its children."""
        self._processes.start(name, command)

    def log(self, name: str) -> str:
        """Return the end of the log of kubelet or containerd."""
        return self._processes.log(name)

    def load_image(self, archive: Path) -> None:
        """Import an image archive, for pods with `imagePullPolicy: Never`."""
        # Run `ctr` as a process of the node:
        # the client unpacks the image, so it needs the mounts of containerd.
        self._run("import", [*self._ctr, "images", "import", "--local", "--snapshotter=native", str(archive)])

    def load_busybox(self, name: str) -> None:
        """Import the tests' image under a further name, for manifests that are applied unchanged."""
        images.pack(self._programs.busybox, self.folder / "renamed.tar", name)
        self.load_image(self.folder / "renamed.tar")

    def _run(self, name: str, command: Sequence[str]) -> None:
        self._processes.start(name, command)
        wait_until(lambda: self._processes.returncode(name) is not None, seconds=_START_SECONDS, what=name)
        if self._processes.returncode(name) != 0:
            raise ControlPlaneFailed(f"{name} has failed:\n{self.log(name)}")

    def _set_up_containerd(self, mounts: Mapping[Path, str] | None, routed_subnet: int | None) -> None:
        folder, ctr = self.folder, self._programs.containerd / "ctr"
        (folder / "cni").mkdir()
        (folder / "cni" / "test.conflist").write_text(settings.network(folder, routed_subnet))
        base_spec = settings.write_base_spec(folder, self._programs, mounts) if mounts else None
        (folder / "containerd.toml").write_text(settings.containerd(folder, self._programs, base_spec))
        images.pack(self._programs.busybox, folder / "image.tar")
        self._ctr = [str(ctr), "--address", str(folder / "containerd.sock"), "--namespace", "k8s.io"]
        self._start_containerd()
        self.load_image(folder / "image.tar")

    def _start_containerd(self) -> None:
        program = self._programs.containerd / "containerd"
        self._processes.start("containerd", [str(program), "--config", str(self.folder / "containerd.toml")])
        self._await("containerd", lambda: _succeeds(*self._ctr, "version"))

    def _start_kubelet(self, provider_id: str, static_pods: Sequence[Mapping[str, Any]]) -> None:
        folder = self.folder
        (folder / "static-pods").mkdir()
        for number, pod in enumerate(static_pods):
            (folder / "static-pods" / f"{number}.json").write_text(json.dumps(pod))
        (port,) = free_ports(1)
        (folder / "kubelet.json").write_text(
            settings.kubelet(folder, port=port, authority=self._plane.ca_file, **self._configuration)
        )
        self._kubelet = [
            str(self._programs.kubernetes / "kubelet"),
            f"--config={folder / 'kubelet.json'}",
            f"--kubeconfig={self.kubeconfig}",
            f"--root-dir={folder / 'kubelet'}",
            f"--cert-dir={folder / 'kubelet-certs'}",
            f"--hostname-override={self.name}",
            f"--provider-id={provider_id}",
            *([f"--register-with-taints={','.join(self._taints)}"] if self._taints else []),
        ]
        self._processes.start("kubelet", self._kubelet)
        self._await("kubelet", self._registered)

    def _registered(self) -> bool:
        return self._plane.get("node", self.name) is not None

    def _await(self, name: str, ready: Callable[[], bool]) -> None:
        def ready_or_dead() -> bool:
            if (code := self._processes.returncode(name)) is not None:
                raise ControlPlaneFailed(f"{name} ended with {code}:\n{self.log(name)}")
            return ready()

        try:
            wait_until(ready_or_dead, seconds=_START_SECONDS, what=f"{name} ready")
        except TimeoutError as error:
            raise ControlPlaneFailed(f"{error}:\n{self.log(name)}") from error


def _succeeds(*command: str) -> bool:
    return subprocess.run(command, check=False, capture_output=True).returncode == 0
