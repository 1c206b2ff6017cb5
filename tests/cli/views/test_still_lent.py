"""`5spot status` and `5spot doctor` name a desk that stays lent, also if no controller updates its status."""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from fivespot.core.names import OVERRIDE
from fivespot.core.times.instant import format_instant
from tests.cli.running import run
from tests.support import builders
from tests.support.builders import changed
from tests.support.desks import desks, serving, stored

NOW = datetime.now(UTC).replace(microsecond=0)
PAST, FUTURE = (format_instant(NOW + timedelta(hours=hours)) for hours in (-0.5, 24))
ON, DESK = stored(
    [builders.manual(), *desks(1, schedule=builders.reference("toggle", "ManualSpotSchedule"))], NOW
)
OFF = changed(ON, {"spec.active": False, "status.active": False, "status.lastTransitionTime": PAST})


def leaving(reason: str, deadline: str, **shutdown: Any) -> dict[str, Any]:
    conditions = [
        {"type": of_type, "status": "False", "reason": why, "message": "why"}
        for of_type, why in (("Ready", reason), ("Scheduled", "ScheduleInactive"))
    ]
    return {
        "status.phase": "ShuttingDown",
        "status.conditions": conditions,
        "status.shutdown": {"cause": "Provider", **shutdown},
        "status.returnDeadline": deadline,
    }


LATE, OUTDATED, PAUSED = ("failed", "LentTooLong"), ("warning", "StatusOutdated"), ("warning", "Paused")
CASES: dict[str, tuple[dict[str, Any], dict[str, Any], set[tuple[str, str]]]] = {
    "lent as wanted": (ON, {}, set()),
    "draining in time": (OFF, leaving("NodeDraining", FUTURE), set()),
    "drain blocked": (OFF, leaving("NodeDraining", FUTURE, blockedBy=["a/b"]), {("warning", "DrainBlocked")}),
    "deadline passed": (OFF, leaving("NodeDraining", PAST), {LATE}),
    "no slot until the deadline": (OFF, leaving("WaitingForSlot", PAST), {LATE}),
    "paused until the deadline": (OFF, leaving("Paused", PAST), {LATE, PAUSED}),
    "late, then edited": (
        OFF, leaving("Paused", PAST) | {"status.observedGeneration": 0}, {LATE, OUTDATED, PAUSED}
    ),
    "announced end passed": (OFF, {"status.nextCleanup": PAST}, {LATE, OUTDATED}),
    "schedule switched off": (OFF, {}, {OUTDATED}),
    "override not handled": (ON, {"metadata.annotations": {OVERRIDE: "off"}}, {OUTDATED}),
}  # fmt: skip


@pytest.mark.quick(0)
@pytest.mark.parametrize("case", CASES)
def test_status_page_and_doctor_agree(case: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    schedule, changes, expected = CASES[case]
    monkeypatch.setenv("FIVESPOT_KUBECONFIG", str(tmp_path / "kubeconfig"))
    with serving([schedule, changed(DESK, changes)], tmp_path / "kubeconfig"):
        attention = json.loads(run("status", "-o", "json").out)["attention"]
        text, page = run("status").out, run("status", "-o", "html").out
        doctor = json.loads(run("doctor", "-o", "json").out)
    assert {(each["level"], each["subject"]) for each in attention} == expected
    assert ("Nothing needs attention" in text) is (not expected)
    assert all(f"<strong>{subject}:" in page for _, subject in expected)
    of_machines = [each for each in doctor if each["section"] == "machines" and each["level"] != "ok"]
    assert {(each["level"], each["subject"]) for each in of_machines} == expected
