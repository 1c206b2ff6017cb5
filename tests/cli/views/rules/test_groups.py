"""Each statement about a group holds for each member, and its fix helps each member."""

import random
import re
from typing import Any

import pytest

from fivespot.cli.shared.health.rules.fleet_health import HELD, problems
from fivespot.cli.shared.views.rules.overview import of_cluster, of_run
from fivespot.core.api import reasons
from fivespot.core.decision.observation import MachineView
from fivespot.core.decision.reading import read_machine
from fivespot.core.library.fleet import Fleet, Machine
from fivespot.core.library.simulation.run import simulate
from fivespot.core.library.simulation.script.reading import read_script
from fivespot.core.library.statements import statements, summarized_message
from fivespot.core.public.remarks import Remark
from tests.cli.findings import needs_attention
from tests.support.builders import changed, scheduled_machine
from tests.support.desks import EVENING, WEEK, desks, nights, reclaimed, stored
from tests.support.sizes import seeds, sized

TROUBLES = [name for name, row in reasons.REASONS.items() if row.severity]


def troubled(key: str, reason: str, message: str, changes: dict[str, Any] | None = None) -> MachineView:
    namespace, name = key.split("/")
    ready = {"type": "Ready", "status": "False", "reason": reason, "message": message}
    fields = {"metadata.namespace": namespace, "metadata.generation": 1, "status.observedGeneration": 1}
    return read_machine(
        changed(scheduled_machine(name), fields | {"status.conditions": [ready]} | (changes or {}))
    )


def held(key: str, why: str) -> MachineView:
    hold = reclaimed(scheduled_machine(), why)["status"]
    return troubled(key, HELD, f"{why}; release {key}", {f"status.{it}": hold[it] for it in hold})


def of_both(machines: list[MachineView]) -> list[list[Remark]]:
    """Return the findings of `doctor` and of `status` about the statuses."""
    fleet = Fleet(machines=tuple(Machine(view=each) for each in machines))
    views = (problems(machines, {}, EVENING), needs_attention(fleet, EVENING))
    return [[each for each in found if each.machines] for found in views]


def named_by(fix: str) -> set[str]:
    commands = re.findall(r"(?:describe sm|reclaim release) ([^;]+?) -n ([\w-]+)", fix)
    return {f"{home}/{name.removeprefix('sm/')}" for names, home in commands for name in names.split()}


@pytest.mark.quick(0)
@pytest.mark.parametrize("seed", seeds(6, 60))
def test_each_statement_holds_for_each_member(seed: int) -> None:
    rng = random.Random(seed)
    some = [HELD, reasons.REFERENCES_INVALID, rng.choice(TROUBLES)]
    machines, facts, variety = [], {}, rng.choice((2, 4, 30))
    for number in range(rng.choice((2, 8, 50))):
        key, reason = f"{rng.choice('ab')}/desk-{number}", rng.choice(some)
        fact = facts[key] = f"fact-{rng.randrange(variety)}x"
        message = rng.choice((fact, f"{fact} on {key}"))
        cluster = {"spec.clusterName": fact}
        machines.append(held(key, fact) if reason == HELD else troubled(key, reason, message, cluster))
    doctor, status = of_both(machines)
    assert sorted(key for each in doctor for key in each.machines) == sorted(facts)
    for finding in (*doctor, *status):
        of_all, _, example = finding.text.partition(". For example, ")
        for key in finding.machines:
            assert set(re.findall(r"fact-\d+x", of_all)) <= {facts[key]}, finding
        if example:
            assert facts[example.partition(":")[0]] in example
        if len(finding.machines) > 1:
            assert not re.search(r"x(; release| on) ", of_all), finding
        assert len(finding.machines) > 20 or named_by(finding.remedy) in (set(), set(finding.machines)), (
            finding
        )


def test_each_desk_keeps_the_reason_of_its_reclaim() -> None:
    machines = [held(f"a/desk-{n}", "game started") for n in range(5)] + [held("b/lab", "disk is failing")]
    for games, disk in of_both(machines):
        assert "game started" in games.text
        assert named_by(games.remedy) == {f"a/desk-{n}" for n in range(5)}
        assert ("disk is failing" in disk.text, named_by(disk.remedy)) == (True, {"b/lab"})


def test_each_missing_cluster_is_a_finding() -> None:
    machines = [troubled(f"a/desk-{n}", reasons.REFERENCES_INVALID, f"no c{n % 2}") for n in range(4)]
    for found in of_both(machines):
        assert [each.text for each in found] == [
            "a/desk-0: no c0 (also a/desk-2)",
            "a/desk-1: no c1 (also a/desk-3)",
        ]


def test_risky_specs_share_a_finding_only_with_one_remedy() -> None:
    field = "spec.bootstrapSpec.spec.version"
    machines = [troubled(f"a/d{n}", "Resolved", "", {field: f"v1.3{n}.0-k0s.0"}) for n in range(2)]
    for found in of_both(machines):
        assert [each.remedy for each in found] == ["write v1.30.0+k0s.0", "write v1.31.0+k0s.0"]


def test_many_desks_give_few_short_findings() -> None:
    keys = [f"a/desk-{n}" for n in range(sized(40, 1000))]
    for machines, count in (
        ([troubled(key, reasons.NODE_NOT_READY, f"Node {key} is not Ready") for key in keys], 1),
        ([held(key, "java") for key in keys], 1),
        ([held(key, f"ticket {key}") for key in keys], 10),
    ):
        for found in of_both(machines):
            assert (len(found), sum(len(each.machines) for each in found)) == (count, len(keys))
            assert max(len(each.text + each.remedy) for each in found) < 400
            assert "NAME -n a; repeat it for each" in found[-1].remedy


def test_wording_of_a_routine_message_changes_no_group() -> None:
    machine = troubled("a/desk", reasons.PROVISIONING, "")
    remarks = [
        summarized_message(machine, reasons.PROVISIONING, text) for text in ("desk waits", "ksed: soon")
    ]
    assert [each.text for each in statements(remarks, reasons.PROVISIONING)] == ["waiting for the Node"]


@pytest.mark.quick(0)
def test_row_of_the_page_has_one_reclaim_reason() -> None:
    machines = map(reclaimed, desks(6), ["java"] * 5 + ["disk is failing"], strict=False)
    many, one = of_cluster(Fleet.from_documents(stored([nights(), *machines])), EVENING).groups
    assert (len(many.names), one.names) == (5, ("desk-06",))
    assert "For example, desk-01: " in many.periods[0].cause
    assert "For example" not in one.periods[0].cause


def test_simulated_row_marks_the_command_of_one_machine() -> None:
    fleet = Fleet.from_documents([nights(), *desks(3, killIfCommands=["java"])])
    whys = {"desk-01": "java", "desk-02": "java", "desk-03": "steam"}
    entries = [{"at": "2026-03-02T22:00Z", "reclaim": name, "reason": why} for name, why in whys.items()]
    run = simulate(fleet, start=EVENING, end=EVENING + WEEK, script=read_script(entries, fleet, EVENING))
    both, one = of_run(fleet, run).groups
    assert (both.names, one.names) == (("desk-01", "desk-02"), ("desk-03",))
    assert "desk-01" not in " ".join(each.cause.partition("For example, ")[0] for each in both.periods)
    assert any("steam" in each.cause for each in one.periods)
