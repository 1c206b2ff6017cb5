"""The disk of the guest: Debian 13 with NetworkManager, containerd and a kubelet that has yet to join."""

import json
import shutil
import subprocess
import zlib
from pathlib import Path

from tests.support.gobuild.build import Report, cache, only_one
from tests.support.gobuild.errors import ProgramsUnavailable
from tests.support.node import binaries, images
from tests.support.nodeagent import debian
from tests.support.nodeagent.systemd_host import write_files

NAME = "desk-7"
ADDRESS = "198.19.254.15"
"""In the network of `commands.OUTSIDE`, which exists only inside qemu here."""
KUBECONFIG = "/etc/kubernetes/kubelet.conf"
IMAGE_ARCHIVE = "/var/lib/image.tar"
_PACKAGES = (
    *("linux-image-amd64", "udev", "polkitd", "network-manager", "iproute2", "iptables"),
    *("runc", "containernetworking-plugins", "openssh-server"),
)
_CRI = "plugins.'io.containerd.cri.v1"
_PODS = {"type": "ptp", "ipam": {"type": "host-local", "subnet": "10.244.7.0/24"}}
_KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "cgroupDriver": "systemd",
    "resolvConf": "",
    "makeIPTablesUtilChains": False,
    "localStorageCapacityIsolation": False,
}
_FILES = {
    "etc/hostname": f"{NAME}\n",
    "etc/hosts": f"127.0.0.1 localhost {NAME}\n",
    "etc/sudoers.d/owner": "owner ALL=(ALL) NOPASSWD: ALL\n",
    "etc/pam.d/desk": "account required pam_permit.so\nauth required pam_permit.so\n"
    "session required pam_systemd.so\n",
    "etc/initramfs-tools/conf.d/guest": "MODULES=list\nRESUME=none\nCOMPRESS=gzip\n",
    "etc/initramfs-tools/modules": "virtio_pci\nvirtio_blk\next4\ncrc32c_generic\n",
    "etc/cni/net.d/pods.conflist": json.dumps({"cniVersion": "1.0.0", "name": "pods", "plugins": [_PODS]}),
    "etc/containerd/config.toml": f"""\
version = 3
[{_CRI}.images'.pinned_images]
sandbox = '{images.NAME}'
[{_CRI}.runtime'.cni]
bin_dirs = ['/usr/lib/cni']
[{_CRI}.runtime'.containerd.runtimes.runc.options]
SystemdCgroup = true
""",
    "var/lib/kubelet/config.yaml": json.dumps(_KUBELET),
    "etc/systemd/system/containerd.service": """\
[Service]
Type=notify
ExecStart=/usr/bin/containerd
TimeoutStartSec=infinity
Delegate=yes
KillMode=process
[Install]
WantedBy=multi-user.target
""",
    "etc/systemd/system/kubelet.service": f"""\
[Unit]
ConditionPathExists={KUBECONFIG}
Wants=network-online.target
After=network-online.target containerd.service
StartLimitIntervalSec=0
[Service]
ExecStart=/usr/bin/kubelet --config=/var/lib/kubelet/config.yaml --kubeconfig={KUBECONFIG} \\
    --node-ip={ADDRESS} --housekeeping-interval=60s
Restart=always
[Install]
WantedBy=multi-user.target
""",
    # A serial port outlasts a suspend, and its commands start no session.
    "etc/systemd/system/serial-shell.service": """\
[Service]
ExecStart=/usr/local/bin/serial-shell
Restart=always
[Install]
WantedBy=multi-user.target
""",
    "usr/local/bin/serial-shell": """\
#!/usr/bin/python3
import json, subprocess, tty
with open("/dev/ttyS1", "r+b", buffering=0) as port:
    tty.setraw(port)
    while line := port.readline():
        try:
            number, script = json.loads(line)
        except (ValueError, TypeError):
            continue
        status, output = subprocess.getstatusoutput(script)
        port.write(b"\\n%s\\n" % json.dumps({"number": number, "status": status, "output": output}).encode())
""",
}
_SETUP = """
useradd --create-home --shell=/bin/bash owner
systemctl enable serial-shell containerd kubelet
systemctl mask getty@tty1 serial-getty@ttyS0 apt-daily.timer apt-daily-upgrade.timer e2scrub_reap
update-initramfs -u
"""


def find_or_build(report: Report) -> Path:
    """Return the folder with `kernel`, `initrd` and `disk`. It is made once per machine."""
    for program, package in (("qemu-system-x86_64", "qemu-system-x86"), ("ssh", "openssh-client")):
        if shutil.which(program) is None:
            raise ProgramsUnavailable(f"no {program} on this machine: install the package {package}")
    node = binaries.find_or_build(report)
    system = debian.with_packages(_PACKAGES, report)
    content = repr((system, node, _FILES, _SETUP)).encode()
    folder = cache() / f"guest-{zlib.crc32(content):08x}"
    with only_one(folder.with_suffix(".lock"), report):
        if not folder.is_dir():
            report("making its disk, once per machine: about a minute")
            partial = folder.with_suffix(".partial")
            shutil.rmtree(partial, ignore_errors=True)
            _build(system, node, partial)
            partial.rename(folder)
    return folder


def _build(system: Path, node: binaries.NodePrograms, folder: Path) -> None:
    root = folder / "root"
    folder.mkdir()
    subprocess.run(["cp", "--archive", system, root], check=True)
    write_files(root, _FILES)
    for program in (node.kubernetes / "kubelet", *node.containerd.iterdir()):
        shutil.copy(program, root / "usr/bin")
    images.pack(node.busybox, root / IMAGE_ARCHIVE.lstrip("/"))
    inside = ("unshare", "--pid", "--fork", f"--root={root}", "--mount-proc")
    subprocess.run([*inside, "sh", "-ec", _SETUP], check=True, capture_output=True)
    shutil.copy(root / "vmlinuz", folder / "kernel")
    shutil.copy(root / "initrd.img", folder / "initrd")
    subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", root, folder / "disk", "6G"], check=True)
    shutil.rmtree(root)
