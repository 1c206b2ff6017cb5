"""Which requests wait for urgent work, in virtual time."""

import asyncio

import pytest

from fivespot.adapters.kube.client.http import UrgentGate
from tests.support.site.virtual_time import VirtualClock, run_virtually


def test_request_waits_until_urgent_work_ends() -> None:
    async def story(clock: VirtualClock) -> None:
        gate = UrgentGate()
        with gate.urgent():
            request = asyncio.ensure_future(gate.wait_for_turn())
            await asyncio.sleep(0.05)
            assert not request.done()
        begun = clock.monotonic()
        await request
        assert clock.monotonic() - begun < 0.01

    run_virtually(story)


def test_request_goes_on_when_urgent_work_takes_long() -> None:
    async def story(clock: VirtualClock) -> None:
        gate = UrgentGate()
        with gate.urgent():
            await gate.wait_for_turn()
            assert clock.monotonic() == pytest.approx(1)

    run_virtually(story)


def test_request_does_not_slip_between_two_urgent_blocks() -> None:
    async def story(_clock: VirtualClock) -> None:
        gate = UrgentGate()
        with gate.urgent():
            request = asyncio.ensure_future(gate.wait_for_turn())
            await asyncio.sleep(0.05)
        with gate.urgent():
            await asyncio.sleep(0.05)
            assert not request.done()
        await request

    run_virtually(story)
