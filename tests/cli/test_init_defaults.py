"""Without further options, the hosts of `5spot init` are lent again, and only to pods that ask for them."""

from datetime import UTC, datetime, timedelta
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from fivespot import load
from fivespot.cli.init.rules import reclaim
from fivespot.core import simulate
from fivespot.core.api.codec import decode
from fivespot.core.api.machine_spec import ScheduledMachineSpec
from fivespot.core.names import AGENT_TAINT, LENT_LABEL_AND_TAINT
from tests.cli.floors import Floors, on_floors
from tests.cli.init_runs import add_node, apply, beside, codes, init, live, of_sheet, printed, remarks, says
from tests.cli.running import EXAMPLES, ROOT, Ended, run, written
from tests.support import builders

SHEET = "node,programs\ndesk-1,blender\ndesk-2,\n"
HOSTS = "name,address,programs\ndesk-1,192.0.2.1,blender\ndesk-2,192.0.2.2,\n"
LENT = {"key": LENT_LABEL_AND_TAINT, "value": "true", "effect": "NoSchedule"}
NEXT_WINDOW = {"rejoin": "NextWindow"}
NEITHER = ("--no-taint", "--rejoin", "never")


def values(ended: Ended, field: str) -> list[Any]:
    return [body["spec"].get(field) for body in printed(ended) if body["kind"] == "ScheduledMachine"]


def test_desk_is_lent_again_after_a_late_evening(tmp_path: Path) -> None:
    def last_phase(*flags: str) -> str:
        fleet = load(written(tmp_path, *printed(of_sheet(tmp_path, SHEET, "--timezone=UTC", *flags))))
        monday = datetime(2027, 3, 1, 17, tzinfo=UTC)
        script = [{"at": monday, "present": "desk-1", "for": timedelta(hours=4)}]
        week = simulate(fleet, start=monday, end=monday + timedelta(hours=30), script=script)
        return str([*week.timeline("desk-1")][-1].phase)

    assert (last_phase(), last_phase("--rejoin=never")) == ("Active", "Disabled")


@pytest.mark.parametrize(
    ("flags", "expected"),
    [
        ("", [NEXT_WINDOW, None]),
        ("--program=java", [NEXT_WINDOW] * 2),
        ("--rejoin=never", [None] * 2),
        ("--rejoin=2h", [{"rejoinAfter": "2h"}] * 2),
        ("--on-unlock", [{"onUnlock": True}] * 2),
        ("--program=java --away-for=10m", [{"awayFor": "10m"}] * 2),
    ],
)
def test_rejoin_is_written_unless_holds_end_otherwise(tmp_path: Path, flags: str, expected: Any) -> None:
    ended = of_sheet(tmp_path, SHEET, *flags.split())
    assert values(ended, "reclaim") == expected
    assert ("ReleaseHolds" in codes(ended)) == (flags == "--rejoin=never")


def test_unlock_ends_no_hold_with_cluster_api(tmp_path: Path) -> None:
    assert values(init(tmp_path, HOSTS, "--on-unlock"), "reclaim") == [{"onUnlock": True, **NEXT_WINDOW}] * 2


def test_only_plain_nodes_get_the_lent_taint(tmp_path: Path) -> None:
    assert values(of_sheet(tmp_path, SHEET), "nodeTaints") == [[LENT]] * 2
    assert LENT_LABEL_AND_TAINT not in of_sheet(tmp_path, SHEET, "--no-taint").out + init(tmp_path, HOSTS).out


def test_kubelet_gets_the_startup_taint_for_an_agent(tmp_path: Path) -> None:
    ended = init(tmp_path, HOSTS)
    arguments = [bootstrap["spec"].get("args") for bootstrap in values(ended, "bootstrapSpec")]
    assert arguments == [[f"--taints={AGENT_TAINT}:NoSchedule"], None]
    like = written(tmp_path, *printed(ended))
    assert run("lint", "--strict", like).status == 0
    assert init(tmp_path, HOSTS, "--like", like).out.count(AGENT_TAINT) == 2
    assert AGENT_TAINT not in of_sheet(tmp_path, SHEET).out
    like = written(tmp_path, builders.scheduled_machine(reclaim={"requireAgent": False}))
    assert AGENT_TAINT not in init(tmp_path, HOSTS, "--like", like).out


def test_unknown_bootstrap_kind_gets_the_kubelets_flag(tmp_path: Path) -> None:
    talos = builders.changed(builders.scheduled_machine(), {"spec.bootstrapSpec.kind": "TalosConfig"})
    ended = init(tmp_path, HOSTS, "--like", written(tmp_path, talos))
    assert says(ended, "KubeletLacksTaint", "TalosConfig", f"--register-with-taints={AGENT_TAINT}:NoSchedule")


