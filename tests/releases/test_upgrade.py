"""Today's controller and providers take over what each release has stored."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest

from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.cli.commands.override import replace_override
from fivespot.cli.sandbox.apiserver.schemas import unknown_fields
from fivespot.cli.shared.fleets.in_cluster import read_machines
from fivespot.core import Fleet
from fivespot.core.library.selection import Selection
from fivespot.core.names import (
    AGENT_CONFIG_ANNOTATION,
    AGENT_TAINT,
    HAS_PODS_ANNOTATION,
    HOURS_BY_STAYS_LABEL,
    HOURS_LEFT_LABEL,
    LEAVES_AT,
    LENT_LABEL_AND_TAINT,
    LENT_SINCE,
    ON_LOAD_ANNOTATION,
    RECHECK_AT_ANNOTATION,
    RECLAIM_RELEASE,
    SKIP_REMEDIATION,
    WAKE_AT_ANNOTATION,
)
from fivespot.core.provider.kinds import PROVIDER_KINDS
from tests.releases.stored import AGE, FIRST, LAST, RELEASES, install_lock, objects_of, restore
from tests.releases.stored.story import (
    KEPT_END,
    PLAIN_NODES,
    answer_away,
    answer_scan,
    disturbances,
    refer_to,
    stored,
    take_over,
)
from tests.support.faultyapi.server import DRY_RUN
from tests.support.site.lab import Lab, lab
from tests.support.site.plain_node import CLOSED
from tests.support.site.scenario import NAMESPACE, NOON, gateway_to
from tests.support.site.site import CAPI, MACHINES
from tests.support.site.standins import HOSTS
from tests.support.site.virtual_time import VirtualClock, run_virtually

every_release = pytest.mark.parametrize("release", RELEASES)

PHASES = {
    "active": "Active",
    "pending": "Pending",
    "draining": "ShuttingDown",
    "held": "Disabled",
    "overridden": "Active",
    "queried": "Active",
}
SINCE_16B439C = {"noticed": "Active", "watched": "Active", "waiting": "Disabled"}
SINCE_A92D013 = {
    "unlocked": "Active",
    "plain-closed": "Inactive",
    "plain-opening": "Pending",
    "plain-open": "Active",
    "plain-own": "Active",
    "plain-draining": "ShuttingDown",
    "plain-cordoned": "Inactive",
    "plain-asleep": "Inactive",
    "plain-visited": "Inactive",
    "plain-held": "Disabled",
    "plain-killed": "Terminated",
    "plain-refused": "Error",
}
SINCE_02F304D = {
    "short": "Active",
    "plain-in-use": "Inactive",
    "plain-played": "Disabled",
    "plain-away": "Active",
    "plain-kept": "Inactive",
    "plain-taken": "Disabled",
}
SINCE_18803D0 = {
    "plain-staying": "Active",
    "plain-waking": "Inactive",
    "plain-occupied": "Inactive",
    "plain-server": "Active",
    "plain-busy": "Disabled",
}
SINCE_21DA6BA = {
    "unreachable": "Pending",
    "cordoned": "Active",
    "plain-awake": "Active",
    "plain-suspended": "Active",
    "plain-full": "Active",
    "plain-skipped": "Inactive",
    "plain-ending": "Disabled",
}
SINCE_1BD286F = {"plain-off": "Active", "plain-tainted": "Active", "plain-overdue": "Inactive"}
SINCE_2C9C839 = {"not-reset": "Inactive"}
SINCE_E97019C = {
    "harmful": "Pending",
    "corrected": "Active",
    "with-sudo": "Active",
    "mistyped": "Inactive",
    "plain-revoked": "ShuttingDown",
}
IN_THE_NEXT_RELEASE: dict[str, str] = {}
ADDED = {
    FIRST: PHASES,
    "16b439c": SINCE_16B439C,
    "a92d013": SINCE_A92D013,
    "02f304d": SINCE_02F304D,
    "18803d0": SINCE_18803D0,
    "21da6ba": SINCE_21DA6BA,
    "1bd286f": SINCE_1BD286F,
    "2c9c839": SINCE_2C9C839,
    "e97019c": SINCE_E97019C,
}
"""The machines that each release has added to the story, with their phases."""


def _since(release: str) -> tuple[str, ...]:
    return RELEASES[RELEASES.index(release) :]


def _stored_phases(release: str) -> dict[str, str]:
    known = (phases for first, phases in ADDED.items() if release in _since(first))
    return {name: phase for phases in known for name, phase in phases.items()}


@asynccontextmanager
async def upgraded(release: str, clock: VirtualClock) -> AsyncIterator[Lab]:
    """Run the controller and the providers, without Prometheus, for two minutes on a release's objects."""
    await asyncio.sleep(AGE)
    async with lab(clock) as here, gateway_to(here.management) as gateway:
        take_over(here, objects_of(release))
        providers = [ProviderController(gateway, clock, of, clock_trusted_from=NOON) for of in PROVIDER_KINDS]
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(provider.run(no_election)) for provider in providers]
            await here.start_controller()
            await here.rest(120)
            yield here
            await here.end()
            for task in tasks:
                task.cancel()


