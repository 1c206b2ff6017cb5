"""The commands that end the pods by hand. tests/live/test_ending_pods_by_hand.py types them."""

import attrs
import pytest

from fivespot.core.agent.owner.ending_pods import HostProcess, ending_lines, leftover_lines
from tests.core.agent.corpus import CGROUPFS_POD, CONTAINER, DOCKER, POD_UID, PODMAN, SESSION, SYSTEMD_POD
from tests.core.agent.owner.pod_processes import (
    K0S,
    KIND,
    LEFT,
    OWN_CLUSTERS,
    POD,
    container,
    inside,
    kill_in,
)
from tests.core.agent.owner.states import BUSY, CLOSED, JOINED, LENT, loan, requested

STOP, START = "sudo systemctl stop kubelet.service", "sudo systemctl start kubelet.service"


KUBELET = inside("/system.slice/kubelet.service", is_kubelet=True)
OWNERS = [
    *map(HostProcess, (SESSION, DOCKER, PODMAN, b"")),
    inside(f"{KIND}/kubelet.slice/kubelet.service", is_kubelet=True),
    inside(f"{KIND}/kubelet.slice/kubelet-kubepods.slice/{POD}"),
    inside(f"/docker/{CONTAINER}/k3s", is_kubelet=True),
    inside(f"/docker/{CONTAINER}/kubepods/{POD}"),
    inside("/user.slice/user-1000.slice/user@1000.service/k3s-agent.service", is_kubelet=True),
]
"""A desktop, Docker, Podman, and clusters of kind and k3d."""


def commands(*processes: HostProcess, enabled: str = "") -> list[str]:
    return [line.strip() for line in ending_lines(processes, enabled) if line.startswith("  ")]


@pytest.mark.parametrize(
    ("pod", "kill"),
    [
        (HostProcess(SYSTEMD_POD), "sudo systemctl kill --signal=KILL kubepods.slice"),
        (inside(f"/kubepods/burstable/{POD}"), kill_in("kubepods")),
        (HostProcess(CGROUPFS_POD), kill_in("memory/kubepods")),
        (inside(f"/lab/kubepods/{POD}"), kill_in("lab/kubepods")),
        (
            inside(f"/lab.slice/lab-kubepods.slice/{POD}"),
            "sudo systemctl kill --signal=KILL lab-kubepods.slice",
        ),
        (inside(f"/kubepods/{POD}/kubepods/{POD}"), kill_in("kubepods")),
    ],
    ids=["systemd", "cgroupfs", "cgroup v1", "cgroupRoot", "cgroupRoot with systemd", "a cluster in a pod"],
)
def test_commands_end_the_pods_and_spare_the_owner(pod, kill):
    assert commands(*OWNERS, KUBELET, pod, pod) == [STOP, kill, START]


def test_service_is_that_of_the_running_kubelet():
    v1 = HostProcess(b"4:memory:/k3s\n1:name=systemd:/system.slice/k3s-lab.service\n0::/\n", is_kubelet=True)
    assert commands(v1, enabled="kubelet.service")[0] == "sudo systemctl stop k3s-lab.service"


def test_kubelet_in_the_group_of_containerd_spares_docker():
    of_k0s = inside("/system.slice/containerd.service", is_kubelet=True)
    assert commands(of_k0s, enabled="k0sworker.service")[0] == "sudo systemctl stop k0sworker.service"
    assert commands(of_k0s) == []


def test_stopped_kubelet_leaves_the_remaining_commands():
    assert len(commands(HostProcess(SYSTEMD_POD), enabled="kubelet.service")) == 3
    for others, is_yours in (([], True), (OWNERS, False)):
        assert commands(*others, enabled="kubelet.service") == [START]
        assert ("is yours" in ending_lines(others, "kubelet.service")[0]) is is_yours


