"""Without a controller, the views compare each status with the target, and promise nothing during a pause."""

from datetime import timedelta

import pytest

from fivespot.cli.diff.rules.difference import compare
from fivespot.cli.shared.health.rules.attention import holdups
from fivespot.core import Fleet
from fivespot.core.names import CAPI_PAUSED_ANNOTATION, OVERRIDE
from fivespot.core.times.instant import format_instant
from tests.cli.findings import checked_overview, needs_attention
from tests.support.builders import Manifest, changed
from tests.support.desks import EVENING, WEEK, desks, nights, stored

HOUR = timedelta(hours=1)
NOON = EVENING - timedelta(hours=6, minutes=45)
(DESK,) = desks(1, clusterName="grid")
CAPI = {"apiVersion": "cluster.x-k8s.io/v1beta2"}
CLUSTER = CAPI | {"kind": "Cluster", "metadata": {"name": "grid"}}
EDITED = {"metadata.generation": 2}
PAUSES: dict[str, tuple[list[Manifest], Manifest]] = {
    "Cluster grid": ([CLUSTER | {"spec": {"paused": True}}], {}),
    "its Machine": (
        [
            CAPI
            | {
                "kind": "Machine",
                "metadata": {"name": "desk-01", "annotations": {CAPI_PAUSED_ANNOTATION: ""}},
            }
        ],
        {},
    ),
    "the ScheduledMachine": ([], {"metadata.annotations": {CAPI_PAUSED_ANNOTATION: ""}}),
}


def overridden(answer: str) -> Manifest:
    return changed(DESK, {"metadata.annotations": {OVERRIDE: answer}})


def test_every_change_of_the_target_is_noticed(subtests: pytest.Subtests) -> None:
    lent, out = stored([nights(), DESK]), stored([nights(), DESK], NOON)
    gone = format_instant(EVENING)
    on = stored([nights(), overridden(f"on until {format_instant(NOON + HOUR)}")], NOON)
    off = stored([nights(), overridden(f"off until {format_instant(EVENING + HOUR)}")])
    assert [each[1]["status"]["phase"] for each in (on, off)] == ["Active", "Inactive"]
    rows = [
        ("frozen schedule closes", lent, {}, EVENING + 13 * HOUR, "desk-01: the host was due back"),
        ("frozen schedule opens", out, {}, EVENING, "should have changed at 2026-03-02T18:30:00Z"),
        ("override on ends", on, {}, NOON + 2 * HOUR, "nights is inactive"),
        ("override off ends", off, {}, EVENING + 2 * HOUR, "nights is active"),
        ("kill switch", lent, EDITED | {"spec.killSwitch": True}, EVENING, "should be down: spec.killSwitch"),
        ("disabled", lent, EDITED | {"spec.enabled": False}, EVENING, "should be down: spec.enabled"),
        ("deleted", lent, EDITED | {"metadata.deletionTimestamp": gone}, EVENING, "is being deleted"),
        ("no status", lent, {"status": {}}, EVENING, "should be up"),
        ("no conditions", on, {"status.conditions": []}, NOON + 2 * HOUR, "nights is inactive"),
        (
            "Cluster deleted",
            [*lent, changed(CLUSTER, {"metadata.deletionTimestamp": gone})],
            {},
            EVENING,
            "grid",
        ),
    ]
    for name, (schedule, desk, *others), changes, now, words in rows:
        with subtests.test(name):
            fleet = Fleet.from_documents([schedule, changed(desk, changes), *others])
            for found in (needs_attention(fleet, now), holdups(fleet, now)):
                assert any(words in each.text for each in found), found
    for documents, now in ((lent, EVENING), (out, NOON), (on, NOON), (off, EVENING)):
        assert not needs_attention(Fleet.from_documents(documents), now)


def test_host_is_late_from_the_end_of_its_override() -> None:
    end = NOON + HOUR
    fleet = Fleet.from_documents(stored([nights(), overridden(f"on until {format_instant(end)}")], NOON))
    for now, late in ((end + HOUR / 60, False), (end + 3 * HOUR, True)):
        assert ("LentTooLong" in {each.code for each in needs_attention(fleet, now)}) is late


@pytest.mark.quick(0)
@pytest.mark.parametrize("by", PAUSES)
def test_paused_machine_is_not_promised_to_leave(by: str) -> None:
    others, changes = PAUSES[by]
    schedule, desk = stored([nights(), DESK])
    old, new, killed = (
        Fleet.from_documents([schedule, changed(desk, changes | edit), *others])
        for edit in ({}, {"spec.enabled": False}, {"spec.killSwitch": True})
    )
    overview = checked_overview(old, EVENING)
    assert [(each.code, by in each.text) for each in overview.attention] == [("Paused", True)]
    assert not list(overview.next_changes())
    found = compare(old, new, EVENING, EVENING + WEEK)
    assert (found.leaving, found.differs) == ({}, True)
    assert by in found.after_pause["default/desk-01"]
    assert "its Node stays" in compare(old, killed, EVENING, EVENING + WEEK).leaving["default/desk-01"]
    assert not compare(old, old, EVENING, EVENING + WEEK).differs


def test_change_that_a_pause_hides_still_differs() -> None:
    old, new = (
        Fleet.from_documents([nights(start), DESK, *PAUSES["Cluster grid"][0]])
        for start in ("18:30", "20:00")
    )
    found = compare(old, new, NOON, NOON + WEEK)
    assert (found.shifts, found.differs) == ((), True)


@pytest.mark.parametrize("switch", [{"spec.enabled": False}, {"spec.killSwitch": True}], ids=str)
def test_switched_off_machine_needs_no_schedule(switch: Manifest) -> None:
    def codes(desk: Manifest) -> list[str]:
        return [each.code for each in needs_attention(Fleet.from_documents([desk]), EVENING)]

    assert codes(*stored([changed(DESK, switch)])) == []
    assert "ProviderNotFound" in codes(changed(stored([nights(), DESK])[1], switch)), "it is still lent"
