"""The sysctls that a kubelet leaves, with a temporary folder as the host's root."""

import os
from pathlib import Path

import attrs
import pytest

from fivespot.adapters.node.sysctls import Sysctls

FILES = ("kernel/panic", "kernel/panic_on_oops", "vm/overcommit_memory")
KUBELETS = (10, 1, 1)


@attrs.frozen
class Host:
    root: Path

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def set(self, *values: int) -> None:
        for name, value in zip(FILES, values, strict=True):
            self.write(f"proc/sys/{name}", f"{value}\n")

    def values(self) -> tuple[int, ...]:
        return tuple(int((self.root / "proc/sys" / name).read_text()) for name in FILES)

    def join(self, program: str = "kubelet") -> None:
        self.write("proc/1/stat", "1 (systemd) S 0" + " 0" * 48)
        self.write("proc/70/stat", f"70 ({program}) S 1" + " 0" * 48)
        self.set(*KUBELETS)

    def reset(self) -> None:
        (self.root / "proc/70/stat").unlink()

    def service(self) -> Sysctls:
        return Sysctls(self.root, self.root)


@pytest.fixture
def host(tmp_path: Path) -> Host:
    return Host(tmp_path)


@pytest.mark.parametrize("program", ["kubelet", "k3s-agent", "kubelite"])
def test_values_are_restored_after_each_kubelet(host: Host, program: str) -> None:
    service = host.service()
    for _ in range(2):
        host.join(program)
        assert (service.enforce(), service.enforce(), host.values()) == ({}, {}, KUBELETS)
        host.reset()
        service.enforce()
        assert (host.values(), list(host.root.glob("*.json"))) == ((0, 0, 0), [])


def test_values_that_the_owner_has_set_stay(host: Host) -> None:
    service = host.service()
    host.set(0, 0, 1)
    assert service.enforce() == {}
    host.join()
    service.enforce()
    host.set(60, 1, 1)
    host.reset()
    service.enforce()
    assert host.values() == (60, 0, 1)


@pytest.mark.parametrize(
    ("kubelet", "pods", "after"), [(True, True, KUBELETS), (True, False, (0, 0, 0)), (False, True, (0, 0, 0))]
)
def test_ending_service_spares_only_a_kubelet_with_pods(
    host: Host, kubelet: bool, pods: bool, after: tuple[int, ...]
) -> None:
    host.join()
    host.service().enforce()
    if not kubelet:
        host.reset()
    host.service().restore(pods_run=pods)
    assert (host.values(), list(host.root.glob("*.json"))) == (after, [])


def test_configured_values_are_those_of_a_boot(host: Host, subtests) -> None:
    for name, text, values in [
        (
            f"boot/config-{os.uname().release}",
            "CONFIG_PANIC_ON_OOPS_VALUE=1\nCONFIG_PANIC_TIMEOUT=2\n",
            (2, 1, 0),
        ),
        ("proc/cmdline", "quiet panic=-1 sysctl.kernel.panic_on_oops=0\n", (-1, 0, 0)),
        ("usr/lib/sysctl.d/50-a.conf", "kernel.panic = 5\n-vm/overcommit_memory=2\r\n", (5, 0, 2)),
        ("etc/sysctl.d/10-b.conf", "kernel.panic=6\n# kernel.panic_on_oops=1\nkernel.panic=x\n", (5, 0, 2)),
        ("etc/sysctl.d/50-a.conf", "", (6, 0, 0)),
        ("etc/sysctl.d/60-c.conf.bak", "kernel.panic=7", (6, 0, 0)),
        ("proc/cmdline", "oops=panic\n", (6, 1, 0)),
        ("etc/sysctl.conf", "kernel.panic=10\nvm.overcommit_memory=1", KUBELETS),
    ]:
        with subtests.test(name):
            host.write(name, text)
            host.set(*KUBELETS)
            host.service().enforce()
            assert host.values() == values


def test_unwanted_service_spares_the_owners_kubelet(host: Host) -> None:
    service = host.service()
    host.join()
    service.enforce(wanted=False)
    host.reset()
    service.enforce(wanted=False)
    service.restore(pods_run=False, wanted=False)
    assert (host.values(), list(host.root.glob("*.json"))) == (KUBELETS, [])


def test_kubelet_that_outlives_its_machine_is_undone(host: Host) -> None:
    service = host.service()
    host.set(30, 0, 0)
    service.enforce(wanted=False)
    host.join()
    for wanted in (False, True, False):
        service.enforce(wanted=wanted)
        assert host.values() == KUBELETS
    host.reset()
    service.enforce(wanted=False)
    assert host.values() == (30, 0, 0)
