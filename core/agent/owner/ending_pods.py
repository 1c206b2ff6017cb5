"""The commands with which an owner ends the pods if no controller answers, or if a reset has left them.

The agent only prints them. They follow from the control groups of the host's processes. A name goes into a
command only if it has no character that a shell would interpret.
"""

import re
from collections.abc import Sequence
from typing import Final, NamedTuple

from fivespot.core.agent.matching.process import is_pod_cgroup

BEING_GIVEN_BACK: Final = (
    "The last loan has ended, and this machine is being given back. "
    "If other people's work goes on after a minute, ask again."
)
_SERVICE: Final = re.compile(r"(?:/[\w.-]+\.slice)+/(\w[\w.-]*\.service)(?:/.*)?", re.ASCII)
_MICROK8S: Final = "snap.microk8s."
_KUBELET_UNIT_PREFIXES: Final = ("kubelet", "k0s", "k3s", "rke2", _MICROK8S)
"""How the name of a kubelet's unit begins. k0s can put its kubelet into the unit of Docker's containerd."""
_PODS_GROUP: Final = re.compile(r"(?:/\w[\w.-]*)*?/(?:\w[\w.-]*-)?kubepods(?:\.slice)?(?=/)", re.ASCII)
_POD_GROUP: Final = re.compile(
    _PODS_GROUP.pattern + r"(?:/\w[\w.-]*)??/(?:\w[\w.-]*-)?pod[0-9a-f_-]{32,36}(?:\.slice)?(?=/)", re.ASCII
)
"""The group of one pod. That of a QoS class may be above it."""
_MOUNT: Final = "/sys/fs/cgroup"


class HostProcess(NamedTuple):
    """A running process: the text of /proc/PID/cgroup, and whether it has the name of a kubelet."""

    cgroup: bytes
    is_kubelet: bool = False
    pid: int = 0
    parent_pid: int = 0


class _Group(NamedTuple):
    """A control group: the folder of its hierarchy, and its path there."""

    mount: str
    path: str

    @property
    def top(self) -> str:
        return self.path.split("/")[1]

    @property
    def is_top(self) -> bool:
        return self.path.count("/") == 1


def ending_lines(processes: Sequence[HostProcess], enabled_service: str, loan_service: str = "") -> list[str]:
    """Return the lines with the commands that end the pods and that undo this; none if they are in doubt.

    The commands name the systemd unit of the running kubelet. If no kubelet runs in a unit of its own, they
    name `enabled_service`: the kubelet's unit that starts at a boot, or empty if there is none.
    `loan_service` is the usual unit of the distribution to which the host is lent; empty if that is unknown.
    """
    running_services = {_service_of(process) for process in processes if process.is_kubelet} - {""}
    # A kubelet can also run inside another program's unit, such as containerd's, which must not be stopped.
    kubelet_services = {service for service in running_services if service.startswith(_KUBELET_UNIT_PREFIXES)}
    pod_cgroups = _cgroups_of_pods(processes)
    # With several kubelets or cgroups of pods, the host is also in a cluster of its owner. The agent cannot
    # tell which pods are the owner's, so it offers no commands.
    if len(kubelet_services) > 1 or len(pod_cgroups) > 1:
        return []
    service = kubelet_services.pop() if kubelet_services else enabled_service
    is_of_loan = not loan_service or _distribution_of(service) == _distribution_of(loan_service)
    if not service or not is_of_loan or _runs_other_kubernetes(processes, service):
        return []
    if pod_cgroups:
        return [*_stop_lines(service, pod_cgroups), *_undo_lines(service)]
    # Any pod that runs now is in a cgroup that may be the owner's, so no kill command is offered for it.
    has_pods = any(is_pod_cgroup(process.cgroup) for process in processes)
    if not running_services:
        state = "is stopped." if has_pods else "is stopped, and no pod runs, so the machine is yours."
        return [f"{service} {state}", *_undo_lines(service)]
    if has_pods:
        return []  # stopping only the kubelet would end no pod
    return [*_stop_lines(service, pod_cgroups=()), *_undo_lines(service)]


