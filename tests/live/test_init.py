"""`5spot init` with the real `kubectl apply`, and on a server that has the kubeconfig of k0s."""

import json
import os
import subprocess
from pathlib import Path

import pytest

from tests.cli.running import FIVESPOT, manifests, run
from tests.support.controlplane.pytest_plugin import StartControlPlane

OPTIONS = ("--program", "steam")
WINDOWS = [{"days": ["sat"], "start": "01:00", "end": "02:00"}]


def test_pipe_can_be_repeated_and_keeps_edits(start_control_plane: StartControlPlane) -> None:
    def pipe(nodes: str) -> dict[str, int]:
        """Run the pipe, and return the generation of each object."""
        done = run("init", "--nodes", nodes, *OPTIONS, "--kubeconfig", admin)
        assert done.status == 0, done.err
        plane.kubectl("apply", "-f", "-", input=done.out)
        found = json.loads(plane.kubectl("get", "sm,tbss", "-o", "json"))["items"]
        return {each["metadata"]["name"]: each["metadata"]["generation"] for each in found}

    plane = start_control_plane()
    admin = plane.kubeconfig("owner", ["system:masters"])
    nodes = ({"apiVersion": "v1", "kind": "Node", "metadata": {"name": f"desk-{n}"}} for n in (7, 8))
    plane.kubectl("create", "-f", "-", input=manifests(*nodes))
    plane.kubectl("apply", "-f", "-", input=run("manifests", "--trial").out)
    assert pipe("desk-7") == pipe("desk-7") == {"out-of-hours": 1, "desk-7": 1}
    for name, spec in (
        ("sm/desk-7", {"killIfCommands": ["java"]}),
        ("tbss/out-of-hours", {"windows": WINDOWS}),
    ):
        plane.kubectl("patch", name, "--type=merge", "-p", json.dumps({"spec": spec}))
    assert pipe("desk-7,desk-8") == {"out-of-hours": 2, "desk-7": 2, "desk-8": 1}


@pytest.mark.skipif(os.geteuid() != 0, reason="it mounts a folder")
def test_server_of_k0s_gets_no_fleet_without_its_cluster(tmp_path: Path) -> None:
    script = 'mount -t tmpfs none /var/lib && install -D /dev/null /var/lib/k0s/pki/admin.conf && exec "$@"'
    init = ("unshare", "--mount", "sh", "-c", script, "sh", *FIVESPOT, "init", "-", "--timezone=UTC")
    environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
    for flags, status in (((), 1), (("--overwrite",), 0)):
        done = subprocess.run(
            (*init, *flags), input="node\nd1\n", env=environment, capture_output=True, text=True, check=False
        )
        assert (done.returncode, "KUBECONFIG=/var/lib/k0s/pki/admin.conf" in done.stderr) == (status, True)
