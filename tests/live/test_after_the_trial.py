"""The commands that keep or end a trial, typed for the installed wheel against a real control plane.

The desk is only a Node object: the test writes its agent's heartbeat. test_plain_node.py has a real desk.
The server is a container with systemd, which `sudo` enters. Its /opt/5spot is a copy of the installed wheel.
"""

import json
import shutil
import signal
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
from tests.live.product import ROOT, Process
from tests.support.controlplane.commands import DEFAULT_CONTROLLERS
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.ports import free_ports
from tests.support.controlplane.pytest_plugin import StartControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.nodeagent.systemd_host import SystemdHost
from tests.support.shipped import output_of

pytestmark = pytest.mark.ci(0)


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
    with start_systemd() as host:
        host.run("/usr/bin/python3", "-m", "venv", "--without-pip", "/opt/5spot")
        packages = f"lib/python3.{sys.version_info.minor}/site-packages"
        if not (host.root / "opt/5spot" / packages).exists():
            pytest.skip("/usr/bin/python3 is another version than the Python of the tests")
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


def check_confinement(trial: Trial, server: SystemdHost) -> None:
    assert server.run("sh", "-c", "systemd-analyze verify 5spot-controller.service 2>&1") == ""
    pid = server.run("systemctl", "show", "--value", "--property=MainPID", "5spot-controller").strip()
    status = dict(line.split(":", 1) for line in server.run("cat", f"/proc/{pid}/status").splitlines())
    assert ("0" in status["Uid"].split(), int(status["CapEff"], 16)) == (False, 0)
    kubeconfig = server.root / "etc/5spot-controller.kubeconfig"
    assert list(yaml.safe_load(kubeconfig.read_text())["users"][0]["user"]) == ["token"]
    assert ACCOUNTS[0] in trial.plane.kubectl("auth", "whoami", kubeconfig=kubeconfig)
    refused = (
        "get secrets -n 5spot-system",
        "get secrets",
        "create pods",
        "delete nodes",
        "create rolebindings",
    )
    assert not any(map(trial.may, refused))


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


def test_service_takes_over_and_leaves_nothing(trial: Trial, server: SystemdHost) -> None:
    trial.begin()
    trial.consent()
    run = ("bash", "-c", "exec 5spot controller run --with-providers")
    terminal = Process(run, trial.folder / "terminal.log", trial.environment)
    terminal.start()
    try:
        trial.reach("Inactive")
        trial.type(*commands("installing.md", "As a systemd service")[1:])
        wait_until(lambda: journal(server).count("standby") >= 2, seconds=120, what="both Leases are seen")
        terminal.popen.send_signal(signal.SIGINT)
        assert terminal.popen.wait(timeout=240) == 0
    finally:
        terminal.stop()
    wait_until(lambda: "leading" in journal(server), seconds=120, what="the service leads")
    trial.type(*commands("installing.md", "Upgrade the service")[1:])
    wait_until(
        lambda: "leading" in journal(server).partition("Stopped ")[2], seconds=120, what="it leads again"
    )
    check_confinement(trial, server)
    check_metrics(trial, server)

    (trial.folder / "first-pod.yaml").write_text(*sections.blocks("trial.md", "Run a first pod", "yaml"))
    *first_pod, clear, release = commands("trial.md", "Run a first pod")
    trial.type(*first_pod)
    trial.reach("Active")
    status, explain, doctor, *_on_the_host = commands("trial.md", "Verify")
    assert "1 lent" in trial.type(status)
    assert "should be up" in trial.type(explain)
    trial.type(doctor)
    # There is no scheduler.
    binding = {"kind": "Binding", "apiVersion": "v1", "metadata": {"name": "first"}, "target": {"name": DESK}}
    trial.plane.kubectl("create", "-f", "-", input=json.dumps(binding))
    trial.type(f"5spot reclaim request {DESK}")
    wait_until(
        lambda: trial.plane.get("pod", "first")["metadata"].get("deletionGracePeriodSeconds") == 1,
        seconds=60,
        what="the reclaim ends the pod",
    )
    trial.plane.kubectl("delete", "pod", "first", "--force")
    trial.reach("Disabled")
    trial.type(clear, release)
    # The evening and the morning need the providers' permissions.
    for schedule, phase in ((product.open_now, "Active"), (product.closed_now, "Inactive")):
        trial.plane.kubectl("apply", "-f", "-", input=json.dumps(schedule("default")))
        trial.reach(phase)

    requests = [each for each in trial.plane.audit_events() if each["user"].get("username") == ACCOUNTS[0]]
    assert [each["requestURI"] for each in requests if each["responseStatus"]["code"] == 403] == []
    trial.type(commands("trial.md", "End the trial")[1], *commands("installing.md", "Remove the service"))
    assert (trial.left(), server.run("find", "/etc", "/opt", "-name", "*5spot*")) == ([], "")


