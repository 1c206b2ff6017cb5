"""The commands of the quick start on an existing cluster, the days and nights of its desk, and the removal.

There is no Cluster API. `office.py` says how the desk differs from a user's. Besides:

* `init` gets `--wake-up`, which the page offers.
* Evenings and mornings are edits of the schedule. The first precedes the controller, so any hour will do.
* The owner has to be away for ten seconds instead of five minutes.
* The Job has two short indexes, and a folder as its volume.
"""

import contextlib
import json
import time
from collections.abc import Iterator

import pytest

from fivespot._version import VERSION
from fivespot.core.agent.owner.sleep import Sleep
from fivespot.core.api import reasons
from fivespot.core.names import (
    AGENT_HEARTBEAT,
    CLOSED_TAINT,
    CORDONED_BY,
    HAS_PODS_ANNOTATION,
    LENT_LABEL_AND_TAINT,
    RECLAIM_REQUESTED,
)
from tests.docs import sections
from tests.live.office import (
    NAME,
    WAKING_QUICK_START,
    Object,
    Office,
    annotations,
    is_closed,
    is_open,
    office,
)
from tests.live.shipped_jobs import (
    IMAGE,
    PODS_AT_ONCE,
    STEPS,
    claim_for,
    has_condition,
    right_sums,
    short_job,
)
from tests.support.controlplane.errors import KubectlFailed
from tests.support.controlplane.waiting import until
from tests.support.desktop import SLEEP_LOCK
from tests.support.node.pods import pod

__all__ = ["office"]  # fixtures

# Run these tests one after the other, because `test_node.py` compares the state of the whole machine.
pytestmark = pytest.mark.xdist_group("node")

_OUTAGE = 30


@contextlib.contextmanager
def trial(office: Office) -> Iterator[None]:
    """Type the commands of the quick start. The controller runs during the block, and ends with Ctrl-C."""
    install, definitions, describe, consent, *agent, run = WAKING_QUICK_START
    office.type(install)
    office.type(definitions)
    assert consent in office.type(describe).stderr.replace(" --overwrite", "").splitlines()
    with pytest.raises(KubectlFailed, match="not allowed to modify labels"):
        office.plane.kubectl(*consent.split()[1:], kubeconfig=office.node.kubeconfig)
    for command in (consent, *agent):
        office.type(command)
    office.change(reclaim={"awayFor": "10s"})
    office.set_schedule(night=False)
    with office.controller(run):
        yield


def submit_job(office: Office) -> None:
    """Create the Job of deploy/jobs, with a claim for its checkpoints."""
    office.create(claim_for(office.work))
    office.create(short_job(2, 1))


def owners_day(office: Office) -> None:
    """The owner plays all day. Neither the kubelet, nor a pod that names the Node, nor the Job gets it."""
    office.reach("Inactive")
    begun = len(office.versions()) - 1
    with office.steam():
        with pytest.raises(KubectlFailed, match="not allowed to modify taints"):
            office.plane.kubectl("taint", "node", NAME, f"{CLOSED_TAINT}-", kubeconfig=office.node.kubeconfig)
        office.node.restart_kubelet()

        office.create(pod("default", "intruder", NAME))
        office.event(reasons.PODS_ON_CLOSED_NODE, "default/intruder")
        until("the intruder is gone", lambda: not office.plane.get("pods"))
        # The intruder has caused a cordon. Without it, the taint alone keeps the Job out.
        assert office.plane.get("node", NAME)["spec"].get("unschedulable")
        office.plane.kubectl("uncordon", NAME)
        until("our mark is gone", lambda: CORDONED_BY not in annotations(office.plane.get("node", NAME)))

        submit_job(office)
        office.event("FailedScheduling", "untolerated taint")
        assert [waiting["spec"].get("nodeName") for waiting in office.plane.get("pods")] == [None]
        office.agent_says("is not lent")
    office.agent_says("it wakes itself on")
    warned = office.type(f"ssh {NAME} sudo 5spot-agent check").stderr
    assert ("reports no lock now" in warned, "no timer" in warned) == (True, False), warned
    office.agent_says("is not lent")
    for node in office.versions()[begun:]:
        assert is_closed(node), node
        # The agent asks for the host only if it reads the Node while the intruder runs.
        assert RECLAIM_REQUESTED not in annotations(node) or HAS_PODS_ANNOTATION in annotations(node)
    until("has-pods is gone", lambda: HAS_PODS_ANNOTATION not in annotations(office.plane.get("node", NAME)))
    assert (office.status()["phase"], office.status().get("reclaim")) == ("Inactive", None)


