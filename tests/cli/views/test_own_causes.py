"""The cause stays visible: for each waiting machine on the page, and for `explain` on a small screen."""

import contextlib
from pathlib import Path

import pytest

from fivespot.cli.main import run as run_command
from fivespot.cli.shared.views.page_data import PageData
from fivespot.cli.shared.views.rules.overview import of_cluster, of_run
from fivespot.cli.shared.views.rules.timelines import short_cause
from fivespot.core import Change
from fivespot.core.library.fleet import Fleet
from fivespot.core.library.simulation.run import simulate
from tests.cli.running import run, written
from tests.support.builders import changed
from tests.support.desks import EVENING, WEEK, desks, nights, reclaimed, stored
from tests.support.fake_terminal import Terminal


@pytest.mark.quick(0)
def test_each_machine_waits_for_its_own_host() -> None:
    twins = [changed(each, {"metadata.name": f"twin-{n}"}) for n, each in enumerate(desks(2), 1)]
    fleet = Fleet.from_documents([nights(), *desks(2), *twins])
    groups = of_run(fleet, simulate(fleet, start=EVENING, end=EVENING + WEEK)).groups
    causes = {group.names: group.periods[0].cause for group in groups}
    assert "desk-01 still has it" in causes["twin-1",]
    assert "desk-02 still has it" in causes["twin-2",]
    assert ("desk-01", "desk-02") in causes


@pytest.mark.quick(0)
def test_reason_and_not_message_marks_a_stored_wait() -> None:
    twins = [changed(each, {"metadata.name": f"twin-{n}"}) for n, each in enumerate(desks(3), 1)]
    *others, one, two, three = stored([nights(), *desks(3), *twins])
    for twin in (one, two, three):
        twin["status"]["message"] = "in other words"
    three["status"]["conditions"] = []
    fleet = Fleet.from_documents([*others, one, two, three])
    groups = of_run(fleet, simulate(fleet, start=EVENING, end=EVENING + WEEK)).groups
    causes = {name: group.periods[0].cause for group in groups for name in group.names}
    assert [causes[f"twin-{n}"] for n in (1, 2, 3)] == ["in other words", "in other words", ""]


@pytest.mark.quick(0)
def test_machines_share_a_row_only_with_the_same_cause() -> None:
    schedule, *machines = stored([nights(), *desks(3)])
    ready = {"type": "Ready", "status": "False", "reason": "MachineCreationFailed"}
    waiting = [
        changed(each, {"status.phase": "Error", "status.message": message, "status.conditions": [ready]})
        for each, message in zip(machines, ("no route", "no route", "wrong key"), strict=True)
    ]
    rows = PageData(of_cluster(Fleet.from_documents([schedule, *waiting]), EVENING), "UTC").as_json()[
        "groups"
    ]
    assert [(row["names"], "wrong key" in row["why"]) for row in rows] == [
        (("desk-01", "desk-02"), False),
        (("desk-03",), True),
    ]


@pytest.mark.parametrize(("height", "answers"), [(24, 2), (60, 1)])
def test_answer_of_explain_is_repeated_if_it_scrolls(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, height: int, answers: int
) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setenv("LINES", str(height))
    command = ["explain", "desk-01", "-f", str(written(tmp_path, nights(), reclaimed(desks(1)[0])))]
    command += ["--at", EVENING.isoformat()]
    with contextlib.redirect_stdout(Terminal()) as screen:
        run_command(command)
    assert screen.getvalue().count("should be down") == answers
    assert run(*command).out.count("should be down") == 1


def test_table_shortens_only_the_machines_own_schedule() -> None:
    cause = "Kind/nights could not be read: timeout; the last answer still counts: active from Kind/nights-2"
    change = Change(
        at=EVENING, machine="a/b", before=None, after=None, cause=cause, decided_by="", verdict=""
    )
    assert short_cause(change, "Kind/nights") == "its schedule" + cause.removeprefix("Kind/nights")
