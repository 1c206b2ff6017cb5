"""The configuration files of a node's containerd, CNI plugins and kubelet."""

import json
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from zlib import crc32

from tests.support.controlplane.commands import OUTSIDE
from tests.support.node import images
from tests.support.node.binaries import NodePrograms

LEASE_SECONDS = 40
"""Seconds that a kubelet's Lease is valid. The kubelet renews it four times in that time.

On a busy machine, a kubelet may get no processor time for many seconds. Its Node stays Ready then.
"""


def containerd(folder: Path, programs: NodePrograms, base_spec: Path | None = None) -> str:
    """Return config.toml, version 3. All paths are below `folder`, and unneeded features are off."""
    cri = "plugins.'io.containerd.cri.v1"
    return f"""\
version = 3
root = '{folder}/containerd'
state = '{folder}/containerd-state'
# It would make folders in /opt.
disabled_plugins = ['io.containerd.internal.v1.opt']

[grpc]
address = '{folder}/containerd.sock'

[plugins.'io.containerd.nri.v1.nri']
disable = true

[{cri}.images']
# Copies; an overlay cannot be on every file system.
snapshotter = 'native'

[{cri}.images'.pinned_images]
sandbox = '{images.NAME}'

[{cri}.runtime']
# Where CAP_SYS_RESOURCE is missing, runc dies of what it may not set.
restrict_oom_score_adj = true
netns_mounts_under_state_dir = true

[{cri}.runtime'.cni]
bin_dirs = ['{programs.cni}']
conf_dir = '{folder}/cni'
use_internal_loopback = true

[{cri}.runtime'.containerd.runtimes.runc]
runtime_type = 'io.containerd.runc.v2'
runtime_path = '{programs.containerd}/containerd-shim-runc-v2'
base_runtime_spec = '{base_spec or ""}'

[{cri}.runtime'.containerd.runtimes.runc.options]
BinaryName = '{programs.runc}'
Root = '{folder}/runc'
SystemdCgroup = false
"""


def write_base_spec(folder: Path, programs: NodePrograms, mounts: Mapping[Path, str]) -> Path:
    """Write runc's default spec of a container with further mounts, each `ro` or `rw`. Return its path."""
    subprocess.run([programs.runc, "spec", "--bundle", folder], check=True)
    spec = json.loads((file := folder / "config.json").read_text())
    del spec["hostname"]
    spec["root"]["readonly"] = False
    spec["process"] |= {"terminal": False, "rlimits": [], "env": []}
    spec["mounts"] += [
        {"type": "bind", "source": str(path), "destination": str(path), "options": ["rbind", access]}
        for path, access in mounts.items()
    ]
    file.write_text(json.dumps(spec))
    return file


def network(folder: Path, routed_subnet: int | None = None) -> str:
    """Return a CNI configuration with a point-to-point link per pod. It leaves no bridge and no rules."""
    # 198.18.0.0/15 is reserved for network benchmarks (RFC 2544), so no real host has such an address. Two
    # nodes on one machine rarely get the same subnet. The last two subnets are those of OUTSIDE.
    if routed_subnet is None:
        subnet, reached = crc32(folder.name.encode()) % 510, [f"{address}/32" for address in OUTSIDE]
    else:
        subnet, reached = routed_subnet, ["198.18.0.0/15"]
    second, third = divmod(subnet, 256)
    addresses = {
        "type": "host-local",
        "ranges": [[{"subnet": f"198.{18 + second}.{third}.0/24"}]],
        # Pods reach nothing else.
        "routes": [{"dst": destination} for destination in reached],
        "dataDir": str(folder / "addresses"),
    }
    plugins = [{"type": "ptp", "ipam": addresses}]
    return json.dumps({"cniVersion": "1.0.0", "name": "test", "plugins": plugins})


def kubelet(folder: Path, *, port: int, authority: Path, **changes: Any) -> str:
    """Return a KubeletConfiguration as JSON, which is valid YAML. `changes` replace its fields."""
    settings: dict[str, Any] = {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "address": "127.0.0.1",
        "port": port,
        "healthzPort": 0,
        "readOnlyPort": 0,
        "authentication": {
            "anonymous": {"enabled": False},
            "webhook": {"enabled": False},
            "x509": {"clientCAFile": str(authority)},
        },
        "authorization": {"mode": "AlwaysAllow"},
        "containerRuntimeEndpoint": f"unix://{folder}/containerd.sock",
        "staticPodPath": str(folder / "static-pods"),
        "podLogsDir": str(folder / "pod-logs"),
        "volumePluginDir": str(folder / "volume-plugins"),
        "resolvConf": "",
        "cgroupDriver": "cgroupfs",
        # Put the kubelet's cgroups into our own cgroup, not beside those of another kubelet on the machine.
        "cgroupRoot": f"/{folder.name}",
        "failCgroupV1": False,
        "failSwapOn": False,
        "enforceNodeAllocatable": [],
        "oomScoreAdj": 0,
        # Write no rules into the machine's network, so that there are none to remove.
        "makeIPTablesUtilChains": False,
        # Disable evictions: on a machine with little disk or memory left, only the tests may remove pods.
        "localStorageCapacityIsolation": False,
        "evictionHard": {"memory.available": "0%", "nodefs.available": "0%", "imagefs.available": "0%"},
        "imageGCHighThresholdPercent": 100,
        "nodeLeaseDurationSeconds": LEASE_SECONDS,
        # Update the Node often without real changes. In a cluster these updates are minutes apart.
        "nodeStatusUpdateFrequency": "5s",
    }
    return json.dumps(settings | changes)
