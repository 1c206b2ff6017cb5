"""The container images of the tests. They are packed here, so that no test needs a registry."""

import hashlib
import io
import json
import platform
import tarfile
from collections.abc import Mapping, Sequence
from pathlib import Path

NAME = "localhost/busybox:test"
"""The image's name, for pods with `imagePullPolicy: Never`."""

_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}

# With this default command, the image serves as a pod's pause container. Workloads set their own command.
_ENDLESS = ["/bin/sleep", "1000000000"]


def pack(busybox: Path, archive: Path, name: str = NAME, programs: Sequence[Path] = ()) -> None:
    """Write an image with a static busybox and further programs, as an archive for `ctr images import`."""
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as content:
        content.add(busybox, "bin/busybox")
        for program in programs:
            content.add(program, f"bin/{program.name}")
        for applet in ("sh", "sleep"):
            link = tarfile.TarInfo(f"bin/{applet}")
            link.type, link.linkname = tarfile.SYMTYPE, "busybox"
            content.addfile(link)
    _write(layer.getvalue(), archive, name, {"Cmd": _ENDLESS, "Env": ["PATH=/bin"]})


def pack_tree(root: Path, archive: Path, name: str, process: Mapping[str, object]) -> None:
    """Write an image with the content of a folder. `process` has fields such as `Entrypoint` and `Env`."""
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as content:
        content.add(root, ".")
    _write(layer.getvalue(), archive, name, process)


def _write(layer: bytes, archive: Path, name: str, process: Mapping[str, object]) -> None:
    diff = f"sha256:{hashlib.sha256(layer).hexdigest()}"
    machine = platform.machine()
    config = {
        "architecture": _ARCHITECTURES.get(machine, machine),
        "os": "linux",
        "config": process,
        "rootfs": {"type": "layers", "diff_ids": [diff]},
    }
    manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]
    with tarfile.open(archive, mode="w") as whole:
        for file, body in (
            ("layer.tar", layer),
            ("config.json", json.dumps(config).encode()),
            ("manifest.json", json.dumps(manifest).encode()),
        ):
            entry = tarfile.TarInfo(file)
            entry.size = len(body)
            whole.addfile(entry, io.BytesIO(body))
