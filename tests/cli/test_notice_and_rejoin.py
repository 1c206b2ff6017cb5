"""What `simulate`, `explain` and `lint` show of `spec.notice` and `spec.reclaim.rejoin`."""

import json
from pathlib import Path
from typing import Any

import pytest

from tests.cli.running import lines, one_line, run, written
from tests.support import builders

NEXT_WINDOW = {"reclaim": {"rejoin": "NextWindow"}}
MONDAY = "2026-03-02T10:00:00Z"


def daily(*windows: str) -> dict[str, Any]:
    spans = [{"days": ["mon-sun"], "start": window[:5], "end": window[6:]} for window in windows]
    return builders.provider("TimeBasedSpotSchedule", "nights", windows=spans)


@pytest.mark.quick(0)
def test_simulate_and_explain_show_each_notice(tmp_path: Path) -> None:
    path = written(tmp_path, builders.scheduled_machine("desk", notice="30m"), daily("09:00-18:00"))
    rows = lines(run("simulate", path, "--from", MONDAY).out, "(notice)", "30m")
    assert [row.split()[0] for row in rows] == [f"2026-03-0{day}T17:30:00Z" for day in range(2, 9)]
    (story,) = json.loads(run("simulate", path, "--from", MONDAY, "-o", "json").out)["machines"]
    assert story["notices"][0] == {"at": "2026-03-02T17:30:00Z", "leavesAt": "2026-03-02T18:00:00Z"}
    explained = run("explain", "sm/desk", "-f", path, "--at", MONDAY).out
    assert "2026-03-02T17:30:00Z" in one_line(explained, "no new pods")


def test_simulate_and_explain_agree_on_the_next_window(tmp_path: Path) -> None:
    held = builders.scheduled_machine("desk", **NEXT_WINDOW)
    held["status"] = {"phase": "Disabled", "reclaim": {"state": "Held", "observedAt": MONDAY}}
    path, opens = written(tmp_path, held, daily("09:00-12:00", "12:30-18:00")), "2026-03-03T09:00:00Z"
    assert opens in lines(run("simulate", path, "--from", MONDAY).out, "Pending")[0]
    before = run("explain", "sm/desk", "-f", path, "--at", "2026-03-02T13:00:00Z").out
    assert f"released at the next window, {opens}" in before
    assert "should be up" in run("explain", "sm/desk", "-f", path, "--at", opens).out


@pytest.mark.quick(0)
@pytest.mark.parametrize(
    ("spec", "provider", "warning"),
    [
        ({"notice": "1h"}, daily("09:00-10:00"), "always tainted"),
        ({"notice": "1h"}, daily("09:00-10:00", "12:00-14:00"), None),
        ({"notice": "1h"}, builders.prometheus(), "announces no end"),
        (NEXT_WINDOW, daily("00:00-23:01"), "never inactive for an hour"),
        (NEXT_WINDOW, daily("00:00-12:00", "12:00-24:00"), "never inactive for an hour"),
        (NEXT_WINDOW, daily("00:00-23:00"), None),
        (NEXT_WINDOW, builders.manual(), None),
    ],
)
def test_lint_warns_of_a_provider_that_does_not_fit(
    spec: dict[str, Any], provider: dict[str, Any], warning: str | None, tmp_path: Path
) -> None:
    schedule = builders.reference(provider["metadata"]["name"], kind=provider["kind"])
    done = run("lint", written(tmp_path, builders.scheduled_machine(schedule=schedule, **spec), provider))
    found = lines(done.out, "warning", f"spec.{next(iter(spec))}")
    assert done.status == 0
    assert warning in found[0] if warning else not found


@pytest.mark.parametrize(
    ("operator", "window", "other", "advice"),
    [
        ("anyOf", "19:00-07:00", builders.prometheus(), "stay Pending"),
        ("firstOf", "19:00-07:00", builders.prometheus(), "stay Pending"),
        ("allOf", "00:00-24:00", builders.prometheus(), "stay Pending"),
        ("allOf", "19:00-07:00", builders.prometheus(), "earlier"),
        ("anyOf", "19:00-07:00", builders.provider("LockSpotSchedule", "lock"), "known only"),
        ("anyOf", "19:00-07:00", builders.manual(), None),
    ],
)
def test_lint_says_where_the_hours_are_unknown(
    operator: str, window: str, other: dict[str, Any], advice: str | None, tmp_path: Path
) -> None:
    members = [other, daily(window)]
    references = [builders.reference(it["metadata"]["name"], kind=it["kind"]) for it in members]
    both = builders.provider("CompositeSpotSchedule", "both", **{operator: references})
    machine = builders.scheduled_machine(schedule=builders.reference("both", kind=both["kind"]), notice="5m")
    done = run("lint", written(tmp_path, machine, both, *members))
    assert one_line(done.out, "note", "spec.notice", advice) if advice else "hours-left" not in done.out
