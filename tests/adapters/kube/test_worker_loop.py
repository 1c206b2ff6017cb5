"""When the worker loop reconciles a key again."""

import asyncio
from collections import Counter

import pytest

from fivespot.adapters.kube.runtime.controller import RESYNC_SECONDS, WorkerLoop
from fivespot.adapters.telemetry.metrics import Metrics
from fivespot.core.reconcile.result import Progress, Result
from fivespot.core.reconcile.urgency import Urgency
from tests.support.faultyapi import fake_api
from tests.support.site.scenario import gateway_to
from tests.support.site.virtual_time import VirtualClock, run_virtually

OUTDATED, WAITING = Result(Progress.OUTDATED), Result(Progress.WAITING)


def reconciled_at(results: list[Result | Exception], keys: int = 1) -> list[float]:
    """Enqueue one key.

    Return the times of all reconciles, which give these results first, until the second resync.
    """
    times: list[float] = []
    left = iter(results)

    async def story(clock: VirtualClock) -> None:
        async def reconcile(_key: str, **_: bool) -> Result:
            times.append(clock.monotonic())
            if isinstance(result := next(left, Result()), Exception):
                raise result
            return result

        async with fake_api() as server, gateway_to(server) as gateway:
            loop = WorkerLoop(
                gateway,
                clock,
                Metrics(),
                name="test",
                reporter="test",
                keys={str(n) for n in range(keys)},
                workers={Urgency.ROUTINE: 2},
                log_fields=lambda _: {},
                resync=RESYNC_SECONDS,
            )
            loop.enqueue(["0", "not in the cache"])
            asyncio.get_running_loop().call_later(2 * RESYNC_SECONDS - 1, loop.stop)
            await loop.run(reconcile)

    run_virtually(story)
    return times


@pytest.mark.parametrize(
    ("results", "least", "most"),
    [
        pytest.param([Result(requeue_at_once=True)], 0, 0, id="again"),
        pytest.param([Result(requeue_times=(9.0, 7.0))], 7, 7, id="the earliest time"),
        pytest.param([OUTDATED], 0.25, 0.5, id="outdated"),
        pytest.param([ValueError()] * 4, 2, 4, id="back-off grows"),
        pytest.param([Result().failed(ValueError(), 30)], 30, 30, id="retry after"),
        pytest.param(
            [Result(requeue_times=(7.0,)).failed(ValueError(), 30)], 7, 7, id="failure keeps a deadline"
        ),
        pytest.param(
            [*[OUTDATED] * 3, Result(requeue_at_once=True), OUTDATED], 0.25, 0.5, id="success resets"
        ),
        pytest.param(
            [*[OUTDATED] * 3, Result(Progress.WAITING, requeue_at_once=True), OUTDATED],
            2,
            4,
            id="waiting does not",
        ),
        pytest.param([WAITING], RESYNC_SECONDS, RESYNC_SECONDS, id="lost wake-up"),
    ],
)
def test_result_sets_the_next_reconcile(results: list[Result | Exception], least: float, most: float) -> None:
    times = reconciled_at(results)
    assert least <= round(times[len(results)] - times[len(results) - 1], 2) <= most


@pytest.mark.slow
def test_resync_of_many_keys_is_spread_out() -> None:
    per_second = Counter(round(at) for at in reconciled_at([], keys=10_000)[1:])
    assert (per_second.total(), max(per_second.values())) == (10_000, 20)
