"""After a lost Lease, a process that a person has started restarts. Others exit with status 1."""

import contextlib
import os
import signal
from pathlib import Path

import pytest

from fivespot.adapters.kube.client import resources
from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.cli.shared.process import restarts_on_lost_lease
from fivespot.core.names import LEADER_LEASE, RECLAIM_REQUESTED, SYSTEM_NAMESPACE
from tests.cli.running import lines, run
from tests.cli.services import LEASES, SECONDS, ServiceCluster, service_cluster
from tests.support.controlplane.waiting import wait_until
from tests.support.faultyapi.faults import Answer

TIMING = "--lease-duration 3600 --renew-deadline 2 --retry-period 0.2"
"""No Lease expires during a test, so a restart has to recognize its own."""


def patch(here: ServiceCluster, resource: Resource, namespace: str | None, name: str, change: Object) -> None:
    async def send() -> None:
        async with await Gateway.connect(kubeconfig=here.folder / "admin") as gateway:
            await gateway.merge_patch(resource, namespace, name, change)

    (here.folder / "admin").write_text(here.server.kubeconfig())
    here.portal.call(send)


def hand_lease_to(here: ServiceCluster, holder: str) -> None:
    patch(here, resources.LEASES, SYSTEM_NAMESPACE, LEADER_LEASE, {"spec": {"holderIdentity": holder}})


def wait_for_answer(here: ServiceCluster, desk: str) -> None:
    """Add a desk, and wait until the provider has published its answer."""
    here.add_desk(desk)
    schedule = ("manualspotschedules.spotschedules.5spot.finos.org", "default", desk)
    wait_until(lambda: here.stored(*schedule).get("status"), seconds=SECONDS, what="an answer")


def reclaim(here: ServiceCluster, node: str) -> None:
    patch(here, resources.NODES, None, node, {"metadata": {"annotations": {RECLAIM_REQUESTED: "true"}}})


@pytest.mark.parametrize(
    ("option", "where", "expected"),
    [
        (None, "", False),
        (None, "pod", False),
        (None, "pod trial", False),
        (None, "trial", True),
        (None, "terminal", True),
        (None, "terminal pod", True),
        ("exit", "terminal trial", False),
        ("restart", "pod", True),
    ],
)
def test_only_a_person_gets_restarts_by_default(
    option: str | None, where: str, expected: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)
    if "pod" in where:
        monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "api.invalid")
    with contextlib.ExitStack() as stack:
        ends = os.openpty() if "terminal" in where else os.pipe()
        stack.callback(os.close, ends[0])
        stack.enter_context(contextlib.redirect_stderr(stack.enter_context(os.fdopen(ends[1], "w"))))
        assert restarts_on_lost_lease(option, trial="trial" in where) is expected


@pytest.mark.quick(0)
def test_trial_outlasts_an_outage_and_another_leader(tmp_path: Path) -> None:
    with (
        service_cluster(tmp_path) as here,
        here.running(f"controller run --with-providers {TIMING}") as process,
    ):
        here.add_desk("desk-7")
        here.wait_for_phase("desk-7", "Active")
        here.portal.call(here.server.stop)
        here.wait_for_log("no answer from")
        # `kubectl config use-context` must not lead the restart elsewhere.
        text = here.kubeconfig.read_text()
        here.kubeconfig.write_text(text.replace("current-context", "previous-context"))
        assert here.kubeconfig.read_text() != text
        here.server.faults.add(Answer(403, "Forbidden", "RBAC is not loaded yet"), resource="/version")
        here.portal.call(here.server.start)
        here.wait_for_log("RBAC is not loaded yet")
        here.add_desk("desk-8")
        here.wait_for_phase("desk-8", "Active")

        hand_lease_to(here, "other")
        here.wait_for_log("standby: other is the leader")
        reclaim(here, "desk-7")
        # The providers have a Lease of their own. Their answer shows that the process has had time to act.
        wait_for_answer(here, "desk-9")
        assert not here.is_closed("desk-7")
        assert here.stored(LEASES, SYSTEM_NAMESPACE, LEADER_LEASE)["spec"]["holderIdentity"] == "other"
        hand_lease_to(here, "")
        wait_until(lambda: here.is_closed("desk-7"), seconds=SECONDS, what="the reclaim is answered")

        here.portal.call(here.server.stop)
        process.send_signal(signal.SIGINT)
        assert process.wait(SECONDS) == 0
        assert lines(here.log(), "Node desk-8 could not be read, and was lent when last seen")
        assert "Traceback" not in here.log()


@pytest.mark.quick(0)
@pytest.mark.parametrize(("option", "status"), [("", 1), ("--on-lost-lease restart", 0)])
def test_outage_ends_only_a_supervised_provider(option: str, status: int, tmp_path: Path) -> None:
    with service_cluster(tmp_path) as here, here.running(f"provider run manual {option} {TIMING}") as process:
        wait_for_answer(here, "desk-7")
        here.portal.call(here.server.stop)
        if option:
            here.wait_for_log("no answer from")
            process.send_signal(signal.SIGINT)
        assert process.wait(SECONDS) == status
        assert len(lines(here.log(), "Error: leadership is lost", "--on-lost-lease restart")) == status


@pytest.mark.quick(0)
def test_trial_ends_if_its_first_start_fails(tmp_path: Path) -> None:
    with service_cluster(tmp_path) as here:
        here.portal.call(here.server.stop)
        done = run("controller", "run", "--with-providers", "--kubeconfig", here.kubeconfig)
    assert (done.status, done.err.count("\n")) == (1, 1)
    assert done.err.startswith("Error: no answer from")