@pytest.mark.parametrize(
    "processes",
    [
        [*OWNERS, HostProcess(SYSTEMD_POD)],
        [inside("/system.slice/kubelet;reboot;.service", is_kubelet=True), HostProcess(SYSTEMD_POD)],
        [KUBELET, inside(f"/$(reboot)/kubepods/{POD}")],
        [KUBELET, inside(f"/system.slice/kubepods/{POD}")],
        [KUBELET, inside("/system.slice/k3s-agent.service", is_kubelet=True), HostProcess(SYSTEMD_POD)],
        [KUBELET, HostProcess(SYSTEMD_POD), inside(f"/kubepods/{POD}")],
    ],
    ids=[
        "no service",
        "a strange service",
        "a strange group",
        "a shared group",
        "two kubelets",
        "two groups",
    ],
)
def test_no_command_is_guessed(processes):
    assert ending_lines(processes, "") == []


def for_leftovers(*processes: HostProcess, service: str = K0S, has_credentials: bool = True) -> list[str]:
    lines = leftover_lines(processes, service, has_credentials=has_credentials)
    return [line.strip() for line in lines if line.startswith("  ")]


@pytest.mark.parametrize("cluster", OWN_CLUSTERS)
def test_only_the_pods_of_the_loan_are_leftovers(cluster):
    own = [*OWNERS, *container(*OWN_CLUSTERS[cluster])]
    assert for_leftovers(*own) == for_leftovers(*own, *LEFT, service="") == []
    assert for_leftovers(*own, *LEFT) == [
        f"sudo systemctl stop {K0S}",
        kill_in(f"kubepods/burstable/pod{POD_UID}"),
    ]


def test_leftover_slices_are_killed_by_name():
    name = f"kubepods-burstable-pod{POD_UID.replace('-', '_')}.slice"
    left = container(f"/system.slice/{K0S}", f"/kubepods.slice/kubepods-burstable.slice/{name}/c.scope")
    assert for_leftovers(*left)[1] == f"sudo systemctl kill --signal=KILL {name}"


@pytest.mark.parametrize(
    "group", [f"/$(reboot)/kubepods/{POD}", f"/kubepods/*/{POD}", "/kubepods/burstable/x"]
)
def test_strange_group_is_no_leftover(group):
    assert for_leftovers(*container(f"/system.slice/{K0S}", group)) == []


def test_kubelet_without_the_loans_kubeconfig_is_spared():
    kubelet = inside("/system.slice/containerd.service", is_kubelet=True)._replace(parent_pid=10)
    assert for_leftovers(*LEFT, kubelet) == for_leftovers(*LEFT, has_credentials=False) != []
    assert for_leftovers(*LEFT, kubelet, has_credentials=False) == []


@pytest.mark.parametrize("cluster", ["k3s", "MicroK8s", "k0s"])
def test_group_shared_with_the_owner_is_never_killed(cluster):
    assert kill_in("kubepods") in commands(*LEFT, enabled=K0S)
    assert commands(*LEFT, *container(*OWN_CLUSTERS[cluster]), enabled=K0S) == []


def test_microk8s_is_stopped_only_if_it_has_the_loan():
    unit = "snap.microk8s.daemon-kubelite.service"
    processes = [inside(f"/system.slice/{unit}", is_kubelet=True), *container(*OWN_CLUSTERS["MicroK8s"])]
    assert [bool(ending_lines(processes, "", it)) for it in (unit, K0S)] == [True, False]


@pytest.mark.parametrize(
    ("state", "expected"),
    [
        (loan(requested(LENT, 59)), False),
        (loan(requested(LENT, 60)), True),
        (loan(requested(BUSY, 60)), True),
        (loan(requested(attrs.evolve(JOINED, cordoned=True), 60)), True),
        (loan(requested(CLOSED, 60)), False),
        (loan(LENT), False),
        (loan(LENT, problem="x", has_undelivered_request=True, undelivered_for=59), False),
        (loan(LENT, problem="x", has_undelivered_request=True, undelivered_for=60), True),
        (loan(CLOSED, has_undelivered_request=True, undelivered_for=60), False),
    ],
)
def test_commands_are_due_after_a_minute(state, expected):
    assert state.is_unanswered_too_long is expected
