"""`awayFor`, `request --until` and `keepAwake` with the whole controller. The test plays the agent."""

from datetime import timedelta

import pytest

from fivespot.core import names
from fivespot.core.agent.node import node_state
from fivespot.core.decision.reading import read_machine
from fivespot.core.library.simulation.plain_nodes import owner_from_status
from fivespot.core.protocol.features import KEEP_AWAKE, UNLOCK
from fivespot.core.protocol.request import KEEP_REASON, reason_by_hand
from fivespot.core.times.instant import format_instant
from tests.core.decision.machine_gauges import gauges
from tests.faults.away_desk import beat, lend, marks, plain_only, request, run, say
from tests.support.faultyapi.faults import Delay
from tests.support.heartbeats import AWAY, NEVER_LOCKED, THERE
from tests.support.site.lab import Lab, lab, story_of_a_lab
from tests.support.site.plain_node import PROGRAM, PlainNode
from tests.support.site.virtual_time import VirtualClock, run_virtually

WAITING = ("Inactive", "WaitingForOwner", "True")


def state(here: Lab) -> tuple[str, str, str]:
    return here.phase(), here.condition("Ready")["reason"], here.condition("AsWanted")["status"]


@pytest.mark.quick(0)
@plain_only
def test_desk_is_lent_between_two_visits_of_its_owner() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        await say(desk, *THERE, then=100)
        assert (state(here), desk.is_lent) == (WAITING, False)
        await lend(desk)
        await request(desk, f"process-match: {PROGRAM}")
        assert here.status()["message"].endswith("this ends when the owner has been away for 10m")
        await say(desk, *THERE, then=100)
        assert (here.phase(), here.condition("AsWanted")["status"]) == ("Disabled", "True")
        await lend(desk)
        assert len(here.status()["reclaim"]["history"]) == 1
        here.schedule(active=False)
        await here.rest(60)
        assert not {names.WANTED_UNTIL_ANNOTATION, names.AGENT_HEARTBEAT} & marks(desk.body).keys()

    run(story)


@plain_only
def test_unknown_is_not_away() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        assert state(here) == (*WAITING[:2], "Unknown")
        await here.rest(300)
        assert here.condition("AsWanted")["reason"] == "AgentNotSeen"
        for words in (AWAY, (UNLOCK.heartbeat_word,), ("no-logind", *AWAY)):
            await say(desk, *words)
            assert (desk.is_lent, here.condition("AsWanted")["status"]) == (False, "False")
        # The agent dies after its first answer.
        await say(desk, UNLOCK.heartbeat_word, *AWAY, then=600)
        assert (desk.is_lent, desk.pods(), here.condition("AsWanted")["status"]) == (False, [], "False")

    run(story, onUnlock=True)


@plain_only
@pytest.mark.quick(0)
def test_desktop_that_never_locks_gets_a_warning() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        for hours, reason in ((3.9, "AgentWatching"), (0.2, "LockNotReported")):
            for _ in range(int(hours * 30)):
                await say(desk, UNLOCK.heartbeat_word, *NEVER_LOCKED, then=120)
            assert "has not reported a lock yet" in here.status()["message"]
            assert here.condition("AgentReady")["reason"] == reason
        assert here.status()["record"]["reason"] == "LockNotReported"

    run(story, onUnlock=True)


@plain_only
def test_silent_agent_is_not_said_to_close_a_lent_node() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        for words, lent in ((THERE, False), (AWAY, True)):
            await say(desk, *words)
            await say(desk, *words, then=200)
            found = here.condition("AgentReady")
            assert (found["reason"], desk.is_open) == ("AgentSilent", lent)
            assert ("the Node does not open" in found["message"]) is not lent

    run(story)


@plain_only
@pytest.mark.quick(0)
def test_question_without_an_end_expires_unless_it_is_renewed() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        def is_asked() -> bool:
            return here.clock.now() < node_state(desk.body).wanted_until

        await here.rest(7300)
        assert is_asked()
        here.edit(annotations={names.CAPI_PAUSED_ANNOTATION: ""})
        await here.rest(7300)
        assert not is_asked()

    run(story)


@plain_only
def test_node_that_is_found_open_waits_for_its_agent() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        assert (desk.is_open, state(here)[:2]) == (False, WAITING[:2])
        await lend(desk)

    run(story, closed=False)


@plain_only
@pytest.mark.quick(0)
@pytest.mark.parametrize(
    "reason", ["trading starts", "owner-request: uid 0", "process-match: x", KEEP_REASON]
)
def test_absence_ends_no_hold_of_a_person(reason: str) -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        await lend(desk)
        await request(desk, reason_by_hand(reason))
        await say(desk, *AWAY, then=100)
        assert (here.phase(), names.WANTED_UNTIL_ANNOTATION in marks(desk.body)) == ("Disabled", False)

    run(story)


