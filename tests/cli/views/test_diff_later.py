"""`5spot diff` exits with 1 for each edit of a spec, and names what its seven days do not show."""

import json
from pathlib import Path

from tests.cli.floors import Floors, on_floors
from tests.cli.running import Ended, one_line, run, written
from tests.support.builders import Manifest, changed, provider, reference
from tests.support.desks import nights, placed, plain_desk

DESK = plain_desk("desk")
EXAMS = changed(nights(), {"spec.holidays": ["2026-06-01/2026-06-05"]})


def diff(folder: Path, old: list[Manifest], new: list[Manifest], *options: str) -> Ended:
    paths = written(folder, *old, name="old.yaml"), written(folder, *new, name="new.yaml")
    return run("diff", *paths, "--from", "2026-03-02T12:00:00Z", *options)


def test_edit_without_an_effect_this_week_exits_with_1(tmp_path, subtests):
    for name, new in {
        "later holiday": [EXAMS, DESK],
        "priority": [nights(), plain_desk("desk", priority=7)],
        "unused schedule": [nights(), nights(name="other"), DESK],
    }.items():
        with subtests.test(name):
            done = diff(tmp_path, [nights(), DESK], new, "-o", "json")
            assert (done.status, json.loads(done.out)["differs"]) == (1, True)


def test_lost_freeze_is_named_with_its_start(tmp_path, subtests):
    freeze = provider(
        "TimeBasedSpotSchedule",
        "no-freeze",
        timezone="Europe/London",
        windows=[{"days": ["mon-sun"], "start": "00:00", "end": "24:00"}],
        holidays=["2026-12-20/2027-01-03"],
    )
    both = provider("CompositeSpotSchedule", "both", allOf=[reference(), reference("no-freeze")])
    frozen = plain_desk("desk", schedule=reference("both", "CompositeSpotSchedule"))
    june, half = (changed(EXAMS, {"spec.holidays": [f"2026-06-01/2026-06-{last}"]}) for last in (30, 14))
    events = [{"dates": ["2026-12-20"], "windows": [{"start": "00:00", "end": "24:00"}]}]
    open_then = provider("TimeBasedSpotSchedule", "events", windows=[], overrides=events)
    inverted = provider("CompositeSpotSchedule", "no-freeze", **{"not": [reference("events")]})
    with_not = changed(both, {"spec.allOf[1].kind": "CompositeSpotSchedule"})
    for old, new, start in (
        ([june, DESK], [half, DESK], "2026-06-15T17:30:00Z"),
        ([nights(), open_then, inverted, with_not, frozen], [nights(), DESK], "2026-12-20T00:00:00Z"),
        ([EXAMS, DESK], [nights(), DESK], "2026-06-01T17:30:00Z"),
        ([EXAMS, DESK], [nights("17:00"), DESK], "2026-06-01T17:30:00Z"),
        ([nights(), freeze, both, frozen], [nights(), freeze, both, DESK], "2026-12-20T00:00:00Z"),
    ):
        for output in ("text", "markdown", "json"):
            with subtests.test(f"{start} {output}"):
                done = diff(tmp_path, old, new, "-o", output)
                assert done.remark("FreezeLost").machines == ("default/desk",)
                assert f"--from {start}" in done.out


def test_kept_or_new_freeze_is_not_called_lost(tmp_path):
    earlier = changed(EXAMS, {"spec.windows[0].start": "17:00"})  # also in the weeks of a clock change
    longer_day = [{"dates": ["2026-04-03"], "windows": [{"start": "12:00", "end": "24:00"}]}]
    generous = changed(nights(), {"spec.overrides": longer_day})
    ending, extended = (changed(EXAMS, {"spec.validThrough": f"2026-{month}-01"}) for month in ("08", "10"))
    for old, new in (
        (EXAMS, earlier),
        (nights(), EXAMS),
        (generous, changed(generous, {"spec.windows[0].start": "17:00"})),
        (ending, extended),
    ):
        assert diff(tmp_path, [old, DESK], [new, DESK]).codes() == []


@on_floors
def test_machines_that_the_file_lacks_are_named(floors: Floors) -> None:
    tmp_path = floors.kubeconfig.parent
    stored = json.loads(floors.run("status -n tokyo -o json").out)["machines"]
    done = floors.run(f"diff {written(tmp_path, *placed('tokyo', [plain_desk('new')]))}")
    left_out = done.remark("MachinesLeftOut").machines
    assert (len(left_out), {key.partition("/")[0] for key in left_out}) == (stored, {"tokyo"})
    assert one_line(done.out, "Note: ", left_out[0])


@on_floors
def test_file_without_machines_leaves_none_out(floors: Floors) -> None:
    tmp_path = floors.kubeconfig.parent
    done = floors.run(f"diff {written(tmp_path, *placed('tokyo', [nights(name='other')]))}")
    assert "MachinesLeftOut" not in done.codes()
