"""A webhook answers evictions with 429, as an operator does while it moves a guest."""

import pytest

from tests.crashes.stories import up
from tests.faults.memory_desk import news
from tests.support.faultyapi.faults import Answer
from tests.support.site.lab import Lab, story_of_a_lab

pytestmark = pytest.mark.usefixtures("way")

DENIED = 'admission webhook "guests.example.com" denied the request: the guest is being moved'


async def drain_for_two_minutes(here: Lab) -> None:
    await here.start_controller()
    await up(here)
    here.pod("guest-0")
    here.schedule(active=False)
    await here.rest(120)


@story_of_a_lab
async def test_drain_waits_as_for_a_budget(here: Lab) -> None:
    # Retries without a back-off would use these up.
    for percent in range(40):
        here.child.faults.add(Answer(429, message=f"{DENIED} ({percent} %)"), subresource="eviction")
    await drain_for_two_minutes(here)
    assert (here.phase(), here.shutdown()["blockedBy"]) == (
        "ShuttingDown",
        [f"default/guest-0: {DENIED} (0 %)"],
    )
    (warning,) = (it["note"] for it in news(here, "events") if it["type"] == "Warning")
    assert warning.startswith("a webhook blocks the drain")
    here.child.faults.clear()
    await here.rest(11)
    assert here.evicted() == ["guest-0"]


@pytest.mark.quick(1)
@pytest.mark.parametrize(
    "answer", [Answer(429, "TooManyRequests"), Answer(400, message=DENIED)], ids=["overload", "refusal"]
)
@story_of_a_lab
async def test_other_refusals_stay_errors(here: Lab, answer: Answer) -> None:
    here.child.faults.add(answer, subresource="eviction", times=None)
    await drain_for_two_minutes(here)
    assert here.phase() == "Error"
