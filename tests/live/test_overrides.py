"""Manual and composite schedules on a real API server: an override that expires, and combinations."""

import sys
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from tests.live import product
from tests.live.product import Process, World
from tests.support import builders
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until

NAMESPACE, USER = "overrides", "test:overrides"
Status = dict[str, Any]


@pytest.fixture(scope="module")
def world(control_plane: ControlPlane, tmp_path_factory: pytest.TempPathFactory) -> Iterator[World]:
    """The provider process for all kinds, without other processes of the product."""
    folder = tmp_path_factory.mktemp("provider")
    product.install(control_plane)
    kubeconfig = control_plane.kubeconfig(USER, product.ADMINS)
    line = [sys.executable, "-m", "fivespot", "provider", "run", "--kubeconfig", str(kubeconfig)]
    # Use another Lease: other test modules run a provider process in the same control plane.
    process = Process([*line, "--lease-name", NAMESPACE], folder / "provider.log")
    process.start()
    running = World(control_plane, folder, process, process, process)
    running.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}})
    yield running
    assert process.stop() == 0


def _in_namespace(body: dict[str, Any]) -> dict[str, Any]:
    body["metadata"]["namespace"] = NAMESPACE
    return body


def manual(name: str, **spec: Any) -> dict[str, Any]:
    return _in_namespace(builders.provider("ManualSpotSchedule", name, **spec))


def composite(name: str, operator: str, *members: tuple[str, str]) -> dict[str, Any]:
    references = [builders.reference(called, kind=kind) for kind, called in members]
    return _in_namespace(builders.provider("CompositeSpotSchedule", name, **{operator: references}))


def always(name: str, *, active: bool) -> dict[str, Any]:
    days = ["mon-sun"] if active else []
    return _in_namespace(
        builders.provider("TimeBasedSpotSchedule", name, daysOfWeek=days, hoursOfDay=["0-23"])
    )


def status(world: World, kind: str, name: str) -> Status:
    found: Status = (world.get(NAMESPACE, kind, name) or {}).get("status") or {}
    return found


def ready(found: Status) -> dict[str, Any]:
    return next((entry for entry in found.get("conditions", []) if entry["type"] == "Ready"), {})


def says(world: World, kind: str, name: str, answer: bool | None, reason: str) -> Status:
    """Wait until an object publishes this answer and reason. None stands for an object that is not Ready."""

    def check() -> bool:
        found = status(world, kind, name)
        expected = "True" if answer is not None else "False"
        same = answer is None or found.get("active") is answer
        return same and (ready(found).get("status"), ready(found).get("reason")) == (expected, reason)

    try:
        wait_until(check, seconds=20, what=f"{kind}/{name}")
    except TimeoutError as error:
        raise AssertionError(f"{kind}/{name} says {status(world, kind, name)}") from error
    return status(world, kind, name)


def test_override_in_front_of_a_schedule_ends_by_itself(world: World) -> None:
    far = f"{datetime.now(UTC) + timedelta(hours=1):%Y-%m-%dT%H:%M:%SZ}"
    world.apply(
        manual("tonight", active=True, until=far, then="Abstain"),
        always("never", active=False),
        composite("front", "firstOf", ("ManualSpotSchedule", "tonight"), ("TimeBasedSpotSchedule", "never")),
    )
    found = says(world, "css", "front", answer=True, reason="MembersActive")
    assert found["nextTransitionTime"] == far
    assert "effectiveTimezone" not in found
    until = datetime.now(UTC).replace(microsecond=0) + timedelta(seconds=10)
    world.patch(NAMESPACE, "mss", "tonight", {"spec": {"until": f"{until:%Y-%m-%dT%H:%M:%SZ}"}})
    found = says(world, "css", "front", answer=False, reason="MembersInactive")
    changed = datetime.fromisoformat(found["lastTransitionTime"])
    assert changed >= until
    over = says(world, "mss", "tonight", answer=None, reason="Expired")
    # The old answer remains, so that machines that refer to this schedule directly keep their state.
    assert over["active"] is True


