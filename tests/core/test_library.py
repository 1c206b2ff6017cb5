"""The library, as README.md and docs/library.md show it."""

import re
import textwrap
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import ModuleType
from typing import get_args

import attrs
import pytest

import fivespot
import fivespot.core
from fivespot.core import Fleet, Schedule
from tests.support import builders

ROOT = Path(__file__).parents[2]
EXAMPLES = ROOT / "deploy" / "examples"
START = datetime(2026, 3, 2, tzinfo=UTC)
NAIVE = datetime(2026, 3, 2)  # noqa: DTZ001 - what must be refused
FLEET = Fleet.from_documents([builders.scheduled_machine("desk-1"), builders.time_based()])


@pytest.mark.quick(0)
def test_readme_snippet_works_as_written() -> None:
    from fivespot import load
    from fivespot.core import Fleet, compile_schedule, decide, explain, simulate

    assert all(callable(name) for name in (compile_schedule, decide, explain))
    paths = [EXAMPLES]
    fleet = load(paths)
    assert [machine.key for machine in fleet.machines] == [
        *("risk/pricer-1", "lab/bench-3", "floor-2/desk-7", "floor-2/desk-9"),
    ]
    run = simulate(fleet, start=datetime(2026, 3, 2, tzinfo=UTC), end=datetime(2026, 3, 9, tzinfo=UTC))
    for change in run.changes:
        assert attrs.has(type(change))
        assert (change.at.tzinfo, bool(change.machine), bool(change.cause)) == (UTC, True, True)
        with pytest.raises(attrs.exceptions.FrozenInstanceError):
            change.cause = "other"  # type: ignore[misc]
    assert [change.at for change in run.changes] == sorted(change.at for change in run.changes)
    first, *_, last = run.timeline("floor-2/desk-7")
    assert (first.start, last.end) == (run.start, run.end)
    documents = [builders.scheduled_machine("desk-1"), builders.time_based()]
    fleet = Fleet.from_documents(documents)
    assert (len(fleet.machines), len(fleet.providers), fleet.problems) == (1, 1, ())
    assert explain(fleet, "desk-1", START).target.up is False


def _desks(*keys: str) -> Fleet:
    documents = [builders.time_based()]
    for namespace, name in (key.split("/") for key in keys):
        documents.append(
            builders.changed(builders.scheduled_machine(name), {"metadata.namespace": namespace})
        )
    return Fleet.from_documents(documents, strict=False)


def test_short_name_means_the_same_machine_everywhere() -> None:
    fleet = _desks("a/eq-10", "default/eq-1")
    script = [{"at": "10:00", "reclaim": "eq-1"}]
    run = fivespot.core.simulate(fleet, start=START, end=START + timedelta(days=1), script=script)
    assert run.timeline("eq-1") == run.timeline("default/eq-1") != run.timeline("eq-10")
    (kept,) = fleet.only("eq-1").machines
    assert {fivespot.core.explain(fleet, "eq-1", START).machine, run.script[0].machine, kept.key} == {
        "default/eq-1"
    }


@pytest.mark.parametrize(
    ("name", "remedy"),
    [
        ("eq-1", "say which: a/eq-1, b/eq-1"),
        ("a/eq-2", "did you mean a/eq-1"),
        ("x", "there are a/eq-1, b/eq-1"),
    ],
)
def test_timeline_and_explain_refuse_a_name_alike(name: str, remedy: str) -> None:
    fleet = _desks("b/eq-1", "a/eq-1")
    run = fivespot.core.simulate(fleet, start=START, end=START + timedelta(days=1))
    with pytest.raises(KeyError, match=f"'{name}'.*{remedy}"):
        run.timeline(name)
    with pytest.raises(fivespot.core.InvalidSpec, match=f"'{name}'.*{remedy}"):
        fivespot.core.explain(fleet, name, START)


def test_each_action_of_decide_is_public() -> None:
    kinds = get_args(fivespot.core.Action)
    assert fivespot.core.EvictPod in kinds
    assert [it for it in kinds if getattr(fivespot.core, it.__name__, None) is not it] == []


def test_help_begins_with_an_example_that_runs(capsys: pytest.CaptureFixture[str]) -> None:
    example = re.search(r"(?m)(^    .*\n+)+", fivespot.core.__doc__)
    assert example.string[: example.start()].count("\n") < 5
    exec(textwrap.dedent(example[0]), {})
    printed = capsys.readouterr().out
    assert "19:00:00+00:00 Active" in printed
    assert "22:00:00+00:00 Disabled" in printed


def _schedule() -> Schedule:
    return fivespot.core.compile_schedule("TimeBasedSpotSchedule", builders.time_based()["spec"])


LATER = START + timedelta(days=1)
DOORS: dict[str, Callable[[], object]] = {
    "simulate(start)": lambda: fivespot.core.simulate(FLEET, start=NAIVE, end=LATER),
    "simulate(end)": lambda: fivespot.core.simulate(FLEET, start=START, end=NAIVE),
    "explain": lambda: fivespot.core.explain(FLEET, "desk-1", NAIVE),
    "verdicts": lambda: fivespot.core.verdicts(FLEET, NAIVE),
    "answers": lambda: fivespot.core.answers(FLEET, NAIVE),
    "lint": lambda: fivespot.core.lint(Fleet(), at=NAIVE),
    "decide": lambda: fivespot.core.decide(fivespot.core.Observation(machine=FLEET.machines[0].view), NAIVE),
    "Schedule.active": lambda: _schedule().active(NAIVE),
    "Schedule.next_transition": lambda: _schedule().next_transition(NAIVE),
    "Schedule.prev_transition": lambda: _schedule().prev_transition(NAIVE),
    "Schedule.next_open": lambda: _schedule().next_open(NAIVE),
    "Schedule.next_close": lambda: _schedule().next_close(NAIVE),
    "Schedule.intervals(start)": lambda: list(_schedule().intervals(NAIVE, LATER)),
    "Schedule.intervals(end)": lambda: list(_schedule().intervals(START, NAIVE)),
}


