"""The views name a missing leader and a pause, and give no all-clear if they cannot read them."""

import json
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from fivespot.cli.sandbox.local_cluster.crds import CLUSTER_API, crd
from fivespot.core.names import CAPI_PAUSED_ANNOTATION, LEADER_LEASE, MACHINE_LABEL, SYSTEM_NAMESPACE
from tests.cli.running import run, written
from tests.support import builders
from tests.support.desks import LEASES, desks, lease, serving, stored
from tests.support.faultyapi.server import FakeApi

DESKS = desks(2, schedule=builders.reference("toggle", "ManualSpotSchedule"), clusterName="grid")
CAPI, ALL_CLEAR = "cluster.x-k8s.io/v1beta2", "Nothing needs attention"
HOUR = timedelta(hours=1)


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[FakeApi]:
    """A cluster with two lent desks."""
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(tmp_path / "kubeconfig"))
    with serving(stored([builders.manual(), *DESKS], datetime.now(UTC)), tmp_path / "kubeconfig") as found:
        found.install(crd(*kind) for kind in CLUSTER_API)
        yield found


def subjects(*options: str) -> tuple[list[str], ...]:
    found = json.loads(run("status", "-o", "json", *options).out)
    return tuple([each["subject"] for each in found[key]] for key in ("attention", "unchecked"))


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "dead", [lease(-HOUR, name="mine"), lease(HOUR, "", "mine")], ids=["expired", "released"]
)
def test_missing_leader_is_named(server: FakeApi, tmp_path: Path, dead: builders.Manifest) -> None:
    server.create(*LEASES, dead, SYSTEM_NAMESPACE)
    same = written(tmp_path, *DESKS)
    for command in (["status"], ["status", "-o", "html"], ["explain", "desk-01"], ["diff", same]):
        done = run(*command, "--lease-name", "mine")
        assert done.status == 0
        assert "without a leader, no machine joins or leaves" in " ".join(done.out.split())
    server.create(*LEASES, lease(HOUR, name="mine"), "default")
    assert ALL_CLEAR in run("status", "--lease-name", "mine").out


@pytest.mark.quick(0)
def test_controller_without_a_lease_is_unknown(server: FakeApi) -> None:
    assert subjects("--lease-name", "none") == ([], ["leader (Lease 5spot-system/none)"])
    assert "--no-leader-elect" in run("status", "--lease-name", "none", "-o", "html").out


def test_permission_for_the_one_lease_is_enough(server: FakeApi) -> None:
    server.authorizer = lambda _, asked: asked.resource != "leases" or asked.namespace == SYSTEM_NAMESPACE
    assert subjects() == ([], [])


@pytest.mark.quick(0)
def test_forbidden_read_is_no_all_clear_and_no_error(server: FakeApi, tmp_path: Path) -> None:
    server.authorizer = lambda _, asked: asked.resource not in ("leases", "clusters", "machines")
    unknown = [f"leader (Lease {SYSTEM_NAMESPACE}/{LEADER_LEASE})", "pause of Clusters", "pause of Machines"]
    assert subjects() == ([], unknown)
    shown = run("status")
    assert (shown.status, ALL_CLEAR in shown.out, "this is unknown" in shown.out) == (0, False, True)
    explained, compared = run("explain", "desk-01"), run("diff", written(tmp_path, *DESKS))
    assert (explained.status, compared.status) == (0, 0)
    assert all(each in explained.out and each in compared.out for each in unknown)


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("plural", "body", "words", "leaving"),
    [
        (
            "clusters",
            {"metadata": {"name": "grid"}, "spec": {"paused": True}},
            "spec.paused of Cluster grid",
            0,
        ),
        (
            "machines",
            {
                "metadata": {
                    "name": "desk-01",
                    "labels": {MACHINE_LABEL: "a"},
                    "annotations": {CAPI_PAUSED_ANNOTATION: ""},
                }
            },
            f"the annotation {CAPI_PAUSED_ANNOTATION} on its Machine",
            1,
        ),
    ],
    ids=["Cluster", "Machine"],
)
def test_pause_is_named_before_a_status_reports_it(
    server: FakeApi, tmp_path: Path, plural: str, body: builders.Manifest, words: str, leaving: int
) -> None:
    server.create(CAPI, plural, body, "default")
    closed = written(tmp_path, builders.manual(active=False))
    for command in (["status", "-o", "json"], ["explain", "desk-01"], ["doctor"], ["diff", closed]):
        assert f"paused by {words}" in run(*command).out, command
    done = run("diff", closed, "-o", "json")
    found = json.loads(done.out)
    assert (done.status, len(found["leaveNow"]), len(found["afterPause"])) == (1, leaving, 2 - leaving)


@pytest.mark.quick(0)
def test_diff_of_a_manifest_that_ends_the_pause(server: FakeApi, tmp_path: Path) -> None:
    grid = {"apiVersion": CAPI, "kind": "Cluster", "metadata": {"name": "grid"}}
    server.create(CAPI, "clusters", {**grid, "spec": {"paused": True}}, "default")
    for spec, leaving in (({}, 0), ({"paused": False}, 2)):
        new = written(tmp_path, builders.manual(active=False), {**grid, "spec": spec})
        assert len(json.loads(run("diff", new, "-o", "json").out)["leaveNow"]) == leaving


def test_doctor_misses_cluster_and_schedule_unless_disabled(tmp_path: Path) -> None:
    for enabled in (True, False):
        kubeconfig = tmp_path / "kubeconfig"
        with serving(stored(desks(1, clusterName="gird", enabled=enabled)), kubeconfig) as server:
            server.install(crd(*kind) for kind in CLUSTER_API)
            found = json.loads(run("doctor", "-o", "json", "--kubeconfig", kubeconfig).out)
        wrong = {each["subject"] for each in found if each["level"] != "ok"}
        missing = {
            "Cluster default/gird",
            "Secret default/gird-kubeconfig",
            "TimeBasedSpotSchedule default/nights",
        }
        assert wrong & missing == (missing if enabled else set())
