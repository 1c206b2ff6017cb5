"""A remedy that `5spot simulate` prints works as printed."""

import re
import shlex
from pathlib import Path

import pytest

from tests.cli.floors import Floors, on_floors
from tests.cli.running import WEEK, one_line, run, written
from tests.support import builders
from tests.support.desks import desks, nights, placed, plain_desk


def test_guess_of_a_script_fits_its_verb_and_namespace(tmp_path: Path, subtests: pytest.Subtests) -> None:
    namesakes = [nights(name="lab-1"), plain_desk("lab-1", schedule=builders.reference("lab-1"), reclaim={})]
    floor = [nights(), *desks(1, reclaim={})]
    script = tmp_path / "script.yaml"
    for documents, typed, meant in (
        (namesakes, "lab1", "default/lab-1"),
        ([*placed("a", floor), *placed("b", floor)], "b/desk01", "b/desk-01"),
    ):
        with subtests.test(typed):
            command = ("simulate", written(tmp_path, *documents), *WEEK, "--script", script)
            script.write_text(f"- {{at: 22:00, reclaim: {typed}}}")
            (guess,) = re.findall(r"did you mean (.*)\?", run(*command).err)
            script.write_text(f"- {{at: 22:00, reclaim: {guess}}}")
            assert one_line(run(*command).err, "script:  ").endswith(f"reclaim: {meant}")


@on_floors
def test_advised_explain_shows_the_stored_verdict(floors: Floors) -> None:
    status = {"active": False}
    machine = plain_desk("desk-7", schedule=builders.reference("toggle", "ManualSpotSchedule"))
    floors.add("default", builders.manual(), status)
    floors.add("default", machine)
    export = written(floors.kubeconfig.parent, builders.manual() | {"status": status}, machine)
    (command,) = re.findall("run `5spot (.*?)`", run("simulate", export, "--at", "now").err)
    assert "desk-7 should be down" in floors.run(*shlex.split(command.replace("MACHINE", "desk-7"))).out
