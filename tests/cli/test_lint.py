"""`5spot lint` prints each finding with its place, and its exit status can fail a pipeline."""

import json
from pathlib import Path

import pytest

from fivespot.core.public.remarks import Level
from tests.cli.running import EXAMPLES, line_number, lines, one_line, run, written
from tests.support import builders


def without_sudo(machine: builders.Manifest) -> builders.Manifest:
    return builders.changed(machine, {"spec.infrastructureSpec.spec.user": "root"})


def test_shipped_examples_have_no_remark() -> None:
    done = run("lint", "--strict", str(EXAMPLES))
    assert (done.status, done.out) == (0, "")
    assert done.err == "0 errors, 0 warnings, 0 notes; a cluster accepts 4 machines and 3 providers\n"


def test_findings_are_sorted_by_level_and_have_a_place(tmp_path: Path) -> None:
    path = written(
        tmp_path,
        builders.time_based("unused", timezone="US/Eastern"),
        without_sudo(builders.scheduled_machine("desk-1", schedule=builders.reference("missing"))),
        builders.scheduled_machine("desk-2", priority=300),
    )
    done = run("lint", path)
    assert done.status == 1
    found = done.out.splitlines()
    assert [line.split(": ")[1] for line in found] == ["error", "warning", "warning", "warning", "note"]
    text = path.read_text()
    for line, needle in zip(
        found, ["priority", "name: unused", "US/Eastern", "name: missing", "- 9-17"], strict=True
    ):
        assert line.startswith(f"{path}:{line_number(text, needle)}: "), line
    assert done.err == "1 error, 3 warnings, 1 note; a cluster accepts 1 machine and 1 provider\n"


def test_schedule_that_is_never_active_is_a_warning(tmp_path: Path) -> None:
    path = written(
        tmp_path,
        builders.scheduled_machine(),
        builders.provider("TimeBasedSpotSchedule", "nights", windows=[]),
    )
    done = run("lint", path)
    assert done.status == 0
    assert "spec.windows: never active" in one_line(done.out, ": warning: ")
    assert run("lint", "--strict", path).status == 1


def test_range_of_hours_is_a_note(tmp_path: Path) -> None:
    done = run("lint", "--strict", written(tmp_path, builders.scheduled_machine(), builders.time_based()))
    assert done.status == 0
    assert "'9-17': the last hour is included: 9-17 ends at 17:59:59" in one_line(done.out, "hoursOfDay")


def test_malformed_override_is_a_warning(tmp_path: Path) -> None:
    machine = builders.scheduled_machine()
    machine["metadata"]["annotations"] = {"5spot.finos.org/override": "on till six"}
    path = written(tmp_path, machine, builders.time_based())
    line = one_line(run("lint", path).out, ": warning: ")
    assert line.startswith(f"{path}:{line_number(path.read_text(), 'on till six')}: ")
    assert """'on till six': the override is ignored; write "on", "off", or either with an end""" in line


def test_mistyped_off_is_a_warning(tmp_path: Path) -> None:
    machine = builders.scheduled_machine()
    machine["metadata"]["annotations"] = {"5spot.finos.org/override": "off till six"}
    new = written(tmp_path, machine, builders.time_based(), name="new.yaml")
    old = written(tmp_path, builders.scheduled_machine(), builders.time_based())
    assert "OverrideMistyped" in run("lint", new).codes()
    assert "OverrideMistyped" in run("diff", old, new).codes()


def test_query_that_may_return_zero_is_a_warning(tmp_path: Path) -> None:
    machine = builders.scheduled_machine(
        "desk-1", schedule=builders.reference("idle", kind="PrometheusSpotSchedule")
    )
    done = run("lint", written(tmp_path, machine, builders.prometheus(query="sum(busy) == 0")))
    warned = one_line(done.out, ": warning: ")
    assert "spec.query: 'sum(busy) == 0': `==` can return the value 0" in warned
    assert run("lint", "--strict", written(tmp_path, machine, builders.prometheus())).status == 0


def test_missing_provider_is_a_warning_with_a_suggestion(tmp_path: Path) -> None:
    machine = builders.scheduled_machine("desk-1", schedule=builders.reference("night"))
    warned = one_line(run("lint", written(tmp_path, machine)).out, ": warning: ")
    assert (
        "spec.schedule.name: 'night': TimeBasedSpotSchedule night is not in these files for namespace default"
        in warned
    )
    near = run("lint", written(tmp_path, machine, builders.time_based("nights")))
    assert one_line(near.out, "is not in these files").endswith("did you mean nights?")
    elsewhere = builders.time_based("night")
    elsewhere["metadata"]["namespace"] = "lab"
    far = run("lint", written(tmp_path, machine, elsewhere))
    assert "the one in namespace lab does not count" in one_line(far.out, "is not in these files")


def test_invalid_provider_is_not_reported_as_missing(tmp_path: Path) -> None:
    refused = builders.time_based(validFrom="tomorrow")
    done = run("lint", written(tmp_path, builders.scheduled_machine(), refused))
    assert done.status == 1
    assert done.codes(Level.WARNING) == ["Refused"]
    assert "spec.validFrom" in one_line(done.out, ": error: ")


