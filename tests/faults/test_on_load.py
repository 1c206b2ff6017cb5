"""`onLoad` with the whole controller. The test plays the agent."""

import pytest

from fivespot.core.agent.node import node_state
from fivespot.core.agent.owner.load import BUSY
from fivespot.core.protocol.features import LOAD
from tests.faults.away_desk import lend, plain_only, request, run, say
from tests.support.heartbeats import AWAY, THERE
from tests.support.site.lab import Lab
from tests.support.site.plain_node import PROGRAM, PlainNode

pytestmark = plain_only


def test_quiet_server_is_lent_again_without_a_release() -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        for limit in (0.5, 2):
            assert node_state(desk.body).load_limit == limit
            for _ in range(2):
                await say(desk, LOAD.heartbeat_word, *AWAY)
            assert desk.is_open
            await request(desk, BUSY)
            here.edit(reclaim={"awayFor": "10m", "onLoad": "2"})
            await here.rest(5)
        here.edit(reclaim={"awayFor": "10m"})
        await here.rest(5)
        assert node_state(desk.body).load_limit is None

    run(story, onLoad="500m")


@pytest.mark.parametrize(("words", "reason"), [((), "AgentOutdated"), (("no-load",), "AgentWithoutLoad")])
def test_agent_that_does_not_measure_opens_no_node(words: tuple[str, ...], reason: str) -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        for _ in range(3):
            await say(desk, *words, *AWAY, then=100)
        found = here.condition("AgentReady")
        assert (desk.is_lent, found["reason"], LOAD.path in found["message"]) == (False, reason, True)

    run(story, onLoad="500m")


@pytest.mark.quick(0)
@pytest.mark.parametrize(("programs", "words"), [([PROGRAM], AWAY), ([], THERE)], ids=["added", "alone"])
def test_lent_host_with_an_old_agent_is_drained(programs: list[str], words: tuple[str, ...]) -> None:
    async def story(here: Lab, desk: PlainNode) -> None:
        await lend(desk)
        here.edit(killIfCommands=programs, reclaim={"awayFor": "10m", "onLoad": "1"})
        await here.rest(10)
        await say(desk, *words, then=120)
        assert desk.is_open
        for _ in range(3):
            await say(desk, *words, then=100)
            assert not desk.is_lent
        assert here.condition("AsWanted")["reason"] == "AgentOutdated"
        assert LOAD.path in here.status()["message"]
        assert "upgrade the agent" in here.status()["message"]
        for _ in range(2):
            await say(desk, LOAD.heartbeat_word, *AWAY)
        assert desk.is_open

    run(story)
