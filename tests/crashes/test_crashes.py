"""The controller may crash at any write. The next one reaches the same final state, and does nothing twice.

Each story runs once without a crash, to count its requests to both API servers. Then it runs again for every
third write: the process is killed before the server carries out the write, or before the answer arrives.
`tests/core/decision/test_crash.py` crashes at every write, but without sockets.
"""

import gc
import itertools
from collections.abc import Iterator
from typing import Any, NamedTuple

import pytest

from tests.crashes.stories import CASES, STORIES
from tests.support.site.lab import Call, Death, Lab, deaths, ending, lab
from tests.support.site.virtual_time import VirtualClock, run_virtually

STRIDE = 3

pytestmark = pytest.mark.filterwarnings("ignore:Exception ignored in:pytest.PytestUnraisableExceptionWarning")


class Lived(NamedTuple):
    """The final state of a story, its requests, and how many of them belong to another story."""

    end: dict[str, Any]
    calls: list[Call]
    begins: int


def lived(name: str, death: Death | None = None) -> Lived:
    """Run a story, and wait until everything is stable."""

    async def story(clock: VirtualClock) -> Lived:
        async with lab(clock) as here, here.counted(death):
            await here.start_controller()
            try:
                await STORIES[name](here)
                await rest(here)
            finally:
                await here.end()
            assert here.lives == (1 if death is None or len(here.calls) < death.call else 2)
            return Lived(ending(here), here.calls, here.begins)

    return run_virtually(story)


async def rest(here: Lab) -> None:
    """Check that a stable controller writes nothing, and opens watches only."""
    await here.rest()
    lives = 0
    # Back-off is random, so the request at which the controller crashes may come late in this run.
    while lives != here.lives or here.dead:
        lives, before = here.lives, len(here.calls)
        await here.rest()
    restless = [call.asked for call in here.calls[before:] if call.asked.verb != "watch"]
    assert not restless, restless


@pytest.fixture(autouse=True)
def _left_to_the_kernel() -> Iterator[None]:
    """Collect the connections that a killed controller was opening. Their warnings fail the next test."""
    yield
    gc.collect()


@pytest.mark.ci(16)
@pytest.mark.usefixtures("way")
@pytest.mark.parametrize("name", CASES)
def test_crash_at_any_request_leads_to_the_same_end(name: str) -> None:
    told = lived(name)
    # Each story starts at another write, so that all stories together crash at every kind of write.
    first = list(STORIES).index(name) % STRIDE
    for death in itertools.islice(deaths(told.calls, told.begins), first, None, STRIDE):
        try:
            assert lived(name, death).end == told.end
        except AssertionError as error:
            error.add_note(f"{death}: {told.calls[death.call - 1].asked}")
            raise
