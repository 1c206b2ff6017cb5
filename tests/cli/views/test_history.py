"""`5spot history`, and what the other views say of a record."""

import csv
import io
import json
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import fivespot
from fivespot.core.api.machine_record import Use
from fivespot.core.names import LEADER_LEASE, SYSTEM_NAMESPACE
from fivespot.core.times.instant import format_instant
from tests.cli.running import lines, one_line, run, written
from tests.cli.views.recorded_nights import MORNING, history, office
from tests.support import builders
from tests.support.desks import desks, nights, placed, serving
from tests.support.faultyapi.server import FakeApi
from tests.support.records import ASLEEP, HOUR, LENT, WHOLE, record_of


@pytest.fixture
def export(tmp_path: Path) -> Path:
    return written(tmp_path, *office())


def words(text: str, name: str) -> str:
    return " ".join(one_line(text, name).split())


def test_table_has_the_totals_and_the_host_with_a_fault_first(export: Path) -> None:
    out = history(export)
    assert out.startswith("Last window: 2 of 3 hosts lent, for 18.9 of 36.0 hours.\n")
    assert [" ".join(line.split()) for line in lines(out, "default/")] == [
        "default/desk-03 ##!! 0.0 h 18.4 h asleep or off (NodeNotReady), 2 windows in a row",
        "default/desk-01 #### 11.9 h 42.4 h",
        "default/desk-02 ###+ 7.0 h 37.4 h its owner",
    ]


def test_name_shows_each_window_in_the_zone_that_is_asked_for(export: Path) -> None:
    out = history(export, "desk-02", "--display-tz", "Asia/Tokyo")
    assert words(out, "its owner") == (
        "Wed 04 Mar 03:30 to Wed 04 Mar 15:30 12.0 7.0 0.0 5.0 0.0 0.0 0.0 unknown unknown its owner"
    )
    assert words(out, "February").startswith("February 2026 (UTC) 5.5 5.5")


def test_name_in_two_namespaces_shows_both(tmp_path: Path) -> None:
    out = history(written(tmp_path, *office(), *placed("lab", office())), "desk-01")
    assert len(lines(out, "/desk-01")) == 2


def test_hours_in_an_export_do_not_depend_on_the_selection(tmp_path: Path) -> None:
    objects = office()
    objects[1]["status"] = {"record": {"countedUntil": format_instant(MORNING - 50 * HOUR), "use": "Lent"}}
    export = written(tmp_path, *objects)
    assert "March 2026 (UTC): 50.0 of 50.0" in history(export, "desk-01", "--month")
    assert (
        json.loads(run("explain", "desk-01", "-f", export, "-o", "json").out)["lastWindow"]["seconds"]["lent"]
        == 180_000
    )


def test_late_wake_is_no_cause(tmp_path: Path) -> None:
    objects = office()
    objects[1]["status"]["record"] = record_of([[(0.01, ASLEEP), (11.99, LENT)]], MORNING)
    export = written(tmp_path, *objects)
    assert "asleep" not in one_line(history(export), "desk-01") + run("explain", "desk-01", "-f", export).out


def test_month_is_added_up_by_a_label(export: Path) -> None:
    out = history(export, "--by", "room")
    assert [line.split()[:4] for line in out.splitlines()[4:6]] == [
        ["b", "1", "42.5", "18.4"],
        ["a", "2", "85.0", "79.8"],
    ]
    assert history(export, "--month", "last") == history(export, "--month", "2026-02")
    assert history(export, "--month", "last").startswith("February 2026 (UTC): 16.4 of 16.5 offered")


@pytest.mark.parametrize("output", ["table", "csv", "json", "html"])
def test_export_says_until_when_it_counts(export: Path, output: str) -> None:
    done = run("history", "--month", "2026-03", "-f", export, "-o", output)
    assert " ".join(done.err.split()).startswith("Note: counted until Wed 04 Mar 2026 06:30 (UTC), the last")


def test_last_month_is_named_only_if_it_is_not_that_of_today(tmp_path: Path, export: Path) -> None:
    fresh = written(tmp_path, *office(datetime.now(UTC).replace(microsecond=0)), name="fresh.yaml")
    old, new = (run("history", "--month", "last", "-o", "csv", "-f", each) for each in (export, fresh))
    assert "February 2026" in old.remark("MonthDiffers").text
    assert "MonthDiffers" not in new.codes()


def test_time_of_the_export_extends_an_open_window(tmp_path: Path) -> None:
    objects = office()
    objects[1]["status"] = {"record": {"countedUntil": format_instant(MORNING), "use": "Lent"}}
    options = ("desk-01", "--month", "last", "--exported-at", "2026-04-01T08:00Z")
    assert "March 2026 (UTC): 665.5 of 665.5" in history(written(tmp_path, *objects), *options)


def test_json_csv_and_library_have_the_same_hours(export: Path) -> None:
    machines = json.loads(history(export, "-o", "json"))["machines"]
    of_json = {
        (each["machine"], window["end"]): window["seconds"]["lent"] / 3600
        for each in machines
        for window in each["windows"]
    }
    rows = csv.DictReader(io.StringIO(history(export, "-o", "csv")))
    records = [it for each in fivespot.core.histories(fivespot.load(export)) for it in each.records()]
    assert len(of_json) == 12
    assert of_json == {(row["machine"], row["end"]): float(row["lent_hours"]) for row in rows}
    assert of_json == {(it["machine"], format_instant(it["end"])): it["lent_hours"] for it in records}


