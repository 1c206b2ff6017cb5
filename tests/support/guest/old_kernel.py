"""Debian 11's Linux 5.10 in qemu. The guest has no network, and runs one script as its first process."""

import hashlib
import shlex
import shutil
import subprocess
import urllib.request
from pathlib import Path

from tests.support.gobuild.build import Report, cache, only_one
from tests.support.gobuild.errors import ProgramsUnavailable
from tests.support.nodeagent import debian
from tests.support.nodeagent.systemd_host import write_files

_PACKAGE = "pool/main/l/linux-signed-amd64/linux-image-5.10.0-32-cloud-amd64_5.10.223-1_amd64.deb"
_SHA256 = "fb4a1229952d892138532c1d9f40a7fd0bd408e4dcf969c12e4524b6a89fdcb8"
_QEMU = shlex.split(
    "qemu-system-x86_64 -m 1024 -nodefaults -display none -serial stdio -no-reboot "
    "-drive file=disk,format=raw,if=none,id=root,cache=unsafe -device nvme,serial=root,drive=root "
    "-append 'root=/dev/nvme0n1 rootwait rw init=/init console=ttyS0 loglevel=0 panic=-1 mitigations=off'"
)
_INIT = """#!/bin/sh
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc
mount -t devtmpfs dev /dev
sh /script
stty sane  # waits until the serial port has sent the output
"""


def find_or_download(report: Report) -> Path:
    """Return the kernel's file. It is downloaded once per machine, from the mirror that apt uses."""
    if shutil.which(_QEMU[0]) is None:
        raise ProgramsUnavailable(f"no {_QEMU[0]} on this machine: install the package qemu-system-x86")
    package = cache() / Path(_PACKAGE).name
    package.parent.mkdir(parents=True, exist_ok=True)
    kernel = package.with_suffix(".vmlinuz")
    with only_one(package.with_suffix(".lock"), report):
        if not package.exists():
            _download(package)
        if hashlib.sha256(package.read_bytes()).hexdigest() != _SHA256:
            raise ProgramsUnavailable(f"{package} has a wrong checksum: delete it")
        if not kernel.exists():
            files = subprocess.check_output(["dpkg-deb", "--fsys-tarfile", package])
            extract = ["tar", "--extract", "--to-stdout", "--wildcards", "./boot/vmlinuz-*"]
            kernel.write_bytes(subprocess.check_output(extract, input=files))
    return kernel


def _download(package: Path) -> None:
    try:
        (mirror,) = debian.mirror()
        with urllib.request.urlopen(f"{mirror}{_PACKAGE}", timeout=120) as response:
            package.write_bytes(response.read())
    except (OSError, ValueError) as error:
        raise ProgramsUnavailable(f"{error}: copy {_PACKAGE} of Debian's archive to {package}") from None


def run_script(kernel: Path, root: Path, script: str) -> str:
    """Boot a copy of this root folder, and return the script's output."""
    write_files(root, {"init": _INIT, "script": script})
    subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", root, root.parent / "disk", "1G"], check=True)
    command = [*_QEMU, "-kernel", kernel]
    return subprocess.check_output(command, cwd=root.parent, stdin=subprocess.DEVNULL, text=True, timeout=900)
