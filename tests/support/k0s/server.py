"""The control plane of the child cluster: a k0s controller on its own host."""

from collections.abc import Sequence
from pathlib import Path

import yaml

from tests.support.controlplane.waiting import wait_until
from tests.support.k0s.hosts import K0S, KUBERNETES, K0sHost
from tests.support.k0s.programs import K0sPrograms
from tests.support.node import images
from tests.support.nodeagent.systemd_host import write_files

API_PORT = 6443

_WITHOUT = (
    # These ask the internet for updates.
    *("autopilot", "update-prober"),
    # These need images or further programs.
    *("coredns", "helm", "konnectivity-server", "kube-proxy", "metrics-server", "network-provider"),
    *("control-api", "windows-node"),
)
# The etcd of conda-forge is too old for two of k0s's flags.
_ETCD = f"""\
#!/bin/bash
for flag; do [[ $flag =~ ^--(tls-min-version|cipher-suites) ]] || flags+=("$flag"); done
exec {KUBERNETES}/bin/etcd "${{flags[@]}}"
"""


class Server(K0sHost):
    """A host on which a k0s controller starts."""

    def __init__(self, programs: K0sPrograms, number: int) -> None:
        super().__init__(programs, "server", number)

    def kubeconfig(self) -> str:
        """Wait until the cluster accepts pods, and return an administrator's kubeconfig."""
        try:
            wait_until(
                lambda: self.run(K0S, "kubectl", "get", "serviceaccount", "default", check=False),
                seconds=90,
                what="the k0s controller runs",
            )
        except TimeoutError as error:
            error.add_note(self.journal("k0scontroller"))
            raise
        return self.shell("k0s kubeconfig admin")

    def authority(self) -> dict[str, str]:
        """Return the cluster's certificate authority, as the data of a TLS Secret."""
        return {f"tls.{it}": (self.root / f"var/lib/k0s/pki/ca.{it}").read_text() for it in ("crt", "key")}

    def _prepare(self, root: Path) -> Sequence[str]:
        write_files(root, {"etc/k0s/k0s.yaml": self._configuration(), "usr/local/bin/etcd": _ETCD})
        for name in ("kube-apiserver", "kube-controller-manager", "kube-scheduler"):
            (root / "usr/local/bin" / name).symlink_to(f"{KUBERNETES}/bin/{name}")
        return super()._prepare(root)

    def _set_up(self) -> None:
        super()._set_up()
        options = ("--ignore-pre-flight-checks", f"--disable-components={','.join(_WITHOUT)}")
        self.run("systemd-run", "--unit=k0scontroller", K0S, "controller", *options)

    def _configuration(self) -> str:
        image, _, version = images.NAME.partition(":")
        etcd = {"peerAddress": self.address, "extraArgs": {"unsafe-no-fsync": "true"}}
        # The disk is this machine's, so the kubelet must not act if it is full.
        kubelet = {
            "evictionHard": {"nodefs.available": "0%", "imagefs.available": "0%"},
            "imageGCHighThresholdPercent": 100,
        }
        spec = {
            "api": {"address": self.address, "port": API_PORT},
            "storage": {"type": "etcd", "etcd": etcd},
            "telemetry": {"enabled": False},
            "network": {"provider": "custom", "kubeProxy": {"disabled": True}},
            "images": {"default_pull_policy": "Never", "pause": {"image": image, "version": version}},
            "workerProfiles": [{"name": "default", "values": kubelet}],
        }
        head = {"apiVersion": "k0s.k0sproject.io/v1beta1", "kind": "ClusterConfig"}
        return yaml.safe_dump(head | {"metadata": {"name": "k0s"}, "spec": spec})