def _phases(here: Lab) -> dict[str, str]:
    return {name: here.phase(name) for name in PHASES}


def _without_new_marks(node: Any) -> Any:
    meta = node["metadata"]
    labels = {
        key: value
        for key, value in meta.get("labels", {}).items()
        if key not in (LENT_LABEL_AND_TAINT, HOURS_LEFT_LABEL, *HOURS_BY_STAYS_LABEL)
    }
    marks = {"labels": labels, "annotations": {**meta.get("annotations", {}), AGENT_CONFIG_ANNOTATION: ""}}
    return {**node, "metadata": {**meta, **marks, "resourceVersion": "", "managedFields": []}}


def _gets_list(change: Any) -> bool:
    old, new = (
        node["metadata"].get("annotations", {}).get(AGENT_CONFIG_ANNOTATION)
        for node in (change.old, change.new)
    )
    return bool(old != new)


def test_every_stored_file_is_read() -> None:
    assert {file.stem for file in Path(__file__).parent.glob("stored/*.jsonl")} == set(RELEASES)


@every_release
def test_stored_objects_lose_no_field(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            install_lock(here.management)
            for item in ours:
                group, version = item["apiVersion"].split("/")
                kind = here.management.world.kinds.find(group, version, f"{item['kind'].lower()}s")
                assert kind is not None
                assert unknown_fields(kind, version, item) == []

    ours = [item for item in objects_of(release) if "5spot" in item["apiVersion"]]
    fleet = Fleet.from_documents(ours)
    assert (len(fleet.machines), fleet.problems) == (len(_stored_phases(release)), ())
    run_virtually(story)


@pytest.mark.quick(0)
@every_release
def test_upgrade_touches_no_machine(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            changes = disturbances(here)
            if "with-sudo" in _stored_phases(release):
                (completed,) = changes
                assert completed.new["spec"].keys() - completed.old["spec"].keys() == {
                    "customCleanUpCommands"
                }
                assert completed.key[1] == "with-sudo"
            else:
                assert changes == []
            # A Node gets the new labels in one write, its agent's list in another, and nothing else.
            nodes = [change for change in here.changes if change.resource == "nodes"]
            nodes = [change for change in nodes if change.key[1] not in {*PLAIN_NODES, "unlocked"}]
            assert len(nodes) == len({(change.key, _gets_list(change)) for change in nodes})
            for change in nodes:
                assert _without_new_marks(change.new) == _without_new_marks(change.old)
            assert here.node("active")["metadata"]["labels"][LENT_LABEL_AND_TAINT] == "true"
            if "unlocked" in _stored_phases(release):  # its agent has never reported
                assert AGENT_TAINT in str(here.node("unlocked")["spec"]["taints"])
            for name, phase in _stored_phases(release).items():
                assert {phase, here.phase(name), *here.phases(name)} == {phase}
            schedule = here.get("prometheusspotschedules.spotschedules.5spot.finos.org", "idle") or {}
            (ready,) = (each for each in schedule["status"]["conditions"] if each["type"] == "Ready")
            url = " https://prometheus.example.com" if release == FIRST else ""
            assert ready["status"] == "False"
            assert ready["message"].endswith(f"--prometheus-url{url}")

    run_virtually(story)


@pytest.mark.quick(0)
@every_release
def test_join_and_drain_finish_after_an_upgrade(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            here.others.joins = True
            here.others.look_again()
            here.budget("web", 9)
            await here.rest(120)
            assert _phases(here) == PHASES | {"pending": "Active", "draining": "Inactive"}
            protected = [item["metadata"]["name"] for item in objects_of(release) if item["kind"] == "Pod"]
            protected = [name for name in protected if name.startswith("web-")]
            assert (here.made("draining"), here.evicted(), here.created(CAPI)) == ([], protected, 0)

    run_virtually(story)


@pytest.mark.quick(0)
@every_release
def test_every_state_can_be_undone_after_an_upgrade(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            for name in _stored_phases(release).keys() - {"draining", "held", "overridden", *PLAIN_NODES}:
                refer_to(here, name, "closed")
            refer_to(here, "draining", "open")
            found = await read_machines(here.gateway, Selection(names=(f"{NAMESPACE}/overridden",)))
            await replace_override(here.gateway, found.machines[0].view, None, here.clock.now())
            await here.rest()
            here.others.joins = True
            held = here.machine("held")
            releasing = {RECLAIM_RELEASE: held["status"]["reclaim"]["observedAt"]}
            here.edit("held", annotations=held["metadata"].get("annotations", {}) | releasing)
            await here.rest()
            assert _phases(here) == dict.fromkeys(PHASES, "Inactive") | {
                "draining": "Active",
                "held": "Active",
            }
            nodes = [name for name in here.there("nodes") if name not in PLAIN_NODES]
            assert here.there(CAPI) == nodes == ["draining", "held"]
            assert SKIP_REMEDIATION not in (here.get(CAPI, "draining") or {})["metadata"]["annotations"]
            assert not here.node("draining")["spec"].get("unschedulable")
            assert (here.shutdown("draining"), here.created(CAPI)) == ({}, 1)

    run_virtually(story)


def _plain_nodes(here: Lab) -> dict[str, Any]:
    nodes = (
        node for server in (here.management, here.child) for _, node in server.world.store.items("nodes")
    )
    return {node["metadata"]["name"]: node for node in nodes if node["metadata"]["name"] in PLAIN_NODES}


def _open(nodes: dict[str, Any]) -> set[str]:
    return {name for name, node in nodes.items() if CLOSED not in node["spec"].get("taints", ())}


@pytest.mark.quick(0)
@pytest.mark.parametrize("release", _since("a92d013"))
def test_plain_nodes_go_on_after_an_upgrade(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            nodes, recorded = _plain_nodes(here), PLAIN_NODES.keys() & _stored_phases(release)
            active = {name for name in recorded if _stored_phases(release)[name] == "Active"}
            assert _open(nodes) == active
            await answer_scan(here, "plain-opening")
            nodes = _plain_nodes(here)
            assert _open(nodes) == active | {"plain-opening"}
            for name in _open(nodes) | {"plain-draining"}:
                assert nodes[name]["metadata"]["annotations"][LENT_SINCE] == since[name]
            here.budget("web", 9)
            closed = recorded - _open(nodes)
            for name in _open(nodes) | closed:
                refer_to(here, name, "open" if name in closed else "closed")
            await here.rest(120)
            await answer_scan(
                here, *{"plain-closed", "plain-waking", "plain-occupied", "plain-skipped"} & recorded
            )
            nodes = _plain_nodes(here)
            opened = {"plain-closed", "plain-draining", "plain-cordoned", "plain-visited"}
            opened |= {"plain-waking", "plain-occupied", "plain-skipped", "plain-overdue"} & recorded
            assert _open(nodes) == opened
            cordoned = {name for name in _open(nodes) if nodes[name]["spec"].get("unschedulable")}
            assert (cordoned, "job-1" in here.evicted()) == ({"plain-cordoned"}, True)
            release_at = here.status("plain-held")["reclaim"]["observedAt"]
            annotations = here.machine("plain-held")["metadata"]["annotations"]
            here.edit("plain-held", annotations=annotations | {RECLAIM_RELEASE: release_at})
            await here.rest()
            await answer_scan(here, "plain-held")
            assert "plain-held" in _open(_plain_nodes(here))

    machines = (item for item in objects_of(release) if item["kind"] == "ScheduledMachine")
    since = {item["metadata"]["name"]: item["status"].get("lentSince") for item in machines}
    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.ci(2)
@pytest.mark.parametrize("release", _since("02f304d"))
def test_owner_keeps_the_host_until_its_stored_end(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        def are_open() -> set[str]:
            return _open(_plain_nodes(here)) & {*present, *kept}

        present, kept = ("plain-in-use", "plain-played"), ("plain-kept", "plain-taken")
        async with upgraded(release, clock) as here:
            assert are_open() == set()
            await answer_away(here, *present)
            assert are_open() == {*present}
            await here.rest((KEPT_END - clock.now()).total_seconds() - 10)
            assert are_open().isdisjoint(kept)
            await here.rest(60)
            await answer_scan(here, *kept)
            assert are_open() >= {*kept}

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize("release", _since("18803d0"))
def test_marks_stay_and_hold_for_load_ends(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            for name, key in {
                "plain-waking": WAKE_AT_ANNOTATION,
                "plain-server": ON_LOAD_ANNOTATION,
                "plain-occupied": HAS_PODS_ANNOTATION,
            }.items():
                assert here.node(name)["metadata"]["annotations"][key] == before[name]["annotations"][key]
            assert here.node("plain-staying")["metadata"]["labels"] == before["plain-staying"]["labels"]
            await answer_away(here, "plain-busy")
            assert "plain-busy" in _open(_plain_nodes(here))

    before = {it["metadata"]["name"]: it["metadata"] for it in objects_of(release) if it["kind"] == "Node"}
    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize("release", _since("21da6ba"))
def test_record_continues_and_new_marks_stay(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            for name, key, value in (
                ("plain-awake", RECHECK_AT_ANNOTATION, "2026-03-02T17:00:00Z"),
                ("plain-skipped", HAS_PODS_ANNOTATION, "staying"),
                ("plain-ending", HAS_PODS_ANNOTATION, "ending"),
            ):
                assert here.node(name)["metadata"]["annotations"][key] == value
            assert AGENT_TAINT in [taint["key"] for taint in here.node("plain-suspended")["spec"]["taints"]]
            assert here.condition("NodeUndisturbed", "cordoned")["reason"] == "ForeignCordon"
            assert here.status("unreachable")["connectionKept"] is False
            refer_to(here, "plain-full", "closed")
            await here.rest()
            (window,) = here.status("plain-full")["record"]["windows"]
            assert (window["start"], window["lent"]) == (before["start"], before["lent"])
            assert before["faults"][0] in window["faults"]
            assert {fault["reason"] for fault in window["faults"]} == {"PIDPressure", "DiskPressure"}

    machines = {it["metadata"]["name"]: it for it in objects_of(release) if it["kind"] == "ScheduledMachine"}
    (before,) = machines["plain-full"]["status"]["record"]["windows"]
    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize("release", _since("1bd286f"))
def test_size_unready_taints_and_their_fault_stay(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            for name, field in (("held", "lastSize"), ("plain-off", "unreadyTaints")):
                assert here.status(name)[field] == machines[name]["status"][field]
            assert here.condition("AsWanted", "plain-tainted")["reason"] == "NotReadyTaint"
            pod = here.child.world.store.get("pods", ("default", "job-5")) or {}
            assert pod["status"]["reason"] == "GivenUpBy5Spot"

    machines = {it["metadata"]["name"]: it for it in objects_of(release) if it["kind"] == "ScheduledMachine"}
    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize("release", _since("2c9c839"))
def test_proof_of_a_missed_reset_stays(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            assert here.condition("HostReset", "not-reset")["reason"] == "NodeRegisteredAgain"

    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize("release", _since("e97019c"))
def test_known_host_and_safe_resets_stay(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            assert here.status("held")["lastHost"] == "192.0.2.3:22"
            assert "lastHost" not in here.status("mistyped")
            assert here.condition("HostReset", "mistyped")["reason"] == "HostNotReset"
            assert (here.condition("Ready", "harmful")["reason"], here.made("harmful")) == (
                "HarmfulReset",
                [],
            )
            assert (here.get(HOSTS, "corrected") or {})["spec"] == hosts["corrected"]["spec"]

    hosts = {it["metadata"]["name"]: it for it in objects_of(release) if it["kind"] == "RemoteMachine"}
    run_virtually(story)


@pytest.mark.quick(0)
@pytest.mark.parametrize("release", _since("e97019c"))
def test_drain_without_consent_finishes(release: str) -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded(release, clock) as here:
            assert here.status("plain-revoked")["decidedBy"] == "NoConsent"
            here.budget("web", 9)
            await here.rest(120)
            assert "web-5" in here.evicted()
            assert "plain-revoked" not in _open(_plain_nodes(here))
            assert LENT_SINCE not in here.node("plain-revoked")["metadata"].get("annotations", {})

    run_virtually(story)


@pytest.mark.quick(0)
def test_hold_survives_the_loss_of_its_status() -> None:
    """A backup has only the annotation."""

    async def story(clock: VirtualClock) -> None:
        await asyncio.sleep(AGE)
        async with lab(clock) as here:
            restore("16b439c", here.management, here.child)
            restored = {**here.machine("held"), "status": {}}
            here.management.world.store.put(MACHINES, (NAMESPACE, "held"), restored)
            await here.start_controller()
            await here.rest()
            assert (here.phase("held"), here.made("held")) == ("Disabled", [])
            assert here.status("held")["reclaim"]["reason"] == "process-match: java"
            await here.end()

    run_virtually(story)


@pytest.mark.quick(0)
def test_heartbeat_notice_and_dry_run_still_count() -> None:
    async def story(clock: VirtualClock) -> None:
        async with upgraded("16b439c", clock) as here:
            assert here.condition("AgentReady", "watched")["status"] == "True"
            assert [entry for entry in here.management.audit if entry.asked.verb == DRY_RUN] == []
            assert LEAVES_AT in here.node("noticed")["metadata"]["labels"]
            here.edit("noticed", notice=None)
            await here.rest(300)
            assert LEAVES_AT not in here.node("noticed")["metadata"].get("labels", {})
            assert AGENT_TAINT in [taint["key"] for taint in here.node("watched")["spec"]["taints"]]

    run_virtually(story)


@pytest.mark.quick(0)
def test_story_for_the_next_release_reaches_every_state() -> None:
    machines = [item for item in run_virtually(stored) if item["kind"] == "ScheduledMachine"]
    phases = {item["metadata"]["name"]: item["status"]["phase"] for item in machines}
    assert phases == _stored_phases(LAST) | IN_THE_NEXT_RELEASE
