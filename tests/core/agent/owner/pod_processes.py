"""The processes of pods on a host: those of k0s, and those of the owner's own clusters."""

from fivespot.core.agent.owner.ending_pods import HostProcess
from tests.core.agent.corpus import CONTAINER, POD_UID

POD = f"pod{POD_UID}/{CONTAINER}"


def inside(path: str, *, is_kubelet: bool = False) -> HostProcess:
    return HostProcess(f"0::{path}\n".encode(), is_kubelet)


KIND = f"/system.slice/docker-{CONTAINER}.scope"


def kill_in(folder: str) -> str:
    return f"grep -rh --include=cgroup.procs . /sys/fs/cgroup/{folder} | xargs sudo kill -KILL"


K0S = "k0sworker.service"
OWN_POD = f"pod{'1' * 32}/{CONTAINER}"
OWN_CLUSTERS = {
    "k3s": ("/system.slice/k3s.service", f"/kubepods/{OWN_POD}"),
    "k3s with systemd": (
        "/system.slice/k3s.service",
        f"/kubepods.slice/kubepods-pod{'1' * 32}.slice/c.scope",
    ),
    "MicroK8s": ("/system.slice/snap.microk8s.daemon-containerd.service", f"/kubepods/burstable/{OWN_POD}"),
    "k0s": ("/system.slice/k0scontroller.service", f"/kubepods/{OWN_POD}"),
    "kind": (
        f"{KIND}/system.slice/containerd.service",
        f"{KIND}/kubelet.slice/kubelet-kubepods.slice/{OWN_POD}",
    ),
    "k3d": (f"/docker/{CONTAINER}/k3s", f"/docker/{CONTAINER}/kubepods/{OWN_POD}"),
    "k0s in Docker": (f"{KIND}/system.slice/{K0S}", f"{KIND}/kubepods/{OWN_POD}"),
}
"""The groups of a shim and of its container."""


def container(shim: str, group: str, pid: int = 20) -> list[HostProcess]:
    return [inside(shim)._replace(pid=pid), inside(group)._replace(pid=pid + 1, parent_pid=pid)]


LEFT = container(f"/system.slice/{K0S}", f"/kubepods/burstable/{POD}", 10)
