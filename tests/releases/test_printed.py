"""Today's commands print to a pipe what each release printed, and end with the same status."""

import contextlib
import difflib
import functools
import io
import json
import re
import sys
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from fivespot.agent.main import main as agent
from fivespot.cli.main import main as fivespot
from tests.releases.printed import ENVIRONMENT, INPUTS, ORDER, Printed, recorded, results
from tests.releases.printed.corrections import CORRECTIONS, Correction
from tests.releases.stored import FIRST, RELEASES

pytestmark = pytest.mark.xdist_group("printed")


@functools.cache
def _run_once(arguments: tuple[str, ...]) -> Printed:
    """Run a command in this process. The kubeconfig of each release's cluster has another path."""
    out, status = io.StringIO(), 0
    with pytest.MonkeyPatch.context() as patch, contextlib.redirect_stdout(out):
        patch.chdir(INPUTS)
        for variable, value in (ENVIRONMENT | {"COLUMNS": "80"}).items():
            patch.setenv(variable, value)
        patch.setattr(sys, "argv", list(arguments))
        try:
            (fivespot if arguments[0] == "5spot" else agent)()
        except SystemExit as end:
            status = end.code
    return Printed(out.getvalue(), status)


def _steady(text: str) -> str:
    """Return a text without the latency, the versions of packages, and the widths of columns."""
    text = re.sub(r"(icalendar|ical-events)\s+\d[\w.]*", r"\1 VERSION", text)
    return re.sub(r"(?<=\S)  +", "  ", re.sub(r" in \d+ ms", " in N ms", text))


def _expected(release: str) -> Iterator[tuple[str, Printed, set[Correction]]]:
    """Yield each command line, its corrected result, and the corrections that apply."""
    files = [recorded(earlier) for earlier in ORDER[: ORDER.index(release) + 1]]
    for line, (printed, exited) in {line: was for file in files for line, was in file.items()}.items():
        out, status, applied = _steady(printed), exited, set()
        for fix in CORRECTIONS:
            if release in fix.releases and re.search(fix.command, line) and re.search(fix.old, out):
                out, status = re.sub(fix.old, fix.new, out), status if fix.status is None else fix.status
                applied.add(fix)
        yield line, Printed(out, status), applied


def _without_new_keys(now: Any, was: Any) -> Any:
    if isinstance(now, dict) and isinstance(was, dict):
        return {key: _without_new_keys(now[key], was[key]) for key in was if key in now}
    if isinstance(now, list) and isinstance(was, list):
        return [*map(_without_new_keys, now, was), *now[len(was) :]]
    return now


def _comparable(line: str, now: str, was: str) -> tuple[str, str]:
    """Return both outputs. JSON and YAML may have more keys than before."""
    if not (now and was and re.search("-o (json|yaml)", line)):
        return now, was
    load = json.loads if "-o json" in line else yaml.safe_load
    before = load(was)
    return json.dumps(_without_new_keys(load(now), before), indent=1), json.dumps(before, indent=1)


def _facts(text: str) -> list[str]:
    """Return the instants and phases of a text."""
    return re.findall(r"[\d-]{10}T[\d:]+Z|\b(?:Pending|Active|ShuttingDown|Inactive|Terminated)\b", text)


@pytest.mark.quick(2)
@pytest.mark.parametrize("release", ORDER)
def test_commands_print_what_the_release_printed(release: str, subtests: pytest.Subtests) -> None:
    expected = {line: was for line, was, _ in _expected(release)}
    for line, now in results(expected, lambda arguments: _run_once(tuple(arguments)), release).items():
        with subtests.test(line):
            was, advice = expected[line], "keep the output, or give the reason in printed/corrections.py"
            assert now.status == was.status, advice
            if " doctor " in line and "--print-roles" not in line and release in (FIRST, "3cd6df6"):
                continue  # 0.2.0 has other checks, and takes this server for a sandbox.
            out, released = _comparable(line, _steady(now.out), was.out)
            if release == FIRST:
                # 3cd6df6 reworded its sentences, and added rules to `explain`.
                remaining = iter(_facts(out))
                assert all(fact in remaining for fact in _facts(released)), (out, released)
            else:
                changes = "\n".join(difflib.unified_diff(released.split("\n"), out.split("\n"), lineterm=""))
                assert not changes, f"{advice}\n{changes}"


def test_every_release_is_recorded_and_every_correction_is_used() -> None:
    assert sorted(ORDER) == RELEASES
    used = {fix for release in ORDER for _, _, applied in _expected(release) for fix in applied}
    assert used == set(CORRECTIONS)


def test_new_keys_are_allowed_and_other_changes_are_not() -> None:
    was = {"a": [{"b": 1}]}
    assert _without_new_keys({"a": [{"b": 1, "c": 2}], "d": 3}, was) == was
    for now in ({}, {"a": []}, {"a": [{"b": 2}]}, {"a": [{"b": 1}, {"b": 1}]}):
        assert _without_new_keys(now, was) != was
