"""Each Python example of the manual runs as it is written, on the file that its page names."""

import re
import shlex
import shutil
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.core import FivespotError, InvalidSpec
from fivespot.core.names import APPLIED_TAINTS, CLOSED_TAINT, CORDONED_BY, FINALIZER, UNREACHABLE_TAINT
from tests.cli.running import EXAMPLES, ROOT, manifests, run
from tests.docs import pages
from tests.docs.sections import blocks, commands, section

UNIT_TEST, FREEZE = "A unit test of a schedule", "A unit test of a freeze"
WHAT_IF = "What if loans began an hour earlier"
OWN_HOSTS = "Drive hosts of your own"
RUNS = [
    ("README.md", "Dry run"),  # in test_readme.py
    ("library.md", "Python library"),
    ("library.md", "Report with pandas"),
    ("library.md", WHAT_IF),
    ("library.md", "A typed script"),
    ("library.md", "Calendars"),
    ("library.md", "A live fleet"),  # in test_kr8s_examples.py
    ("library.md", UNIT_TEST),
    ("library.md", FREEZE),
    ("library.md", OWN_HOSTS),
    *[("CONTRIBUTING.md", "A new provider kind")] * 3,  # in tests/core/provider/test_page.py
]
"""Page and heading of each example that a test runs."""
with_and_without_deletion = pytest.mark.parametrize("deleting", [False, True], ids=["as named", "deleting"])


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)


def _run(program: str) -> dict[str, Any]:
    names: dict[str, Any] = {}
    exec(program, names)
    return names


def _named_by(heading: str) -> tuple[str, str]:
    """Return page and heading of the first link in a section of the library's page."""
    page, anchor = re.findall(r"\]\(([\w-]+\.md)#([\w-]+)\)", section("library.md", heading))[0]
    headings = re.findall(r"(?m)^##+ (.*)", (ROOT / "docs" / page).read_text())
    return page, next(heading for heading in headings if pages.anchor_of(heading) == anchor)


def _yaml_of(*headings: str) -> str:
    return "---\n".join(blocks(*_named_by(heading), "yaml")[0] for heading in headings)


def _save(text: str, *, deleting: bool = False, path: Path = Path("fleet.yaml")) -> None:
    """Write manifests. `deleting` adds a machine like the first one, which is being deleted."""
    if deleting:
        machine = next(it for it in yaml.safe_load_all(text) if it and it["kind"] == "ScheduledMachine")
        machine["metadata"].update(
            name="old", deletionTimestamp="2026-03-01T00:00:00Z", finalizers=[FINALIZER]
        )
        if "node" in machine["spec"]:
            machine["spec"]["node"]["name"] = "old"
        else:
            machine["spec"]["infrastructureSpec"]["spec"]["address"] = "192.0.2.99"
        text += f"---\n{manifests(machine)}"
    path.write_text(text)


def _failures(heading: str) -> int:
    names = _run(*blocks("library.md", heading, "python"))
    tests, failed = [test for name, test in names.items() if name.startswith("test_")], 0
    assert tests
    for test in tests:
        try:
            test()
        except AssertionError, ValueError:
            failed += 1
    return failed


def test_each_python_example_has_a_run() -> None:
    found = []
    for page in pages.PAGES:
        text = page.read_text()
        for fence in re.finditer(r"(?im)^ *``` ?py", text):
            headings = re.findall(r"(?m)^#+ (.*)", pages.prose(text[: fence.start()]))
            found.append((page.name, headings[-1]))
    assert sorted(found) == sorted(RUNS), "write a test that runs the example, and add it to RUNS"


@pytest.mark.quick(0)
def test_calendar_keeps_the_desk_out_during_a_class() -> None:
    lecture = "BEGIN:VEVENT\nDTSTART:20260303T080000Z\nDURATION:PT8H\nLOCATION:G12\nEND:VEVENT"
    for name in ("spring.ics", "summer.ics"):
        Path(name).write_text(f"BEGIN:VCALENDAR\n{lecture}\nEND:VCALENDAR\n")
    _save(_yaml_of(UNIT_TEST).replace("nights", "timetable"))
    (desk,) = _run(*blocks("library.md", "Calendars", "python"))["run"].machines
    assert round(desk.hours_active) == 7 * 24 - 8


@with_and_without_deletion
def test_first_program_prints_the_changes(capsys, deleting) -> None:
    path = shutil.copytree(EXAMPLES, Path("deploy/examples")) / "trading-floor.yaml"
    _save(path.read_text(), deleting=deleting, path=path)
    _run(pages.blocks((ROOT / "docs" / "library.md").read_text(), "python")[0])
    printed = capsys.readouterr().out
    assert "2026-03-02 18:31:15+00:00 floor-2/desk-7 Active " in printed
    assert ("/old deleted" in printed) is deleting


