"""`wakeUp` with the whole controller: from when the Node says that it is wanted. The test plays the agent."""

from datetime import datetime, timedelta

import pytest

from fivespot.core import names
from fivespot.core.agent.node import node_state
from fivespot.core.agent.owner.waking import loan_alarms
from fivespot.core.protocol.features import KEEP_AWAKE, WAKE_UP
from fivespot.core.protocol.request import reason_by_hand
from fivespot.core.times.instant import format_instant, instant_or_none
from tests.faults.away_desk import lend, plain_only, request, run, say
from tests.support.heartbeats import AWAY
from tests.support.site.lab import Lab
from tests.support.site.plain_node import PROGRAM, PlainNode

pytestmark = plain_only
ASKED = {"keepAwake": True, "wakeUp": True}
HOUR = timedelta(hours=1)


def hours_from_now(here: Lab, *hours: int) -> list[datetime]:
    return [here.clock.now().replace(microsecond=0) + it * HOUR for it in hours]


async def wake_at(desk: PlainNode) -> datetime | None:
    await desk.here.rest(10)
    return node_state(desk.body).wake_at


def test_host_wakes_for_the_first_possible_loan(subtests: pytest.Subtests) -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        early, evening, late = hours_from_now(here, 1, 2, 3)

        def off(until: datetime) -> dict[str, str]:
            return {names.OVERRIDE: f"off until {format_instant(until)}"}

        for name, opens, annotations, spec, expected in (
            ("the next window", evening, {}, {}, evening),
            ("no start is announced", None, {}, {}, None),
            ("an override ends before it", evening, off(early), {}, evening),
            ("an override ends after it", evening, off(late), {}, late),
            ("an override without an end", evening, {names.OVERRIDE: "off"}, {}, None),
            ("disabled", evening, {}, {"enabled": False}, None),
            ("killed", evening, {}, {"killSwitch": True}, None),
        ):
            here.schedule(active=False, until=opens)
            here.edit(annotations=annotations, **{"enabled": True, "killSwitch": False} | spec)
            with subtests.test(name):
                assert await wake_at(desk) == expected
        here.edit(killSwitch=False)
        desk.change(annotations={names.KEPT_UNTIL_ANNOTATION: format_instant(late)})
        assert await wake_at(desk) == late
        here.edit(reclaim={"keepAwake": True})
        assert await wake_at(desk) is None

    run(story, **ASKED)


def test_time_stays_through_the_window_and_moves_after_it() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        begun = await wake_at(desk)
        assert begun is not None
        assert begun <= here.clock.now()
        await lend(desk)
        await request(desk, f"process-match: {PROGRAM}")
        assert await wake_at(desk) == begun
        (evening,) = hours_from_now(here, 12)
        here.schedule(active=False, until=evening)
        assert await wake_at(desk) == evening
        here.delete_machine()
        assert await wake_at(desk) is None

    run(story, **ASKED)


@pytest.mark.parametrize("rejoin", [{}, {"rejoinAfter": "2h"}, {"rejoin": "NextWindow"}])
def test_held_host_wakes_only_when_its_hold_ends(rejoin: dict) -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        await lend(desk)
        await request(desk, reason_by_hand("repairs"))
        (evening,) = hours_from_now(here, 1)
        here.schedule(active=False, until=evening)
        found = await wake_at(desk)
        end = evening if "rejoin" in rejoin else instant_or_none(here.status()["reclaim"].get("holdUntil"))
        assert (found, found is None) == (end and end.replace(microsecond=0), not rejoin)

    run(story, **ASKED, **rejoin)


@pytest.mark.quick(0)
def test_agent_without_a_timer_is_reported() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        await lend(desk)
        for words, reason, named in (
            ((), "AgentOutdated", True),
            ((f"no-{WAKE_UP.heartbeat_word}",), "AgentWatching", True),
            ((WAKE_UP.heartbeat_word,), "AgentWatching", False),
        ):
            for _ in range(3):
                await say(desk, *AWAY, KEEP_AWAKE.heartbeat_word, *words, then=100)
            found = here.condition("AgentReady")
            assert (found["reason"], WAKE_UP.path in found["message"]) == (reason, named)

    run(story, **ASKED)


@pytest.mark.quick(0)
def test_time_is_renewed_only_while_the_desk_waits() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        async def minutes_old(after: int) -> int:
            await here.rest(after * 60)
            found = await wake_at(desk)
            return (here.clock.now() - found) // timedelta(minutes=1)

        here.schedule(active=True, until=hours_from_now(here, 48)[0])
        assert await minutes_old(after=59) == 59
        assert await minutes_old(after=3) == 2
        desk.set_ready("Unknown")
        assert await minutes_old(after=60) == 62
        desk.set_ready("True")
        assert await minutes_old(after=0) == 0
        await lend(desk)
        assert await minutes_old(after=61) == 61
        await request(desk, f"process-match: {PROGRAM}")
        assert await minutes_old(after=0) == 0

    run(story, **ASKED)


def test_host_rechecks_where_the_known_schedule_ends(subtests: pytest.Subtests) -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        early, change, late = hours_from_now(here, 1, 2, 3)
        for name, active, kept_until, recheck_at, announced in (
            ("before a window", False, None, None, change),
            ("a keep ends before it", False, early, None, change),
            ("a keep ends after its start", False, late, late, None),
            ("a keep ends in this window", True, early, change, early),
            ("a keep ends with it", True, change, change, None),
            ("a keep ends after it", True, late, late, None),
            ("in a window", True, None, change, None),
        ):
            here.schedule(active=active, until=change)
            desk.change(annotations={names.KEPT_UNTIL_ANNOTATION: kept_until and format_instant(kept_until)})
            await here.rest(90)
            with subtests.test(name):
                node = node_state(desk.body)
                assert (node.recheck_at, instant_or_none(here.status().get("nextTransition"))) == (
                    recheck_at,
                    announced,
                )
                assert bool(loan_alarms(node)) is (announced is not None or kept_until is None)
        here.edit(annotations={names.OVERRIDE: f"on until {format_instant(late)}"})
        await here.rest(5)
        assert node_state(desk.body).recheck_at == late
        here.edit(reclaim={"keepAwake": True})
        await here.rest(5)
        assert not node_state(desk.body).wants_timer

    run(story, **ASKED)


@pytest.mark.parametrize("rejoin", [{}, {"rejoin": "NextWindow"}])
def test_host_that_is_held_in_a_window_learns_the_next(rejoin: dict) -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        (morning,) = hours_from_now(here, 1)
        here.schedule(active=True, until=morning)
        await lend(desk)
        await request(desk, reason_by_hand("repairs"))
        assert (await wake_at(desk), node_state(desk.body).recheck_at) == (None, morning if rejoin else None)

    run(story, **ASKED, **rejoin)