def takeover(tools: Path, version: str) -> tuple[str, str]:
    """Return the line that chooses this Helm, and the manual's command for it."""
    (command,) = commands("installing.md", "After a trial")
    path = f"PATH={tools.parents[1] / version / 'bin'}:$PATH"
    return path, command.replace(" --server-side=false", "") if version == "helm3" else command


@pytest.mark.parametrize("version", ["tools", "helm3"], ids=["helm4", "helm3"])
def test_service_works_until_helms_pods_lead(trial: Trial, tools: Path, version: str) -> None:
    """The pods never start, as with an image that cannot be pulled. A process replaces the service."""
    helm, install = takeover(tools, version)
    trial.begin()
    trial.consent()
    trial.type(commands("installing.md", "As a systemd service")[1], "5spot systemd kubeconfig >service")
    run = ("bash", "-c", "exec 5spot controller run --with-providers --kubeconfig service")
    service = Process(run, trial.folder / "service.log", trial.environment)
    service.start()
    try:
        trial.reach("Inactive")
        for schedule, phase in ((product.open_now, "Active"), (product.closed_now, "Inactive")):
            trial.type(helm, install)
            trial.plane.kubectl("apply", "-f", "-", input=json.dumps(schedule("default")))
            trial.reach(phase)
        assert "Nothing needs attention" in trial.type("5spot status")
        service.stop()
        said = trial.type("5spot status")
        assert ("no controller is the leader" in said, "no provider is the leader" in said) == (True, True)
        _stop, *revoke = commands("installing.md", "From systemd to Helm")
        trial.type(*revoke)
        wait_until(
            lambda: not trial.may("patch tbss --subresource=status"), seconds=60, what="its own roles end"
        )
        assert trial.may("patch nodes")
    finally:
        service.stop()
        print(service.log.read_text())
        unblock = f'kubectl patch sm {DESK} --type=merge -p \'{{"metadata":{{"finalizers":null}}}}\''
        trial.type(helm, unblock, "helm uninstall 5spot -n 5spot-system --ignore-not-found")
        trial.type("5spot crds | kubectl delete -f -")


@pytest.mark.parametrize("version", ["tools", "helm3"], ids=["helm4", "helm3"])
def test_helm_takes_over_and_may_lend_the_desk(trial: Trial, tools: Path, version: str) -> None:
    helm, of_the_page = takeover(tools, version)
    assert of_the_page.endswith(" --set lendNodes=true")
    # Test the default `auto`: the chart grants the permissions because a Node consents.
    install = of_the_page.removesuffix(" --set lendNodes=true")
    trial.begin()
    trial.consent()
    uids = ("crd,sm,tbss,validatingadmissionpolicy", "-o", "jsonpath={.items[*].metadata.uid}")
    before = trial.plane.kubectl("get", *uids)
    try:
        assert "It lends Nodes of this cluster" in trial.type(helm, install)
        product.wait_until_allowed(trial.plane, ACCOUNTS[0], "patch", "nodes")
        assert trial.plane.kubectl("get", *uids) == before
        assert (
            "restricted"
            in trial.plane.get("namespace", names.SYSTEM_NAMESPACE)["metadata"]["labels"].values()
        )

        # A machine alone gets the controller no permission.
        trial.consent("lab")
        trial.type(helm, install)
        assert "lends-nodes" not in trial.plane.kubectl("get", "clusterroles", "-o", "name")
    finally:
        trial.type(helm, "helm uninstall 5spot -n 5spot-system --ignore-not-found")
        trial.type("5spot crds | kubectl delete -f -")