def leftover_lines(processes: Sequence[HostProcess], service: str, *, has_credentials: bool) -> list[str]:
    """Return the lines with the commands that end the pods of an ended loan; none if no pod is surely one.

    The owner's k3s or MicroK8s uses the same `kubepods` group, so the command names each pod. A pod is the
    loan's if its parent is in the unit `service`: a container's shim stays there when the unit is stopped.

    `has_credentials` says that the loan's kubeconfig is still there. Without it, a kubelet of that unit
    belongs to another cluster.
    """
    pids_of_service = {process.pid for process in processes if service and _service_of(process) == service}
    children = [process for process in processes if process.parent_pid in pids_of_service]
    runs_kubelet = any(
        process.is_kubelet and not pids_of_service.isdisjoint((process.pid, process.parent_pid))
        for process in processes
    )
    pods = sorted({pod for process in children if (pod := _pod_of(process))})
    if not pods or (runs_kubelet and not has_credentials):
        return []
    return [
        "The last loan has ended, but other people's work is left from it.",
        *_stop_lines(service, pods),
        "Tell your IT department that this machine was not reset.",
    ]


def _stop_lines(service: str, pod_cgroups: Sequence[_Group]) -> list[str]:
    return [
        "If the other people's work goes on, end it like this. Your own programs and containers stay:",
        f"  sudo systemctl stop {service}",
        *([f"  {_kill_command(pod_cgroups)}"] if pod_cgroups else []),
    ]


def _undo_lines(service: str) -> list[str]:
    return [
        "Tell your IT department. When you no longer need the machine, restart it, or type:",
        f"  sudo systemctl start {service}",
    ]


def _kill_command(groups: Sequence[_Group]) -> str:
    if all(group.path.endswith(".slice") for group in groups):
        slices = " ".join(group.path.rpartition("/")[2] for group in groups)
        return f"sudo systemctl kill --signal=KILL {slices}"
    # They are no systemd slices, so list the PIDs in them and in all groups below them.
    folders = " ".join(f"{group.mount}{group.path}" for group in groups)
    return f"grep -rh --include=cgroup.procs . {folders} | xargs sudo kill -KILL"


def _service_of(process: HostProcess) -> str:
    """Return the process's systemd unit; empty without one, or in a container, as with kind or k3d."""
    paths = _paths_by_controller(process.cgroup)
    path = paths.get("name=systemd", "/")  # cgroup v1
    if path == "/":
        path = paths.get("", "")  # cgroup v2
    service = _SERVICE.fullmatch(path)
    return service[1] if service else ""


def _distribution_of(service: str) -> str:
    return next((prefix for prefix in _KUBELET_UNIT_PREFIXES if service.startswith(prefix)), "")


def _runs_other_kubernetes(processes: Sequence[HostProcess], service: str) -> bool:
    # A server of k3s has no process with a kubelet's name, and a stopped one has only its shims.
    own_units = _MICROK8S if service.startswith(_MICROK8S) else service  # MicroK8s has several
    return any(
        _distribution_of(unit) and not unit.startswith(own_units) for unit in map(_service_of, processes)
    )


def _pod_of(process: HostProcess) -> _Group | None:
    group = _group_of(process.cgroup)
    pod = _POD_GROUP.match(group.path)
    return _Group(group.mount, pod.group()) if pod else None


def _cgroups_of_pods(processes: Sequence[HostProcess]) -> list[_Group]:
    """Return the `kubepods` control groups, in which a kubelet of the host keeps all of its pods.

    Such a group is directly below the root, or below the kubelet's `cgroupRoot`. The owner's kind or minikube
    has a `kubepods` group, too. That group is skipped: it is recognized by its top-level ancestor, such as
    `system.slice` or `docker`, which also contains processes that are not pods.
    """
    pod_groups: set[_Group] = set()
    tops_with_other_processes: set[str] = set()
    for process in processes:
        group = _group_of(process.cgroup)
        kubepods = _PODS_GROUP.match(group.path)
        if kubepods:
            pod_groups.add(_Group(group.mount, kubepods.group()))
        else:
            tops_with_other_processes.add(group.top)
    return sorted(group for group in pod_groups if group.is_top or group.top not in tops_with_other_processes)


def _group_of(cgroup: bytes) -> _Group:
    """Return the group of cgroup v1's memory controller, else that of cgroup v2."""
    paths = _paths_by_controller(cgroup)
    if "memory" in paths:
        return _Group(f"{_MOUNT}/memory", paths["memory"])
    return _Group(_MOUNT, paths.get("", "/"))


def _paths_by_controller(cgroup: bytes) -> dict[str, str]:
    """Return the cgroup paths in a /proc/PID/cgroup by their controllers. The key for cgroup v2 is empty."""
    paths = {}
    for line in cgroup.decode(errors="replace").split("\n"):
        _hierarchy_id, _, rest = line.partition(":")
        controller, _, path = rest.partition(":")
        if path.startswith("/"):
            paths[controller] = path
    return paths