def test_changed_member_changes_its_composites(world: World) -> None:
    world.apply(
        manual("one", active=True),
        manual("two", active=True),
        composite("both", "allOf", ("ManualSpotSchedule", "one"), ("ManualSpotSchedule", "two")),
        composite("above", "not", ("CompositeSpotSchedule", "both")),
    )
    says(world, "css", "above", answer=False, reason="MembersInactive")
    world.patch(NAMESPACE, "mss", "two", {"spec": {"active": False}})
    says(world, "css", "both", answer=False, reason="MembersInactive")
    found = says(world, "css", "above", answer=True, reason="MembersActive")
    assert "CompositeSpotSchedule/both is inactive" in ready(found)["message"]


def test_ended_calendar_lends_nothing_under_not(world: World) -> None:
    ended = builders.changed(always("classes", active=False), {"spec.validThrough": "2026-01-31"})
    world.apply(ended, composite("free", "not", ("TimeBasedSpotSchedule", "classes")))
    says(world, "css", "free", answer=True, reason="MembersActive")
    world.patch(NAMESPACE, "timebasedspotschedule", "classes", {"spec": {"otherDaysUnknown": True}})
    found = says(world, "css", "free", answer=False, reason="DayUnknown")
    assert "TimeBasedSpotSchedule/classes knows only the days through 2026-01-31" in ready(found)["message"]


def test_deleted_member_has_no_answer_until_it_returns(world: World) -> None:
    world.apply(manual("there", active=True), composite("on-it", "allOf", ("ManualSpotSchedule", "there")))
    says(world, "css", "on-it", answer=True, reason="MembersActive")
    world.plane.kubectl("delete", "mss", "there", "-n", NAMESPACE)
    found = says(world, "css", "on-it", answer=None, reason="MemberUnresolved")
    assert found["active"] is True
    assert "ManualSpotSchedule/there does not exist" in ready(found)["message"]
    world.apply(manual("there", active=False))
    says(world, "css", "on-it", answer=False, reason="MembersInactive")


def test_reference_cycle_is_named_until_it_is_corrected(world: World) -> None:
    world.apply(
        composite("ring-a", "allOf", ("CompositeSpotSchedule", "ring-b")),
        composite("ring-b", "allOf", ("CompositeSpotSchedule", "ring-a")),
    )
    for name in ("ring-a", "ring-b"):
        found = says(world, "css", name, answer=None, reason="ReferenceCycle")
        assert "CompositeSpotSchedule/ring-a -> " in ready(found)["message"]
    world.apply(
        manual("way-out", active=True), composite("ring-b", "allOf", ("ManualSpotSchedule", "way-out"))
    )
    for name in ("ring-b", "ring-a"):
        says(world, "css", name, answer=True, reason="MembersActive")


def test_changes_have_events_and_nothing_else_is_written(world: World) -> None:
    world.apply(manual("told", active=False))
    says(world, "mss", "told", answer=False, reason="SwitchedOff")
    world.apply(composite("told", "anyOf", ("ManualSpotSchedule", "told")))
    says(world, "css", "told", answer=False, reason="MembersInactive")
    world.patch(NAMESPACE, "mss", "told", {"spec": {"active": True}})
    says(world, "css", "told", answer=True, reason="MembersActive")

    def events() -> set[tuple[str, str]]:
        found = world.get(NAMESPACE, "events.events.k8s.io")
        return {
            (event["regarding"]["kind"], event["reason"])
            for event in found
            if event["regarding"]["name"] == "told"
        }

    expected = {("ManualSpotSchedule", "WindowOpened"), ("CompositeSpotSchedule", "WindowOpened")}
    wait_until(lambda: events() == expected, seconds=20, what="both are told")
    written = [
        event["objectRef"]["resource"]
        for event in world.writes(USER)
        if event["objectRef"].get("name") == "told"
    ]
    # Each object is written twice: for its first answer, and for the change.
    assert sorted(written) == ["compositespotschedules"] * 2 + ["manualspotschedules"] * 2