@plain_only
@pytest.mark.quick(0)
@pytest.mark.parametrize("lent", [True, False])
def test_kept_desk_is_lent_only_after_the_owners_time(lent: bool) -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        here.schedule(active=lent)
        await here.rest(60)
        until = format_instant((here.clock.now() + timedelta(hours=1)).replace(microsecond=0))
        desk.change(annotations={names.KEPT_UNTIL_ANNOTATION: until})
        if lent:
            await request(desk, KEEP_REASON)
        here.edit(annotations={names.OVERRIDE: "on"})
        await here.rest(3500)
        assert (desk.is_lent, here.condition("AsWanted")["status"]) == (False, "True")
        assert (state(here)[1] == "KeptByOwner", here.status()["nextTransition"]) == (not lent, until)
        await here.rest(140)
        assert (desk.is_open, names.KEPT_UNTIL_ANNOTATION in marks(desk.body)) == (True, False)

    run(story, awayFor=None, requireAgent=False)


@pytest.mark.quick(0)
@pytest.mark.usefixtures("way")
def test_host_stays_awake_to_the_end_of_its_drain() -> None:
    async def story(clock: VirtualClock) -> None:
        def hours_left() -> float | None:
            until = node_state(here.node()).awake_until
            return until and (until - clock.now()) / timedelta(hours=1)

        async with lab(clock) as here:
            here.add_agent_namespace()
            await here.start_controller()
            here.add_machine(killIfCommands=[PROGRAM], reclaim={"keepAwake": True}, onDrainTimeout="Hold")
            await here.until_lent(PROGRAM)
            for words, reason in (((), "AgentStarting"), ((KEEP_AWAKE.heartbeat_word,), "AgentWatching")):
                here.change_node(annotations=beat(here, here.node(), *words))
                await here.rest(5)
                assert here.condition("AgentReady")["reason"] == reason
            here.edit(reclaim={"keepAwake": False})
            await here.rest(5)
            assert hours_left() is None
            here.edit(reclaim={"keepAwake": True})
            here.pod("web-1")
            here.budget("web", 0)
            here.schedule(active=False)
            await here.rest(3700)
            assert here.phase() == "ShuttingDown"
            assert 1.5 < hours_left() <= 2
            here.budget("web", 9)
            await here.until_phase("Inactive")
            assert here.way.resets or hours_left() is None
            await here.end()

    run_virtually(story)


@plain_only
@pytest.mark.quick(0)
def test_hold_does_not_hide_a_desk_that_is_switched_off() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        await lend(desk)
        await request(desk, f"process-match: {PROGRAM}")
        desk.set_ready("Unknown")
        await here.rest(600)
        assert state(here) == ("Disabled", "NodeNotReady", "False")
        assert here.status()["record"]["reason"] == "NodeNotReady"
        machine = read_machine(here.machine())
        assert gauges(machine, here.clock.now())["machines_not_joining"] == 1
        assert owner_from_status(machine, here.clock.now()).left_at != here.clock.now()
        here.schedule(active=False)
        await here.rest(60)
        assert here.condition("AsWanted")["status"] == "True"

    run(story)


@plain_only
def test_on_unlock_alone_waits_for_the_owner_and_ends_the_hold() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        assert marks(desk.body)[names.AWAY_FOR_ANNOTATION] == "5m"
        await say(desk, UNLOCK.heartbeat_word, *THERE, then=100)
        assert (state(here), desk.is_lent) == (WAITING, False)
        for _ in range(2):
            await lend(desk, UNLOCK.heartbeat_word)
            await request(desk, f"process-match: {PROGRAM}")
        assert "awayFor" not in here.machine()["spec"]["reclaim"]

    run(story, awayFor=None, onUnlock=True)


@plain_only
@pytest.mark.parametrize("rejoin", [{"rejoin": "NextWindow"}, {"rejoinAfter": "1h"}])
@pytest.mark.parametrize(("away_for", "is_released"), [(None, False), ("5m", True)])
def test_explicit_rejoin_outranks_the_implied_away_for(rejoin, away_for, is_released) -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        await lend(desk, UNLOCK.heartbeat_word)
        await request(desk, f"process-match: {PROGRAM}")
        for _ in range(2):
            await say(desk, UNLOCK.heartbeat_word, *AWAY)
        assert desk.is_open is is_released

    run(story, awayFor=away_for, onUnlock=True, **rejoin)


@pytest.mark.quick(0)
@plain_only
@story_of_a_lab
async def test_opening_is_not_called_off_behind_a_large_fleet(here: Lab) -> None:
    desks = [PlainNode(here, f"desk-{number}") for number in range(80)]
    await here.start_controller()
    for desk in desks:
        desk.add_machine(killIfCommands=[PROGRAM], reclaim={"awayFor": "10m"})
    await here.rest(5)
    # So slow a server takes as long for these desks as a quick one for thousands.
    here.management.faults.add(Delay(20), verb="patch", resource="nodes", times=None)
    while not all(desk.is_open for desk in desks):
        for desk in desks:
            if names.AGENT_HEARTBEAT not in marks(desk.body):
                desk.change(annotations=beat(here, desk.body, *AWAY))
        await here.rest(5)
        assert "ShuttingDown" not in {here.phase(desk.name) for desk in desks}
