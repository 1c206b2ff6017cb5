"""Commands and the library name each cause for which a schedule has no answer, before any advice."""

from datetime import UTC, datetime, timedelta

import pytest

from fivespot.core import Fleet, simulate
from tests.cli.running import run, written
from tests.core.library.simulation.provider_manifests import composite, machine_on, manual, nights, provider

START = datetime(2026, 3, 2, 12, tzinfo=UTC)
NOON = START.isoformat()
NIGHTS = "TimeBasedSpotSchedule/nights"
SWITCH = manual("switch", active=True, until=NOON, then="Abstain")
BROKEN = {"active": True, "conditions": [{"type": "Ready", "status": "False", "message": "no sensor"}]}


def _chain(levels, last=NIGHTS):
    members = [*(f"CompositeSpotSchedule/c{n}" for n in range(1, levels)), last]
    return [composite(f"c{n}", "allOf", member) for n, member in enumerate(members)]


def _fleet(top, *others):
    return [machine_on(top["kind"], top["metadata"]["name"]), top, *others, nights()]


def _day(documents, start=START, **options):
    fleet = Fleet.from_documents(documents)
    assert not fleet.problems
    return simulate(fleet, start=start, end=start + timedelta(days=1), **options)


CAUSES = {
    "cycle": (_chain(1, "CompositeSpotSchedule/c0"), "for 1 machine: the references form a cycle"),
    "cycle below": (_chain(3, "CompositeSpotSchedule/c1"), "c2 -> CompositeSpotSchedule/c1; remove"),
    "too deep": (_chain(10), "nested more than 8 levels"),
    "missing member": (_chain(2, "typo"), "default/typo is missing"),
    "abstains": ([SWITCH], "default/switch abstains from 2026-03-02T12:00:00Z"),
    "member abstains": ([composite("c", "anyOf", "switch", NIGHTS), SWITCH], "for CompositeSpotSchedule/c"),
    "all abstain": ([composite("c", "firstOf", "switch"), SWITCH], "default/c abstains"),
    "not ready": ([provider("LockSpotSchedule", "lock", {}) | {"status": BROKEN}], "no sensor"),
}


@pytest.mark.quick(2)
@pytest.mark.parametrize(("providers", "cause"), CAUSES.values(), ids=CAUSES)
def test_each_report_names_why_there_is_no_answer(tmp_path, providers, cause) -> None:
    day = _day(_fleet(*providers))
    (warning,) = day.warnings
    assert cause in warning
    (top,) = (it for it in day.providers if it.name == providers[0]["metadata"]["name"])
    assert top.intervals[0].active is None
    path = written(tmp_path, *_fleet(*providers))
    for command in (("simulate", "--from"), ("simulate", "--at")):
        done = run(*command, NOON, path)
        assert done.err == f"Warning: {warning}\n"
        assert "controller running" not in done.out
    explained = run("explain", "desk-1", "--at", NOON, path).out
    assert (warning in explained, "controller running" in explained) == (True, False)
    assert warning in run("diff", path, path, "--from", NOON, "-o", "json").out


def test_schedules_that_answer_get_no_warning() -> None:
    assert _day(_fleet(*_chain(8))).warnings == ()
    assert _day(_fleet(composite("c", "firstOf", "switch", NIGHTS), SWITCH)).warnings == ()
    assert _day(_fleet(SWITCH), START - timedelta(days=1)).warnings == ()
    unused_cycle = _chain(1, "CompositeSpotSchedule/c0")
    assert _day(_fleet(nights("other"), *unused_cycle)).warnings == ()


@pytest.mark.parametrize(
    ("target", "wrong", "right", "cause"),
    [
        ("CompositeSpotSchedule/c0", CAUSES["cycle"][0][0]["spec"], _chain(1)[0]["spec"], "form a cycle"),
        ("desk-1", {"schedule": {"name": "typo"}}, {"schedule": {"name": "c0"}}, "default/typo is missing"),
    ],
)
def test_fault_between_two_edits_of_a_script_is_named(target, wrong, right, cause) -> None:
    def warnings(*specs):
        script = [{"at": f"{n}h", "edit": target, "spec": it} for n, it in enumerate(specs, 1)]
        return _day(_fleet(*_chain(1)), script=script).warnings

    (lasting,) = warnings(wrong)
    assert cause in lasting
    assert warnings(wrong, right, wrong, right) == (f"between two edits of the script, {lasting}",)
    assert warnings(right, right) == ()


def test_event_without_effect_is_a_warning_of_the_run() -> None:
    day = _day(_fleet(*_chain(1)), script={"at": START, "release": "desk-1"})
    assert [each.code for each in day.remarks] == ["EventIgnored"]


def test_warnings_come_before_what_was_left_out(tmp_path) -> None:
    desk, top, _ = _fleet(*_chain(1))
    other = desk | {"metadata": {"name": "desk-2"}}
    path = written(tmp_path, desk, other, top, {"apiVersion": "v1", "kind": "Secret"})
    script = tmp_path / "script.yaml"
    script.write_text("[{at: 1h, release: desk-2}, {at: 2h, release: desk-1}]")
    lines = run("simulate", path, "--script", str(script), "--only", "desk-1").err.splitlines()
    assert [line.split()[0] for line in lines] == ["Warning:", "Warning:", "skipped", "script:"]
    assert lines[3].endswith("1 unselected object: default/desk-2")
