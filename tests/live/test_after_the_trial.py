"""The commands that keep or end a trial, typed for the installed wheel against a real control plane.

The desk is only a Node object: the test writes its agent's heartbeat. test_plain_node.py has a real desk.
The server is a container with systemd, which `sudo` enters. Its /opt/5spot is a copy of the installed wheel.
"""

import json
import signal
from functools import partial
from pathlib import Path

import pytest
import yaml

from fivespot.core import names
from tests.docs import sections
from tests.docs.sections import command, commands
from tests.live import product
from tests.live.installed import ACCOUNTS
from tests.live.product import Process
from tests.live.trial_cluster import DESK, Trial, check_metrics, journal, server, trial
from tests.support.controlplane.waiting import wait_until
from tests.support.nodeagent.systemd_host import SystemdHost

__all__ = ["server", "trial"]  # fixtures

pytestmark = pytest.mark.ci(0)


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


def test_service_takes_over_and_leaves_nothing(trial: Trial, server: SystemdHost) -> None:
    trial.begin()
    trial.consent()
    run = ("bash", "-c", "exec 5spot controller run --with-providers")
    terminal = Process(run, trial.folder / "terminal.log", trial.environment)
    terminal.start()
    try:
        trial.reach("Inactive")
        trial.type(*commands("installing.md", "As a systemd service", without="pip install"))
        wait_until(lambda: journal(server).count("standby") >= 2, seconds=120, what="both Leases are seen")
        terminal.popen.send_signal(signal.SIGINT)
        assert terminal.popen.wait(timeout=240) == 0
    finally:
        terminal.stop()
    wait_until(lambda: "leading" in journal(server), seconds=120, what="the service leads")
    trial.type(*commands("installing.md", "Upgrade the service", without="pip install"))
    wait_until(
        lambda: "leading" in journal(server).partition("Stopped ")[2], seconds=120, what="it leads again"
    )
    check_confinement(trial, server)
    check_metrics(trial, server)

    (trial.folder / "first-pod.yaml").write_text(*sections.blocks("trial.md", "Run a first pod", "yaml"))
    first_pod = partial(command, "trial.md", "Run a first pod")
    trial.type(first_pod("on --until"), first_pod("kubectl apply"), first_pod("kubectl get"))
    trial.reach("Active")
    verify = partial(command, "trial.md", "Verify")
    assert "1 lent" in trial.type(verify("5spot status"))
    assert "should be up" in trial.type(verify("5spot explain"))
    trial.type(verify("5spot doctor"))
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
    trial.type(first_pod("--clear"), first_pod("reclaim release"))
    # The evening and the morning need the providers' permissions.
    for schedule, phase in ((product.open_now, "Active"), (product.closed_now, "Inactive")):
        trial.plane.kubectl("apply", "-f", "-", input=json.dumps(schedule("default")))
        trial.reach(phase)

    requests = [each for each in trial.plane.audit_events() if each["user"].get("username") == ACCOUNTS[0]]
    assert [each["requestURI"] for each in requests if each["responseStatus"]["code"] == 403] == []
    uninstall = command("trial.md", "End the trial", "5spot uninstall")
    trial.type(uninstall, *commands("installing.md", "Remove the service"))
    assert (trial.left(), server.run("find", "/etc", "/opt", "-name", "*5spot*")) == ([], "")


def takeover(tools: Path, version: str) -> tuple[str, str]:
    """Return the line that chooses this Helm, and the manual's command for it."""
    (install,) = commands("installing.md", "After a trial")
    path = f"PATH={tools.parents[1] / version / 'bin'}:$PATH"
    return path, install.replace(" --server-side=false", "") if version == "helm3" else install


@pytest.mark.parametrize("version", ["tools", "helm3"], ids=["helm4", "helm3"])
def test_service_works_until_helms_pods_lead(trial: Trial, tools: Path, version: str) -> None:
    """The pods never start, as with an image that cannot be pulled. A process replaces the service."""
    helm, install = takeover(tools, version)
    trial.begin()
    trial.consent()
    grant = command("installing.md", "As a systemd service", "5spot manifests")
    trial.type(grant, "5spot systemd kubeconfig >service")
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
        trial.type(*commands("installing.md", "From systemd to Helm", without="systemctl"))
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
