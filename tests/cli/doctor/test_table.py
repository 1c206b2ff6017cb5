"""The rows of the table of checks, and their results in `doctor` and `status`."""

import asyncio
import inspect
import os
from datetime import UTC, datetime

import pytest

from fivespot.adapters.kube.client.resources import Resource
from fivespot.cli.doctor.check import Check, Section, listed, run_checks
from fivespot.cli.doctor.site import Site
from fivespot.cli.doctor.table import CHECKS
from fivespot.cli.shared.options.cluster import ClusterAccess
from fivespot.core.library.fleet import Fleet
from fivespot.core.public.remarks import Level, info
from tests.cli.running import run
from tests.support import builders
from tests.support.desks import desks, nights, reclaimed, serving, stored
from tests.support.faultyapi.faults import Answer

NOW = datetime.now(UTC).replace(microsecond=0)
SECRET = "hunter2"
MACHINES = "scheduledmachines.5spot.finos.org"
SCHEDULES = "timebasedspotschedules.spotschedules.5spot.finos.org"


@pytest.fixture
def server(tmp_path, monkeypatch):
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(tmp_path / "kubeconfig"))
    lost = desks(2, "lost", schedule=builders.reference("missing"))
    fleet = stored([nights(), *desks(1), reclaimed(desks(1, "held")[0]), *lost], NOW)
    with serving(fleet, tmp_path / "kubeconfig") as running:
        yield running


def test_each_rule_is_pure_and_takes_its_reads(subtests):
    for check in CHECKS:
        with subtests.test(check.subject):
            assert not inspect.iscoroutinefunction(check.rule)
            inspect.signature(check.rule).bind(*check.reads)


@pytest.mark.usefixtures("server")
def test_kind_that_the_cluster_lacks_has_no_objects():
    quotas = listed(Resource("", "v1", "resourcequotas", "ResourceQuota", namespaced=True))
    row = Check(Section.MACHINES, "quotas", lambda found: [info("Counted", "", str(len(found)))], (quotas,))

    async def results():
        async with ClusterAccess(os.environ["FIVESPOT_KUBECONFIG"]).open() as connection:
            return await run_checks(
                [row], Site(connection=connection, now=NOW, fleet=Fleet(), for_doctor=True)
            )

    assert asyncio.run(results()) == [info("Counted", "", "0")]


@pytest.mark.usefixtures("server")
def test_doctor_has_the_findings_of_status():
    status, doctor = (
        [it for it in run(name).remarks if it.level >= Level.WARNING] for name in ("status", "doctor")
    )
    for code in ("ProviderNotFound", "EmergencyReclaimDisabledSchedule"):
        (found,) = (each for each in status if each.code == code)
        assert [each for each in doctor if each.code == code] == [found]


@pytest.mark.parametrize("line", ["doctor", "doctor -o json", "status", "status -o json", "status -o html"])
def test_refused_value_is_not_printed(server, line):
    store = server.world.store
    machine = store.get(MACHINES, ("default", "desk-01"))
    machine["spec"]["priority"] = SECRET
    # The status of stored format 11 quotes the value.
    quote = f"spec.priority: {SECRET!r} is refused"
    invalid = {"status": "False", "reason": "ReferencesInvalid", "message": quote}
    machine["status"]["message"] = quote
    machine["status"]["observedGeneration"] = machine["metadata"]["generation"]
    for each in machine["status"]["conditions"]:
        if each["type"] in ("Ready", "ReferencesValid"):
            each.update(invalid)
    store.get(MACHINES, ("default", "lost-01"))["metadata"]["labels"] = {"key": [SECRET]}
    schedule = store.get(SCHEDULES, ("default", "nights"))
    schedule["spec"]["timezone"] = SECRET
    schedule["status"]["conditions"][0].update(invalid, reason="InvalidSpec")
    done = run(*line.split())
    assert SECRET not in done.out + done.err
    assert done.remark("ReferencesInvalid").subject == "default/desk-01"
    assert done.remark("ObjectUnreadable").level is Level.ERROR


@pytest.mark.parametrize("failing", [{"resource": "manualspotschedules"}, {"name": SCHEDULES}])
def test_failed_read_of_one_kind_hides_no_other(server, failing):
    server.faults.add(Answer(400, "BadRequest"), times=None, **failing)
    done = run("doctor")
    assert done.remark("ProviderNotFound").level is Level.ERROR
    assert "ScheduledMachine" in [each.subject for each in done.remarks if each.code == "KindServed"]


@pytest.mark.parametrize(("command", "is_named"), [("status", True), ("doctor", True), ("pool", False)])
def test_only_a_reported_denial_names_a_role(server, command, is_named):
    server.authorizer = lambda _, asked: asked.resource != "leases"
    assert ("RoleMissing" in run(command).codes()) == is_named


@pytest.mark.parametrize(("code", "count"), [(403, 0), (400, 1)])
def test_doctor_hides_only_a_denial_of_the_providers_leases(server, code, count):
    server.faults.add(
        Answer(code, "Forbidden" if code == 403 else "BadRequest"),
        resource="leases",
        namespace="5spot-system",
        times=None,
    )
    found = [each for each in run("doctor").remarks if each.code == "CouldNotCheck"]
    assert sum(each.subject.startswith("provider (Lease") for each in found) == count
