"""The office of `office.py` with a cluster made by kubeadm, and a desk that has joined it and runs GNOME.

`tests/support/kubeadm/cluster.py` and `tests/support/gnome.py` say what is not as a user has it. Besides, the
image of the first pod is this machine's busybox.
"""

import contextlib
from collections.abc import Iterator
from pathlib import Path

import attrs
import psutil
import pytest
import yaml

from tests.docs import sections
from tests.live.office import NAME, WAKING_QUICK_START, Office, add_owner, open_office
from tests.support import gnome
from tests.support.controlplane.waiting import until
from tests.support.kubeadm.binaries import KubeadmPrograms
from tests.support.kubeadm.cluster import KubeadmCluster
from tests.support.kubeadm.hosts import KubeadmHost
from tests.support.node.binaries import NodePrograms

(_MANIFEST,) = sections.blocks("trial.md", "Run a first pod", "yaml")
(_CONTAINER,) = yaml.safe_load(_MANIFEST)["spec"]["containers"]


@pytest.fixture
def gnome_office(
    control_plane_programs: Path,
    node_programs: NodePrograms,
    start_systemd: object,
    kubeadm_programs: KubeadmPrograms,
    tmp_path: Path,
) -> Iterator[Office]:
    """What the quick start assumes. The owner is logged in, and GNOME has its stock settings."""
    programs = (node_programs, kubeadm_programs.kubeadm)
    with (
        KubeadmHost(kubeadm_programs.server, *programs, name="server", number=1) as server,
        KubeadmHost(kubeadm_programs.desk, *programs, name=NAME, number=7, prepare=gnome.prepare) as desk,
    ):
        plane = KubeadmCluster(server, desk, [control_plane_programs, node_programs.kubernetes], tmp_path)
        desk.load_image(_CONTAINER["image"])
        add_owner(desk)
        desktop = gnome.Gnome(desk)
        with open_office(plane, desktop, None, control_plane_programs, tmp_path, plane.inside) as office:
            yield office


@contextlib.contextmanager
def trial(office: Office) -> Iterator[None]:
    """Type the quick start's commands, two hours before a window. The controller runs during the block."""
    install, *commands, run = WAKING_QUICK_START
    # pipx needs the network of this machine.
    attrs.evolve(office, inside=()).type(install)
    for command in commands:
        office.type(command)
    office.set_schedule(night=False)
    with office.controller(run):
        yield


def run_first_pod(office: Office) -> psutil.Process:
    """Apply the pod of docs/trial.md, and return the process of its container when it runs."""
    until("the last pod is gone", lambda: not office.plane.get("pods"))
    (office.folder / "clone/first-pod.yaml").write_text(_MANIFEST)
    office.type("kubectl apply -f first-pod.yaml")
    until("the pod runs", lambda: office.plane.get("pod", "first")["status"]["phase"] == "Running")
    (process,) = until("runc has executed its command", lambda: _pod_processes(office))
    return process


def _pod_processes(office: Office) -> list[psutil.Process]:
    on_desk = psutil.Process(office.host.pid).children(recursive=True)
    return [it for it in on_desk if _command_line(it) == _CONTAINER["command"]]


def _command_line(process: psutil.Process) -> list[str]:
    try:
        return process.cmdline()
    except psutil.NoSuchProcess:
        return []
