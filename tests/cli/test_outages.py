"""Each command that changes or reports a loan, in each outage. A real controller has written the statuses."""

import asyncio
import json
import re
from collections import Counter
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from fivespot.cli.shared.health.rules.outages import OutageCause
from fivespot.core.names import LEADER_LEASE, PROVIDER_LEASE, SYSTEM_NAMESPACE
from fivespot.core.protocol.request import request_annotations
from fivespot.core.public.remarks import Level
from tests.cli.running import Ended, run
from tests.support.desks import LEASES, lease
from tests.support.faultyapi.faults import CutStream
from tests.support.site import scenario
from tests.support.site.plain_way import PlainNodeWay
from tests.support.site.scenario import DESK, NAMESPACE, NOON, HandClock
from tests.support.site.site import Site, running, site

HELD = "desk-2"
REPORTS = ("status", f"explain {DESK}", "reclaim status")
CHANGES = {
    f"reclaim request {DESK}": "will (close|leave)|would (close|leave)",
    f"reclaim release {HELD}": "(is|would be) released",
    f"override {DESK} off": "(is|would be) kept",
    f"override {DESK} on": "(is|would be) kept",
    f"override {DESK} --clear": "",
    f"kill-switch {DESK}": "",
    f"kill-switch {DESK} --clear": "",
}
"""Each command, with the words in which it promises an effect."""
WORDS = {
    OutageCause.NO_LEADER: "no controller is the leader",
    OutageCause.NO_PROVIDER: "no provider is the leader",
    OutageCause.NODE_LEFT_ALONE: "5spot-namespace",
    OutageCause.NODE_OUT_OF_REACH: "forbidden",
}
OUTAGES = [
    OutageCause.NO_LEADER,
    OutageCause.NO_PROVIDER,
    pytest.param(
        OutageCause.NODE_LEFT_ALONE, marks=pytest.mark.one_way("only a plain Node consents", way=PlainNodeWay)
    ),
    OutageCause.NODE_OUT_OF_REACH,
]
Type = Callable[[str], Ended]


def request(here: Site, name: str) -> None:
    here.annotate_node(name, **request_annotations("process-match: blender", NOON))


async def suffer(here: Site, outage: OutageCause | None) -> None:
    """Lend one desk and reclaim another. Then let the controller see the outage, and stop it."""
    async with running(here):
        for name in (DESK, HELD):
            here.add_machine(name, reclaim={"rejoinAfter": "24h"})
            await here.until_phase("Active", name=name)
        request(here, HELD)
        await here.until_phase("Disabled", name=HELD)
        if outage is OutageCause.NODE_LEFT_ALONE:
            for node in here.way.nodes.values():
                node.consent(None)
        elif outage is OutageCause.NODE_OUT_OF_REACH:
            here.child.authorizer = lambda _, asked: asked.resource != "nodes"
            here.child.faults.on_streams(CutStream(), resource="nodes")
        await here.rest(120)
    # The administrator has more permissions than the controller.
    here.child.authorizer = None
    if here.management.world.namespace(SYSTEM_NAMESPACE) is None:
        here.management.create("v1", "namespaces", {"metadata": {"name": SYSTEM_NAMESPACE}})
    for name, cause in ((LEADER_LEASE, OutageCause.NO_LEADER), (PROVIDER_LEASE, OutageCause.NO_PROVIDER)):
        holder = "" if outage is cause else "pod-a"
        here.management.create(*LEASES, lease(timedelta(days=1), holder, name), SYSTEM_NAMESPACE)


def during(outage: OutageCause | None, folder: Path, check: Callable[[Site, Type], None]) -> None:
    async def story() -> None:
        async with site(start=False, clock=HandClock(datetime.now(UTC))) as here:
            await suffer(here, outage)
            for name, server in (("management", here.management), ("child", here.child)):
                (folder / name).write_text(server.kubeconfig())
            await asyncio.to_thread(check, here, typed)

    def typed(line: str) -> Ended:
        words = [*line.split(), "-n", NAMESPACE, "--kubeconfig", folder / "management"]
        if line.startswith("reclaim request"):
            words += ["--child-kubeconfig", folder / "child"]
        return run(*words, *(["--allow-local-child"] if line.startswith(REPORTS) else [])).without_contexts()

    scenario.run(story())


def forms() -> list[tuple[str, str]]:
    """Return each command line, and its promise. Reports come first: no controller handles the changes."""
    reports = [(f"{line} {output}", "") for line in REPORTS for output in ("", "-o json")]
    options = ("--dry-run", "--dry-run -o json", "", "-o json")
    return reports + [(f"{line} {each}", promise) for line, promise in CHANGES.items() for each in options]


