"""The JSON and the page of a report have each warning and note that its text has, on either stream."""

import html
import json
import os
import re
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

import pytest

from fivespot.core.names import CALENDAR_DAYS
from tests.cli.running import Ended, run
from tests.support import builders
from tests.support.announcing import reference_to
from tests.support.desks import desks, nights, serving, stored

ON_STANDARD_ERROR = {"OptionRepeated", "RoleMissing"}
CODES = {
    "status": {"CalendarEnds", "CouldNotCheck", "ForecastUnknown", "ProviderNotFound"},
    "doctor": {"CalendarEnds", "CouldNotCheck", "ProviderNotFound"},
    "explain desk-01": {"CalendarEnds", "CouldNotCheck"},
    "history": {"CouldNotCheck", "RecordMissing"},
    "override desk-01 off --dry-run": {"CouldNotCheck", "OverrideReplaced"},
    "kill-switch desk-01 --dry-run": {"CouldNotCheck"},
    "reclaim status": {"CouldNotCheck"},
}
"""The codes of each command, besides those of `ON_STANDARD_ERROR`."""


@pytest.fixture
def kubeconfig(tmp_path: Path) -> Iterator[Path]:
    """Serve a fleet with remarks of each level, to a user who may not read Leases."""
    ended = {"metadata.annotations": {CALENDAR_DAYS: "2020-01-01/2025-07-18"}}
    schedule = builders.changed(nights(timezone="Etc/GMT+2"), ended)
    desk = builders.changed(desks(1)[0], {"metadata.annotations": {"5spot.finos.org/override": "on"}})
    lost = builders.scheduled_machine("lost", schedule=reference_to(builders.prometheus()))
    with serving(stored([schedule, desk, lost], datetime.now(UTC)), tmp_path / "kubeconfig") as server:
        server.authorizer = lambda _, asked: asked.resource != "leases"
        yield tmp_path / "kubeconfig"
        server.problems.clear()  # It has neither access reviews nor dry runs.


def typed(line: str, kubeconfig: Path, *more: str) -> Ended:
    return run(*line.split(), "--kubeconfig", os.devnull, "--kubeconfig", kubeconfig, *more)


def words(text: str) -> str:
    return " ".join(text.split())


def shown(done: Ended) -> list[str]:
    """Return the warnings, notes and remedies in the text of both streams, without their labels."""
    unfolded = re.sub(r"\n {8}(?!fix: )", " ", done.out) + done.err
    labels = r"^(?:  (?:FAIL|warn|warning|note|\?) | {8}fix:|Warning:|Note:) +(.*)"
    return [*map(words, re.findall(labels, unfolded, re.MULTILINE))]


@pytest.mark.quick(1)
@pytest.mark.parametrize("line", CODES)
def test_json_has_each_remark_of_the_text(line: str, kubeconfig: Path) -> None:
    said = shown(typed(line, kubeconfig))
    document = json.loads(typed(line, kubeconfig, "-o", "json").out)
    if line == "doctor":
        remarks = [each | {"text": each["message"], "remedy": each["fix"]} for each in document]
    else:
        remarks = document["remarks"]
    codes = CODES[line] | ON_STANDARD_ERROR
    assert {each["code"] for each in remarks} >= codes
    assert len(said) >= len(codes)
    sentences = [words("{subject}: {text}; {remedy}".format_map(each)) for each in remarks]
    assert [text for text in said if not any(text in each for each in sentences)] == []


@pytest.mark.quick(0)
@pytest.mark.parametrize("line", ["status", "history"])
def test_page_has_each_remark_of_the_text(line: str, kubeconfig: Path) -> None:
    page = typed(line, kubeconfig, "-o", "html").out
    page = words(html.unescape(re.sub("</?strong>", "", page)))
    said = shown(typed(line, kubeconfig))
    assert len(said) >= len(CODES[line] | ON_STANDARD_ERROR)
    assert [text for text in said if text not in page] == []


@pytest.mark.quick(0)
def test_documented_keys_keep_their_meaning(kubeconfig: Path) -> None:
    status, doctor, override = (
        json.loads(typed(line, kubeconfig, "-o", "json").out)
        for line in ("status", "doctor", "override desk-01 off --dry-run")
    )
    keys = {"level", "code", "subject", "message", "fix", "machines"}
    findings = [*status["attention"], *status["unchecked"], *status["notes"], *override["unchecked"]]
    assert {frozenset(each) for each in findings} == {frozenset(keys)}
    assert {frozenset(each) for each in doctor} == {frozenset({*keys, "section", "note"})}
    assert {each["level"] for each in findings} == {"ok", "warning", "failed"}
    levels = {(each["level"], each["note"]) for each in doctor}
    assert levels == {("ok", False), ("ok", True), ("warning", False), ("failed", False)}
    # `warnings` has only the doubts about the forecast, or the stopped processes.
    assert status["warnings"] == [it["text"] for it in status["remarks"] if it["code"] == "ForecastUnknown"]
    assert "warnings" not in override