def await_wait_for_owner(office: Office, why: str) -> None:
    """The agent has answered that the owner is there. Such a machine is healthy."""
    office.agent_says(f"waits until you have been away for 10s: {why}")
    until(
        "the agent's answer", lambda: "until the owner" in _condition(office.status(), "Scheduled")["message"]
    )
    office.reach("Inactive")
    status = office.status()
    assert _condition(status, "Scheduled")["reason"] == reasons.WAITING_FOR_OWNER
    assert has_condition({"status": status}, "AsWanted")
    assert has_condition({"status": status}, "AgentReady")


def owner_works_late(office: Office) -> None:
    """The owner says "not tonight" without sudo, takes that back, and is still at the desk."""
    begun = len(office.versions()) - 1
    assert "You keep it until" in office.type(f"ssh {NAME} 5spot-agent request --until 08:00").stdout
    office.set_schedule(night=True)
    until(
        "the wish counts", lambda: _condition(office.status(), "Scheduled")["reason"] == reasons.KEPT_BY_OWNER
    )
    office.type(f"ssh {NAME} 5spot-agent request --cancel")
    await_wait_for_owner(office, "your desktop has not reported a lock yet")
    assert_nothing_has_started(office, begun)
    assert office.status().get("reclaim") is None


def assert_nothing_has_started(office: Office, begun: int) -> None:
    assert all(map(is_closed, office.versions()[begun:]))
    assert not any(it["spec"].get("nodeName") for it in _unfinished_pods(office))
    assert not office.job_process()
    until("the desk may sleep", lambda: not office.desktop.inhibitors())


@contextlib.contextmanager
def opens(office: Office) -> Iterator[None]:
    """Wait until the Node opens because of the block. The agent has said before that the owner is away."""
    begun = len(office.versions())
    yield
    office.reach("Active")
    opened = next(filter(is_open, office.versions()[begun:]))
    assert "owner-away" in annotations(opened)[AGENT_HEARTBEAT].split()
    office.agent_says(f"is lent to a cluster, as {NAME}")
    assert_stays_awake(office)


def assert_stays_awake(office: Office) -> None:
    office.agent_says(Sleep.BLOCKED.value)
    assert office.desktop.inhibitors() == [SLEEP_LOCK]


def await_half_done(office: Office, index: int) -> None:
    until(f"index {index} is half done", (office.work / f"sums-{index}.waits").exists)


def restart_at_night(office: Office) -> None:
    begun, process = len(office.versions()) - 1, office.job_process()
    office.node.restart_kubelet()
    until("the agent is ready", lambda: has_condition(office.plane.get("sm", NAME), "AgentReady"))
    office.reach("Active")
    assert all(map(is_open, office.versions()[begun:]))
    assert office.job_process() == process != ""


def game(office: Office) -> None:
    """A game takes the desk back, and outlasts an outage. After its end, the desk is lent again."""
    with contextlib.ExitStack() as playing:
        playing.enter_context(office.steam())
        office.reach("Disabled")
        until("no container runs", lambda: not office.job_process())
        office.event("PodsDisrupted", "its owner has reclaimed it")
        held = office.status()["reclaim"]
        assert (held["state"], held["reason"]) == ("Held", "process-match: SteamLaunch AppId=")
        (office.work / "sums-0.go").touch()
        outage(office)
        office.agent_says("one of your programs runs")
        assert_nothing_has_started(office, 0)
        with opens(office):
            playing.close()
    assert len(office.status()["reclaim"]["history"]) == 1


