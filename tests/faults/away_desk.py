"""A plain Node with `awayFor`. The test writes its agent's heartbeats and requests."""

from collections.abc import Awaitable, Callable
from typing import Any

import pytest

from fivespot.core import names
from fivespot.core.agent.config.node_list import config_in_annotation
from tests.support.heartbeats import AWAY, heartbeat
from tests.support.site.lab import Lab, lab
from tests.support.site.plain_node import PROGRAM, PlainNode
from tests.support.site.virtual_time import VirtualClock, run_virtually

plain_only = pytest.mark.one_way("with Cluster API, there is no Node between two loans")


def run(story: Callable[[Lab, PlainNode], Awaitable[None]], *, closed: bool = True, **reclaim: Any) -> None:
    async def whole(clock: VirtualClock) -> None:
        async with lab(clock) as here:
            desk = PlainNode(here, closed=closed)
            await here.start_controller()
            fields = {name: it for name, it in ({"awayFor": "10m"} | reclaim).items() if it is not None}
            desk.add_machine(killIfCommands=[PROGRAM], reclaim=fields)
            await here.rest(5)
            await story(here, desk)
            await here.end()

    run_virtually(whole)


def marks(node: dict) -> dict[str, str]:
    return node["metadata"].get("annotations") or {}


def beat(here: Lab, node: dict, *words: str) -> dict[str, str]:
    return heartbeat(
        config_in_annotation(marks(node)[names.AGENT_CONFIG_ANNOTATION]), here.clock.now(), *words
    )


async def say(desk: PlainNode, *words: str, then: float = 2) -> None:
    desk.change(annotations=beat(desk.here, desk.body, *words))
    await desk.here.rest(then)


async def lend(desk: PlainNode, *words: str) -> None:
    await say(desk, *words, *AWAY)
    assert (desk.is_lent, desk.is_open) == (True, False)
    await say(desk, *words, *AWAY)
    assert desk.is_open


async def request(desk: PlainNode, reason: str) -> None:
    desk.change(annotations={names.RECLAIM_REQUESTED: "true", names.RECLAIM_REASON: reason})
    await desk.here.rest(10)
    assert (desk.here.phase(), desk.is_lent) == ("Disabled", False)