@pytest.mark.parametrize("output", ["table", "csv", "html"])
def test_text_of_a_user_stays_text(tmp_path: Path, output: str) -> None:
    text, objects = "=1+1\x1b[2J<script>", office()
    objects[3]["status"]["record"]["months"][-1]["faults"][0]["reason"] = text
    out = history(written(tmp_path, *objects), "--by", "room", "-o", output)
    harmful = {"table": ["\x1b"], "csv": ["\n=", ",="], "html": ["<script>"]}[output]
    assert ("1+1" in out, [each for each in harmful if each in out]) == (True, [])


@pytest.mark.parametrize(
    ("options", "status", "said"),
    [
        (["--month", "2025-12"], 2, "only two months; write this, last, 2026-03, 2026-02"),
        (["--month", "desk-01"], 2, "put names before --month"),
        (["--exported-at", "2026-03-01T08:00Z"], 2, "before the last change in the export, 2026-03-04T06:30"),
        (["--exported-at", "2226-03-01T08:00Z"], 2, "is in the future"),
        (["desk-9"], 2, "desk-9"),
        (["-l", "room=c"], 1, "no machine is selected"),
        (["--by", "floor"], 0, "no machine has the label 'floor'"),
    ],
)
def test_mistake_is_named(export: Path, options: list[str], status: int, said: str) -> None:
    done = run("history", *options, "-f", export)
    assert (done.status, said in " ".join(done.err.split())) == (status, True), done.err


def test_broken_export_is_named_and_gives_no_part_of_the_hours(export: Path) -> None:
    export.write_text(export.read_text() + "---\na: [\n")
    done = run("history", "-f", export)
    assert (done.status, done.out, "fleet.yaml:" in done.err) == (1, "", True)


def test_machine_without_a_record_is_named_and_adds_no_hours(tmp_path: Path) -> None:
    done = run("history", "-f", written(tmp_path, *office(), builders.scheduled_machine("new")))
    assert words(done.out, "default/new") == "default/new - - no record yet"
    assert done.remark("RecordMissing").machines == ("default/new",)


@pytest.mark.parametrize("command", [("explain", "desk-03", "--at"), ("simulate", "--from")])
def test_past_of_a_fleet_that_has_run_is_called_computed(tmp_path: Path, export: Path, command) -> None:
    plans = written(tmp_path, nights(), *desks(3), name="plans.yaml")
    past, future = (format_instant(datetime.now(UTC) + days * 24 * HOUR) for days in (-1, 1))
    runs = (run(*command, at, "-f", file) for at, file in ((past, export), (future, export), (past, plans)))
    assert ["5spot history" in done.out + done.err for done in runs] == [True, False, False]


@pytest.fixture
def morning() -> datetime:
    return datetime.now(UTC).replace(second=0, microsecond=0) - HOUR


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, morning: datetime) -> Iterator[FakeApi]:
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(tmp_path / "kubeconfig"))
    with serving(office(morning), tmp_path / "kubeconfig") as found:
        yield found
        assert not found.writes


@pytest.mark.quick(0)
def test_status_names_only_the_host_that_lost_its_window(server: FakeApi) -> None:
    done = run("status")
    assert (done.status, "Nothing needs attention" in done.out) == (0, False)
    assert "default/desk-03 lost its last window to NodeNotReady" in " ".join(done.out.split())
    assert "Nothing needs attention" in run("status", "desk-01", "desk-02").out


@pytest.mark.quick(0)
def test_explain_has_the_last_window(server: FakeApi) -> None:
    assert "lent for 0.0 of 12.0 hours; asleep or off" in one_line(
        run("explain", "desk-03").out, "last window"
    )
    assert one_line(run("explain", "desk-02").out, "last window", "its owner")
    assert json.loads(run("explain", "desk-02", "-o", "json").out)["lastWindow"]["seconds"]["owner"] == 18_000


@pytest.mark.quick(0)
def test_open_window_counts_until_now_but_not_beyond_the_last_leader(
    server: FakeApi, morning: datetime
) -> None:
    store = server.world.store
    record = store.get("scheduledmachines.5spot.finos.org", ("default", "desk-01"))["status"]["record"]
    record |= record_of([WHOLE], morning - 2 * HOUR) | {"use": Use.LENT.value}
    for each in store.get("scheduledmachines.5spot.finos.org", ("default", "desk-01"))["status"][
        "conditions"
    ]:
        each["lastTransitionTime"] = record["countedUntil"]

    def hours() -> tuple[int, int, bool]:
        done = run("history", "desk-01", "-o", "json")
        seconds = json.loads(done.out)["machines"][0]["windows"][-1]["seconds"]
        return (
            round(seconds["lent"] / 3600),
            round(seconds["unknown"] / 3600),
            "LeaseNotHeld" in done.codes(),
        )

    assert hours() == (15, 0, False)
    record["offerChangesAt"] = format_instant(morning + timedelta(hours=5))
    lease = store.get("leases.coordination.k8s.io", (SYSTEM_NAMESPACE, LEADER_LEASE))
    lease["spec"] |= {"holderIdentity": "", "renewTime": f"{morning:%Y-%m-%dT%H:%M:%S.%f}Z"}
    assert hours() == (14, 1, True)
