"""A lent desk whose heartbeats can report a shortage of memory."""

from collections.abc import Iterable

from tests.support.heartbeats import heartbeat
from tests.support.site.lab import Lab


async def lend(here: Lab) -> None:
    here.add_agent_namespace()
    await here.start_controller()
    here.add_machine(killIfCommands=["java"], reclaim={"ownerFirst": True})
    await here.until_lent("java", "owner-first")


async def beat(here: Lab, *named: str, short: bool) -> None:
    uids = [
        pod["metadata"]["uid"] for (_, name), pod in here.child.world.store.items("pods") if name in named
    ]
    words = ("owner-first", *["memory-short"] * short, *(f"end={uid}" for uid in uids))
    here.change_node(annotations=heartbeat("java", here.clock.now(), *words))
    await here.rest(5)


def news(here: Lab, resource: str) -> Iterable[dict]:
    return (change.new for change in here.changes if change.resource.startswith(resource) and change.new)
