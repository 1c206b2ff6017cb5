"""Publish ten schedules of the golden vectors with the running controllers, on a real API server.

`tests/core/schedule/test_golden.py` checks every vector.

The test sets the clock to the instants of the vectors, to each transition that they name, and to the second
before it.
"""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from typing import Any

import attrs
import pytest

from fivespot.adapters.kube.client.gateway import Gateway
from fivespot.adapters.kube.client.resources import Object, Resource
from fivespot.adapters.kube.control.provider.controller import ProviderController
from fivespot.adapters.kube.runtime.manager import no_election
from fivespot.adapters.kube.runtime.watch_state import version_of
from fivespot.core.provider.kinds import PROVIDER_KIND_BY_NAME
from fivespot.core.schedule import KINDS
from fivespot.core.times.instant import format_instant, parse_instant
from tests.core.schedule import oracle
from tests.live import product
from tests.live.following import Kept
from tests.live.walking import SECOND, Moment, SetClock, Walk, walks
from tests.support.controlplane.controlplane import ControlPlane
from tests.support.controlplane.waiting import wait_until
from tests.support.resources import NAMESPACES

NAMESPACE, USER = "golden", "test:golden"
WALKS = tuple(walks())[::18]
GONE = 404
READY = {
    ("TimeBasedSpotSchedule", True): "WindowOpen",
    ("TimeBasedSpotSchedule", False): "WindowClosed",
    ("CapitalMarketsSchedule", True): "SessionOpen",
    ("CapitalMarketsSchedule", False): "SessionClosed",
}


@attrs.define
class Stage:
    """Both controllers on the test's clock, and a watch of what they publish.

    Attributes:
        written: the expected number of status updates for each object, according to the vectors.
    """

    gateway: Gateway
    clock: SetClock
    resources: dict[str, Resource]
    kept: Kept = attrs.field(factory=Kept)
    written: Counter[str] = attrs.field(factory=Counter)

    async def at_rest(self, walk: Walk) -> Object:
        """Let woken tasks run, and return the object from the server."""
        for _ in range(20):
            await asyncio.sleep(0)
        return await self.gateway.get(self.resources[walk.kind], NAMESPACE, walk.name)


@asynccontextmanager
async def stage(plane: ControlPlane) -> AsyncIterator[Stage]:
    """Run the controllers of both kinds in a new namespace."""
    clock = SetClock(datetime(2026, 1, 1, tzinfo=UTC))
    async with (
        await Gateway.connect(kubeconfig=plane.admin_kubeconfig) as admin,
        await Gateway.connect(kubeconfig=plane.kubeconfig(USER, product.ADMINS)) as gateway,
    ):
        await admin.create(NAMESPACES, None, {"metadata": {"name": NAMESPACE}})
        kinds = [PROVIDER_KIND_BY_NAME[kind] for kind in KINDS]
        resources = {of.kind.name: await admin.resolve(of.kind.group, of.kind.name) for of in kinds}
        here = Stage(admin, clock, resources)
        first = datetime.min.replace(tzinfo=UTC)
        controllers = [ProviderController(gateway, clock, of, clock_trusted_from=first) for of in kinds]
        tasks = [
            *(
                asyncio.ensure_future(here.kept.reflector(admin, r, NAMESPACE).run())
                for r in resources.values()
            ),
            *(asyncio.ensure_future(controller.run(no_election)) for controller in controllers),
        ]
        try:
            yield here
        finally:
            ended = [task for task in tasks if task.done()]
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            assert not ended, ended


@pytest.fixture(scope="module")
def runner() -> Iterator[asyncio.Runner]:
    with asyncio.Runner() as runner:
        yield runner


@pytest.fixture(scope="module")
def here(control_plane: ControlPlane, runner: asyncio.Runner) -> Iterator[Stage]:
    product.install(control_plane)
    opened = stage(control_plane)
    yield runner.run(opened.__aenter__())
    runner.run(opened.__aexit__(None, None, None))


async def walked(here: Stage, walk: Walk) -> None:
    """Walk through all moments. The controller must write exactly when the published status is outdated."""
    version, status = "", dict[str, Any]()
    for moment in walk.moments:
        here.clock.stand_at(moment.at)
        if not version:
            version = version_of(await here.gateway.create(*_to_create(here, walk)))
        if moment.active is status.get("active") and moment.agrees(status.get("nextTransitionTime")):
            assert version_of(await here.at_rest(walk)) == version, (
                f"written at {moment.at}, between boundaries"
            )
            continue
        before, old = status, version
        body = await here.kept.until(
            here.resources[walk.kind],
            walk.name,
            lambda found, old=old: found.get("status") and version_of(found) != old,  # type: ignore[misc]
        )
        version, status = version_of(body), body["status"]
        here.written[walk.name] += 1
        _right(walk, moment, before, status)
    await here.gateway.delete(here.resources[walk.kind], NAMESPACE, walk.name)


def _to_create(here: Stage, walk: Walk) -> tuple[Resource, str, Object]:
    return here.resources[walk.kind], NAMESPACE, walk.manifest(NAMESPACE)


def _right(walk: Walk, moment: Moment, before: dict[str, Any], status: dict[str, Any]) -> None:
    """Check the status at a moment, given the status before it."""
    why = f"{moment.at}: {(moment.row or {}).get('why')}: {status}"
    assert status["active"] is moment.active, why
    same = before.get("active") is moment.active
    since = before["lastTransitionTime"] if same else format_instant(moment.at.replace(microsecond=0))
    assert status["lastTransitionTime"] == since, why
    due = status.get("nextTransitionTime")
    assert moment.agrees(due), why
    if due is not None and moment.row is None:
        # There is no vector for this instant. Ask the oracle about the transition and the second before it.
        at = parse_instant(due)
        assert (
            oracle.active(walk.kind, walk.spec, at - SECOND)
            is moment.active
            is not oracle.active(walk.kind, walk.spec, at)
        ), why
    assert status["observedGeneration"] == 1
    assert status["effectiveTimezone"] == walk.spec.get("timezone", "UTC")
    (ready,) = status["conditions"]
    assert (ready["status"], ready["reason"]) == ("True", READY[walk.kind, moment.active]), why


def test_walks_cover_both_kinds() -> None:
    assert {walk.kind for walk in WALKS} == set(KINDS)


@pytest.mark.parametrize("walk", WALKS, ids=lambda walk: walk.name)
def test_published_answers_match_the_oracle(runner: asyncio.Runner, here: Stage, walk: Walk) -> None:
    runner.run(walked(here, walk))


def test_nothing_is_written_between_transitions(control_plane: ControlPlane, here: Stage) -> None:
    """The server's audit log has exactly the expected status updates for each object of the tests above."""
    wait_until(lambda: _written(control_plane) >= here.written, seconds=30, what="the last write is logged")
    assert _written(control_plane) == here.written


def _written(control_plane: ControlPlane) -> Counter[str]:
    return Counter(
        event["objectRef"]["name"]
        for event in control_plane.audit_events()
        if event["user"].get("username") == USER
        and event["verb"] in ("create", "update", "patch", "delete")
        and event["objectRef"]["resource"] != "events"
        # The controllers also publish schedules that other tests have left in this cluster.
        and event["objectRef"].get("namespace") == NAMESPACE
        and event["stage"] == "ResponseComplete"
        # The clock may be set for the next walk before the controller has noticed the deletion.
        and event["responseStatus"]["code"] != GONE
    )
