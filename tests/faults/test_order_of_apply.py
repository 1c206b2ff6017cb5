"""One apply brings schedules, composites and machines for Nodes with running pods, in any order."""

from random import Random

import pytest

from fivespot.core.api.kinds import crd, kind_of
from fivespot.core.names import OVERRIDE
from tests.support import builders
from tests.support.desks import nights
from tests.support.site.lab import Lab, story_of_a_lab
from tests.support.site.plain_node import PlainNode
from tests.support.site.providers import create_provider, running_providers
from tests.support.sizes import seeds

pytestmark = pytest.mark.one_way("only a plain Node has pods before its machine exists")


def to(provider: dict) -> dict:
    return builders.reference(provider["metadata"]["name"], provider["kind"])


ALWAYS = nights("00:00", "24:00", name="always")
OFF = builders.manual("off", active=False)
INVERSE = builders.composite("inverse", **{"not": [to(OFF)]})
EITHER = builders.composite("either", anyOf=[to(OFF), to(ALWAYS)])
NESTED = builders.composite("nested", allOf=[to(INVERSE), to(EITHER)])
NEVER = builders.composite("never", allOf=[to(OFF), to(ALWAYS)])
PROVIDERS = (ALWAYS, OFF, INVERSE, EITHER, NESTED, NEVER)


def working_node(here: Lab, name: str) -> PlainNode:
    node = PlainNode(here, name, own=False, closed=False)
    node.employs = False
    node.add_pod(name)
    return node


@pytest.mark.parametrize("seed", seeds(2, 12))
@story_of_a_lab
async def test_any_order_evicts_only_outside_the_window(here: Lab, seed: int) -> None:
    random = Random(seed)
    async with running_providers(here):
        await here.start_controller()
        objects = [
            (it, node) for it in PROVIDERS for node in (None, working_node(here, it["metadata"]["name"]))
        ]
        for provider, node in random.sample(objects, len(objects)):
            if node is None:
                create_provider(here, provider)
            else:
                node.add_machine(schedule=to(provider))
            await here.rest(random.choice((0, 0.1, 2)))
        await here.rest(40)
    assert sorted(here.evicted()) == ["never", "off"]
    assert [node.name for _, node in objects if node and not node.is_open] == ["off", "never"]


@story_of_a_lab
async def test_kind_that_comes_last_is_found_in_time(here: Lab) -> None:
    kind = kind_of(ALWAYS["apiVersion"], ALWAYS["kind"])
    here.delete_kind(f"{kind.plural}.{kind.group}")
    await here.start_controller()
    node = working_node(here, "desk")
    node.add_machine(schedule=to(ALWAYS))
    await here.rest(20)
    assert not node.is_open
    here.management.install([crd(kind)])
    create_provider(here, ALWAYS)
    here.schedule(active=True, name="always")
    await here.rest(40)
    assert (here.evicted(), node.is_open) == ([], True)


@story_of_a_lab
async def test_only_the_missing_answer_delays_a_drain(here: Lab) -> None:
    await here.start_controller()
    for name, spec in {"waits": {}, "overridden": {}, "disabled": {"enabled": False}}.items():
        working_node(here, name).add_machine(schedule=to(ALWAYS), **spec)
    here.edit("overridden", annotations={OVERRIDE: "off"})
    working_node(here, "owner-is-there").add_machine(
        schedule=to(ALWAYS), killIfCommands=["game"], reclaim={"awayFor": "5m"}
    )
    await here.rest(2)
    assert sorted(here.evicted()) == ["disabled", "overridden", "owner-is-there"]
    await here.rest(30)
    assert "waits" in here.evicted()