def outage(office: Office) -> None:
    """The API server is gone for twice as long as the controller's Lease lasts."""
    office.plane.kill("kube-apiserver")
    time.sleep(_OUTAGE)
    office.plane.restart("kube-apiserver")
    office.watch_nodes()


def upgrade_agent(office: Office) -> None:
    """The same three commands install another version. The Job runs on."""
    (file,) = office.folder.glob("pipx/venvs/*/lib/*/site-packages/fivespot/_version.py")
    file.write_text(file.read_text().replace(VERSION, f"{VERSION}.post1"))
    agent, job = office.host.agent_pid(), office.job_process()
    for command in (line for line in WAKING_QUICK_START if "5spot-agent.pyz" in line):
        office.type(command)
    assert f"{VERSION}.post1" in office.type(f"ssh {NAME} 5spot-agent --version").stdout
    assert office.host.agent_pid() not in {0, agent}
    office.agent_says(f"is lent to a cluster, as {NAME}")
    assert office.job_process() == job != ""
    assert_stays_awake(office)
    assert "sleep lock     logind grants it" in office.type(f"ssh {NAME} sudo 5spot-agent check").stdout


def reclaim_by_a_new_program(office: Office) -> None:
    """An edit of the spec reaches the new agent, and finds a program that runs already."""
    office.host.run("install", "/usr/bin/sleep", "/usr/games/chess")
    office.host.run("systemd-run", "--service-type=exec", "--uid=owner", "/usr/games/chess", "infinity")
    office.change(killIfCommands=["chess"])
    office.reach("Disabled")
    assert office.status()["reclaim"]["reason"] == "process-match: chess"


def release_too_early(office: Office) -> None:
    """A release while the program still runs lets no pod in, and causes no further reclaim."""
    begun = len(office.versions()) - 1
    shown = office.type("5spot reclaim status").stdout
    office.type(shown[shown.index("5spot reclaim release") :])
    await_wait_for_owner(office, "one of your programs runs")
    assert_nothing_has_started(office, begun)


def morning(office: Office) -> None:
    """The pod is evicted, and has saved its checkpoint and ended when the owner has the desk."""
    (running,) = _unfinished_pods(office)
    budget = ("poddisruptionbudget", "sums")
    office.plane.kubectl("create", *budget, "--selector=job-name=sums", "--min-available=1")
    office.set_schedule(night=False)
    until("the drain has begun", lambda: office.status()["phase"] == "ShuttingDown")
    assert_stays_awake(office)
    office.plane.kubectl("delete", *budget)
    office.reach("Inactive")
    office.agent_says("is not lent")
    until("the desk may sleep", lambda: not office.desktop.inhibitors())
    assert not office.job_process()
    assert (office.work / "sums-1.step-2").read_text().split()[0] == "2"
    office.event("PodsDisrupted", "its time in the cluster has ended")
    eviction = f"/pods/{running['metadata']['name']}/eviction"
    assert any(eviction in event["requestURI"] for event in office.plane.audit_events())
    (office.work / "sums-1.go").touch()


def await_results(office: Office) -> None:
    def has_ended() -> bool:
        return any(has_condition(office.plane.get("job", "sums"), end) for end in ("Complete", "Failed"))

    until("the Job has ended", has_ended)
    assert has_condition(office.plane.get("job", "sums"), "Complete")
    results = [int((office.work / f"sums-{index}.result").read_text()) for index in range(2)]
    assert results == right_sums(2)
    assert (office.work / "sums-1.steps").read_text().split() == [str(step) for step in range(STEPS)]


