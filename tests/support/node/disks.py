"""Volumes that are attached to one Node at a time, for the real kubelet and attach/detach controller.

The driver is a FlexVolume script, because that needs no further program. Kubernetes decides when to attach
and detach with the same code as for CSI, but creates no VolumeAttachment.
"""

from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Final, NamedTuple

from tests.support.node.node import Node

CONTROLLERS: Final = ("persistentvolume-attach-detach-controller", "persistentvolume-binder-controller")

_DRIVER: Final = """\
#!/bin/sh
set -e
cd '{folder}'
note() {{ echo "$(date +%s.%N) $1 $2 $3" >>journal; }}
case $1 in
init) echo '{{"status": "Success", "capabilities": {{"attach": true, "selinuxRelabel": false}}}}'; exit ;;
attach) note attach "$(echo "$2" | sed 's/.*pvOrVolumeName":"\\([^"]*\\).*/\\1/')" "$3" ;;
detach) note detach "$2" "$3" ;;
mountdevice) mkdir -p "$2"; mount --bind "data/${{2##*/}}" "$2"; note mount "${{2##*/}}" '{host}' ;;
unmountdevice) umount "$2"; note unmount "${{2##*/}}" '{host}' ;;
*) echo '{{"status": "Not supported"}}'; exit 1 ;;
esac
echo '{{"status": "Success"}}'
"""


class Step(NamedTuple):
    """What the driver did with a disk: attach, mount, unmount or detach."""

    verb: str
    node: str
    at: datetime


class Disks:
    """The disks of a cluster. Each is a folder below `folder`."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        (folder / "journal").touch()
        self._install(folder / "plugins", "")
        self.flag = f"--flex-volume-plugin-dir={folder / 'plugins'}"
        """The flag for kube-controller-manager."""

    def connect(self, node: Node) -> None:
        """Give the driver to a running kubelet."""
        self._install(node.folder / "volume-plugins", node.name)

    def create(self, namespace: str, name: str) -> tuple[dict[str, Any], ...]:
        """Create a disk, and return its PersistentVolume and its claim. Both have the disk's name."""
        self.content(name).mkdir(parents=True)
        size, both = {"storage": "1Mi"}, {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        specs = {
            "PersistentVolume": {"capacity": size, "flexVolume": {"driver": "test/disk"}},
            "PersistentVolumeClaim": {"resources": {"requests": size}, "volumeName": name},
        }
        meta = {"name": name, "namespace": namespace}
        return tuple(
            {"apiVersion": "v1", "kind": kind, "metadata": meta, "spec": both | spec}
            for kind, spec in specs.items()
        )

    def content(self, name: str) -> Path:
        """Return the folder with the files of a disk."""
        return self._folder / "data" / name

    def steps(self, name: str) -> list[Step]:
        """Return all that happened to a disk, in order."""
        lines = map(str.split, (self._folder / "journal").read_text().splitlines())
        return [
            Step(verb, node, datetime.fromtimestamp(float(at), UTC))
            for at, verb, disk, node in lines
            if disk == name
        ]

    def _install(self, plugins: Path, host: str) -> None:
        # Kubernetes watches `plugins`, so move the driver there when it is complete.
        plugins.mkdir(exist_ok=True)
        script = plugins.parent / "test~disk" / "disk"
        script.parent.mkdir()
        script.write_text(_DRIVER.format(folder=self._folder, host=host))
        script.chmod(0o755)
        script.parent.rename(plugins / script.parent.name)
