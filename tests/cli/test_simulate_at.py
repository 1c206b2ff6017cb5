"""`simulate --at`: the summary on a terminal, and what it says on standard error."""

import re

import pytest

from tests.cli.running import ROOT, lines, on_terminal, run, written
from tests.docs.sections import blocks
from tests.support.builders import manual
from tests.support.desks import desks, nights, placed

NIGHT = "2026-03-02T22:00Z"


@pytest.fixture(autouse=True)
def _eighty_columns(monkeypatch) -> None:
    monkeypatch.setenv("COLUMNS", "80")


def test_summary_is_the_one_in_the_manual(monkeypatch) -> None:
    monkeypatch.chdir(ROOT)
    (block,) = blocks("simulating.md", "Verdict at one instant", "console")
    command, _, shown = block.partition("\n")
    assert on_terminal(command.removeprefix("$ 5spot ")) == shown


def test_summary_with_long_names_fits_80_columns(tmp_path) -> None:
    path = written(tmp_path, *placed("n" * 63, [nights(), *desks(5, "w" * 50)]))
    shown = on_terminal(f"simulate {path} --at {NIGHT}")
    assert max(map(len, shown.splitlines())) <= 80
    assert f"5 ScheduledMachines {'w' * 50}-01..05" in shown


def test_kill_switch_is_told_from_the_verdict(tmp_path) -> None:
    path = written(tmp_path, nights(), *desks(1, killSwitch=True), *desks(1, "other"))
    assert on_terminal(f"simulate {path} --at {NIGHT}").split("\n\n")[1].splitlines() == [
        "ScheduledMachine desk-01 in namespace default",
        "  decision  down (not lent)",
        "  why       spec.killSwitch is true",
        "  ignores   the verdict Active of TimeBasedSpotSchedule/nights",
    ]


def test_only_a_contradicting_status_gets_a_warning(tmp_path, subtests) -> None:
    not_ready = {"active": True, "conditions": [{"type": "Ready", "status": "False"}]}
    day = {"active": False, "lastTransitionTime": "2026-03-02T06:30:00Z"}
    for provider, status, at, stored in (
        (nights(), not_ready, NIGHT, ["Unresolved (ProviderNotReady)"]),
        (nights(), day | {"nextTransitionTime": "2026-03-02T23:00:00Z"}, NIGHT, ["Inactive"]),
        (nights(), day | {"nextTransitionTime": "2026-03-02T18:30:00Z"}, NIGHT, []),
        (nights(), day, "2026-03-01T22:00Z", []),
        (manual(), {"active": False}, "now", ["Inactive"]),
        (manual(), {"active": True}, "now", []),
        (manual(), {}, "now", []),
    ):
        with subtests.test(f"{status} at {at}"):
            done = run("simulate", written(tmp_path, provider | {"status": status}), "--at", at)
            assert done.status == 0
            assert re.findall(r"computed as Active, but its stored status is (.*?)\.", done.err) == stored


def test_alternative_to_at_with_a_script_works(tmp_path) -> None:
    script = tmp_path / "script.yaml"
    script.write_text("- {at: '21:00', edit: desk-01, spec: {enabled: false}}")
    command = ("simulate", written(tmp_path, nights(), *desks(1)), "--script", script)
    refused = run(*command, "--at", NIGHT)
    assert refused.status == 2
    (flags,) = re.findall("with `(.*?)`", refused.err)
    done = run(*command, *flags.replace("START", "2026-03-02").replace("TIME", NIGHT).split())
    assert "Disabled" in lines(done.out, "Mon ")[-1]