def start_unchanged_jobs(office: Office) -> None:
    """`test_job_mishaps.py` runs the unchanged Job to its end."""
    office.node.load_busybox(IMAGE)
    office.type("kubectl delete job sums")
    apply_job = sections.command("borrowers.md", "Example Job", "kubectl apply")
    for command in (*sections.commands("borrowers.md", "Example CronJob"), apply_job):
        office.type(command)
    until("the report is done", lambda: has_condition(office.plane.get("job", "report-now"), "Complete"))
    until("the indexes run", lambda: office.plane.get("job", "sums")["status"].get("ready") == PODS_AT_ONCE)
    office.type("kubectl delete cronjobs,jobs --all --cascade=foreground --ignore-not-found")


def assert_nothing_is_left(office: Office) -> None:
    node = office.plane.get("node", NAME)
    node["metadata"].pop("managedFields", None)
    assert "5spot" not in json.dumps([node["metadata"], node["spec"]])
    assert not node["spec"].get("unschedulable")
    kinds = (
        "crds,namespaces,leases,configmaps,secrets,serviceaccounts,clusterroles,validatingadmissionpolicies"
    )
    assert "spot" not in office.plane.kubectl("get", kinds, "--all-namespaces", "-o", "name")
    assert office.host.left_of_agent() == []
    assert office.host.run("find", "/", "-xdev", "-iname", "*5spot*", "-o", "-iname", "*fivespot*") == ""


def _unfinished_pods(office: Office) -> list[Object]:
    return office.plane.get("pods", fields="status.phase!=Succeeded,status.phase!=Failed")


def _condition(status: Object, name: str) -> Object:
    return next(it for it in status["conditions"] if it["type"] == name)


@pytest.mark.timeout(1200)
def test_quick_start_lends_a_desk_night_after_night(office: Office) -> None:
    assert len(WAKING_QUICK_START) <= 8
    *leave, delete = sections.commands("trial.md", "End the trial")
    session = office.desktop.log_in(user="owner", seat="seat0")
    with trial(office):
        owners_day(office)
        owner_works_late(office)
        with opens(office):
            office.desktop.set_hint(session, to=True)
        await_half_done(office, 0)
        restart_at_night(office)
        game(office)
        # The Job controller doubles its delay of 10 s for each failure of the same index.
        await_half_done(office, 1)
        upgrade_agent(office)
        morning(office)
        with opens(office):
            office.set_schedule(night=True)
        await_results(office)
        start_unchanged_jobs(office)
        reclaim_by_a_new_program(office)
        release_too_early(office)
        for command in leave:
            office.type(command)
    office.type(delete)
    assert_nothing_is_left(office)
    assert len({node["metadata"]["uid"] for node in office.versions()}) == 1


@pytest.mark.ci(0)
@pytest.mark.timeout(1200)
def test_readme_lends_a_node_until_java_starts(office: Office) -> None:
    *commands, run = sections.commands("../README.md", "On a real cluster")
    *leave, delete = sections.commands("trial.md", "End the trial")
    for command in (*sections.commands("trial.md", "Prerequisites"), *commands):
        office.type(command)
    office.set_schedule(night=False)
    with office.controller(run):
        office.reach("Inactive")
        office.set_schedule(night=True)
        office.reach("Active")
        office.create(pod("default", "payroll"))
        office.event("FailedScheduling", "untolerated taint")
        office.plane.kubectl("delete", "pod", "payroll")
        office.create(
            pod("default", "web", tolerations=[{"key": LENT_LABEL_AND_TAINT, "operator": "Exists"}])
        )
        office.plane.kubectl("wait", "--for=condition=Ready", "pod/web", "--timeout=300s")
        office.host.run("install", "/usr/bin/sleep", "/usr/bin/java")
        office.host.run("systemd-run", "--service-type=exec", "--uid=owner", "java", "600")
        office.reach("Disabled")
        until("the pod has ended", lambda: not office.plane.get("pods"))
        assert "process-match: java" in office.type(f"5spot explain {NAME}").stdout
        for command in leave:
            office.type(command)
    office.type(delete)