def test_typed_script_reclaims_the_desk() -> None:
    shutil.copytree(EXAMPLES, Path("deploy/examples"))
    events = _run(*blocks("library.md", "A typed script", "python"))["run"].script
    assert str(events[0]) == "reclaim: floor-2/desk-7"


@pytest.mark.quick(0)
@pytest.mark.parametrize("zone", ["Europe/London", "America/Los_Angeles"])
def test_what_if_gains_as_much_as_an_edited_sheet(capsys, zone) -> None:
    def lent_hours(ends: int) -> list[float]:
        rows = f"pc-1,9:00-{ends}:00\npc-2,Tue-Wed 8:00-{ends}:30\ngpu-1,no owner\n"
        Path("hosts.csv").write_text(f"node,Working hours\n{rows}")
        _save(run("init", "hosts.csv", "--timezone", zone, "--on-unlock", "--program", "java").out)
        names = _run(*blocks("library.md", WHAT_IF, "python"))
        return [story.hours_active for story in names["run"].machines]

    earlier, today = lent_hours(17), lent_hours(18)
    printed = [line.split() for line in capsys.readouterr().out.splitlines()[-3:]]
    gains = {name: float(gain) for name, *_, gain in printed}
    assert gains == {"default/pc-1": 5, "default/pc-2": 2, "default/gpu-1": 0}
    assert [*gains.values()] == pytest.approx([a - b for a, b in zip(earlier, today, strict=True)], abs=0.05)


def _report(capsys) -> dict[str, float]:
    _run(*blocks("library.md", "Report with pandas", "python"))
    rows = map(str.split, capsys.readouterr().out.splitlines()[1:-1])
    return {floor: round(float(hours)) for floor, hours in rows}


@pytest.mark.quick(0)
@with_and_without_deletion
def test_report_has_the_hours_of_each_floor(capsys, deleting) -> None:
    source = _named_by("Report with pandas")
    Path("hosts.csv").write_text(blocks(*source, "csv")[0])
    command, _, file = commands(*source)[0].partition(" > ")
    _save(run(*shlex.split(command)[1:]).out, deleting=deleting, path=Path(file))
    assert _report(capsys) == {"1": 108, "2": 108}


@pytest.mark.quick(0)
def test_report_counts_machines_without_a_floor(capsys) -> None:
    _save(_yaml_of(UNIT_TEST))
    assert _report(capsys) == {"NaN": 108}


@with_and_without_deletion
def test_unit_tests_pass_on_their_files(deleting) -> None:
    _save(_yaml_of(UNIT_TEST), deleting=deleting)
    assert _failures(UNIT_TEST) == 0
    follows = (
        "kind: TimeBasedSpotSchedule, name: nights",
        "kind: CompositeSpotSchedule, name: nights-without-freeze",
    )
    _save(_yaml_of(UNIT_TEST, FREEZE).replace(*follows, 1), deleting=deleting)
    assert (_failures(UNIT_TEST), _failures(FREEZE)) == (0, 0)


@pytest.mark.parametrize(
    ("headings", "right", "wrong", "failures"),
    [
        ([UNIT_TEST], '"19:00", end: "07:00"', '"19:00", end: "13:00"', 2),
        ([UNIT_TEST, FREEZE], "2027-12-20/", "2027-12-21/", 1),
    ],
)
def test_unit_tests_fail_for_a_mistake(headings, right, wrong, failures) -> None:
    _save(_yaml_of(*headings).replace(right, wrong))
    assert _failures(headings[-1]) == failures


@pytest.mark.parametrize(
    ("right", "wrong"), [('"19:00"', '"25:61"'), ("Schedule, name: nights", "Schedule, name: night")]
)
def test_unit_tests_refuse_a_wrong_manifest(right, wrong) -> None:
    _save(_yaml_of(UNIT_TEST).replace(right, wrong))
    with pytest.raises(FivespotError, match=wrong.split()[-1].strip('"')):
        _failures(UNIT_TEST)


def _loop(old: str = "", new: str = "", *, kill_switch: bool = True) -> dict[str, Any]:
    (program,) = blocks("library.md", OWN_HOSTS, "python")
    assert old in program
    if not kill_switch:  # the assertions after the loop expect it
        program = program.replace("kill_switch=True", "").partition("\nassert ")[0]
    return _run(program.replace(old, new))