@pytest.mark.parametrize("door", DOORS.values(), ids=DOORS)
def test_naive_datetime_is_a_type_error_with_the_remedy(door: Callable[[], object]) -> None:
    with pytest.raises(TypeError, match=r"has no time zone; .*datetime\(2026, 3, 2, 0, 0, tzinfo=UTC\)"):
        door()


@pytest.mark.quick(0)
@pytest.mark.parametrize("name", fivespot.core.__all__)
def test_every_public_name_is_documented(name: str) -> None:
    found = getattr(fivespot.core, name)
    assert not isinstance(found, ModuleType)
    assert (found.__doc__ or "").strip()
    # attrs and enum write some docstrings by themselves. These do not count.
    assert not found.__doc__.startswith(("Method generated", "An enumeration"))
    page = (ROOT / "docs" / "library.md").read_text()
    assert re.search(rf"`{name}[(`]", page), f"docs/library.md does not list {name}"


def test_library_page_lists_only_public_names() -> None:
    page = (ROOT / "docs" / "library.md").read_text()
    listed = {
        name
        for row in re.findall(r"^\| (`.*?) \|", page, re.MULTILINE)
        for name in re.findall(r"`([\w.]+)", row)
    }
    assert listed - set(fivespot.core.__all__) == {"fivespot.load", "Fleet.from_documents", "TypeError"}


def test_errors_have_field_value_and_remedy() -> None:
    with pytest.raises(
        fivespot.core.InvalidSpec, match="end: '2026-03-02T00:00:00Z' is refused: it must be after"
    ):
        fivespot.core.simulate(FLEET, start=START, end=START)
    with pytest.raises(
        fivespot.core.InvalidSpec, match=r"machine: 'desk-2' is refused: .*did you mean desk-1\?"
    ):
        fivespot.core.explain(FLEET, "desk-2", START)
    with pytest.raises(fivespot.core.FivespotError, match="no machine is called so"):
        FLEET.only(["nobody"])


def test_problems_of_documents_without_files_have_no_place() -> None:
    fleet = Fleet.from_documents(
        [builders.scheduled_machine("desk-1", priority=300), {"kind": "Pod"}], strict=False
    )
    assert [str(problem) for problem in fleet.problems] == [
        "ScheduledMachine desk-1: spec.priority: 300 is refused: write a whole number from 0 to 255",
        "Pod: apiVersion: every document needs apiVersion and kind",
    ]


def test_stored_status_can_be_explained() -> None:
    nights = builders.time_based()
    nights["status"] = {"active": True, "lastTransitionTime": "2026-03-01T00:00:00Z"}
    fleet = Fleet.from_documents([builders.scheduled_machine("desk-1"), nights])
    stored = fivespot.core.explain(fleet, "desk-1", START, stored=True)
    assert (stored.target.up, stored.computed, stored.since) == (True, False, START - timedelta(days=1))
    computed = fivespot.core.explain(fleet, "desk-1", START)
    assert (computed.target.up, computed.computed) == (False, True)
    assert computed.since == datetime(2026, 2, 27, 18, tzinfo=UTC)
    assert computed.until == datetime(2026, 3, 2, 9, tzinfo=UTC)


def test_answers_name_each_provider_with_its_machines() -> None:
    moon = {**builders.provider("MoonPhase", "full"), "status": {"active": True}}
    fleet = Fleet.from_documents([builders.scheduled_machine("desk-1"), builders.time_based(), moon])
    full, nights = fivespot.core.answers(fleet, START)
    assert (full.name, full.machines, full.decided_by, full.verdict.active, full.until) == (
        "full",
        0,
        "Status",
        True,
        None,
    )
    assert (nights.name, nights.machines, nights.decided_by, nights.verdict.active) == (
        "nights",
        1,
        "WindowClosed",
        False,
    )
    assert nights.until == datetime(2026, 3, 2, 9, tzinfo=UTC)


@pytest.mark.parametrize(
    ("documents", "said"),
    [
        ([builders.time_based(), builders.scheduled_machine("b", killIfComands=["java"])], "killIfComands"),
        (
            [builders.time_based("night"), builders.scheduled_machine(schedule=builders.reference("nigth"))],
            "did you mean night",
        ),
        ([], "no ScheduledMachine and no provider"),
    ],
)
def test_documents_are_refused_unless_strict_is_off(documents, said) -> None:
    with pytest.raises(fivespot.core.FivespotError, match=said):
        Fleet.from_documents(documents)
    assert len(Fleet.from_documents(documents, strict=False).providers) == len(documents[:1])


def test_crds_of_5_spot_are_ignored_and_others_counted() -> None:
    def definition(group: object) -> dict[str, object]:
        return {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "spec": {"group": group},
        }

    documents = [
        definition(group) for group in ("spotschedules.5spot.finos.org", "5spot.finos.org", "example.com", 7)
    ]
    found = fivespot.core.Fleet.from_documents([*documents, {**documents[0], "spec": None}], strict=False)
    assert found.skipped == {"CustomResourceDefinition": 3}
