"""The commands and manifests of docs/cluster-api.md, and each deviation from them.

* `tests.support.k0s.managers` replaces step 1, which needs the internet.
* The addresses are those of the test's hosts, and the version is that of the test's k0s.
* k0s is pre-installed, and a command gives it the only image.
* The test writes the Secrets, the endpoint and the status that k0smotron's control-plane provider would.
* ssh reads the test's settings instead of the user's.
"""

import json
import re
import shutil
from pathlib import Path
from typing import Any

import yaml

from tests.docs import sections
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.k0s.server import API_PORT, Server
from tests.support.k0s.worker import LOAD_IMAGE
from tests.support.kubeadm.hosts import address
from tests.support.nodeagent.systemd_host import write_files
from tests.support.shipped import output_of

PAGE = "cluster-api.md"
CHILD_CLUSTER = "2. The child cluster"
HOST = "3. The host"
MACHINE = "4. The machine and its schedule"
LOAN = "5. Lend it now"

NAMESPACE = "rack"
CLUSTER = "night"
SERVER = 2
DESK = 7
"""The last numbers of the two addresses."""


def _for_desk(text: str, number: int) -> str:
    text = text.replace(f"10.40.1.{SERVER}", address(SERVER)).replace(f"10.40.1.{DESK}", address(number))
    assert "10.40." not in text, f"the page has a new address: {text}"
    return text.replace(f"desk-{DESK}", f"desk-{number}")


def commands(heading: str, number: int = DESK) -> list[str]:
    """Return the commands of a step, for the desk with this number."""
    return [_for_desk(line, number) for line in sections.commands(PAGE, heading)]


def manifests(heading: str, version: str, number: int = DESK) -> list[dict[str, Any]]:
    """Return the objects of a step, for a version of k0s and the desk with this number."""
    (block,) = sections.blocks(PAGE, heading, "yaml")
    block = re.sub(r"v[\d.]+([+-])k0s\.\d+", lambda found: version.replace("+", found[1]), block)
    documents = list(yaml.safe_load_all(_for_desk(block, number)))
    for machine in (it for it in documents if it["kind"] == "ScheduledMachine"):
        machine["spec"]["bootstrapSpec"]["spec"] |= {"preInstalledK0s": True, "preK0sCommands": [LOAD_IMAGE]}
    return documents


def save_manifests(folder: Path, version: str) -> None:
    """Save the files that the page asks for."""
    for heading in (CHILD_CLUSTER, MACHINE):
        (name,) = re.findall(r"Save this as `(.*?)`", sections.section(PAGE, heading))
        (folder / name).write_text(yaml.safe_dump_all(manifests(heading, version)))


def publish_control_plane(plane: ControlPlane, server: Server) -> None:
    """Report the server's k0s controller as the Cluster's control plane."""
    labels = {"cluster.x-k8s.io/cluster-name": CLUSTER}
    for purpose, data in (("kubeconfig", {"value": server.kubeconfig()}), ("ca", server.authority())):
        secret = {
            "apiVersion": "v1",
            "kind": "Secret",
            "type": "cluster.x-k8s.io/secret",
            "metadata": {"name": f"{CLUSTER}-{purpose}", "namespace": NAMESPACE, "labels": labels},
            "stringData": data,
        }
        plane.kubectl("create", "-f", "-", input=json.dumps(secret))
    spec = {"controlPlaneEndpoint": {"host": server.address, "port": API_PORT}}
    status = {"initialization": {"controlPlaneInitialized": True}, "externalManagedControlPlane": True}
    merge = (CLUSTER, "-n", NAMESPACE, "--type=merge", "--patch")
    plane.kubectl("patch", "clusters.cluster.x-k8s.io", *merge, json.dumps({"spec": spec}))
    plane.kubectl(
        "patch", "k0smotroncontrolplane", *merge, json.dumps({"status": status}), "--subresource=status"
    )


def set_up_ssh(home: Path) -> str:
    """Create the administrator's key, and programs in `home`/bin that use it. Return the public key."""
    ssh = home / ".ssh"
    settings = f"""\
User root
IdentityFile {ssh}/key
IdentityAgent none
UserKnownHostsFile {ssh}/known_hosts
StrictHostKeyChecking accept-new
BatchMode yes
"""
    # Without -f, ssh-copy-id takes a login with the administrator's key for one with the new key.
    options = {"ssh": f"-F {ssh}/config", "scp": f"-F {ssh}/config", "ssh-copy-id": "-f"}
    scripts = {f"bin/{it}": f'#!/bin/sh\nexec {shutil.which(it)} {options[it]} "$@"\n' for it in options}
    write_files(home, scripts | {".ssh/config": settings})
    output_of("ssh-keygen", "-t", "ed25519", "-N", "", "-f", ssh / "key")
    return (ssh / "key.pub").read_text()