def flat(text: str) -> str:
    return " ".join(text.split())


@pytest.mark.quick(1)
@pytest.mark.parametrize("outage", OUTAGES)
def test_no_command_gives_an_all_clear_in_an_outage(outage: OutageCause, way, tmp_path: Path) -> None:
    is_plain = way is PlainNodeWay
    is_of_node = outage in (OutageCause.NODE_LEFT_ALONE, OutageCause.NODE_OUT_OF_REACH)
    breaks_promises = outage is OutageCause.NO_LEADER or (is_of_node and is_plain)

    def check(_here: Site, typed: Type) -> None:
        for line, promise in forms():
            if HELD in line and is_of_node and not is_plain:
                continue  # A reclaimed machine of Cluster API has no Node.
            done = typed(line)
            # A script that reads JSON does not see standard error.
            said = done.out if "json" in line else done.out + done.err
            is_named = WORDS[outage] in flat(said) or f'"{outage}"' in said
            assert is_named, f"{line}: {done}"
            assert "Nothing needs attention" not in said
            assert not (promise and breaks_promises and re.search(promise, said)), f"{line}: {done}"
            is_kill = line.startswith("kill-switch") and not re.search("--clear|--dry-run", line)
            fails = is_of_node and (line.startswith("reclaim request") or (is_kill and is_plain))
            assert done.status == int(fails), f"{line}: {done}"

    during(outage, tmp_path, check)


@pytest.mark.quick(1)
def test_no_command_warns_on_a_healthy_cluster(way, tmp_path: Path) -> None:
    def check(here: Site, typed: Type) -> None:
        assert "Nothing needs attention" in typed("status").out
        assert json.loads(typed(f"explain {DESK} -o json").out)["warnings"] == []
        for line, promise in forms():
            done = typed(line)
            assert (done.status, done.codes(Level.WARNING)) == (0, []), f"{line}: {done}"
            assert not re.search('"(outages|waiting|warning)": [\\[{"]', done.out) or line.startswith(
                "explain"
            )
            assert "--dry-run" in line or re.search(promise, done.out), f"{line}: {done}"

    during(None, tmp_path, check)


@pytest.mark.quick(0)
@pytest.mark.parametrize("outage", [OutageCause.NO_LEADER, None])
def test_doctor_sends_no_request_twice(outage: OutageCause | None, way, tmp_path: Path) -> None:
    def check(here: Site, _typed: Type) -> None:
        servers = {here.management, here.child}
        for server in servers:
            server.audit.clear()
        done = run("doctor", "--kubeconfig", tmp_path / "management", "--allow-local-child")
        assert "MachinesValid" in done.codes(Level.INFO)
        for server in servers:
            counts = Counter((each.user, each.asked, each.body_hash) for each in server.audit)
            assert counts
            assert [request for request, count in counts.items() if count > 1] == []

    during(outage, tmp_path, check)


@pytest.mark.quick(0)
@pytest.mark.parametrize("outage", [it for it in OUTAGES if it is not OutageCause.NO_PROVIDER])
def test_reports_name_the_owner_who_waits(outage: OutageCause, way, tmp_path: Path) -> None:
    def check(here: Site, typed: Type) -> None:
        assert "OwnerWaits" not in typed("status").codes()
        node = here.child.world.store.get("nodes", ("", DESK))
        node["metadata"].setdefault("annotations", {}).update(request_annotations("game", NOON))
        for line in REPORTS:
            done = typed(line)
            assert f"{NAMESPACE}/{DESK} is requested back since 2026-03-02T12:00:00Z" in flat(
                done.out + done.err
            )
        assert "No machine is reclaimed" not in typed(f"reclaim status {DESK}").out
        listed = json.loads(typed("reclaim status -o json").out)
        assert [(it["node"], it["reason"]) for it in listed["waiting"]] == [(DESK, "game")]
        is_unknown = way is PlainNodeWay and outage is not OutageCause.NO_LEADER
        if is_unknown:
            assert f"sm/{HELD} in namespace" in typed(f"reclaim request {HELD}").err.partition("\n")[0]
        assert [it["state"] for it in listed["machines"]] == ["unknown" if is_unknown else "out"]
        doctor = run("doctor", "--allow-local-child", "--kubeconfig", tmp_path / "management")
        assert "OwnerWaits" in doctor.codes()

        here.child.authorizer = lambda _, asked: asked.resource != "nodes"
        assert ("requests on the Nodes" in flat(typed("status").out)) is (outage is OutageCause.NO_LEADER)
        done = typed(f"reclaim status {DESK}")
        assert ("No machine is reclaimed" in done.out, "requests on the Nodes" in done.err) == (False, True)

    during(outage, tmp_path, check)
