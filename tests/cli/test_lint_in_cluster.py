"""`status` and `doctor` have the warnings of `lint`, for a cluster that has neither files nor alerts."""

import contextlib
import json
import re
from collections.abc import Iterator
from datetime import UTC, date, datetime, timedelta
from pathlib import Path

import pytest

from fivespot.cli.shared.health.rules.lint_warnings import lint_warnings
from fivespot.core.library.fleet import Fleet
from fivespot.core.names import CALENDAR_DAYS
from fivespot.core.public.remarks import Level
from tests.cli.running import on_terminal, run
from tests.support import builders
from tests.support.desks import desks, nights, serving, stored

NOW = datetime(2027, 3, 1, 12, tzinfo=UTC)
COMPOSITE = "CompositeSpotSchedule"


def timetable(last_day: date, name: str = "nights") -> dict:
    days = {CALENDAR_DAYS: f"2020-01-01/{last_day}"}
    return builders.changed(nights(name=name), {"metadata.annotations": days})


def warned(*documents: dict) -> list[tuple[str, str]]:
    fleet = Fleet.from_documents(documents)
    assert not fleet.problems
    return [
        (it.subject, it.text)
        for it in lint_warnings(fleet, NOW, has_all_machines=True)
        if it.level is not Level.NOTE
    ]


@pytest.mark.parametrize(("days_left", "word"), [(-10, "ended"), (0, "ends"), (29, "ends"), (31, None)])
def test_calendar_is_named_from_30_days_before_its_end(days_left: int, word: str | None) -> None:
    last_day = NOW.date() + timedelta(days_left)
    for schedule in (timetable(last_day), builders.changed(nights(), {"spec.validThrough": str(last_day)})):
        found = [message.partition(";")[0] for _, message in warned(schedule, *desks(2))]
        assert found == ([f"the calendar {word} on {last_day}"] if word else [])


def test_member_is_named_once_and_unused_calendar_never() -> None:
    ended = NOW.date() - timedelta(10)
    inner = builders.provider(COMPOSITE, "inner", allOf=[builders.reference("term")])
    members = [builders.reference("term"), builders.reference("inner", COMPOSITE)]
    outer = builders.provider(COMPOSITE, "outer", anyOf=members)
    fleet = desks(2, schedule=builders.reference("outer", COMPOSITE))
    found = warned(timetable(ended, "term"), timetable(ended, "unused"), inner, outer, *fleet)
    assert [subject for subject, _ in found] == ["TimeBasedSpotSchedule default/term"]


def test_machines_share_one_note() -> None:
    (found,) = lint_warnings(Fleet.from_documents([nights(), *desks(30, notice="13h")]), NOW)
    assert (found.level is Level.NOTE, len(found.machines), "gets no pods" in found.text) == (True, 30, True)


def words(text: str) -> str:
    return " ".join(text.split())


@contextlib.contextmanager
def cluster(schedule: dict, folder: Path, monkeypatch: pytest.MonkeyPatch, machines=None) -> Iterator[None]:
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(folder / "kubeconfig"))
    with serving(
        stored([schedule, *(machines or desks(1))], datetime.now(UTC)), folder / "kubeconfig"
    ) as server:
        yield
        server.problems.clear()  # It has neither access reviews nor dry runs.


@pytest.mark.quick(0)
@pytest.mark.parametrize("command", ["status", "doctor"])
def test_ended_calendar_is_a_warning(command: str, tmp_path: Path, monkeypatch) -> None:
    with cluster(nights(), tmp_path, monkeypatch):
        before = run(command)
    with cluster(timetable(date(2025, 7, 18)), tmp_path, monkeypatch):
        piped, as_json = run(command), run(command, "-o", "json")
    assert "warn TimeBasedSpotSchedule default/nights: the calendar ended on 2025-07-18" in words(piped.out)
    assert (piped.status, "Nothing needs attention" in piped.out) == (before.status, False)
    assert "ended on 2025-07-18" in as_json.out


@pytest.mark.quick(0)
@pytest.mark.parametrize("command", ["status", "doctor"])
def test_advice_on_a_valid_spec_is_only_a_note(command: str, tmp_path: Path, monkeypatch) -> None:
    with cluster(nights(timezone="Etc/GMT+2"), tmp_path, monkeypatch):
        piped, found = run(command), json.loads(run(command, "-o", "json").out)
    said = "the sign is reversed"
    assert "note TimeBasedSpotSchedule default/nights: spec.timezone: " in words(piped.out)
    notes = found["notes"] if command == "status" else [each for each in found if each["note"]]
    if command == "status":
        del found["remarks"]  # it repeats all findings
    assert (json.dumps(notes).count(said), json.dumps(found).count(said)) == (1, 1)


@pytest.mark.quick(1)
@pytest.mark.parametrize("command", ["status", "doctor", "explain desk-01"])
def test_pipe_gets_all_that_a_terminal_shows(command: str, tmp_path: Path, monkeypatch) -> None:
    schedule = builders.changed(timetable(date(2025, 7, 18)), {"spec.timezone": "Etc/GMT+2"})
    with cluster(schedule, tmp_path, monkeypatch):
        piped, terminal = run(*command.split()), on_terminal(command)
        as_json = run(*command.split(), "-o", "json")
    assert all("ended on 2025-07-18" in words(text) for text in (piped.out, terminal, as_json.out))
    # The clock runs, and a terminal folds long lines and may repeat the first.
    assert set(re.findall("[A-Za-z]{3,}", terminal)) == set(re.findall("[A-Za-z]{3,}", piped.out))
    assert (piped.err, as_json.err) == ("", "")


def test_invalid_schedule_is_left_to_its_condition() -> None:
    fleet = Fleet.from_documents([nights(), *desks(1)])
    fleet.providers[0].body["spec"]["timezone"] = "Europe/Londn"
    assert not list(lint_warnings(fleet, NOW))


def test_harmful_reset_that_no_status_reports_yet_is_a_warning() -> None:
    harmful = builders.changed(desks(1)[0], {"spec.bootstrapSpec.spec.args": ["--kubelet-root-dir=/data"]})
    (result,) = lint_warnings(Fleet.from_documents([nights(), harmful]), NOW)
    assert "deletes all of /data" in result.text


@pytest.mark.quick(0)
@pytest.mark.parametrize("command", ["status", "doctor"])
def test_harmful_reset_needs_attention(command: str, tmp_path: Path, monkeypatch) -> None:
    cut = {"spec.bootstrapSpec.spec.args": ["--kubelet-root-dir=/home/.k0s/kubelet"]}
    empty = {"spec.infrastructureSpec.spec.customCleanUpCommands": []}
    machines = map(builders.changed, desks(4), [cut, cut, empty, {}], strict=True)
    with cluster(nights(), tmp_path, monkeypatch, machines):
        piped, as_json = run(command), run(command, "-o", "json")
    assert "Nothing needs attention" not in piped.out
    assert not re.search(r"\d (join|leave) ", piped.out), "only desk-04 has changes"
    for said, name in [("deletes all of /home/", "desk-01"), ("an empty list", "desk-03")]:
        assert re.search(f"FAIL HarmfulReset: default/{name}: ((?! fix: ).)*{said}", words(piped.out))
        assert words(piped.out).count(said) == 1
        assert said in as_json.out