def test_own_loop_lends_reclaims_and_lends_again(capsys) -> None:
    hosts = _loop()["hosts"]
    rows = [line.split() for line in capsys.readouterr().out.splitlines()]
    phases = {name: [(at[:5], phase) for at, each, phase, _ in rows if each == name][2:] for name in hosts}
    assert phases["desk-2"] == [("19:00", "Active"), ("19:45", "ShuttingDown"), ("19:45", "Terminated")]
    assert [taint.key for taint in hosts["desk-2"]["node"].taints] == [CLOSED_TAINT]
    assert phases["desk-1"] == [
        ("19:00", "Active"),
        ("19:05", "EmergencyRemove"),
        ("19:05", "Disabled"),
        ("19:35", "Pending"),
        ("19:35", "Active"),
    ]
    desk = hosts["desk-1"]
    assert (desk["pods"], desk["node"].taints, desk["machine"].metadata.annotations) == ((), (), {})


def test_own_loop_performs_the_actions_of_a_morning() -> None:
    hosts = _loop("18, 55", "6, 55", kill_switch=False)["hosts"]
    assert {host["machine"].status.phase for host in hosts.values()} <= {"Inactive", "Disabled"}
    assert [taint.key for taint in hosts["desk-2"]["node"].taints] == [CLOSED_TAINT]


def test_own_loop_keeps_a_hold_through_an_edit(capsys) -> None:
    edit = '    if second == 900:\n        edit_spec(hosts["desk-1"], priority=7)\n'
    _loop("    if second == 3000:", f"{edit}    if second == 3000:")
    edited = capsys.readouterr().out
    _loop()
    assert edited == capsys.readouterr().out


def test_own_loop_refuses_an_invalid_edit() -> None:
    with pytest.raises(InvalidSpec, match="priority"):
        _loop("kill_switch=True", "priority=-1")


def _desk_after(*statements: str) -> dict[str, Any]:
    """Return desk-2, on which the loop has run one statement each minute from 19:10, during its loan."""
    added = "".join(
        f"    if second == {900 + 60 * minute}:\n        desk = hosts['desk-2']\n        {statement}\n"
        for minute, statement in enumerate(statements)
    )
    before = "    if second == 3000:"
    return _loop(before, added + before, kill_switch=False)["hosts"]["desk-2"]


@pytest.mark.parametrize("taint", [{"key": "gpu"}, {"key": "gpu", "value": "true"}], ids=["bare", "value"])
def test_own_loop_sets_and_removes_node_taints(taint) -> None:
    imports = "from fivespot.core.api.machine_spec import NodeTaint, TaintEffect"
    add = f"{imports}; edit_spec(desk, node_taints=(NodeTaint(**{taint}, effect=TaintEffect.NO_SCHEDULE),))"
    (found,) = _desk_after(add)["node"].taints
    assert (found.key, found.value) == ("gpu", taint.get("value"))
    node = _desk_after(add, "edit_spec(desk, node_taints=())")["node"]
    assert node.taints == ()
    assert APPLIED_TAINTS not in node.annotations


def test_own_loop_lifts_our_cordon_during_a_loan() -> None:
    marked = f"patched(desk['node'], 'annotations', {{'{CORDONED_BY}': 'default/desk-2'}})"
    node = _desk_after(f"desk['node'] = evolve({marked}, unschedulable=True)")["node"]
    assert not node.unschedulable
    assert CORDONED_BY not in node.annotations


def test_own_loop_gives_up_the_pod_of_a_silent_host() -> None:
    taint = f"FoundTaint(key='{UNREACHABLE_TAINT}', effect='NoExecute', time_added='2027-03-01T19:10:00Z')"
    pod = "namespace='batch', name='sums', uid='2', deleting=True, forced=True, may_be_given_up=True"
    desk = _desk_after(
        "from fivespot.core.decision.observation import FoundTaint",
        f"desk['node'] = evolve(desk['node'], ready=False, reachable=False, taints=({taint},))",
        f"desk['pods'] = (PodView({pod}, unreachable_seconds=300),)",
    )
    assert [pod.given_up for pod in desk["pods"]] == [True]


def test_own_loop_keeps_the_finalizer_until_a_deletion() -> None:
    assert _desk_after()["machine"].metadata.finalizers == (FINALIZER,)
    deleted = "evolve(desk['machine'].metadata, deleting_since=now)"
    desk = _desk_after(f"desk['machine'] = evolve(desk['machine'], metadata={deleted})")
    assert desk["machine"].metadata.finalizers == ()
    assert [taint.key for taint in desk["node"].taints] == [CLOSED_TAINT]


def test_own_loop_fails_on_an_action_for_the_agent() -> None:
    with pytest.raises(NotImplementedError, match="WriteAgentConfig"):
        _desk_after("edit_spec(desk, kill_if_commands=('java',))")
