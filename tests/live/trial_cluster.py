"""A cluster after the trial, and a server for its controllers."""

import json
import shutil
import sys
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

import attrs
import pytest
import yaml

from fivespot.core import names
from fivespot.core.agent.config.digest import expected_heartbeat
from fivespot.core.protocol.heartbeat import Heartbeat
from tests.docs import sections
from tests.docs.sections import commands
from tests.live import product
from tests.live.installed import ACCOUNTS
from tests.live.product import ROOT
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.nodeagent.systemd_host import SystemdHost
from tests.support.shipped import REQUIRED_PYTHON, output_of

DESK = "desk-7"
TRIAL = "5spot manifests --trial | kubectl apply -f -"
MACHINE = {
    "apiVersion": names.MACHINE_API_VERSION,
    "kind": names.MACHINE_KIND,
    "metadata": {"name": DESK},
    "spec": {
        "node": {"name": DESK},
        "schedule": {
            "apiVersion": f"{names.PROVIDER_GROUP}/{names.PROVIDER_VERSION}",
            "kind": "TimeBasedSpotSchedule",
            "name": "nights",
        },
        "killIfCommands": ["steam"],
        "nodeTaints": [
            {"key": names.LENT_LABEL_AND_TAINT, "value": names.LENT_VALUE, "effect": "NoSchedule"}
        ],
    },
}


@attrs.frozen
class Trial:
    """A cluster with a desk, and its administrator's shell."""

    plane: ControlPlane
    folder: Path
    environment: dict[str, str]

    def type(self, *lines: str) -> str:
        script = "\n".join(lines).replace("/opt/5spot/bin/5spot ", "5spot ")
        return output_of(*sections.bash(script), cwd=self.folder, env=self.environment)

    def begin(self) -> None:
        """Do what the quick start does to the cluster, by day. The consent is left to the test."""
        self.type(TRIAL)
        self.plane.wait_for_definitions()
        objects = yaml.safe_dump_all([product.closed_now("default"), MACHINE])
        self.plane.kubectl("apply", "-f", "-", input=objects)

    def consent(self, namespace: str = "default") -> None:
        self.plane.kubectl("label", "node", DESK, "--overwrite", f"{names.CONSENT_LABEL}={namespace}")

    def reach(self, phase: str) -> None:
        """Wait for a phase, and check that the Node is open only in Active."""

        def reached() -> bool:
            agents_list = f"{names.AGENT_CONFIG_PREFIX}{DESK}"
            config = self.plane.get("configmap", agents_list, namespace=names.SYSTEM_NAMESPACE)
            if phase == "Active" and config:
                digest = expected_heartbeat(config["data"][names.AGENT_CONFIG_KEY]).digest
                beat = f"{names.AGENT_HEARTBEAT}={Heartbeat(digest=digest).text(datetime.now(UTC))}"
                self.plane.kubectl("annotate", "node", DESK, "--overwrite", beat)
            return self.plane.get("sm", DESK).get("status", {}).get("phase") == phase

        wait_until(reached, seconds=120, what=f"the phase {phase}", every=0.2)
        assert (names.CLOSED_TAINT in str(self.plane.get("node", DESK)["spec"])) is (phase != "Active")

    def may(self, question: str) -> bool:
        """Whether the controller's ServiceAccount has a permission."""
        asked = ("auth", "can-i", *question.split(), f"--as={ACCOUNTS[0]}")
        return self.plane.kubectl(*asked, check=False).strip() == "yes"

    def left(self) -> list[str]:
        """Return each line about 5-Spot in the Node, and in the names of other objects."""
        kinds = "crd,namespace,lease,configmap,secret,serviceaccount,role,rolebinding,clusterrole"
        kinds += ",clusterrolebinding,validatingadmissionpolicy,validatingadmissionpolicybinding"
        found = self.plane.kubectl("get", kinds, "-A") + self.plane.kubectl("get", "node", "-o", "yaml")
        return [line for line in found.splitlines() if "5spot" in line or "unschedulable" in line]


@pytest.fixture(scope="module")
def trial(
    start_control_plane: StartControlPlane,
    control_plane_programs: Path,
    installed_wheel: Path,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[Trial]:
    folder = tmp_path_factory.mktemp("trial")
    (folder / "deploy").symlink_to(ROOT / "deploy")
    # The desk has no kubelet, and has to stay Ready.
    controllers = [name for name in DEFAULT_CONTROLLERS if name != "node-lifecycle-controller"]
    with start_control_plane(controllers=controllers) as plane:
        status = {"conditions": [{"type": "Ready", "status": "True"}]}
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": DESK}, "status": status}
        plane.kubectl("create", "-f", "-", input=json.dumps(node))
        plane.kubectl("taint", "node", DESK, "node.kubernetes.io/not-ready-")
        environment = sections.environment_with(folder, installed_wheel, control_plane_programs.resolve())
        environment |= {"KUBECONFIG": str(plane.admin_kubeconfig), "HOME": str(folder), "PYTHONPATH": ""}
        # The wheel has no bytecode. Without a cache, each command would compile it again.
        environment |= {"PYTHONDONTWRITEBYTECODE": "", "PYTHONPYCACHEPREFIX": str(folder / "bytecode")}
        yield Trial(plane, folder, environment)


@pytest.fixture
def server(start_systemd: type[SystemdHost], trial: Trial, installed_wheel: Path) -> Iterator[SystemdHost]:
    """A host on which the first command of the section has run. It has no index of packages."""
    prefix = Path(sys.base_prefix).resolve()
    with start_systemd(prepare=lambda _root: [f"--bind-ro={prefix}:/opt/python"]) as host:
        host.run(f"/opt/python/bin/python{REQUIRED_PYTHON}", "-m", "venv", "--without-pip", "/opt/5spot")
        packages = f"lib/python{REQUIRED_PYTHON}/site-packages"
        extras = shutil.ignore_patterns("numpy*", "pandas*", "exchange_calendars*")
        shutil.copytree(
            installed_wheel.parent / packages,
            host.root / "opt/5spot" / packages,
            ignore=extras,
            dirs_exist_ok=True,
        )
        entry = (installed_wheel / "5spot").read_text().partition("\n")[2]
        for file, text in (
            (host.root / "opt/5spot/bin/5spot", f"#!/opt/5spot/bin/python\n{entry}"),
            (trial.folder / "sudo", f'#!/bin/sh\nexec nsenter --target={host.pid} --all -- "$@"\n'),
        ):
            file.write_text(text)
            file.chmod(0o755)
        host.run("mkdir", "-p", "/etc/systemd/system")
        try:
            yield host
        finally:
            print(journal(host))


def journal(host: SystemdHost) -> str:
    return host.run("journalctl", "-u", "5spot-controller", check=False)


def check_metrics(trial: Trial, server: SystemdHost) -> int:
    """Check that the manual's drop-in gives the series of both leaders. Return its port, one of loopback."""
    (port,) = free_ports(1)
    steps = "\n".join(commands("monitoring.md", "Scrape a systemd service"))
    trial.type(steps.replace("=9580", f"={port} FIVESPOT_BIND_ADDRESS=127.0.0.1"))
    client = "from urllib.request import *; client = build_opener(ProxyHandler({}))"
    fetch = f"{client}; print(client.open('http://127.0.0.1:{port}/metrics').read())"

    def leaders() -> bool:
        page = server.run("/usr/bin/python3", "-c", fetch, check=False)
        return all(
            f'fivespot_component_leader{{component="{it}"}} 1.0' in page for it in ("controller", "provider")
        )

    wait_until(leaders, seconds=120, what="the metrics show both leaders", every=0.5)
    return port