def test_kind_of_others_is_a_note_about_its_status(tmp_path: Path) -> None:
    moon = builders.provider("MoonPhase", "full")
    machine = without_sudo(builders.scheduled_machine(schedule=builders.reference("full", kind="MoonPhase")))
    bare = one_line(run("lint", written(tmp_path, machine, moon)).out, ": note: ")
    assert "simulations use its status: without status.active, the last known state holds" in bare
    moon["status"] = {"active": False}
    assert run("lint", written(tmp_path, machine, moon)).out.endswith("status.active: false\n")


@pytest.mark.parametrize(
    ("written_as", "value"),
    [("7000", 7000), ("'7'", "7"), ("[1, 2]", "[1, 2]"), ("true", True)],
)
def test_json_output_is_valid_json(written_as: str, value: object, tmp_path: Path) -> None:
    path = written(tmp_path, builders.scheduled_machine("desk-1", priority="PRIORITY"))
    path.write_text(path.read_text().replace("PRIORITY", written_as))
    done = run("lint", "-o", "json", path)
    assert done.status == 1
    (error,) = json.loads(done.out, parse_constant=_refuse)
    assert error == {
        "level": "error",
        "file": str(path),
        "line": line_number(path.read_text(), "priority"),
        "object": error["object"],
        "field": "spec.priority",
        "value": value,
        "text": error["text"],
        "code": "Refused",
        "remedy": "",
        "machines": [],
    }


def _refuse(constant: str) -> None:
    raise AssertionError(f"{constant} is no JSON")


def test_two_machines_with_one_host_are_warnings(tmp_path: Path) -> None:
    names = ("desk-1", "desk-2")
    machines = [{**builders.scheduled_machine(), "metadata": {"name": name}} for name in names]
    done = run("lint", written(tmp_path, builders.time_based(), *machines))
    for name, other in (names, names[::-1]):
        found = one_line(done.out, f"ScheduledMachine default/{name}", "spec.infrastructureSpec.spec.address")
        assert f"default/{other} has the same host" in found


def test_skipped_kinds_are_counted(tmp_path: Path) -> None:
    other = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "a"}}
    done = run("lint", written(tmp_path, builders.scheduled_machine(), builders.time_based(), other))
    assert lines(done.err, "skipped objects of other kinds: 1 Deployment")


def test_namespace_selects_the_findings(tmp_path: Path) -> None:
    broken = builders.changed(builders.scheduled_machine(priority="high"), {"metadata.namespace": "lab"})
    path = written(tmp_path, builders.time_based(), builders.scheduled_machine(), broken)
    assert [run("lint", path, "-n", name).status for name in ("default", "lab")] == [0, 1]


def test_schedule_without_timezone_gets_only_a_note(tmp_path: Path) -> None:
    windows = [{"days": ["mon-sun"], "start": "19:00", "end": "07:00"}]
    for zone, notes in (({}, 1), ({"timezone": None}, 1), ({"timezone": "UTC"}, 0)):
        nights = builders.provider("TimeBasedSpotSchedule", "nights", windows=windows, **zone)
        done = run("lint", written(tmp_path, nights, builders.scheduled_machine()))
        assert done.out.count("note: TimeBasedSpotSchedule default/nights: spec.timezone: not set") == notes
        assert "0 warnings" in done.err


def test_link_to_a_folder_is_named(tmp_path: Path) -> None:
    (tmp_path / "more").symlink_to(EXAMPLES)
    assert run("lint", tmp_path).remark("NotRead").subject == f"{tmp_path}/more"


@pytest.mark.quick(1)
@pytest.mark.parametrize("command", ["lint", "simulate"])
def test_namespace_flag_names_the_objects_without_one(tmp_path: Path, command: str) -> None:
    metadata = {"name": "loose"}, {"name": "in", "namespace": "lab"}, {"name": "out", "namespace": "default"}
    path = written(tmp_path, *(builders.scheduled_machine() | {"metadata": it} for it in metadata))
    assert (
        run(command, path, "-n", "lab").remark("NamespaceMissing").text.endswith(": ScheduledMachine loose")
    )
    assert "NamespaceMissing" not in run(command, path, "-n", "default").codes()


def test_switch_at_its_default_is_a_note(tmp_path: Path) -> None:
    def notes(machine: dict) -> list[str]:
        done = run("lint", "--strict", written(tmp_path, machine, builders.time_based()))
        assert done.status == 0
        return [line.split(": ")[3] for line in lines(done.out, ": note: ", "each apply of it undoes")]

    idle = builders.scheduled_machine(killSwitch=False, enabled=True)
    assert sorted(notes(idle)) == ["spec.enabled", "spec.killSwitch"]
    assert not notes(builders.scheduled_machine(killSwitch=True, enabled=False))
    assert not notes(builders.changed(idle, {"metadata.resourceVersion": "7"}))


def test_second_object_without_separator_is_named(tmp_path: Path) -> None:
    path = tmp_path / "two.yaml"
    for text, is_named in [
        ("apiVersion: v1\nkind: A\napiVersion: v1\n", True),
        ("kind: A\napiVersion: v1\nkind: B\n", True),
        ("kind: A\nspec: {}\nspec: {}\n", False),
        ("spec:\n  kind: A\n  kind: B\n", False),
        ('{"kind": "A", "kind": "B"}', False),
    ]:
        path.write_text(text)
        assert ("`---`" in one_line(run("lint", path).out, "keep one of the two")) == is_named, text