def test_like_keeps_what_its_machine_has(tmp_path: Path) -> None:
    sheet = "node,programs\ndesk-1,blender\n"
    old, new = of_sheet(tmp_path, sheet, *NEITHER), of_sheet(tmp_path, sheet)
    for pattern in (old, new):
        like = written(tmp_path, *printed(pattern))
        assert of_sheet(tmp_path, sheet, "--like", like).out == pattern.out
        assert of_sheet(tmp_path, sheet, "--like", like, *NEITHER).out == old.out
    without_program = written(tmp_path, *printed(of_sheet(tmp_path, "node\ndesk-1\n")))
    assert values(of_sheet(tmp_path, SHEET, "--like", without_program), "reclaim") == [NEXT_WINDOW, None]
    refused = init(tmp_path, HOSTS, "--like", EXAMPLES / "lab.yaml", "--no-taint")
    assert (refused.status, refused.out, "or remove --no-taint" in refused.err) == (1, "", True)


@on_floors
def test_stored_machine_gets_the_taint_only_on_request(floors: Floors) -> None:
    for name in ("desk-1", "desk-2", "desk-3"):
        add_node(floors, name)
    apply(floors, beside(floors, "node,programs\ndesk-1,blender\n", *NEITHER))
    floors.add("default", printed(beside(floors, "node\ndesk-2\n"))[-1])
    sheet = f"{SHEET}desk-3,\n"
    for ended in (beside(floors, sheet), floors.run("init --nodes desk-1,desk-2,desk-3 --overwrite")):
        assert values(ended, "nodeTaints") == [None, [LENT], [LENT]]
        assert says(ended, "AddTaint", "on desk-1;")
    ended = beside(floors, sheet, "--taint")
    assert (values(ended, "nodeTaints"), values(ended, "reclaim")[0]) == ([[LENT]] * 3, NEXT_WINDOW)


@on_floors
def test_nodes_prints_a_stored_machine_as_it_is(floors: Floors) -> None:
    for name, flags in {"desk-1": NEITHER, "desk-2": ()}.items():
        add_node(floors, name)
        first = floors.run(f"init --nodes {name} --program java", *flags)
        for body in printed(first):
            if body["metadata"]["name"] == name or flags:
                floors.add("default", body)
        again = floors.run(f"init --nodes {name} --program java")
        assert (printed(again)[-1], remarks(again, "ObjectLeftOut")) == (printed(first)[-1], [])


@on_floors
def test_defaults_spare_the_fields_that_an_apply_keeps(floors: Floors) -> None:
    add_node(floors, "desk-1")
    sheet = "node,programs\ndesk-1,blender\n"
    apply(floors, beside(floors, sheet, *NEITHER))
    live(floors, "desk-1")["spec"]["nodeTaints"] = [LENT, {"key": "gpu", "effect": "NoSchedule"}]
    assert values(beside(floors, sheet), "nodeTaints") == [None]
    for patched in ({"rejoinAfter": "2h"}, {"awayFor": "5m"}):
        live(floors, "desk-1")["spec"]["reclaim"] = patched
        assert values(beside(floors, sheet), "reclaim") == [None]


def test_schedule_without_a_gap_gets_a_warning(tmp_path: Path) -> None:
    always = [{"days": ["mon-sun"], "start": "00:00", "end": "24:00"}]
    file = written(tmp_path, builders.provider("TimeBasedSpotSchedule", "always", windows=always))
    assert says(of_sheet(tmp_path, SHEET, "--schedule", file), "RejoinNeverComes", "--rejoin 2h")
    assert "RejoinNeverComes" not in codes(of_sheet(tmp_path, SHEET, "--schedule", file, "--rejoin=2h"))
    assert "RejoinNeverComes" not in codes(of_sheet(tmp_path, SHEET))


def test_manifest_is_read_with_the_controllers_defaults() -> None:
    joining = builders.scheduled_machine()["spec"]
    plain = {"node": {"name": "desk-1"}, "schedule": joining["schedule"]}
    policies = [{}, {"onUnlock": True}, {"onUnlock": True, "awayFor": "1h"}]
    policies += [{"requireAgent": False}, {"ownerFirst": False}]
    for way, programs, policy in product((plain, joining), ({}, {"killIfCommands": ["java"]}), policies):
        machine = {"spec": {**way, **programs, "reclaim": policy}}
        spec = decode(machine["spec"], ScheduledMachineSpec)
        assert reclaim.requires_agent(machine) == spec.requires_agent
        assert reclaim.puts_owner_first(machine) == spec.puts_owner_first
        assert reclaim.away_for(machine) == (spec.away_for and spec.away_for.text)


def test_shipped_manifests_have_the_same_defaults() -> None:
    for machine in load([ROOT / "deploy/quickstart.yaml", EXAMPLES]).machines:
        spec = machine.view.spec
        assert spec is not None
        assert [taint.key for taint in spec.node_taints or ()] == [LENT_LABEL_AND_TAINT]
        assert (machine.view.intent.rejoin is not None) == spec.has_agent
