"""Equal copies of a provider are one object, in the library and in each command that reads files."""

import re

import pytest
import yaml

from fivespot import load
from fivespot.cli.diff.rules.applying import applied
from fivespot.core import Fleet
from fivespot.core.library.fleet import Document
from tests.cli.running import WEEK, one_line, run, written
from tests.support.builders import changed, manual, provider
from tests.support.desks import desks, nights, placed, serving, stored
from tests.support.faultyapi.server import DRY_RUN

(DESK,) = desks(1)
(IN_DEFAULT,) = placed("default", [nights()])
REFUSED = "already defines this object"
SAME_EDIT = "make the same edit in each copy"


def folders(tmp_path, *more):
    """Return a folder with one schedule and its machine, and one that also has these documents."""
    for name in ("once", "twice"):
        (tmp_path / name).mkdir()
        written(tmp_path / name, nights(), DESK, name="a.yaml")
    written(tmp_path / "twice", *more, name="b.yaml")
    return tmp_path / "once", tmp_path / "twice"


def test_equal_copies_are_one_provider(subtests):
    reordered = dict(reversed(nights().items()))
    for copy in (nights(), reordered, IN_DEFAULT, {"kind": "List", "items": [nights(), nights()]}):
        with subtests.test(str(copy)):
            fleet = Fleet.from_documents([nights(), copy])
            assert (fleet.providers, fleet.problems) == (Fleet.from_documents(nights()).providers, ())


def test_other_second_documents_are_refused(subtests):
    foreign = provider("PriceSpotSchedule", "cheap", levels=[1], strict=True)
    for first, second in [
        (nights(), nights(start="19:00")),
        (nights(), changed(nights(), {"metadata.labels": {"office": "ny"}})),
        (foreign, changed(foreign, {"spec.strict": 1})),
        (foreign, changed(foreign, {"spec.levels": [1, 1]})),
        (foreign, foreign | {"status": {"active": True}}),
        (DESK, DESK),
    ]:
        with subtests.test(str(second)):
            (problem,) = Fleet.from_documents([first, second], strict=False).problems
            assert REFUSED in problem.remedy


def test_other_namespace_has_another_provider():
    fleet = Fleet.from_documents([nights(), *placed("lab", [nights()])])
    assert (len(fleet.providers), fleet.provider_copies, fleet.problems) == (2, (), ())


def test_migrate_keeps_a_namesake_in_another_namespace(tmp_path):
    done = run("migrate", written(tmp_path, *placed("london", [nights()]), *placed("tokyo", [nights()])))
    assert [each["metadata"]["namespace"] for each in yaml.safe_load_all(done.out)] == ["london", "tokyo"]


def test_lint_notes_that_kustomize_refuses_a_copy(tmp_path):
    _, twice = folders(tmp_path, IN_DEFAULT)
    done = run("lint", "--strict", twice)
    assert done.status == 0
    assert one_line(done.out, "kustomize refuses").startswith(f"{twice / 'b.yaml'}:4: note: ")
    assert len(load(twice, strict=True).providers) == 1


commands_that_read_files = pytest.mark.parametrize(
    "command",
    [
        ("simulate", *WEEK),
        ("migrate",),
        ("explain", "desk-01", "--at", "2026-03-02T20:00Z", "-f"),
        ("history", "-f"),
        ("diff", *WEEK, "ONCE"),
        ("sandbox", *WEEK, "--for", "1m"),
        ("init", "SHEET", "--like"),
    ],
    ids=lambda command: command[0],
)


def with_paths(command, once):
    sheet = once.with_name("hosts.csv")
    sheet.write_text("name,address\na,10.0.0.1\n")
    return [{"ONCE": once, "SHEET": sheet}.get(word, word) for word in command]


@pytest.mark.quick(2)
@commands_that_read_files
def test_copy_that_differs_needs_the_same_edit(command, tmp_path):
    once, twice = folders(tmp_path, nights(start="19:00"))
    done = run(*with_paths(command, once), twice)
    assert (done.out, REFUSED in done.err) == ("", True)
    assert one_line(done.err, "the copies of TimeBasedSpotSchedule default/nights differ", SAME_EDIT)


def test_lint_advises_the_same_edit_only_for_copies(tmp_path, subtests):
    edited = nights(start="19:00")
    for documents, is_advised in [
        ([nights(), edited], True),
        (placed("lab", [nights(), edited]), True),
        ([nights(), DESK, DESK], False),
        ([nights(), nights(name="Nights")], False),
        ([*placed("lab", [nights()]), nights(start="25:00")], False),
    ]:
        with subtests.test(str(documents)):
            done = run("lint", written(tmp_path, *documents))
            assert done.err.startswith("1 error")
            assert ("CopiesDiffer" in done.codes()) == is_advised


@pytest.mark.quick(2)
@commands_that_read_files
def test_copy_does_not_change_the_output(command, tmp_path):
    once, twice = folders(tmp_path, IN_DEFAULT)
    words = with_paths(command, once)
    expected, done = run(*words, once), run(*words, twice)
    real_time = re.compile(r"It took \d+ s")
    assert done.status == 0
    assert real_time.sub("", done.out).replace("twice", "once") == real_time.sub("", expected.out)


def test_two_offices_get_from_their_sheets_to_simulate(tmp_path):
    freeze = changed(nights("00:00", "24:00", name="no-freeze"), {"spec.holidays": ["2026-03-03"]})
    (tmp_path / "fleet").mkdir()
    for office in ("ldn", "ny"):
        hours = nights(name=f"{office}-nights")
        members = [
            {"apiVersion": each["apiVersion"], "kind": each["kind"], "name": each["metadata"]["name"]}
            for each in (hours, freeze)
        ]
        both = provider("CompositeSpotSchedule", office, allOf=members)
        sheet = tmp_path / f"{office}.csv"
        sheet.write_text(f"node\n{office}-1\n")
        made = run("init", sheet, "--schedule", written(tmp_path, freeze, hours, both))
        written(tmp_path / "fleet", *yaml.safe_load_all(made.out), name=f"{office}.yaml")
    for day, is_lent in (("02", True), ("03", False)):
        done = run("simulate", tmp_path / "fleet", "--at", f"2026-03-{day}T22:00Z", "-o", "json")
        assert done.out.count(f'"up": {str(is_lent).lower()}') == 2


@pytest.mark.quick(0)
def test_diff_sends_one_dry_run_for_equal_copies(tmp_path, monkeypatch):
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(tmp_path / "kubeconfig"))
    with serving(stored([nights(), DESK]), tmp_path / "kubeconfig") as server:
        done = run("diff", written(tmp_path, manual(active=False), manual(active=False), nights(), DESK))
    assert one_line(done.out, "Schedules added: ManualSpotSchedule default/toggle")
    assert [each.asked.verb for each in server.audit if each.asked.name == "toggle"] == [DRY_RUN]


def test_one_dry_run_does_not_hide_that_copies_differ():
    documents = map(Document, placed("default", [nights(), nights(start="19:00")]))
    answers = {"TimeBasedSpotSchedule default/nights": IN_DEFAULT}
    (problem,) = applied(documents, Fleet(), prune=False, answers=answers).problems
    assert REFUSED in problem.remedy
